import { invalidOption } from "./errors.js";
import type { PartitionData } from "./gen/headwater/v1/consumer_service.js";
import { Bound, type Position, type Record as WireRecord } from "./gen/headwater/v1/types.js";

/** Text is encoded as UTF-8. A null value is a tombstone. */
export type Data = string | Uint8Array | null;

/** A `Date` selects the first record with a timestamp at or after it. */
export type Start = "earliest" | "latest" | Date;

export interface Header<Value = Buffer | null> {
  name: string;
  value: Value;
}

export interface SendOptions {
  /** Records with the same key go to the same partition. */
  key?: Data;
  /** In an array, names may repeat. */
  headers?: Readonly<Record<string, Data>> | readonly Header<Data>[];
  /** A number counts milliseconds since the Unix epoch. Default: now. */
  timestamp?: Date | number;
}

export interface ConsumerRecord {
  /** As `namespace/name`. */
  topic: string;
  partition: number;
  offset: bigint;
  key: Buffer | null;
  value: Buffer | null;
  headers: Header[];
  /** Milliseconds since the Unix epoch. */
  timestamp: number;
}

/** Copies all bytes, so that the caller may reuse its buffers. */
export function toWire(value: Data, { key, headers, timestamp = Date.now() }: SendOptions): WireRecord {
  return {
    key: copy(key),
    value: copy(value),
    headers: listHeaders(headers).map((header) => ({ name: header.name, value: copy(header.value) })),
    timestampMs: toMilliseconds("timestamp", timestamp),
    offset: 0n,
    partition: 0,
  };
}

export function fromWire({ topic, partition, records }: PartitionData): ConsumerRecord[] {
  return records.map((record) => recordFromWire(topic, partition, record));
}

export function recordFromWire(topic: string, partition: number, record: WireRecord): ConsumerRecord {
  return {
    topic,
    partition,
    offset: record.offset,
    key: record.key ?? null,
    value: record.value ?? null,
    headers: record.headers.map(({ name, value }) => ({ name, value: value ?? null })),
    timestamp: Number(record.timestampMs ?? -1n),
  };
}

/** The upper bound that `ProduceRecordsResponse.batch_bytes_max` gives for a record's share of a batch. */
export function batchBytes({ key, value, headers }: WireRecord): number {
  let bytes = 32 + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += 10 + Buffer.byteLength(header.name) + (header.value?.length ?? 0);
  return bytes;
}

export function toPosition(start: Start | bigint = "earliest"): Position {
  if (start === "earliest") return { bound: Bound.EARLIEST };
  if (start === "latest") return { bound: Bound.LATEST };
  if (start instanceof Date) return { timestampMs: toMilliseconds("start", start) };
  if (typeof start === "bigint") return { offset: start };
  throw invalidOption(`start is ${String(start)}; it must be "earliest", "latest", a Date or a bigint offset`);
}

function listHeaders(headers: SendOptions["headers"]): readonly Header<Data>[] {
  if (headers === undefined) return [];
  if (Array.isArray(headers)) return headers as Header<Data>[];
  return Object.entries(headers as Record<string, Data>).map(([name, value]) => ({ name, value }));
}

function copy(data: Data | undefined): Buffer | undefined {
  if (data === null || data === undefined) return undefined;
  if (typeof data === "string" || data instanceof Uint8Array) return Buffer.from(data);
  throw invalidOption(`a key or value has the type ${typeof data}; it must be a string, a Uint8Array or null`);
}

function toMilliseconds(option: string, time: Date | number): bigint {
  if (Number.isSafeInteger(Number(time))) return BigInt(Number(time));
  throw invalidOption(`${option} is ${String(time)}; it must be a valid Date or whole milliseconds`);
}
