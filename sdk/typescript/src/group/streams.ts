// Support for Node's streams. When a loop asks for more records, it has processed the previous records. A Node stream
// asks earlier, because it buffers records ahead of its sink.
import { Socket } from "node:net";
import type { Writable } from "node:stream";
import { finished } from "node:stream/promises";
import { invalidOption } from "../errors.js";
import type { ConsumerRecord } from "../records.js";

const STACK_FRAMES = 16;
const READER_FRAME = /node:internal\/(streams\/(from|pipeline|duplexify|operators)|webstreams\/)/;
/** Stack frames below an event emitter or an `await` did not make the current call, so the search stops at them. */
const BOUNDARY_FRAME = /node:events|\bat async /;
/**
 * The exception to `BOUNDARY_FRAME`: these `async` frames show that a Node stream awaits a generator, which in turn
 * reads the consumer.
 */
const AWAITING_READER_FRAME = /\bat async (\S+ \(node:internal\/streams\/from|pumpTo\w+ \(node:internal\/streams\/)/;

/**
 * Whether a Node stream is iterating over the consumer. A stream calls the same iterator methods as a `for await` loop,
 * so only the call stack tells them apart.
 */
export function isCalledByStream(): boolean {
  const limit = Error.stackTraceLimit;
  Reflect.set(Error, "stackTraceLimit", STACK_FRAMES);
  const stack: unknown = new Error().stack;
  Reflect.set(Error, "stackTraceLimit", limit);
  const [direct = ""] = String(stack).split(BOUNDARY_FRAME);
  return READER_FRAME.test(direct) || AWAITING_READER_FRAME.test(String(stack));
}

interface Source {
  each(handler: (record: ConsumerRecord) => unknown): Promise<void>;
  close(): Promise<void>;
}

/** Writes one record at a time, and counts it as processed when the sink has called back. */
export async function pipe(
  source: Source,
  sink: Writable,
  toChunk: (record: ConsumerRecord) => unknown,
): Promise<void> {
  if ("read" in sink && !(sink instanceof Socket)) {
    throw invalidOption(
      "the sink is also readable, so it may confirm a record that it only buffers; pass the last stream",
    );
  }
  let failWrite: ((error: unknown) => void) | undefined;
  const ended = finished(sink, { readable: false });
  // A destroyed sink may never call the callback of a pending write, so `stop` fails that write itself.
  const stop = (error: unknown) => {
    failWrite?.(error);
    source.close().catch(() => {});
  };
  ended.then(() => stop(invalidOption("the sink has ended")), stop);
  try {
    await source.each(
      (record) =>
        new Promise<void>((resolve, reject) => {
          failWrite = reject;
          sink.write(toChunk(record), (error) => (error ? reject(error) : resolve()));
        }),
    );
  } catch (error) {
    sink.destroy();
    throw error;
  }
  sink.end();
  await ended;
}
