// Slow, blocked and killed members.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { ConsumerRecord } from "@headwater/client";
import { broker, connect, numbers, range, start, startScript, until } from "./site.js";

function block(milliseconds: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
}

for (const [kind, handle, remedy] of [
  ["slow", sleep, /raise processingTimeoutMs/],
  ["blocking", block, /raise sessionTimeoutMs/],
] as const) {
  test(`a ${kind} loop whose first batch outlasts the timeout advances, with smaller batches`, async (t) => {
    const { client, topic, fill, committed, warnings } = await start(t);
    await fill(40);
    const consumer = client.group(topic, topic, { maxRecords: 30, processingTimeoutMs: 2000 });
    const batches: number[][] = [];
    for await (const batch of consumer) {
      batches.push(numbers(batch));
      await handle(batch.length * 130);
      if (batches.flat().length >= 40) await consumer.commitAndClose();
    }
    assert.deepEqual([batches.flat(), await committed()], [range(40), [40]]);
    assert.ok(batches.slice(1).every((batch) => batch.length <= 3));
    assert.match(warnings.join(), remedy);
  });
}

test("heartbeats keep a member whose handler outlasts the session", async (t) => {
  const { client, topic, fill, warnings } = await start(t);
  await fill(2);
  const stop = new AbortController();
  const consumer = client.group(topic, topic, { sessionTimeoutMs: 3000, signal: stop.signal });
  await consumer.each(({ offset }) => (offset === 0n ? sleep(4000) : stop.abort()));
  assert.deepEqual(warnings, []);
});

test("a manual commit after the timeout joins again, and what it does not cover is delivered again", async (t) => {
  const { client, topic, fill, committed, warnings } = await start(t);
  await fill(4);
  const losses: boolean[] = [];
  const onRevoke = (_: unknown, { lost }: { lost: boolean }) => losses.push(lost);
  const consumer = client.group(topic, topic, {
    autoCommit: false,
    processingTimeoutMs: 1000,
    sessionTimeoutMs: 10_000,
    onRevoke,
  });
  const records = await consumer.poll(60_000);
  await until("the member has left", () => warnings.length > 0);
  await consumer.commit(records[1] as ConsumerRecord);
  assert.deepEqual([numbers(await consumer.poll(60_000))[0], losses], [2, [true]]);
  assert.deepEqual(await committed(), [2]);
});

test("a member that returns after another has moved on neither commits nor repeats its batch", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(10);
  const slow = client.group(topic, topic, { maxRecords: 2, processingTimeoutMs: 1000, sessionTimeoutMs: 10_000 });
  await slow.poll(60_000);
  const other = connect(t).group(topic, topic, { maxRecords: 6 });
  await until("the other member has the partition", async () => (await other.poll()).length > 0);
  await other.commitAndClose();
  await assert.rejects(slow.commit(), { reason: "NOT_ASSIGNED" });
  assert.deepEqual(await committed(), [6]);
  assert.equal(numbers(await slow.poll(60_000))[0], 6);
});

test("a killed member is replaced within 15 s", async (t) => {
  const { client, topic, fill } = await start(t);
  await fill(1);
  const source = `await client.group("${topic}", "${topic}").poll(60000); process.kill(process.pid, "SIGKILL");`;
  await startScript(t, source).ended;
  const killedAt = performance.now();
  const consumer = client.group(topic, topic);
  await until("the record is delivered again", async () => (await consumer.poll(1000)).length > 0);
  assert.ok(performance.now() - killedAt < 15_000);
});

test("a commit during an outage fails at the retry timeout, although that exceeds the processing timeout", async (t) => {
  const { client, topic, fill } = await start(t, {}, { retryTimeoutMs: 3000 });
  await fill(1);
  const consumer = client.group(topic, topic, { autoCommit: false, processingTimeoutMs: 1000 });
  await consumer.poll(60_000);
  await broker.stop();
  t.after(() => broker.restart());
  await assert.rejects(consumer.commit(), /UNAVAILABLE/);
});
