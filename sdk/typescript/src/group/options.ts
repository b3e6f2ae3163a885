import { randomUUID } from "node:crypto";
import type { Connection } from "../connection.js";
import { integer, invalidOption } from "../errors.js";
import { ConsumeOpen, Encoding } from "../gen/headwater/v1/consumer_service.js";
import type { Isolation } from "../gen/headwater/v1/types.js";
import { type Start, toPosition, type TopicPartition } from "../records.js";

/** The broker's range for a session. */
const TIMEOUT_MIN_MS = 1000;
const TIMEOUT_MAX_MS = 1_800_000;
const PREFETCH_BYTES_MIN = 4 << 20;
/** Small messages let the prefetched records come from many partitions. */
const MESSAGE_BYTES = 256 << 10;

export interface GroupOptions {
  /** The position in partitions without a committed offset. Default: `"earliest"`. */
  start?: Start;
  /** The most records in a batch. A slow application gets fewer. Default: 500. */
  maxRecords?: number;
  /** The approximate size limit of a batch. Default: 1 MiB. */
  maxBytes?: number;
  /** The time without a new batch, record or commit after which the member loses its partitions. Default: 60,000. */
  processingTimeoutMs?: number;
  /** The time after which a crashed member is replaced. Default: 10,000, or `processingTimeoutMs` if that is less. */
  sessionTimeoutMs?: number;
  /** False leaves all commits to `commit`. Default: true. */
  autoCommit?: boolean;
  /** Default: `Isolation.COMMITTED`. */
  isolation?: Isolation;
  /** Unique among the running members. Default: a random UUID. */
  memberId?: string;
  /** Stops gracefully: the current batch, or the current record of `each`, is finished and committed. */
  signal?: AbortSignal;
  /** Runs before the first record of new partitions is delivered. It may seek. A promise is awaited. */
  onAssign?: (partitions: TopicPartition[]) => unknown;
  /**
   * Runs before partitions are released, and may commit. A promise is awaited.
   * If they are `lost`, another member may have read them already, and uncommitted records are delivered again.
   */
  onRevoke?: (partitions: TopicPartition[], how: { lost: boolean }) => unknown;
}

export interface GroupSettings {
  /** The first message of a stream, without the member's state. */
  open: ConsumeOpen;
  maxRecords: number;
  maxBytes: number;
  processingTimeoutMs: number;
  /** Returns the name that the application gave for `namespace/name`. */
  topicNameOf: (topic: string) => string;
}

export function toSettings(
  connection: Connection,
  group: string,
  topics: string[],
  options: GroupOptions,
): GroupSettings {
  const timeout = (option: string, value: number) => integer(option, value, TIMEOUT_MIN_MS, TIMEOUT_MAX_MS);
  const processingTimeoutMs = timeout("processingTimeoutMs", options.processingTimeoutMs ?? 60_000);
  const maxBytes = integer("maxBytes", options.maxBytes ?? 1 << 20, 1);
  if (!["boolean", "undefined"].includes(typeof options.autoCommit))
    throw invalidOption("autoCommit must be a boolean");
  const givenNames = new Map(topics.map((topic) => [connection.qualify(topic), topic]));
  const slash = group.indexOf("/");
  return {
    open: ConsumeOpen.create({
      namespace: slash < 0 ? connection.namespace : group.slice(0, slash),
      group: group.slice(slash + 1),
      topics: [...givenNames.keys()],
      memberId: options.memberId || randomUUID(),
      clientId: "headwater-typescript",
      start: toPosition(options.start),
      sessionTimeoutMs: timeout("sessionTimeoutMs", options.sessionTimeoutMs ?? Math.min(10_000, processingTimeoutMs)),
      // A revocation waits for the batch in progress, and then for the hook.
      rebalanceTimeoutMs: 2 * processingTimeoutMs,
      encoding: Encoding.BATCHES,
      acceptsGaps: true,
      creditBytes: BigInt(Math.max(PREFETCH_BYTES_MIN, 2 * maxBytes)),
      maxBytes: MESSAGE_BYTES,
      isolation: options.isolation,
    }),
    maxRecords: integer("maxRecords", options.maxRecords ?? 500, 1),
    maxBytes,
    processingTimeoutMs,
    // A name without a namespace is in the cluster's default one, which only the broker knows.
    topicNameOf: (topic) => givenNames.get(topic) ?? topic.slice(topic.indexOf("/") + 1),
  };
}
