const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;

/** Returns the partition that Kafka's Java client chooses for a key. */
export function partitionOfKey(key: Uint8Array, partitionCount: number): number {
  const byte = (index: number) => key[index] as number;
  let hash = SEED ^ key.length;
  let index = 0;
  for (; index + 4 <= key.length; index += 4) {
    let word = byte(index) | (byte(index + 1) << 8) | (byte(index + 2) << 16) | (byte(index + 3) << 24);
    word = Math.imul(word, MULTIPLIER);
    word = Math.imul(word ^ (word >>> 24), MULTIPLIER);
    hash = Math.imul(hash, MULTIPLIER) ^ word;
  }
  if (index < key.length) {
    for (let shift = 0; index < key.length; shift += 8) hash ^= byte(index++) << shift;
    hash = Math.imul(hash, MULTIPLIER);
  }
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER);
  return ((hash ^ (hash >>> 15)) & 0x7fffffff) % partitionCount;
}
