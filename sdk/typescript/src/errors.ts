import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { type ServiceError, status } from "@grpc/grpc-js";
import type { Error as EntryError } from "./gen/headwater/v1/types.js";

/** If an error has one of these codes and no `reason` from the broker, the connection or the stream has broken. */
const TRANSPORT_CODES = [status.CANCELLED, status.INTERNAL, status.UNKNOWN];
export const INT32_MAX = 2 ** 31 - 1;

export interface Details {
  code: status;
  reason?: string;
  metadata?: Record<string, string>;
  retryAfterMs?: number;
  cause?: unknown;
}

/** A failure that the broker, the connection or the client reports. */
export class HeadwaterError extends Error {
  override readonly name = "HeadwaterError";
  /** The gRPC status code. */
  readonly code: status;
  /**
   * A stable identifier such as `TOPIC_NOT_FOUND`, absent if the connection failed.
   * The client's own reasons are `INVALID_OPTION`, `QUEUE_FULL`, `FLUSH_TIMEOUT`, `INVALID_JSON` and `CLOSED`.
   */
  readonly reason: string | undefined;
  /** Named details, such as a limit or the valid range. */
  readonly metadata: Readonly<Record<string, string>>;
  /** The minimum delay before a retry, absent if the failure is permanent. */
  readonly retryAfterMs: number | undefined;

  constructor(message: string, details: Details) {
    super(message, details.cause === undefined ? {} : { cause: details.cause });
    this.code = details.code;
    this.reason = details.reason;
    this.metadata = details.metadata ?? {};
    this.retryAfterMs = details.retryAfterMs;
  }
}

/**
 * The lock of a delivery had ended before the broker received its outcome, so the record may be delivered again. There
 * are three causes: the lock has expired, the queue's coordinator has changed, or an earlier attempt of the same call
 * has already taken effect.
 */
export class LockLostError extends HeadwaterError {
  constructor(message: string, metadata?: Record<string, string>) {
    super(message, { code: status.FAILED_PRECONDITION, reason: "RECORD_NOT_LOCKED", metadata });
  }
}

export function isOutcomeUnknown({ code, reason, message }: HeadwaterError): boolean {
  if (reason !== undefined) return code === status.UNKNOWN || code === status.DEADLINE_EXCEEDED;
  // grpc-js has no error code for a request that was never sent. Only these messages show that case.
  return !/No connection established|Name resolution failed/.test(message);
}

export function hasReason(error: unknown, ...reasons: string[]): boolean {
  return error instanceof HeadwaterError && reasons.includes(error.reason ?? "");
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Returns the error with more text in its message. */
export function extend(cause: unknown, text: string): HeadwaterError {
  const details = cause instanceof HeadwaterError ? cause : { code: status.UNKNOWN, cause };
  return new HeadwaterError(`${messageOf(cause)}; ${text}`, details);
}

export function isTransient(error: unknown): error is HeadwaterError & { retryAfterMs: number } {
  return error instanceof HeadwaterError && error.retryAfterMs !== undefined;
}

/** Returns a transient error for a failed connection. The request may be retried. */
export function unavailable(message: string, code = status.UNAVAILABLE): HeadwaterError {
  return new HeadwaterError(message, { code, retryAfterMs: 0 });
}

export function invalidOption(message: string): HeadwaterError {
  return new HeadwaterError(message, { code: status.INVALID_ARGUMENT, reason: "INVALID_OPTION" });
}

export function closed(subject: string): HeadwaterError {
  return new HeadwaterError(`the ${subject} is closed`, { code: status.CANCELLED, reason: "CLOSED" });
}

/**
 * Validates an integer option, and returns it. Undefined is valid. The default `max` is the largest value that fits
 * both a Node timer and a 32-bit protobuf field.
 */
export function integer<T extends number | undefined>(option: string, value: T, min: number, max = INT32_MAX): T {
  if (value === undefined || (Number.isInteger(value) && min <= value && value <= max)) return value;
  throw invalidOption(`${option} is ${value}; it must be an integer from ${min} to ${max}`);
}

export function fromEntry({ message, retriable, ...details }: EntryError): HeadwaterError {
  if (details.reason === "RECORD_NOT_LOCKED") return new LockLostError(message, details.metadata);
  // eslint-disable-next-line @typescript-eslint/no-unsafe-enum-assignment -- google.rpc.Code has the numbers of `status`.
  return new HeadwaterError(message, { ...details, retryAfterMs: retriable ? 0 : undefined });
}

export function fromStatus({ code, details: message, metadata }: ServiceError, address: string): HeadwaterError {
  const [trailer] = metadata.get("grpc-status-details-bin");
  const details: Details = { code, ...(Buffer.isBuffer(trailer) ? decodeDetails(trailer) : {}) };
  const isTransport = details.reason === undefined && TRANSPORT_CODES.includes(code);
  if (isTransport || code === status.UNAVAILABLE || code === status.DEADLINE_EXCEEDED) details.retryAfterMs ??= 0;
  return new HeadwaterError(details.reason ? message : `${status[code]} from ${address}: ${message}`, details);
}

/** Reads `ErrorInfo` and `RetryInfo` from a `google.rpc.Status`. Returns no details if the status is malformed. */
function decodeDetails(encoded: Uint8Array): Partial<Details> {
  const details: Partial<Details> = {};
  try {
    for (const any of decode(encoded).messages(3)) {
      const [detail] = any.messages(2);
      if (any.text(1).endsWith("/google.rpc.ErrorInfo") && detail?.text(2) === "headwater.dev") {
        details.reason = detail.text(1);
        details.metadata = Object.fromEntries(detail.messages(3).map((entry) => [entry.text(1), entry.text(2)]));
      } else if (any.text(1).endsWith("/google.rpc.RetryInfo")) {
        const [delay] = detail?.messages(1) ?? [];
        details.retryAfterMs = delay ? delay.number(1) * 1000 + delay.number(2) / 1e6 : 0;
      }
    }
    return details;
  } catch {
    return {};
  }
}

/** A protobuf message, accessed by field number. */
interface Fields {
  number(field: number): number;
  text(field: number): string;
  messages(field: number): Fields[];
}

function decode(encoded: Uint8Array): Fields {
  const numbers = new Map<number, number>();
  const bytes = new Map<number, Uint8Array[]>();
  for (const reader = new BinaryReader(encoded); reader.pos < reader.len;) {
    const [field, type] = reader.tag();
    if (type === WireType.Varint) numbers.set(field, Number(reader.int64()));
    else if (type === WireType.LengthDelimited) bytes.set(field, [...(bytes.get(field) ?? []), reader.bytes()]);
    else reader.skip(type, field);
  }
  return {
    number: (field) => numbers.get(field) ?? 0,
    text: (field) => new TextDecoder().decode(bytes.get(field)?.at(-1)),
    messages: (field) => bytes.get(field)?.map(decode) ?? [],
  };
}
