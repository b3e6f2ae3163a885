import type { Connection } from "../connection.js";
import { INT32_MAX } from "../errors.js";
import type {
  AssignedPartition,
  ConsumeAssignment,
  ConsumeOpen,
  ConsumeResponse,
} from "../gen/headwater/v1/consumer_service.js";
import { Fetcher } from "./fetcher.js";
import { checkTopics, isDescribeDenied } from "./lookups.js";
import type { GroupSettings } from "./options.js";
import { Partition, UNKNOWN_OFFSET } from "./partition.js";
import { Session } from "./session.js";

/** A member's partitions, as the broker assigns them. It runs in the background, and never calls the application. */
export class Member {
  readonly session: Session;
  readonly fetcher: Fetcher;
  /** The map's order is the order in which the partitions are served. The first partition is next. */
  readonly partitions = new Map<string, Partition>();
  /** Partitions that the member has lost and will not regain. The application has not been told of the loss yet. */
  readonly lost: Partition[] = [];
  /** True if the assignment has changed. `Rebalancer.apply` must run before the application gets another record. */
  hasChanged = false;
  /**
   * When the application last made progress. The processing timeout counts from here. Undefined while the application
   * waits for records.
   */
  busySince: number | undefined;
  /** The number of `commit` calls that the application awaits. The processing timeout does not run during them. */
  awaitedCommitCount = 0;
  /** True if the member has left the group because the application exceeded `processingTimeoutMs`. */
  hasTimedOut = false;
  readonly #connection: Connection;
  readonly #settings: GroupSettings;
  readonly #waiters = new Set<() => void>();
  #assignedEpoch = 0n;
  #isNewStream = false;

  constructor(connection: Connection, settings: GroupSettings) {
    this.#connection = connection;
    this.#settings = settings;
    this.session = new Session(connection, settings.open.sessionTimeoutMs, {
      open: () => this.#open(),
      onMessage: (message) => this.#onMessage(message),
      onExpired: (problem) => this.#loseAll(problem),
      onTick: () => this.#onTick(),
      onChange: () => this.notify(),
    });
    this.fetcher = new Fetcher(connection, settings, this.session, this.partitions);
  }

  checkTopics(signal: AbortSignal): Promise<void> {
    return checkTopics(this.#connection, this.#settings.open.topics, signal);
  }

  /**
   * Joins the group if the member is not in it. If an error has stopped the session, this call throws it instead, and
   * the next call joins again.
   */
  join(): void {
    const { failure } = this.session;
    this.session.failure = undefined;
    if (failure) throw failure;
    this.hasTimedOut = false;
    this.session.start();
  }

  /** Resolves at the next `notify`, or after the timeout. Its timer keeps the process alive. */
  changed(timeoutMs = Infinity): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        this.#waiters.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.min(INT32_MAX, Math.max(0, Math.ceil(timeoutMs))));
      this.#waiters.add(wake);
    });
  }

  notify(): void {
    for (const wake of this.#waiters) wake();
  }

  find({ topic, partition }: { topic: string; partition: number }): Partition | undefined {
    return this.partitions.get(`${topic} ${partition}`);
  }

  /** Moves the partition to the end of `partitions`, so that all other partitions are served before it. */
  moveToBack(partition: Partition): void {
    if (this.#remove(partition)) this.#insert(partition);
  }

  /** Lets other members read revoked partitions. */
  release(partitions: readonly Partition[]): void {
    for (const partition of partitions) if (partition.ownership === "revoked") this.#remove(partition);
    this.#acknowledge();
  }

  #insert(partition: Partition): void {
    this.partitions.set(`${partition.topic} ${partition.partition}`, partition);
  }

  #remove(partition: Partition): boolean {
    return this.find(partition) === partition && this.partitions.delete(`${partition.topic} ${partition.partition}`);
  }

  #open(): ConsumeOpen {
    this.#isNewStream = true;
    this.fetcher.reset();
    const known = [...this.partitions.values()].filter(({ position }) => position !== UNKNOWN_OFFSET);
    for (const partition of known) partition.sentPosition = partition.position;
    // Do not send a position of 0 that may be a placeholder for a start that the broker could not resolve. The broker
    // then starts at the group's offset, which is also correct if the real start was 0.
    const positions = known.filter((it) => !it.mayBeUnresolved).map((partition) => partition.at(partition.position));
    return { ...this.#settings.open, encoding: this.fetcher.encoding, positions };
  }

  #onMessage({ opened, assignment, data, sought, chargedBytes }: ConsumeResponse): void {
    if (data) this.fetcher.onData(this.find(data), data, Number(chargedBytes));
    if (sought) this.fetcher.onSought(this.find(sought), sought);
    if (assignment) this.#onAssignment(assignment);
    for (const topic of opened?.missingTopics ?? [])
      this.#warn(topic, `waiting for ${topic} to exist (TOPIC_NOT_FOUND)`);
  }

  #onAssignment({ epoch, partitions }: ConsumeAssignment): void {
    const assigned = new Set(partitions.map((entry) => this.#assign(entry)));
    for (const partition of this.partitions.values()) {
      if (assigned.has(partition)) continue;
      partition.dropPrefetched();
      if (partition.ownership === "lost" || partition.wasInterrupted || !partition.wasAnnounced) this.#lose(partition);
      else partition.ownership = "revoked";
    }
    if ([...assigned].some(({ isPaused }) => isPaused)) this.fetcher.sendPauses();
    this.#isNewStream = false;
    this.#assignedEpoch = epoch;
    this.hasChanged = true;
    this.#acknowledge();
    void this.#checkUnassigned(partitions);
  }

  /**
   * Warns if a topic has no assigned partition and the user is denied `describe`. Brokers before 0.3.0 assign no
   * partition to such a user, and give no reason.
   */
  async #checkUnassigned(partitions: AssignedPartition[]): Promise<void> {
    const isAssigned = (name: string) => partitions.some(({ topic }) => topic === name || topic.endsWith(`/${name}`));
    const topics = this.#settings.open.topics.filter((name) => !isAssigned(name));
    if (topics.length === 0 || !(await isDescribeDenied(this.#connection, topics))) return;
    this.#warn(
      "unassigned",
      `the member has no partition of ${topics.join(", ")}; ` +
        "a login that is denied describe gets one only from a broker of version 0.3.0 or later (DENIED)",
    );
  }

  #assign(entry: AssignedPartition): Partition {
    const known = this.find(entry);
    const isSameTopic = known?.topicId === entry.topicId;
    if (isSameTopic && known.ownership === "owned" && !this.#isNewStream) return known;
    const isLeaderless = entry.leaderAddress !== undefined;
    if (isSameTopic && this.#resume(known, entry.nextOffset, isLeaderless)) return known;

    if (known) this.#lose(known);
    const topicName = this.#settings.topicNameOf(entry.topic);
    const partition = new Partition(entry, topicName, (bytes) => this.fetcher.returnCredit(bytes));
    this.#insert(partition);
    if (isLeaderless) this.fetcher.onLeaderless(partition);
    return partition;
  }

  /**
   * The broker has assigned a known partition again, and reads it from `offset`. Keeps the partition's state and
   * returns true, unless continuing from that state could skip records.
   */
  #resume(partition: Partition, offset: bigint, isLeaderless: boolean): boolean {
    // The partition has delivered no record yet, so it can start at `offset` without telling the application.
    if (partition.position === UNKNOWN_OFFSET || partition.mayBeUnresolved) partition.startAt(offset);
    const isRetained = partition.ownership === "owned" && offset === partition.sentPosition;
    if (!isRetained && !partition.mayContinueFrom(offset)) return false;
    if (!isRetained) {
      // The broker has started at the group's offset, but this member has already delivered the records from there to
      // `position`. Keep that progress, so that the member can still commit it. Otherwise a batch that takes longer
      // than the processing timeout would never be committed, and would repeat forever.
      partition.wasInterrupted = partition.isAnnounced;
      if (offset !== partition.committed && offset > partition.processed) partition.processed = offset;
      partition.committed = offset;
    }
    partition.ownership = "owned";
    partition.needs = undefined;
    if (isLeaderless) this.fetcher.onLeaderless(partition);
    if (offset !== partition.position) this.fetcher.refetch(partition);
    return true;
  }

  #lose(partition: Partition): void {
    this.#remove(partition);
    partition.ownership = "lost";
    partition.dropPrefetched();
    if (partition.isAnnounced) this.lost.push(partition);
  }

  /** Marks all partitions as lost. They stay in `partitions`, because the next assignment may give them back. */
  #loseAll(problem: string): void {
    this.#warn(
      "lost",
      `the member has lost its partitions, and uncommitted records may be delivered again: ${problem}`,
    );
    for (const partition of this.partitions.values()) partition.ownership = "lost";
    this.session.epoch = 0n;
    this.hasChanged = true;
    this.notify();
  }

  #acknowledge(): void {
    if ([...this.partitions.values()].some(({ ownership }) => ownership !== "owned")) return;
    if (!this.session.isJoined || this.session.epoch === this.#assignedEpoch) return;
    this.session.epoch = this.#assignedEpoch;
    this.session.heartbeat();
  }

  #onTick(): void {
    this.fetcher.onTick();
    const { processingTimeoutMs } = this.#settings;
    if (this.hasTimedOut || this.awaitedCommitCount > 0) return;
    if (performance.now() - (this.busySince ?? Infinity) < processingTimeoutMs) return;
    this.hasTimedOut = true;
    this.session.leave();
    this.#loseAll(
      `the application made no progress within processingTimeoutMs (${processingTimeoutMs}); ` +
        "use each, lower maxRecords, or raise processingTimeoutMs",
    );
  }

  #warn(kind: string, problem: string): void {
    const subject = `group ${this.#settings.open.group}`;
    this.#connection.warn(`${subject} ${kind}`, `${subject}: ${problem}`);
  }
}
