//! Truncates a follower's log where it diverges from the leader's.
//!
//! Truncation lowers the partition's sync mark. The syncer writes a round's marks after it has
//! reported the round as done, so a late write could raise the mark again. A log is therefore
//! truncated only when no round is running and the last round's marks are written.
//!
//! To find out when that is, the shard sends an empty round. The syncer completes it only after it
//! has written the previous round's marks.

use super::{Shard, ShardHost};
use crate::node::SyncRound;

impl<H: ShardHost> Shard<H> {
    /// Runs the pending truncations, unless the syncer may be working on one of these logs.
    ///
    /// This blocks the shard for several syncs. That is acceptable because truncation is rare, and
    /// it must update all state about the log's end together.
    pub(super) fn truncate_logs(&mut self) {
        if !self.deferred_truncations.is_empty() && self.storage.make_space_for_truncation() {
            self.truncations
                .extend(std::mem::take(&mut self.deferred_truncations));
        }
        if self.is_round_running || self.mark_write_pending || self.storage.has_failed() {
            return;
        }
        for key in std::mem::take(&mut self.truncations) {
            let Some(slot) = self.slots.get_mut(&key) else {
                continue;
            };
            if !self.storage.make_space_for_truncation() {
                self.deferred_truncations.insert(key);
                continue;
            }
            if let Err(error) = slot.replica.truncate() {
                return self.storage.fail(&error);
            }
            // Step the replica, so that it emits the resulting outputs.
            if slot.inbox.is_empty() {
                self.needs_step.push(key);
            }
        }
        self.step_replicas();
    }

    /// Sends an empty round, whose completion shows that the previous round's marks are written.
    pub(super) fn await_marks(&mut self) {
        self.is_round_running = true;
        self.host.start_round(SyncRound::default());
    }
}
