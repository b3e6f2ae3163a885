import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { status } from "@grpc/grpc-js";
import {
  type ProduceRecordsRequest,
  ProduceRecordsResponse,
  ProducerServiceService,
} from "../src/gen/headwater/v1/producer_service.js";
import type { ProducerOptions } from "../src/index.js";
import { Broker, type Call } from "./broker.js";

/** A `number` would round it. */
const FIRST_OFFSET = 2n ** 53n + 1n;

async function start(t: TestContext, options: ProducerOptions = {}, batchBytesMax = 1n << 20n) {
  const broker = await Broker.start(t);
  const next = broker.serve(ProducerServiceService.produceRecords, ProduceRecordsResponse);
  const client = broker.client({ namespace: "shop" });
  let responseCount = 0;
  /** Responds with success, and returns the request as its cursor and values. */
  const accept = async (received?: Call<ProduceRecordsRequest, ProduceRecordsResponse>) => {
    const call = received ?? (await next());
    const records = call.request.records.map((_, index) => ({ offset: FIRST_OFFSET + BigInt(index) }));
    call.respond({ records, cursor: Buffer.from(`c${++responseCount}`), batchBytesMax });
    return `${String(call.request.cursor)}:${call.request.records.map(({ value }) => String(value)).join()}`;
  };
  return { client, producer: client.producer("orders", options), next, accept };
}

test("records that queue up during a request form the next one", async (t) => {
  const { producer, next, accept } = await start(t);
  const first = producer.send("a");
  assert.equal(await accept(), ":");
  const inFlight = await next();
  const others = [producer.send("b"), producer.send("c")];
  assert.deepEqual([await accept(inFlight), await accept()], ["c1:a", "c2:b,c"]);
  const offsets = (await Promise.all([first, ...others])).map(({ offset }) => offset);
  assert.deepEqual(offsets, [FIRST_OFFSET, FIRST_OFFSET, FIRST_OFFSET + 1n]);
});

test("a record is copied at send, and a retry repeats the same request", async (t) => {
  const { producer, next, accept } = await start(t, { partition: 0 });
  const key = Buffer.from("alice");
  void producer.send(null, { key, headers: { trace: "", absent: null }, timestamp: new Date(7) });
  key.fill(0);
  await accept();
  const lost = await next();
  void producer.send("later");
  lost.fail(status.UNAVAILABLE);

  const repeated = await next();
  await accept(repeated);
  await accept();
  const { request } = repeated;
  assert.deepEqual(request, lost.request);
  assert.deepEqual([request.topic, request.partition], ["shop/orders", 0]);
  const headers = [
    { name: "trace", value: Buffer.alloc(0) },
    { name: "absent", value: undefined },
  ];
  const record = { key: Buffer.from("alice"), value: undefined, headers, timestampMs: 7n, offset: 0n, partition: 0 };
  assert.deepEqual(request.records, [record]);
});

const TWO_RECORDS_BYTES = 61 + 2 * 33;
for (const [limit, batchBytes, batchBytesMax] of [
  ["option", TWO_RECORDS_BYTES, 1000n],
  ["topic's limit", 1000, BigInt(TWO_RECORDS_BYTES)],
] as const) {
  test(`the ${limit} bounds a request, and a larger record goes alone`, async (t) => {
    const { producer, accept } = await start(t, { batchBytes }, batchBytesMax);
    const large = "x".repeat(200);
    for (const value of ["a", "b", "c", large, "d"]) void producer.send(value);
    for (const expected of [":", "c1:a,b", "c2:c", `c3:${large}`, "c4:d"]) assert.equal(await accept(), expected);
  });
}

test("a request has at most 100,000 records and headers", async (t) => {
  const { producer, accept } = await start(t, { batchBytes: 1 << 30 }, 1n << 30n);
  const headers = Array.from({ length: 99_998 }, () => ({ name: "", value: null }));
  void producer.send("a", { headers });
  void producer.send("b");
  void producer.send("c");
  for (const expected of [":", "c1:a,b", "c2:c"]) assert.equal(await accept(), expected);
});

test("a failed request is not sent again, and one flush reports it although its promise is ignored", async (t) => {
  const { producer, next, accept } = await start(t);
  void producer.send("a");
  await accept();
  const failing = await next();
  void producer.send("b");
  failing.fail(status.PERMISSION_DENIED, { reason: "DENIED" });
  assert.deepEqual([await accept(), await accept()], [":", "c2:b"]);
  await assert.rejects(producer.flush(), { reason: "DENIED", message: /may be stored/ });
  await producer.close();
});

test("without a cursor, the waiting records fail as not sent", async (t) => {
  const { client, producer, next } = await start(t);
  const sent = producer.send("a");
  (await next()).fail(status.NOT_FOUND, { reason: "TOPIC_NOT_FOUND" });
  await assert.rejects(sent, { reason: "TOPIC_NOT_FOUND", message: /was not sent/ });
  await assert.rejects(client.close(), { reason: "TOPIC_NOT_FOUND" });
});

test("records move to a replaced topic only after a first attempt", async (t) => {
  const { producer, next, accept } = await start(t);
  void producer.send("a");
  await accept();
  (await next()).fail(status.NOT_FOUND, { reason: "TOPIC_REPLACED" });
  assert.deepEqual([await accept(), await accept()], [":", "c2:a"]);
  await producer.flush();

  const sent = producer.send("b");
  (await next()).fail(status.UNAVAILABLE);
  (await next()).fail(status.NOT_FOUND, { reason: "TOPIC_REPLACED" });
  await assert.rejects(sent, { reason: "TOPIC_REPLACED" });
});

test("a full queue rejects send, and delays concurrent calls of enqueue in order", async (t) => {
  const { producer, accept } = await start(t, { queueBytes: 1 });
  void producer.send("a");
  await assert.rejects(producer.send("dropped"), { reason: "QUEUE_FULL", message: /queueBytes \(1\)/ });
  const [, last] = [producer.enqueue("b"), producer.enqueue("c")];
  for (const expected of [":", "c1:a", "c2:b", "c3:c"]) assert.equal(await accept(), expected);
  assert.equal((await (await last).stored).offset, FIRST_OFFSET);
  await assert.rejects(producer.flush(), { reason: "QUEUE_FULL" });
});

test("a full request or closing the client ends the linger", async (t) => {
  const { client, producer, accept } = await start(t, { lingerMs: 3_600_000, batchBytes: TWO_RECORDS_BYTES });
  void producer.send("a");
  void producer.send("b");
  assert.deepEqual([await accept(), await accept()], [":", "c1:a,b"]);
  void producer.send("c");
  const closing = client.close();
  assert.equal(await accept(), "c2:c");
  await closing;
  await assert.rejects(producer.send("d"), { reason: "CLOSED" });
});

test("an invalid record fails alone", async (t) => {
  const { producer, accept } = await start(t);
  await assert.rejects(producer.send("a", { timestamp: new Date(NaN) }), { reason: "INVALID_OPTION" });
  await assert.rejects(producer.send({} as never), { message: /must be a string, a Uint8Array or null/ });
  void producer.send("b");
  assert.deepEqual([await accept(), await accept()], [":", "c1:b"]);
});
