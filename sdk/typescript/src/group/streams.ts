// Node's streams read ahead of their sink, so for them a request for records does not mean that the last are processed.
import { Socket } from "node:net";
import type { Writable } from "node:stream";
import { finished } from "node:stream/promises";
import { invalidOption } from "../errors.js";
import type { ConsumerRecord } from "../records.js";

const STACK_FRAMES = 16;
const READER_FRAME = /node:internal\/(streams\/(from|pipeline|duplexify|operators)|webstreams\/)/;
/** The frames below an event's listener, or below an `await`, are not the listener's readers. */
const BOUNDARY_FRAME = /node:events|\bat async /;
/** These frames await the next item of a generator, and so read through it. */
const AWAITING_READER_FRAME = /\bat async (\S+ \(node:internal\/streams\/from|pumpTo\w+ \(node:internal\/streams\/)/;

/** Whether one of Node's streams is iterating. They use the same protocol as a loop, so only the stack shows it. */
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
  // A destroyed sink may never call back.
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
