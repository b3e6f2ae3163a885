import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { status } from "@grpc/grpc-js";
import { GetTopicResponse, TopicServiceService } from "../src/gen/headwater/v1/topic_service.js";
import { Broker } from "./broker.js";

const FOUND = { topic: { partitions: 3 } };

async function start(t: TestContext) {
  const broker = await Broker.start(t);
  return { broker, next: broker.serve(TopicServiceService.getTopic, GetTopicResponse) };
}

for (const [code, failure] of [
  [status.UNAVAILABLE, { reason: "DRAINING" }],
  [status.DEADLINE_EXCEEDED, {}],
  [status.CANCELLED, {}],
  [status.INTERNAL, {}],
  [status.UNKNOWN, {}],
  [status.UNAUTHENTICATED, { reason: "SESSION_ENDED", retryAfterMs: 0 }],
] as const) {
  test(`a request is repeated at the next address after ${status[code]} ${inspect(failure)}`, async (t) => {
    const [first, second] = [await start(t), await start(t)];
    const warnings: string[] = [];
    const logger = { warn: (message: string) => warnings.push(message) };
    const topic = first.broker
      .client({ endpoint: [first.broker.address, second.broker.address], logger })
      .topics.get("a");
    (await first.next()).fail(code, failure);
    (await second.next()).fail(code, failure);
    (await first.next()).respond(FOUND);
    assert.equal((await topic).partitions, 3);
    assert.match(warnings.join("\n"), /^headwater: retrying GetTopic: .*it failed$/);
  });
}

test("a permanent error has the broker's code, reason, message and metadata", async (t) => {
  const { broker, next } = await start(t);
  const topic = broker.client().topics.get("a");
  const failure = { reason: "CHANGE_FAILED", metadata: { limit: "3", actual: "4" } };
  (await next()).fail(status.UNKNOWN, failure);
  await assert.rejects(topic, { name: "HeadwaterError", code: status.UNKNOWN, message: "it failed", ...failure });
});

test("the last error is reported if the broker's delay exceeds the retry timeout", async (t) => {
  const { broker, next } = await start(t);
  const topic = broker.client({ retryTimeoutMs: 60_000 }).topics.get("a");
  (await next()).fail(status.RESOURCE_EXHAUSTED, { reason: "THROTTLED", retryAfterMs: 1 });
  (await next()).fail(status.RESOURCE_EXHAUSTED, { reason: "THROTTLED", retryAfterMs: 60_500 });
  await assert.rejects(topic, { reason: "THROTTLED", retryAfterMs: 60_500 });
});

test("an attempt that times out is repeated on a new connection to the same address", async (t) => {
  const { broker, next } = await start(t);
  const client = broker.client({ requestTimeoutMs: 300 });
  const topic = assert.rejects(client.topics.get("a"), { reason: "CLOSED" });
  const [frozen, repeated] = [await next(), await next()];
  assert.notEqual(repeated.peer, frozen.peer);
  await client.close();
  await topic;
});

test("a rejected login is repeated only if its file has changed, and is never shown", async (t) => {
  const { broker, next } = await start(t);
  const directory = mkdtempSync(join(tmpdir(), "headwater-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const tokenFile = join(directory, "token");
  writeFileSync(tokenFile, "old-secret");
  const client = broker.client({ login: { tokenFile } });
  const outcome = client.topics.get("a").catch((error: unknown) => error);

  const first = await next();
  writeFileSync(tokenFile, "new-secret");
  first.fail(status.UNAUTHENTICATED, { reason: "LOGIN_FAILED" });
  const second = await next();
  second.fail(status.UNAUTHENTICATED, { reason: "LOGIN_FAILED" });

  assert.deepEqual([first.authorization, second.authorization], ["Bearer old-secret", "Bearer new-secret"]);
  const shown = inspect([await outcome, client], { depth: null, showHidden: true });
  assert.match(shown, /LOGIN_FAILED/);
  assert.doesNotMatch(shown, /-secret/);
});

test("a response may exceed gRPC's default limit", async (t) => {
  const { broker, next } = await start(t);
  const topic = broker.client().topics.get("a");
  (await next()).respond({ topic: { name: "a".repeat(5 << 20) } });
  assert.equal((await topic).name.length, 5 << 20);
});

test("a closed client rejects requests and new producers", async (t) => {
  const client = (await start(t)).broker.client();
  await client.close();
  await assert.rejects(client.topics.get("a"), { reason: "CLOSED" });
  assert.throws(() => client.producer("a"), { reason: "CLOSED" });
});
