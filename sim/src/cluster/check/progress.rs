//! Detects a recovery that has stalled. There is no fixed deadline: the cluster may take any time
//! to work off its backlog, but the backlog must keep shrinking.

use std::collections::BTreeMap;

use headwater_core::ids::BrokerId;
use headwater_core::transaction::limits::OWNER_CHECK_MS;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// The longest time without progress that is tolerated. It allows for a process pause of 35 s that
/// continues after the other faults have ended, plus a failover.
const STALL_MS_MAX: u64 = 60_000;

/// Identifies an offset in a partition, such as a consumer's position. A rise of the offset shows
/// that a recovery makes progress.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cursor {
    Consumer(usize),
    Group(usize),
    Queue(usize),
    InSync(BrokerId),
    LogEnd(MachineId),
    FirstDirtyOffset(MachineId),
    TierEnd,
    TierFirstDirtyOffset,
    TierTombstoneRemovalOffset,
}

/// Tracks when a recovery last made progress. An offset makes progress if it reaches a new maximum
/// within the records that existed when the recovery began. So a cluster that only repeats work, or
/// only writes new records, counts as stalled.
#[derive(Default)]
pub(super) struct RecoveryProgress {
    /// Each partition's committed end when the recovery began. Offsets beyond it do not count as
    /// progress.
    backlog: BTreeMap<PartitionKey, Offset>,
    cursors: BTreeMap<(PartitionKey, Cursor), Offset>,
    stage: Option<usize>,
    advanced_ms: u64,
    /// Number of objects in the bucket that were written before `advanced_ms`. Deleting such an
    /// object counts as progress too, so `collected_ms` holds the last time at which this number
    /// changed.
    old_object_count: usize,
    collected_ms: u64,
}

impl Simulation {
    /// Whether a recovery that is at `stage` has made no progress for too long.
    pub(super) fn is_stalled(&mut self, progress: &mut RecoveryProgress, stage: usize) -> bool {
        if progress.stage < Some(stage) {
            progress.stage = Some(stage);
            progress.advanced_ms = self.now_ms;
        }
        for (key, cursor, offset) in self.cursors() {
            let end = *progress
                .backlog
                .entry(key)
                .or_insert(self.check.committed_end(key));
            let highest = progress.cursors.entry((key, cursor)).or_default();
            if *highest < offset.min(end) {
                *highest = offset.min(end);
                progress.advanced_ms = self.now_ms;
            }
        }
        let count = self.objects_older_than(progress.advanced_ms);
        if std::mem::replace(&mut progress.old_object_count, count) != count {
            progress.collected_ms = self.now_ms;
        }
        let stalled_ms = self.now_ms - progress.advanced_ms.max(progress.collected_ms);
        stalled_ms > STALL_MS_MAX + self.open_transaction_ms_max()
    }

    /// Returns the longest time for which a transaction may stay open. Normally that is its
    /// timeout. But if a coordinator has lost the transaction's state, the timeout never fires. The
    /// transaction then ends only when a periodic check finds that no coordinator knows it, which
    /// can take two intervals of `OWNER_CHECK_MS`.
    fn open_transaction_ms_max(&self) -> u64 {
        let mut histories = self.check.histories.values();
        let may_have_orphans = self.scenario.transactions.is_some()
            && histories.any(|it| it.is_internal && it.has_lost());
        let search_ms = if may_have_orphans {
            2 * OWNER_CHECK_MS
        } else {
            0
        };
        self.transactions.timeout_ms_max().max(search_ms)
    }

    fn cursors(&mut self) -> Vec<(PartitionKey, Cursor, Offset)> {
        let consumers = self.consumers.iter().enumerate();
        let mut cursors: Vec<_> = consumers
            .map(|(index, consumer)| (consumer.key, Cursor::Consumer(index), consumer.position))
            .collect();
        for (key, partition) in self.check.image.clone().all_partitions() {
            let mut add = |cursor, offset| cursors.push((key, cursor, offset));
            for (index, offset) in self.group_offsets(key) {
                add(Cursor::Group(index), offset);
            }
            for (index, offset) in self.queue_starts(key) {
                add(Cursor::Queue(index), offset);
            }
            for broker in &partition.isr {
                add(Cursor::InSync(*broker), Offset::MAX);
            }
            if let Some(head) = partition.tier {
                add(Cursor::TierEnd, head.end);
                add(Cursor::TierFirstDirtyOffset, head.first_dirty_offset);
                add(
                    Cursor::TierTombstoneRemovalOffset,
                    self.check
                        .history(key)
                        .compaction
                        .tier_tombstone_removal_offset,
                );
            }
            for id in self.machine_ids() {
                if let Some(state) = self.serving(id).and_then(|it| it.replicas.state(key)) {
                    add(Cursor::LogEnd(id), state.view.end());
                    add(
                        Cursor::FirstDirtyOffset(id),
                        state.view.compaction().first_dirty_offset,
                    );
                }
            }
        }
        cursors
    }
}
