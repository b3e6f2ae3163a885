import { types } from "node:util";
import { type HeadwaterError, invalidOption } from "./errors.js";
import type { ConsumerRecord } from "./records.js";
import type { Tracing } from "./tracing.js";

/**
 * Throws unless the handler is a plain or async function. Calling a generator function does not run its body, so
 * records would count as processed although nothing has handled them.
 */
export function checkHandler(handler: unknown): void {
  if (typeof handler !== "function") throw invalidOption(`the handler has the type ${typeof handler}; pass a function`);
  if (types.isGeneratorFunction(handler)) throw generatorError();
}

/** Calls a handler in the record's trace context. */
export function runHandler<T>(
  handler: (argument: T) => unknown,
  argument: T,
  record: ConsumerRecord,
  tracing: Tracing | undefined,
): unknown {
  const result = tracing ? tracing.run(record, () => handler(argument)) : handler(argument);
  if (typeof result === "object" && types.isGeneratorObject(result)) throw generatorError();
  return result;
}

function generatorError(): HeadwaterError {
  return invalidOption("the handler is a generator, whose body would never run; pass a plain or an async function");
}
