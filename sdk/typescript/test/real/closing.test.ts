// Tests of `commit` during and after the `close` of a consumer.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client, ConsumerRecord, GroupConsumer } from "@headwater/client";
import { start } from "./site.js";

// In each case, the consumer finishes two records, and is closed while the third is unfinished.
for (const [name, consume] of [
  [
    "a loop",
    async (consumer, client) => {
      for await (const [first] of consumer) if (first?.offset === 2n) await client.close();
    },
  ],
  [
    "poll",
    async (consumer) => {
      await consumer.poll(60_000);
      await consumer.poll(60_000);
      await consumer.close();
    },
  ],
  [
    "a handler",
    (consumer) => {
      const running = consumer.each(async ({ offset }) => {
        if (offset < 2n) return;
        await consumer.close();
        await sleep(0);
        throw new Error("out of tea");
      });
      return assert.rejects(running, /out of tea/);
    },
  ],
] satisfies [string, (consumer: GroupConsumer, client: Client) => Promise<void>][]) {
  test(`a hook's commit during close does not cover the unfinished records of ${name}`, async (t) => {
    const { client, topic, fill, committed } = await start(t);
    await fill(10);
    const options = { autoCommit: false, maxRecords: 2 };
    const consumer: GroupConsumer = client.group(topic, topic, { ...options, onRevoke: () => consumer.commit() });
    await consume(consumer, client);
    assert.deepEqual(await committed(), [2]);
  });
}

test("a handler that closes its consumer and returns at once has its record committed", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(10);
  const consumer = client.group(topic, topic);
  await consumer.each(({ offset }) => {
    if (offset === 2n) void consumer.close();
    return Promise.resolve();
  });
  assert.deepEqual(await committed(), [3]);
});

for (const method of ["commit", "commitAndClose"] as const) {
  test(`${method} after close resolves only if the delivered records are committed`, async (t) => {
    const { client, topic, fill, committed } = await start(t);
    await fill(10);
    for (const autoCommit of [false, true]) {
      const stop = new AbortController();
      const consumer = client.group(topic, topic, { autoCommit, signal: stop.signal });
      for await (const batch of consumer) if (batch.length > 0) stop.abort();
      await (autoCommit ? consumer[method]() : assert.rejects(consumer[method](), { reason: "CLOSED" }));
      assert.deepEqual(await committed(), [autoCommit ? 10 : 0]);
    }
  });
}

test("closing the client stores the outputs of all committed records, and those of onRevoke", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  const outputs = await start(t);
  await fill(1000);
  const send = () => void client.producer(outputs.topic).send("tea");
  await client.group(topic, topic, { onRevoke: send }).each(async ({ offset }) => {
    if (offset === 10n) setImmediate(() => void client.close());
    await sleep(1);
    send();
  });
  await client.close();
  assert.deepEqual(await committed(), [(await outputs.readAll()).length - 1]);
});

test("the record that has ended each cannot be committed afterwards", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(10);
  const consumer = client.group(topic, topic);
  const seen: ConsumerRecord[] = [];
  const running = consumer.each((record) => assert.ok(seen.push(record) < 3, "out of tea"));
  await assert.rejects(running, /out of tea/);
  await assert.rejects(consumer.commit(seen[2] as ConsumerRecord), { reason: "CLOSED" });
  assert.deepEqual(await committed(), [2]);
});
