import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import lz4 from "lz4js";
import snappy from "snappyjs";
import { BatchBuilder, type RecordContent, recordBytesMax, stamp } from "../src/batch/builder.js";
import { codecId, decompress, DECOMPRESSED_BYTES_MAX } from "../src/batch/codecs.js";
import { crc32c, portableCrc32c } from "../src/batch/crc32c.js";
import { BatchReader, verifyBatches } from "../src/batch/reader.js";
import { Compression } from "../src/index.js";
import { partitionOfKey } from "../src/producer/murmur2.js";

const SOURCE = { topic: "shop/orders", topicName: "orders", partition: 0 };

function build(contents: RecordContent[]): Buffer {
  const builder = new BatchBuilder(0);
  for (const content of contents) builder.append(content, recordBytesMax(content));
  return stamp(builder.build(Compression.NONE), { id: 1n, epoch: 0 }, 0);
}

test("both checksums are CRC-32C, at every length and alignment", () => {
  assert.equal(portableCrc32c(Buffer.from("123456789")), 0xe3069283);
  const bytes = randomBytes(64);
  for (let start = 0; start <= bytes.length; start++) {
    assert.equal(portableCrc32c(bytes.subarray(start)), crc32c(bytes.subarray(start)), bytes.toString("hex"));
  }
});

test("a key's hash is that of Kafka's Java client", () => {
  assert.equal(partitionOfKey(Buffer.from("abc"), 2 ** 31), 479470107);
});

test("records survive encoding at the boundaries of variable-length numbers", () => {
  const sizes = [0, 63, 64, 8191, 8192, 1 << 20];
  const timestamps = [2 ** 40, 0, 2 ** 40 + 2 ** 30, 2 ** 40 - 2 ** 30, 2 ** 40 - 65, Number.MAX_SAFE_INTEGER];
  const contents = sizes.map((size, index) => ({
    key: size === 0 ? null : randomBytes(size),
    value: size === 63 ? null : randomBytes(size),
    headers: [{ name: "é".repeat(index * 20), value: size === 64 ? null : randomBytes(size) }],
    timestamp: timestamps[index] as number,
  }));
  const reader = new BatchReader(SOURCE, build(contents));
  contents.forEach((content, index) => {
    assert.deepEqual({ ...reader.next() }, { ...SOURCE, ...content, offset: BigInt(index) });
  });
  assert.equal(reader.next(), undefined);
});

test("a changed or truncated batch is rejected", () => {
  const batch = build([{ key: null, value: "tea", headers: [], timestamp: 0 }]);
  verifyBatches(Buffer.concat([batch, batch]));
  assert.throws(() => verifyBatches(batch.subarray(0, -1)), /incomplete/);
  batch.write("p", batch.indexOf("tea"));
  assert.throws(() => verifyBatches(batch), /wrong checksum/);
});

for (const [compression, compress] of [
  [Compression.GZIP, gzipSync],
  [Compression.SNAPPY, (bytes: Buffer) => snappy.compress(bytes)],
  [Compression.LZ4, (bytes: Buffer) => Buffer.from(lz4.compress(bytes))],
] as const) {
  test(`codec ${codecId(compression)} decompresses up to the limit`, () => {
    const bytes = Buffer.alloc(DECOMPRESSED_BYTES_MAX + 1, "tea");
    assert.ok(decompress(codecId(compression), compress(bytes.subarray(1))).equals(bytes.subarray(1)));
    assert.throws(() => decompress(codecId(compression), compress(bytes)), /8388608/);
  });
}
