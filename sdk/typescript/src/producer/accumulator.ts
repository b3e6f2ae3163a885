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
 * One of several partitions takes no more records while it holds more than this multiple of the queue's free space.
 * So `n` stalled partitions leave about `1 / (4n + 1)` of the queue to the others.
 */
const SHARE_RATIO = 4;

interface Settings {
  partition: number | undefined;
  batchBytes: number;
  retryTimeoutMs: number;
}

/** Chooses each record's partition, and appends it to that partition's open batch. */
export class Accumulator {
  /** The partitions with batches, starting with the one whose turn it is. */
  readonly active = new Set<PartitionSender>();
  /** Holds the records while the layout is unknown. Only a `CursorSender` sends them from here. */
  readonly unrouted: PartitionSender;
  readonly #settings: Settings;
  readonly #queue: RecordQueue;
  #senders: (PartitionSender | undefined)[] = [];
  #layout: Layout | undefined;
  #isLayoutValid = false;
  #batchBytesMax: number;
  #keylessTurn = randomInt(1 << 20);
  /** Records without a key stay with one partition until this batch closes. */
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

  /** The bytes beyond which a partition takes no more records. */
  get shareBytes(): number {
    const isAlone = this.#settings.partition !== undefined || this.#layout?.partitionCount === 1;
    return isAlone ? Infinity : SHARE_RATIO * this.#queue.freeBytes;
  }

  /** Returns nothing if there is a choice, or if no layout is known. */
  partitionOf(key: RecordContent["key"]): number | undefined {
    const layout = this.#layout;
    return this.#settings.partition ?? (key && layout ? partitionOfKey(key, layout.partitionCount) : undefined);
  }

  isFull(partition: number): boolean {
    return this.#heldBytes(partition) > this.shareBytes;
  }

  /** The unrouted records count too, because all of them may belong to this partition. */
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

  /** Holds new records back until the next `update`. */
  invalidate(): void {
    this.#isLayoutValid = false;
  }

  /** If the topic is another one, no batch may be outstanding. */
  update(layout: Layout, creditBytes: number): void {
    const previous = this.#layout;
    // A broker that is behind can miss added partitions, and keys must not move back.
    const isOutdated = previous?.topicId === layout.topicId && layout.partitionCount < previous.partitionCount;
    this.#layout = isOutdated ? previous : layout;
    this.#isLayoutValid = true;
    // Two batches fit the credit, so that one partition cannot hold all of it.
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

  /** Applies the topic's limit without a layout. No unrouted batch may be outstanding or stored. */
  limitUnrouted(batchBytesMax: number): void {
    if (batchBytesMax >= this.#batchBytesMax) return;
    this.#batchBytesMax = batchBytesMax;
    this.#route(this.unrouted.takeAll());
  }

  expire(error: HeadwaterError, retryAt: number): void {
    for (const sender of [...this.active, this.unrouted]) sender.expire(error, retryAt);
  }

  /** No batch may be outstanding. */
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

  /** Skips the full partitions. If all are full, it takes the one that holds the least. */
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
