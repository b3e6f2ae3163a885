import assert from "node:assert/strict";
import { test } from "node:test";
import { status } from "@grpc/grpc-js";
import { resolveConfig } from "../src/config.js";
import { Connection } from "../src/connection.js";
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

test("a rack must fit a header", () => {
  assert.throws(() => resolveConfig({ endpoint: "localhost" }, { HEADWATER_CLIENT_RACK: "zürich" }), /rack must be/);
});
