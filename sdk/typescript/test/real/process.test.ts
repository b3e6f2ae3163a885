// The life of a process that uses the SDK: its exit, its signals and its memory.
import assert from "node:assert/strict";
import { readdirSync, rmdirSync } from "node:fs";
import { test } from "node:test";
import { TestBroker } from "@headwater/client/testing";
import { broker, numbers, range, start, startScript, until } from "./site.js";

const MEASURE = `const measure = async () => {
  for (let round = 0; round < 3; round++) { await new Promise((resolve) => setTimeout(resolve, 20)); gc(); }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
};`;

test("queued records keep the process alive, and an idle producer and consumer do not", async (t) => {
  const { topic, readAll } = await start(t);
  const source = `await client.group("${topic}", "${topic}").poll(0);
    for (let n = 0; n < 100; n++) client.producer("${topic}", { lingerMs: 200 }).send(String(n));`;
  assert.deepEqual(await startScript(t, source).ended, { stdout: "", stderr: "", status: 0 });
  assert.deepEqual(
    numbers(await readAll()).sort((a, b) => a - b),
    range(100),
  );
});

test("process.exit with unsent records prints a warning", async (t) => {
  const source = `for (let n = 0; n < 100; n++) client.producer("orders").send("tea"); process.exit(0);`;
  const { stderr, status } = await startScript(t, source).ended;
  assert.match(stderr, /exits with 100 unconfirmed records for orders.*await client.close/);
  assert.equal(status, 0);
});

for (const [name, reading] of [
  ["polls", "for (let n = 0; n < 5; n++) await consumer.poll(60000);"],
  ["a loop", "for await (const [{ offset }] of consumer) if (offset === 8n) process.exit();"],
]) {
  test(`process.exit after ${name} leaves only the last batch uncommitted`, async (t) => {
    const { topic, fill, committed } = await start(t);
    await fill(20);
    const source = `const consumer = client.group("${topic}", "${topic}", { maxRecords: 2 }); ${reading} process.exit();`;
    assert.deepEqual(await startScript(t, source).ended, { stdout: "", stderr: "", status: 0 });
    assert.deepEqual(await committed(), [8]);
  });
}

test("ignored promises of failed records are logged, and do not end the process", async (t) => {
  const source = `const producer = client.producer("missing");
    producer.send("tea"); producer.send(undefined); producer.sendJson(NaN); producer.enqueue("tea"); producer.enqueue(1);`;
  const { stderr, status } = await startScript(t, source).ended;
  assert.match(stderr, /missing failed for 2 records \(TOPIC_NOT_FOUND\)/);
  assert.match(stderr, /missing failed for 2 records \(INVALID_OPTION\)/);
  assert.equal(status, 0);
});

test("closing in a signal handler stores every record that was queued", async (t) => {
  const { topic, readAll } = await start(t);
  const source = `let count = 0;
    const timer = setInterval(() => { for (let n = 0; n < 20; n++) client.producer("${topic}").send(String(count++)); }, 5);
    process.once("SIGTERM", async () => { clearInterval(timer); await client.close(); console.log(count); process.exit(); });`;
  const { child, ended } = startScript(t, source);
  await until("records are stored", async () => (await readAll()).length > 0);
  child.kill("SIGTERM");
  const { stdout, stderr } = await ended;
  assert.deepEqual([numbers(await readAll()), stderr], [range(Number(stdout)), ""]);
});

test("a producer for each record retains no memory", async (t) => {
  const { topic } = await start(t);
  const source = `${MEASURE}
    const send = () => Promise.all(Array.from({ length: 10000 }, () => client.producer("${topic}").send("tea", { key: "k" })));
    await send();
    const before = await measure();
    for (let round = 0; round < 4; round++) await send();
    console.log(await measure() - before);`;
  const { stdout, status } = await startScript(t, source).ended;
  assert.equal(status, 0);
  assert.ok(Number(stdout) < 2 << 20, `${stdout} bytes are retained`);
});

for (const method of ["send", "enqueue"]) {
  test(`memory is bounded while the broker is down and ${method} is never awaited`, async (t) => {
    await broker.stop();
    t.after(() => broker.restart());
    const source = `${MEASURE}
      const producer = client.producer("orders");
      producer.send("first");
      await new Promise((resolve) => (console.warn = resolve));
      for (let round = 0; round < 40; round++) {
        for (let n = 0; n < 1000; n++) producer.${method}(Buffer.alloc(10000));
        await new Promise(setImmediate);
      }
      console.log(await measure());
      process.exit();`;
    const { stdout, status } = await startScript(t, source).ended;
    assert.equal(status, 0);
    assert.ok(Number(stdout) < 128 << 20, `${stdout} bytes are in use after sending 400 MB`);
  });
}

test("a test broker ends, and its directory is deleted, when its process is killed", async (t) => {
  const source = `const { TestBroker } = await import("@headwater/client/testing");
    const { mkdtempSync } = await import("node:fs");
    const { tmpdir } = await import("node:os");
    process.env.TMPDIR = mkdtempSync(tmpdir() + "/headwater-test-");
    const { endpoint } = await TestBroker.start();
    console.log(endpoint, process.env.TMPDIR);
    process.kill(process.pid, "SIGKILL");`;
  const [endpoint, directory = ""] = (await startScript(t, source).ended).stdout.trim().split(" ");
  await until("the directory is deleted", () => readdirSync(directory).length === 0);
  rmdirSync(directory);
  const client = broker.client({ endpoint, retryTimeoutMs: 0 });
  await assert.rejects(client.topics.list(), /UNAVAILABLE/);
});

test("a test broker that cannot start says why", async () => {
  await assert.rejects(TestBroker.start({ program: "absent" }), /not an executable file.*HEADWATER_PROGRAM/);
  await assert.rejects(TestBroker.start({ settings: { misspelt: "1" } }), /has not started[^]*misspelt/);
});
