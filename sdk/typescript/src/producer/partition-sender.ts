// The batches of one partition: their order, sequence numbers and retries. It does no I/O.
//
// After a rejection, the broker rejects all later batches with the same window number, so that none can overtake.
// The sender waits for their responses, repairs its queue, and continues in a higher window.
import { Backoff } from "../backoff.js";
import type { RecordContent } from "../batch/builder.js";
import { fromEntry, hasReason, type HeadwaterError, isTransient } from "../errors.js";
import type { PartitionAck, RecordMetadata } from "../gen/headwater/v1/producer_service.js";
import type { Producer } from "../gen/headwater/v1/types.js";
import { Batch, queuedBytes } from "./batch.js";
import type { Ticket } from "./ledger.js";
import { MAY_BE_STORED, NOT_SENT, NOT_STORED, type RecordQueue } from "./queue.js";

/** The broker detects duplicates among a producer's last 16 batches. */
const BATCHES_IN_FLIGHT_MAX = 5;
/** A batch that has no response at the second tick has waited for at least a whole one. */
const STALLED_TICKS = 2;
const CAPACITY_MARGIN = 1.25;
const SEQUENCE_LIMIT = 2 ** 31;
/** One record can cause these, so the others of its batch are resent. */
const CONTENT_REASONS = [
  "KEY_REQUIRED",
  "RECORD_TOO_LARGE",
  "TIMESTAMP_AHEAD",
  "TIMESTAMP_BEHIND",
  "INVALID_FIELD",
  "INVALID_BATCH",
];
const SEQUENCE_REASONS = ["UNKNOWN_PRODUCER", "OUT_OF_ORDER_SEQUENCE", "SEQUENCE_REUSED", "FENCED"];
/** After these, the broker may or may not have the batch. */
const UNKNOWN_REASONS = ["OUTCOME_UNKNOWN", "STORAGE_FAILED"];
/** The broker may not know a new topic yet. The pipeline looks it up, and fails the records if it is gone. */
export const MISSING_REASONS = ["TOPIC_NOT_FOUND", "PARTITION_NOT_FOUND"];

export class PartitionSender {
  readonly partition: number;
  window = 0;
  /** The stream credit that its batches hold. */
  creditBytes = 0;
  /** Its part of `queueBytes`. */
  heldBytes = 0;
  /** Nothing is sent before this time. */
  retryAt = 0;
  identity: Producer | undefined;
  /** An identity whose sequence state in this partition is uncertain. */
  retiredIdentity: Producer | undefined;
  readonly #queue: RecordQueue;
  readonly #retryTimeoutMs: number;
  readonly #backoff = new Backoff();
  /** In order. The numbered batches come first, and those that may be stored are among them. */
  #batches: Batch[] = [];
  #outstandingCount = 0;
  #nextSequence = 0;
  /** The first rejection of the current window. */
  #rejection: { batch: Batch; error: HeadwaterError } | undefined;
  /** One batch at a time is sent until one is stored, so that a failing partition takes little credit. */
  #isProbing = false;
  #storedAt = 0;
  #silentTicks = 0;
  #lastBatchBytes = 0;

  constructor(partition: number, queue: RecordQueue, retryTimeoutMs: number) {
    this.partition = partition;
    this.#queue = queue;
    this.#retryTimeoutMs = retryTimeoutMs;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** Its first batch awaits a retry, or has been unanswered for seconds. */
  get isStalled(): boolean {
    return !this.isEmpty && (this.retryAt > this.#storedAt || this.#silentTicks >= STALLED_TICKS);
  }

  tick(): void {
    if (this.#outstandingCount > 0) this.#silentTicks++;
  }

  /** Returns the batch that has taken the record. */
  append(
    content: RecordContent,
    recordBytes: number,
    ticket: Ticket,
    batchBytesMax: number,
    createdAt?: number,
  ): Batch {
    let batch = this.#batches.at(-1);
    if (!batch?.fits(content, recordBytes, batchBytesMax)) {
      if (batch) batch.isOpen = false;
      // A batch is usually about as large as the one before, and a buffer that must grow is copied.
      const expectedBytes = Math.min(batchBytesMax, CAPACITY_MARGIN * (batch?.bytes ?? this.#lastBatchBytes));
      batch = new Batch(Math.ceil(Math.max(recordBytes, expectedBytes)), createdAt);
      this.#batches.push(batch);
    }
    batch.append(content, recordBytes, ticket);
    this.heldBytes += queuedBytes(recordBytes);
    return batch;
  }

  /** Returns the next batch to send, if the window has capacity. */
  peek(): Batch | undefined {
    if (this.#rejection || this.#outstandingCount >= (this.#isProbing ? 1 : BATCHES_IN_FLIGHT_MAX)) return undefined;
    return this.#batches[this.#outstandingCount];
  }

  /** Gives the result of `peek` its sequence numbers, unless it has them. */
  number(batch: Batch): void {
    if (batch.sequence !== undefined) return;
    batch.sequence = this.#nextSequence;
    this.#nextSequence = (this.#nextSequence + batch.tickets.length) % SEQUENCE_LIMIT;
  }

  onSent(batch: Batch, creditBytes: number): void {
    this.#outstandingCount++;
    this.creditBytes += creditBytes;
    this.#lastBatchBytes = batch.bytes;
  }

  /** Returns the error if this response is the first rejection of its window. */
  onResponse(batch: Batch, creditBytes: number, { baseOffset, error }: PartitionAck): HeadwaterError | undefined {
    this.#outstandingCount--;
    this.creditBytes -= creditBytes;
    let firstError: HeadwaterError | undefined;
    if (!error) {
      this.#onStored(batch);
      this.#queue.succeed(batch, { partition: this.partition, offset: baseOffset });
    } else {
      batch.mayBeStored ||= UNKNOWN_REASONS.includes(error.reason);
      if (!this.#rejection) {
        firstError = fromEntry(error);
        this.#rejection = { batch, error: firstError };
      }
    }
    if (this.#outstandingCount === 0) this.#recover();
    return firstError;
  }

  /** Handles the success of the only outstanding batch, whose records the broker has partitioned. */
  onLocated(batch: Batch, locations: readonly RecordMetadata[]): void {
    this.#outstandingCount = 0;
    this.#onStored(batch);
    this.#queue.succeedEach(batch, locations);
  }

  /** Handles the failure of the only outstanding batch. */
  onRejected(batch: Batch, error: HeadwaterError): void {
    this.#outstandingCount = 0;
    batch.mayBeStored ||= hasReason(error, ...UNKNOWN_REASONS);
    this.#rejection = { batch, error };
    this.#recover();
  }

  /** Handles the end of the stream, with the batches that it has not answered. */
  onDisconnect(unanswered: readonly Batch[]): void {
    const isWindowRejected = this.#rejection !== undefined && !this.#rejection.batch.mayBeStored;
    for (const batch of unanswered) batch.mayBeStored ||= !isWindowRejected;
    this.#outstandingCount = 0;
    this.creditBytes = 0;
    this.#recover();
  }

  /** Fails the batches whose retry timeout ends before the next attempt. */
  expire(error: HeadwaterError, retryAt: number): void {
    if (this.#outstandingCount > 0) return;
    // A batch has not been failing while it waited behind batches that were stored.
    const isExpired = (batch: Batch) => retryAt - Math.max(batch.createdAt, this.#storedAt) >= this.#retryTimeoutMs;
    while (this.#batches[0] && isExpired(this.#batches[0])) this.#failFirst(error);
    // Later records get a batch, and so a timeout, of their own.
    const last = this.#batches.at(-1);
    if (last) last.isOpen = false;
  }

  /** No batch may be outstanding. */
  failAll(error: unknown): void {
    while (!this.isEmpty) this.#failFirst(error);
  }

  /** Fails the batches that may be stored, and returns the others. No batch may be outstanding. */
  evacuate(error: HeadwaterError): Batch[] {
    this.#retire(error);
    return this.takeAll();
  }

  takeAll(): Batch[] {
    this.heldBytes = 0;
    return this.#batches.splice(0);
  }

  #onStored(batch: Batch): void {
    this.#batches.splice(this.#batches.indexOf(batch), 1);
    this.heldBytes -= batch.queuedBytes;
    this.#storedAt = performance.now();
    this.#silentTicks = 0;
    this.#isProbing = false;
    this.#backoff.reset();
  }

  /** Acts on the window's rejection, whose batch is now the first. */
  #recover(): void {
    if (!this.#rejection) return;
    const { batch, error } = this.#rejection;
    this.#rejection = undefined;
    this.window++;
    this.#isProbing = true;
    if (isTransient(error) || hasReason(error, "ORDER_BROKEN", ...MISSING_REASONS)) {
      this.retryAt = performance.now() + this.#backoff.next(error);
      this.expire(error, this.retryAt);
    } else if (batch.mayBeStored || hasReason(error, "UNKNOWN_PRODUCER")) {
      this.#retire(error);
    } else if (hasReason(error, ...CONTENT_REASONS) && batch.tickets.length > 1) {
      this.#split(error);
    } else {
      this.#failFirst(error);
      if (hasReason(error, ...SEQUENCE_REASONS)) this.#retire(error);
    }
  }

  #split(error: HeadwaterError): void {
    const batch = this.#takeUnstored();
    const entries = batch.entries();
    const keyless = hasReason(error, "KEY_REQUIRED") ? entries.filter(({ content }) => content.key === null) : [];
    let parts = [entries.slice(0, entries.length >> 1), entries.slice(entries.length >> 1)];
    if (keyless.length > 0) {
      this.#queue.fail(Batch.from(keyless, batch), error, NOT_STORED);
      parts = [entries.filter(({ content }) => content.key !== null)];
    }
    const batches = parts.filter((part) => part.length > 0).map((part) => Batch.from(part, batch));
    this.#batches.unshift(...batches);
    for (const part of batches) this.heldBytes += part.queuedBytes;
  }

  #failFirst(error: unknown): void {
    const [first] = this.#batches;
    if (first?.mayBeStored) {
      this.#retire(error);
      return;
    }
    const outcome = first?.sequence === undefined ? NOT_SENT : NOT_STORED;
    this.#queue.fail(this.#takeUnstored(), error, outcome);
  }

  #takeFirst(): Batch {
    const first = this.#batches.shift() as Batch;
    this.heldBytes -= first.queuedBytes;
    return first;
  }

  /** Removes the first batch, which is not stored. A leader stores in sequence, so the later ones are not either. */
  #takeUnstored(): Batch {
    const first = this.#takeFirst();
    if (first.sequence !== undefined) {
      this.#nextSequence = first.sequence;
      this.#unnumber();
    }
    return first;
  }

  /** Fails the batches that may be stored. Their sequence numbers cannot be reused, so the rest needs a new identity. */
  #retire(error: unknown): void {
    while (this.#batches[0]?.mayBeStored) this.#queue.fail(this.#takeFirst(), error, MAY_BE_STORED);
    this.retiredIdentity = this.identity ?? this.retiredIdentity;
    this.identity = undefined;
    this.#nextSequence = 0;
    this.#unnumber();
  }

  #unnumber(): void {
    for (const batch of this.#batches) {
      if (batch.sequence === undefined) return;
      batch.unnumber();
    }
  }
}
