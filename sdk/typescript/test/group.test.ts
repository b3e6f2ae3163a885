// Faults that a real broker cannot produce on demand. `real/group.test.ts` has the other cases.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { status } from "@grpc/grpc-js";
import { ClusterServiceService, GetMetadataResponse } from "../src/gen/headwater/v1/cluster_service.js";
import {
  type ConsumeRequest,
  ConsumeResponse,
  ConsumerServiceService,
  FetchResponse,
} from "../src/gen/headwater/v1/consumer_service.js";
import { FetchOffsetsResponse, GroupServiceService } from "../src/gen/headwater/v1/group_service.js";
import { ListOffsetsResponse, TopicServiceService } from "../src/gen/headwater/v1/topic_service.js";
import type { ConsumerRecord, GroupOptions } from "../src/index.js";
import { Broker } from "./broker.js";

const topic = "shop/orders";

async function start(t: TestContext, options: GroupOptions = {}, group = "billing") {
  const broker = await Broker.start(t);
  broker.answer(ClusterServiceService.getMetadata, GetMetadataResponse, () => ({}));
  broker.answer(GroupServiceService.fetchOffsets, FetchOffsetsResponse, () => ({}));
  const probe = broker.serve(TopicServiceService.listOffsets, ListOffsetsResponse);
  const fetch = broker.serve(ConsumerServiceService.fetch, FetchResponse);
  const nextStream = broker.serveStream(ConsumerServiceService.consume, ConsumeResponse);
  const warnings: string[] = [];
  const client = broker.client({ namespace: "shop", logger: { warn: (message) => warnings.push(message) } });
  const consumer = client.group(group, ["orders", "a/b"], { autoCommit: false, ...options });
  let epoch = 0n;

  /** Accepts the next stream, and assigns one partition for each entry, numbered from 0. */
  const assign = async (...entries: { nextOffset: bigint; leaderAddress?: string }[]) => {
    const stream = await nextStream();
    const { open } = await stream.next();
    const partitions = entries.map((entry, partition) => ({ topic, partition, ...entry }));
    stream.write({ assignment: { epoch: ++epoch, partitions } });
    const receive = async <Kind extends keyof ConsumeRequest>(kind: Kind) => {
      for (;;) {
        const message = (await stream.next())[kind];
        if (message) return message;
      }
    };
    const deliver = (partition: number, offset: bigint) =>
      stream.write({ data: { topic, partition, nextOffset: offset + 1n, records: [{ offset }] } });
    const close = () => Promise.all([consumer.close(), receive("leave").then(() => stream.end())]);
    return { stream, open, receive, deliver, close };
  };
  return { consumer, nextStream, assign, probe, fetch, warnings };
}

async function offsets(batch: Promise<ConsumerRecord[]>): Promise<string> {
  return (await batch).map(({ partition, offset }) => `${partition}@${offset}`).join();
}

test("closing interrupts the first poll, and leaves", async (t) => {
  const { consumer, assign } = await start(t, { start: new Date(5) }, "other/billing");
  const batch = consumer.poll(60_000);
  const { open, close } = await assign();
  await assert.rejects(consumer.poll(), /already polling/);
  await close();
  assert.deepEqual(await batch, []);
  const sent = [open?.namespace, open?.group, open?.topics, open?.start?.timestampMs, open?.clientId];
  assert.deepEqual(sent, ["other", "billing", [topic, "a/b"], 5n, "headwater-typescript"]);
  await assert.rejects(consumer.poll(), { reason: "CLOSED" });
});

test("a new stream resumes after the delivered records, and repeats a commit without a response", async (t) => {
  const { consumer, assign } = await start(t, { maxRecords: 1 });
  const batch = consumer.poll(60_000);
  const first = await assign({ nextOffset: 7n });
  first.deliver(0, 7n);
  first.deliver(0, 8n);
  assert.equal(await offsets(batch), "0@7");
  const committed = consumer.commit();
  await first.receive("commit");
  first.stream.fail(status.UNAVAILABLE);

  const second = await assign({ nextOffset: 8n });
  assert.deepEqual([second.open?.memberId, second.open?.epoch], [first.open?.memberId, 1n]);
  assert.equal(second.open?.positions[0]?.offset, 8n);
  const commit = await second.receive("commit");
  assert.equal(commit.offsets[0]?.offset, 8n);
  second.stream.write({ committed: { requestSeq: commit.requestSeq, offsets: [{}] } });
  await committed;
  await second.close();
});

test("a permanent failure ends the loop, and the next poll joins again", async (t) => {
  const { consumer, nextStream, assign } = await start(t);
  const failing = consumer.poll();
  (await nextStream()).fail(status.PERMISSION_DENIED, { reason: "DENIED" });
  await assert.rejects(failing, { reason: "DENIED" });
  const batch = consumer.poll(60_000);
  const { deliver, close } = await assign({ nextOffset: 0n });
  deliver(0, 0n);
  assert.equal(await offsets(batch), "0@0");
  await close();
});

for (const fault of ["has no leader", "has no start offset"]) {
  test(`a partition that ${fault} only warns, commits nothing, and is read once it recovers`, async (t) => {
    const { consumer, assign, probe, warnings } = await start(t);
    const batch = consumer.poll(60_000);
    const offline = fault === "has no leader" ? { nextOffset: -1n, leaderAddress: "" } : { nextOffset: 0n };
    const first = await assign({ nextOffset: 0n }, offline);
    const error = { code: status.UNAVAILABLE, reason: "PARTITION_OFFLINE" };
    if (fault === "has no start offset") first.stream.write({ data: { topic, partition: 1, error } });
    first.deliver(0, 0n);
    assert.equal(await offsets(batch), "0@0");
    assert.match(warnings.join(), /shop\/orders, partition 1 .*PARTITION_OFFLINE/);

    (await probe()).respond({ offsets: [{ partition: 1 }] });
    const second = await assign({ nextOffset: 1n }, { nextOffset: 40n });
    assert.deepEqual(
      second.open?.positions.map(({ partition }) => partition),
      [0],
    );
    second.deliver(1, 40n);
    assert.equal(await offsets(consumer.poll(60_000)), "1@40");
    await second.close();
  });
}

test("a partition that fails while it is read continues at its position", async (t) => {
  const { consumer, assign, probe } = await start(t);
  const batch = consumer.poll(60_000);
  const { stream, receive, deliver, close } = await assign({ nextOffset: 5n });
  stream.write({ data: { topic, nextOffset: 5n, error: { code: status.UNAVAILABLE, reason: "NOT_LEADER" } } });
  (await probe()).respond({ offsets: [{}] });
  assert.equal((await receive("seek")).position?.offset, 5n);
  stream.write({ sought: { topic, nextOffset: 5n } });
  deliver(0, 5n);
  assert.equal(await offsets(batch), "0@5");
  await close();
});

test("a login that is denied describe probes a failed partition with Fetch", async (t) => {
  const { consumer, assign, probe, fetch } = await start(t);
  const batch = consumer.poll(60_000);
  const { stream, receive, deliver, close } = await assign({ nextOffset: 5n });
  stream.write({ data: { topic, nextOffset: 5n, error: { code: status.UNAVAILABLE, reason: "NOT_LEADER" } } });
  (await probe()).fail(status.PERMISSION_DENIED, { reason: "DENIED" });
  (await fetch()).respond({ partitions: [{}] });
  assert.equal((await receive("seek")).position?.offset, 5n);
  stream.write({ sought: { topic, nextOffset: 5n } });
  deliver(0, 5n);
  assert.equal(await offsets(batch), "0@5");
  await close();
});

test("unreadable records fail every poll after the records before them", async (t) => {
  const { consumer, assign } = await start(t);
  const batch = consumer.poll(60_000);
  const { stream, deliver, close } = await assign({ nextOffset: 5n });
  deliver(0, 5n);
  stream.write({ data: { topic, nextOffset: 6n, error: { code: status.DATA_LOSS, reason: "DATA_LOSS" } } });
  assert.equal(await offsets(batch), "0@5");
  await assert.rejects(consumer.poll(60_000), { reason: "DATA_LOSS" });
  await assert.rejects(consumer.poll(60_000), { reason: "DATA_LOSS" });
  await close();
});

test("commitAndClose does not claim to commit after a close", async (t) => {
  const { consumer, assign } = await start(t);
  const batch = consumer.poll(60_000);
  const { deliver, close } = await assign({ nextOffset: 0n });
  deliver(0, 0n);
  await batch;
  await close();
  await assert.rejects(consumer.commitAndClose(), { reason: "CLOSED" });
  await assert.rejects(consumer.commit(undefined as never), { reason: "INVALID_OPTION" });
});

test("a seek that reaches a recreated topic before its assignment is no failure", async (t) => {
  const { consumer, assign, probe } = await start(t);
  const batch = consumer.poll(60_000);
  const { stream, receive, deliver, close } = await assign({ nextOffset: 5n });
  stream.write({ data: { topic, nextOffset: 5n, error: { code: status.NOT_FOUND, reason: "TOPIC_NOT_FOUND" } } });
  (await probe()).respond({ offsets: [{}] });
  await receive("seek");
  stream.write({ sought: { topic, error: { code: status.FAILED_PRECONDITION, reason: "NOT_ASSIGNED" } } });
  await Promise.race([batch, probe()]);
  stream.write({ assignment: { epoch: 2n, partitions: [{ topic, topicId: "new" }] } });
  deliver(0, 0n);
  assert.equal(await offsets(batch), "0@0");
  await close();
});

for (const code of [undefined, status.INTERNAL]) {
  test(`an announced offset 0 is no position if ${code ? "a permanent error follows" : "the stream breaks"}`, async (t) => {
    const { consumer, assign } = await start(t);
    const empty = consumer.poll(0);
    const first = await assign({ nextOffset: 0n });
    await empty;
    if (code) {
      first.stream.write({ data: { topic, error: { code, reason: "STORAGE_FAILED" } } });
      await assert.rejects(consumer.poll(60_000), { reason: "STORAGE_FAILED" });
    }
    first.stream.fail(status.UNAVAILABLE);
    const second = await assign({ nextOffset: 40n });
    second.deliver(0, 40n);
    const delivered = await offsets(consumer.poll(60_000));
    await second.close();
    assert.deepEqual([second.open?.positions, delivered], [[], "0@40"]);
  });
}

test("a seek to offset 0 outlasts a failure of the partition", async (t) => {
  const { consumer, assign, probe } = await start(t);
  const empty = consumer.poll(0);
  const { stream, receive, deliver, close } = await assign({ nextOffset: 40n });
  await empty;
  const seeking = consumer.seek({ topic, partition: 0 }, "earliest");
  (await probe()).respond({ offsets: [{}] });
  await Promise.all([seeking, receive("seek")]);
  stream.write({ sought: { topic } });
  stream.write({ data: { topic, error: { code: status.UNAVAILABLE, reason: "NOT_LEADER" } } });
  const batch = consumer.poll(60_000);
  (await probe()).respond({ offsets: [{}] });
  assert.equal((await receive("seek")).position?.offset, 0n);
  stream.write({ sought: { topic } });
  deliver(0, 0n);
  assert.equal(await offsets(batch), "0@0");
  await close();
});

test("a second assignment does not release a revoked partition whose commit awaits a retry", async (t) => {
  const { consumer, assign } = await start(t, { onRevoke: (): Promise<void> => consumer.commit() });
  const batch = consumer.poll(60_000);
  const { stream, receive, deliver, close } = await assign({ nextOffset: 7n });
  deliver(0, 7n);
  await batch;
  stream.write({ assignment: { epoch: 2n } });
  const polling = consumer.poll(60_000);
  const error = { code: status.UNAVAILABLE, retriable: true };
  stream.write({ committed: { requestSeq: (await receive("commit")).requestSeq, offsets: [{ error }] } });
  stream.write({ assignment: { epoch: 3n } });
  const retry = await Promise.race([receive("commit"), polling.then(() => assert.fail("the poll has ended"))]);
  assert.equal(retry.offsets[0]?.offset, 8n);
  stream.write({ committed: { requestSeq: retry.requestSeq, offsets: [{}] } });
  while ((await receive("heartbeat")).epoch !== 3n);
  await close();
});

test("a seek fails if a new stream has interrupted the ownership", async (t) => {
  const { consumer, assign, probe } = await start(t);
  const batch = consumer.poll(60_000);
  const first = await assign({ nextOffset: 7n });
  first.deliver(0, 7n);
  await batch;
  const seeking = consumer.seek({ topic, partition: 0 }, "earliest");
  const lookup = await probe();
  first.stream.fail(status.UNAVAILABLE);
  const second = await assign({ nextOffset: 7n });
  await second.receive("seek");
  lookup.respond({ offsets: [{}] });
  await assert.rejects(seeking, { reason: "NOT_ASSIGNED" });
  await second.close();
});
