/**
 * Calls `interrupt` at once when the generator is told to end. A generator queues `return` and `throw` behind a request
 * that waits for records, so a destroyed stream would otherwise never close.
 */
export function interruptible<T>(generator: AsyncGenerator<T, void>, interrupt: () => void): AsyncGenerator<T, void> {
  for (const method of ["return", "throw"] as const) {
    const end = generator[method].bind(generator) as (argument: unknown) => ReturnType<typeof generator.next>;
    generator[method] = (argument: unknown) => {
      interrupt();
      return end(argument);
    };
  }
  return generator;
}
