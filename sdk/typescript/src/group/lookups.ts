// The unary calls of a group member. An ACL may let a user read a topic but deny `describe`. If the broker denies a
// lookup, these functions use `Fetch` instead, which needs only `read`.
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import type { CallOptions, Connection } from "../connection.js";
import { fromEntry, hasReason, HeadwaterError } from "../errors.js";
import { ClusterServiceService } from "../gen/headwater/v1/cluster_service.js";
import { ConsumerServiceService, FetchRequest, type FetchResponse } from "../gen/headwater/v1/consumer_service.js";
import { ListOffsetsRequest, type PartitionOffset, TopicServiceService } from "../gen/headwater/v1/topic_service.js";
import { Bound, type Isolation, type Position } from "../gen/headwater/v1/types.js";

/**
 * A broker may not know a topic that was just created through another broker. So a missing topic is looked up again
 * after each of these delays.
 */
const TOPIC_LOOKUP_DELAYS_MS = [50, 150, 400];

interface Query {
  topic: string;
  partitions: { partition: number; position: Position }[];
  isolation?: Isolation;
}

interface Found {
  offsets: Pick<PartitionOffset, "offset" | "error">[];
}

/** Rejects if a topic is missing, because its name is probably misspelt. */
export async function checkTopics(connection: Connection, topics: string[], signal: AbortSignal): Promise<void> {
  if (topics.length === 0) return;
  const unconfirmed = await connection.call(ClusterServiceService.getMetadata, { topics, rack: "" }, { signal }).then(
    ({ metadata }) => metadata?.missingTopics ?? [],
    (error: unknown) => {
      if (!hasReason(error, "DENIED")) throw error;
      return topics;
    },
  );
  for (const topic of unconfirmed) {
    for (const delayMs of [...TOPIC_LOOKUP_DELAYS_MS, undefined]) {
      const partitions = [{ partition: 0, position: { bound: Bound.LATEST } }];
      const error = (await fetchOffsets(connection, { topic, partitions }, { signal })).offsets[0]?.error;
      // Only a missing topic matters here. The `Consume` stream reports all other errors later.
      if (error?.reason !== "TOPIC_NOT_FOUND") break;
      if (delayMs === undefined) throw fromEntry(error);
      await sleep(delayMs, undefined, { signal });
    }
  }
}

/** Whether the current broker leaves a request for metadata unanswered for `timeoutMs`. */
export function isBrokerSilent(connection: Connection, topics: string[], timeoutMs: number): Promise<boolean> {
  return connection.call(ClusterServiceService.getMetadata, { topics, rack: "" }, { retries: false, timeoutMs }).then(
    () => false,
    (error: unknown) => error instanceof HeadwaterError && error.code === status.DEADLINE_EXCEEDED,
  );
}

/**
 * Whether the broker answers `GetMetadata` with `DENIED`. It makes one attempt, and returns false for any other error.
 */
export function isDescribeDenied(connection: Connection, topics: string[]): Promise<boolean> {
  return connection.call(ClusterServiceService.getMetadata, { topics, rack: "" }, { retries: false }).then(
    () => false,
    (error: unknown) => hasReason(error, "DENIED"),
  );
}

/** Resolves positions to offsets, in the order of the query. */
export async function listOffsets(connection: Connection, query: Query, options: CallOptions<Found>): Promise<Found> {
  try {
    return await connection.call(TopicServiceService.listOffsets, ListOffsetsRequest.create(query), options);
  } catch (error) {
    if (!hasReason(error, "DENIED")) throw error;
    return fetchOffsets(connection, query, options);
  }
}

/** Resolves positions to offsets with a `Fetch` that does not wait and reads at most one record. */
async function fetchOffsets(connection: Connection, query: Query, options: CallOptions<Found>): Promise<Found> {
  const partitions = query.partitions.map((it) => ({ ...it, topic: query.topic }));
  const request = FetchRequest.create({ partitions, isolation: query.isolation, maxBytes: 1 });
  const validate = (response: FetchResponse) => options.validate?.(toFound(response));
  return toFound(await connection.call(ConsumerServiceService.fetch, request, { ...options, validate }));
}

function toFound({ partitions }: FetchResponse): Found {
  return {
    offsets: partitions.map(({ records, nextOffset, error }) => ({ offset: records[0]?.offset ?? nextOffset, error })),
  };
}
