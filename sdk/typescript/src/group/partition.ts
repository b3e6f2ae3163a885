import { BatchReader } from "../batch/reader.js";
import type { HeadwaterError } from "../errors.js";
import type { AssignedPartition, PartitionData } from "../gen/headwater/v1/consumer_service.js";
import type { GroupOffset } from "../gen/headwater/v1/group_service.js";
import { type ConsumerRecord, recordFromWire, type TopicPartition } from "../records.js";

/** The position before the broker has resolved it. */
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
  /** A revoked partition still takes commits. A lost one does so only if the member regains it. */
  ownership: "owned" | "revoked" | "lost" = "owned";
  /** The application has been told of the partition, and not yet of its end. */
  isAnnounced = false;
  /** The application has been told of the partition at some time, so a hook or a commit may still need it. */
  wasAnnounced = false;
  /** The partition was lost and regained, and the application has not been told yet. */
  wasInterrupted = false;
  isPaused = false;
  /** The application's seeks whose offset is being looked up. */
  lookupCount = 0;
  /** The seeks that the stream has not confirmed. Records that arrive meanwhile are from the old position. */
  seekCount = 0;
  /** The request that makes the broker read the partition again, after it has stopped. */
  needs: "seek" | "stream" | undefined;
  /** Reported after the prefetched records, until the application seeks. */
  error: HeadwaterError | undefined;
  /** The offset of the next record for the application. */
  position: bigint;
  /** The position in the first message of the current stream. */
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

  /** If the broker cannot resolve a partition's start, it assigns the offset 0 and then sends the error. */
  get mayBeUnresolved(): boolean {
    return this.fetchOffset === 0n && !this.#hasMoved;
  }

  describe(): TopicPartition {
    return { topic: this.topic, topicName: this.topicName, partition: this.partition };
  }

  at(offset: bigint): GroupOffset {
    return { topic: this.topic, partition: this.partition, offset, metadata: "" };
  }

  /** Whether continuing from this member's state skips nothing, if the group's offset is the given one. */
  mayContinueFrom(offset: bigint): boolean {
    return offset === this.committed || (this.committed < offset && offset <= this.position);
  }

  hasDelivered(offset: bigint): boolean {
    return offset < this.position || offset < this.#furthestPosition;
  }

  /** Only the first mark after a seek may move the offset back, so concurrent commits can arrive in any order. */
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
        // The first batch of a read can start before the position, and before the log's start.
        if (record.offset < this.position || record.offset < chunk.logStartOffset) continue;
        this.position = record.offset + 1n;
        return record;
      }
      // The last offsets can hold markers, or aborted or compacted records.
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
