import { randomUUID } from "node:crypto";
import type { Connection } from "./connection.js";
import { closed, integer, invalidOption, messageOf } from "./errors.js";
import { ConsumerServiceService, PollRequest } from "./gen/headwater/v1/consumer_service.js";
import type { Isolation } from "./gen/headwater/v1/types.js";
import { type ConsumerRecord, fromWire, type Start, toPosition } from "./records.js";

const WAIT_MS = 5000;
const LEAVE_BUDGET_MS = 10_000;

export interface GroupOptions {
  /** The position in partitions without a committed offset. Default: `"earliest"`. */
  start?: Start;
  /** The most records in a batch. Default: 500. */
  maxRecords?: number;
  /** The approximate size limit of a batch. Default: 1 MiB. */
  maxBytes?: number;
  /** The time for processing a batch, after which the member loses its partitions. Default: 60,000. */
  processingTimeoutMs?: number;
  /** Default: `Isolation.COMMITTED`. */
  isolation?: Isolation;
  /** Unique among the running members. Default: a random UUID. */
  memberId?: string;
  /** Ends an iteration gracefully: its body finishes the current batch, which is then committed. */
  signal?: AbortSignal;
}

/** A member of a consumer group. Requesting a batch commits the previous one, so delivery is at least once. */
export class GroupConsumer implements AsyncIterable<ConsumerRecord[]>, AsyncDisposable {
  readonly #connection: Connection;
  readonly #request: PollRequest;
  readonly #onClose: () => void;
  readonly #stop = new AbortController();
  /** The cursor after the last batch that the caller has finished. */
  #finished: Buffer = Buffer.alloc(0);
  /** The cursor after the last batch that the caller has received. */
  #received = this.#finished;
  #mayBeMember = false;
  #isPolling = false;
  #closing: Promise<void> | undefined;

  constructor(connection: Connection, group: string, topics: string[], options: GroupOptions, onClose: () => void) {
    const slash = group.indexOf("/");
    this.#connection = connection;
    this.#request = PollRequest.create({
      namespace: slash < 0 ? connection.namespace : group.slice(0, slash),
      group: group.slice(slash + 1),
      topics: topics.map((topic) => connection.qualify(topic)),
      start: toPosition(options.start),
      maxRecords: integer("maxRecords", options.maxRecords, 1),
      maxBytes: integer("maxBytes", options.maxBytes, 1),
      processingTimeoutMs: integer("processingTimeoutMs", options.processingTimeoutMs, 1),
      isolation: options.isolation,
      memberId: options.memberId ?? randomUUID(),
      clientId: "headwater-typescript",
    });
    const stop = () => this.#stop.abort();
    if (options.signal?.aborted) stop();
    options.signal?.addEventListener("abort", stop);
    this.#onClose = () => {
      options.signal?.removeEventListener("abort", stop);
      onClose();
    };
  }

  /**
   * Yields non-empty batches, and closes the consumer when the loop ends. After a `break`, a `return` or an exception,
   * the current batch is not committed, unless the body has called `commitAndClose`.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord[], void> {
    if (this.#closing) throw closed("consumer");
    let hasFailed = false;
    try {
      for (let batch; (batch = await this.#nextBatch(Infinity)).length > 0;) yield batch;
    } catch (error) {
      hasFailed = true;
      throw error;
    } finally {
      await this.close().catch((error: unknown) => {
        if (!hasFailed) throw error;
        this.#connection.warn("leave", `leaving group ${this.#request.group} failed: ${messageOf(error)}`);
      });
    }
  }

  /**
   * Commits the previous batch and returns the next. It is empty if no record arrives in time, or if the consumer is
   * closed meanwhile. Retries can exceed the timeout.
   */
  async poll(timeoutMs = WAIT_MS): Promise<ConsumerRecord[]> {
    if (this.#stop.signal.aborted) throw closed("consumer");
    return this.#nextBatch(integer("timeoutMs", timeoutMs, 0));
  }

  /** Declares the last received batch finished, commits it, and leaves the group. */
  async commitAndClose(): Promise<void> {
    if (this.#closing && this.#finished !== this.#received) throw closed("consumer");
    this.#finished = this.#received;
    await this.close();
  }

  /** Interrupts a waiting poll and leaves the group. An unfinished batch is delivered again. */
  close(): Promise<void> {
    this.#stop.abort();
    return (this.#closing ??= this.#leave().finally(this.#onClose));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #nextBatch(timeoutMs: number): Promise<ConsumerRecord[]> {
    if (this.#closing) return [];
    if (this.#isPolling) throw invalidOption("the consumer is already polling; await one batch at a time");
    this.#finished = this.#received;
    const { signal } = this.#stop;
    const endsAt = performance.now() + timeoutMs;
    this.#isPolling = true;
    try {
      do {
        signal.throwIfAborted();
        this.#mayBeMember = true;
        const waitMs = Math.max(0, Math.min(WAIT_MS, Math.ceil(endsAt - performance.now())));
        const request = { ...this.#request, cursor: this.#finished, maxWaitMs: waitMs };
        const response = await this.#connection.call(ConsumerServiceService.poll, request, { signal, waitMs });
        signal.throwIfAborted();
        for (const { reason, message } of response.warnings) {
          this.#connection.warn(reason, `group ${request.group}: ${message} (${reason})`);
        }
        const batch = response.partitions.flatMap(fromWire);
        this.#received = response.cursor;
        if (batch.length > 0) return batch;
        this.#finished = response.cursor;
      } while (performance.now() < endsAt);
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.#isPolling = false;
    }
    return [];
  }

  async #leave(): Promise<void> {
    if (!this.#mayBeMember) return;
    const request = { ...this.#request, cursor: this.#finished, leave: true };
    await this.#connection.call(ConsumerServiceService.poll, request, { budgetMs: LEAVE_BUDGET_MS });
  }
}
