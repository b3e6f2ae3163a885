import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { status } from "@grpc/grpc-js";
import { ConsumerServiceService, FetchResponse } from "../src/gen/headwater/v1/consumer_service.js";
import { GetTopicResponse, ListOffsetsResponse, TopicServiceService } from "../src/gen/headwater/v1/topic_service.js";
import { Bound } from "../src/gen/headwater/v1/types.js";
import { Isolation, type ReadOptions } from "../src/index.js";
import { Broker } from "./broker.js";

const OFFLINE = { code: status.UNAVAILABLE, reason: "PARTITION_OFFLINE", retriable: true };

/** Reads two partitions that start at offset 10, with the last stable offset 12 and the high watermark 13. */
async function start(t: TestContext, options: ReadOptions = {}) {
  const broker = await Broker.start(t);
  const getTopic = broker.serve(TopicServiceService.getTopic, GetTopicResponse);
  const listOffsets = broker.serve(TopicServiceService.listOffsets, ListOffsetsResponse);
  const fetch = broker.serve(ConsumerServiceService.fetch, FetchResponse);
  const read = async () => {
    const records = [];
    for await (const batch of broker.client().read("orders", options)) records.push(...batch);
    return records.map(({ partition, offset }) => `${partition}@${offset}`).join();
  };
  const result = read();
  (await getTopic()).respond({ topic: { topicId: "id", partitions: 2 } });
  const offsets = [0, 1].map((partition) => ({ partition, offset: 10n, highWatermark: 13n }));
  (await listOffsets()).respond({ offsets, stableEnds: [12n, 12n] });

  /** Responds to a fetch, and returns its positions. */
  const deliver = async (...partitions: object[]) => {
    const call = await fetch();
    call.respond({ partitions });
    assert.ok(call.request.partitions.every(({ topicId }) => topicId === "id"));
    return call.request.partitions.map(({ partition, position }) => `${partition}@${position?.offset ?? ""}`).join();
  };
  return { result, getTopic, fetch, deliver };
}

function data(partition: number, nextOffset: bigint, ...offsets: bigint[]) {
  return { partition, nextOffset, records: offsets.map((offset) => ({ offset })) };
}

test("partitions take turns, and end at the last stable offset of the start", async (t) => {
  const { result, deliver } = await start(t);
  assert.equal(await deliver(data(0, 11n, 10n), data(1, 10n)), "0@10,1@10");
  assert.equal(await deliver(data(1, 13n, 11n, 12n), data(0, 11n)), "1@10,0@11");
  assert.equal(await deliver(data(0, 12n)), "0@11");
  assert.equal(await result, "0@10,1@11");
});

test("an uncommitted read ends at the high watermark", async (t) => {
  const { result, deliver } = await start(t, { isolation: Isolation.UNCOMMITTED });
  await deliver(data(0, 14n, 12n, 13n), data(1, 13n));
  assert.equal(await result, "0@12");
});

test("an unavailable partition is retried without delaying the others", async (t) => {
  const { result, deliver } = await start(t);
  await deliver({ partition: 0, error: OFFLINE }, data(1, 12n, 11n));
  assert.equal(await deliver({ partition: 0, error: OFFLINE }), "0@10");
  assert.equal(await deliver(data(0, 12n, 10n)), "0@10");
  assert.equal(await result, "1@11,0@10");
});

test("a permanent error of one partition ends the read", async (t) => {
  const { result, deliver } = await start(t);
  const error = { code: status.OUT_OF_RANGE, reason: "OFFSET_OUT_OF_RANGE", metadata: { log_start_offset: "20" } };
  await deliver({ partition: 0, error: OFFLINE }, { partition: 1, error });
  await assert.rejects(result, error);
});

test("following reads an added partition from its start, until the signal interrupts it", async (t) => {
  const now = t.mock.method(performance, "now", () => 0);
  const stop = new AbortController();
  const { result, getTopic, fetch } = await start(t, { start: "latest", follow: true, signal: stop.signal });
  const first = await fetch();
  now.mock.mockImplementation(() => 5000);
  first.respond({ partitions: [data(0, 21n, 20n), data(1, 10n)] });
  (await getTopic()).respond({ topic: { topicId: "id", partitions: 3 } });
  const added = (await fetch()).request.partitions.find(({ partition }) => partition === 2);
  assert.equal(added?.position?.bound, Bound.EARLIEST);
  stop.abort();
  assert.equal(await result, "0@20");
});
