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
  /** Starting with the partition whose turn it is. */
  readonly partitions = new Map<string, Partition>();
  /** The partitions that are gone for good, of which the application has not been told. */
  readonly lost: Partition[] = [];
  /** The application must look at the partitions before it takes another record. */
  hasChanged = false;
  /** The time of the application's last progress. Absent while it waits for records. */
  busySince: number | undefined;
  /** The processing timeout does not run while the application waits for a commit. */
  awaitedCommitCount = 0;
  /** The member has left the group, because the application made no progress. */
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

  /** Joins the group if the member is not in it. Throws, once, the error that has stopped the session. */
  join(): void {
    const { failure } = this.session;
    this.session.failure = undefined;
    if (failure) throw failure;
    this.hasTimedOut = false;
    this.session.start();
  }

  /** Resolves at the next event, or after the timeout. Its timer keeps the process alive. */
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

  /** Gives the other partitions their turn first. */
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
    // Without a position, the broker starts at the group's offset, which is 0 too if that was the real start.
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

  /** Brokers before 0.3.0 omit the partitions that the login may not describe, and give no reason. */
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

  /** Keeps a partition's state when the broker starts to read it at `offset`, unless that could skip records. */
  #resume(partition: Partition, offset: bigint, isLeaderless: boolean): boolean {
    // Nothing was delivered, so the application need not learn of the change.
    if (partition.position === UNKNOWN_OFFSET || partition.mayBeUnresolved) partition.startAt(offset);
    const isRetained = partition.ownership === "owned" && offset === partition.sentPosition;
    if (!isRetained && !partition.mayContinueFrom(offset)) return false;
    if (!isRetained) {
      // The broker has started at the group's offset. The records from there to the position were delivered here, so
      // the member can still commit them. Without that, a batch that outlasts the timeout would repeat forever.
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

  /** The partitions stay known until the next assignment, which may return them. */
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
