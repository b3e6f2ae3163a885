//! Checks that no committed offset is ever reused for another record. After a loss of records, the
//! partition must skip the lost offsets. The skipped range is called a gap.

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_core::metadata::Partition;
use headwater_record::{Batch, LeaderEpoch, Offset};

use super::History;
use crate::cluster::check::Exemption;
use crate::cluster::machine::MachineId;

#[derive(Default)]
pub(in crate::cluster) struct GapHistory {
    /// All gaps that the metadata has ever recorded, including those that it has since merged or
    /// dropped.
    recorded: Vec<Range<Offset>>,
    /// Every offset below this one has been committed at some time, so no new record may use it.
    used_end: Offset,
    /// Whether new records may reuse the offsets that the next loss frees. Some topics, such as
    /// mirrored ones, reuse lost offsets instead of skipping them. This is set if the topic has
    /// been of such a kind at any time since the current leader started.
    pub(in crate::cluster) may_reuse_offsets: bool,
    /// Whether new records have been allowed to reuse the offsets of lost records.
    pub(in crate::cluster) has_reused_offsets: bool,
    /// For each machine, the partition's loss epoch at the last time that its replica was in sync.
    pub(in crate::cluster) applied_losses: BTreeMap<MachineId, LeaderEpoch>,
}

impl GapHistory {
    pub(super) fn on_metadata(&mut self, partition: &Partition) {
        for gap in partition.bounds.iter().flat_map(|bounds| &bounds.gaps) {
            if !self.recorded.contains(&(gap.start..gap.end)) {
                self.recorded.push(gap.start..gap.end);
            }
        }
    }

    /// Takes over `old`, the history from before a disaster. `lost` has the offsets that the
    /// disaster has lost.
    pub(super) fn inherit(&mut self, old: GapHistory, lost: Range<Offset>) {
        let may_reuse = self.may_reuse_offsets || old.may_reuse_offsets;
        let is_reused = !lost.is_empty() && Exemption::OffsetsReused.applies_if(may_reuse);
        self.has_reused_offsets = old.has_reused_offsets || is_reused;
        self.used_end = if is_reused { lost.start } else { old.used_end };
    }

    /// Whether a single gap covers all offsets from `from` to `to`, so that no record lies between
    /// them.
    pub(in crate::cluster) fn joins(&self, from: Offset, to: Offset) -> bool {
        self.covers(&(from..to))
    }

    fn covers(&self, offsets: &Range<Offset>) -> bool {
        let contains = |gap: &Range<Offset>| gap.start <= offsets.start && offsets.end <= gap.end;
        self.recorded.iter().any(contains)
    }

    /// Whether a leader may have written this batch to fill a gap.
    pub(in crate::cluster) fn is_filled_by(&self, batch: &Batch) -> bool {
        let header = batch.header();
        let ends_gap = |gap: &Range<Offset>| header.end_offset() <= gap.end;
        header.is_filler() && header.producer.is_none() && self.recorded.iter().any(ends_gap)
    }

    /// Checks a batch that the history does not have yet, from `offset` on. `first_epoch` is the first
    /// leader epoch after the last disaster.
    pub(super) fn check_new(
        &mut self,
        machine: MachineId,
        batch: &Batch,
        offset: Offset,
        first_epoch: LeaderEpoch,
    ) {
        let header = batch.header();
        // A batch from before the last disaster may reuse an offset. A quorum recovery keeps the
        // surviving broker's whole log, including uncommitted records at offsets where another
        // leader has committed different ones. The survivor's metadata may be too old to identify
        // those records.
        let is_from_survivor = header.leader_epoch < first_epoch;
        if !header.is_filler() {
            assert!(
                self.used_end <= offset
                    || Exemption::SurvivorsUncommittedTail.applies_if(is_from_survivor),
                "{machine} has used the offset {offset} again; those up to {} were committed",
                self.used_end
            );
            assert!(
                self.may_reuse_offsets || !self.covers(&(offset..offset.plus(1))),
                "{machine} has committed a record at {offset}, which lies in a gap"
            );
        }
        self.used_end = self.used_end.max(header.end_offset());
    }
}

impl History {
    /// Checks that a recorded gap covers `lost`, the committed offsets that a new leader lacks. The
    /// check also passes if the topic may reuse lost offsets. Returns whether new records will
    /// reuse them.
    pub(in crate::cluster) fn check_gap(&mut self, lost: Range<Offset>) -> bool {
        let gaps = &mut self.gaps;
        if lost.is_empty() || gaps.covers(&lost) {
            return false;
        }
        assert!(
            Exemption::OffsetsReused.applies_if(gaps.may_reuse_offsets),
            "the offsets {lost:?} are lost, but the gaps are {:?}",
            gaps.recorded
        );
        gaps.used_end = lost.start;
        gaps.has_reused_offsets = true;
        true
    }
}
