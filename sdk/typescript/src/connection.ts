import { setTimeout as sleep } from "node:timers/promises";
import { type ChannelOptions, Client, Metadata, type MethodDefinition, status } from "@grpc/grpc-js";
import { type Config, isLoopback } from "./config.js";
import { closed, fromStatus, HeadwaterError, messageOf } from "./errors.js";
import { type ProduceRecordsRequest, ProducerServiceService } from "./gen/headwater/v1/producer_service.js";

const BACKOFF_MIN_MS = 50;
const BACKOFF_MAX_MS = 1000;
const WARNING_INTERVAL_MS = 5000;
const PROBE_INTERVAL_MS = 10_000;
const CHANNEL_OPTIONS: ChannelOptions = {
  "grpc.max_receive_message_length": 256 << 20,
  "grpc.max_reconnect_backoff_ms": BACKOFF_MAX_MS,
  "grpc.enable_retries": 0,
  "grpc.service_config_disable_resolution": 1,
  // The shared pool would give a new channel the frozen connection of the one that it replaces.
  "grpc.use_local_subchannel_pool": 1,
  // Node's window of 64 KiB would cost a large response many round trips.
  "grpc-node.flow_control_window": 4 << 20,
};

interface CallOptions<Response> {
  signal?: AbortSignal;
  /** The time for which the request lets the broker wait. */
  waitMs?: number;
  /** Shortens the retries, and the attempts so that two of them fit. */
  budgetMs?: number;
  /** Throws to treat a response as a failed attempt. */
  validate?: (response: Response) => void;
  onRetry?: (error: HeadwaterError) => void;
}

interface Channel {
  client: Client;
  address: string;
  rack: string;
  certificate: string | undefined;
}

/** Calls one broker at a time, and repeats failed requests on the next one. */
export class Connection {
  readonly #config: Config;
  readonly #calls = new Set<AbortController>();
  readonly #warnedAt = new Map<string, number>();
  #channel: Channel | undefined;
  #channelCount = 0;
  #probedAt = -Infinity;
  #isClosed = false;

  constructor(config: Config) {
    this.#config = config;
  }

  get namespace(): string {
    return this.#config.namespace;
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

  /** Moves to a broker in the client's rack, once it has accepted the probe's cursor. Never rejects. */
  async prefer(address: string, probe: ProduceRecordsRequest): Promise<void> {
    const { isLoopbackOnly, authorization, requestTimeoutMs } = this.#config;
    if (this.#isClosed || (isLoopbackOnly && !isLoopback(address))) return;
    if (performance.now() - this.#probedAt < PROBE_INTERVAL_MS) return;
    this.#probedAt = performance.now();
    const method = ProducerServiceService.produceRecords;
    const call = new AbortController();
    this.#calls.add(call);
    let spare: Channel | undefined;
    try {
      spare = this.#openChannel(address);
      const request = method.requestSerialize(probe);
      const response = await attempt(spare, method.path, request, authorization?.(), requestTimeoutMs, call.signal);
      call.signal.throwIfAborted();
      if (method.responseDeserialize(response).nearestAddress === "") [this.#channel, spare] = [spare, this.#channel];
    } catch (error) {
      if (!call.signal.aborted) this.warn("rack", `cannot use the broker in this rack: ${messageOf(error)}`);
    } finally {
      this.#calls.delete(call);
      spare?.client.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.abort(closed("client"));
    this.#channel?.client.close();
  }

  async #retry<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Buffer,
    signal: AbortSignal,
    { waitMs = 0, budgetMs = Infinity, validate, onRetry }: CallOptions<Response>,
  ): Promise<Response> {
    const giveUpAt = performance.now() + Math.min(this.#config.retryTimeoutMs, budgetMs);
    const timeoutMs = Math.min(this.#config.requestTimeoutMs, budgetMs / 2) + waitMs;
    for (let backoffMs = BACKOFF_MIN_MS; ; backoffMs = Math.min(2 * backoffMs, BACKOFF_MAX_MS)) {
      signal.throwIfAborted();
      const channel = (this.#channel ??= this.#openChannel(this.#nextAddress()));
      const header = this.#config.authorization?.();
      try {
        const response = method.responseDeserialize(
          await attempt(channel, method.path, request, header, timeoutMs, signal),
        );
        validate?.(response);
        return response;
      } catch (error) {
        if (signal.aborted || !(error instanceof HeadwaterError)) throw error;
        const mayRetry =
          error.retryAfterMs !== undefined ||
          (error.code === status.UNAUTHENTICATED && this.#loginChanged(channel, header));
        if (!mayRetry) throw error;
        // A quota is no fault of the broker.
        if (error.code !== status.RESOURCE_EXHAUSTED) this.#drop(channel);
        const delayMs = Math.max(error.retryAfterMs ?? 0, BACKOFF_MIN_MS, (backoffMs * (1 + Math.random())) / 2);
        if (performance.now() + delayMs >= giveUpAt) throw error;
        this.warn("retry", `retrying ${method.path.slice(method.path.lastIndexOf("/") + 1)}: ${error.message}`);
        onRetry?.(error);
        await sleep(delayMs, undefined, { signal });
      }
    }
  }

  #loginChanged(channel: Channel, header: string | undefined): boolean {
    return (
      this.#config.authorization?.(true) !== header || this.#config.transport().certificate !== channel.certificate
    );
  }

  #nextAddress(): string {
    const { addresses } = this.#config;
    return addresses[this.#channelCount++ % addresses.length] as string;
  }

  #openChannel(address: string): Channel {
    const { rack, transport } = this.#config;
    const { credentials, certificate } = transport();
    // A proxy would see the plain-text login that is meant for this machine.
    const options = { ...CHANNEL_OPTIONS, "grpc.enable_http_proxy": isLoopback(address) ? 0 : 1 };
    return { client: new Client(`dns:${address}`, credentials, options), address, rack, certificate };
  }

  /** Other calls that have started on the channel continue. */
  #drop(channel: Channel): void {
    if (this.#channel !== channel) return;
    this.#channel = undefined;
    channel.client.close();
  }
}

function attempt(
  { client, address, rack }: Channel,
  path: string,
  request: Buffer,
  authorization: string | undefined,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Buffer> {
  const metadata = new Metadata();
  if (authorization !== undefined) metadata.set("authorization", authorization);
  if (rack !== "") metadata.set("headwater-rack", rack);
  const unchanged = (bytes: Buffer) => bytes;
  const options = { deadline: Date.now() + timeoutMs };
  return new Promise((resolve, reject) => {
    const cancel = () => call.cancel();
    const call = client.makeUnaryRequest(path, unchanged, unchanged, request, metadata, options, (error, response) => {
      signal.removeEventListener("abort", cancel);
      if (error) reject(fromStatus(error, address));
      else resolve(response as Buffer);
    });
    signal.addEventListener("abort", cancel);
  });
}
