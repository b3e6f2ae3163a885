// Sends records for a user who is denied `describe`. Such a client cannot look up the topic's partitions, so the broker
// chooses the partition of each record.
import type { Connection } from "../connection.js";
import { hasReason, HeadwaterError, isTransient } from "../errors.js";
import {
  ProduceRecordsRequest,
  type ProduceRecordsResponse,
  ProducerServiceService,
} from "../gen/headwater/v1/producer_service.js";
import type { Record as WireRecord } from "../gen/headwater/v1/types.js";
import type { Accumulator } from "./accumulator.js";
import type { Batch } from "./batch.js";
import type { Target } from "./layout.js";
import type { Listener } from "./link.js";

/**
 * Sends one `ProduceRecords` call at a time. Each response has a cursor, an opaque token for the next request. If a
 * request is repeated with the same cursor, the broker stores its records only once.
 */
export class CursorSender {
  readonly #connection: Connection;
  readonly #target: Target;
  readonly #accumulator: Accumulator;
  readonly #listener: Omit<Listener, "onRejection">;
  #cursor: Buffer | undefined;
  /** The batch that was sent with `#cursor`. No other batch may be sent with the same cursor. */
  #cursorBatch: Batch | undefined;
  #call: AbortController | undefined;

  constructor(
    connection: Connection,
    target: Target,
    accumulator: Accumulator,
    listener: Omit<Listener, "onRejection">,
  ) {
    this.#connection = connection;
    this.#target = target;
    this.#accumulator = accumulator;
    this.#listener = listener;
  }

  /** Sends the next batch if possible. Returns the time at which to call again, or `Infinity` to wait for an event. */
  send(now: number): number {
    const sender = this.#accumulator.unrouted;
    const batch = sender.peek();
    if (this.#call || !batch) return Infinity;
    if (sender.retryAt > now) return sender.retryAt;
    if (this.#cursorBatch && !(this.#cursorBatch === batch && batch.mayBeStored)) {
      this.#cursor = undefined;
      this.#cursorBatch = undefined;
    }
    void this.#attempt(batch);
    return Infinity;
  }

  /** Cancels the call in flight. Its batch stays in the accumulator, marked as possibly stored. */
  close(): void {
    if (!this.#call) return;
    this.#call.abort();
    if (this.#cursorBatch) this.#accumulator.unrouted.onDisconnect([this.#cursorBatch]);
  }

  async #attempt(batch: Batch): Promise<void> {
    const { signal } = (this.#call = new AbortController());
    try {
      await (this.#cursor ? this.#store(batch, signal) : this.#open(signal));
      this.#call = undefined;
    } catch (error) {
      this.#call = undefined;
      if (!signal.aborted) this.#onError(error);
    }
    this.#listener.onProgress();
  }

  async #open(signal: AbortSignal): Promise<void> {
    const { cursor, batchBytesMax, nearestAddress } = await this.#produce([], signal);
    this.#cursor = cursor;
    this.#accumulator.limitUnrouted(Number(batchBytesMax));
    if (nearestAddress === "") return;
    void this.#connection.prefer(nearestAddress, ProduceRecordsRequest.create({ ...this.#target, cursor }));
  }

  async #store(batch: Batch, signal: AbortSignal): Promise<void> {
    const sender = this.#accumulator.unrouted;
    this.#cursorBatch = batch;
    batch.isOpen = false;
    sender.number(batch);
    sender.onSent(batch, 0);
    const { cursor, records } = await this.#produce(batch.plainRecords(), signal);
    this.#cursor = cursor;
    this.#cursorBatch = undefined;
    sender.onLocated(batch, records);
    this.#listener.onStored();
  }

  async #produce(records: WireRecord[], signal: AbortSignal): Promise<ProduceRecordsResponse> {
    const request = { ...ProduceRecordsRequest.create({ ...this.#target, cursor: this.#cursor }), records };
    const options = { signal, retries: false };
    const response = await this.#connection.call(ProducerServiceService.produceRecords, request, options);
    signal.throwIfAborted();
    return response;
  }

  #onError(error: unknown): void {
    const sender = this.#accumulator.unrouted;
    const batch = this.#cursorBatch;
    if (!batch || !(error instanceof HeadwaterError) || isTransient(error)) {
      if (batch) sender.onDisconnect([batch]);
      this.#listener.onFailure(error);
      return;
    }
    batch.mayBeStored ||= "stored_partitions" in error.metadata || hasReason(error, "INTERNAL");
    // The topic was deleted and created again, and the batch is not stored. Keep the batch: `send` gets a cursor for
    // the new topic, and sends the batch again.
    if (hasReason(error, "TOPIC_REPLACED") && !batch.mayBeStored) sender.onDisconnect([]);
    else sender.onRejected(batch, error);
  }
}
