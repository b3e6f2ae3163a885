import { status } from "@grpc/grpc-js";
import type { RecordContent } from "../batch/builder.js";
import { HeadwaterError } from "../errors.js";
import type { Accumulator } from "./accumulator.js";
import { type Entry, queuedBytes } from "./batch.js";
import type { Ticket } from "./ledger.js";
import type { RecordQueue } from "./queue.js";

/**
 * During an outage, `enqueue` refuses more records once the waiting records have this many bytes, or `queueBytes` if
 * that is more.
 */
const WAITING_BYTES_MIN = 32 << 20;

type Key = RecordContent["key"];

interface Waiter extends Entry {
  bytes: number;
  onQueued: () => void;
  next: Waiter | undefined;
}

/** A FIFO list of the records whose `enqueue` calls are waiting. */
class Line {
  first: Waiter | undefined;
  bytes = 0;
  #last: Waiter | undefined;

  push(waiter: Waiter): void {
    waiter.next = undefined;
    if (this.#last) this.#last.next = waiter;
    else this.first = waiter;
    this.#last = waiter;
    this.bytes += waiter.bytes;
  }

  /** The line must not be empty. */
  shift(): Waiter {
    const waiter = this.first as Waiter;
    this.first = waiter.next;
    if (!waiter.next) this.#last = undefined;
    this.bytes -= waiter.bytes;
    return waiter;
  }
}

/**
 * Decides whether the send queue takes a record now, and holds the records that must wait. A record never overtakes an
 * earlier record of its partition.
 */
export class Admission {
  /** The number of records that wait. */
  count = 0;
  readonly #bytesMax: number;
  readonly #queue: RecordQueue;
  readonly #accumulator: Accumulator;
  readonly #forCapacity = new Line();
  /**
   * The records that wait because their partition has used its share of the queue. Each partition has its own line, so
   * that these records do not hold back other partitions.
   */
  readonly #forShare = new Map<number, Line>();
  #bytes = 0;

  constructor(bytesMax: number, queue: RecordQueue, accumulator: Accumulator) {
    this.#bytesMax = bytesMax;
    this.#queue = queue;
    this.#accumulator = accumulator;
  }

  /** True if the queue is full, or if any record waits to enter it. */
  get isUnderPressure(): boolean {
    return this.#isQueueFull() || this.count > 0;
  }

  mustWait(key: Key): boolean {
    if (this.#isQueueFull()) return true;
    if (!this.#mayLimitPartitions()) return false;
    const partition = this.#accumulator.partitionOf(key);
    return this.#isBlocked(partition) || !this.#accumulator.hasShare(partition);
  }

  /**
   * Returns the error if the queue refuses a record of `send`, which cannot wait. The limit per partition applies only
   * to a partition that is stalled or has waiting records. A healthy partition may fill the whole queue, so that a
   * burst that fits `queueBytes` does not fail.
   */
  refusalWithoutWaiting(key: Key): HeadwaterError | undefined {
    const remedy = "await enqueue for capacity";
    if (this.#isQueueFull()) return this.#queueFull(remedy);
    const partition = this.#mayLimitPartitions() ? this.#accumulator.partitionOf(key) : undefined;
    if (partition === undefined) return undefined;
    const isStalled = this.#accumulator.isStalled(partition) && !this.#accumulator.hasShare(partition);
    return isStalled || this.#forShare.has(partition) ? this.#shareUsed(partition, remedy) : undefined;
  }

  /**
   * Returns the error if a record of `enqueue` may not wait. That is the case if the waiting records have reached their
   * size limit, and the broker or the record's partition is down.
   */
  refusalToWait(key: Key, isFailing: boolean): HeadwaterError | undefined {
    const limit = Math.max(this.#bytesMax, WAITING_BYTES_MIN);
    if (this.#bytes < limit) return undefined;
    const remedy = "too many calls of enqueue wait for the broker; await each before the next";
    // The pipeline invalidates the layout after a failure of all partitions, so an invalid layout indicates an outage.
    if (isFailing && (!this.#accumulator.isLayoutValid || this.#forCapacity.bytes >= limit)) {
      return this.#queueFull(remedy);
    }
    const partition = this.#accumulator.partitionOf(key);
    const isStalled = partition !== undefined && this.#accumulator.isStalled(partition);
    return isStalled ? this.#shareUsed(partition, remedy) : undefined;
  }

  /** Makes a record wait. Resolves when `admit` has moved the record into the queue, or when the record has failed. */
  wait(content: RecordContent, recordBytes: number, ticket: Ticket): Promise<void> {
    return new Promise((onQueued) => {
      const bytes = queuedBytes(recordBytes);
      this.#forCapacity.push({ content, bytes, ticket, onQueued, next: undefined });
      this.#bytes += bytes;
      this.count++;
      this.#setBlockedAside();
    });
  }

  /** Passes waiting records to `accept` while the queue has room for them. */
  admit(accept: (entry: Entry) => void): void {
    const hasCapacity = (partition?: number) => this.#queue.freeBytes > 0 && this.#accumulator.hasShare(partition);
    for (const [partition, line] of this.#forShare) {
      while (line.first && hasCapacity(partition)) accept(this.#take(line));
      if (!line.first) this.#forShare.delete(partition);
    }
    for (
      let first;
      (first = this.#setBlockedAside()) && hasCapacity(this.#accumulator.partitionOf(first.content.key));
    ) {
      accept(this.#take(this.#forCapacity));
    }
  }

  failAll(cause: unknown): void {
    for (const line of [...this.#forShare.values(), this.#forCapacity]) {
      while (line.first) {
        const { content, ticket } = this.#take(line);
        this.#queue.refuse(ticket, content.key, cause);
      }
    }
    this.#forShare.clear();
  }

  #isQueueFull(): boolean {
    return this.#queue.freeBytes === 0 || this.#forCapacity.first !== undefined;
  }

  /**
   * False if the queue is so empty that no partition can have exceeded its share. Callers then skip the check of the
   * share, which would hash the record's key a second time.
   */
  #mayLimitPartitions(): boolean {
    return this.#forShare.size > 0 || this.#bytesMax - this.#queue.freeBytes > this.#accumulator.shareBytes;
  }

  #isBlocked(partition: number | undefined): partition is number {
    return partition !== undefined && (this.#forShare.has(partition) || this.#accumulator.isFull(partition));
  }

  /**
   * While the first record in `#forCapacity` belongs to a blocked partition, moves it to that partition's line in
   * `#forShare`. Returns the record that is first afterwards.
   */
  #setBlockedAside(): Waiter | undefined {
    for (let first; (first = this.#forCapacity.first);) {
      const partition = this.#accumulator.partitionOf(first.content.key);
      if (!this.#isBlocked(partition)) return first;
      const line = this.#forShare.get(partition) ?? new Line();
      this.#forShare.set(partition, line);
      line.push(this.#forCapacity.shift());
    }
    return undefined;
  }

  #take(line: Line): Entry {
    const waiter = line.shift();
    this.#bytes -= waiter.bytes;
    this.count--;
    waiter.onQueued();
    return waiter;
  }

  #queueFull(remedy: string): HeadwaterError {
    return fullError(`the queue has reached queueBytes (${this.#bytesMax}); ${remedy}`);
  }

  #shareUsed(partition: number, remedy: string): HeadwaterError {
    return fullError(`partition ${partition} has used its share of queueBytes (${this.#bytesMax}); ${remedy}`);
  }
}

function fullError(message: string): HeadwaterError {
  return new HeadwaterError(message, { code: status.RESOURCE_EXHAUSTED, reason: "QUEUE_FULL" });
}
