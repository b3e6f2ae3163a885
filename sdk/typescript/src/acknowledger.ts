import type { Connection } from "./connection.js";
import { fromEntry } from "./errors.js";
import { type Acknowledgement, QueueServiceService } from "./gen/headwater/v1/queue_service.js";
import type { QueueKey } from "./queues.js";

/** Keeps a request with the longest reasons near 1 MiB. */
const BATCH_MAX = 1000;

interface Pending {
  entry: Acknowledgement;
  resolve: (lockDurationMs: number) => void;
  reject: (error: unknown) => void;
}

/** Has one request in flight. The acknowledgements that arrive meanwhile share the next. */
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

  /** Resolves at the broker's confirmation, with the milliseconds that a renewed lock lasts. */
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
        // A rejected promise stays rejected.
        for (const { resolve } of batch) resolve(response.lockDurationMs);
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    this.#isSending = false;
  }
}
