// Faults that a real broker cannot produce on demand. `real/producer.test.ts` has the other cases.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { Field } from "../src/batch/format.js";
import { BatchReader } from "../src/batch/reader.js";
import { ClusterServiceService, GetMetadataResponse } from "../src/gen/headwater/v1/cluster_service.js";
import * as wire from "../src/gen/headwater/v1/producer_service.js";
import { type ClientOptions, Compression, type ProducerOptions } from "../src/index.js";
import { Broker } from "./broker.js";

/** A `number` cannot hold this offset exactly, so the tests notice if the SDK converts it. */
const FIRST_OFFSET = 2n ** 53n + 1n;
/** In a topic with two partitions, "a" goes to partition 0, and "d" to partition 1. */
const KEYS = ["a", "d"];
const OFFLINE = { code: status.UNAVAILABLE, reason: "PARTITION_OFFLINE", retriable: true };
const UNKNOWN = { code: status.UNKNOWN, reason: "OUTCOME_UNKNOWN", retriable: true };
const ORDER_BROKEN = { code: status.ABORTED, reason: "ORDER_BROKEN" };

async function start(t: TestContext, options: ProducerOptions = {}, clientOptions: ClientOptions = {}, leaders = [1]) {
  const broker = await Broker.start(t);
  const partitions = leaders.map((leader, partition) => ({ partition, leader }));
  const topic = { topicId: "first", messageBytesMax: 1n << 24n, partitions };
  const metadata = { brokers: [{ brokerId: 1 }], topics: [topic] };
  let lastId = 0n;
  broker.answer(ClusterServiceService.getMetadata, GetMetadataResponse, () => ({ metadata }));
  broker.answer(wire.ProducerServiceService.initProducer, wire.InitProducerResponse, () => ({
    producer: { id: ++lastId },
  }));
  const nextStream = broker.serveStream(wire.ProducerServiceService.produceStream, wire.ProduceStreamResponse);

  const accept = async (creditBytes = 1n << 26n) => {
    const stream = await nextStream();
    assert.equal((await stream.next()).open?.defaultTopic, "shop/orders");
    stream.write({ opened: { creditBytes } });
    const receive = async () => {
      const request = (await stream.next()).batch as wire.ProduceStreamBatch;
      const respond = (error?: object) =>
        stream.write({
          acks: { acks: [{ requestSeq: request.requestSeq, ack: { baseOffset: FIRST_OFFSET, error } }] },
        });
      return { ...request, respond };
    };
    /** Checks the next batch, written as `PRODUCER_ID@SEQUENCE:VALUES`. */
    const expect = async (expected: string) => {
      const received = await receive();
      assert.equal(describe(received.batch), expected);
      return received;
    };
    return { stream, receive, expect };
  };
  const client = broker.client({ namespace: "shop", ...clientOptions });
  const producer = client.producer("orders", { compression: Compression.NONE, ...options });
  return { client, producer, topic, nextStream, accept };
}

function describe(batch: Buffer): string {
  const reader = new BatchReader({ topic: "", topicName: "", partition: 0 }, batch);
  const values = [];
  for (let record; (record = reader.next());) values.push(String(record.value).trim());
  return `${batch.readBigInt64BE(Field.PRODUCER_ID)}@${batch.readInt32BE(Field.BASE_SEQUENCE)}:${values.join()}`;
}

test("five batches are in flight, and the records that queue up meanwhile form the next", async (t) => {
  const { producer, accept } = await start(t);
  const results = [producer.send("0")];
  const { expect } = await accept();
  const inFlight = [];
  for (let index = 0; index < 5; index++) {
    inFlight.push(await expect(`1@${index}:${index}`));
    results.push(producer.send(String(index + 1)));
  }
  await new Promise(setImmediate);
  results.push(producer.send("6"));
  for (const batch of inFlight) batch.respond();
  (await expect("1@5:5,6")).respond();
  const offsets = (await Promise.all(results)).map(({ offset }) => offset - FIRST_OFFSET);
  assert.deepEqual(offsets, [0n, 0n, 0n, 0n, 0n, 0n, 1n]);
});

for (const fault of ["breaks", "freezes", "reports an unknown outcome"]) {
  test(`a batch is resent unchanged if the stream ${fault}`, async (t) => {
    const { producer, accept } = await start(t, {}, fault === "freezes" ? { requestTimeoutMs: 2000 } : {});
    void producer.send("a");
    let link = await accept();
    const lost = await link.expect("1@0:a");
    if (fault === "breaks") link.stream.fail(status.UNAVAILABLE);
    if (fault === "reports an unknown outcome") lost.respond(UNKNOWN);
    else link = await accept();
    const repeated = await link.receive();
    assert.deepEqual(repeated.batch, lost.batch);
    repeated.respond();
    await producer.flush();
  });
}

test("after an unknown outcome at the deadline, later records use a new producer id", async (t) => {
  const { producer, accept } = await start(t, {}, { retryTimeoutMs: 0 });
  const unknown = producer.send("a");
  const { expect } = await accept();
  (await expect("1@0:a")).respond(UNKNOWN);
  await assert.rejects(unknown, { reason: "OUTCOME_UNKNOWN", message: /may be stored/ });
  const rejected = producer.send("b");
  (await expect("2@0:b")).respond(OFFLINE);
  await assert.rejects(rejected, { reason: "PARTITION_OFFLINE", message: /was not stored/ });
  const stored = producer.send("c");
  (await expect("2@0:c")).respond();
  await stored;
});

test("a rejected batch frees its sequence numbers for the batches behind it", async (t) => {
  const { producer, accept } = await start(t, { batchBytes: 1 });
  const [denied, stored] = [producer.send("a"), producer.send("b")];
  const { expect } = await accept();
  const [first, second] = [await expect("1@0:a"), await expect("1@1:b")];
  first.respond({ code: status.PERMISSION_DENIED, reason: "DENIED" });
  second.respond(ORDER_BROKEN);
  const repeated = await expect("1@0:b");
  assert.ok(repeated.window > second.window);
  repeated.respond();
  await assert.rejects(denied, { reason: "DENIED", message: /was not stored/ });
  await stored;
});

test("a partition that does not answer holds neither the credit nor the records of another", async (t) => {
  const { producer, accept } = await start(t, { batchBytes: 400 }, {}, [1, 1]);
  for (let count = 0; count < 20; count++) void producer.send("stuck".padEnd(200), { key: KEYS[0] });
  const { expect } = await accept(1000n);
  await expect("1@0:stuck");
  for (let sequence = 0; sequence < 10; sequence++) {
    const stored = producer.send("free".padEnd(200), { key: KEYS[1] });
    (await expect(`1@${sequence}:free`)).respond();
    assert.equal((await stored).partition, 1);
  }
  await assert.rejects(producer.flush({ timeoutMs: 0 }), { reason: "FLUSH_TIMEOUT", pendingCount: 20 });
});

/** Starts a producer whose broker stores partition 1's batches at once, but partition 0's only after `recover`. */
async function startStalled(t: TestContext, fault: string, queueBytes: number, clientOptions: ClientOptions = {}) {
  const { producer, accept } = await start(t, { queueBytes }, clientOptions, [1, 1]);
  const first = producer.send("first", { key: KEYS[1] });
  const { receive } = await accept();
  const recovered: number[] = [];
  const unanswered: Awaited<ReturnType<typeof receive>>[] = [];
  let isStalled = true;
  const answer = (request: (typeof unanswered)[number]) => {
    const isNext = request.batch.readInt32BE(Field.BASE_SEQUENCE) === recovered.length;
    if (request.partition === 1) request.respond();
    else if (isStalled && fault === "hangs") unanswered.push(request);
    else if (isStalled || !isNext) request.respond(OFFLINE);
    else {
      recovered.push(...String(describe(request.batch).split(":")[1]).split(",").map(Number));
      request.respond();
    }
  };
  void (async () => {
    for (;;) answer(await receive());
  })().catch(() => {});
  await first;
  const recover = () => {
    isStalled = false;
    unanswered.forEach(answer);
  };
  const sendToHealthy = async (key: string | null | undefined = KEYS[1]) =>
    assert.equal((await producer.send("free".padEnd(900), { key })).partition, 1);
  return { producer, sendToHealthy, recover, recovered };
}

for (const fault of ["hangs", "is offline"]) {
  test(`a partition that ${fault} leaves a part of the queue to the others, and enqueue keeps its order`, async (t) => {
    const { producer, sendToHealthy, recover, recovered } = await startStalled(t, fault, 100_000);
    const numbers = [...Array(200).keys()];
    let queuedCount = 0;
    for (const number of numbers) {
      void producer.enqueue(String(number).padEnd(900), { key: KEYS[0] }).then(() => queuedCount++);
    }
    for (let count = 0; count < 50; count++) {
      await sendToHealthy();
      await sendToHealthy(null);
    }
    // A stalled partition takes records until it exceeds four fifths of the queue. A record counts 1,446 bytes.
    assert.equal(queuedCount, 56);
    recover();
    await producer.flush();
    assert.deepEqual(recovered, numbers);
  });

  test(`send rejects only the records of a partition that ${fault}, once that has used its share`, async (t) => {
    const { producer, sendToHealthy } = await startStalled(t, fault, 100_000, { requestTimeoutMs: 2000 });
    const errors: unknown[] = [];
    // `send` limits only a stalled partition. Send slowly, so that it counts as stalled before its share is used up.
    while (errors.length < 20) {
      producer.send("stuck".padEnd(900), { key: KEYS[0] }).catch((error: unknown) => errors.push(error));
      await Promise.all([sendToHealthy(), sleep(errors.length > 0 ? 0 : 20)]);
    }
    assert.match(String(errors[0]), /partition 0 has used its share of queueBytes/);
  });
}

test("calls of enqueue that wait for an offline partition are bounded, and fail no other", async (t) => {
  const { producer, sendToHealthy } = await startStalled(t, "is offline", 10 << 20);
  const errors: unknown[] = [];
  for (let count = 0; count < 100; count++) {
    const queued = producer.enqueue(Buffer.alloc(1 << 19), { key: KEYS[0] });
    queued.then(({ stored }) => stored).catch((error: unknown) => errors.push(error));
    await sendToHealthy();
  }
  // Of the 100 records, 16 fit the partition's share of the queue, and 64 (32 MiB) may wait. The other 20 fail.
  assert.equal(errors.length, 20);
  assert.match(String(errors[0]), /too many calls of enqueue/);
});

test("a burst of send for one healthy partition may fill the whole queue", async (t) => {
  const { producer, recover, recovered } = await startStalled(t, "hangs", 100_000);
  recover();
  for (let number = 0; number < 70; number++) void producer.send(String(number).padEnd(900), { key: KEYS[0] });
  await producer.flush();
  assert.equal(recovered.length, 70);
});

test("records without a key take turns among the partitions with a leader", async (t) => {
  const { producer, accept } = await start(t, { batchBytes: 1 }, {}, [1, -1, 1]);
  for (let count = 0; count < 6; count++) void producer.send("a");
  const { receive } = await accept();
  const used = new Set<number>();
  for (let count = 0; count < 6; count++) used.add((await receive()).partition);
  assert.deepEqual([...used].sort(), [0, 2]);
});

test("a stream is opened again after the delay that a quota asks for", async (t) => {
  const { producer, nextStream, accept } = await start(t);
  const stored = producer.send("a");
  const throttled = await nextStream();
  const failedAt = performance.now();
  throttled.fail(status.RESOURCE_EXHAUSTED, { reason: "THROTTLED", retryAfterMs: 500 });
  const { expect } = await accept();
  assert.ok(performance.now() - failedAt >= 500);
  (await expect("1@0:a")).respond();
  await stored;
});

test("a record that may be stored in a deleted topic is not sent to its successor", async (t) => {
  const { producer, topic, accept } = await start(t);
  const inDoubt = producer.send("a");
  const { stream, expect } = await accept();
  await expect("1@0:a");
  topic.topicId = "second";
  stream.fail(status.UNAVAILABLE);
  await accept();
  await assert.rejects(inDoubt, { reason: "TOPIC_REPLACED", message: /may be stored/ });
});

test("a batch has at most 100,000 records and headers", async (t) => {
  const { producer, accept } = await start(t, { batchBytes: 1 << 24 });
  const headers = Array.from({ length: 999 }, () => ({ name: "", value: null }));
  for (let count = 0; count < 100; count++) void producer.send("a", { headers });
  void producer.send("b");
  const { receive, expect } = await accept();
  await receive();
  await expect("1@100:b");
});

test("a full queue rejects send, and delays concurrent calls of enqueue in order", async (t) => {
  const { producer, accept } = await start(t, { queueBytes: 1 });
  void producer.send("a");
  await assert.rejects(producer.send("dropped"), { reason: "QUEUE_FULL", message: /queueBytes \(1\)/ });
  const [, last] = [producer.enqueue("b"), producer.enqueue("c")];
  const { expect } = await accept();
  for (const expected of ["1@0:a", "1@1:b", "1@2:c"]) (await expect(expected)).respond();
  assert.equal((await (await last).stored).offset, FIRST_OFFSET);
  await assert.rejects(producer.flush(), { reason: "QUEUE_FULL" });
});

test("a full batch or closing the client ends the linger", async (t) => {
  const { client, producer, accept } = await start(t, { lingerMs: 3_600_000, batchBytes: 61 + 8 + 33 });
  for (const value of ["a", "b", "c"]) void producer.send(value);
  const { expect } = await accept();
  (await expect("1@0:a,b")).respond();
  const closing = client.close();
  (await expect("1@2:c")).respond();
  await closing;
  await assert.rejects(producer.send("d"), { reason: "CLOSED" });
});

test("a failure reaches every flush that covers it, and none that starts after its report", async (t) => {
  const { client, producer, accept } = await start(t, { batchBytes: 1 });
  void producer.send("before");
  const earlier = producer.flush();
  void producer.send("bad", { key: "alice" });
  const expected = { reason: "DENIED", failedCount: 1 };
  const covering = [producer.flush(), producer.flush()].map((flush) => assert.rejects(flush, expected));
  const ofAnother = client.producer("orders", { compression: Compression.NONE, batchBytes: 1 }).flush();
  const { receive } = await accept();
  (await receive()).respond();
  (await receive()).respond({ code: status.PERMISSION_DENIED, reason: "DENIED" });
  await Promise.all([earlier, ...covering, ofAnother]);
  await producer.flush();
  await client.close();
});
