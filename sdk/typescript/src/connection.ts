import { setTimeout as sleep } from "node:timers/promises";
import { type MethodDefinition, status } from "@grpc/grpc-js";
import { Backoff } from "./backoff.js";
import { Channel } from "./channel.js";
import { type Config, isLoopback } from "./config.js";
import { closed, HeadwaterError, isTransient, messageOf } from "./errors.js";
import { ClusterServiceService } from "./gen/headwater/v1/cluster_service.js";
import { type ProduceRecordsRequest, ProducerServiceService } from "./gen/headwater/v1/producer_service.js";
import { Stream, type StreamListener } from "./stream.js";
import type { Tracing } from "./tracing.js";

const WARNING_INTERVAL_MS = 5000;
const PROBE_INTERVAL_MS = 10_000;

export interface CallOptions<Response> {
  signal?: AbortSignal;
  /** How long the request lets the broker wait for records. This time is added to the timeout of each attempt. */
  waitMs?: number;
  /** Replaces the client's request timeout. */
  timeoutMs?: number;
  /** If false, the call makes only one attempt. This is for callers that have their own retry loop. */
  retries?: boolean;
  /** Checks each response. If it throws, the attempt counts as failed. */
  validate?: (response: Response) => void;
  onRetry?: (error: HeadwaterError) => void;
}

/** Calls one broker at a time, and repeats failed requests on the next one. */
export class Connection {
  readonly #config: Config;
  readonly #calls = new Set<AbortController>();
  readonly #warnedAt = new Map<string, number>();
  #channel: Channel | undefined;
  #channelCount = 0;
  #probedAt = -Infinity;
  #searchedAt = -Infinity;
  #isClosed = false;

  constructor(config: Config) {
    this.#config = config;
  }

  get namespace(): string {
    return this.#config.namespace;
  }

  get rack(): string {
    return this.#config.rack;
  }

  get requestTimeoutMs(): number {
    return this.#config.requestTimeoutMs;
  }

  get retryTimeoutMs(): number {
    return this.#config.retryTimeoutMs;
  }

  get tracing(): Tracing | undefined {
    return this.#config.tracing;
  }

  qualify(topic: string): string {
    return this.namespace === "" || topic.includes("/") ? topic : `${this.namespace}/${topic}`;
  }

  /** Logs at most one message of each kind in five seconds. */
  warn(kind: string, message: string): void {
    if (performance.now() - (this.#warnedAt.get(kind) ?? -Infinity) < WARNING_INTERVAL_MS) return;
    this.#warnedAt.set(kind, performance.now());
    this.log(message);
  }

  log(message: string): void {
    this.#config.logger.warn(`headwater: ${message}`);
  }

  async call<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    options: CallOptions<Response> = {},
  ): Promise<Response> {
    if (this.#isClosed) throw closed("client");
    options.signal?.throwIfAborted();
    const call = new AbortController();
    const abort = () => call.abort(options.signal?.reason);
    this.#calls.add(call);
    options.signal?.addEventListener("abort", abort);
    try {
      return await this.#retry(method, method.requestSerialize(request), call.signal, options);
    } catch (error) {
      call.signal.throwIfAborted();
      throw error;
    } finally {
      this.#calls.delete(call);
      options.signal?.removeEventListener("abort", abort);
    }
  }

  /** Opens a stream to the current broker. If it fails with a transient error, later streams go to the next address. */
  stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    listener: StreamListener<Response>,
  ): Stream<Request, Response> {
    if (this.#isClosed) throw closed("client");
    const channel = this.#currentChannel();
    const header = this.#config.authorization?.();
    return new Stream(channel.stream(method, header), listener, {
      address: channel.address,
      isCurrent: () => channel === this.#channel,
      onFailure: (error) => this.#onFailure(error, channel, header),
    });
  }

  /**
   * Switches to `address`, a broker in the client's rack, if that broker accepts `probe`. The probe is a request
   * without records. It carries a token from the current broker (`cursor`), which a broker of another cluster refuses.
   * The promise never rejects.
   */
  prefer(address: string, probe: ProduceRecordsRequest): Promise<void> {
    return this.#move(address, ProducerServiceService.produceRecords, probe);
  }

  /**
   * Switches to a broker in the client's rack, if the current one is elsewhere. Consumers call it often. It asks the
   * current broker at most once in ten seconds. The promise never rejects.
   */
  async seekRack(): Promise<void> {
    if (this.rack === "" || performance.now() - this.#searchedAt < PROBE_INTERVAL_MS) return;
    this.#searchedAt = performance.now();
    const method = ClusterServiceService.findNearestBroker;
    // Brokers before 0.3.0 lack the call. Any other failure also hits the consumer's own calls, which report it.
    const found = await this.call(method, { clusterId: "" }, { retries: false }).catch(() => undefined);
    if (found?.nearestAddress) await this.#move(found.nearestAddress, method, { clusterId: found.clusterId });
  }

  async #move<Request, Response extends { nearestAddress: string }>(
    address: string,
    method: MethodDefinition<Request, Response>,
    probe: Request,
  ): Promise<void> {
    const { isLoopbackOnly, authorization, requestTimeoutMs } = this.#config;
    if (this.#isClosed || (isLoopbackOnly && !isLoopback(address))) return;
    if (performance.now() - this.#probedAt < PROBE_INTERVAL_MS) return;
    this.#probedAt = performance.now();
    const call = new AbortController();
    this.#calls.add(call);
    let spare: Channel | undefined;
    try {
      spare = new Channel(this.#config, address);
      const request = method.requestSerialize(probe);
      const response = await spare.call(method.path, request, authorization?.(), requestTimeoutMs, call.signal);
      call.signal.throwIfAborted();
      if (method.responseDeserialize(response).nearestAddress === "") [this.#channel, spare] = [spare, this.#channel];
    } catch (error) {
      if (!call.signal.aborted) this.warn("rack", `cannot use the broker in this rack: ${messageOf(error)}`);
    } finally {
      this.#calls.delete(call);
      spare?.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.abort(closed("client"));
    this.#channel?.close();
  }

  async #retry<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Buffer,
    signal: AbortSignal,
    { waitMs = 0, timeoutMs = this.requestTimeoutMs, retries = true, validate, onRetry }: CallOptions<Response>,
  ): Promise<Response> {
    const giveUpAt = performance.now() + (retries ? this.#config.retryTimeoutMs : 0);
    for (const backoff = new Backoff(); ;) {
      signal.throwIfAborted();
      const channel = this.#currentChannel();
      const header = this.#config.authorization?.();
      try {
        const response = method.responseDeserialize(
          await channel.call(method.path, request, header, timeoutMs + waitMs, signal),
        );
        validate?.(response);
        return response;
      } catch (failure) {
        if (signal.aborted || !(failure instanceof HeadwaterError)) throw failure;
        const error = this.#onFailure(failure, channel, header);
        if (!isTransient(error)) throw error;
        const delayMs = backoff.next(error);
        if (performance.now() + delayMs >= giveUpAt) throw error;
        this.warn("retry", `retrying ${method.path.slice(method.path.lastIndexOf("/") + 1)}: ${error.message}`);
        onRetry?.(error);
        await sleep(delayMs, undefined, { signal });
      }
    }
  }

  /**
   * Handles a failed attempt. After a transient error, it drops the channel, so the next attempt uses the next address.
   * Returns the error, and makes an authentication error transient if the credentials have changed meanwhile.
   */
  #onFailure(failure: HeadwaterError, channel: Channel, header: string | undefined): HeadwaterError {
    const { message, code, reason, metadata } = failure;
    const hasNewLogin = code === status.UNAUTHENTICATED && this.#loginChanged(channel, header);
    const error = hasNewLogin ? new HeadwaterError(message, { code, reason, metadata, retryAfterMs: 0 }) : failure;
    // `RESOURCE_EXHAUSTED` reports a limit such as a quota. The broker itself is healthy, so the client stays with it.
    if (isTransient(error) && code !== status.RESOURCE_EXHAUSTED) this.#drop(channel);
    return error;
  }

  #loginChanged(channel: Channel, header: string | undefined): boolean {
    return (
      this.#config.authorization?.(true) !== header || this.#config.transport().certificate !== channel.certificate
    );
  }

  #currentChannel(): Channel {
    const { addresses } = this.#config;
    this.#channel ??= new Channel(this.#config, addresses[this.#channelCount++ % addresses.length] as string);
    return this.#channel;
  }

  /** Makes the next call open a new channel. Calls that have already started on `channel` continue. */
  #drop(channel: Channel): void {
    if (this.#channel !== channel) return;
    this.#channel = undefined;
    channel.close();
  }
}
