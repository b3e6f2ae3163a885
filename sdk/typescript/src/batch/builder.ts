import { Compression, type Producer } from "../gen/headwater/v1/types.js";
import type { Data, Header } from "../records.js";
import { codecId, compressorOf } from "./codecs.js";
import { crc32c } from "./crc32c.js";
import { Field, HEADER_BYTES, MAGIC } from "./format.js";

/** The most bytes that an encoded record takes in addition to its key, value and headers. */
const RECORD_OVERHEAD_BYTES = 32;
const HEADER_OVERHEAD_BYTES = 10;
/**
 * JavaScript's bit operators work on 32 bits. A number below this limit fits 31 bits after zigzag encoding, so it needs
 * no `bigint`.
 */
const SMALL_LIMIT = 2 ** 30;

export interface RecordContent {
  key: Uint8Array | null;
  value: Data;
  headers: readonly Header<Data>[];
  timestamp: number;
}

/** Returns an upper bound for the bytes that the record takes in an uncompressed batch. */
export function recordBytesMax({ key, value, headers }: RecordContent): number {
  let bytes = RECORD_OVERHEAD_BYTES + byteLength(key) + byteLength(value);
  for (const header of headers) bytes += HEADER_OVERHEAD_BYTES + byteLength(header.name) + byteLength(header.value);
  return bytes;
}

/** Encodes records into one batch. It copies their bytes, so the caller may reuse its buffers. */
export class BatchBuilder {
  count = 0;
  #buffer: Buffer;
  #end = HEADER_BYTES;
  #baseTimestamp = 0;
  #maxTimestamp = 0;

  constructor(capacityBytes: number) {
    this.#buffer = Buffer.allocUnsafe(HEADER_BYTES + capacityBytes);
  }

  /** The size without compression. */
  get bytes(): number {
    return this.#end;
  }

  /** `bytesMax` is the result of `recordBytesMax`. */
  append({ key, value, headers, timestamp }: RecordContent, bytesMax: number): void {
    if (this.#end + bytesMax > this.#buffer.length) this.#grow(bytesMax);
    if (this.count === 0) this.#baseTimestamp = timestamp;
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp;
    const timestampDelta = timestamp - this.#baseTimestamp;
    const valueBytes = byteLength(value);

    // The first byte holds the record's attributes, which are unused.
    let length = 1 + varintBytes(timestampDelta) + varintBytes(this.count) + varintBytes(headers.length);
    length += fieldBytes(byteLength(key)) + fieldBytes(valueBytes);
    for (const header of headers) length += fieldBytes(byteLength(header.name)) + fieldBytes(byteLength(header.value));

    this.#writeVarint(length);
    this.#buffer[this.#end++] = 0;
    this.#writeVarint(timestampDelta);
    this.#writeVarint(this.count++);
    this.#writeField(key, byteLength(key));
    this.#writeField(value, valueBytes);
    this.#writeVarint(headers.length);
    for (const header of headers) {
      this.#writeField(header.name, byteLength(header.name));
      this.#writeField(header.value, byteLength(header.value));
    }
  }

  /** Returns the encoded batch. Its producer fields and its checksum are not set yet; `stamp` writes them. */
  build(compression: Compression): Buffer {
    const plain = this.#buffer.subarray(0, this.#end);
    const compress = compressorOf(compression);
    const batch = compress
      ? Buffer.concat([plain.subarray(0, HEADER_BYTES), compress(plain.subarray(HEADER_BYTES))])
      : plain;
    batch.writeBigInt64BE(0n, Field.BASE_OFFSET);
    batch.writeInt32BE(batch.length - Field.LEADER_EPOCH, Field.LENGTH);
    batch.writeInt32BE(-1, Field.LEADER_EPOCH);
    batch.writeInt8(MAGIC, Field.MAGIC);
    batch.writeInt16BE(codecId(compress ? compression : Compression.NONE), Field.ATTRIBUTES);
    batch.writeInt32BE(this.count - 1, Field.LAST_OFFSET_DELTA);
    batch.writeBigInt64BE(BigInt(this.#baseTimestamp), Field.BASE_TIMESTAMP);
    batch.writeBigInt64BE(BigInt(this.#maxTimestamp), Field.MAX_TIMESTAMP);
    batch.writeInt32BE(this.count, Field.RECORD_COUNT);
    return batch;
  }

  #grow(bytes: number): void {
    const grown = Buffer.allocUnsafe(Math.max(2 * this.#buffer.length, this.#end + bytes));
    this.#buffer.copy(grown, 0, 0, this.#end);
    this.#buffer = grown;
  }

  #writeField(data: Data, bytes: number): void {
    this.#writeVarint(data === null ? -1 : bytes);
    if (typeof data === "string") this.#buffer.write(data, this.#end);
    else if (data !== null) this.#buffer.set(data, this.#end);
    this.#end += bytes;
  }

  #writeVarint(value: number): void {
    const buffer = this.#buffer;
    if (Math.abs(value) < SMALL_LIMIT) {
      let rest = (value << 1) ^ (value >> 31);
      for (; rest > 0x7f; rest >>>= 7) buffer[this.#end++] = rest | 0x80;
      buffer[this.#end++] = rest;
    } else {
      let rest = zigzag(value);
      for (; rest > 0x7fn; rest >>= 7n) buffer[this.#end++] = Number(rest & 0x7fn) | 0x80;
      buffer[this.#end++] = Number(rest);
    }
  }
}

/** Writes the producer and the checksum into a batch. */
export function stamp(batch: Buffer, producer: Producer, baseSequence: number): Buffer {
  batch.writeBigInt64BE(producer.id, Field.PRODUCER_ID);
  batch.writeInt16BE(producer.epoch, Field.PRODUCER_EPOCH);
  batch.writeInt32BE(baseSequence, Field.BASE_SEQUENCE);
  batch.writeUInt32BE(crc32c(batch.subarray(Field.ATTRIBUTES)), Field.CRC);
  return batch;
}

function byteLength(data: Data): number {
  if (data === null) return 0;
  return typeof data === "string" ? Buffer.byteLength(data) : data.length;
}

/**
 * Returns the size of a field with its length prefix. A null field has the prefix -1, which takes one byte as the
 * prefix 0 does, so the caller may pass 0 for null.
 */
function fieldBytes(length: number): number {
  return varintBytes(length) + length;
}

function varintBytes(value: number): number {
  if (Math.abs(value) >= SMALL_LIMIT) return Math.ceil(zigzag(value).toString(2).length / 7);
  const bits = 32 - Math.clz32((value << 1) ^ (value >> 31));
  return bits <= 7 ? 1 : ((bits + 6) / 7) | 0;
}

function zigzag(value: number): bigint {
  return (BigInt(value) << 1n) ^ (BigInt(value) >> 63n);
}
