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
} from "@headwater/client";

const SEND_INTERVAL_MS = 20;
const OUTSTANDING_MAX = 500;
const CONCURRENCY = 16;
const USAGE = `usage: driver produce[-in-rack] TOPIC PREFIX | consume GROUP TOPIC | topics NAME
       driver read TOPIC offset PARTITION OFFSET | read TOPIC time UNIX_MS
       driver declare QUEUE TOPIC LOCK_MS | work QUEUE MAX_PROCESSING_MS | retire QUEUE`;

const stop = new AbortController();
const stopped = once(stop.signal, "abort");

function stopWhenStdinEnds(): void {
  process.stdin.on("end", () => stop.abort()).resume();
}

/** Reports the first failure, and stops the command. */
function fail(error: unknown): void {
  if (process.exitCode === 1) return;
  process.exitCode = 1;
  console.error(error);
  console.log(`error ${error instanceof HeadwaterError ? (error.reason ?? status[error.code]) : "UNKNOWN"}`);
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
        .then(({ partition, offset }) => console.log(`ack ${value} ${partition} ${offset}`), fail)
        .finally(() => settled++);
    }
    await sleep(SEND_INTERVAL_MS);
  }
}

async function print(batches: AsyncIterable<ConsumerRecord[]>): Promise<void> {
  for await (const batch of batches) {
    await write(
      batch.map(({ value, partition, offset }) => `record ${String(value)} ${partition} ${offset}\n`).join(""),
    );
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
  await using client = new Client({ requestTimeoutMs: 5000 });
  await run(client, process.argv.slice(2)).catch(fail);
} catch (error) {
  fail(error);
}
await write("");
// A TLS handshake with a frozen broker would keep the process alive.
process.exit();
