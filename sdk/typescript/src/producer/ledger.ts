// Tracks whether each record was stored or has failed. The result goes to the record's own promise, and to every
// `flush` that waits for the record.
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
  /** The first 1,024 bytes of the key. Null if the record has no key, or if the arguments of `send` were invalid. */
  key: Buffer | null;
  error: HeadwaterError;
}

/**
 * The error of a `flush`. `code` and `reason` come from the first failed record. If the flush has timed out and no
 * record has failed, `reason` is `FLUSH_TIMEOUT`.
 */
export class FlushError extends HeadwaterError {
  readonly failedCount: number;
  /** At most 100 of the failed records. */
  readonly failures: readonly FailedRecord[];
  /** The number of records that were neither confirmed nor failed at the deadline. They may still be stored. */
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

/** Counts all failed records, and lists the first `LISTED_FAILURES_MAX` of them. */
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

/**
 * Collects the failed records that no `flush` has reported, for `Client.close`. It covers all producers of a client,
 * but holds no reference to them, so they can be garbage-collected.
 */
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
  /** The flush waits for the records whose index is below `end`. */
  end: number;
  pendingCount: number;
  failures: Failures;
  /**
   * Several running flushes can report the same failure, and the oldest of them owns it. When this flush ends, the
   * failures that it owns count as reported, so `Client.close` does not report them again.
   */
  owned: Failures;
  wake: () => void;
}

/** Counts the pending and the failed records of one producer, so that `flush` can wait for them and report them. */
export class Ledger {
  readonly #topicName: string;
  readonly #clientFailures: UnreportedFailures;
  /** The flushes in progress, oldest first. */
  #flushes: Flush[] = [];
  /** The failures that no running flush waits for. The next flush reports them. */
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
    // Another caller may have sent a record in this turn of the event loop, and be about to flush. That flush must
    // report the failure too, so this flush stays in `#flushes` for one more turn.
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
  /** The error, or the location of the batch's first record. This record's offset is `#offsetDelta` higher. */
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
      // The application may ignore the promise. Without a handler, Node would end the process at the rejection.
      this.#promise?.catch(() => {});
      this.#resolve(Promise.reject(outcome));
    } else {
      this.#resolve({ partition: outcome.partition, offset: outcome.offset + BigInt(this.#offsetDelta) });
    }
  }
}
