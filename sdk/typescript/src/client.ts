import { type ClientOptions, resolveConfig } from "./config.js";
import { Connection } from "./connection.js";
import { closed, integer } from "./errors.js";
import { GroupConsumer } from "./group/consumer.js";
import type { GroupOptions } from "./group/options.js";
import { Pipelines } from "./producer/pipelines.js";
import { type FlushOptions, Producer, type ProducerOptions } from "./producer/producer.js";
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
  readonly #pipelines: Pipelines;
  readonly #open = new Set<GroupConsumer | Worker>();
  #closing: Promise<void> | undefined;

  /**
   * Without options, the client is configured by the `HEADWATER_` environment variables, or else by the Kubernetes
   * Secret of a User resource, if that Secret is mounted.
   */
  constructor(options: ClientOptions = {}) {
    this.#connection = new Connection(resolveConfig(options, process.env));
    this.#pipelines = new Pipelines(this.#connection);
    this.topics = new Topics(this.#connection);
    this.queues = new Queues(this.#connection);
  }

  /**
   * Returns a producer, which is cheap to create. Producers with the same topic and options share one send queue, so
   * their records keep the order of the `send` calls.
   */
  producer(topic: string, options: ProducerOptions = {}): Producer {
    if (this.#pipelines.isClosed) throw closed("client");
    return new Producer(this.#pipelines, topic, options);
  }

  /** Creates a member of a consumer group, which joins when its first batch is requested. */
  group(group: string, topics: string | readonly string[], options: GroupOptions = {}): GroupConsumer {
    return this.#track((onClose) => new GroupConsumer(this.#connection, group, [topics].flat(), options, onClose));
  }

  /** Creates a worker for a queue that has been declared. Call `run` to start the worker. */
  worker(queue: string, options: WorkerOptions = {}): Worker {
    return this.#track((onClose) => new Worker(this.#connection, queue, options, onClose));
  }

  /**
   * Reads a topic without a consumer group, and yields non-empty batches. The start and end offsets are looked up when
   * the first batch is requested.
   */
  read(topic: string, options: ReadOptions = {}): AsyncGenerator<ConsumerRecord[], void> {
    return new Reader(this.#connection, topic, options).batches();
  }

  /**
   * Closes the workers and consumers, waits until every produced record is stored or has failed, and disconnects.
   * Records that are still pending after `timeoutMs` fail.
   *
   * Rejects if a record has failed and no `flush` has reported it. Otherwise it rejects if closing a consumer has
   * failed.
   */
  close({ timeoutMs = this.#pipelines.flushTimeoutMs }: FlushOptions = {}): Promise<void> {
    return (this.#closing ??= this.#close(integer("timeoutMs", timeoutMs, 0)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #track<T extends GroupConsumer | Worker>(create: (onClose: () => void) => T): T {
    if (this.#closing) throw closed("client");
    const created: T = create(() => this.#open.delete(created));
    this.#open.add(created);
    return created;
  }

  async #close(timeoutMs: number): Promise<void> {
    // The handlers and hooks of consumers and workers may still send records, so the producers are closed last.
    const readers = [...this.#open].map((it) => it.close());
    const results = readers.length > 0 ? await Promise.allSettled(readers) : [];
    results.unshift(...(await Promise.allSettled([this.#pipelines.close(timeoutMs)])));
    this.#connection.close();
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }
}
