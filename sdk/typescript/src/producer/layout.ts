// Looks up a topic's layout: its partitions and limits. A user who may write to the topic may also make these calls,
// unless an ACL denies `describe`.
import type { Connection } from "../connection.js";
import { unavailable } from "../errors.js";
import { ClusterServiceService, type Metadata } from "../gen/headwater/v1/cluster_service.js";
import { ProduceRecordsRequest, ProducerServiceService } from "../gen/headwater/v1/producer_service.js";
import { TopicServiceService } from "../gen/headwater/v1/topic_service.js";
import { Compression } from "../gen/headwater/v1/types.js";

export interface Target {
  topic: string;
  partition: number | undefined;
  rackAware: boolean;
  compression: Compression;
}

export interface Layout {
  topicId: string;
  revision: bigint;
  partitionCount: number;
  batchBytesMax: number;
  /**
   * `UNSPECIFIED` if the user may not see the topic's settings. The client then sends protobuf records, and the broker
   * compresses them with the topic's codec.
   */
  compression: Compression;
  /** The partitions for records without a key. */
  keylessPartitions: number[];
}

/** Looks up the layout of one topic. A lookup makes one attempt; the caller retries. */
export class LayoutSource {
  readonly #connection: Connection;
  readonly #target: Target;
  /**
   * The cursor of the last `ProduceRecords` response. Before the client switches to a broker in its rack, it sends this
   * cursor there, to check that the broker belongs to the same cluster.
   */
  #cursor: Buffer | undefined;

  constructor(connection: Connection, target: Target) {
    this.#connection = connection;
    this.#target = target;
  }

  async lookUp(previous: Layout | undefined, signal: AbortSignal): Promise<Layout> {
    const { topic: name, partition = 0, rackAware } = this.#target;
    let metadata = await this.#getMetadata(signal);
    const exists = () => partition < (metadata?.topics[0]?.partitions.length ?? 0);
    if (metadata?.topics[0]?.topicId !== previous?.topicId || !exists()) this.#cursor = undefined;
    if (!exists() || rackAware || this.#connection.rack !== "") await this.#produceNothing(signal);
    if (!exists()) metadata = await this.#getMetadata(signal);
    const topic = metadata?.topics[0];
    if (!metadata || !topic || !exists()) throw unavailable(`the broker does not know the new topic ${name} yet`);

    const isUnchanged = previous?.topicId === topic.topicId && previous.revision === topic.revision;
    return {
      topicId: topic.topicId,
      revision: topic.revision,
      partitionCount: topic.partitions.length,
      batchBytesMax: Number(topic.messageBytesMax),
      compression: isUnchanged ? previous.compression : await this.#getCompression(signal),
      keylessPartitions: keylessPartitions(metadata, rackAware ? this.#connection.rack : undefined),
    };
  }

  async #getMetadata(signal: AbortSignal): Promise<Metadata | undefined> {
    const request = { topics: [this.#target.topic], rack: "" };
    const options = { signal, retries: false };
    return (await this.#connection.call(ClusterServiceService.getMetadata, request, options)).metadata;
  }

  async #getCompression(signal: AbortSignal): Promise<Compression> {
    const { topic: name, compression } = this.#target;
    if (compression !== Compression.UNSPECIFIED) return compression;
    const { topic } = await this.#connection.call(TopicServiceService.getTopic, { name }, { signal, retries: false });
    return topic?.effectiveConfig?.compression ?? Compression.UNSPECIFIED;
  }

  /**
   * Sends `ProduceRecords` without records, so that the broker checks the topic and the partition. Before the broker
   * reports a missing topic, it asks the metadata quorum, and its error suggests similar names. The response may also
   * name a broker in the client's rack.
   */
  async #produceNothing(signal: AbortSignal): Promise<void> {
    const request = ProduceRecordsRequest.create({ ...this.#target, cursor: this.#cursor });
    const options = { signal, retries: false };
    const response = await this.#connection.call(ProducerServiceService.produceRecords, request, options);
    this.#cursor = response.cursor;
    if (response.nearestAddress === "") return;
    void this.#connection.prefer(response.nearestAddress, { ...request, cursor: response.cursor });
  }
}

/** Returns the partitions with a leader in `rack`. If there are none, it returns those with any leader, or else all. */
function keylessPartitions({ brokers, topics }: Metadata, rack: string | undefined): number[] {
  const racks = new Map(brokers.map((broker) => [broker.brokerId, broker.rack]));
  const all = topics[0]?.partitions ?? [];
  const led = all.filter(({ leader }) => racks.has(leader));
  const local = led.filter(({ leader }) => racks.get(leader) === rack);
  return ([local, led].find((choice) => choice.length > 0) ?? all).map(({ partition }) => partition);
}
