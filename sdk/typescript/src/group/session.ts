import { status } from "@grpc/grpc-js";
import { Backoff } from "../backoff.js";
import { CONSUME } from "../batch/framing.js";
import type { Connection } from "../connection.js";
import { extend, hasReason, type HeadwaterError, isTransient, unavailable } from "../errors.js";
import type { ConsumeOpen, ConsumeRequest, ConsumeResponse } from "../gen/headwater/v1/consumer_service.js";
import type { CommittedOffset, GroupOffset } from "../gen/headwater/v1/group_service.js";
import type { Stream } from "../stream.js";
import { isBrokerSilent } from "./lookups.js";

const TICK_MS = 250;
/** The broker sends a message at least this often. */
const BROKER_HEARTBEAT_MS = 5000;
/**
 * After this many ticks without a message, the member checks whether the broker hangs. That is only slightly longer
 * than a heartbeat takes, so that the member can reach another broker within the default session timeout.
 */
const SILENT_TICKS_MAX = BROKER_HEARTBEAT_MS / TICK_MS + 2;
const SILENCE_CHECK_TIMEOUT_MS = 2000;

interface Listener {
  /** Returns the first message of a new stream. */
  open(): ConsumeOpen;
  onMessage(message: ConsumeResponse): void;
  /** The group has removed the member. The session joins again. */
  onExpired(problem: string): void;
  onTick(): void;
  onChange(): void;
}

/** Keeps a `Consume` stream open: it sends heartbeats, detects a frozen broker, and reconnects. */
export class Session {
  /** True once the current stream has delivered an assignment. */
  isJoined = false;
  /** The error that has stopped the session. */
  failure: HeadwaterError | undefined;
  /** The epoch of the last assignment that the member has applied. */
  epoch = 0n;
  /** Counts the ticks of the session's timer. The count does not advance while the event loop is blocked. */
  tickCount = 0;
  readonly #connection: Connection;
  readonly #timeoutMs: number;
  readonly #listener: Listener;
  readonly #backoff = new Backoff();
  readonly #commits = new Map<bigint, (results: CommittedOffset[] | undefined) => void>();
  #commitCount = 0n;
  #stream: Stream<ConsumeRequest, ConsumeResponse> | undefined;
  #ticker: NodeJS.Timeout | undefined;
  #retryAt = 0;
  #retryTimer: NodeJS.Timeout | undefined;
  #failingSince: number | undefined;
  #topics: string[] = [];
  #silentTicks = 0;
  /** The ticks since the stream was opened, or since a commit was sent or answered. */
  #waitingTicks = 0;
  /** The time of the last heartbeat, while the member may be in the group. */
  #heartbeatAt: number | undefined;
  #isLeaving = false;

  constructor(connection: Connection, timeoutMs: number, listener: Listener) {
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
    this.#listener = listener;
  }

  /** True if the session has a stream, or will open a stream after a backoff. */
  get isRunning(): boolean {
    return this.#ticker !== undefined;
  }

  /** Joins the group. It does nothing if the session is running, or if `failure` has not been reported and cleared. */
  start(): void {
    if (this.isRunning || this.failure) return;
    this.#ticker = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#failingSince = undefined;
    this.#connect();
  }

  /** Ends the stream without leaving the group. */
  stop(): void {
    clearInterval(this.#ticker);
    this.#ticker = undefined;
    this.#isLeaving = false;
    this.#disconnect();
  }

  /** Leaves the group. The session stops when the broker has confirmed that, or the stream has failed. */
  leave(): void {
    if (!this.isJoined) {
      this.stop();
      return;
    }
    this.send({ leave: {} });
    this.isJoined = false;
    this.#isLeaving = true;
    this.#heartbeatAt = undefined;
  }

  /** Opens a new stream, on which the broker starts every partition again. */
  reopen(): void {
    if (!this.isJoined) return;
    this.#disconnect();
    this.#connect();
  }

  /**
   * Drops the message if the member has not joined. That is safe, because a new stream starts from the member's state.
   */
  send(message: ConsumeRequest): void {
    if (this.isJoined) this.#stream?.write(message);
  }

  heartbeat(): void {
    if (!this.isJoined) return;
    this.#heartbeatAt = performance.now();
    this.send({ heartbeat: { epoch: this.epoch } });
  }

  /** Resolves with nothing if the stream ends first. The member must have joined. */
  commit(offsets: GroupOffset[]): Promise<CommittedOffset[] | undefined> {
    const requestSeq = ++this.#commitCount;
    if (this.#commits.size === 0) this.#waitingTicks = 0;
    this.send({ commit: { requestSeq, offsets } });
    return new Promise((resolve) => this.#commits.set(requestSeq, resolve));
  }

  /**
   * Expires the member if it has sent no heartbeat for the session timeout, as after a blocked event loop. The broker
   * reports the expiry too, but its message would arrive only after the prefetched records.
   */
  checkExpiry(now: number): void {
    if (!this.isJoined || now - (this.#heartbeatAt ?? now) <= this.#timeoutMs) return;
    this.#expire(
      `it sent no heartbeat within sessionTimeoutMs (${this.#timeoutMs}), because the event loop was blocked; ` +
        "use asynchronous calls or each, or raise sessionTimeoutMs",
    );
    this.reopen();
  }

  #connect(): void {
    this.#silentTicks = 0;
    this.#waitingTicks = 0;
    try {
      this.#stream = this.#connection.stream(CONSUME, {
        onMessage: (message) => this.#onMessage(message),
        onEnd: (error) => this.#onEnd(error),
      });
      const open = this.#listener.open();
      this.#topics = open.topics;
      this.#stream.write({ open: { ...open, epoch: this.epoch } });
    } catch (error) {
      this.#fail(extend(error, "the member has not joined"));
    }
  }

  #disconnect(): void {
    clearTimeout(this.#retryTimer);
    this.#stream?.cancel();
    this.#stream = undefined;
    this.isJoined = false;
    for (const resolve of this.#commits.values()) resolve(undefined);
    this.#commits.clear();
    this.#listener.onChange();
  }

  #onMessage(message: ConsumeResponse): void {
    this.#silentTicks = 0;
    const { assignment, committed, draining } = message;
    if (this.#isLeaving) return;
    if (draining) return this.#stream?.abandon("the broker is shutting down, or has lost its cluster");
    // A group's epochs start lower if its coordinator has lost records, or it was created again.
    if (assignment && assignment.epoch < this.epoch) this.epoch = 0n;
    if (assignment && !this.isJoined) this.#onJoined();
    if (committed) {
      this.#waitingTicks = 0;
      this.#commits.get(committed.requestSeq)?.(committed.offsets);
      this.#commits.delete(committed.requestSeq);
    }
    this.#listener.onMessage(message);
    this.#listener.onChange();
  }

  #onJoined(): void {
    this.isJoined = true;
    this.#heartbeatAt = performance.now();
    this.#failingSince = undefined;
  }

  #onEnd(cause: HeadwaterError | undefined): void {
    if (this.#isLeaving) {
      this.stop();
      return;
    }
    const error = cause ?? unavailable("the broker has ended the stream");
    // The broker ends the stream if a request names a deleted topic. A retry helps, because the next stream gets an
    // assignment without that topic.
    const mayRetry =
      isTransient(error) || (this.isJoined && hasReason(error, "TOPIC_NOT_FOUND", "PARTITION_NOT_FOUND"));
    const now = performance.now();
    // Reset the backoff only if the stream lasted for a while. Resetting it after an immediate failure would make the
    // session reconnect in a tight loop.
    if (now - this.#retryAt > BROKER_HEARTBEAT_MS) this.#backoff.reset();
    this.#retryAt = now + this.#backoff.next(error);
    this.#failingSince ??= now;
    this.#disconnect();
    if (hasReason(error, "UNKNOWN_MEMBER", "MEMBER_REPLACED")) {
      this.#expire(`${error.message} (${String(error.reason)})`);
    } else if (!mayRetry || this.#retryAt - this.#failingSince >= this.#connection.retryTimeoutMs) {
      this.#fail(error);
      return;
    } else {
      this.#connection.warn("retry", `retrying Consume: ${error.message}`);
    }
    this.#retryTimer = setTimeout(() => this.#connect(), this.#retryAt - now).unref();
  }

  #expire(problem: string): void {
    this.#heartbeatAt = undefined;
    this.#listener.onExpired(problem);
  }

  #fail(error: HeadwaterError): void {
    this.failure = error;
    this.stop();
  }

  #tick(): void {
    this.tickCount++;
    const now = performance.now();
    this.checkExpiry(now);
    const sinceHeartbeatMs = now - (this.#heartbeatAt ?? now);
    if (sinceHeartbeatMs > this.#timeoutMs) this.#expire(`it has reached no broker for ${this.#timeoutMs} ms`);
    else if (sinceHeartbeatMs + TICK_MS >= this.#timeoutMs / 3) this.heartbeat();

    const { requestTimeoutMs } = this.#connection;
    const isWaiting = !this.isJoined || this.#commits.size > 0;
    const isSilent = ++this.#silentTicks * TICK_MS > BROKER_HEARTBEAT_MS + requestTimeoutMs;
    const isOverdue = isWaiting && ++this.#waitingTicks * TICK_MS > BROKER_HEARTBEAT_MS + requestTimeoutMs;
    if (isSilent || isOverdue) this.#stream?.abandon("no response in time", status.DEADLINE_EXCEEDED);
    else if (this.#silentTicks === SILENT_TICKS_MAX) void this.#checkSilence();
    if (this.isJoined && this.#connection.rack !== "") this.#followRack();
    this.#listener.onTick();
  }

  /**
   * Moves the stream once the client has switched to a broker in its rack. It cannot wait until no commit is in
   * flight, because a member that commits after each batch nearly always has one. That commit is repeated.
   */
  #followRack(): void {
    void this.#connection.seekRack();
    if (this.#stream?.isCurrent === false) this.reopen();
  }

  /** Ends the stream if its broker ignores a request too. If it responds, the stream is merely slow. */
  async #checkSilence(): Promise<void> {
    const stream = this.#stream;
    if (!stream) return;
    // If the client has already left the stream's broker, the request would go to another one.
    const isSilent =
      !stream.isCurrent || (await isBrokerSilent(this.#connection, this.#topics.slice(0, 1), SILENCE_CHECK_TIMEOUT_MS));
    if (isSilent && this.#silentTicks >= SILENT_TICKS_MAX) {
      stream.abandon("it has stopped responding", status.DEADLINE_EXCEEDED);
    }
  }
}
