import { status } from "@grpc/grpc-js";
import type { Acknowledger } from "./acknowledger.js";
import type { Connection } from "./connection.js";
import { HeadwaterError, integer, LockLostError, messageOf } from "./errors.js";
import { DeliveryOutcome, type Delivery as WireDelivery } from "./gen/headwater/v1/queue_service.js";
import { Record as WireRecord } from "./gen/headwater/v1/types.js";
import { type ConsumerRecord, recordFromWire } from "./records.js";

const DELAY_MAX_MS = 24 * 60 * 60 * 1000;
/** The broker keeps only this many bytes of the `reason` of a release or a rejection. */
const REASON_LENGTH_MAX = 256;

export interface ReleaseOptions {
  /** The time until the next delivery, at most 24 hours. Default: the queue's backoff. */
  delayMs?: number;
  /** If the record has reached the delivery limit, it becomes a dead letter with this text as its message. */
  reason?: string;
}

/**
 * A queue record that is locked for this worker. Give it one outcome: `accept`, `release` or `reject`. The returned
 * promise resolves once the outcome is replicated, or rejects with a `LockLostError` if the lock has ended.
 */
export interface Delivery {
  readonly record: ConsumerRecord;
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
  /** Aborted with a `LockLostError` if the lock ends before the delivery has an outcome. */
  readonly signal: AbortSignal;
  /**
   * Marks the record as done. Returning from the handler does the same, so call this only to await the confirmation.
   */
  accept(): Promise<void>;
  /** Fails this delivery, which counts towards the delivery limit. */
  release(options?: ReleaseOptions): Promise<void>;
  /** Makes the record a dead letter, without further deliveries. */
  reject(reason: string): Promise<void>;
}

/** The parts of a worker that its deliveries share. */
export interface Holder {
  connection: Connection;
  outcomes: Acknowledger;
  /** Renewals of locks have their own `Acknowledger`, so that they do not wait behind `outcomes`. */
  renewals: Acknowledger;
  maxProcessingTimeMs: number;
}

/** A `Delivery` that keeps renewing its lock until the record is accepted, released or rejected. */
export class HeldDelivery implements Delivery {
  readonly record: ConsumerRecord;
  readonly deliveryCount: number;
  /** Resolves once the lock is lost, or an outcome is confirmed or has failed. */
  readonly unlocked: Promise<void>;
  readonly #holder: Holder;
  readonly #receipt: Buffer;
  readonly #startedAt = performance.now();
  readonly #lost = new AbortController();
  #timers: NodeJS.Timeout[] = [];
  #confirmation: Promise<void> | undefined;
  #onUnlocked = () => {};

  constructor(holder: Holder, message: WireDelivery, topicName: string, lockDurationMs: number) {
    const record = message.record ?? WireRecord.create();
    this.record = recordFromWire({ topic: message.topic, topicName, partition: record.partition }, record);
    this.deliveryCount = message.deliveryCount;
    this.#holder = holder;
    this.#receipt = message.receipt;
    this.unlocked = new Promise((resolve) => (this.#onUnlocked = resolve));
    this.#startTimers(lockDurationMs);
  }

  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  accept(): Promise<void> {
    return this.#acknowledge(DeliveryOutcome.ACCEPT);
  }

  release({ delayMs, reason }: ReleaseOptions = {}): Promise<void> {
    return this.#acknowledge(DeliveryOutcome.RELEASE, reason, integer("delayMs", delayMs, 0, DELAY_MAX_MS));
  }

  reject(reason: string): Promise<void> {
    return this.#acknowledge(DeliveryOutcome.REJECT, reason);
  }

  /** Sends `outcome`, unless the delivery has one already. Returns the broker's confirmation of the first outcome. */
  end(outcome: DeliveryOutcome, reason = "", delayMs?: number): Promise<void> {
    if (this.#confirmation) return this.#confirmation;
    const entry = { receipt: this.#receipt, outcome, reason: messageOf(reason).slice(0, REASON_LENGTH_MAX), delayMs };
    this.#timers.forEach(clearTimeout);
    this.#confirmation = this.#holder.outcomes.send(entry).then(() => {});
    // The worker reports a failure, so the handler may ignore the promise.
    this.#confirmation.then(this.#onUnlocked, this.#onUnlocked);
    return this.#confirmation;
  }

  /**
   * A second outcome for one delivery is a bug in the handler. This method then throws synchronously, because a handler
   * might ignore a rejected promise.
   */
  #acknowledge(outcome: DeliveryOutcome, reason?: string, delayMs?: number): Promise<void> {
    if (!this.#confirmation) return this.end(outcome, reason, delayMs);
    throw new HeadwaterError("the delivery already has an outcome", { code: status.CANCELLED, reason: "CLOSED" });
  }

  #startTimers(lockDurationMs: number): void {
    this.#timers.forEach(clearTimeout);
    this.#timers = [
      setTimeout(() => void this.#renew(lockDurationMs), lockDurationMs / 3),
      setTimeout(() => this.#lose(new LockLostError("the delivery's lock has expired")), lockDurationMs),
    ];
  }

  #lose(error: LockLostError): void {
    this.#lost.abort(error);
    this.#onUnlocked();
  }

  #isHeld(): boolean {
    return !this.#confirmation && !this.signal.aborted;
  }

  async #renew(lockDurationMs: number): Promise<void> {
    const { connection, renewals, maxProcessingTimeMs } = this.#holder;
    if (performance.now() - this.#startedAt >= maxProcessingTimeMs) return;
    try {
      const renewedMs = await renewals.send({ receipt: this.#receipt, outcome: DeliveryOutcome.RENEW, reason: "" });
      if (this.#isHeld()) this.#startTimers(renewedMs);
    } catch (error) {
      if (!this.#isHeld()) return;
      if (error instanceof LockLostError) {
        this.#lose(error);
      } else {
        connection.warn("renew", `renewing a lock failed: ${messageOf(error)}`);
        this.#timers.push(setTimeout(() => void this.#renew(lockDurationMs), lockDurationMs / 3));
      }
    }
  }
}
