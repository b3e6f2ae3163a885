import { createRequire } from "node:module";

const POLYNOMIAL = 0x82f63b78;
/** Entry `256 * n + byte` is the checksum of that byte followed by n zeros. */
const TABLE = new Int32Array(8 * 256);
const entry = (zeros: number, byte: number) => TABLE[256 * zeros + (byte & 0xff)] as number;

for (let index = 0; index < TABLE.length; index++) {
  let crc = index < 256 ? index : (TABLE[index - 256] as number);
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  TABLE[index] = crc;
}

/** Computes CRC-32C eight bytes at a time, on any platform. */
export function portableCrc32c(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = -1;
  let index = 0;
  for (; index + 8 <= bytes.length; index += 8) {
    const low = crc ^ view.getInt32(index, true);
    const high = view.getInt32(index + 4, true);
    crc = entry(7, low) ^ entry(6, low >>> 8) ^ entry(5, low >>> 16) ^ entry(4, low >>> 24);
    crc ^= entry(3, high) ^ entry(2, high >>> 8) ^ entry(1, high >>> 16) ^ entry(0, high >>> 24);
  }
  for (; index < bytes.length; index++) crc = entry(0, crc ^ view.getUint8(index)) ^ (crc >>> 8);
  return ~crc >>> 0;
}

/**
 * Loads the native CRC-32C of an optional dependency. Returns undefined if the package is not installed, or has no
 * build for this platform.
 */
function loadNative(): typeof portableCrc32c | undefined {
  try {
    return (createRequire(import.meta.url)("@node-rs/crc32") as { crc32c: typeof portableCrc32c }).crc32c;
  } catch {
    return undefined;
  }
}

export const crc32c = loadNative() ?? portableCrc32c;
