// One real broker for the tests of a file, and a topic for each test.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { after, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Client, type ClientOptions, type ConsumerRecord, type TopicOptions } from "@headwater/client";
import { TestBroker } from "@headwater/client/testing";

const WAIT_MS = 60_000;
const program = process.env.HEADWATER_PROGRAM ?? "";
for (const name of Object.keys(process.env)) {
  if (name.startsWith("HEADWATER_") && name !== "HEADWATER_PROGRAM") Reflect.deleteProperty(process.env, name);
}

export const broker = await TestBroker.start();
after(() => broker.close());

let topicCount = 0;

/** Returns a client, and a new topic whose name the test can also use as a group name. */
export async function start(t: TestContext, topicOptions: TopicOptions = {}, options: ClientOptions = {}) {
  const warnings: string[] = [];
  const client = connect(t, { logger: { warn: (message) => warnings.push(message) }, ...options });
  const topic = `topic-${++topicCount}`;
  await client.topics.create(topic, { partitions: 1, ...topicOptions });

  /** Stores the numbers from 0 to `count - 1`, in `partition` if it is given, or else partitioned by key. */
  const fill = async (count: number, partition?: number) => {
    const producer = client.producer(topic, { partition });
    for (const number of range(count)) await producer.enqueue(String(number), { key: `k${number}` });
    await producer.flush();
  };
  const readAll = async () => {
    const records: ConsumerRecord[] = [];
    for await (const batch of client.read(topic)) records.push(...batch);
    return records;
  };
  /** Returns the group's offset in each partition. */
  const committed = async () => {
    const group = JSON.parse(await headwater("group", "describe", topic, "-o", "json")) as {
      partitions: { committed_offset: number | null }[];
    };
    return group.partitions.map((partition) => partition.committed_offset);
  };
  return { client, topic, warnings, fill, readAll, committed };
}

export function connect(t: TestContext, options: ClientOptions = {}): Client {
  const client = new Client({ endpoint: broker.endpoint, logger: { warn() {} }, ...options });
  t.after(() => client.close({ timeoutMs: 0 }).catch(() => {}));
  return client;
}

export async function headwater(...parameters: string[]): Promise<string> {
  return (await promisify(execFile)(program, ["--endpoint", broker.endpoint, ...parameters])).stdout;
}

/** Starts a module in a new process, in which `client` is a client of the broker. */
export function startScript(t: TestContext, source: string, options: ClientOptions = {}) {
  const prelude = `import { Client } from "@headwater/client";
    const client = new Client(${JSON.stringify({ endpoint: broker.endpoint, ...options })});`;
  const parameters = ["--expose-gc", "--input-type=module", "--eval", prelude + source];
  const child = spawn(process.execPath, parameters, { cwd: new URL(".", import.meta.url), timeout: WAIT_MS });
  t.after(() => child.kill("SIGKILL"));
  const output = { stdout: "", stderr: "" };
  child.stdout.on("data", (text: Buffer) => (output.stdout += String(text)));
  child.stderr.on("data", (text: Buffer) => (output.stderr += String(text)));
  const ended = once(child, "close").then(() => ({ ...output, status: child.exitCode }));
  return { child, output, ended };
}

export async function until(event: string, hasHappened: () => boolean | Promise<boolean>): Promise<void> {
  const giveUpAt = performance.now() + WAIT_MS;
  while (!(await hasHappened())) {
    if (performance.now() > giveUpAt) throw new Error(`timed out waiting until ${event}`);
    await sleep(20);
  }
}

export function range(count: number): number[] {
  return [...Array(count).keys()];
}

export function numbers(records: readonly ConsumerRecord[]): number[] {
  return records.map(({ value }) => Number(String(value)));
}
