import { isUtf8 } from "node:buffer";
import { types } from "node:util";
import { status } from "@grpc/grpc-js";
import { HeadwaterError, invalidOption, messageOf } from "./errors.js";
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

export interface TopicPartition {
  /** As `namespace/name`. */
  topic: string;
  /**
   * The name as the application gave it. For a queue's record, it is `topic`, without the namespace if that is the
   * client's namespace.
   */
  topicName: string;
  partition: number;
}

export interface ConsumerRecord extends TopicPartition {
  offset: bigint;
  key: Buffer | null;
  value: Buffer | null;
  headers: Header[];
  /** Milliseconds since the Unix epoch. */
  timestamp: number;
  /** Parses the value. Throws `INVALID_JSON` for a tombstone, and for anything but JSON in UTF-8. */
  json(): unknown;
}

/** A consumed record. Its fields are own properties, not getters, so that a record can be spread and cloned. */
export class ReceivedRecord implements ConsumerRecord {
  declare topic: string;
  declare topicName: string;
  declare partition: number;
  declare offset: bigint;
  declare key: Buffer | null;
  declare value: Buffer | null;
  declare headers: Header[];
  declare timestamp: number;
  readonly #topicId: string | undefined;

  constructor(
    source: TopicPartition & { topicId?: string },
    offset: bigint,
    key: Buffer | null,
    value: Buffer | null,
    headers: Header[],
    timestamp: number,
  ) {
    this.topic = source.topic;
    this.topicName = source.topicName;
    this.partition = source.partition;
    this.offset = offset;
    this.key = key;
    this.value = value;
    this.headers = headers;
    this.timestamp = timestamp;
    this.#topicId = source.topicId;
  }

  /** Returns the id of the topic from which a group has read the record. A copy of the record has none. */
  static topicIdOf(record: ConsumerRecord): string | undefined {
    return #topicId in record ? record.#topicId : undefined;
  }

  json(): unknown {
    const { topic, partition, offset, value } = this;
    try {
      if (value === null) throw new Error("it is a tombstone; check for a null value first");
      if (!isUtf8(value)) throw new Error("it is not UTF-8");
      return JSON.parse(value.toString());
    } catch (cause) {
      const message = `offset ${offset} of ${topic}, partition ${partition} is not JSON: ${messageOf(cause)}`;
      const metadata = { topic, partition: String(partition), offset: String(offset) };
      throw new HeadwaterError(message, { code: status.INVALID_ARGUMENT, reason: "INVALID_JSON", metadata, cause });
    }
  }
}

export function fromWire({ topic, partition, records }: PartitionData, topicName: string): ConsumerRecord[] {
  const source = { topic, topicName, partition };
  return records.map((record) => recordFromWire(source, record));
}

export function recordFromWire(source: TopicPartition, record: WireRecord): ConsumerRecord {
  const headers = record.headers.map(({ name, value }) => ({ name, value: value ?? null }));
  const timestamp = Number(record.timestampMs ?? -1n);
  return new ReceivedRecord(source, record.offset, record.key ?? null, record.value ?? null, headers, timestamp);
}

export function toPosition(start: Start | bigint = "earliest"): Position {
  if (start === "earliest") return { bound: Bound.EARLIEST };
  if (start === "latest") return { bound: Bound.LATEST };
  if (start instanceof Date) return { timestampMs: BigInt(toMilliseconds("start", start)) };
  if (typeof start === "bigint") return { offset: start };
  throw invalidOption(`start is ${String(start)}; it must be "earliest", "latest", a Date or a bigint offset`);
}

export function toMilliseconds(option: string, time: unknown): number {
  const isTime = typeof time === "number" || typeof time === "bigint" || types.isDate(time);
  if (isTime && Number.isSafeInteger(Number(time))) return Number(time);
  throw invalidOption(`${option} is ${String(time)}; it must be a valid Date or whole milliseconds`);
}
