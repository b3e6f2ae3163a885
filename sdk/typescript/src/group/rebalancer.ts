import type { Connection } from "../connection.js";
import { hasReason, messageOf } from "../errors.js";
import { GroupServiceService } from "../gen/headwater/v1/group_service.js";
import type { Committer } from "./committer.js";
import type { Member } from "./member.js";
import type { GroupOptions, GroupSettings } from "./options.js";
import { type Partition, UNKNOWN_OFFSET } from "./partition.js";

type Hooks = Pick<GroupOptions, "onAssign" | "onRevoke"> & {
  /** Runs the application's code. */
  call(action: () => unknown): Promise<void>;
};

/** Tells the application of changed assignments. It runs only while the application has no record in progress. */
export class Rebalancer {
  readonly #connection: Connection;
  readonly #settings: GroupSettings;
  readonly #member: Member;
  readonly #committer: Committer;
  readonly #hooks: Hooks;

  constructor(connection: Connection, settings: GroupSettings, member: Member, committer: Committer, hooks: Hooks) {
    this.#connection = connection;
    this.#settings = settings;
    this.#member = member;
    this.#committer = committer;
    this.#hooks = hooks;
  }

  /**
   * Runs the hooks for the changes of the assignment. The member must have joined. If a hook throws, the next call does
   * the remaining work, and runs a failed `onAssign` again.
   */
  async apply(signal: AbortSignal): Promise<void> {
    const member = this.#member;
    member.hasChanged = false;
    try {
      const interrupted = this.#select((it) => it.wasInterrupted);
      await this.#revoke([...member.lost.splice(0), ...interrupted], true);
      await this.#releaseRevoked();
      await this.#announce(signal);
    } catch (error) {
      member.hasChanged = true;
      throw error;
    }
  }

  /** Runs `onRevoke` for all partitions, because the consumer is closing. */
  async revokeAll(): Promise<void> {
    const lost = this.#select((it) => it.wasInterrupted || it.ownership === "lost");
    await this.#revoke([...this.#member.lost.splice(0), ...lost], true);
    await this.#revoke([...this.#member.partitions.values()], false);
  }

  #select(isSelected: (partition: Partition) => boolean): Partition[] {
    return [...this.#member.partitions.values()].filter(isSelected);
  }

  async #revoke(partitions: Partition[], lost: boolean): Promise<void> {
    const announced = partitions.filter(({ isAnnounced }) => isAnnounced);
    const { onRevoke } = this.#hooks;
    for (const partition of announced) partition.isAnnounced = false;
    try {
      if (onRevoke && announced.length > 0) await this.#hooks.call(() => onRevoke(describe(announced), { lost }));
    } finally {
      // After `onRevoke`, the application has dropped its unfinished records. Rewind each partition to `processed`, so
      // that these records are delivered again if the member regains the partition.
      for (const partition of announced) this.#rewind(partition);
    }
  }

  #rewind(partition: Partition): void {
    partition.wasInterrupted = false;
    if (partition.position === partition.processed) return;
    partition.moveTo(partition.processed);
    this.#member.fetcher.refetch(partition);
  }

  async #releaseRevoked(): Promise<void> {
    const revoked = this.#select(({ ownership }) => ownership === "revoked");
    await this.#revoke(revoked, false);
    await this.#committer.commit(revoked).catch((error: unknown) => {
      this.#warn(`the last commit of revoked partitions failed: ${messageOf(error)}`);
    });
    this.#member.release(revoked);
  }

  async #announce(signal: AbortSignal): Promise<void> {
    const candidates = this.#select(({ isAnnounced }) => !isAnnounced);
    if (candidates.length > 0) await this.#checkStart(candidates, signal);
    const added = candidates.filter(({ ownership }) => ownership === "owned");
    const { onAssign } = this.#hooks;
    if (signal.aborted) return;
    for (const partition of added) {
      partition.isAnnounced = true;
      partition.wasAnnounced = true;
    }
    try {
      if (onAssign && added.length > 0) await this.#hooks.call(() => onAssign(describe(added)));
    } catch (error) {
      // `onAssign` may have failed before a seek. So the partitions deliver no record until the hook has succeeded.
      for (const partition of added) partition.isAnnounced = false;
      throw error;
    }
  }

  /**
   * If a committed offset is outside the log, the broker silently starts at another offset. This method compares the
   * assigned offsets with the committed offsets, and warns of a difference.
   */
  async #checkStart(partitions: Partition[], signal: AbortSignal): Promise<void> {
    const { namespace, group } = this.#settings.open;
    const unread = partitions.filter((it) => it.position !== UNKNOWN_OFFSET && it.position === it.committed);
    if (unread.length === 0) return;
    const listed = unread.map(({ topic, partition }) => ({ topic, partitions: [partition] }));
    try {
      const request = { namespace, group, partitions: listed };
      const options = { signal, retries: false };
      const { offsets } = await this.#connection.call(GroupServiceService.fetchOffsets, request, options);
      for (const stored of offsets) {
        const partition = this.#member.find(stored);
        if (!partition || !unread.includes(partition) || partition.needs) continue;
        if (stored.offset === partition.position) continue;
        this.#member.fetcher.warnOfMove(partition, stored.offset, partition.position);
        // The group's stored offset is outside the log. If it is beyond the end, it would later skip new records. Put
        // it into `committed`, so that it differs from the member's progress and the next commit overwrites it. Do not
        // do so at position 0, which may only mean that the broker's lookup failed.
        if (partition.position > 0n) partition.committed = stored.offset;
      }
    } catch (error) {
      // A user who is denied `describe` can never read the committed offsets, so a warning would not help.
      if (signal.aborted || hasReason(error, "DENIED")) return;
      this.#warn(`cannot check that the committed offsets are in the log: ${messageOf(error)}`);
    }
  }

  #warn(problem: string): void {
    this.#connection.log(`group ${this.#settings.open.group}: ${problem}`);
  }
}

function describe(partitions: Partition[]) {
  return partitions.map((partition) => partition.describe());
}
