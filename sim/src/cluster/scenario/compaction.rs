//! The parameters of a run whose topics are compacted.

use headwater_log::compact::CompactionLimits;

use super::Scenario;
use crate::cluster::admin::{Action, CommandKind};
use crate::cluster::faults::Fault;
use crate::rng::Rng;

#[derive(Clone, Copy, Debug)]
pub(in crate::cluster) struct CompactionScenario {
    pub(in crate::cluster) limits: CompactionLimits,
    pub(in crate::cluster) check_interval_ms: u64,
    /// Chance that a compactor's thread is not scheduled for a while after a step.
    pub(in crate::cluster) stall_per_mille: u64,
    pub(in crate::cluster) key_count: u64,
    /// Producers write a few keys at a time, and move on by one key after this time. If all keys were
    /// always written, no tombstone would get old.
    pub(in crate::cluster) key_interval_ms: u64,
    pub(in crate::cluster) tombstone_per_mille: u64,
    /// Topics have up to twice this delete retention time.
    pub(in crate::cluster) delete_retention_ms: u64,
    /// Whether topics get their policy before the feature level allows compaction.
    pub(in crate::cluster) is_upgraded_late: bool,
}

impl Scenario {
    /// Concentrates the run on one replicated topic whose replicas crash, move and lose records.
    pub(super) fn with_unstable_replicas(self, rng: &mut Rng) -> Scenario {
        let mut faults = vec![
            Fault::CrashBetweenSyncs,
            Fault::PowerLoss,
            Fault::Blackout,
            Fault::Isolation,
            Fault::CleanShutdown,
            Fault::DiskFull,
            Fault::DiskError,
            Fault::SegmentCorrupted,
        ];
        faults.retain(|_| rng.below(3) == 0);
        faults.push(Fault::Kill);
        let mut actions = vec![
            Action::Command(CommandKind::ReassignPartitions),
            Action::Command(CommandKind::ElectUncleanLeader),
            Action::DeleteRecords,
        ];
        actions.retain(|_| rng.below(2) == 0);
        actions.push(Action::Command(CommandKind::ElectLeaders));
        Scenario {
            broker_count: rng.within(3, 5),
            topic_count: 1,
            replication_factor_max: 3,
            faults,
            fault_interval_ms_max: Some(*rng.choose(&[4_000, 10_000])),
            fault_duration_ms: (500, *rng.choose(&[3_000, 15_000])),
            actions,
            action_interval_ms_max: *rng.choose(&[1_000, 3_000]),
            // A slow copy meets several leaders and passes.
            move_bytes_per_second: *rng.choose(&[3_000, 100 << 20]),
            ..self
        }
    }

    pub(super) fn with_compaction(mut self, rng: &mut Rng) -> Scenario {
        // These maps hold 7, 28 and all keys.
        let map_bytes = *rng.choose(&[0, 1 << 10, 1 << 20]);
        let is_slow = map_bytes > 0 && rng.below(2) == 0;
        let compaction = CompactionScenario {
            limits: CompactionLimits {
                map_bytes,
                // Some batches exceed the lower limit.
                decoded_bytes_max: if rng.below(12) == 0 { 200 } else { 1 << 20 },
                bytes_per_second: if is_slow { 60_000 } else { 1 << 20 },
            },
            check_interval_ms: *rng.choose(&[300, 1_000, 4_000]),
            stall_per_mille: *rng.choose(&[0, 10, 50]),
            key_count: *rng.choose(&[4, 20, 200, 200]),
            key_interval_ms: *rng.choose(&[500, 1_500, 4_000]),
            tombstone_per_mille: *rng.choose(&[50, 300, 500]),
            delete_retention_ms: *rng.choose(&[0, 1_000, 3_000, 10_000]),
            is_upgraded_late: rng.below(6) == 0,
        };
        let count = self.actions.len().div_ceil(4).max(1);
        if compaction.is_upgraded_late || rng.below(2) == 0 {
            self.actions.extend(vec![Action::ChangeCompaction; count]);
        }
        // Only a replica that is behind copies compacted batches.
        if rng.below(2) == 0 {
            let moves = Action::Command(CommandKind::ReassignPartitions);
            self.actions.extend(vec![moves; count]);
        }
        let divisor = *rng.choose(&[32, 128]);
        Scenario {
            topic_count: self.topic_count.min(2),
            segment_bytes_divisor: self.segment_bytes_divisor.or(Some(divisor)),
            compaction: Some(compaction),
            ..self
        }
    }
}
