//! Computes the offset below which compaction may remove tombstones. Each assigned replica reports
//! its own such offset, and the leader takes the minimum.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use crate::ids::{BrokerId, Peer};
use crate::replica::compaction::Obstacle;
use crate::replica::local::LocalLog;

#[derive(Clone, Copy, Debug)]
struct Report {
    /// The local tombstone removal offset that the replica has reported. It is 0 until the
    /// replica's first fetch after the last role update.
    offset: Offset,
    is_in_sync: bool,
}

/// The local tombstone removal offsets of the other assigned replicas, including the targets of a
/// move.
#[derive(Debug, Default)]
pub(super) struct ReportedRemovalOffsets {
    reports: BTreeMap<BrokerId, Report>,
}

impl ReportedRemovalOffsets {
    /// Discards all reports, because a replica may have been replaced. The shard then repeats the
    /// last fetches.
    pub(super) fn reset(&mut self, in_sync: &[Peer], others: impl Iterator<Item = BrokerId>) {
        let report = |is_in_sync| Report {
            offset: Offset::ZERO,
            is_in_sync,
        };
        let in_sync = in_sync.iter().map(|peer| (peer.broker, report(true)));
        self.reports = others
            .map(|id| (id, report(false)))
            .chain(in_sync)
            .collect();
    }

    pub(super) fn has_replicas(&self) -> bool {
        !self.reports.is_empty()
    }

    pub(super) fn record(&mut self, follower: BrokerId, offset: Offset, stored_end: Offset) {
        if let Some(report) = self.reports.get_mut(&follower) {
            report.offset =
                planted::substitute(Bug::TombstoneRemovalFromStored, offset, stored_end);
        }
    }

    pub(super) fn raise_tombstone_removal_offset(&self, local: &mut LocalLog) {
        // Values in the tier are not removed by tombstones on the disks.
        if local.local_tombstone_removal_offset <= local.log.compaction().tombstone_removal_offset
            || local.is_tiered()
        {
            return;
        }
        let is_counted = |it: &&Report| {
            planted::substitute(Bug::TombstoneRemovalIgnoresAbsent, true, it.is_in_sync)
        };
        let counted = self.reports.values().filter(is_counted);
        let offset = counted.fold(local.local_tombstone_removal_offset, |min, it| {
            min.min(it.offset)
        });
        local.log.raise_tombstone_removal_offset(offset);
    }

    /// Returns the reason that the leader keeps a tombstone which it could otherwise remove. A
    /// replica in sync is none: it compacts at its own pace.
    pub(super) fn obstacle(&self, local: &LocalLog) -> Option<Obstacle> {
        let progress = local.log.compaction();
        let due = progress.tombstone_removal_offset..local.local_tombstone_removal_offset;
        let tombstone = progress.first_tombstone.filter(|it| due.contains(it))?;
        if local.is_tiered() {
            return Some(Obstacle::TierHoldsRecords);
        }
        let reports = self.reports.iter();
        let behind = reports.filter(|(_, it)| !it.is_in_sync && it.offset <= tombstone);
        let behind: Vec<BrokerId> = behind.map(|(id, _)| *id).collect();
        (!behind.is_empty()).then_some(Obstacle::ReplicasBehind(behind))
    }
}
