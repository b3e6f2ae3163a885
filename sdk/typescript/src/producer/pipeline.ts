import { status } from "@grpc/grpc-js";
import { Backoff } from "../backoff.js";
import { type RecordContent, recordBytesMax } from "../batch/builder.js";
import type { Connection } from "../connection.js";
import { hasReason, HeadwaterError, isTransient, messageOf } from "../errors.js";
import { ProducerServiceService } from "../gen/headwater/v1/producer_service.js";
import type { Producer as Identity } from "../gen/headwater/v1/types.js";
import { Accumulator } from "./accumulator.js";
import { Admission } from "./admission.js";
import { CursorSender } from "./cursor-sender.js";
import { FailureLog } from "./failure-log.js";
import { type Layout, LayoutSource, type Target } from "./layout.js";
import type { Ticket } from "./ledger.js";
import { Link, TICKS_PER_TIMEOUT } from "./link.js";
import { MISSING_REASONS, type PartitionSender } from "./partition-sender.js";
import { RecordQueue } from "./queue.js";

/**
 * No topic accepts a larger record. The client refuses it, because the broker would end the whole stream with
 * `REQUEST_TOO_LARGE`.
 */
const RECORD_BYTES_MAX = 16 << 20;
/** After this time, the topic's metadata is looked up again, to find added partitions and new leaders. */
const LAYOUT_AGE_MAX_MS = 1000;
/** An unused pipeline is dropped after this time, with its stream and its producer id. */
const IDLE_MS = 60_000;

export interface Settings extends Target {
  lingerMs: number;
  batchBytes: number;
  queueBytes: number;
}

/**
 * Batches and sends the records of all producers that have the same topic and options. Each record is stored once, and
 * in order within its partition.
 */
export class Pipeline {
  isRetired = false;
  readonly queue: RecordQueue;
  readonly admission: Admission;
  readonly #connection: Connection;
  readonly #settings: Settings;
  readonly #onRetire: () => void;
  readonly #log: FailureLog;
  readonly #accumulator: Accumulator;
  readonly #layouts: LayoutSource;
  readonly #backoff = new Backoff();
  #link: Link | undefined;
  /** Sends the records instead of `#link` after the broker has denied the lookup of the topic's partitions. */
  #cursorSender: CursorSender | undefined;
  #identity: Identity | undefined;
  #lookedUpAt = -Infinity;
  /**
   * These two abort the lookup and the `InitProducer` call in progress. The calls are aborted when no record is left,
   * so that they do not keep the process alive.
   */
  #lookup: AbortController | undefined;
  #identityRequest: AbortController | undefined;
  /** No broker is called before this time. */
  #retryAt = 0;
  /** True after a failed attempt, until a batch is stored or no record is left. */
  #isFailing = false;
  #flushCount = 0;
  #isScheduled = false;
  #wakeTimer: NodeJS.Timeout | undefined;
  /** The timer that detects a silent broker. It runs while records are queued, and so also keeps the process alive. */
  #watchdog: NodeJS.Timeout | undefined;
  #idleTimer: NodeJS.Timeout | undefined;
  #onEmpty: (() => void) | undefined;

  constructor(connection: Connection, settings: Settings, onRetire: () => void) {
    this.#connection = connection;
    this.#settings = settings;
    this.#onRetire = onRetire;
    this.#log = new FailureLog(connection, settings.topic);
    this.queue = new RecordQueue(settings.queueBytes, this.#log);
    this.#accumulator = new Accumulator({ ...settings, retryTimeoutMs: connection.retryTimeoutMs }, this.queue);
    this.admission = new Admission(settings.queueBytes, this.queue, this.#accumulator);
    this.#layouts = new LayoutSource(connection, settings);
    this.#sleep();
  }

  get #recordCount(): number {
    return this.queue.count + this.admission.count;
  }

  /** Adds a record whether or not the queue is full. */
  add(content: RecordContent, ticket: Ticket): void {
    const recordBytes = recordBytesMax(content);
    if (recordBytes > RECORD_BYTES_MAX) {
      this.queue.refuse(ticket, content.key, tooLarge(recordBytes));
      return;
    }
    if (!this.#watchdog) this.#wake();
    this.queue.add(recordBytes);
    this.#accumulator.append(content, recordBytes, ticket);
    this.#schedule();
  }

  /** Resolves once the record is in the queue, or has failed. */
  async addLater(content: RecordContent, ticket: Ticket): Promise<void> {
    const refusal = this.admission.refusalToWait(content.key, this.#isFailing);
    if (refusal) {
      this.queue.refuse(ticket, content.key, refusal);
      return;
    }
    // Batches do not wait for `lingerMs` while a record waits for room in the queue. So send them now.
    if (this.admission.count === 0) this.#schedule();
    await this.admission.wait(content, recordBytesMax(content), ticket);
  }

  /** Sends batches without waiting for `lingerMs`, until `flush` settles. */
  async hurry(flush: Promise<void>): Promise<void> {
    this.#flushCount++;
    this.#schedule();
    await flush.finally(() => this.#flushCount--);
  }

  /** Waits for all records, and fails those that remain at the deadline. */
  async close(timeoutMs: number): Promise<void> {
    if (this.#recordCount > 0) {
      const message = `the client was closed, and the broker has not confirmed the record within ${timeoutMs} ms`;
      const error = new HeadwaterError(message, { code: status.DEADLINE_EXCEEDED, reason: "FLUSH_TIMEOUT" });
      const timer = setTimeout(() => this.#failAll(error), timeoutMs);
      await this.hurry(new Promise((resolve) => (this.#onEmpty = resolve)));
      clearTimeout(timer);
    }
    this.#retire();
  }

  onProcessExit(): void {
    this.#log.write();
    if (this.#recordCount === 0) return;
    const lost = `${this.#recordCount} unconfirmed records for ${this.#settings.topic}, which may be lost`;
    this.#connection.log(`the process exits with ${lost}; await client.close() or producer.flush() first`);
  }

  /** Runs `#advance` after the current turn of the event loop, so that the records of one turn share a batch. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#advance();
    });
  }

  /**
   * Admits waiting records, connects and sends batches, as far as the current state allows. It runs after every event.
   */
  #advance(): void {
    if (!this.#watchdog) return;
    clearTimeout(this.#wakeTimer);
    this.admission.admit(({ content, ticket }) => this.add(content, ticket));
    if (this.#recordCount === 0) {
      this.#sleep();
      return;
    }
    const now = performance.now();
    try {
      const wakeAt = now < this.#retryAt ? this.#retryAt : this.#connectAndSend(now);
      if (wakeAt < Infinity) this.#wakeTimer = setTimeout(() => this.#advance(), Math.ceil(wakeAt - now));
    } catch (error) {
      this.#failAll(error);
    }
  }

  /** Sends the batches that are ready. Returns the time at which to call again, or `Infinity` to wait for an event. */
  #connectAndSend(now: number): number {
    if (this.#cursorSender) return this.#cursorSender.send(now);
    if (this.#link?.isRetiring && this.#link.isIdle) this.#closeLink();
    const link = (this.#link ??= this.#openLink());
    // Send no batch until the broker has accepted the stream. If opening fails, it is then certain that nothing was
    // stored.
    if (link.creditBytes === 0 || link.isRetiring) return Infinity;
    const { layout, isLayoutValid, active } = this.#accumulator;
    if (!isLayoutValid || now - this.#lookedUpAt > LAYOUT_AGE_MAX_MS) void this.#lookUp(link.creditBytes);
    if (!layout || !isLayoutValid) return Infinity;

    let wakeAt = Infinity;
    // A sender that has sent moves to the end of the set, so this loop serves the partitions in turn.
    for (const sender of active) {
      if (sender.isEmpty) active.delete(sender);
      const batch = sender.peek();
      if (!batch || !link.isWithinShare(sender, batch)) continue;
      const mayLinger = batch.isOpen && this.#mayLinger(batch.bytes);
      const readyAt = Math.max(sender.retryAt, mayLinger ? batch.createdAt + this.#settings.lingerMs : 0);
      if (readyAt > now) wakeAt = Math.min(wakeAt, readyAt);
      const identity = readyAt > now ? undefined : this.#identityOf(sender);
      if (!identity) continue;
      sender.number(batch);
      const payload = batch.payload(identity, layout.compression);
      // Stop here until there is credit. If the loop went on, smaller batches could keep using up the credit.
      if (!link.hasCredit(payload)) break;
      link.send(sender, batch, payload);
      active.delete(sender);
      active.add(sender);
    }
    return wakeAt;
  }

  #mayLinger(batchBytes: number): boolean {
    const hasCapacity = !this.admission.isUnderPressure && batchBytes < this.#accumulator.batchBytesMax;
    return this.#settings.lingerMs > 0 && this.#flushCount === 0 && hasCapacity;
  }

  #identityOf(sender: PartitionSender): Identity | undefined {
    if (!sender.identity && this.#identity === sender.retiredIdentity) this.#identity = undefined;
    sender.identity ??= this.#identity;
    if (!sender.identity) void this.#requestIdentity();
    return sender.identity;
  }

  async #requestIdentity(): Promise<void> {
    if (this.#identityRequest) return;
    const { signal } = (this.#identityRequest = new AbortController());
    try {
      const { initProducer } = ProducerServiceService;
      const { producer } = await this.#connection.call(initProducer, { producerName: "" }, { signal, retries: false });
      this.#identity = producer;
    } catch (error) {
      if (!signal.aborted) this.#onFailure(error);
    }
    this.#identityRequest = undefined;
    this.#schedule();
  }

  async #lookUp(creditBytes: number): Promise<void> {
    if (this.#lookup) return;
    const { signal } = (this.#lookup = new AbortController());
    try {
      this.#applyLayout(await this.#layouts.lookUp(this.#accumulator.layout, signal), creditBytes);
      this.#lookedUpAt = performance.now();
    } catch (error) {
      // A failed refresh of a valid layout is ignored. If the problem affects the records, the stream reports it.
      if (!signal.aborted && !this.#accumulator.isLayoutValid) this.#onLookupFailure(error);
      else if (!signal.aborted) this.#lookedUpAt = performance.now();
    }
    this.#lookup = undefined;
    this.#schedule();
  }

  #onLookupFailure(error: unknown): void {
    // After `DENIED`, a `CursorSender` normally takes over. It cannot if some records are already assigned to
    // partitions: it could not send those, and newer records must not overtake them.
    if (!hasReason(error, "DENIED") || [...this.#accumulator.active].some(({ isEmpty }) => !isEmpty)) {
      this.#onFailure(error);
      return;
    }
    this.#closeLink();
    this.#cursorSender = new CursorSender(this.#connection, this.#settings, this.#accumulator, {
      onProgress: () => this.#schedule(),
      onStored: () => this.#onStored(),
      onFailure: (failure) => this.#onFailure(failure),
    });
  }

  #applyLayout(layout: Layout, creditBytes: number): void {
    const previous = this.#accumulator.layout;
    if (previous && previous.topicId !== layout.topicId) {
      // The topic was deleted and created again. Only the responses to the batches in flight show which records the old
      // topic has stored, so the new layout is not applied until they have arrived.
      if (this.#link && !this.#link.isIdle) {
        this.#accumulator.invalidate();
        return;
      }
      this.#identity = undefined;
      this.#closeLink();
    }
    this.#accumulator.update(layout, creditBytes);
  }

  #openLink(): Link {
    return new Link(this.#connection, this.#settings, {
      onProgress: () => this.#schedule(),
      onStored: () => this.#onStored(),
      onRejection: (error) => {
        if (hasReason(error, "UNKNOWN_PRODUCER", ...MISSING_REASONS)) this.#accumulator.invalidate();
        if (isTransient(error)) this.#onRetry(error);
      },
      onFailure: (error) => {
        this.#link = undefined;
        if (this.#recordCount > 0) this.#onFailure(error);
      },
    });
  }

  #closeLink(): void {
    this.#link?.close();
    this.#link = undefined;
  }

  #onStored(): void {
    this.#isFailing = false;
    this.#backoff.reset();
  }

  /** Handles a failure that concerns all partitions. */
  #onFailure(error: unknown): void {
    if (!isTransient(error)) {
      this.#failAll(error);
      return;
    }
    this.#retryAt = performance.now() + this.#backoff.next(error);
    // The topic may be deleted and created again during the outage. A stream does not report that, so look it up again.
    this.#accumulator.invalidate();
    this.#accumulator.expire(error, this.#retryAt);
    if (this.#recordCount > 0) this.#onRetry(error);
    this.#schedule();
  }

  #onRetry(error: unknown): void {
    this.#isFailing = true;
    this.#connection.warn("retry", `retrying records for ${this.#settings.topic}: ${messageOf(error)}`);
  }

  #failAll(error: unknown): void {
    this.#closeLink();
    this.#cursorSender?.close();
    this.#cursorSender = undefined;
    this.#accumulator.failAll(error);
    this.admission.failAll(error);
    this.#schedule();
  }

  #wake(): void {
    clearTimeout(this.#idleTimer);
    this.#watchdog = setInterval(() => this.#tick(), this.#connection.requestTimeoutMs / TICKS_PER_TIMEOUT);
    // The topic may have changed while the pipeline was idle.
    if (performance.now() - this.#lookedUpAt > LAYOUT_AGE_MAX_MS) this.#accumulator.invalidate();
  }

  #tick(): void {
    for (const sender of this.#accumulator.active) sender.tick();
    this.#link?.tick();
  }

  #sleep(): void {
    clearInterval(this.#watchdog);
    this.#watchdog = undefined;
    this.#lookup?.abort();
    this.#identityRequest?.abort();
    this.#isFailing = false;
    // A stream that waits for its connection would keep the process alive.
    if (this.#link?.creditBytes === 0) this.#closeLink();
    this.#idleTimer = setTimeout(() => this.#retire(), IDLE_MS).unref();
    this.#onEmpty?.();
  }

  #retire(): void {
    this.isRetired = true;
    clearTimeout(this.#idleTimer);
    clearTimeout(this.#wakeTimer);
    clearInterval(this.#watchdog);
    this.#watchdog = undefined;
    this.#closeLink();
    this.#log.write();
    this.#onRetire();
  }
}

function tooLarge(bytes: number): HeadwaterError {
  const message = `the record has ${bytes} bytes, and no topic takes more than ${RECORD_BYTES_MAX}; split it`;
  return new HeadwaterError(message, { code: status.RESOURCE_EXHAUSTED, reason: "REQUEST_TOO_LARGE" });
}
