//! The invariants that every build asserts after each step, in constant time.
//!
//! No request, file or election can violate them. A violation is a bug, so the step panics before it
//! acknowledges anything.

use headwater_record::{LeaderEpoch, Offset};

use super::Replica;

/// The values that must not decrease during a step. A truncation may lower them, but runs between
/// steps.
#[derive(Clone, Copy, Debug)]
pub(super) struct Watermarks {
    epoch: Option<LeaderEpoch>,
    local_start: Offset,
    synced_end: Offset,
    end: Offset,
    /// After a loss of committed records, a new leader epoch resets this field and `commit_mark`.
    high_watermark: Offset,
    commit_mark: Offset,
}

impl Replica {
    pub(super) fn watermarks(&self) -> Watermarks {
        let local = &self.local;
        Watermarks {
            epoch: self.role.epoch(),
            local_start: local.log.local_start(),
            synced_end: local.log.synced_end(),
            end: local.log.end(),
            high_watermark: local.high_watermark,
            commit_mark: local.committed.end(),
        }
    }

    pub(super) fn check_invariants(&self, before: Watermarks) {
        let after = self.watermarks();
        let state = &self.published;
        assert!(
            [state.log_start, state.local_start, state.end].is_sorted()
                && [state.last_stable_offset, state.high_watermark, state.end].is_sorted()
                && state.synced_end <= state.end,
            "the offsets of a replica are out of order: {state:?}"
        );
        assert!(
            before.epoch <= after.epoch
                && before.local_start <= after.local_start
                && before.synced_end <= after.synced_end
                && before.end <= after.end,
            "a replica has moved back from {before:?} to {after:?}"
        );
        assert!(
            before.epoch < after.epoch
                || (before.high_watermark <= after.high_watermark
                    && before.commit_mark <= after.commit_mark),
            "a replica has reverted a commit from {before:?} to {after:?}"
        );
    }
}
