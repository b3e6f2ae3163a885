import type { ConsumerRecord } from "../records.js";
import type { Committer } from "./committer.js";
import type { Member } from "./member.js";
import type { GroupSettings } from "./options.js";
import { Pace } from "./pace.js";
import type { Partition } from "./partition.js";
import type { Rebalancer } from "./rebalancer.js";

/**
 * Handing out prefetched records needs no I/O, so it could keep the event loop from sending heartbeats and handling
 * signals. The feed lets the event loop run after this long. It is also the longest turn of one partition in `each`.
 */
const TURN_MS = 20;

/**
 * Hands a member's records to the application. With `autoCommit`, it marks them as processed when the application asks
 * for more records.
 */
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
  /** `each` serves the partitions in turns. This is the partition whose turn it is. */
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
   * Returns the next batch, which is empty after the timeout, or once the consumer is stopped. With `autoCommit`, it
   * first waits for the commit of the previous batch, so that batch is not repeated if the process then ends.
   */
  async nextBatch(timeoutMs: number): Promise<ConsumerRecord[]> {
    if (!this.autoCommit) this.#committer.commitSoon();
    const batch = (await this.#next(() => this.#takeBatch(), timeoutMs, this.autoCommit)) ?? [];
    if (batch.length > 0) this.#pace.onDelivered(batch.length, this.#member.session.tickCount);
    return batch;
  }

  /**
   * Returns the next record of the current partition. Returns undefined if the partition's turn is over, the assignment
   * has changed, or the consumer has stopped. The caller then awaits `nextRecord`.
   */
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

  /**
   * Moves each partition's position back to its first unprocessed record among `records`. `commit()` covers everything
   * before the position, so a call in `onRevoke` would otherwise commit these records.
   */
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
        // A position can advance without a record, for example over transaction markers. Commit that progress too.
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
      // The position has already passed the records in `batch`, so they must be delivered. The next request throws the
      // error.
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
