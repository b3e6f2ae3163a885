import { randomInt } from "node:crypto";
import { status } from "@grpc/grpc-js";
import { type RecordContent, recordBytesMax } from "../batch/builder.js";
import { HeadwaterError } from "../errors.js";
import type { Batch } from "./batch.js";
import type { Layout } from "./layout.js";
import type { Ticket } from "./ledger.js";
import { partitionOfKey } from "./murmur2.js";
import { PartitionSender } from "./partition-sender.js";
import type { RecordQueue } from "./queue.js";

/**
 * If a topic has several partitions, a partition is "full" while its queued bytes exceed this multiple of the queue's
 * free bytes. A full partition takes no more records. So `n` stalled partitions leave about `1 / (4n + 1)` of the queue
 * to the other partitions.
 */
const SHARE_RATIO = 4;

interface Settings {
  partition: number | undefined;
  batchBytes: number;
  retryTimeoutMs: number;
}

/** Chooses each record's partition, and appends it to that partition's open batch. */
export class Accumulator {
  /** The partitions that have batches, in the order in which they are served. */
  readonly active = new Set<PartitionSender>();
  /**
   * Holds the records that have no partition yet, because the topic's layout (partitions and limits) is unknown.
   * `update` moves them to their partitions. If the lookup is denied, a `CursorSender` sends them from here.
   */
  readonly unrouted: PartitionSender;
  readonly #settings: Settings;
  readonly #queue: RecordQueue;
  #senders: (PartitionSender | undefined)[] = [];
  #layout: Layout | undefined;
  #isLayoutValid = false;
  #batchBytesMax: number;
  #keylessTurn = randomInt(1 << 20);
  /** Records without a key go to the partition of `sender` until `batch` closes. */
  #keyless: { sender: PartitionSender; batch: Batch } | undefined;

  constructor(settings: Settings, queue: RecordQueue) {
    this.#settings = settings;
    this.#queue = queue;
    this.unrouted = new PartitionSender(-1, queue, settings.retryTimeoutMs);
    this.#batchBytesMax = settings.batchBytes;
  }

  /** The last known layout. */
  get layout(): Layout | undefined {
    return this.#layout;
  }

  get isLayoutValid(): boolean {
    return this.#isLayoutValid;
  }

  get batchBytesMax(): number {
    return this.#batchBytesMax;
  }

  /** A partition's share of the queue. A partition that holds more bytes takes no more records. */
  get shareBytes(): number {
    const isAlone = this.#settings.partition !== undefined || this.#layout?.partitionCount === 1;
    return isAlone ? Infinity : SHARE_RATIO * this.#queue.freeBytes;
  }

  /** Returns the record's partition. Returns undefined if any partition will do, or if the layout is unknown. */
  partitionOf(key: RecordContent["key"]): number | undefined {
    const layout = this.#layout;
    return this.#settings.partition ?? (key && layout ? partitionOfKey(key, layout.partitionCount) : undefined);
  }

  isFull(partition: number): boolean {
    return this.#heldBytes(partition) > this.shareBytes;
  }

  /**
   * Whether the partition is within its share of the queue. The records in `unrouted` count too, because they may all
   * belong to this partition.
   */
  hasShare(partition: number | undefined): boolean {
    return (partition === undefined ? 0 : this.#heldBytes(partition)) + this.unrouted.heldBytes <= this.shareBytes;
  }

  isStalled(partition: number): boolean {
    return this.#senders[partition]?.isStalled ?? false;
  }

  append(content: RecordContent, recordBytes: number, ticket: Ticket, createdAt?: number): void {
    const layout = this.#layout;
    if (!layout || !this.#isLayoutValid) {
      this.unrouted.append(content, recordBytes, ticket, this.#batchBytesMax, createdAt);
      return;
    }
    const partition = this.partitionOf(content.key);
    const sender = partition === undefined ? this.#keylessSender(layout) : this.#sender(partition);
    if (sender.isEmpty) this.active.add(sender);
    const isSticky = this.#keyless?.sender === sender && this.#keyless.batch.isOpen;
    const batch = sender.append(content, recordBytes, ticket, this.#batchBytesMax, createdAt);
    if (partition === undefined && !isSticky) this.#keyless = { sender, batch };
  }

  /** Marks the layout as outdated. New records wait in `unrouted` until the next `update`. */
  invalidate(): void {
    this.#isLayoutValid = false;
  }

  /** Applies a new layout. If its `topicId` differs from the previous layout's, no batch may be in flight. */
  update(layout: Layout, creditBytes: number): void {
    const previous = this.#layout;
    // A broker with stale metadata can report too few partitions. Using that count would move keys back to their former
    // partitions, so the previous layout stays.
    const isOutdated = previous?.topicId === layout.topicId && layout.partitionCount < previous.partitionCount;
    this.#layout = isOutdated ? previous : layout;
    this.#isLayoutValid = true;
    // `creditBytes` is the most that the stream may have in flight. A batch may take at most half of it, so that one
    // batch cannot block all other partitions.
    this.#batchBytesMax = Math.min(this.#settings.batchBytes, layout.batchBytesMax, creditBytes / 2);
    if (previous && previous.topicId !== layout.topicId) {
      const error = replacedError();
      const moved = [...this.active].flatMap((sender) => sender.evacuate(error));
      this.active.clear();
      this.#senders = [];
      this.#keyless = undefined;
      this.#route(moved);
    }
    this.#route(this.unrouted.takeAll());
  }

  /**
   * Applies the topic's batch size limit when there is no layout, and rebuilds the batches in `unrouted` to fit it.
   * None of these batches may be in flight or possibly stored.
   */
  limitUnrouted(batchBytesMax: number): void {
    if (batchBytesMax >= this.#batchBytesMax) return;
    this.#batchBytesMax = batchBytesMax;
    this.#route(this.unrouted.takeAll());
  }

  expire(error: HeadwaterError, retryAt: number): void {
    for (const sender of [...this.active, this.unrouted]) sender.expire(error, retryAt);
  }

  /** Fails all queued records. Call it only when no batch is in flight. */
  failAll(error: unknown): void {
    for (const sender of [...this.active, this.unrouted]) sender.failAll(error);
  }

  #route(batches: readonly Batch[]): void {
    for (const batch of batches) {
      for (const { content, ticket } of batch.entries()) {
        this.append(content, recordBytesMax(content), ticket, batch.createdAt);
      }
    }
  }

  #sender(partition: number): PartitionSender {
    return (this.#senders[partition] ??= new PartitionSender(partition, this.#queue, this.#settings.retryTimeoutMs));
  }

  #heldBytes(partition: number): number {
    return this.#senders[partition]?.heldBytes ?? 0;
  }

  /**
   * Chooses the partition for a record without a key, and skips partitions that have used their share of the queue. If
   * all have, it chooses the partition with the fewest queued bytes.
   */
  #keylessSender({ keylessPartitions: choices }: Layout): PartitionSender {
    if (this.#keyless?.batch.isOpen && !this.isFull(this.#keyless.sender.partition)) return this.#keyless.sender;
    for (let count = 0; count < choices.length; count++) {
      const partition = choices[this.#keylessTurn++ % choices.length] as number;
      if (!this.isFull(partition)) return this.#sender(partition);
    }
    return this.#sender(choices.reduce((a, b) => (this.#heldBytes(a) <= this.#heldBytes(b) ? a : b)));
  }
}

function replacedError(): HeadwaterError {
  const message = "the topic was deleted and created again";
  return new HeadwaterError(message, { code: status.NOT_FOUND, reason: "TOPIC_REPLACED" });
}
