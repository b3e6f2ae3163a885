//! The invariants that every build asserts after each step, in constant time.
//!
//! No message and no file can violate them. A violation is a bug, so the step panics before it
//! returns any output.

use super::{Quorum, Role};

/// The values that never decrease while a process runs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Watermarks {
    term: u64,
    snapshot_index: u64,
    applied_index: u64,
    commit_index: u64,
}

impl Quorum {
    pub(super) fn watermarks(&self) -> Watermarks {
        Watermarks {
            term: self.hard_state.term(),
            snapshot_index: self.log.start().index,
            applied_index: self.applied_index,
            commit_index: self.commit_index,
        }
    }

    pub(super) fn check_invariants(&self, before: Watermarks) {
        let after = self.watermarks();
        let last = self.log.last();
        assert!(
            before.term <= after.term
                && before.snapshot_index <= after.snapshot_index
                && before.applied_index <= after.applied_index
                && before.commit_index <= after.commit_index,
            "the quorum has moved back from {before:?} to {after:?}"
        );
        assert!(
            [
                after.snapshot_index,
                after.applied_index,
                after.commit_index,
                last.index
            ]
            .is_sorted(),
            "{after:?} and the last entry {last:?} are out of order"
        );
        if matches!(self.role, Role::Leader(_)) {
            assert_eq!(
                self.leader,
                Some(self.id),
                "a leader follows another broker"
            );
            assert_eq!(last.term, after.term, "a leader's log ends in another term");
        }
    }
}
