// A login that may read and write a topic, and is denied `describe`, so that it cannot look the topic up.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { TopicOptions } from "@headwater/client";
import { broker, connect, headwater, numbers, range, start } from "./site.js";

async function startLimited(t: TestContext, options: TopicOptions = {}) {
  const site = await start(t, options);
  const { topic } = site;
  const created = await headwater("user", "create", topic, "--action", "read,write", "--topic", topic, "--quiet");
  await headwater("user", "allow", topic, "--action", "read", "--group", topic, "--quiet");
  await headwater("user", "deny", topic, "--action", "describe", "--topic", topic, "--quiet");
  return { ...site, limited: connect(t, { login: { user: topic, password: created.trim() } }) };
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

test("a group reports the denial", async (t) => {
  const { limited, topic } = await startLimited(t);
  await assert.rejects(limited.group(topic, topic).poll(0), { reason: "DENIED" });
});
