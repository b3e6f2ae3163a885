import { status } from "@grpc/grpc-js";
import type { Connection } from "./connection.js";
import { closed, hasReason, HeadwaterError, integer, messageOf } from "./errors.js";
import { ProducerServiceService, type RecordMetadata } from "./gen/headwater/v1/producer_service.js";
import { Compression, type Record as WireRecord } from "./gen/headwater/v1/types.js";
import { batchBytes, type Data, type SendOptions, toWire } from "./records.js";

const BATCH_HEADER_BYTES = 61;
/** The broker's limit for the records and headers of one request. */
const ENTRIES_MAX = 100_000;
/** An estimate of the objects, buffers and promise of a queued record. */
const QUEUED_OVERHEAD_BYTES = 512;

export interface ProducerOptions {
  /** The partition for all records. Default: chosen by key, as in Kafka's Java client. */
  partition?: number;
  /** Sends records without a key only to leaders in the client's `rack`, if it has any. Default: false. */
  rackAware?: boolean;
  /** The codec with which the broker stores the records. Default: the topic's. */
  compression?: Compression;
  /** The time to wait for more records before a request that is not full. Default: 0. */
  lingerMs?: number;
  /** The size limit of a request. The topic's limit also applies. Default: 1 MiB. */
  batchBytes?: number;
  /** The size of unacknowledged records at which the queue is full. Default: 32 MiB. */
  queueBytes?: number;
}

interface Pending extends Deferred<RecordMetadata> {
  record: WireRecord;
  bytes: number;
}

/** Stores records in one topic, in order and once each, with one request in flight. */
export class Producer implements AsyncDisposable {
  readonly #connection: Connection;
  readonly #target: { topic: string; partition: number | undefined; rackAware: boolean; compression: Compression };
  readonly #limits: Required<Pick<ProducerOptions, "lingerMs" | "batchBytes" | "queueBytes">>;
  readonly #onClose: () => void;
  /** All unacknowledged records, starting with those in flight. */
  readonly #queue: Pending[] = [];
  #queuedBytes = 0;
  #session: { cursor: Buffer; batchBytesMax: bigint } | undefined;
  #unreported: HeadwaterError | undefined;
  #capacity: Deferred<void> | undefined;
  #linger: Deferred<void> | undefined;
  #flushCount = 0;
  #isSending = false;
  #isClosed = false;

  constructor(connection: Connection, topic: string, options: ProducerOptions, onClose: () => void) {
    this.#connection = connection;
    this.#target = {
      topic: connection.qualify(topic),
      partition: integer("partition", options.partition, 0),
      rackAware: options.rackAware ?? false,
      compression: options.compression ?? Compression.UNSPECIFIED,
    };
    this.#limits = {
      lingerMs: integer("lingerMs", options.lingerMs ?? 0, 0),
      batchBytes: integer("batchBytes", options.batchBytes ?? 1 << 20, 1),
      queueBytes: integer("queueBytes", options.queueBytes ?? 32 << 20, 1),
    };
    this.#onClose = onClose;
  }

  /**
   * Queues a record, and resolves once it is stored. The promise may be ignored, because `flush` and `close` also
   * report failures. If the queue is full, it rejects with `QUEUE_FULL`; `enqueue` waits instead.
   */
  send(value: Data, options: SendOptions = {}): Promise<RecordMetadata> {
    const { promise, resolve, reject } = defer<RecordMetadata>();
    try {
      if (this.#isClosed) throw closed("producer");
      if (this.#isFull()) {
        const message = `the queue has reached queueBytes (${this.#limits.queueBytes}); await enqueue for capacity`;
        throw new HeadwaterError(message, { code: status.RESOURCE_EXHAUSTED, reason: "QUEUE_FULL" });
      }
      const record = toWire(value, options);
      const bytes = batchBytes(record);
      this.#queue.push({ promise, resolve, reject, record, bytes });
      this.#queuedBytes += bytes + QUEUED_OVERHEAD_BYTES;
    } catch (error) {
      this.#fail([{ promise, resolve, reject }], error, "the record was not sent");
      return promise;
    }
    if (this.#linger && !this.#mayLinger()) this.#linger.resolve();
    if (!this.#isSending) void this.#sendQueue();
    return promise;
  }

  /** Waits for capacity in the queue, then calls `send`. Resolves once the record is queued. */
  async enqueue(value: Data, options?: SendOptions): Promise<{ stored: Promise<RecordMetadata> }> {
    while (this.#isFull() && !this.#isClosed) await (this.#capacity ??= defer()).promise;
    if (this.#isClosed) throw closed("producer");
    return { stored: this.send(value, options) };
  }

  /** Waits for all records that are queued now. Rejects with the first failure that no `flush` has reported. */
  async flush(): Promise<void> {
    this.#flushCount++;
    this.#linger?.resolve();
    await this.#queue.at(-1)?.promise.catch(ignore);
    this.#flushCount--;
    const failure = this.#unreported;
    this.#unreported = undefined;
    if (failure) throw failure;
  }

  /** Rejects further records, and flushes. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.flush().finally(this.#onClose);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #isFull(): boolean {
    return this.#queuedBytes >= this.#limits.queueBytes;
  }

  #requestBytesMax(): number {
    return Math.min(this.#limits.batchBytes, Number(this.#session?.batchBytesMax ?? Infinity));
  }

  #mayLinger(): boolean {
    const recordBytes = this.#queuedBytes - this.#queue.length * QUEUED_OVERHEAD_BYTES;
    return this.#flushCount === 0 && !this.#isFull() && BATCH_HEADER_BYTES + recordBytes < this.#requestBytesMax();
  }

  async #sendQueue(): Promise<void> {
    this.#isSending = true;
    while (this.#queue.length > 0) {
      // Even without a linger, this await lets the caller's synchronous sends share a request.
      await this.#waitForMoreRecords();
      await this.#sendBatch(true);
    }
    this.#isSending = false;
  }

  async #waitForMoreRecords(): Promise<void> {
    if (this.#limits.lingerMs === 0 || !this.#mayLinger()) return;
    this.#linger = defer();
    const timer = setTimeout(this.#linger.resolve, this.#limits.lingerMs);
    await this.#linger.promise;
    clearTimeout(timer);
    this.#linger = undefined;
  }

  async #sendBatch(mayResend: boolean): Promise<void> {
    const { produceRecords } = ProducerServiceService;
    const waitingCount = this.#queue.length;
    try {
      const opening = { ...this.#target, cursor: Buffer.alloc(0), records: [] };
      this.#session ??= await this.#connection.call(produceRecords, opening);
    } catch (error) {
      this.#fail(this.#dequeue(waitingCount), error, "the record was not sent");
      return;
    }

    const records = this.#nextBatch();
    try {
      const request = { ...this.#target, cursor: this.#session.cursor, records };
      const response = await this.#connection.call(produceRecords, request, { onRetry: () => (mayResend = false) });
      if (response.records.length !== records.length) throw new Error("the response lacks an offset for each record");
      this.#session = { cursor: response.cursor, batchBytesMax: response.batchBytesMax };
      this.#dequeue(records.length).forEach(({ resolve }, index) => resolve(response.records[index] as RecordMetadata));
      if (response.nearestAddress !== "") {
        void this.#connection.prefer(response.nearestAddress, { ...request, records: [] });
      }
    } catch (error) {
      this.#session = undefined;
      // A first attempt with the cursor of a deleted topic has stored nothing in the new one.
      if (mayResend && hasReason(error, "TOPIC_REPLACED")) await this.#sendBatch(false);
      else this.#fail(this.#dequeue(records.length), error, "the records of this request may be stored");
    }
  }

  #nextBatch(): WireRecord[] {
    const records: WireRecord[] = [];
    let bytesLeft = this.#requestBytesMax() - BATCH_HEADER_BYTES;
    let entriesLeft = ENTRIES_MAX;
    for (const { record, bytes } of this.#queue) {
      bytesLeft -= bytes;
      entriesLeft -= 1 + record.headers.length;
      if (records.length > 0 && (bytesLeft < 0 || entriesLeft < 0)) break;
      records.push(record);
    }
    return records;
  }

  #dequeue(count: number): Pending[] {
    const removed = this.#queue.splice(0, count);
    for (const { bytes } of removed) this.#queuedBytes -= bytes + QUEUED_OVERHEAD_BYTES;
    this.#capacity?.resolve();
    this.#capacity = undefined;
    return removed;
  }

  #fail(results: Deferred<RecordMetadata>[], cause: unknown, outcome: string): void {
    const details = cause instanceof HeadwaterError ? cause : { code: status.UNKNOWN, cause };
    const error = new HeadwaterError(`${messageOf(cause)}; ${outcome}`, details);
    this.#unreported ??= error;
    for (const { promise, reject } of results) {
      // Node would otherwise end a process that ignores the promise.
      promise.catch(ignore);
      reject(error);
    }
    this.#connection.warn("produce", `producing to ${this.#target.topic} failed: ${error.message}`);
  }
}

interface Deferred<T> {
  promise: Promise<T>;
  resolve: (value: T) => void;
  reject: (error: Error) => void;
}

function defer<T>(): Deferred<T> {
  let resolve!: Deferred<T>["resolve"];
  let reject!: Deferred<T>["reject"];
  const promise = new Promise<T>((onValue, onError) => {
    resolve = onValue;
    reject = onError;
  });
  return { promise, resolve, reject };
}

function ignore(): void {}
