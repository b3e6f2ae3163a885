import assert from "node:assert/strict";
import { test } from "node:test";
import { Compression, type ConsumerRecord, type GroupConsumer, TimestampType } from "@headwater/client";
import { context, trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import kafkajs from "kafkajs";
import { broker, connect, headwater, numbers, range, start, until } from "./site.js";

async function take(consumer: GroupConsumer, count: number): Promise<ConsumerRecord[]> {
  const records: ConsumerRecord[] = [];
  await until(`${count} records arrive`, async () => records.push(...(await consumer.poll(1000))) >= count);
  return records;
}

for (const [ending, expected] of [
  ["break", 2],
  ["exception", 2],
  ["close of the client", 2],
  ["commitAndClose", 4],
  ["abort", 4],
] as const) {
  test(`a loop that ends by ${ending} in its second batch commits ${expected} records`, async (t) => {
    const { client, topic, fill, committed } = await start(t);
    await fill(10);
    const stop = new AbortController();
    const consumer = client.group(topic, topic, { maxRecords: 2, signal: stop.signal });
    const batches: number[][] = [];
    const consume = async () => {
      for await (const records of consumer) {
        if (batches.push(numbers(records)) < 2) continue;
        if (ending === "break") break;
        if (ending === "exception") throw new Error("the handler failed");
        if (ending === "close of the client") await client.close();
        if (ending === "commitAndClose") await consumer.commitAndClose();
        if (ending === "abort") stop.abort();
      }
    };
    await (ending === "exception" ? assert.rejects(consume(), /the handler failed/) : consume());
    assert.deepEqual(batches.flat(), [0, 1, 2, 3]);
    assert.deepEqual(await committed(), [expected]);
  });
}

test("each commits exactly the records before a failure, even if a hook commits all delivered", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(100);
  const consumer: GroupConsumer = client.group(topic, topic, { onRevoke: () => consumer.commit() });
  const running = consumer.each(({ offset }) => assert.notEqual(offset, 10n, "out of tea"));
  await assert.rejects(running, /out of tea/);
  assert.deepEqual(await committed(), [10]);
});

for (const [stopper, expected] of [
  ["the signal", 6],
  ["the client", 6],
  ["the handler", 5],
] as const) {
  test(`each stops between records if ${stopper} stops it`, async (t) => {
    const { client, topic, fill, committed } = await start(t);
    await fill(100);
    const stop = new AbortController();
    const consumer = client.group(topic, topic, { signal: stop.signal });
    let count = 0;
    await consumer.each(async () => {
      if (++count < 6) return;
      if (stopper === "the handler") return consumer.close();
      await new Promise(setImmediate);
      if (stopper === "the signal") stop.abort();
      else void client.close();
      await client.producer(topic).send("the handler can still produce");
    });
    assert.deepEqual([count, await committed()], [6, [expected]]);
  });
}

test("each commits while it runs, and rejects a generator", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(10);
  const consumer = client.group(topic, topic);
  await assert.rejects(
    consumer.each(async function* () {}),
    { reason: "INVALID_OPTION", message: /generator/ },
  );
  let count = 0;
  const running = consumer.each(() => count++);
  await until("the records are committed", async () => count === 10 && (await committed())[0] === 10);
  await Promise.all([consumer.close(), running]);
});

test("without autoCommit, only commit stores offsets", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(10);
  const consumer = client.group(topic, topic, { autoCommit: false, maxRecords: 2 });
  const records = await take(consumer, 6);
  assert.deepEqual(await committed(), [0]);
  await Promise.all([consumer.commit(records[2] as ConsumerRecord), consumer.commit(records[0] as ConsumerRecord)]);
  assert.deepEqual(await committed(), [3]);
  await consumer.commit();
  await take(consumer, 4);
  await consumer.close();
  assert.deepEqual(await committed(), [6]);
});

test("records of groups, readers and queues have the topic's name as it was given", async (t) => {
  const { client, topic, fill, readAll } = await start(t);
  await fill(1);
  const full = `default/${topic}`;
  await client.queues.declare(`${topic}-jobs`, topic);
  const job = await new Promise<ConsumerRecord>((resolve) => {
    void client.worker(`${topic}-jobs`).run(({ record }) => resolve(record));
  });
  const records = [job, ...(await readAll()), ...(await take(client.group(topic, topic), 1))];
  for (const record of records) assert.deepEqual([record.topic, record.topicName], [full, topic]);
  const [qualified] = await take(client.group(`${topic}-full`, full), 1);
  assert.equal(qualified?.topicName, full);
});

test("a missing topic fails the first poll, and the start is committed before any record", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(3);
  await assert.rejects(client.group(topic, [topic, "misspelt"]).poll(), { reason: "TOPIC_NOT_FOUND" });
  assert.deepEqual(await client.group(topic, topic, { start: "latest" }).poll(0), []);
  assert.deepEqual(await committed(), [3]);
});

test("a deleted offset moves to the first record, with a warning", async (t) => {
  const { client, topic, fill, warnings } = await start(t);
  await fill(10);
  const first = client.group(topic, topic);
  await first.poll(0);
  await first.close();
  const admin = new kafkajs.Kafka({ brokers: [broker.kafkaEndpoint], logLevel: kafkajs.logLevel.NOTHING }).admin();
  t.after(() => admin.disconnect());
  await admin.connect();
  await admin.fetchTopicOffsets(topic);
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "7" }] });
  assert.deepEqual(numbers(await take(client.group(topic, topic), 3)), [7, 8, 9]);
  assert.match(warnings.join(), /OFFSET_OUT_OF_RANGE/);
});

test("batches respect maxBytes, and partitions take turns", async (t) => {
  const { client, topic, fill } = await start(t, { partitions: 2 });
  await fill(5000, 0);
  await fill(5000, 1);
  const consumer = client.group(topic, topic, { maxBytes: 100 });
  const counts = [0, 0];
  await until("both partitions have delivered", async () => {
    const batch = await consumer.poll();
    assert.ok(batch.length < 40);
    for (const { partition } of batch) counts[partition] = (counts[partition] ?? 0) + 1;
    return counts.every((count) => count > 100);
  });
  assert.ok(counts.every((count) => count < 5000));
});

test("pause holds back prefetched records, and resume and seek continue exactly", async (t) => {
  const { client, topic, fill, committed } = await start(t, { partitions: 2 });
  await fill(10, 0);
  const consumer = client.group(topic, topic, { maxRecords: 2 });
  const first = { topic, partition: 0 };
  assert.deepEqual(numbers(await take(consumer, 2)), [0, 1]);
  assert.deepEqual(
    consumer.assignment,
    range(2).map((partition) => ({ topic: `default/${topic}`, topicName: topic, partition })),
  );
  consumer.pause([first]);
  await fill(4, 1);
  assert.deepEqual(
    (await take(consumer, 4)).map(({ partition }) => partition),
    [1, 1, 1, 1],
  );
  consumer.resume();
  assert.deepEqual(numbers(await take(consumer, 2)), [2, 3]);
  assert.equal(await consumer.seek(first, 7n), 7n);
  assert.deepEqual(numbers(await take(consumer, 2)), [7, 8]);
  await assert.rejects(consumer.seek(first, 99n), { reason: "OFFSET_OUT_OF_RANGE" });
  await assert.rejects(consumer.seek({ topic, partition: 2 }, 0n), { reason: "NOT_ASSIGNED" });
  await consumer.seek(first, "earliest");
  assert.deepEqual(numbers(await take(consumer, 2)), [0, 1]);
  await consumer.commitAndClose();
  assert.deepEqual(await committed(), [2, 4]);
});

test("onAssign can seek before the first record", async (t) => {
  const { client, topic, fill } = await start(t);
  await fill(10);
  const consumer: GroupConsumer = client.group(topic, topic, {
    onAssign: (partitions) => Promise.all(partitions.map((partition) => consumer.seek(partition, 8n))),
  });
  assert.deepEqual(numbers(await take(consumer, 2)), [8, 9]);
});

test("a revoked partition is committed in the hook, and its new owner continues without a duplicate", async (t) => {
  const { client, topic, fill } = await start(t, { partitions: 2 });
  await fill(2000);
  const events: string[] = [];
  const first: GroupConsumer = client.group(topic, topic, {
    autoCommit: false,
    maxRecords: 1,
    onAssign: (partitions) => events.push(`assigned ${partitions.length}`),
    onRevoke: (partitions, { lost }) => first.commit().then(() => events.push(`revoked ${partitions.length} ${lost}`)),
  });
  const records = await take(first, 10);
  const running = connect(t)
    .group(topic, topic)
    .each((record) => records.push(record));
  await until("a partition is revoked", async () => records.push(...(await first.poll(0))) > 0 && events.length > 1);
  assert.deepEqual(events, ["assigned 2", "revoked 1 false"]);
  const moved = records.find(({ partition }) => partition !== first.assignment[0]?.partition) as ConsumerRecord;
  await assert.rejects(first.commit(moved), { reason: "NOT_ASSIGNED" });
  await first.commitAndClose();
  await Promise.race([running, until("all records have arrived", () => records.length >= 2000)]);
  assert.deepEqual(
    numbers(records).sort((a, b) => a - b),
    range(2000),
  );
});

test("a group skips markers and aborted records of KafkaJS, and reports append times", async (t) => {
  const { client, topic, committed } = await start(t, { config: { timestampType: TimestampType.APPEND_TIME } });
  const kafka = new kafkajs.Kafka({ brokers: [broker.kafkaEndpoint], logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({
    transactionalId: topic,
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  });
  t.after(() => producer.disconnect());
  await producer.connect();
  const startedAt = Date.now();
  for (const number of range(4)) {
    const transaction = await producer.transaction();
    const messages = [{ value: String(number), timestamp: "5" }];
    await transaction.send({ topic, messages, compression: kafkajs.CompressionTypes.GZIP });
    await (number % 2 === 0 ? transaction.commit() : transaction.abort());
  }
  const consumer = client.group(topic, topic);
  const records = await take(consumer, 2);
  assert.deepEqual(numbers(records), [0, 2]);
  assert.ok(records.every(({ timestamp }) => timestamp >= startedAt));
  await until("the last marker is committed", async () => {
    assert.deepEqual(await consumer.poll(0), []);
    return (await committed())[0] === 8;
  });
});

test("the broker decodes a batch that is too large to decompress here, and no record is repeated", async (t) => {
  const { client, topic, fill, warnings } = await start(t);
  await fill(2);
  await client.producer(topic, { compression: Compression.GZIP }).send("2".padEnd(9 << 20));
  await client.producer(topic).send("3");
  assert.deepEqual(numbers(await take(client.group(topic, topic), 4)), range(4));
  assert.match(warnings.join(), /must decode/);
});

test("a member names the SDK, and continues without a duplicate after the broker has crashed", async (t) => {
  const { client, topic, fill } = await start(t);
  await fill(10);
  const consumer = client.group(topic, topic, { maxRecords: 2, sessionTimeoutMs: 60_000 });
  const records = await take(consumer, 4);
  assert.match(await headwater("group", "describe", topic, "-o", "json"), /headwater-typescript/);
  await broker.restart();
  await fill(1);
  assert.deepEqual(numbers([...records, ...(await take(consumer, 7))]), [...range(10), 0]);
});

test("each and workers run in the trace context of the record's producer", async (t) => {
  const provider = new NodeTracerProvider();
  provider.register();
  const { client, topic } = await start(t, {}, { tracing: true });
  const span = provider.getTracer("test").startSpan("checkout");
  await context.with(trace.setSpan(context.active(), span), () => client.producer(topic).send("tea"));
  await client.queues.declare(`${topic}-jobs`, topic);
  const traceIds: (string | undefined)[] = [];
  const handler = async () => {
    await new Promise(setImmediate);
    traceIds.push(trace.getSpanContext(context.active())?.traceId);
  };
  const running = [client.group(topic, topic).each(handler), client.worker(`${topic}-jobs`).run(handler)];
  await until("both handlers have run", () => traceIds.length === 2);
  await Promise.all([client.close(), ...running]);
  assert.deepEqual(traceIds, [span.spanContext().traceId, span.spanContext().traceId]);
});
