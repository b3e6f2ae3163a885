//! A coordinator periodically rewrites its whole state, so that older records can be deleted from
//! its log. This module produces the records for the groups.

use headwater_log::planted::{self, Bug};

use super::coordinator::State;
use super::pending;
use super::queue::StoredPartition;
use super::record::encode;
use super::state::Change;
use crate::coordinator::limits::REWRITE_STEPS_MAX;

impl State {
    /// Passes the records of the next groups to `write`, until more than `bytes_min` bytes are
    /// written. Returns whether it has reached the last group, in which case the next call starts
    /// again at the first.
    pub(crate) fn rewrite_groups(
        &mut self,
        bytes_min: u64,
        mut write: impl FnMut(Vec<u8>),
    ) -> bool {
        let budget_bytes = bytes_min + self.groups.bytes() as u64 / REWRITE_STEPS_MAX;
        let mut rewritten_bytes = 0;
        while let Some((key, group)) = self.groups.after(self.last_rewritten.as_ref()).next() {
            if rewritten_bytes >= budget_bytes {
                return false;
            }
            for mut change in group.changes() {
                if planted::substitute(Bug::QueueRewriteForgetsRanges, false, true)
                    && let Change::QueuePartition(_, stored) = &mut change
                {
                    *stored = StoredPartition::starting_at(stored.start(), None);
                }
                if planted::substitute(Bug::GroupRewriteForgets, false, true)
                    && matches!(change, Change::Topic { .. })
                {
                    continue;
                }
                let value = encode(key, &change);
                rewritten_bytes += value.len() as u64;
                write(value);
            }
            self.last_rewritten = Some(key.clone());
        }
        self.last_rewritten = None;
        true
    }

    /// Returns the changes that recreate the pending offsets.
    pub(crate) fn pending_changes(&self) -> impl Iterator<Item = pending::Change> {
        self.pending.changes()
    }
}
