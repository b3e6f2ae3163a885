import { randomUUID } from "node:crypto";
import type { Connection } from "../connection.js";
import { integer, invalidOption } from "../errors.js";
import { ConsumeOpen, Encoding } from "../gen/headwater/v1/consumer_service.js";
import type { Isolation } from "../gen/headwater/v1/types.js";
import { type Start, toPosition, type TopicPartition } from "../records.js";

/** The broker accepts session timeouts in this range. */
const TIMEOUT_MIN_MS = 1000;
const TIMEOUT_MAX_MS = 1_800_000;
const PREFETCH_BYTES_MIN = 4 << 20;
/**
 * The size limit of one message from the broker. With small messages, the prefetch buffer has room for records of many
 * partitions.
 */
const MESSAGE_BYTES = 256 << 10;

export interface GroupOptions {
  /** The position in partitions without a committed offset. Default: `"earliest"`. */
  start?: Start;
  /** The most records in a batch. If the application is slow, the batches get smaller. Default: 500. */
  maxRecords?: number;
  /** The approximate size limit of a batch. Default: 1 MiB. */
  maxBytes?: number;
  /**
   * The member loses its partitions if the application neither asks for records nor commits for this long. Default:
   * 60,000.
   */
  processingTimeoutMs?: number;
  /** The time after which a crashed member is replaced. Default: 10,000, or `processingTimeoutMs` if that is less. */
  sessionTimeoutMs?: number;
  /** If false, the application must call `commit` itself. Default: true. */
  autoCommit?: boolean;
  /** Default: `Isolation.COMMITTED`. */
  isolation?: Isolation;
  /** Unique among the running members. Default: a random UUID. */
  memberId?: string;
  /** Aborting it stops the consumer gracefully: the current batch, or record of `each`, is finished and committed. */
  signal?: AbortSignal;
  /** Runs before the first record of new partitions is delivered. It may seek. A returned promise is awaited. */
  onAssign?: (partitions: TopicPartition[]) => unknown;
  /**
   * Runs before partitions are released, and may commit. A returned promise is awaited. If `lost` is true, another
   * member may already have read the partitions, and uncommitted records are delivered again.
   */
  onRevoke?: (partitions: TopicPartition[], how: { lost: boolean }) => unknown;
}

export interface GroupSettings {
  /** The first message of each `Consume` stream. The member adds its current positions and epoch. */
  open: ConsumeOpen;
  maxRecords: number;
  maxBytes: number;
  processingTimeoutMs: number;
  /** Maps a topic's full name, `namespace/name`, to the name under which the application subscribed to it. */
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
      // Before the member releases a partition, it waits for the current batch and then for `onRevoke`. Each of the two
      // may take `processingTimeoutMs`.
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
    // If the client has no namespace, the broker adds the cluster's default namespace, which the client does not know.
    // The topic is then missing from `givenNames`, and the application's name is the part after the slash.
    topicNameOf: (topic) => givenNames.get(topic) ?? topic.slice(topic.indexOf("/") + 1),
  };
}
