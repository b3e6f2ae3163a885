import type { Connection } from "./connection.js";
import { fromEntry } from "./errors.js";
import { type Acknowledgement, QueueServiceService } from "./gen/headwater/v1/queue_service.js";
import type { QueueKey } from "./queues.js";

/** The most acknowledgements in one request. The request then has about 1 MiB even if every `reason` is long. */
const BATCH_MAX = 1000;

interface Pending {
  entry: Acknowledgement;
  resolve: (lockDurationMs: number) => void;
  reject: (error: unknown) => void;
}

/**
 * Sends a worker's acknowledgements, one request at a time. Acknowledgements that arrive during a request are sent
 * together in the next request.
 */
export class Acknowledger {
  readonly #connection: Connection;
  readonly #key: QueueKey;
  readonly #pending: Pending[] = [];
  readonly #closed = new AbortController();
  #isSending = false;

  constructor(connection: Connection, key: QueueKey) {
    this.#connection = connection;
    this.#key = key;
  }

  /**
   * Resolves when the broker confirms `entry`. For a renewal, the result is the lock's new duration in milliseconds.
   */
  send(entry: Acknowledgement): Promise<number> {
    if (!this.#isSending) setImmediate(() => void this.#sendPending());
    this.#isSending = true;
    return new Promise((resolve, reject) => this.#pending.push({ entry, resolve, reject }));
  }

  close(): void {
    this.#closed.abort();
  }

  async #sendPending(): Promise<void> {
    const { signal } = this.#closed;
    while (this.#pending.length > 0) {
      const batch = this.#pending.splice(0, BATCH_MAX);
      const request = { ...this.#key, acknowledgements: batch.map(({ entry }) => entry) };
      try {
        const response = await this.#connection.call(QueueServiceService.acknowledge, request, { signal });
        for (const { index, error } of response.failures) batch[index]?.reject(error && fromEntry(error));
        // The entries that failed were rejected above. Resolving their promises now has no effect.
        for (const { resolve } of batch) resolve(response.lockDurationMs);
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    this.#isSending = false;
  }
}
