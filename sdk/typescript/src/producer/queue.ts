import { status } from "@grpc/grpc-js";
import type { RecordContent } from "../batch/builder.js";
import { extend, HeadwaterError } from "../errors.js";
import type { RecordMetadata } from "../gen/headwater/v1/producer_service.js";
import { type Batch, type Entry, queuedBytes } from "./batch.js";
import type { FailureLog } from "./failure-log.js";
import type { Ticket } from "./ledger.js";

export const NOT_SENT = "the record was not sent";
export const NOT_STORED = "the record was not stored";
export const MAY_BE_STORED = "the record may be stored";

/** During an outage, the calls of `enqueue` that wait may hold this much, or `queueBytes` if that is more. */
const WAITING_BYTES_MIN = 32 << 20;

interface Waiter extends Entry {
  recordBytes: number;
  onQueued: () => void;
  next: Waiter | undefined;
}

/** Counts the records without an outcome, gives them their outcome, and holds those that wait for capacity. */
export class RecordQueue {
  readonly #bytesMax: number;
  readonly #log: FailureLog;
  #bytes = 0;
  #count = 0;
  #firstWaiter: Waiter | undefined;
  #lastWaiter: Waiter | undefined;
  #waitingBytes = 0;

  constructor(bytesMax: number, log: FailureLog) {
    this.#bytesMax = bytesMax;
    this.#log = log;
  }

  /** Includes the records that wait for capacity. */
  get count(): number {
    return this.#count;
  }

  /** A new record must not overtake those that wait. */
  get isFull(): boolean {
    return this.#bytes >= this.#bytesMax || this.#firstWaiter !== undefined;
  }

  get hasTooManyWaiters(): boolean {
    return this.#waitingBytes >= Math.max(this.#bytesMax, WAITING_BYTES_MIN);
  }

  fullError(remedy: string): HeadwaterError {
    const message = `the queue has reached queueBytes (${this.#bytesMax}); ${remedy}`;
    return new HeadwaterError(message, { code: status.RESOURCE_EXHAUSTED, reason: "QUEUE_FULL" });
  }

  add(recordBytes: number): void {
    this.#bytes += queuedBytes(recordBytes);
    this.#count++;
  }

  /** Resolves when `admit` has passed the record on, or when it has failed. */
  wait(content: RecordContent, recordBytes: number, ticket: Ticket): Promise<void> {
    return new Promise((onQueued) => {
      const waiter = { content, recordBytes, ticket, onQueued, next: undefined };
      if (this.#lastWaiter) this.#lastWaiter.next = waiter;
      else this.#firstWaiter = waiter;
      this.#lastWaiter = waiter;
      this.#waitingBytes += queuedBytes(recordBytes);
      this.#count++;
    });
  }

  /** Passes on waiting records while there is capacity. */
  admit(accept: (content: RecordContent, ticket: Ticket) => void): void {
    while (this.#firstWaiter && this.#bytes < this.#bytesMax) {
      const { content, ticket } = this.#takeWaiter(this.#firstWaiter);
      accept(content, ticket);
    }
  }

  failWaiters(cause: unknown): void {
    while (this.#firstWaiter) {
      const { content, ticket } = this.#takeWaiter(this.#firstWaiter);
      this.refuse(ticket, content.key, cause);
    }
  }

  /** Fails a record that was never added. */
  refuse(ticket: Ticket, key: Uint8Array | null, cause: unknown): void {
    const error = extend(cause, NOT_SENT);
    ticket.fail(key, error);
    this.#log.add(1, error);
  }

  succeed(batch: Batch, start: RecordMetadata): void {
    this.#remove(batch);
    batch.tickets.forEach((ticket, index) => ticket.succeed(start, index));
  }

  succeedEach(batch: Batch, locations: readonly RecordMetadata[]): void {
    this.#remove(batch);
    batch.tickets.forEach((ticket, index) => ticket.succeed(locations[index] as RecordMetadata, 0));
  }

  fail(batch: Batch, cause: unknown, outcome: string): void {
    this.#remove(batch);
    const error = extend(cause, outcome);
    for (const { content, ticket } of batch.entries()) ticket.fail(content.key, error);
    this.#log.add(batch.tickets.length, error);
  }

  #remove(batch: Batch): void {
    this.#bytes -= batch.queuedBytes;
    this.#count -= batch.tickets.length;
  }

  #takeWaiter(waiter: Waiter): Waiter {
    this.#firstWaiter = waiter.next;
    if (!waiter.next) this.#lastWaiter = undefined;
    this.#waitingBytes -= queuedBytes(waiter.recordBytes);
    this.#count--;
    waiter.onQueued();
    return waiter;
  }
}
