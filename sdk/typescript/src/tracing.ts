import { createRequire } from "node:module";
import { invalidOption, messageOf } from "./errors.js";
import type { ConsumerRecord, Data, Header } from "./records.js";

type Api = typeof import("@opentelemetry/api");

/** Carries OpenTelemetry's context in headers, with the application's global propagator. */
export class Tracing {
  readonly #api: Api;

  constructor() {
    try {
      this.#api = createRequire(import.meta.url)("@opentelemetry/api") as Api;
    } catch (error) {
      throw invalidOption(`tracing needs the package @opentelemetry/api; install it (${messageOf(error)})`);
    }
  }

  /**
   * Returns the headers with the active trace context added. If a forwarded record already has trace headers, they are
   * replaced.
   */
  inject(headers: readonly Header<Data>[]): readonly Header<Data>[] {
    const carrier: Record<string, string> = {};
    this.#api.propagation.inject(this.#api.context.active(), carrier);
    const kept = headers.filter(({ name }) => !Object.hasOwn(carrier, name));
    return [...kept, ...Object.entries(carrier).map(([name, value]) => ({ name, value }))];
  }

  /** Runs `action` in the trace context that the record's producer has put into the headers. */
  run<T>({ headers }: ConsumerRecord, action: () => T): T {
    const { context, propagation } = this.#api;
    const extracted = propagation.extract(context.active(), headers, {
      keys: (carrier) => carrier.map(({ name }) => name),
      get: (carrier, key) => carrier.findLast(({ name }) => name === key)?.value?.toString(),
    });
    return context.with(extracted, action);
  }
}
