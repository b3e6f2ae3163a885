//! Carries a partition's history over to the new cluster that a restore or a recovery has built
//! after a disaster.

use std::ops::Range;

use headwater_log::LogView;
use headwater_record::{LeaderEpoch, Offset, TransactionOutcome};

use super::History;
use crate::cluster::clients::BatchId;

impl History {
    pub(in crate::cluster) fn aborted_batches(&self) -> impl Iterator<Item = BatchId> {
        let outcomes = self.transactions.outcomes.iter();
        let aborted = outcomes.filter(|(_, outcome)| **outcome == TransactionOutcome::Abort);
        aborted.map(|(offset, _)| BatchId::of(&self.batches[offset]))
    }

    /// Returns the offset up to which the log `view` and the tier together have all committed
    /// records.
    pub(in crate::cluster) fn common_end(&self, view: &LogView, tier_end: Offset) -> Offset {
        let missing = self.first_missing(view, tier_end);
        missing.map_or(self.end, |batch| batch.header().base_offset)
    }

    /// Takes over the records below `end` from `old`, the partition's history before the disaster.
    /// All checks continue to apply to these records.
    pub(in crate::cluster) fn inherit(
        &mut self,
        old: History,
        epoch: LeaderEpoch,
        Range { start, end }: Range<Offset>,
        tier_end: Offset,
    ) {
        self.batches = old.batches;
        self.end = old.end;
        self.is_incomplete = old.is_incomplete;
        self.offsets = old.offsets;
        self.resume_points = old.resume_points;
        self.losses = old.losses;
        self.transactions = old.transactions;
        self.inherited_end = end;
        self.mirrored = old.mirrored;
        self.gaps.inherit(old.gaps, end..self.end);
        self.keep_tiered_outcomes(tier_end);
        // `end` is the base offset of the first batch that the surviving log lacks. An empty log
        // can start in the middle of that batch, so that `end` is below `start`. `truncate` needs
        // the log's real start only in this case.
        self.truncate(end, if end < start { start } else { Offset::ZERO });
        self.forget_producers();
        self.first_epoch = epoch;
        self.started_epoch = epoch;
        self.deletable_end = old.deletable_end.min(self.end);
        let compaction = &mut self.compaction;
        let old = old.compaction;
        // Below `loss_end`, the checks accept a missing record, because the newer record that
        // replaced it may have been lost. That cannot happen in a disaster: compaction removes a
        // record from the tier only if the newer record for its key is in the tier too, and so
        // survives.
        compaction.loss_end = Offset::ZERO;
        compaction.first_dirty_offset = old.first_dirty_offset.min(end);
        compaction.tier_tombstone_removal_offset = old.tier_tombstone_removal_offset.min(end);
        let times = [
            compaction.delete_retention_ms_min,
            old.delete_retention_ms_min,
        ];
        compaction.delete_retention_ms_min = times.into_iter().flatten().min();
    }
}
