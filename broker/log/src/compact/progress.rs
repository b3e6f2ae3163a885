//! The persisted result of the passes over one copy of a partition.

use headwater_record::Offset;

use super::PassResult;
use crate::config::Now;
use crate::limits::COMPACTION_PASSES_MAX;
use crate::planted::{self, Bug};

/// The state of compaction in one replica, or in the tier. `tombstone_removal_offset` never exceeds
/// `first_dirty_offset`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Below this offset, each key has at most one record.
    pub first_dirty_offset: Offset,
    /// Tombstones below this offset may be removed, because no copy of the partition has held the
    /// values that they delete for the delete retention time.
    pub tombstone_removal_offset: Offset,
    /// A sample of the finished compaction passes, oldest first. Each entry has the offset of the
    /// pass's [last record](PassResult::last_record), and the wall-clock time at which the pass
    /// ended. These offsets are the only values to which `tombstone_removal_offset` advances. No
    /// tombstone or marker at or above that offset is removed, so a log always keeps its last
    /// record and the transaction markers after it.
    pub passes: Vec<(Offset, i64)>,
    /// A lower bound on the offset of the first tombstone. `None` if there is no tombstone below
    /// `first_dirty_offset`.
    pub first_tombstone: Option<Offset>,
    /// The first batch that the last pass could not decode or rewrite. It may hold an old value of
    /// any key, so all later tombstones stay.
    pub first_unreadable: Option<Offset>,
    /// The last pass ended at a full key map, so the next one need not wait for the dirty ratio.
    pub is_unfinished: bool,
    /// The wall-clock time at the end of the last pass. It is only reported.
    pub last_pass_ms: Option<i64>,
}

impl Progress {
    /// Returns the offset below which this copy of the partition allows tombstones to be removed.
    /// It is the offset of the last record that was compacted at least `delete_retention_ms` ago.
    pub fn local_tombstone_removal_offset(&self, now: Now, delete_retention_ms: u64) -> Offset {
        let retention_ms = planted::substitute(Bug::TombstoneAgeIgnored, delete_retention_ms, 0);
        let is_aged = |(_, ms): &&(Offset, i64)| now.is_expired(Some(*ms), Some(retention_ms));
        // A pass that a wrong clock has dated in the future is older than the passes after it, so it
        // must not hold them back.
        let passes = self.passes.iter().filter(|(_, ms)| !now.is_future(*ms));
        let aged = passes.take_while(is_aged).last();
        aged.map_or(self.tombstone_removal_offset, |(end, _)| *end)
            .min(self.first_unreadable.unwrap_or(Offset::MAX))
    }

    /// Raises the tombstone removal offset, at most to `first_dirty_offset`.
    pub fn raise_tombstone_removal_offset(&mut self, to: Offset) {
        self.tombstone_removal_offset = self
            .tombstone_removal_offset
            .max(to.min(self.first_dirty_offset));
        self.passes
            .retain(|(end, _)| *end > self.tombstone_removal_offset);
    }

    /// Returns whether a pass up to `end` would remove a tombstone.
    pub fn has_erasable_tombstone(&self, end: Offset) -> bool {
        let unreadable = self.first_unreadable.unwrap_or(Offset::MAX);
        self.first_tombstone
            .is_some_and(|offset| offset < self.tombstone_removal_offset.min(unreadable).min(end))
    }

    /// Returns the offset of the first unreadable batch, if a pass up to `end` would try to read it
    /// again.
    pub fn unreadable_within(&self, end: Offset) -> Option<Offset> {
        self.first_unreadable
            .filter(|_| end >= self.first_dirty_offset)
    }

    /// Records a pass whose output has replaced its input.
    pub fn record_pass(&mut self, result: &PassResult, wall_ms: i64) {
        // A pass that stops below `first_dirty_offset` has not seen the later records, so keep what
        // earlier passes found among them.
        let is_partial = result.filtered_end < self.first_dirty_offset;
        let unseen = |first: Option<Offset>| first.filter(|_| is_partial);
        let unseen_tombstone = unseen(self.first_tombstone).map(|it| it.max(result.filtered_end));
        self.first_tombstone = result.first_tombstone.or(unseen_tombstone);
        let was_unreadable = self.first_unreadable;
        self.first_unreadable = result.first_unreadable.or(unseen(was_unreadable));
        self.is_unfinished = result.is_map_full;
        let is_unblocked = was_unreadable.is_some() && self.first_unreadable != was_unreadable;
        if let Some(offset) = was_unreadable.filter(|_| is_unblocked) {
            // The batch's keys were never mapped, nor were its records checked against later ones.
            self.rewind(offset.max(self.tombstone_removal_offset));
            self.is_unfinished = true;
        } else if result.mapped_end > self.first_dirty_offset {
            self.first_dirty_offset = result.mapped_end;
            let end = Some(result.mapped_end);
            let end = planted::substitute(Bug::LastRecordRemoved, result.last_record, end);
            self.passes.extend(end.map(|end| (end, wall_ms)));
            self.downsample_passes();
        }
    }

    /// Discards all knowledge about the offsets from `end` on.
    pub fn rewind(&mut self, end: Offset) {
        self.first_dirty_offset = self.first_dirty_offset.min(end);
        self.tombstone_removal_offset = self.tombstone_removal_offset.min(end);
        self.passes.retain(|(pass_end, _)| *pass_end <= end);
        self.first_unreadable = self.first_unreadable.filter(|offset| *offset < end);
    }

    /// Drops the pass whose neighbours are closest in time. That can only delay a removal.
    fn downsample_passes(&mut self) {
        if self.passes.len() <= COMPACTION_PASSES_MAX {
            return;
        }
        let next_but_one = self.passes.iter().skip(2);
        let spans = self.passes.iter().zip(next_but_one).enumerate();
        let closest = spans.min_by_key(|(_, (before, after))| after.1.saturating_sub(before.1));
        if let Some((at, _)) = closest {
            self.passes.remove(at + 1);
        }
    }
}
