import { extend } from "../errors.js";
import type { RecordMetadata } from "../gen/headwater/v1/producer_service.js";
import { type Batch, queuedBytes } from "./batch.js";
import type { FailureLog } from "./failure-log.js";
import type { Ticket } from "./ledger.js";

export const NOT_SENT = "the record was not sent";
export const NOT_STORED = "the record was not stored";
export const MAY_BE_STORED = "the record may be stored";

/** Counts the pending records and their bytes, and completes each record's `Ticket` when it is stored or fails. */
export class RecordQueue {
  readonly #bytesMax: number;
  readonly #log: FailureLog;
  #bytes = 0;
  #count = 0;

  constructor(bytesMax: number, log: FailureLog) {
    this.#bytesMax = bytesMax;
    this.#log = log;
  }

  get count(): number {
    return this.#count;
  }

  get freeBytes(): number {
    return Math.max(0, this.#bytesMax - this.#bytes);
  }

  add(recordBytes: number): void {
    this.#bytes += queuedBytes(recordBytes);
    this.#count++;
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
}
