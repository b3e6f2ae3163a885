import type { Connection } from "./connection.js";
import { fromEntry, integer } from "./errors.js";
import { ConsumerServiceService, FetchRequest, type FetchResponse } from "./gen/headwater/v1/consumer_service.js";
import { ListOffsetsRequest, type Topic, TopicServiceService } from "./gen/headwater/v1/topic_service.js";
import { Isolation, type Position } from "./gen/headwater/v1/types.js";
import { interruptible } from "./generator.js";
import { type ConsumerRecord, fromWire, type Start, toPosition } from "./records.js";

const WAIT_MS = 5000;
const TOPIC_REFRESH_MS = 5000;

export interface ReadOptions {
  /** A bigint is an offset, and applies to every partition that is read. Default: `"earliest"`. */
  start?: Start | bigint;
  /** Default: all partitions. */
  partition?: number;
  /** Waits for new records and new partitions, instead of ending at the current end. */
  follow?: boolean;
  /** The approximate size limit of a batch. Default: 1 MiB. */
  maxBytes?: number;
  /** Default: `Isolation.COMMITTED`. */
  isolation?: Isolation;
  /** Aborting it ends the iteration, even while the reader waits for records. */
  signal?: AbortSignal;
}

/** Reads a topic without a group. */
export class Reader {
  readonly #connection: Connection;
  readonly #name: string;
  readonly #givenName: string;
  readonly #options: ReadOptions;
  readonly #stop = new AbortController();
  /**
   * The partitions that have not been read to their end. The partition that has waited longest for records is first.
   */
  readonly #partitions = new Map<number, { position: Position; end?: bigint }>();

  constructor(connection: Connection, topic: string, options: ReadOptions) {
    this.#connection = connection;
    this.#name = connection.qualify(topic);
    this.#givenName = topic;
    this.#options = options;
    integer("partition", options.partition, 0);
    integer("maxBytes", options.maxBytes, 1);
  }

  batches(): AsyncGenerator<ConsumerRecord[], void> {
    return interruptible(this.#read(), () => this.#stop.abort());
  }

  async *#read(): AsyncGenerator<ConsumerRecord[], void> {
    const { follow, partition, signal } = this.#options;
    const stop = () => this.#stop.abort();
    if (signal?.aborted) stop();
    signal?.addEventListener("abort", stop);
    try {
      const topic = await this.#getTopic();
      await this.#resolveStart(partition === undefined ? [...Array(topic.partitions).keys()] : [partition]);
      let refreshedAt = performance.now();
      while (this.#partitions.size > 0) {
        const batch = this.#advance(await this.#fetch(topic.topicId));
        if (batch.length > 0) yield batch;
        if (follow && partition === undefined && performance.now() - refreshedAt >= TOPIC_REFRESH_MS) {
          const { partitions } = await this.#getTopic();
          while (this.#partitions.size < partitions) {
            this.#partitions.set(this.#partitions.size, { position: toPosition("earliest") });
          }
          refreshedAt = performance.now();
        }
      }
    } catch (error) {
      if (error !== this.#stop.signal.reason) throw error;
    } finally {
      signal?.removeEventListener("abort", stop);
    }
  }

  async #getTopic(): Promise<Topic> {
    const { signal } = this.#stop;
    const { topic } = await this.#connection.call(TopicServiceService.getTopic, { name: this.#name }, { signal });
    return topic as Topic;
  }

  async #resolveStart(indexes: number[]): Promise<void> {
    const { start, follow, isolation } = this.#options;
    const { signal } = this.#stop;
    const partitions = indexes.map((partition) => ({ partition, position: toPosition(start) }));
    const request = ListOffsetsRequest.create({ topic: this.#name, partitions, isolation });
    const { offsets, stableEnds } = await this.#connection.call(TopicServiceService.listOffsets, request, {
      signal,
      validate(response) {
        for (const { error } of response.offsets) if (error) throw fromEntry(error);
      },
    });
    offsets.forEach(({ partition, offset, highWatermark }, index) => {
      const end = isolation === Isolation.UNCOMMITTED ? highWatermark : (stableEnds[index] ?? highWatermark);
      if (follow) this.#partitions.set(partition, { position: { offset } });
      else if (offset < end) this.#partitions.set(partition, { position: { offset }, end });
    });
  }

  #fetch(topicId: string): Promise<FetchResponse> {
    const { maxBytes, isolation } = this.#options;
    const { signal } = this.#stop;
    const topic = this.#name;
    const partitions = [...this.#partitions].map(([partition, { position }]) => ({
      topic,
      topicId,
      partition,
      position,
    }));
    void this.#connection.seekRack();
    const request = FetchRequest.create({ partitions, maxWaitMs: WAIT_MS, minBytes: 1, maxBytes, isolation });
    return this.#connection.call(ConsumerServiceService.fetch, request, {
      signal,
      waitMs: WAIT_MS,
      validate({ partitions }) {
        const errors = partitions.flatMap(({ error }) => error ?? []);
        // A retriable error of one partition fails the attempt, and so causes a backoff, only if no partition has
        // records.
        const hasRecords = partitions.some(({ records }) => records.length > 0);
        const failure = errors.find(({ retriable }) => !retriable) ?? (hasRecords ? undefined : errors[0]);
        if (failure) throw fromEntry(failure);
      },
    });
  }

  #advance({ partitions }: FetchResponse): ConsumerRecord[] {
    return partitions.flatMap((data) => {
      if (data.error) {
        this.#connection.warn("retry", `retrying partition ${data.partition} of ${this.#name}: ${data.error.message}`);
        return [];
      }
      const end = this.#partitions.get(data.partition)?.end;
      const isComplete = end !== undefined && data.nextOffset >= end;
      // The broker fills a response in request order, so a partition with records moves to the back.
      if (isComplete || data.records.length > 0) this.#partitions.delete(data.partition);
      const records = fromWire(data, this.#givenName);
      if (isComplete) return records.filter(({ offset }) => offset < end);
      this.#partitions.set(data.partition, { position: { offset: data.nextOffset }, end });
      return records;
    });
  }
}
