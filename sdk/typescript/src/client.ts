import { type ClientOptions, resolveConfig } from "./config.js";
import { Connection } from "./connection.js";
import { closed } from "./errors.js";
import { GroupConsumer, type GroupOptions } from "./group.js";
import { Producer, type ProducerOptions } from "./producer.js";
import { Queues } from "./queues.js";
import { Reader, type ReadOptions } from "./reader.js";
import type { ConsumerRecord } from "./records.js";
import { Topics } from "./topics.js";
import { Worker, type WorkerOptions } from "./worker.js";

/** A client of one cluster. It connects at the first request, and its producers and consumers share the connection. */
export class Client implements AsyncDisposable {
  readonly topics: Topics;
  readonly queues: Queues;
  readonly #connection: Connection;
  readonly #open = new Set<Producer | GroupConsumer | Worker>();
  #isClosed = false;
  #closing: Promise<void> | undefined;

  /** Without options, it reads the `HEADWATER_` variables, or else a mounted User's Secret. */
  constructor(options: ClientOptions = {}) {
    this.#connection = new Connection(resolveConfig(options, process.env));
    this.topics = new Topics(this.#connection);
    this.queues = new Queues(this.#connection);
  }

  /** Creates a producer. Keep it for all records of the topic, and close it after the last. */
  producer(topic: string, options: ProducerOptions = {}): Producer {
    return this.#track((onClose) => new Producer(this.#connection, topic, options, onClose));
  }

  /** Creates a member of a consumer group, which joins when its first batch is requested. */
  group(group: string, topics: string | readonly string[], options: GroupOptions = {}): GroupConsumer {
    return this.#track((onClose) => new GroupConsumer(this.#connection, group, [topics].flat(), options, onClose));
  }

  /** Creates a worker of a declared queue, which `run` starts. */
  worker(queue: string, options: WorkerOptions = {}): Worker {
    if (this.#closing) throw closed("client");
    return this.#track((onClose) => new Worker(this.#connection, queue, options, onClose));
  }

  /** Yields non-empty batches without a group. The start and the end are resolved when the first is requested. */
  read(topic: string, options: ReadOptions = {}): AsyncGenerator<ConsumerRecord[], void> {
    return new Reader(this.#connection, topic, options).batches();
  }

  /** Closes the workers, then the producers and consumers, and disconnects. Rejects with the first failure. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #track<T extends Producer | GroupConsumer | Worker>(create: (onClose: () => void) => T): T {
    if (this.#isClosed) throw closed("client");
    const created: T = create(() => this.#open.delete(created));
    this.#open.add(created);
    return created;
  }

  async #close(): Promise<void> {
    // Their handlers may still produce.
    const workers = [...this.#open].filter((it) => it instanceof Worker);
    if (workers.length > 0) await Promise.all(workers.map((it) => it.close()));
    this.#isClosed = true;
    const results = await Promise.allSettled([...this.#open].map((it) => it.close()));
    this.#connection.close();
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }
}
