/**
 * Makes the generator's `return` and `throw` call `interrupt` first.
 *
 * An async generator runs `return` and `throw` only after a pending `next` has finished, and `next` may wait for
 * records forever. Without the interrupt, a Node stream that reads the generator would never close after `destroy`.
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
