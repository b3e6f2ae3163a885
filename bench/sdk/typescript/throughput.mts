// Measures one client with its default settings. Loading, connecting and joining are not timed.
import { randomBytes, randomUUID } from "node:crypto";

/** The Kafka clients batch only what one call is given. */
const CALL_RECORDS = 1000;
/** Without several calls in flight, they would wait for each acknowledgement. */
const CALLS_IN_FLIGHT = 5;

const [library = "", action = "", address = "", topic = "", ...numbers] = process.argv.slice(2);
const [count = 0, valueBytes = 0] = numbers.map(Number);
const keys = Array.from({ length: 1024 }, (_, index) => Buffer.from(`key-${index}`));
const value = randomBytes(valueBytes);
const keyOf = (index: number) => keys[index % keys.length] as Buffer;

class Stopwatch {
  readonly #startedAt = performance.now();
  readonly #cpu = process.cpuUsage();

  report(recordCount: number): string {
    const { user, system } = process.cpuUsage(this.#cpu);
    const rate = (1000 * recordCount) / (performance.now() - this.#startedAt);
    return `${Math.round(rate)} ${((user + system) / recordCount).toFixed(2)}`;
  }
}

/** Checks each consumed value, and measures from the first record to the last. */
class Progress {
  readonly report: Promise<string>;
  #finish: (report: string) => void = () => {};
  #count = 0;
  #stopwatch: Stopwatch | undefined;

  constructor() {
    this.report = new Promise((resolve) => (this.#finish = resolve));
  }

  add(record: { value: Buffer | null }): void {
    this.#stopwatch ??= new Stopwatch();
    if (record.value?.length !== valueBytes) throw new Error("a value has another size");
    if (++this.#count === count) this.#finish(this.#stopwatch.report(count));
  }
}

/** Sends the records in calls of `CALL_RECORDS`, each of which rejects if a record fails. */
async function produceInCalls(send: (indexes: number[]) => Promise<unknown>): Promise<string> {
  await send([0]);
  const stopwatch = new Stopwatch();
  let next = 1;
  const sendRest = async () => {
    while (next < count) await send(Array.from({ length: Math.min(CALL_RECORDS, count - next) }, () => next++));
  };
  await Promise.all(Array.from({ length: CALLS_IN_FLIGHT }, sendRest));
  return stopwatch.report(count - 1);
}

async function produceHeadwater(): Promise<string> {
  const { Client } = await import("@headwater/client");
  await using client = new Client({ endpoint: address });
  const producer = client.producer(topic);
  await producer.send(value, { key: keyOf(0) });
  const stopwatch = new Stopwatch();
  for (let index = 1; index < count; index++) await producer.enqueue(value, { key: keyOf(index) });
  // It rejects if a record has failed.
  await producer.flush();
  return stopwatch.report(count - 1);
}

async function consumeHeadwater(): Promise<string> {
  const { Client } = await import("@headwater/client");
  await using client = new Client({ endpoint: address });
  const progress = new Progress();
  const consumer = client.group(randomUUID(), topic);
  await Promise.race([consumer.each((record) => progress.add(record)), progress.report]);
  return await progress.report;
}

async function connectKafkaJs() {
  const { default: kafkajs } = await import("kafkajs");
  return new kafkajs.Kafka({ brokers: address.split(","), logLevel: kafkajs.logLevel.NOTHING });
}

async function produceKafkaJs(): Promise<string> {
  const producer = (await connectKafkaJs()).producer();
  await producer.connect();
  const report = await produceInCalls((indexes) =>
    producer.send({ topic, messages: indexes.map((index) => ({ key: keyOf(index), value })) }),
  );
  await producer.disconnect();
  return report;
}

async function consumeKafkaJs(): Promise<string> {
  const consumer = (await connectKafkaJs()).consumer({ groupId: randomUUID() });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  const progress = new Progress();
  const crash = new Promise<never>((_, reject) =>
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error)),
  );
  await consumer.run({
    eachBatch: ({ batch }) => {
      for (const message of batch.messages) progress.add(message);
      return Promise.resolve();
    },
  });
  const report = await Promise.race([progress.report, crash]);
  await consumer.disconnect();
  return report;
}

async function producePlatformatic(): Promise<string> {
  const { Producer } = await import("@platformatic/kafka");
  const producer = new Producer({ clientId: "bench", bootstrapBrokers: address.split(",") });
  const report = await produceInCalls((indexes) =>
    producer.send({ messages: indexes.map((index) => ({ topic, key: keyOf(index), value })) }),
  );
  await producer.close();
  return report;
}

async function consumePlatformatic(): Promise<string> {
  const { Consumer } = await import("@platformatic/kafka");
  const consumer = new Consumer({ clientId: "bench", groupId: randomUUID(), bootstrapBrokers: address.split(",") });
  const stream = await consumer.consume({ topics: [topic], mode: "earliest" });
  const progress = new Progress();
  const crash = new Promise<never>((_, reject) => stream.on("error", reject));
  stream.on("data", (message) => progress.add(message));
  const report = await Promise.race([progress.report, crash]);
  await consumer.close(true);
  return report;
}

const measurements: Record<string, () => Promise<string>> = {
  "headwater produce": produceHeadwater,
  "headwater consume": consumeHeadwater,
  "kafkajs produce": produceKafkaJs,
  "kafkajs consume": consumeKafkaJs,
  "platformatic produce": producePlatformatic,
  "platformatic consume": consumePlatformatic,
};
const measure = measurements[`${library} ${action}`];
if (!measure || !(count > 1)) {
  throw new Error("usage: run (headwater|kafkajs|platformatic) (produce|consume) ADDRESS TOPIC COUNT VALUE_BYTES");
}
console.log(await measure());
