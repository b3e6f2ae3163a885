// Measures records per second with Headwater's SDK or with KafkaJS. Connecting is not timed on either side.
import { randomBytes, randomUUID } from "node:crypto";
import { Client, Compression } from "@headwater/client";
import kafkajs from "kafkajs";

const KAFKA_BATCH_RECORDS = 1000;
const POLL_RECORDS_MAX = 5000;

const [library = "", action = "", address = "", topic = "", ...numbers] = process.argv.slice(2);
const [count = 0, valueBytes = 0] = numbers.map(Number);
const keys = Array.from({ length: 1024 }, (_, index) => Buffer.from(`key-${index}`));
const value = randomBytes(valueBytes);
const keyOf = (index: number) => keys[index % keys.length];
const kafka = () => new kafkajs.Kafka({ brokers: address.split(","), logLevel: kafkajs.logLevel.NOTHING });

/** Counts consumed records, and measures from the first batch to the one that completes the count. */
class Progress {
  #count = 0;
  #startedAt: number | undefined;
  elapsedMs = 0;

  /** Returns whether all records have arrived. */
  add(records: readonly { value: Buffer | null }[]): boolean {
    this.#startedAt ??= performance.now();
    for (const record of records) if (record.value?.length !== valueBytes) throw new Error("a value has another size");
    this.#count += records.length;
    this.elapsedMs = performance.now() - this.#startedAt;
    return this.#count >= count;
  }
}

async function produceHeadwater(): Promise<number> {
  await using client = new Client({ endpoint: address });
  await client.topics.get(topic);
  const producer = client.producer(topic, { compression: Compression.NONE });
  const startedAt = performance.now();
  for (let index = 0; index < count; index++) await producer.enqueue(value, { key: keyOf(index) });
  await producer.flush();
  return performance.now() - startedAt;
}

async function produceKafka(): Promise<number> {
  const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
  const producer = kafka().producer({ idempotent: true, createPartitioner });
  await producer.connect();
  const startedAt = performance.now();
  for (let first = 0; first < count; first += KAFKA_BATCH_RECORDS) {
    const length = Math.min(KAFKA_BATCH_RECORDS, count - first);
    const messages = Array.from({ length }, (_, index) => ({ key: keyOf(first + index), value }));
    await producer.send({ topic, acks: -1, messages });
  }
  const elapsedMs = performance.now() - startedAt;
  await producer.disconnect();
  return elapsedMs;
}

async function consumeHeadwater(): Promise<number> {
  await using client = new Client({ endpoint: address });
  const consumer = client.group(randomUUID(), topic, { maxRecords: POLL_RECORDS_MAX });
  const progress = new Progress();
  for await (const records of consumer) if (progress.add(records)) await consumer.commitAndClose();
  return progress.elapsedMs;
}

async function consumeKafka(): Promise<number> {
  // A shorter wait only speeds up the disconnect, which awaits the last fetch.
  const consumer = kafka().consumer({ groupId: randomUUID(), maxWaitTimeInMs: 500 });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  const progress = new Progress();
  const elapsedMs = await new Promise<number>((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
    const eachBatch = ({ batch }: kafkajs.EachBatchPayload) => {
      if (progress.add(batch.messages)) resolve(progress.elapsedMs);
      return Promise.resolve();
    };
    consumer.run({ eachBatch }).catch(reject);
  });
  await consumer.disconnect();
  return elapsedMs;
}

const measurements: Record<string, () => Promise<number>> = {
  "headwater produce": produceHeadwater,
  "headwater consume": consumeHeadwater,
  "kafka produce": produceKafka,
  "kafka consume": consumeKafka,
};
const measure = measurements[`${library} ${action}`];
if (!measure || !(count > 0)) {
  throw new Error("usage: run (headwater|kafka) (produce|consume) ADDRESS TOPIC COUNT VALUE_BYTES");
}
process.stdout.write(`${Math.round((1000 * count) / (await measure()))}\n`);
