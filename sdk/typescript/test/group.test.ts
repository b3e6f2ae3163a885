import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { status } from "@grpc/grpc-js";
import { ConsumerServiceService, PollResponse } from "../src/gen/headwater/v1/consumer_service.js";
import type { GroupOptions } from "../src/index.js";
import { Broker } from "./broker.js";

async function start(t: TestContext, options: GroupOptions = {}, group = "billing") {
  const broker = await Broker.start(t);
  const next = broker.serve(ConsumerServiceService.poll, PollResponse);
  const warnings: string[] = [];
  const client = broker.client({ namespace: "shop", logger: { warn: (message) => warnings.push(message) } });
  /** Responds with a cursor and records, and returns the request's cursor. */
  const deliver = async (cursor: string, ...offsets: bigint[]) => {
    const call = await next();
    call.respond({ cursor: Buffer.from(cursor), partitions: [{ records: offsets.map((offset) => ({ offset })) }] });
    return String(call.request.cursor);
  };
  const expectLeave = async (cursor: string) => {
    const call = await next();
    call.respond({});
    assert.deepEqual([call.request.leave, String(call.request.cursor)], [true, cursor]);
    return call.request;
  };
  return { client, consumer: client.group(group, ["orders", "a/b"], options), next, deliver, expectLeave, warnings };
}

for (const [ending, committed] of [
  ["break", "c2"],
  ["exception", "c2"],
  ["close of the client", "c2"],
  ["commitAndClose", "c3"],
  ["abort", "c3"],
] as const) {
  test(`a loop that ends by ${ending} leaves with cursor ${committed}`, async (t) => {
    const stop = new AbortController();
    const { client, consumer, deliver, expectLeave } = await start(t, { signal: stop.signal });
    const batches: bigint[][] = [];
    const consume = async () => {
      for await (const records of consumer) {
        if (batches.push(records.map(({ offset }) => offset)) < 2) continue;
        if (ending === "break") break;
        if (ending === "exception") throw new Error("the handler failed");
        if (ending === "close of the client") await client.close();
        if (ending === "commitAndClose") await consumer.commitAndClose();
        if (ending === "abort") stop.abort();
      }
    };
    const loop = ending === "exception" ? assert.rejects(consume(), /the handler failed/) : consume();
    assert.deepEqual([await deliver("c1"), await deliver("c2", 0n, 1n), await deliver("c3", 2n)], ["", "c1", "c2"]);
    await expectLeave(committed);
    await loop;
    assert.deepEqual(batches, [[0n, 1n], [2n]]);
  });
}

test("closing interrupts the first poll, and leaves by member id", async (t) => {
  const { consumer, next, expectLeave } = await start(t, { start: new Date(5) }, "other/billing");
  const batch = consumer.poll();
  const waiting = await next();
  await assert.rejects(consumer.poll(), /already polling/);
  const closing = consumer.commitAndClose();
  waiting.respond({ cursor: Buffer.from("unseen"), partitions: [{ records: [{}] }] });
  assert.deepEqual(await batch, []);
  assert.equal((await expectLeave("")).memberId, waiting.request.memberId);
  await closing;

  const { namespace, group, topics, start: position } = waiting.request;
  assert.deepEqual([namespace, group, topics, position?.timestampMs], ["other", "billing", ["shop/orders", "a/b"], 5n]);
  await assert.rejects(consumer.poll(), { reason: "CLOSED" });
});

test("a lost response is requested again, and repeated warnings are logged once", async (t) => {
  const { consumer, next, expectLeave, warnings } = await start(t);
  const batch = consumer.poll(0);
  const lost = await next();
  lost.fail(status.UNAVAILABLE);
  const repeated = await next();
  const warning = { reason: "UNKNOWN_MEMBER", message: "too slow" };
  repeated.respond({ cursor: Buffer.from("c1"), warnings: [warning, warning] });
  assert.deepEqual([await batch, repeated.request], [[], lost.request]);
  assert.deepEqual(warnings.slice(1), ["headwater: group billing: too slow (UNKNOWN_MEMBER)"]);
  await Promise.all([consumer.close(), expectLeave("c1")]);
});

test("a failure to leave does not hide the failure of a poll", async (t) => {
  const { consumer, next } = await start(t);
  const batch = consumer[Symbol.asyncIterator]().next();
  (await next()).fail(status.NOT_FOUND, { reason: "TOPIC_NOT_FOUND" });
  (await next()).fail(status.PERMISSION_DENIED, { reason: "DENIED" });
  await assert.rejects(batch, { reason: "TOPIC_NOT_FOUND" });
});

test("commitAndClose does not claim to commit after a close", async (t) => {
  const { consumer, deliver, expectLeave } = await start(t);
  await Promise.all([consumer.poll(), deliver("c1", 0n)]);
  await Promise.all([consumer.close(), expectLeave("")]);
  await assert.rejects(consumer.commitAndClose(), { reason: "CLOSED" });
});
