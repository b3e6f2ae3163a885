import type { HeadwaterError } from "./errors.js";

const BACKOFF_MIN_MS = 50;
export const BACKOFF_MAX_MS = 1000;

/** Exponential delays with jitter. */
export class Backoff {
  #ceilingMs = BACKOFF_MIN_MS;

  /** Returns the delay before the next attempt. If `error` has a `retryAfterMs`, the delay is at least that long. */
  next(error: HeadwaterError): number {
    const delayMs = (this.#ceilingMs * (1 + Math.random())) / 2;
    this.#ceilingMs = Math.min(2 * this.#ceilingMs, BACKOFF_MAX_MS);
    return Math.max(error.retryAfterMs ?? 0, BACKOFF_MIN_MS, delayMs);
  }

  reset(): void {
    this.#ceilingMs = BACKOFF_MIN_MS;
  }
}
