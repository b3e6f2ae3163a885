import type { ConsumerRecord } from "../records.js";
import type { Committer } from "./committer.js";
import type { Member } from "./member.js";
import type { GroupSettings } from "./options.js";
import { Pace } from "./pace.js";
import type { Partition } from "./partition.js";
import type { Rebalancer } from "./rebalancer.js";

/** Prefetched records need no I/O, so the feed lets the event loop run after this long, for heartbeats and signals. */
const TURN_MS = 20;

/** Hands a member's records to the application, and marks them as processed when it comes back for more. */
export class Feed {
  autoCommit = true;
  readonly #settings: GroupSettings;
  readonly #member: Member;
  readonly #committer: Committer;
  readonly #rebalancer: Rebalancer;
  readonly #stop: AbortSignal;
  readonly #pace: Pace;
  #hasCheckedTopics = false;
  #isStopped = false;
  #yieldedAt = 0;
  /** The partition whose records `each` is handling, until its turn ends. */
  #current: Partition | undefined;
  #turnCount = 0;
  #turnEndsAt = 0;

  constructor(
    settings: GroupSettings,
    member: Member,
    committer: Committer,
    rebalancer: Rebalancer,
    stop: AbortSignal,
  ) {
    this.#settings = settings;
    this.#member = member;
    this.#committer = committer;
    this.#rebalancer = rebalancer;
    this.#stop = stop;
    this.#pace = new Pace(settings);
    stop.addEventListener("abort", () => (this.#isStopped = true));
  }

  /** Marks all delivered records as processed, and returns their partitions, including the lost ones. */
  markDelivered(): Partition[] {
    const partitions = [...this.#member.partitions.values(), ...this.#member.lost];
    for (const partition of partitions) partition.processed = partition.position;
    return partitions;
  }

  finishBatch(): void {
    this.#pace.onFinished(this.#member.session.tickCount);
    this.#member.session.checkExpiry(performance.now());
    if (this.autoCommit) this.markDelivered();
  }

  /**
   * Waits for the automatic commit of the previous batch, so that the application may end the process at any time.
   * Returns an empty batch after the timeout, or once the consumer is stopped.
   */
  async nextBatch(timeoutMs: number): Promise<ConsumerRecord[]> {
    if (!this.autoCommit) this.#committer.commitSoon();
    const batch = (await this.#next(() => this.#takeBatch(), timeoutMs, this.autoCommit)) ?? [];
    if (batch.length > 0) this.#pace.onDelivered(batch.length, this.#member.session.tickCount);
    return batch;
  }

  /** Returns the next record of the current partition, if nothing else needs attention first. */
  takeRecord(): ConsumerRecord | undefined {
    const member = this.#member;
    if (!this.#current?.isReadable || this.#isStopped || member.hasChanged) return undefined;
    const now = performance.now();
    if (now > this.#turnEndsAt || ++this.#turnCount > this.#settings.maxRecords) return undefined;
    member.busySince = now;
    return member.fetcher.take(this.#current);
  }

  /** Starts the next partition's turn. Returns nothing once the consumer is stopped. */
  nextRecord(): Promise<ConsumerRecord | undefined> {
    this.finishBatch();
    this.#committer.commitSoon();
    return this.#next(() => this.#startTurn(), Infinity, false);
  }

  finishRecord(): void {
    if (this.autoCommit && this.#current) this.#current.processed = this.#current.position;
  }

  /** Takes back records that the application has not finished, so that a hook's `commit()` does not cover them. */
  takeBack(records: readonly ConsumerRecord[]): void {
    for (const record of records) {
      const partition = this.#member.find(record);
      const isUnfinished = partition && partition.processed <= record.offset && record.offset < partition.position;
      if (isUnfinished) partition.moveTo(record.offset);
    }
  }

  #commitDelivered(): void {
    if (this.autoCommit) this.markDelivered();
    this.#committer.commitSoon();
  }

  async #next<T>(take: () => T | undefined, timeoutMs: number, commitsFirst: boolean): Promise<T | undefined> {
    const member = this.#member;
    const endsAt = performance.now() + timeoutMs;
    member.busySince = undefined;
    try {
      if (!this.#hasCheckedTopics) await member.checkTopics(this.#stop);
      this.#hasCheckedTopics = true;
      if (performance.now() - this.#yieldedAt > TURN_MS) await this.#yield();
      for (let hasWaited = false, isCommitDue = commitsFirst; !this.#isStopped;) {
        member.join();
        const { session } = member;
        if (session.isJoined && member.hasChanged) {
          await this.#rebalancer.apply(this.#stop);
          this.#committer.commitSoon();
          continue;
        }
        if (session.isJoined && isCommitDue) {
          isCommitDue = !(await this.#committer.commitOnce(this.#stop));
          continue;
        }
        const taken = session.isJoined ? take() : undefined;
        if (taken !== undefined) return taken;
        // The positions may have passed offsets without records.
        this.#commitDelivered();
        if (session.isJoined && hasWaited && performance.now() >= endsAt) break;
        if (!session.failure) await member.changed(session.isJoined ? endsAt - performance.now() : Infinity);
        hasWaited = true;
      }
    } catch (error) {
      if (!this.#isStopped || this.#hasCheckedTopics) throw error;
    } finally {
      member.busySince = performance.now();
    }
    return undefined;
  }

  async #yield(): Promise<void> {
    await new Promise(setImmediate);
    this.#yieldedAt = performance.now();
  }

  #takeBatch(): ConsumerRecord[] | undefined {
    const member = this.#member;
    const batch: ConsumerRecord[] = [];
    const { recordsMax } = this.#pace;
    let bytesLeft = this.#settings.maxBytes;
    for (const partition of member.partitions.values()) {
      if (!partition.isReadable) continue;
      for (let record; (record = member.fetcher.take(partition));) {
        bytesLeft -= sizeOf(record);
        if (batch.push(record) < recordsMax && bytesLeft > 0) continue;
        member.moveToBack(partition);
        return batch;
      }
      // The records that are taken already must be delivered, so the error waits for the next request.
      if (partition.error && batch.length > 0) break;
      if (partition.error) throw partition.error;
    }
    return batch.length > 0 ? batch : undefined;
  }

  #startTurn(): ConsumerRecord | undefined {
    const member = this.#member;
    for (const partition of member.partitions.values()) {
      if (!partition.isReadable) continue;
      const record = member.fetcher.take(partition);
      if (!record && partition.error) throw partition.error;
      if (!record) continue;
      member.moveToBack(partition);
      this.#current = partition;
      this.#turnCount = 1;
      this.#turnEndsAt = performance.now() + TURN_MS;
      return record;
    }
    return undefined;
  }
}

function sizeOf({ key, value, headers }: ConsumerRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += header.name.length + (header.value?.length ?? 0);
  return bytes;
}
