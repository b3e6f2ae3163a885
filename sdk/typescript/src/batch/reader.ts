import { type ConsumerRecord, type Header, ReceivedRecord, type TopicPartition } from "../records.js";
import { decompress } from "./codecs.js";
import { crc32c } from "./crc32c.js";
import { Attribute, Field, HEADER_BYTES, MAGIC } from "./format.js";

/** The constructor that `Buffer.subarray` uses internally. A direct call skips the conversion of the arguments. */
const BufferView = Reflect.get(Buffer, Symbol.species) as new (
  memory: ArrayBufferLike,
  offset: number,
  length: number,
) => Buffer;

/** Throws unless the bytes are complete batches with correct checksums. */
export function verifyBatches(batches: Buffer): void {
  for (let start = 0; start < batches.length;) {
    const batch = batchAt(batches, start);
    if (batch.readUInt32BE(Field.CRC) !== crc32c(batch.subarray(Field.ATTRIBUTES))) {
      throw new Error(`the batch at offset ${batch.readBigInt64BE(Field.BASE_OFFSET)} has a wrong checksum`);
    }
    start += batch.length;
  }
}

function batchAt(batches: Buffer, start: number): Buffer {
  const length = Field.LEADER_EPOCH + batches.readInt32BE(start + Field.LENGTH);
  if (length < HEADER_BYTES || start + length > batches.length) throw new Error("a batch is incomplete");
  if (batches[start + Field.MAGIC] !== MAGIC) throw new Error("a batch has an unknown format");
  return batches.subarray(start, start + length);
}

/**
 * Decodes concatenated batches one record at a time. Keys and values share the memory of their batch.
 * It skips control batches. The broker has already replaced aborted batches with empty ones.
 */
export class BatchReader {
  readonly #source: TopicPartition;
  readonly #batches: Buffer;
  #nextBatchStart = 0;
  /** The records of the current batch, after decompression. */
  #records: Buffer;
  /**
   * Caches `#records.buffer`. The getters `buffer` and `byteOffset` take longer than decoding a field does, and
   * `subarray` would call them for every field.
   */
  #memory: ArrayBufferLike;
  #memoryOffset = 0;
  #position = 0;
  #remainingCount = 0;
  #baseOffset = 0n;
  #baseTimestamp = 0;
  #hasAppendTime = false;

  constructor(source: TopicPartition, batches: Buffer) {
    this.#source = source;
    this.#batches = batches;
    this.#records = batches;
    this.#memory = batches.buffer;
  }

  /** Returns nothing after the last record. Throws if a batch cannot be decoded. */
  next(): ConsumerRecord | undefined {
    while (this.#remainingCount <= 0) {
      if (this.#nextBatchStart === this.#batches.length) return undefined;
      this.#openBatch();
    }
    this.#remainingCount--;
    const end = this.#readVarint() + this.#position;
    // The record's attributes are unused.
    this.#position++;
    const timestampDelta = this.#readVarint();
    const offset = this.#baseOffset + BigInt(this.#readVarint());
    const key = this.#readField();
    const value = this.#readField();
    const headers: Header[] = [];
    for (let count = this.#readVarint(); count > 0; count--) {
      headers.push({ name: this.#readField()?.toString() ?? "", value: this.#readField() });
    }
    if (this.#position !== end) throw new Error(`the record at offset ${offset} has a wrong length`);
    const timestamp = this.#hasAppendTime ? this.#baseTimestamp : this.#baseTimestamp + timestampDelta;
    return new ReceivedRecord(this.#source, offset, key, value, headers, timestamp);
  }

  #openBatch(): void {
    const batch = batchAt(this.#batches, this.#nextBatchStart);
    const attributes = batch.readInt16BE(Field.ATTRIBUTES);
    const count = attributes & Attribute.CONTROL ? 0 : batch.readInt32BE(Field.RECORD_COUNT);
    const codec = count === 0 ? 0 : attributes & Attribute.CODEC;
    const records = batch.subarray(HEADER_BYTES);
    this.#records = codec === 0 ? records : decompress(codec, records);
    this.#memory = this.#records.buffer;
    this.#memoryOffset = this.#records.byteOffset;
    this.#position = 0;
    this.#remainingCount = count;
    this.#baseOffset = batch.readBigInt64BE(Field.BASE_OFFSET);
    this.#hasAppendTime = (attributes & Attribute.APPEND_TIME) !== 0;
    this.#baseTimestamp = Number(
      batch.readBigInt64BE(this.#hasAppendTime ? Field.MAX_TIMESTAMP : Field.BASE_TIMESTAMP),
    );
    this.#nextBatchStart += batch.length;
  }

  #readField(): Buffer | null {
    const length = this.#readVarint();
    if (length < 0) return null;
    const start = this.#position;
    this.#position += length;
    if (this.#position > this.#records.length) throw new Error("a record is incomplete");
    return new BufferView(this.#memory, this.#memoryOffset + start, length);
  }

  #readVarint(): number {
    const first = this.#readByte();
    // The lowest bit of a zigzag number is its sign. Dropping that bit first keeps the sum below 2^53, and so exact,
    // for every safe integer.
    let magnitude = (first & 0x7f) >> 1;
    for (let byte = first, factor = 64; byte > 0x7f; factor *= 128) {
      byte = this.#readByte();
      magnitude += (byte & 0x7f) * factor;
    }
    return first & 1 ? -magnitude - 1 : magnitude;
  }

  #readByte(): number {
    const byte = this.#records[this.#position++];
    if (byte === undefined) throw new Error("a record is incomplete");
    return byte;
  }
}
