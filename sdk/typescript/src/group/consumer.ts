import type { Writable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Connection } from "../connection.js";
import { closed, extend, hasReason, integer, invalidOption, messageOf, unavailable } from "../errors.js";
import { interruptible } from "../generator.js";
import { checkHandler, runHandler } from "../handler.js";
import { type ConsumerRecord, ReceivedRecord, type Start, toPosition, type TopicPartition } from "../records.js";
import { Committer, notAssigned } from "./committer.js";
import { Feed } from "./feed.js";
import { Member } from "./member.js";
import { type GroupOptions, type GroupSettings, toSettings } from "./options.js";
import type { Partition } from "./partition.js";
import { Rebalancer } from "./rebalancer.js";
import { isCalledByStream, pipe } from "./streams.js";

const WAIT_MS = 5000;
const LEAVE_BUDGET_MS = 10_000;
/**
 * If the last commit fails with one of these reasons, another member will read the records again, or their topic was
 * deleted. `close` only logs such a failure.
 */
const REASSIGNED_REASONS = ["NOT_ASSIGNED", "STALE_ASSIGNMENT", "TOPIC_NOT_FOUND"];

/** Identifies a partition. Pass a record, an entry of `assignment`, or an object with a topic name and a partition. */
export interface PartitionRef {
  topic: string;
  partition: number;
}

/** A member of a consumer group. Delivery is at least once. */
export class GroupConsumer implements AsyncIterable<ConsumerRecord[]>, AsyncDisposable {
  readonly #connection: Connection;
  readonly #options: GroupOptions;
  readonly #settings: GroupSettings;
  readonly #member: Member;
  readonly #committer: Committer;
  readonly #rebalancer: Rebalancer;
  readonly #feed: Feed;
  readonly #onClose: () => void;
  readonly #stop = new AbortController();
  /** A call of `poll` or `each`, or an iterator's request, is in progress. */
  #isReading = false;
  /** The last batch that the application received. It counts as unfinished until the application asks for more. */
  #unfinishedBatch: readonly ConsumerRecord[] = [];
  /** The record that the handler of `each` is processing. */
  #unfinishedRecord: ConsumerRecord | undefined;
  /** True during the synchronous part of a handler or a hook (`onAssign`, `onRevoke`), up to its first `await`. */
  #isInCallback = false;
  /** True from the start of a handler or a hook until its promise has settled. */
  #isCallbackRunning = false;
  #isHookRunning = false;
  #closing: Promise<void> | undefined;
  /** Each partition's position when `close` ran, before `close` moved it back to the first unfinished record. */
  #finalPositions: Map<Partition, bigint> | undefined;

  constructor(connection: Connection, group: string, topics: string[], options: GroupOptions, onClose: () => void) {
    const { onAssign, onRevoke, signal } = options;
    for (const hook of [onAssign, onRevoke]) if (hook !== undefined) checkHandler(hook);
    const settings = toSettings(connection, group, topics, options);
    const member = new Member(connection, settings);
    const hooks = { onAssign, onRevoke, call: (action: () => unknown) => this.#callHook(action) };
    this.#connection = connection;
    this.#options = options;
    this.#settings = settings;
    this.#member = member;
    this.#committer = new Committer(connection, member, settings.open.group);
    this.#rebalancer = new Rebalancer(connection, settings, member, this.#committer, hooks);
    this.#feed = new Feed(settings, member, this.#committer, this.#rebalancer, this.#stop.signal);
    this.#feed.autoCommit = options.autoCommit ?? true;

    const stop = () => this.#stop.abort();
    this.#stop.signal.addEventListener("abort", () => member.notify());
    if (signal?.aborted) stop();
    signal?.addEventListener("abort", stop);
    this.#onClose = () => {
      signal?.removeEventListener("abort", stop);
      onClose();
    };
  }

  /** The member's partitions. The list changes only while the application asks for records. */
  get assignment(): TopicPartition[] {
    const partitions = this.#announced().map((partition) => partition.describe());
    return partitions.sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition);
  }

  /**
   * Runs the handler for one record at a time, until the consumer is stopped or the handler throws. Then it closes the
   * consumer. If the handler returns a promise, `each` awaits it. It commits exactly the records for which the handler
   * has returned.
   */
  async each(handler: (record: ConsumerRecord) => unknown): Promise<void> {
    checkHandler(handler);
    if (this.#closing) throw closed("consumer");
    this.#beginRead();
    try {
      await this.#handleRecords(handler);
    } catch (error) {
      await this.#closeAfterFailure();
      throw error;
    } finally {
      this.#isReading = false;
    }
    await this.close();
  }

  /**
   * Like `each`, but writes each record to a stream, and commits it once the stream has processed it.
   * `toChunk` converts a record for a sink that is not in object mode. The sink is ended when the consumer stops.
   */
  pipeTo(sink: Writable, toChunk: (record: ConsumerRecord) => unknown = (record) => record): Promise<void> {
    return pipe(this, sink, toChunk);
  }

  /**
   * Yields non-empty batches, and closes the consumer when the loop ends. Requesting a batch commits the previous one.
   * After a `break`, a `return` or an exception, the current batch is not committed, unless the body has committed it.
   */
  [Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord[], void> {
    return interruptible(this.#batches(), () => {
      if (this.#isReading) this.#stop.abort();
    });
  }

  /**
   * Commits the previous batch, even if the application threw while processing it, and returns the next batch. The
   * result is empty if no record arrives in time, or if the consumer is closed meanwhile. Joining the group and retries
   * can make the call exceed the timeout.
   */
  async poll(timeoutMs = WAIT_MS): Promise<ConsumerRecord[]> {
    if (this.#stop.signal.aborted) throw closed("consumer");
    return this.#nextBatch(integer("timeoutMs", timeoutMs, 0));
  }

  /**
   * Commits `record` and all earlier records of its partition. Without an argument, it commits all delivered records.
   * Resolves once the broker has stored the offsets. Rejects with `NOT_ASSIGNED` if the member has lost a partition,
   * and with `CLOSED` if the consumer was closed before the records were committed.
   */
  async commit(...records: [] | [record: ConsumerRecord]): Promise<void> {
    const member = this.#member;
    if (records.length === 0 && !this.#isHookRunning) this.#checkNothingDropped();
    const partitions = records.length === 0 ? this.#feed.markDelivered() : [this.#markRecord(records[0])];
    if (records.length === 0 && !this.#closing) this.#unfinishedBatch = [];
    member.session.checkExpiry(performance.now());
    member.awaitedCommitCount++;
    try {
      await this.#committer.commit(partitions);
    } finally {
      member.awaitedCommitCount--;
      if (member.busySince !== undefined) member.busySince = performance.now();
    }
  }

  /** Stops delivering records of the given partitions, by default of all partitions. The partitions stay assigned. */
  pause(partitions: readonly PartitionRef[] = this.assignment): void {
    for (const partition of partitions.map((it) => this.#owned(it))) {
      partition.isPaused = true;
      partition.dropPrefetched();
    }
    this.#member.fetcher.sendPauses();
  }

  /** Continues paused partitions, by default all, after the last delivered record. */
  resume(partitions: readonly PartitionRef[] = this.assignment): void {
    for (const partition of partitions.map((it) => this.#owned(it))) {
      if (partition.isPaused) this.#member.fetcher.refetch(partition);
      partition.isPaused = false;
    }
    this.#member.fetcher.sendPauses();
  }

  /** Moves the position in a partition, and resolves with the new offset. The next automatic commit stores it. */
  async seek(target: PartitionRef, to: Start | bigint): Promise<bigint> {
    if ((to as unknown) === undefined)
      throw invalidOption('seek needs "earliest", "latest", a Date or a bigint offset');
    const position = toPosition(to);
    const partition = this.#owned(target);
    partition.lookupCount++;
    try {
      const offset = await this.#member.fetcher.lookUp(partition, position, this.#stop.signal);
      // If the member lost the partition during the lookup, the partition restarts at its `processed` offset. That
      // would silently undo the seek, so the seek fails.
      const wasLost = partition.ownership === "lost" || partition.wasInterrupted;
      if (wasLost || this.#member.find(partition) !== partition) throw notAssigned(partition);
      partition.moveTo(offset);
      this.#member.fetcher.refetch(partition);
      return offset;
    } finally {
      partition.lookupCount--;
      this.#member.notify();
    }
  }

  /** Declares all delivered records finished, commits them, and leaves the group. */
  async commitAndClose(): Promise<void> {
    this.#checkNothingDropped();
    if (!this.#closing) this.#feed.markDelivered();
    this.#unfinishedBatch = [];
    await this.close();
  }

  /**
   * Interrupts a waiting `poll`, waits for the running handler of `each`, and leaves the group. An unfinished batch is
   * delivered again.
   *
   * A handler should not await `close` after an earlier `await`: the handler and `close` then wait for each other until
   * the processing timeout.
   */
  close(): Promise<void> {
    this.#stop.abort();
    return (this.#closing ??= this.#leave(this.#isInCallback).finally(this.#onClose));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async *#batches(): AsyncGenerator<ConsumerRecord[], void> {
    if (this.#closing) throw closed("consumer");
    const isReadAhead = this.#feed.autoCommit && isCalledByStream();
    // A Node stream buffers records before its sink processes them. Automatic commits would cover those records, and a
    // crash would skip them. So automatic commits stay on only if the application has set `autoCommit: true`.
    if (isReadAhead) this.#feed.autoCommit = this.#options.autoCommit ?? false;
    if (isReadAhead) this.#warnOfReadAhead();
    let hasFailed = false;
    try {
      for (let batch; (batch = await this.#nextBatch(Infinity)).length > 0;) {
        // With automatic commits turned off, the group's offsets never advance. This warning is the only sign of that,
        // so it repeats while records arrive.
        if (isReadAhead && !this.#feed.autoCommit) this.#warnOfReadAhead();
        yield batch;
      }
    } catch (error) {
      hasFailed = true;
      throw error;
    } finally {
      await (hasFailed ? this.#closeAfterFailure() : this.close());
    }
  }

  #warnOfReadAhead(): void {
    const { autoCommit } = this.#feed;
    const effect = autoCommit
      ? "can commit unprocessed records"
      : "commits nothing and repeats its records at each start";
    const problem = `group ${this.#settings.open.group} ${effect}, because a stream reads ahead of its sink`;
    this.#connection.warn(
      problem,
      `${problem}; use consumer.pipeTo(sink), or set autoCommit to false and call consumer.commit(record) in the sink` +
        (autoCommit ? "" : ", or set autoCommit to true if a failure may skip the buffered records"),
    );
  }

  #beginRead(): void {
    if (this.#isReading) throw invalidOption("the consumer is already polling; await one batch at a time");
    this.#isReading = true;
    this.#unfinishedBatch = [];
    this.#feed.finishBatch();
  }

  async #nextBatch(timeoutMs: number): Promise<ConsumerRecord[]> {
    if (this.#closing) return [];
    this.#beginRead();
    try {
      const batch = await this.#feed.nextBatch(timeoutMs);
      // Keeps a copy, because the application may modify the array that it receives.
      this.#unfinishedBatch = batch.slice();
      return batch;
    } finally {
      this.#isReading = false;
    }
  }

  async #handleRecords(handler: (record: ConsumerRecord) => unknown): Promise<void> {
    const { tracing } = this.#connection;
    const feed = this.#feed;
    for (let record; (record = feed.takeRecord() ?? (await feed.nextRecord()));) {
      const current = record;
      this.#unfinishedRecord = current;
      try {
        const result = this.#call(() => runHandler(handler, current, current, tracing));
        if (result !== undefined) await (result as unknown);
        feed.finishRecord();
      } catch (error) {
        feed.takeBack([current]);
        throw error;
      } finally {
        this.#unfinishedRecord = undefined;
        this.#endCallback();
      }
    }
  }

  async #callHook(action: () => unknown): Promise<void> {
    const { busySince } = this.#member;
    this.#member.busySince = performance.now();
    this.#isHookRunning = true;
    try {
      await this.#call(action);
    } finally {
      this.#isHookRunning = false;
      this.#member.busySince = busySince;
      this.#endCallback();
    }
  }

  #call(action: () => unknown): unknown {
    this.#isCallbackRunning = true;
    this.#isInCallback = true;
    try {
      return action();
    } finally {
      this.#isInCallback = false;
    }
  }

  #endCallback(): void {
    this.#isCallbackRunning = false;
    if (this.#closing) this.#member.notify();
  }

  #checkNothingDropped(): void {
    for (const [{ processed }, position] of this.#finalPositions ?? []) {
      if (processed < position) throw extend(closed("consumer"), "its uncommitted records are delivered again");
    }
  }

  #announced(): Partition[] {
    return [...this.#member.partitions.values()].filter(({ isAnnounced }) => isAnnounced);
  }

  #owned(target: PartitionRef): Partition {
    const isNamed = (it: Partition) => it.topicName === target.topic && it.partition === target.partition;
    const partition = this.#member.find(target) ?? this.#announced().find(isNamed);
    if (!partition) throw notAssigned(target);
    return partition;
  }

  #markRecord(record: ConsumerRecord): Partition {
    if (typeof (record as ConsumerRecord | undefined)?.offset !== "bigint") {
      throw invalidOption("commit takes one consumed record, or no argument for all delivered records");
    }
    const partition = this.#owned(record);
    // The topic has been deleted and created again since the record was read.
    if ((ReceivedRecord.topicIdOf(record) ?? partition.topicId) !== partition.topicId) throw notAssigned(record);
    // The partition has been with another member since the record was read.
    if (!partition.hasDelivered(record.offset)) throw notAssigned(record);
    partition.markProcessed(record.offset + 1n);
    return partition;
  }

  /**
   * Closes the consumer after an error. A failure of `close` is only logged, so that it does not hide that error.
   */
  async #closeAfterFailure(): Promise<void> {
    await this.close().catch((error: unknown) => {
      this.#connection.warn("leave", `leaving group ${this.#settings.open.group} failed: ${messageOf(error)}`);
    });
  }

  async #leave(isFromCallback: boolean): Promise<void> {
    const member = this.#member;
    const isBusy = () => this.#isCallbackRunning && !isFromCallback;
    while (isBusy() && member.session.isRunning && !member.hasTimedOut) await member.changed();
    // If a handler has called `close`, it may be about to return. One turn of the event loop lets its record count as
    // processed.
    if (isFromCallback) await nextTurn();
    const partitions = [...member.partitions.values(), ...member.lost];
    this.#finalPositions = new Map(partitions.map((partition) => [partition, partition.position]));
    this.#feed.takeBack(this.#unfinishedRecord ? [this.#unfinishedRecord] : this.#unfinishedBatch);
    try {
      if (!isBusy()) await this.#rebalancer.revokeAll();
    } finally {
      await this.#commitAndLeave();
    }
  }

  async #commitAndLeave(): Promise<void> {
    const member = this.#member;
    const { session } = member;
    const endsAt = performance.now() + Math.min(LEAVE_BUDGET_MS, this.#connection.retryTimeoutMs + WAIT_MS);
    const waitUntil = async (isDone: () => boolean) => {
      while (!isDone() && performance.now() < endsAt) await member.changed(endsAt - performance.now());
    };
    const timer = setTimeout(() => {
      this.#committer.close(unavailable("the broker has not confirmed the last commit; its records may be repeated"));
      session.stop();
    }, endsAt - performance.now());
    member.busySince = undefined;
    try {
      await this.#committer.commit([...member.partitions.values()]);
    } catch (error) {
      if (!hasReason(error, ...REASSIGNED_REASONS)) throw error;
      this.#connection.log(`group ${this.#settings.open.group}: the last commit failed: ${messageOf(error)}`);
    } finally {
      this.#committer.close(closed("consumer"));
      // If the broker does not receive the member's leave, no other member gets the partitions until the session times
      // out. So wait for a stream, send the leave, and wait for its confirmation.
      await waitUntil(() => session.isJoined || !session.isRunning);
      session.leave();
      await waitUntil(() => !session.isRunning);
      clearTimeout(timer);
      session.stop();
      member.fetcher.reset();
    }
  }
}
