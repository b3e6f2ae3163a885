import type { Connection } from "../connection.js";
import type { HeadwaterError } from "../errors.js";

const INTERVAL_MS = 5000;

/** Logs a topic's first failure at once. Later ones are counted, and logged per reason every five seconds. */
export class FailureLog {
  readonly #connection: Connection;
  readonly #topic: string;
  readonly #unlogged = new Map<string, { count: number; error: HeadwaterError }>();
  #timer: NodeJS.Timeout | undefined;

  constructor(connection: Connection, topic: string) {
    this.#connection = connection;
    this.#topic = topic;
  }

  add(count: number, error: HeadwaterError): void {
    const reason = error.reason ?? "no response";
    this.#unlogged.set(reason, { count: count + (this.#unlogged.get(reason)?.count ?? 0), error });
    if (!this.#timer) this.#writeAndPause();
  }

  /** Logs the counted failures now. */
  write(): void {
    for (const [reason, { count, error }] of this.#unlogged) {
      const records = count === 1 ? "1 record" : `${count} records`;
      this.#connection.log(`producing to ${this.#topic} failed for ${records} (${reason}): ${error.message}`);
    }
    this.#unlogged.clear();
  }

  #writeAndPause(): void {
    this.#timer = this.#unlogged.size > 0 ? setTimeout(() => this.#writeAndPause(), INTERVAL_MS).unref() : undefined;
    this.write();
  }
}
