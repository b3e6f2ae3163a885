import { status } from "@grpc/grpc-js";
import { PRODUCE_STREAM } from "../batch/framing.js";
import type { Connection } from "../connection.js";
import { type HeadwaterError, unavailable } from "../errors.js";
import type {
  ProduceStreamAcks,
  ProduceStreamRequest,
  ProduceStreamResponse,
} from "../gen/headwater/v1/producer_service.js";
import { Acks } from "../gen/headwater/v1/types.js";
import type { Stream } from "../stream.js";
import type { Batch, Payload } from "./batch.js";
import type { Target } from "./layout.js";
import type { PartitionSender } from "./partition-sender.js";

/**
 * The link measures the broker's silence in timer ticks, not by the clock. No ticks run while the event loop is
 * blocked, so a blocked client does not conclude that the broker has frozen.
 */
export const TICKS_PER_TIMEOUT = 4;
/**
 * A partition may always have one batch in flight. It may send more while its batches use at most this fraction of the
 * stream's credit.
 */
const PARTITION_CREDIT_SHARE = 0.25;

export interface Listener {
  /** Called when the link may be able to send more batches. */
  onProgress(): void;
  onStored(): void;
  onRejection(error: HeadwaterError): void;
  onFailure(error: unknown): void;
}

interface Outstanding {
  sender: PartitionSender;
  batch: Batch;
  creditBytes: number;
  sentAt: number;
}

/** One `ProduceStream` call. It tracks the unanswered batches and the credit: the bytes that may be in flight. */
export class Link {
  /** Zero until the broker has accepted the stream. */
  creditBytes = 0;
  readonly #connection: Connection;
  readonly #listener: Listener;
  readonly #stream: Stream<ProduceStreamRequest, ProduceStreamResponse>;
  /** By request number, oldest first. */
  readonly #outstanding = new Map<bigint, Outstanding>();
  #requestCount = 0n;
  #usedBytes = 0;
  #silentTicks = 0;
  #isDraining = false;

  constructor(connection: Connection, { topic, compression }: Target, listener: Listener) {
    this.#connection = connection;
    this.#listener = listener;
    this.#stream = connection.stream(PRODUCE_STREAM, {
      onMessage: (message) => this.#onMessage(message),
      onEnd: (error) => {
        this.close();
        listener.onFailure(error ?? unavailable("the broker has ended the stream"));
      },
    });
    this.#stream.write({ open: { defaultTopic: topic, acks: Acks.ALL, compression, transactionalId: "" } });
  }

  get isIdle(): boolean {
    return this.#outstanding.size === 0;
  }

  /**
   * True if the broker is shutting down, or the client has switched to another broker. The link takes no more batches.
   */
  get isRetiring(): boolean {
    return this.#isDraining || !this.#stream.isCurrent;
  }

  isWithinShare(sender: PartitionSender, batch: Batch): boolean {
    return sender.creditBytes === 0 || sender.creditBytes + batch.bytes <= PARTITION_CREDIT_SHARE * this.creditBytes;
  }

  hasCredit({ creditBytes }: Payload): boolean {
    return this.isIdle || this.#usedBytes + creditBytes <= this.creditBytes;
  }

  send(sender: PartitionSender, batch: Batch, { fields, creditBytes }: Payload): void {
    if (this.isIdle) this.#silentTicks = 0;
    const requestSeq = ++this.#requestCount;
    this.#outstanding.set(requestSeq, { sender, batch, creditBytes, sentAt: performance.now() });
    this.#usedBytes += creditBytes;
    sender.onSent(batch, creditBytes);
    const { partition, window } = sender;
    this.#stream.write({ batch: { ...fields, requestSeq, topic: "", partition, window } });
  }

  /** Ends the stream if the broker is silent, or if one partition has not answered for the retry timeout. */
  tick(): void {
    if (this.isIdle && this.creditBytes > 0) return;
    const { requestTimeoutMs, retryTimeoutMs } = this.#connection;
    const [oldest] = this.#outstanding.values();
    const isOverdue = oldest && performance.now() - oldest.sentAt > retryTimeoutMs + requestTimeoutMs;
    if (++this.#silentTicks > TICKS_PER_TIMEOUT || isOverdue) {
      this.#stream.abandon(`no response within ${requestTimeoutMs} ms`, status.DEADLINE_EXCEEDED);
    }
  }

  /** Cancels the stream, and hands each unanswered batch back to its `PartitionSender`. */
  close(): void {
    this.#stream.cancel();
    const unanswered = new Map<PartitionSender, Batch[]>();
    for (const { sender, batch } of this.#outstanding.values()) {
      unanswered.set(sender, [...(unanswered.get(sender) ?? []), batch]);
    }
    this.#outstanding.clear();
    for (const [sender, batches] of unanswered) sender.onDisconnect(batches);
  }

  #onMessage({ opened, acks, draining }: ProduceStreamResponse): void {
    this.#silentTicks = 0;
    if (opened) this.creditBytes = Math.max(1, Number(opened.creditBytes));
    if (acks) this.#onAcks(acks);
    this.#isDraining ||= draining !== undefined;
    if (this.#isDraining && this.isIdle) this.#stream.abandon("the broker is shutting down");
    else this.#listener.onProgress();
  }

  #onAcks({ acks }: ProduceStreamAcks): void {
    for (const { requestSeq, ack } of acks) {
      const request = this.#outstanding.get(requestSeq);
      if (!request || !ack) continue;
      this.#outstanding.delete(requestSeq);
      this.#usedBytes -= request.creditBytes;
      const rejection = request.sender.onResponse(request.batch, request.creditBytes, ack);
      if (rejection) this.#listener.onRejection(rejection);
      else if (!ack.error) this.#listener.onStored();
    }
  }
}
