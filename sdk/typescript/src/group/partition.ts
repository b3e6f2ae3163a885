import { BatchReader } from "../batch/reader.js";
import type { HeadwaterError } from "../errors.js";
import type { AssignedPartition, PartitionData } from "../gen/headwater/v1/consumer_service.js";
import type { GroupOffset } from "../gen/headwater/v1/group_service.js";
import { type ConsumerRecord, recordFromWire, type TopicPartition } from "../records.js";

/** The value of `position` until the broker has resolved the start offset. */
export const UNKNOWN_OFFSET = -1n;

/** The records of one message, which are decoded on demand. */
interface Chunk {
  next(): ConsumerRecord | undefined;
  logStartOffset: bigint;
  nextOffset: bigint;
  creditBytes: number;
}

/** A member's state in one partition: its offsets and its prefetched records. */
export class Partition implements TopicPartition {
  readonly topic: string;
  readonly topicName: string;
  readonly partition: number;
  readonly topicId: string;
  /** The member can still commit a "revoked" partition. It can commit a "lost" partition only after regaining it. */
  ownership: "owned" | "revoked" | "lost" = "owned";
  /** True from `onAssign` until `onRevoke`: the application regards the partition as its own. */
  isAnnounced = false;
  /** True if `isAnnounced` has ever been true. Giving up the partition may then need `onRevoke` or a last commit. */
  wasAnnounced = false;
  /** The partition was lost and regained, and the application has not been told yet. */
  wasInterrupted = false;
  isPaused = false;
  /** The number of `seek` calls that are still looking up their offset. */
  lookupCount = 0;
  /** The number of seeks that the broker has not confirmed. Records that arrive meanwhile are from the old position. */
  seekCount = 0;
  /** Set if the broker has stopped reading the partition. It says what restarts the read: a seek, or a new stream. */
  needs: "seek" | "stream" | undefined;
  /** The application gets this error after the prefetched records, and at every later request until it seeks. */
  error: HeadwaterError | undefined;
  /** The offset of the next record for the application. */
  position: bigint;
  /** The position that the member sent for this partition when it opened the current stream. */
  sentPosition: bigint | undefined;
  /** The offset after the prefetched records. */
  fetchOffset: bigint;
  /** The offset after the records that the application has finished. */
  processed: bigint;
  /** The group's offset, as far as this member knows. */
  committed: bigint;
  readonly #onCredit: (bytes: number) => void;
  #chunks: Chunk[] = [];
  #furthestPosition = 0n;
  #hasSought = false;
  #hasMoved = false;

  constructor(assigned: AssignedPartition, topicName: string, onCredit: (bytes: number) => void) {
    this.topic = assigned.topic;
    this.topicName = topicName;
    this.partition = assigned.partition;
    this.topicId = assigned.topicId;
    this.position = assigned.nextOffset;
    this.fetchOffset = assigned.nextOffset;
    this.processed = assigned.nextOffset;
    this.committed = assigned.nextOffset;
    this.#onCredit = onCredit;
  }

  get isReadable(): boolean {
    const isSettled = this.isAnnounced && !this.wasInterrupted && this.lookupCount === 0;
    return this.ownership === "owned" && isSettled && !this.isPaused;
  }

  get hasUncommitted(): boolean {
    return this.processed !== this.committed && this.processed !== UNKNOWN_OFFSET;
  }

  /**
   * Whether the offset 0 may be a placeholder. If the broker cannot resolve a partition's start, it assigns the offset
   * 0, and only then sends the error.
   */
  get mayBeUnresolved(): boolean {
    return this.fetchOffset === 0n && !this.#hasMoved;
  }

  describe(): TopicPartition {
    return { topic: this.topic, topicName: this.topicName, partition: this.partition };
  }

  at(offset: bigint): GroupOffset {
    return { topic: this.topic, partition: this.partition, offset, metadata: "" };
  }

  /**
   * Whether the member can continue from its own `position` without skipping records, if the group's committed offset
   * is `offset`.
   */
  mayContinueFrom(offset: bigint): boolean {
    return offset === this.committed || (this.committed < offset && offset <= this.position);
  }

  hasDelivered(offset: bigint): boolean {
    return offset < this.position || offset < this.#furthestPosition;
  }

  /**
   * Raises `processed` to `nextOffset`. A lower value is ignored, so the application may commit records in any order.
   * The exception is the first call after a seek, which may lower `processed`.
   */
  markProcessed(nextOffset: bigint): void {
    if (this.#hasSought || nextOffset > this.processed) this.processed = nextOffset;
    this.#hasSought = false;
  }

  /** Replaces the assigned offset of a partition that has delivered nothing. */
  startAt(offset: bigint): void {
    this.position = offset;
    this.sentPosition = offset;
    this.processed = offset;
    this.committed = offset;
    this.dropPrefetched();
  }

  moveTo(offset: bigint): void {
    this.#hasMoved = true;
    if (this.position > this.#furthestPosition) this.#furthestPosition = this.position;
    this.position = offset;
    this.error = undefined;
    this.#hasSought = true;
    this.dropPrefetched();
  }

  add({ batches, records, logStartOffset, nextOffset }: PartitionData, creditBytes: number): void {
    const reader = batches.length > 0 ? new BatchReader(this, batches) : undefined;
    const plain = records.values();
    const nextPlain = () => {
      const { value } = plain.next();
      return value && recordFromWire(this, value);
    };
    this.#chunks.push({ next: reader ? () => reader.next() : nextPlain, logStartOffset, nextOffset, creditBytes });
    this.fetchOffset = nextOffset;
  }

  /** Returns the next prefetched record. Throws if its batch cannot be decoded. */
  next(): ConsumerRecord | undefined {
    for (let chunk; (chunk = this.#chunks[0]);) {
      for (let record; (record = chunk.next());) {
        // The broker sends whole batches, so the first batch can hold records before the position or the log's start.
        if (record.offset < this.position || record.offset < chunk.logStartOffset) continue;
        this.position = record.offset + 1n;
        return record;
      }
      // The message may cover more offsets after its last record: transaction markers, or aborted or compacted records.
      if (chunk.nextOffset > this.position) this.position = chunk.nextOffset;
      this.#chunks.shift();
      this.#onCredit(chunk.creditBytes);
    }
    return undefined;
  }

  dropPrefetched(): void {
    this.fetchOffset = this.position;
    for (const { creditBytes } of this.#chunks.splice(0)) this.#onCredit(creditBytes);
  }
}
