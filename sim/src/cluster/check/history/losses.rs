//! Tracks the committed records that a partition has lost in unclean elections. Only these records
//! are exempt from the checks.

use std::ops::Range;

use headwater_log::LogView;
use headwater_record::{Batch, Offset};

use super::History;

/// The committed records that one election has discarded, because the new leader lacked them.
pub(in crate::cluster) struct Loss {
    pub(in crate::cluster) offsets: Range<Offset>,
    /// For a coordinator's log, the first record whose effect on the coordinator's state may be
    /// lost. It can precede `offsets`. A coordinator periodically rewrites its state into its log,
    /// and then deletes the older records. The elected follower may have deleted those records
    /// before it received the whole rewrite.
    pub(in crate::cluster) state_start: Offset,
    pub(in crate::cluster) batches: Vec<Batch>,
}

impl History {
    /// Notes that an operator has requested an unclean election. The checks then allow the
    /// partition to lose committed records once.
    pub(in crate::cluster) fn accept_loss(&mut self) {
        self.accepted_loss_count += 1;
    }

    /// Notes that a coordinator has committed a rewrite of its state from `start` on.
    pub(in crate::cluster) fn record_rewrite(&mut self, start: Offset) {
        self.rewrite_ends.insert(start, self.end);
    }

    pub(in crate::cluster) fn has_lost(&self) -> bool {
        !self.losses.is_empty() || self.is_abandoned
    }

    /// Whether records may have been lost, including by an election whose leader has not started
    /// yet. A disaster counts only if it lost records.
    pub(in crate::cluster) fn may_have_lost(&self) -> bool {
        self.has_lost()
            || self.is_incomplete
            || self.may_lose()
            || self.loss_epoch > self.first_epoch
    }

    pub(in crate::cluster) fn lost_batches(&self) -> impl Iterator<Item = &Batch> {
        self.losses.iter().flat_map(|loss| &loss.batches)
    }

    /// Whether the log `view` may still hold records that an election has discarded. It may if the
    /// log extends into the lost offsets, and all its records were written before the last loss.
    pub(in crate::cluster) fn may_hold_lost_records(&self, view: &LogView) -> bool {
        view.last_epoch() < Some(self.loss_epoch)
            && self
                .losses
                .iter()
                .any(|loss| loss.offsets.start < view.end())
    }
}
