import type { GroupSettings } from "./options.js";

/** Batches are sized so that the application needs this fraction of the timeout to process one. */
const TIMEOUT_SHARE = 0.25;

/** Chooses the number of records for the next batch from the time that the application took for the previous batch. */
export class Pace {
  recordsMax: number;
  readonly #settings: GroupSettings;
  #batch: { count: number; startedAt: number; tickCount: number } | undefined;

  constructor(settings: GroupSettings) {
    this.#settings = settings;
    this.recordsMax = settings.maxRecords;
  }

  onDelivered(count: number, tickCount: number): void {
    this.#batch = { count, startedAt: performance.now(), tickCount };
  }

  onFinished(tickCount: number): void {
    if (!this.#batch) return;
    const { count, startedAt } = this.#batch;
    const { processingTimeoutMs, maxRecords, open } = this.#settings;
    // If the session's timer did not tick during the batch, the application blocked the event loop. That also stops
    // heartbeats, so a batch must then fit into the session timeout too.
    const isBlocking = tickCount === this.#batch.tickCount;
    const timeoutMs = isBlocking ? Math.min(open.sessionTimeoutMs, processingTimeoutMs) : processingTimeoutMs;
    const fitting = Math.floor((count * TIMEOUT_SHARE * timeoutMs) / (performance.now() - startedAt));
    this.recordsMax = Math.max(1, Math.min(maxRecords, fitting));
    this.#batch = undefined;
  }
}
