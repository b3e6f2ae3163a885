import type { Connection } from "../connection.js";
import { INT32_MAX } from "../errors.js";
import { UnreportedFailures } from "./ledger.js";
import { Pipeline, type Settings } from "./pipeline.js";

/**
 * The pipelines of all clients. They share one listener for the process's `exit` event, because Node prints a warning
 * if an event has more than ten listeners.
 */
const livePipelines = new Set<Pipeline>();

function onProcessExit(): void {
  for (const pipeline of livePipelines) pipeline.onProcessExit();
}

/** A client's pipelines, one for each topic and set of options. */
export class Pipelines {
  readonly connection: Connection;
  readonly failures = new UnreportedFailures();
  isClosed = false;
  readonly #bySettings = new Map<string, Pipeline>();

  constructor(connection: Connection) {
    this.connection = connection;
  }

  /**
   * The default timeout of `flush` and `close`. It exceeds the retry timeout, because a last attempt may still be
   * running when that ends. The flush thus reports the attempt's error instead of `FLUSH_TIMEOUT`.
   */
  get flushTimeoutMs(): number {
    return Math.min(INT32_MAX, this.connection.retryTimeoutMs + 2 * this.connection.requestTimeoutMs);
  }

  get(settings: Settings): Pipeline {
    const key = JSON.stringify(settings);
    return this.#bySettings.get(key) ?? this.#create(key, settings);
  }

  /** Waits for all records. Rejects with the failures that no flush has reported. */
  async close(timeoutMs: number): Promise<void> {
    this.isClosed = true;
    await Promise.all([...this.#bySettings.values()].map((pipeline) => pipeline.close(timeoutMs)));
    const error = this.failures.toError();
    if (error) throw error;
  }

  #create(key: string, settings: Settings): Pipeline {
    const pipeline = new Pipeline(this.connection, settings, () => {
      this.#bySettings.delete(key);
      livePipelines.delete(pipeline);
      if (livePipelines.size === 0) process.off("exit", onProcessExit);
    });
    if (livePipelines.size === 0) process.on("exit", onProcessExit);
    livePipelines.add(pipeline);
    this.#bySettings.set(key, pipeline);
    return pipeline;
  }
}
