import type { Connection } from "./connection.js";
import { hasReason, type HeadwaterError, integer, isOutcomeUnknown } from "./errors.js";
import { Topic, type TopicConfig, TopicServiceService } from "./gen/headwater/v1/topic_service.js";

export interface TopicOptions {
  /** Default: the cluster's. */
  partitions?: number;
  /** Default: the cluster's. */
  replicationFactor?: number;
  /** Any settings, such as `{ retentionMs: 86_400_000n, cleanupPolicy: CleanupPolicy.COMPACT }`. */
  config?: TopicConfig;
}

/** Creates, inspects, changes and deletes topics. */
export class Topics {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Rejects with `TOPIC_EXISTS`, unless an attempt without a response may have created the matching topic. */
  async create(name: string, options: TopicOptions = {}): Promise<Topic> {
    const topic = Topic.create({
      name: this.#connection.qualify(name),
      partitions: integer("partitions", options.partitions, 1),
      replicationFactor: integer("replicationFactor", options.replicationFactor, 1),
      config: options.config ?? {},
    });
    const attempts = { mayHaveApplied: false };
    const onRetry = (error: HeadwaterError) => (attempts.mayHaveApplied ||= isOutcomeUnknown(error));
    try {
      const request = { topic, validateOnly: false, extendedConfig: undefined };
      return (await this.#connection.call(TopicServiceService.createTopic, request, { onRetry })).topic as Topic;
    } catch (error) {
      if (!attempts.mayHaveApplied || !hasReason(error, "TOPIC_EXISTS")) throw error;
      const existing = await this.get(name);
      if (!matches(existing, topic)) throw error;
      return existing;
    }
  }

  async get(name: string): Promise<Topic> {
    const request = { name: this.#connection.qualify(name) };
    return (await this.#connection.call(TopicServiceService.getTopic, request)).topic as Topic;
  }

  /** Lists the topics of a namespace, by default the client's. The empty string selects all namespaces. */
  async list(namespace = this.#connection.namespace): Promise<Topic[]> {
    const topics: Topic[] = [];
    let pageToken = "";
    do {
      const page = await this.#connection.call(TopicServiceService.listTopics, { namespace, pageSize: 0, pageToken });
      topics.push(...page.topics);
      pageToken = page.nextPageToken;
    } while (pageToken !== "");
    return topics;
  }

  /** Raises the number of partitions to `total`, which changes the partition of most keys. */
  async addPartitions(name: string, { total }: { total: number }): Promise<Topic> {
    return this.#update({ name, partitions: integer("total", total, 1) }, ["partitions"]);
  }

  /** Changes the settings in `config`, and returns those in `reset` to their defaults. */
  async update(name: string, config: TopicConfig, reset: readonly (keyof TopicConfig)[] = []): Promise<Topic> {
    const changed = Object.entries(config).flatMap(([key, value]) => (value === undefined ? [] : key));
    const snakeCase = (key: string) => key.replace(/[A-Z]/g, "_$&").toLowerCase();
    const paths = [...changed, ...reset].map((key) => `config.${snakeCase(key)}`);
    return this.#update({ name, config }, paths);
  }

  /** Deletes a topic with all its records. */
  async delete(name: string): Promise<void> {
    // With the id, a retry cannot delete a new topic of the same name.
    const topic = await this.get(name);
    try {
      await this.#connection.call(TopicServiceService.deleteTopic, { name: topic.name, topicId: topic.topicId });
    } catch (error) {
      if (!hasReason(error, "TOPIC_NOT_FOUND", "TOPIC_REPLACED")) throw error;
    }
  }

  async #update(change: Partial<Topic> & { name: string }, updateMask: string[]): Promise<Topic> {
    const topic = Topic.create({ ...change, name: this.#connection.qualify(change.name) });
    const request = { topic, updateMask, validateOnly: false, extendedConfig: undefined };
    return (await this.#connection.call(TopicServiceService.updateTopic, request)).topic as Topic;
  }
}

function matches(existing: Topic, requested: Topic): boolean {
  const settings = Object.entries(requested.config ?? {}) as [keyof TopicConfig, unknown][];
  return (
    [0, existing.partitions].includes(requested.partitions) &&
    [0, existing.replicationFactor].includes(requested.replicationFactor) &&
    settings.every(([key, value]) => value === undefined || value === existing.config?.[key])
  );
}
