import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { Backoff } from "../backoff.js";
import type { Connection } from "../connection.js";
import { fromEntry, HeadwaterError, isTransient, messageOf, unavailable } from "../errors.js";
import type { Member } from "./member.js";
import type { Partition } from "./partition.js";

/** The least time between automatic commits. */
const INTERVAL_MS = 100;

/** Commits the offsets up to which the application has processed a group member's partitions. */
export class Committer {
  readonly #connection: Connection;
  readonly #member: Member;
  readonly #group: string;
  #isRunning = false;
  /** Set by `close`. Later commits throw this error. */
  #closedError: HeadwaterError | undefined;

  constructor(connection: Connection, member: Member, group: string) {
    this.#connection = connection;
    this.#member = member;
    this.#group = group;
  }

  /** Commits in the background, and logs a failure. */
  commitSoon(): void {
    if (!this.#isRunning) void this.#run();
  }

  /**
   * Makes one attempt, and logs its failure. The member must have joined.
   * Resolves with false if the stream has ended, or the signal was aborted, before the response.
   */
  async commitOnce(signal: AbortSignal): Promise<boolean> {
    let isAnswered: boolean | undefined;
    const attempt = this.#attempt([...this.#member.partitions.values()]).catch((error: unknown) => {
      this.#warn(error);
      return true;
    });
    void attempt.then((result) => {
      isAnswered = result;
      this.#member.notify();
    });
    while (isAnswered === undefined && !signal.aborted) await this.#member.changed();
    return isAnswered ?? false;
  }

  /** Resolves once the broker has stored the processed offsets. A member that was removed joins again first. */
  async commit(partitions: readonly Partition[]): Promise<void> {
    const member = this.#member;
    const giveUpAt = performance.now() + this.#connection.retryTimeoutMs;
    for (const backoff = new Backoff(); ;) {
      if (!partitions.some(({ hasUncommitted }) => hasUncommitted)) return;
      if (this.#closedError) throw this.#closedError;
      member.join();
      if (!member.session.isJoined) {
        if (!member.session.failure) await member.changed();
        continue;
      }
      try {
        if (await this.#attempt(partitions)) return;
        // If the session has failed, `member.join()` throws the session's more precise error in the next iteration.
        if (!member.session.failure) throw unavailable("the stream has ended before the commit was confirmed");
      } catch (error) {
        if (!isTransient(error) || performance.now() >= giveUpAt) throw error;
        await sleep(backoff.next(error));
      }
    }
  }

  close(error: HeadwaterError): void {
    this.#closedError ??= error;
    this.#member.notify();
  }

  /** Returns false if the stream has ended without a response. */
  async #attempt(partitions: readonly Partition[]): Promise<boolean> {
    const uncommitted = partitions.filter(({ hasUncommitted }) => hasUncommitted);
    const owned = uncommitted.filter((it) => this.#member.find(it) === it);
    const errors = uncommitted.filter((it) => this.#member.find(it) !== it).map(notAssigned);
    const offsets = owned.map((partition) => partition.at(partition.processed));
    const results = offsets.length > 0 ? await keepAlive(this.#member.session.commit(offsets)) : [];
    if (!results) return false;
    owned.forEach((partition, index) => {
      const error = results[index]?.error;
      if (error) errors.push(fromEntry(error));
      else partition.committed = (offsets[index] as { offset: bigint }).offset;
    });
    const error = errors.find(isTransient) ?? errors[0];
    if (error) throw error;
    return true;
  }

  /**
   * The background loop of `commitSoon`. It ends when everything is committed, a commit fails, or the member has no
   * stream. The application's next request for records starts the loop again.
   */
  async #run(): Promise<void> {
    this.#isRunning = true;
    const { session, partitions } = this.#member;
    const uncommitted = () => [...partitions.values()].filter(({ hasUncommitted }) => hasUncommitted);
    try {
      while (session.isJoined && uncommitted().length > 0) {
        await this.#attempt(uncommitted());
        await this.#pause();
      }
    } catch (error) {
      this.#warn(error);
      await this.#pause();
    }
    this.#isRunning = false;
  }

  #warn(error: unknown): void {
    this.#connection.warn("commit", `group ${this.#group}: a commit failed: ${messageOf(error)}`);
  }

  async #pause(): Promise<void> {
    const endsAt = performance.now() + INTERVAL_MS;
    while (!this.#closedError && performance.now() < endsAt) await this.#member.changed(endsAt - performance.now());
  }
}

export function notAssigned({ topic, partition }: { topic: string; partition: number }): HeadwaterError {
  const message = `${topic}, partition ${partition} is not assigned to this member; its owner reads it from the last commit`;
  return new HeadwaterError(message, { code: status.FAILED_PRECONDITION, reason: "NOT_ASSIGNED" });
}

/** Runs a timer until `promise` settles. An open gRPC stream alone does not keep the Node process alive. */
async function keepAlive<T>(promise: Promise<T>): Promise<T> {
  const timer = setInterval(() => {}, 60_000);
  return promise.finally(() => clearInterval(timer));
}
