import { status } from "@grpc/grpc-js";
import { verifyBatches } from "../batch/reader.js";
import type { Connection } from "../connection.js";
import { fromEntry, HeadwaterError, messageOf } from "../errors.js";
import { type ConsumeSought, Encoding, type PartitionData } from "../gen/headwater/v1/consumer_service.js";
import { Bound, type Position } from "../gen/headwater/v1/types.js";
import type { ConsumerRecord } from "../records.js";
import { listOffsets } from "./lookups.js";
import type { GroupSettings } from "./options.js";
import { type Partition, UNKNOWN_OFFSET } from "./partition.js";
import type { Session } from "./session.js";

/** After an error with one of these codes, the fetcher retries the partition, and only logs a warning. */
const PASSING_CODES = [status.UNAVAILABLE, status.NOT_FOUND, status.RESOURCE_EXHAUSTED];
/**
 * A read fails with this reason if the topic was deleted and created again. The next assignment then replaces the
 * partition, so the application does not get the error.
 */
const OUTDATED_REASON = "NOT_ASSIGNED";
const PROBE_INTERVAL_MS = 1000;
/**
 * Credit is the number of bytes that the broker may still send. To save messages, the fetcher returns credit only once
 * it has collected `creditBytes / CREDIT_STEPS`.
 */
const CREDIT_STEPS = 8;

/**
 * Controls what the broker reads for a member: flow-control credit, seeks, pauses, and retries of unavailable
 * partitions.
 */
export class Fetcher {
  encoding: Encoding = Encoding.BATCHES;
  readonly #connection: Connection;
  readonly #settings: GroupSettings;
  readonly #session: Session;
  readonly #partitions: ReadonlyMap<string, Partition>;
  #unreturnedBytes = 0;
  #probeAt = 0;

  constructor(connection: Connection, settings: GroupSettings, session: Session, partitions: Map<string, Partition>) {
    this.#connection = connection;
    this.#settings = settings;
    this.#session = session;
    this.#partitions = partitions;
  }

  /** Drops the state of the previous stream. A new stream starts with full credit, at each partition's position. */
  reset(): void {
    for (const partition of this.#partitions.values()) {
      partition.dropPrefetched();
      partition.seekCount = 0;
      partition.needs = undefined;
      partition.error = undefined;
    }
    this.#unreturnedBytes = 0;
  }

  returnCredit(bytes: number): void {
    this.#unreturnedBytes += bytes;
    if (this.#unreturnedBytes * CREDIT_STEPS < this.#settings.open.creditBytes) return;
    this.#session.send({ credit: { bytes: BigInt(this.#unreturnedBytes) } });
    this.#unreturnedBytes = 0;
  }

  /**
   * Returns the partition's next prefetched record, if it has one. If a batch cannot be decoded, it reopens the stream,
   * and asks the broker for decoded records.
   */
  take(partition: Partition): ConsumerRecord | undefined {
    try {
      const record = partition.next();
      if (record) return record;
    } catch (error) {
      // Let the broker decode the batch. It supports every codec, and if the batch is damaged, its error says what to
      // do.
      this.#warn(partition, `has a batch that the broker must decode (${messageOf(error)}); reading plain records`);
      partition.dropPrefetched();
      this.encoding = Encoding.RECORDS;
      this.#session.reopen();
    }
    return undefined;
  }

  /** Reads the partition again from its position. */
  refetch(partition: Partition): void {
    partition.dropPrefetched();
    if (partition.position === UNKNOWN_OFFSET) partition.needs = "stream";
    if (!this.#session.isJoined || partition.ownership !== "owned" || partition.needs === "stream") return;
    partition.needs = undefined;
    partition.seekCount++;
    const { topic, position: offset } = partition;
    this.#session.send({ seek: { topic, partition: partition.partition, position: { offset } } });
  }

  sendPauses(): void {
    const paused = [...this.#partitions.values()].filter((it) => it.isPaused && it.ownership === "owned");
    const partitions = paused.map(({ topic, partition }) => ({ topic, partitions: [partition] }));
    this.#session.send({ pause: { partitions } });
  }

  onData(partition: Partition | undefined, data: PartitionData, creditBytes: number): void {
    const isWanted = partition?.ownership === "owned" && partition.seekCount === 0 && !partition.error;
    if (isWanted && data.error) this.#onError(partition, fromEntry(data.error), data.nextOffset);
    if (!isWanted || data.error || partition.isPaused) {
      this.returnCredit(creditBytes);
      return;
    }
    try {
      verifyBatches(data.batches);
    } catch (cause) {
      const message = `${partition.topic}, partition ${partition.partition}: ${messageOf(cause)}; seek to read on`;
      partition.error = new HeadwaterError(message, { code: status.DATA_LOSS, reason: "DATA_LOSS", cause });
      this.returnCredit(creditBytes);
      return;
    }
    if (partition.fetchOffset < data.logStartOffset) {
      this.warnOfMove(partition, partition.fetchOffset, data.logStartOffset);
    }
    partition.add(data, creditBytes);
  }

  onSought(partition: Partition | undefined, { nextOffset, error }: ConsumeSought): void {
    if (!partition) return;
    partition.seekCount = Math.max(0, partition.seekCount - 1);
    if (partition.seekCount > 0 || partition.ownership !== "owned") return;
    if (error) this.#onError(partition, fromEntry(error), partition.position);
    // If the confirmed offset is not `fetchOffset`, the seek is outdated: it was sent before the partition was revoked
    // and assigned again.
    else if (nextOffset !== partition.fetchOffset) this.refetch(partition);
    // If a paused partition has had a read error, a seek ends its pause on the broker. So send the pause again.
    else if (partition.isPaused) this.sendPauses();
  }

  /** Handles a partition that the broker has assigned, but cannot read on this stream. */
  onLeaderless(partition: Partition): void {
    partition.needs = "stream";
    this.#warn(partition, "has no leader; the other partitions continue (PARTITION_OFFLINE)");
  }

  onTick(): void {
    if (!this.#session.isJoined || performance.now() < this.#probeAt) return;
    const stopped = [...this.#partitions.values()].filter((it) => it.needs && it.ownership === "owned");
    this.#probeAt = Infinity;
    void this.#probe(stopped).finally(() => (this.#probeAt = performance.now() + PROBE_INTERVAL_MS));
  }

  warnOfMove(partition: Partition, from: bigint, to: bigint): void {
    this.#warn(partition, `has no offset ${from}; continuing at ${to} (OFFSET_OUT_OF_RANGE)`);
  }

  /** Resolves a position to an offset. */
  async lookUp({ topic, partition }: Partition, position: Position, signal: AbortSignal): Promise<bigint> {
    const { isolation } = this.#settings.open;
    const query = { topic, partitions: [{ partition, position }], isolation };
    const { offsets } = await listOffsets(this.#connection, query, {
      signal,
      validate(response) {
        for (const { error } of response.offsets) if (error) throw fromEntry(error);
      },
    });
    return (offsets[0] as { offset: bigint }).offset;
  }

  #onError(partition: Partition, error: HeadwaterError, offset: bigint): void {
    const isUnresolved = offset === 0n && partition.mayBeUnresolved;
    if (isUnresolved) partition.startAt(UNKNOWN_OFFSET);
    const { log_start_offset: start, high_watermark: end } = error.metadata;
    if (error.reason === "OFFSET_OUT_OF_RANGE" && start !== undefined && end !== undefined) {
      const notAbove = partition.position < BigInt(end) ? partition.position : BigInt(end);
      const nearest = notAbove < BigInt(start) ? BigInt(start) : notAbove;
      this.warnOfMove(partition, offset, nearest);
      partition.moveTo(nearest);
      this.refetch(partition);
    } else if (PASSING_CODES.includes(error.code) || error.reason === OUTDATED_REASON) {
      this.#warn(partition, `is unavailable: ${error.message} (${String(error.reason)})`);
      partition.needs = isUnresolved ? "stream" : "seek";
    } else {
      partition.error = error;
    }
  }

  /**
   * Asks for the offsets of the stopped partitions, and restarts each partition whose leader responds. It uses unary
   * calls, because a request on the stream could delay commits and the reads of other partitions.
   */
  async #probe(stopped: Partition[]): Promise<void> {
    for (const topic of new Set(stopped.map((it) => it.topic))) {
      const probed = stopped.filter((it) => it.topic === topic);
      const partitions = probed.map(({ partition }) => ({ partition, position: { bound: Bound.EARLIEST } }));
      const response = await listOffsets(this.#connection, { topic, partitions }, { retries: false }).catch(
        (error: unknown) => this.#connection.warn("probe", `${topic} is unavailable: ${messageOf(error)}`),
      );
      const recovered = probed.filter((it, index) => it.needs && response && !response.offsets[index]?.error);
      if (recovered.some((it) => it.needs === "stream")) {
        this.#session.reopen();
        return;
      }
      for (const partition of recovered) this.refetch(partition);
    }
  }

  #warn({ topic, partition }: Partition, problem: string): void {
    const subject = `group ${this.#settings.open.group}: ${topic}, partition ${partition}`;
    this.#connection.warn(subject, `${subject} ${problem}`);
  }
}
