// Topics that change while a member reads them.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsumerRecord } from "@headwater/client";
import { headwater, numbers, range, start, until } from "./site.js";

test("records that are deleted from the middle of a batch are not delivered", async (t) => {
  const { client, topic } = await start(t);
  const producer = client.producer(topic);
  const consumer = client.group(topic, topic);
  await consumer.poll(0);
  // The member can prefetch only five of these eight batches, so it fetches the rest after the deletion.
  for (let count = 0; count < 8; count++) await Promise.all(range(10).map(() => producer.send(Buffer.alloc(90_000))));
  await headwater("topic", "delete-records", topic, "--before", "75", "--yes");
  const offsets: number[] = [];
  await until("the last record arrives", async () => {
    for (const { offset } of await consumer.poll()) offsets.push(Number(offset));
    return offsets.includes(79);
  });
  assert.deepEqual(
    offsets.filter((offset) => offset >= 70),
    [75, 76, 77, 78, 79],
  );
});

for (const isPaused of [false, true]) {
  test(`a member ${isPaused ? "that pauses " : ""}continues in a topic that was deleted and created again`, async (t) => {
    const { client, topic, fill } = await start(t);
    await fill(10);
    const consumer = client.group(topic, topic);
    await consumer.poll(60_000);
    await client.topics.delete(topic);
    if (isPaused) consumer.pause();
    await consumer.poll(100);
    await client.topics.create(topic, { partitions: 1 });
    await fill(20);
    const records: ConsumerRecord[] = [];
    await until("the new records arrive", async () => records.push(...(await consumer.poll())) >= 20);
    assert.deepEqual(numbers(records), range(20));
  });
}

test("a record of a deleted topic cannot be committed in its successor", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(10);
  const consumer = client.group(topic, topic, { autoCommit: false });
  const old = (await consumer.poll(60_000)).at(-1) as ConsumerRecord;
  await client.topics.delete(topic);
  await client.topics.create(topic, { partitions: 1 });
  await fill(20);
  await until("the new records arrive", async () => numbers(await consumer.poll()).includes(19));
  await assert.rejects(consumer.commit(old), { reason: "NOT_ASSIGNED" });
  assert.equal((await committed())[0] ?? 0, 0);
});
