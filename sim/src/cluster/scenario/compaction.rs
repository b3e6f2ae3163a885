//! The parameters of a run whose topics are compacted.

use headwater_log::compact::CompactionLimits;

use super::Scenario;
use crate::cluster::admin::{Action, CommandKind};
use crate::rng::Rng;

/// The seeds from this one on compact their topics. Those below draw nothing for compaction.
pub const FIRST_COMPACTION_SEED: u64 = 1_000_001;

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
