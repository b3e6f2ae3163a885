import assert from "node:assert/strict";
import { test } from "node:test";
import { status } from "@grpc/grpc-js";
import { resolveConfig } from "../src/config.js";
import { Connection } from "../src/connection.js";
import {
  ClusterServiceService,
  FindNearestBrokerResponse,
  GetMetadataResponse,
} from "../src/gen/headwater/v1/cluster_service.js";
import { ConsumeResponse, ConsumerServiceService } from "../src/gen/headwater/v1/consumer_service.js";
import { FetchOffsetsResponse, GroupServiceService } from "../src/gen/headwater/v1/group_service.js";
import {
  ProduceRecordsRequest,
  ProduceRecordsResponse,
  ProducerServiceService,
} from "../src/gen/headwater/v1/producer_service.js";
import { Broker } from "./broker.js";

const { produceRecords } = ProducerServiceService;

for (const isSameCluster of [true, false]) {
  test(`the client ${isSameCluster ? "moves to a broker that accepts" : "avoids a broker that rejects"} its cursor`, async (t) => {
    const [remote, nearest] = [await Broker.start(t), await Broker.start(t)];
    const nextRemote = remote.serve(produceRecords, ProduceRecordsResponse);
    const nextNearest = nearest.serve(produceRecords, ProduceRecordsResponse);
    const connection = new Connection(
      resolveConfig({ endpoint: remote.address, rack: "b", logger: { warn() {} } }, {}),
    );
    t.after(() => connection.close());
    const request = ProduceRecordsRequest.create({ topic: "orders", cursor: Buffer.from("c1") });
    const probed = connection.prefer(nearest.address, request);
    const probe = await nextNearest();
    if (isSameCluster) probe.respond({});
    else probe.fail(status.FAILED_PRECONDITION, { reason: "TOPIC_REPLACED" });
    await probed;

    const response = connection.call(produceRecords, request);
    (await (isSameCluster ? nextNearest() : nextRemote())).fail(status.UNAVAILABLE);
    (await nextRemote()).respond({ cursor: Buffer.from("c2") });
    assert.equal(String((await response).cursor), "c2");
  });
}

test("a group member moves to its rack although a commit is in flight", async (t) => {
  const [remote, nearest] = [await Broker.start(t), await Broker.start(t)];
  const { findNearestBroker, getMetadata } = ClusterServiceService;
  const nextSearch = remote.serve(findNearestBroker, FindNearestBrokerResponse);
  nearest.answer(findNearestBroker, FindNearestBrokerResponse, () => ({}));
  for (const broker of [remote, nearest]) {
    broker.answer(getMetadata, GetMetadataResponse, () => ({}));
    broker.answer(GroupServiceService.fetchOffsets, FetchOffsetsResponse, () => ({}));
  }
  const nextRemote = remote.serveStream(ConsumerServiceService.consume, ConsumeResponse);
  const nextNearest = nearest.serveStream(ConsumerServiceService.consume, ConsumeResponse);
  const topic = "default/orders";
  const warnings: string[] = [];
  const client = remote.client({ rack: "b", logger: { warn: (message) => warnings.push(message) } });
  const consumer = client.group("billing", [topic], { autoCommit: false });
  const batch = consumer.poll(60_000);
  const first = await nextRemote();
  first.write({ assignment: { epoch: 1n, partitions: [{ topic, partition: 0, nextOffset: 7n }] } });
  first.write({ data: { topic, partition: 0, nextOffset: 8n, records: [{ offset: 7n }] } });
  await batch;
  const committed = consumer.commit();
  while (!(await first.next()).commit);
  (await nextSearch()).respond({ nearestAddress: nearest.address });

  const second = await nextNearest();
  assert.equal((await second.next()).open?.positions[0]?.offset, 8n);
  second.write({ assignment: { epoch: 2n, partitions: [{ topic, partition: 0, nextOffset: 8n }] } });
  let commit;
  while (!(commit = (await second.next()).commit));
  second.write({ committed: { requestSeq: commit.requestSeq, offsets: [{}] } });
  await committed;
  const closed = consumer.close();
  while (!(await second.next()).leave);
  second.end();
  await closed;
  assert.deepEqual(warnings, [], "no timeout has ended the first stream");
});

test("a rack must fit a header", () => {
  assert.throws(() => resolveConfig({ endpoint: "localhost" }, { HEADWATER_CLIENT_RACK: "zürich" }), /rack must be/);
});
