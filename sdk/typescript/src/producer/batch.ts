import { BatchBuilder, type RecordContent, recordBytesMax, stamp } from "../batch/builder.js";
import { compressorOf } from "../batch/codecs.js";
import { BatchReader } from "../batch/reader.js";
import type { ProduceStreamBatch } from "../gen/headwater/v1/producer_service.js";
import { Compression, type Producer, Record as WireRecord } from "../gen/headwater/v1/types.js";
import type { Ticket } from "./ledger.js";

/** If a batch is sent as protobuf records, the broker accepts at most this many records and headers together. */
const ENTRIES_MAX = 100_000;
/** An estimate of the memory that a queued record takes for its JavaScript objects and its promise. */
const QUEUED_OVERHEAD_BYTES = 512;
const NO_SOURCE = { topic: "", topicName: "", partition: 0 };
const NO_BYTES = Buffer.alloc(0);

export interface Entry {
  content: RecordContent;
  ticket: Ticket;
}

/** The content of a request, and the bytes of flow-control credit that it uses on the stream. */
export interface Payload {
  fields: Pick<ProduceStreamBatch, "producer" | "baseSequence" | "records" | "batch">;
  creditBytes: number;
}

/** Returns the bytes that a record counts towards `queueBytes`. */
export function queuedBytes(recordBytes: number): number {
  return recordBytes + QUEUED_OVERHEAD_BYTES;
}

/**
 * A batch of encoded records, from the first append until it is stored or fails. Each record has a `Ticket`, which
 * receives the record's result.
 */
export class Batch {
  readonly tickets: Ticket[] = [];
  readonly createdAt: number;
  /** The bytes that the batch counts towards `queueBytes`. */
  queuedBytes = 0;
  /** Whether the batch takes more records. False once it is full, has been sent, or was queued during a failure. */
  isOpen = true;
  /** True if an attempt ended without a definite result. The batch must then be resent unchanged, or not at all. */
  mayBeStored = false;
  sequence: number | undefined;
  readonly #builder: BatchBuilder;
  #entryCount = 0;
  #payload: Payload | undefined;

  constructor(capacityBytes: number, createdAt = performance.now()) {
    this.#builder = new BatchBuilder(capacityBytes);
    this.createdAt = createdAt;
  }

  /** Builds a closed batch from `entries`, which are some records of `original`. It keeps the creation time. */
  static from(entries: readonly Entry[], original: Batch): Batch {
    const batch = new Batch(0, original.createdAt);
    for (const { content, ticket } of entries) batch.append(content, recordBytesMax(content), ticket);
    batch.isOpen = false;
    return batch;
  }

  /** The size without compression. */
  get bytes(): number {
    return this.#builder.bytes;
  }

  fits(content: RecordContent, recordBytes: number, batchBytesMax: number): boolean {
    const hasEntries = this.#entryCount + content.headers.length < ENTRIES_MAX;
    return this.isOpen && hasEntries && this.bytes + recordBytes <= batchBytesMax;
  }

  append(content: RecordContent, recordBytes: number, ticket: Ticket): void {
    this.#builder.append(content, recordBytes);
    this.#entryCount += 1 + content.headers.length;
    this.queuedBytes += queuedBytes(recordBytes);
    this.tickets.push(ticket);
  }

  /** Decodes the records again. */
  entries(): Entry[] {
    const reader = new BatchReader(NO_SOURCE, this.#builder.build(Compression.NONE));
    return this.tickets.map((ticket) => ({ content: reader.next() as RecordContent, ticket }));
  }

  plainRecords(): WireRecord[] {
    return this.entries().map(({ content }) => toWire(content));
  }

  /** Encodes the batch with its `sequence`. Later calls return the same bytes, until `unnumber` is called. */
  payload(producer: Producer, compression: Compression): Payload {
    this.isOpen = false;
    return (this.#payload ??= this.#encode(producer, this.sequence ?? 0, compression));
  }

  /** Frees the sequence numbers of a batch that is certainly not stored. */
  unnumber(): void {
    this.sequence = undefined;
    this.mayBeStored = false;
    this.#payload = undefined;
  }

  #encode(producer: Producer, baseSequence: number, compression: Compression): Payload {
    if (compression === Compression.NONE || compressorOf(compression)) {
      const batch = stamp(this.#builder.build(compression), producer, baseSequence);
      return { fields: { producer: undefined, records: [], batch }, creditBytes: batch.length };
    }
    const records = this.plainRecords();
    const creditBytes = records.reduce((sum, record) => sum + WireRecord.encode(record).finish().length, 0);
    return { fields: { producer, baseSequence, records, batch: NO_BYTES }, creditBytes };
  }
}

/** Converts a record of `Batch.entries` to protobuf. Such a record was decoded, so it holds buffers, never strings. */
function toWire({ key, value, headers, timestamp }: RecordContent): WireRecord {
  const optional = (data: unknown) => (data ?? undefined) as Buffer | undefined;
  return {
    key: optional(key),
    value: optional(value),
    headers: headers.map((header) => ({ name: header.name, value: optional(header.value) })),
    timestampMs: BigInt(timestamp),
    offset: 0n,
    partition: 0,
  };
}
