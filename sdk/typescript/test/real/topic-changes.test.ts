// Topics that change while a member reads them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { headwater, range, start, until } from "./site.js";

test("records that are deleted from the middle of a batch are not delivered", async (t) => {
  const { client, topic } = await start(t);
  const producer = client.producer(topic);
  const consumer = client.group(topic, topic);
  await consumer.poll(0);
  // The member can prefetch only five of the eight batches.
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
