// A login that may read and write a topic, and is denied `describe`, so that it cannot look the topic up.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { TopicOptions } from "@headwater/client";
import { broker, connect, headwater, numbers, range, start, until } from "./site.js";

/** Creates a user who may read and write the topic. `limited` is its client, and `deny` adds a denial for it. */
async function startAllowed(t: TestContext, options: TopicOptions = {}) {
  const site = await start(t, options);
  const { topic } = site;
  const created = await headwater("user", "create", topic, "--action", "read,write", "--topic", topic, "--quiet");
  await headwater("user", "allow", topic, "--action", "read", "--group", topic, "--quiet");
  const deny = (action: string) => headwater("user", "deny", topic, "--action", action, "--topic", topic, "--quiet");
  const logger = { warn: (message: string) => site.warnings.push(message) };
  return { ...site, deny, limited: connect(t, { login: { user: topic, password: created.trim() }, logger }) };
}

async function startLimited(t: TestContext, options: TopicOptions = {}) {
  const site = await startAllowed(t, options);
  await site.deny("describe");
  return site;
}

test("records are stored once and in order across a crash", async (t) => {
  const { limited, topic, readAll } = await startLimited(t, { partitions: 3, config: { messageBytesMax: 2000 } });
  const producer = limited.producer(topic);
  const results = range(1000).map((number) => producer.send(String(number), { key: String(number) }));
  await results[100];
  await broker.restart();
  const locations = await Promise.all(results);
  const stored = await readAll();
  assert.equal(stored.length, 1000);
  for (const { partition, offset, value } of stored) {
    assert.deepEqual(locations[Number(String(value))], { partition, offset });
  }
  for (const partition of range(3)) {
    const values = numbers(stored.filter((record) => record.partition === partition));
    assert.ok(values.every((value, index) => value > (values[index - 1] ?? -1)));
  }
});

test("a bad record fails alone, and a replaced topic gets the next records", async (t) => {
  const { client, limited, topic, readAll } = await startLimited(t, { partitions: 3 });
  const producer = limited.producer(topic);
  const future = new Date("2200-01-01");
  for (const number of range(10)) {
    void producer.send(String(number), { key: String(number), timestamp: number === 4 ? future : undefined });
  }
  await assert.rejects(producer.flush(), { failedCount: 1, message: /was not stored/ });
  assert.deepEqual(numbers(await readAll()).sort(), [0, 1, 2, 3, 5, 6, 7, 8, 9]);
  await client.topics.delete(topic);
  await client.topics.create(topic, { partitions: 1 });
  assert.deepEqual(await producer.send("10"), { partition: 0, offset: 0n });
  await client.topics.delete(topic);
  await assert.rejects(producer.send("11"), { reason: "TOPIC_NOT_FOUND" });
});

test("a member reads, seeks and commits", async (t) => {
  const { client, limited, topic, committed, warnings } = await startLimited(t);
  const store = (number: number) =>
    client.producer(topic).send(String(number), { timestamp: Date.UTC(2020, 0, number) });
  await Promise.all(range(5).map(store));
  const consumer = limited.group(topic, topic);
  assert.deepEqual(numbers(await consumer.poll(60_000)), range(5));
  const offsets = [];
  for (const to of ["earliest", 3n, new Date(Date.UTC(2020, 0, 2)), "latest"] as const) {
    offsets.push(await consumer.seek({ topic, partition: 0 }, to));
  }
  assert.deepEqual(offsets, [0n, 3n, 2n, 5n]);
  await store(5);
  assert.deepEqual(numbers(await consumer.poll(60_000)), [5]);
  await consumer.commitAndClose();
  assert.deepEqual([await committed(), warnings], [[6], []]);
});

test("a member without a partition names the broker version that it needs", async (t) => {
  const { client, limited, topic, warnings } = await startLimited(t);
  await client.group(topic, topic).poll(0);
  await limited.group(topic, topic).poll(0);
  await until("the member warns", () => warnings.some((it) => /no partition of .* version 0\.3\.0/.test(it)));
});

test("a member is told of a missing or unreadable topic", async (t) => {
  const { client, limited, topic } = await startLimited(t);
  await client.topics.delete(topic);
  await assert.rejects(limited.group(topic, topic).poll(0), { reason: "TOPIC_NOT_FOUND" });
  await assert.rejects(limited.group(topic, "secrets").poll(0), { reason: "DENIED", message: /no read permission/ });
});

test("a running member outlasts the denial of describe, and rejects after that of read", async (t) => {
  const { client, limited, topic, fill, deny } = await startAllowed(t);
  const consumer = limited.group(topic, topic);
  await fill(1);
  assert.deepEqual(numbers(await consumer.poll(60_000)), [0]);
  await deny("describe");
  await client.topics.addPartitions(topic, { total: 2 });
  await client.producer(topic, { partition: 1 }).send("1");
  assert.deepEqual(numbers(await consumer.poll(60_000)), [1]);
  await deny("read");
  for (let count = 0; count < 2; count++) await assert.rejects(consumer.poll(60_000), { reason: "DENIED" });
});
