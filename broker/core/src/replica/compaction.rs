//! A replica's part in compaction, common to leaders and followers.
//!
//! Each replica compacts its own log and reports its *local tombstone removal offset*. The leader
//! sends the minimum back as the *tombstone removal offset*, below which tombstones may be removed
//! (`docs/internals/design/compaction.md`).

use headwater_log::compact::{CompactionConfig, Update};
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::local::LocalLog;
use super::messages::Output;
use crate::ids::BrokerId;
use crate::step::StepContext;

/// The state of compaction that a replica publishes beside its log's view.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CompactionStatus {
    /// Set if this disk is compacted. With tiering on, only the tier is.
    pub config: Option<CompactionConfig>,
    /// On the leader, the reason that due tombstones stay.
    pub obstacle: Option<Obstacle>,
}

/// The reason that a replica's data does not shrink as its topic's settings say.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// Tombstones are due, but these replicas are out of sync and have not compacted them.
    ReplicasBehind(Vec<BrokerId>),
    /// Tombstones are due, but the tier may hold the values that they delete.
    TierHoldsRecords,
    /// The records at this offset are damaged, or too large to decode.
    Unreadable(Offset),
    /// The last pass failed with this error.
    Failed(String),
}

impl LocalLog {
    pub(super) fn disk_compaction(&self) -> Option<CompactionConfig> {
        self.config.log.compaction.filter(|_| !self.config.tiering)
    }

    /// Computes the value for [`LocalLog::local_tombstone_removal_offset`].
    fn local_tombstone_removal_offset_at(&self, context: &StepContext) -> Offset {
        let Some(config) = self.disk_compaction() else {
            return Offset::ZERO;
        };
        let (progress, retention_ms) = (self.log.compaction(), config.delete_retention_ms);
        if context.wall_clock_suspect {
            let offset = progress.local_tombstone_removal_offset(context.now, retention_ms);
            return offset.min(self.local_tombstone_removal_offset);
        }
        progress.local_tombstone_removal_offset(context.expiry_time(retention_ms), retention_ms)
    }

    /// Runs at the end of every step.
    pub(super) fn update_local_tombstone_removal_offset(&mut self, context: &StepContext) {
        self.local_tombstone_removal_offset = self.local_tombstone_removal_offset_at(context);
    }

    /// Whether a tick has work to do: the local tombstone removal offset has changed with time, or
    /// a segment that compaction replaced can be deleted.
    pub(super) fn has_compaction_work(&self, context: &StepContext) -> bool {
        self.config.log.compaction.is_some()
            && (self.local_tombstone_removal_offset_at(context)
                != self.local_tombstone_removal_offset
                || self.log.has_reclaimable_segment())
    }

    pub(super) fn install(&mut self, update: Update, outputs: &mut Vec<Output>) {
        if self.failed {
            return;
        }
        match self.log.install(update) {
            Ok(()) => self.reclaim_leftovers(outputs),
            Err(error) if error.is_full() => {}
            Err(error) => self.storage_failed(error, outputs),
        }
    }

    /// Applies the leader's tombstone removal offset on a follower.
    ///
    /// Returns `false` if this log may hold deleted values, because the leader removed their
    /// tombstones before this follower copied them. That happens only to a replica that the leader
    /// did not wait for, such as one on an old disk.
    pub(super) fn follow_tombstone_removal_offset(
        &mut self,
        tombstone_removal_offset: Offset,
    ) -> bool {
        let may_miss_tombstones = self.log.end() < tombstone_removal_offset
            && self.log.compaction().first_dirty_offset < tombstone_removal_offset;
        if may_miss_tombstones && self.log.local_start() < self.log.end() {
            let is_ignored = planted::substitute(Bug::TombstoneRemovalIgnoresAbsent, false, true);
            return planted::substitute(Bug::TombstoneRemovalFromStored, is_ignored, true);
        }
        if may_miss_tombstones {
            self.log
                .inherit_tombstone_removal_offset(tombstone_removal_offset);
        }
        self.log
            .lower_inherited_tombstone_removal_offset(tombstone_removal_offset);
        self.log
            .raise_tombstone_removal_offset(tombstone_removal_offset);
        true
    }

    /// Drops the local copies of the records that the tier has compacted. Otherwise a reader could
    /// get a value from the disk, and then miss its tombstone in the tier.
    ///
    /// Also drops the local copies of tiered records whose transaction marker is lost. The lost
    /// marker may be replaced with an abort, which would hide those copies although the tier has
    /// the records as committed.
    pub(super) fn drop_superseded_copies(&mut self, outputs: &mut Vec<Output>) {
        let to = self.tier_first_dirty_offset.max(self.superseded_end);
        if self.failed
            || self.conflicts_with_tier
            || to <= self.log.local_start()
            || self.tiered_end() < to
        {
            return;
        }
        match self
            .log
            .seal_below(to)
            .and_then(|()| self.log.drop_local(to))
        {
            Ok(job) => outputs.push(Output::MoveStart(job)),
            // The next step tries again.
            Err(error) if error.is_full() => {}
            Err(error) => self.storage_failed(error, outputs),
        }
    }
}
