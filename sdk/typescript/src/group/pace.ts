import type { GroupSettings } from "./options.js";

/** A batch should take this share of the timeout. */
const TIMEOUT_SHARE = 0.25;

/** Sizes batches by the time that the application took for the previous one. */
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
    // An application that blocks the event loop also blocks heartbeats, so the session limits its batches.
    const isBlocking = tickCount === this.#batch.tickCount;
    const timeoutMs = isBlocking ? Math.min(open.sessionTimeoutMs, processingTimeoutMs) : processingTimeoutMs;
    const fitting = Math.floor((count * TIMEOUT_SHARE * timeoutMs) / (performance.now() - startedAt));
    this.recordsMax = Math.max(1, Math.min(maxRecords, fitting));
    this.#batch = undefined;
  }
}
