import type { RecordContent } from "../batch/builder.js";
import { closed, integer, invalidOption } from "../errors.js";
import type { RecordMetadata } from "../gen/headwater/v1/producer_service.js";
import { Compression } from "../gen/headwater/v1/types.js";
import type { Data } from "../records.js";
import { type SendOptions, toContent, toJson } from "./content.js";
import { Ledger, type Ticket } from "./ledger.js";
import type { Pipeline, Settings } from "./pipeline.js";
import type { Pipelines } from "./pipelines.js";

export interface ProducerOptions {
  /** The partition for all records. Default: chosen by key, as in Kafka's Java client. */
  partition?: number;
  /** Sends records without a key only to leaders in the client's `rack`, if the rack has a leader. Default: false. */
  rackAware?: boolean;
  /** The codec with which the records are stored. Default: the topic's. */
  compression?: Compression;
  /** The time to wait for more records before sending a batch that is not full. Default: 0. */
  lingerMs?: number;
  /** The size limit of a batch. The topic's limit also applies. Default: 1 MiB. */
  batchBytes?: number;
  /** The size of unacknowledged records at which the queue is full. Default: 32 MiB. */
  queueBytes?: number;
}

export interface FlushOptions {
  /** The time after which waiting fails. Default: `retryTimeoutMs` plus twice `requestTimeoutMs`. */
  timeoutMs?: number;
}

/**
 * Stores records in one topic, once each and in order per partition. A producer is cheap to create, because all
 * producers of a client with the same topic and options share one send queue.
 */
export class Producer implements AsyncDisposable {
  readonly #pipelines: Pipelines;
  readonly #settings: Settings;
  readonly #ledger: Ledger;
  #pipeline: Pipeline | undefined;
  #isClosed = false;

  constructor(pipelines: Pipelines, topic: string, options: ProducerOptions) {
    if (typeof topic !== "string") throw invalidOption(`the topic has the type ${typeof topic}; it must be a string`);
    this.#pipelines = pipelines;
    this.#settings = {
      topic: pipelines.connection.qualify(topic),
      partition: integer("partition", options.partition, 0),
      rackAware: options.rackAware ?? false,
      compression: integer("compression", options.compression ?? Compression.UNSPECIFIED, 0, Compression.ZSTD),
      lingerMs: integer("lingerMs", options.lingerMs ?? 0, 0),
      batchBytes: integer("batchBytes", options.batchBytes ?? 1 << 20, 1),
      queueBytes: integer("queueBytes", options.queueBytes ?? 32 << 20, 1),
    };
    this.#ledger = new Ledger(topic, pipelines.failures);
  }

  /**
   * Queues a record, and resolves once it is stored. The promise may be ignored, because failures are also logged, and
   * reported by `flush` and `close`.
   *
   * Rejects with `QUEUE_FULL` if the queue is full, or if the record's partition is stalled and has used its share of
   * the queue. `enqueue` waits instead.
   */
  send(value: Data, options?: SendOptions): Promise<RecordMetadata> {
    return this.#send(value, options, false);
  }

  /**
   * Sends a value as JSON. `null` is sent as the text `null`, not as a tombstone. The call fails if the value contains
   * `undefined` or `NaN` at any depth.
   */
  sendJson(value: unknown, options?: SendOptions): Promise<RecordMetadata> {
    return this.#send(value, options, true);
  }

  /** Like `send`, but waits for capacity in the queue. Resolves once the record is queued. */
  enqueue(value: Data, options?: SendOptions): Promise<{ stored: Promise<RecordMetadata> }> {
    if (!this.#isOpen()) return Promise.reject(closed("producer"));
    const pipeline = this.#currentPipeline();
    const ticket = this.#ledger.issue();
    const content = this.#validate(ticket, value, options, false);
    if (content && pipeline.admission.mustWait(content.key))
      return pipeline.addLater(content, ticket).then(() => ticket);
    if (content) pipeline.add(content, ticket);
    return Promise.resolve(ticket);
  }

  /**
   * Waits for the records that were sent through this producer before the call. Rejects with a `FlushError` if the
   * timeout passes, or if one of the records has failed. A failure is not reported again once a flush has ended with
   * it.
   */
  async flush({ timeoutMs = this.#pipelines.flushTimeoutMs }: FlushOptions = {}): Promise<void> {
    const flush = this.#ledger.flush(integer("timeoutMs", timeoutMs, 0));
    await (this.#pipeline?.hurry(flush) ?? flush);
  }

  /** Rejects further records, and flushes. Other producers of the topic are not affected. */
  async close(options?: FlushOptions): Promise<void> {
    this.#isClosed = true;
    await this.flush(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #isOpen(): boolean {
    return !this.#isClosed && !this.#pipelines.isClosed;
  }

  #currentPipeline(): Pipeline {
    if (!this.#pipeline || this.#pipeline.isRetired) this.#pipeline = this.#pipelines.get(this.#settings);
    return this.#pipeline;
  }

  #send(value: unknown, options: SendOptions | undefined, isJson: boolean): Promise<RecordMetadata> {
    const pipeline = this.#currentPipeline();
    const ticket = this.#ledger.issue();
    const content = this.#validate(ticket, value, options, isJson);
    if (!content) return ticket.stored;
    const refusal = this.#isOpen() ? pipeline.admission.refusalWithoutWaiting(content.key) : closed("producer");
    if (refusal) pipeline.queue.refuse(ticket, content.key, refusal);
    else pipeline.add(content, ticket);
    return ticket.stored;
  }

  /** Builds the record from the arguments of `send`. If they are invalid, it fails `ticket` and returns undefined. */
  #validate(ticket: Ticket, value: unknown, options: unknown, isJson: boolean): RecordContent | undefined {
    try {
      const content = toContent(isJson ? toJson(value) : value, options);
      const { tracing } = this.#pipelines.connection;
      if (tracing) content.headers = tracing.inject(content.headers);
      return content;
    } catch (error) {
      this.#currentPipeline().queue.refuse(ticket, null, error);
      return undefined;
    }
  }
}
