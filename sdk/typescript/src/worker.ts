import { setImmediate as nextTurn } from "node:timers/promises";
import { inspect } from "node:util";
import { Acknowledger } from "./acknowledger.js";
import type { Connection } from "./connection.js";
import { type Delivery, HeldDelivery, type Holder } from "./delivery.js";
import { integer, invalidOption, isTransient, messageOf } from "./errors.js";
import { DeliveryOutcome, type PullResponse, QueueServiceService } from "./gen/headwater/v1/queue_service.js";
import { TopicServiceService } from "./gen/headwater/v1/topic_service.js";
import { checkHandler, runHandler } from "./handler.js";
import { type QueueKey, queueKey } from "./queues.js";
import type { ConsumerRecord } from "./records.js";

const CONCURRENCY_MAX = 10_000;
/**
 * How long a pull waits for records. Cancelling a pull could leave records locked, so a stopping worker waits for its
 * last pull. A short wait lets it stop quickly.
 */
const PULL_WAIT_MS = 1000;
const LAST_PULL_TIMEOUT_MS = 3000;

/**
 * Processes one delivery. If the handler has not called `accept`, `release` or `reject`, then returning accepts the
 * record, and throwing releases it. A returned promise is awaited.
 */
export type Handler = (delivery: Delivery) => unknown;

export interface WorkerOptions {
  /** The most handlers that run at once. The worker locks no more records than that. Default: 1. */
  concurrency?: number;
  /** The worker stops renewing a delivery's lock after this time. Default: 3,600,000. */
  maxProcessingTimeMs?: number;
  /**
   * Called if a handler throws, or if accepting, releasing or rejecting a record fails, for example with a
   * `LockLostError`. Default: logs the error.
   */
  onError?: (record: ConsumerRecord, error: unknown) => void;
  /** Stops the worker like `close`. */
  signal?: AbortSignal;
}

/** Runs a handler for a queue's records. It locks only as many records as it can start handlers for. */
export class Worker implements AsyncDisposable {
  readonly #key: QueueKey;
  readonly #holder: Holder;
  readonly #concurrency: number;
  readonly #onError: NonNullable<WorkerOptions["onError"]>;
  readonly #onClose: () => void;
  readonly #abandon = new AbortController();
  /** Caches `ConsumerRecord.topicName` for each full topic name. */
  readonly #topicNames = new Map<string, string>();
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(connection: Connection, queue: string, options: WorkerOptions, onClose: () => void) {
    this.#key = queueKey(connection, queue);
    this.#holder = {
      connection,
      outcomes: new Acknowledger(connection, this.#key),
      renewals: new Acknowledger(connection, this.#key),
      maxProcessingTimeMs: integer("maxProcessingTimeMs", options.maxProcessingTimeMs ?? 3_600_000, 1),
    };
    this.#concurrency = integer("concurrency", options.concurrency ?? 1, 1, CONCURRENCY_MAX);
    this.#onError = options.onError ?? ((record, error) => this.#log(record, error));
    const stop = () => void this.close();
    this.#isStopped = options.signal?.aborted ?? false;
    options.signal?.addEventListener("abort", stop);
    this.#onClose = () => {
      options.signal?.removeEventListener("abort", stop);
      onClose();
    };
  }

  /** Handles deliveries until the worker is stopped or a pull fails, then waits for the running handlers. */
  async run(handler: Handler): Promise<void> {
    if (this.#running) throw invalidOption("a worker runs only once; create another, or raise its concurrency");
    checkHandler(handler);
    await (this.#running = this.#dispatch(handler).finally(this.#onClose));
  }

  /**
   * Waits for the running handlers and their outcomes, and returns all other deliveries to the queue. A handler must
   * not await `close`, because it would wait for itself.
   */
  async close(): Promise<void> {
    this.#isStopped = true;
    const timer = setTimeout(() => this.#abandon.abort(), LAST_PULL_TIMEOUT_MS);
    // If the worker has failed, `run` rejects with the error, so `close` ignores it.
    await this.#running?.catch(() => {});
    clearTimeout(timer);
    this.#onClose();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #dispatch(handler: Handler): Promise<void> {
    const held = new Map<HeldDelivery, Promise<void>>();
    let onCapacity = () => {};
    const start = (delivery: HeldDelivery) => {
      const processing = this.#process(handler, delivery)
        .catch((error: unknown) => this.#log(delivery.record, error))
        .finally(() => {
          held.delete(delivery);
          onCapacity();
        });
      held.set(delivery, processing);
    };
    // The broker sets `runAlone` if a record may crash the worker. Such a record runs alone, so that a crash fails no
    // other record. Wait only for the other records' locks to end, and not for their handlers, because a handler that
    // has lost its lock may never return.
    const waitForLocked = async () => {
      await Promise.all([...held.keys()].map(({ unlocked }) => unlocked));
      // One turn of the event loop lets the finished handlers remove their deliveries from `held`.
      await nextTurn();
    };
    try {
      while (!this.#isStopped) {
        const response = await this.#pull(this.#concurrency - held.size);
        // Deliveries renew their locks while they wait for their turn.
        for (const delivery of await this.#hold(response)) {
          if (response.runAlone) await waitForLocked();
          start(delivery);
        }
        if (response.runAlone) await waitForLocked();
        // One response can confirm several outcomes. `nextTurn` lets all of them leave `held`, so that the next pull
        // asks for as many records as possible.
        while (held.size >= this.#concurrency) {
          await new Promise<void>((resolve) => (onCapacity = resolve));
          await nextTurn();
        }
      }
    } catch (error) {
      if (!this.#abandon.signal.aborted) throw error;
    } finally {
      await Promise.all(held.values());
      this.#holder.renewals.close();
    }
  }

  async #pull(maxRecords: number): Promise<PullResponse> {
    const { connection } = this.#holder;
    const request = { ...this.#key, maxRecords, maxBytes: 0, maxWaitMs: PULL_WAIT_MS };
    const options = { signal: this.#abandon.signal, waitMs: PULL_WAIT_MS };
    const response = await connection.call(QueueServiceService.pull, request, options);
    for (const { reason, message } of response.warnings) {
      connection.warn(reason, `queue ${request.queue}: ${message} (${reason})`);
    }
    return response;
  }

  async #hold({ deliveries, lockDurationMs }: PullResponse): Promise<HeldDelivery[]> {
    const held = [];
    for (const message of deliveries) {
      const topicName = this.#topicNames.get(message.topic) ?? (await this.#resolveName(message.topic));
      this.#topicNames.set(message.topic, topicName);
      held.push({ message, topicName });
    }
    return held.map(({ message, topicName }) => new HeldDelivery(this.#holder, message, topicName, lockDurationMs));
  }

  /** Removes the client's own namespace from a topic's name. */
  async #resolveName(topic: string): Promise<string> {
    const { connection } = this.#holder;
    const name = topic.slice(topic.indexOf("/") + 1);
    if (name === topic || connection.namespace !== "") return connection.qualify(name) === topic ? name : topic;
    try {
      // Only the broker knows the cluster's default namespace.
      const found = await connection.call(TopicServiceService.getTopic, { name }, { signal: this.#abandon.signal });
      return found.topic?.name === topic ? name : topic;
    } catch (error) {
      if (isTransient(error)) throw error;
      return topic;
    }
  }

  async #process(handler: Handler, delivery: HeldDelivery): Promise<void> {
    const errors = new Set<unknown>();
    let confirmation;
    if (this.#isStopped) {
      confirmation = delivery.end(DeliveryOutcome.RETURN);
    } else {
      try {
        await runHandler(handler, delivery, delivery.record, this.#holder.connection.tracing);
        confirmation = delivery.end(DeliveryOutcome.ACCEPT);
      } catch (error) {
        errors.add(error);
        confirmation = delivery.end(DeliveryOutcome.RELEASE, describe(error));
      }
    }
    await confirmation.catch((error: unknown) => errors.add(error));
    for (const error of errors) this.#onError(delivery.record, error);
  }

  #log({ topic, partition, offset }: ConsumerRecord, error: unknown): void {
    const job = `offset ${offset} of ${topic}, partition ${partition}`;
    this.#holder.connection.log(`queue ${this.#key.queue}: ${job} failed: ${JSON.stringify(describe(error))}`);
  }
}

/** Returns a text for a thrown value. A handler may throw anything, even a value for which `String` would throw. */
function describe(error: unknown): string {
  return error instanceof Error || typeof error === "string" ? messageOf(error) : inspect(error);
}
