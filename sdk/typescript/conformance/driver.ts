// The program that the conformance suite runs. It prints one line for each event.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import {
  Client,
  type ConsumerRecord,
  type Delivery,
  HeadwaterError,
  LockLostError,
  type ReadOptions,
  type RecordMetadata,
  type TopicPartition,
} from "@headwater/client";

const SEND_INTERVAL_MS = 20;
const OUTSTANDING_MAX = 500;
const CONCURRENCY = 16;
const OVERSIZED_BYTES = 2_000_000;
const USAGE = `usage: driver produce[-in-rack] TOPIC PREFIX | consume GROUP TOPIC | topics NAME
       driver read TOPIC offset PARTITION OFFSET | read TOPIC time UNIX_MS
       driver flushers TOPIC COUNT | mixed TOPIC COUNT | idiom TOPIC COUNT | burst TOPIC COUNT
       driver slow GROUP TOPIC HANDLER_MS PROCESSING_MS | each GROUP TOPIC | manual GROUP TOPIC
       driver declare QUEUE TOPIC LOCK_MS | work QUEUE MAX_PROCESSING_MS | retire QUEUE`;

const stop = new AbortController();
const stopped = once(stop.signal, "abort");

function stopWhenStdinEnds(): void {
  process.stdin.on("end", () => stop.abort()).resume();
}

class HandlerError extends Error {}

function reasonOf(error: unknown): string {
  if (error instanceof HeadwaterError) return error.reason ?? status[error.code];
  return error instanceof HandlerError ? "HANDLER" : "UNKNOWN";
}

function range(count: string | undefined): number[] {
  return [...Array(Number(count)).keys()];
}

function printAck(value: string, { partition, offset }: RecordMetadata): void {
  console.log(`ack ${value} ${partition} ${offset}`);
}

function recordLine({ value, partition, offset }: ConsumerRecord): string {
  return `record ${String(value)} ${partition} ${offset}\n`;
}

/** Reports the first failure, and stops the command. */
function fail(error: unknown): void {
  if (process.exitCode === 1) return;
  process.exitCode = 1;
  console.error(error);
  console.log(`error ${reasonOf(error)}`);
  stop.abort();
}

async function produce(client: Client, topic: string, prefix: string, inRack = false): Promise<void> {
  stopWhenStdinEnds();
  const producer = client.producer(topic, { rackAware: inRack });
  let [sent, settled] = [0, 0];
  while (!stop.signal.aborted) {
    if (sent - settled < OUTSTANDING_MAX) {
      const value = `${prefix}-${sent}`;
      const key = `k${sent++ % 32}`;
      void producer
        .send(value, inRack ? {} : { key })
        .then((stored) => printAck(value, stored), fail)
        .finally(() => settled++);
    }
    await sleep(SEND_INTERVAL_MS);
  }
}

async function flushConcurrently(client: Client, topic: string, numbers: number[]): Promise<void> {
  const producer = client.producer(topic);
  const call = async (number: number) => {
    const value = `flush-${number}`.padEnd(number % 10 === 0 ? OVERSIZED_BYTES : 0);
    void producer.send(value, { key: `k${number}` });
    const outcome = await producer.flush().then(
      () => "flushed",
      () => "failed",
    );
    console.log(`${outcome} ${number}`);
  };
  await Promise.all(numbers.map(call));
}

async function produceMixed(client: Client, topic: string, numbers: number[]): Promise<void> {
  const producer = client.producer(topic);
  const keyless = Math.floor(numbers.length / 2);
  const results = numbers.map((number) =>
    producer.send(`mixed-${number}`, number === keyless ? {} : { key: `k${number}` }),
  );
  for (const [number, result] of results.entries()) {
    await result.then(
      (stored) => printAck(`mixed-${number}`, stored),
      (error: unknown) => console.log(`failed mixed-${number} ${reasonOf(error)}`),
    );
  }
  // The failures are printed above. A flush marks them as reported, so that closing the client does not fail.
  await producer.flush().catch(() => {});
}

async function burst(client: Client, topic: string, numbers: number[]): Promise<void> {
  stopWhenStdinEnds();
  const producer = client.producer(topic);
  const send = (value: string, key?: string) => {
    producer.send(value, { key }).then((stored) => printAck(value, stored), console.error);
  };
  for (const number of numbers) {
    send(`keyed-${number}`, `k${number}`);
    send(`keyless-${number}`);
  }
  await stopped;
  await write("");
  process.exit();
}

async function print(batches: AsyncIterable<ConsumerRecord[]>): Promise<void> {
  for await (const batch of batches) await write(batch.map(recordLine).join(""));
}

async function consumeSlowly(client: Client, group: string, [topic = "", handlerMs, processingMs]: string[]) {
  stopWhenStdinEnds();
  for await (const batch of client.group(group, topic, {
    processingTimeoutMs: Number(processingMs),
    signal: stop.signal,
  })) {
    for (const record of batch) {
      await sleep(Number(handlerMs));
      await write(recordLine(record));
    }
  }
}

function consumeEach(client: Client, group: string, topic: string): Promise<void> {
  stopWhenStdinEnds();
  return client.group(group, topic, { signal: stop.signal }).each(async (record) => {
    if (String(record.value) === "fail") throw new HandlerError("the value is fail");
    if (record.topicName !== topic) throw new HandlerError(`the topic's name is ${record.topicName}`);
    await write(recordLine(record));
  });
}

async function commitManually(client: Client, group: string, topic: string): Promise<void> {
  stopWhenStdinEnds();
  const hook = (event: string) => (partitions: TopicPartition[]) =>
    write(partitions.map(({ partition }) => `${event} ${partition}\n`).join(""));
  const options = { autoCommit: false, signal: stop.signal, onAssign: hook("assigned"), onRevoke: hook("revoked") };
  const consumer = client.group(group, topic, options);
  for await (const batch of consumer) {
    for (const record of batch) {
      await write(recordLine(record));
      if (!String(record.value).startsWith("commit")) continue;
      await consumer.commit(record);
      await write(`committed ${String(record.value)}\n`);
    }
  }
}

/** Resolves once the text has left the process. */
function write(text: string): Promise<unknown> {
  return new Promise((resolve) => process.stdout.write(text, resolve));
}

function readOptions([kind, first = "", second = ""]: string[]): ReadOptions {
  if (kind === "offset") return { partition: Number(first), start: BigInt(second) };
  if (kind === "time") return { start: new Date(Number(first)) };
  throw new Error(USAGE);
}

async function manageTopic({ topics }: Client, name: string): Promise<void> {
  const created = await topics.create(name, { partitions: 2 });
  console.log(`created ${created.partitions}`);
  console.log(`grown ${(await topics.addPartitions(name, { total: 3 })).partitions}`);
  console.log(`found ${(await topics.get(name)).partitions}`);
  if (!(await topics.list()).some((topic) => topic.name === created.name)) throw new Error(`${name} is not listed`);
  console.log("listed");
  await topics.delete(name);
  console.log("deleted");
}

async function handle(job: Delivery): Promise<void> {
  const value = String(job.record.value);
  console.log(`started ${value} ${job.deliveryCount}`);
  if (value === "return") return;
  if (value === "fail") throw new Error("out of tea");
  if (value === "reject") return job.reject("not an order");
  if (value === "delay") return job.release({ delayMs: 3_600_000 });
  if (value === "wait") return sleep(500);
  if (value === "crash") {
    await sleep(200);
    process.exit(3);
  }
  if (value === "hold") await stopped;
  try {
    await job.accept();
    console.log(`accepted ${value}`);
  } catch (error) {
    if (!(error instanceof LockLostError)) throw error;
    console.log(`lost ${value}`);
  }
}

async function retireQueue({ queues }: Client, name: string): Promise<void> {
  console.log(`redriven ${(await queues.redrive(name)).redriven}`);
  const found = await queues.get(name);
  console.log(`backlog ${String(found.backlog)}`);
  if ((await queues.list()).some((queue) => queue.name === found.name)) console.log("listed");
  await queues.delete(name);
  console.log("deleted");
}

function run(client: Client, [command, name = "", ...rest]: string[]): Promise<unknown> {
  switch (command) {
    case "produce":
      return produce(client, name, rest[0] ?? "");
    case "produce-in-rack":
      return produce(client, name, rest[0] ?? "", true);
    case "flushers":
      return flushConcurrently(client, name, range(rest[0]));
    case "mixed":
      return produceMixed(client, name, range(rest[0]));
    case "idiom":
      for (const number of range(rest[0])) void client.producer(name).send(String(number), { key: "k" });
      return client.close();
    case "burst":
      return burst(client, name, range(rest[0]));
    case "slow":
      return consumeSlowly(client, name, rest);
    case "each":
      return consumeEach(client, name, rest[0] ?? "");
    case "manual":
      return commitManually(client, name, rest[0] ?? "");
    case "consume":
      stopWhenStdinEnds();
      return print(client.group(name, rest, { start: "earliest", processingTimeoutMs: 20_000, signal: stop.signal }));
    case "read":
      return print(client.read(name, readOptions(rest)));
    case "topics":
      return manageTopic(client, name);
    case "declare":
      return client.queues.declare(name, rest[0] ?? "", {
        lockDurationMs: Number(rest[1]),
        deliveryLimit: 2,
        backoffMs: 0,
      });
    case "work":
      stopWhenStdinEnds();
      return client
        .worker(name, { concurrency: CONCURRENCY, maxProcessingTimeMs: Number(rest[0]), signal: stop.signal })
        .run(handle);
    case "retire":
      return retireQueue(client, name);
    default:
      throw new Error(USAGE);
  }
}

try {
  await using client = new Client(process.env.DEFAULT_TIMEOUTS ? {} : { requestTimeoutMs: 5000 });
  await run(client, process.argv.slice(2)).catch(fail);
} catch (error) {
  fail(error);
}
await write("");
// Standard input may still be open, which would keep the process alive.
process.exit();
