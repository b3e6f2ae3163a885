// Tracks the outcome of every record, for its own promise and for the flushes that cover it.
import { status } from "@grpc/grpc-js";
import { type Details, HeadwaterError } from "../errors.js";
import type { RecordMetadata } from "../gen/headwater/v1/producer_service.js";

const LISTED_FAILURES_MAX = 100;
const LISTED_KEY_BYTES_MAX = 1024;

export interface FailedRecord {
  /** The name with which the producer was created. */
  topicName: string;
  /** The number of records that were sent through the same producer before this one. */
  index: number;
  /** At most its first 1,024 bytes. Null if the record has no key, or if the arguments were invalid. */
  key: Buffer | null;
  error: HeadwaterError;
}

/** The code and the reason are those of the first failure. The reason is `FLUSH_TIMEOUT` if no record has failed. */
export class FlushError extends HeadwaterError {
  readonly failedCount: number;
  /** At most 100 of the failed records. */
  readonly failures: readonly FailedRecord[];
  /** The records without an outcome at the deadline. They may still be stored. */
  readonly pendingCount: number;

  constructor({ count, listed }: Failures, pendingCount: number) {
    const first = listed[0]?.error;
    const parts = [];
    if (first) parts.push(count === 1 ? first.message : `${count} records failed, the first with: ${first.message}`);
    if (pendingCount > 0) {
      parts.push(`${pendingCount} records are pending at the deadline, and may still be stored; check the broker`);
    }
    const timeout: Details = { code: status.DEADLINE_EXCEEDED, reason: "FLUSH_TIMEOUT" };
    super(parts.join("; "), first ?? timeout);
    this.failedCount = count;
    this.failures = listed;
    this.pendingCount = pendingCount;
  }
}

/** An exact count, with a bounded list. */
export class Failures {
  count = 0;
  readonly listed: FailedRecord[] = [];

  add(failure: FailedRecord): void {
    this.count++;
    if (this.listed.length < LISTED_FAILURES_MAX) this.listed.push(failure);
  }

  addAll({ count, listed }: Failures): void {
    this.count += count;
    this.listed.push(...listed.slice(0, LISTED_FAILURES_MAX - this.listed.length));
  }
}

/** The failures that no flush has reported, of all producers of a client. It retains no producer. */
export class UnreportedFailures {
  #count = 0;
  readonly #listed = new Set<FailedRecord>();
  #latest: FailedRecord | undefined;

  add(failure: FailedRecord): void {
    this.#count++;
    this.#latest = failure;
    if (this.#listed.size < LISTED_FAILURES_MAX) this.#listed.add(failure);
  }

  remove({ count, listed }: Failures): void {
    this.#count -= count;
    for (const failure of listed) this.#listed.delete(failure);
  }

  toError(): FlushError | undefined {
    if (this.#count === 0 || !this.#latest) return undefined;
    const failures = new Failures();
    failures.listed.push(...(this.#listed.size > 0 ? this.#listed : [this.#latest]));
    failures.count = this.#count;
    return new FlushError(failures, 0);
  }
}

interface Flush {
  /** It covers the records with a lower index. */
  end: number;
  pendingCount: number;
  failures: Failures;
  /** The failures that no earlier flush in progress covers. They count as reported when this flush ends. */
  owned: Failures;
  wake: () => void;
}

/** The records of one producer. */
export class Ledger {
  readonly #topicName: string;
  readonly #clientFailures: UnreportedFailures;
  /** The flushes in progress, oldest first. */
  #flushes: Flush[] = [];
  /** The failures that no flush has covered. */
  #uncovered: Failures | undefined;
  #sentCount = 0;
  #pendingCount = 0;

  constructor(topicName: string, clientFailures: UnreportedFailures) {
    this.#topicName = topicName;
    this.#clientFailures = clientFailures;
  }

  issue(): Ticket {
    this.#pendingCount++;
    return new Ticket(this, this.#sentCount++);
  }

  async flush(timeoutMs: number): Promise<void> {
    const flush = this.#beginFlush();
    if (flush.pendingCount > 0) {
      const timer = setTimeout(() => flush.wake(), timeoutMs);
      await new Promise<void>((resolve) => (flush.wake = resolve));
      clearTimeout(timer);
    }
    // Callers that have sent in this turn of the event loop may be about to flush, and must see the failure too.
    if (flush.failures.count > 0) await new Promise(setImmediate);
    this.#flushes = this.#flushes.filter((other) => other !== flush);
    this.#clientFailures.remove(flush.owned);
    if (flush.failures.count > 0 || flush.pendingCount > 0) throw new FlushError(flush.failures, flush.pendingCount);
  }

  onFailed(index: number, key: Uint8Array | null, error: HeadwaterError): void {
    const listedKey = key && Buffer.from(key.subarray(0, LISTED_KEY_BYTES_MAX));
    const failure = { topicName: this.#topicName, index, key: listedKey, error };
    const covering = this.#flushes.filter(({ end }) => index < end);
    for (const flush of covering) flush.failures.add(failure);
    (covering[0]?.owned ?? (this.#uncovered ??= new Failures())).add(failure);
    this.#clientFailures.add(failure);
    this.onSettled(index);
  }

  onSettled(index: number): void {
    this.#pendingCount--;
    for (const flush of this.#flushes) if (index < flush.end && --flush.pendingCount === 0) flush.wake();
  }

  #beginFlush(): Flush {
    const owned = this.#uncovered ?? new Failures();
    this.#uncovered = undefined;
    const flush = {
      end: this.#sentCount,
      pendingCount: this.#pendingCount,
      failures: new Failures(),
      owned,
      wake() {},
    };
    this.#flushes.push(flush);
    for (const other of this.#flushes) if (other.owned.count > 0) flush.failures.addAll(other.owned);
    return flush;
  }
}

/** The outcome of one record. Its promise is created on demand, because most callers of `enqueue` never read it. */
export class Ticket {
  readonly #ledger: Ledger;
  readonly #index: number;
  #promise: Promise<RecordMetadata> | undefined;
  #resolve: ((result: RecordMetadata | Promise<RecordMetadata>) => void) | undefined;
  /** The location of the batch's first record, or the failure. */
  #outcome: RecordMetadata | HeadwaterError | undefined;
  #offsetDelta = 0;

  constructor(ledger: Ledger, index: number) {
    this.#ledger = ledger;
    this.#index = index;
  }

  get stored(): Promise<RecordMetadata> {
    if (this.#promise) return this.#promise;
    const promise = new Promise<RecordMetadata>((resolve) => (this.#resolve = resolve));
    this.#promise = promise;
    this.#settlePromise();
    return promise;
  }

  succeed(batchStart: RecordMetadata, offsetDelta: number): void {
    this.#outcome = batchStart;
    this.#offsetDelta = offsetDelta;
    this.#settlePromise();
    this.#ledger.onSettled(this.#index);
  }

  fail(key: Uint8Array | null, error: HeadwaterError): void {
    this.#outcome = error;
    this.#settlePromise();
    this.#ledger.onFailed(this.#index, key, error);
  }

  #settlePromise(): void {
    const outcome = this.#outcome;
    if (!outcome || !this.#resolve) return;
    if (outcome instanceof HeadwaterError) {
      // Node would otherwise end a process that ignores the promise.
      this.#promise?.catch(() => {});
      this.#resolve(Promise.reject(outcome));
    } else {
      this.#resolve({ partition: outcome.partition, offset: outcome.offset + BigInt(this.#offsetDelta) });
    }
  }
}
