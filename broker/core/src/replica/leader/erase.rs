//! The erase end: the minimum aged end of all assigned replicas.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use crate::compaction::Obstacle;
use crate::ids::{BrokerId, Peer};
use crate::replica::local::LocalLog;

#[derive(Clone, Copy, Debug)]
struct Report {
    /// 0 until the replica has fetched since the last role update.
    aged_end: Offset,
    is_in_sync: bool,
}

/// The aged ends of the other assigned replicas, including the targets of a move.
#[derive(Debug, Default)]
pub(super) struct AgedEnds {
    reports: BTreeMap<BrokerId, Report>,
}

impl AgedEnds {
    /// Discards all reports, because a replica may have been replaced. The shard then repeats the
    /// last fetches.
    pub(super) fn reset(&mut self, in_sync: &[Peer], others: impl Iterator<Item = BrokerId>) {
        let report = |is_in_sync| Report {
            aged_end: Offset::ZERO,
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

    pub(super) fn record(&mut self, follower: BrokerId, aged_end: Offset, stored_end: Offset) {
        if let Some(report) = self.reports.get_mut(&follower) {
            report.aged_end = planted::substitute(Bug::EraseEndFromStored, aged_end, stored_end);
        }
    }

    pub(super) fn raise_erase_end(&self, local: &mut LocalLog) {
        // Values in the tier are not removed by tombstones on the disks.
        if local.aged_end <= local.log.compaction().erase_end || local.is_tiered() {
            return;
        }
        let is_counted =
            |it: &&Report| planted::substitute(Bug::EraseEndIgnoresAbsent, true, it.is_in_sync);
        let aged_ends = self.reports.values().filter(is_counted);
        let erase_end = aged_ends.fold(local.aged_end, |min, it| min.min(it.aged_end));
        local.log.raise_erase_end(erase_end);
    }

    /// Returns the reason that the leader keeps a tombstone which it could otherwise remove. A
    /// replica in sync is none: it compacts at its own pace.
    pub(super) fn obstacle(&self, local: &LocalLog) -> Option<Obstacle> {
        let progress = local.log.compaction();
        let due = progress.erase_end..local.aged_end;
        let tombstone = progress.first_tombstone.filter(|it| due.contains(it))?;
        if local.is_tiered() {
            return Some(Obstacle::TierHoldsRecords);
        }
        let reports = self.reports.iter();
        let behind = reports.filter(|(_, it)| !it.is_in_sync && it.aged_end <= tombstone);
        let behind: Vec<BrokerId> = behind.map(|(id, _)| *id).collect();
        (!behind.is_empty()).then_some(Obstacle::ReplicasBehind(behind))
    }
}
