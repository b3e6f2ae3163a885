import assert from "node:assert/strict";
import { PassThrough, Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { ConsumerRecord, GroupConsumer } from "@headwater/client";
import { start, until } from "./site.js";

/** Returns a slow sink of records or batches, which fails once it has processed 500 records. */
function failingSink(): Writable {
  let count = 0;
  return new Writable({
    objectMode: true,
    write(chunk: ConsumerRecord | ConsumerRecord[], _, done) {
      if (count >= 500) {
        done(new Error("the disk is full"));
        return;
      }
      count += [chunk].flat().length;
      setTimeout(done, Array.isArray(chunk) ? 200 : 0);
    },
  });
}

async function* flatten(consumer: GroupConsumer): AsyncGenerator<ConsumerRecord> {
  for await (const batch of consumer) yield* batch;
}

async function* flattenLater(consumer: GroupConsumer): AsyncGenerator<ConsumerRecord> {
  await sleep(0);
  yield* flatten(consumer);
}

test("pipeTo commits exactly the records that the sink has processed", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(5000);
  await assert.rejects(client.group(topic, topic).pipeTo(failingSink()), /the disk is full/);
  assert.deepEqual(await committed(), [500]);
});

test("pipeTo converts records, and ends the sink when the consumer stops", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(5);
  const stop = new AbortController();
  let text = "";
  const sink = new Writable({
    write(chunk: Buffer, _, done) {
      text += String(chunk);
      if (text.length === 3) stop.abort();
      done();
    },
  });
  await client.group(topic, topic, { signal: stop.signal }).pipeTo(sink, ({ value }) => value);
  assert.deepEqual([text, sink.writableFinished, await committed()], ["012", true, [3]]);
});

test("pipeTo rejects a stream that only buffers, and one that is destroyed without calling back", async (t) => {
  const { client, topic, fill, committed } = await start(t);
  await fill(5);
  const consumer = client.group(topic, topic);
  await assert.rejects(consumer.pipeTo(new PassThrough({ objectMode: true })), /also readable/);
  const sink: Writable = new Writable({ objectMode: true, write: () => void sleep(0).then(() => sink.destroy()) });
  await assert.rejects(consumer.pipeTo(sink), /Premature close/);
  assert.deepEqual(await committed(), [0]);
});

for (const [name, pipe] of [
  ["Readable.from", (consumer, sink) => pipeline(Readable.from(consumer), sink)],
  ["pipeline", (consumer, sink) => pipeline(consumer, sink)],
  [
    "a generator in a pipeline",
    (consumer, sink) => pipeline(flatten(consumer), new PassThrough({ objectMode: true }), sink),
  ],
  [
    "Readable.from of a generator that awaits first",
    (consumer, sink) => pipeline(Readable.from(flattenLater(consumer)), sink),
  ],
  ["a pipeline of a generator that awaits first", (consumer, sink) => pipeline(flattenLater(consumer), sink)],
] satisfies [string, (consumer: GroupConsumer, sink: Writable) => Promise<void>][]) {
  test(`${name} reads ahead, so the group commits nothing, and says so`, async (t) => {
    const { client, topic, fill, committed, warnings } = await start(t);
    await fill(5000);
    const consumer = client.group(topic, topic);
    const sink = failingSink();
    // Unless `Readable.from` wraps the iterator, Node 24's `pipeline` does not end it while it waits for records, and
    // reports the sink's error only once it has ended. So close the consumer when the sink fails.
    if (name !== "Readable.from") sink.once("error", () => void consumer.close());
    await assert.rejects(pipe(consumer, sink), /the disk is full/);
    await consumer.close();
    assert.deepEqual(await committed(), [0]);
    assert.match(warnings.join(), /commits nothing.*pipeTo/);
  });
}

test("the warning of a stream that commits nothing repeats while records arrive", async (t) => {
  const { client, topic, fill, warnings } = await start(t);
  Readable.from(client.group(topic, topic)).resume();
  await until("the warning is repeated", () => fill(1).then(() => warnings.length > 1));
  assert.match(String(warnings[1]), /commits nothing.*set autoCommit to true/);
});

test("with an explicit autoCommit, a stream commits what it has read, and warns of that", async (t) => {
  const { client, topic, fill, committed, warnings } = await start(t);
  await fill(5);
  Readable.from(client.group(topic, topic, { autoCommit: true })).resume();
  await until(
    "the records are committed",
    async () => warnings.length > 0 && (await committed().catch(() => []))[0] === 5,
  );
  assert.match(warnings.join(), /can commit unprocessed records/);
});

test("a loop that starts in a stream's listener commits as usual", async (t) => {
  const { client, topic, fill, committed, warnings } = await start(t);
  await fill(5);
  const consume = async () => {
    for await (const [record] of client.group(topic, topic, { maxRecords: 1 })) if (record?.offset === 2n) break;
  };
  await new Promise((resolve) => Readable.from(["start"]).on("data", () => resolve(consume())));
  assert.deepEqual([await committed(), warnings], [[2], []]);
});

test("a destroyed stream ends a reader that waits for records", async (t) => {
  const { client, topic, fill } = await start(t);
  await fill(1);
  const stream = Readable.from(client.read(topic, { follow: true }));
  let batchCount = 0;
  stream.on("data", () => batchCount++);
  await until("the record arrives", () => batchCount > 0);
  stream.destroy();
  await until("the stream is closed", () => stream.closed);
});
