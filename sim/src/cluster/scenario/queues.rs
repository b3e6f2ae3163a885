//! The parameters of a run that concentrates on queues.

use super::{Profile, Scenario};
use crate::cluster::admin::{Action, CommandKind};
use crate::rng::Rng;

/// Seeds that are multiples of this number have disasters. It must be even, because disasters need
/// a tier, and even seeds have one.
const DISASTER_SEED_INTERVAL: u64 = 6;
/// A memory limit that fits one queue with about 100 unfinished records.
const SCARCE_MEMORY_BYTES: usize = 12 << 10;

impl Scenario {
    pub(super) fn with_queues(mut self, seed: u64, rng: &mut Rng) -> Scenario {
        if seed.is_multiple_of(DISASTER_SEED_INTERVAL) {
            return self.with_disasters(Profile::Queues, seed, rng);
        }
        match rng.below(3) {
            0 => self = self.with_unstable_replicas(rng),
            1 => self = self.with_losses(),
            _ => self.actions.extend([
                Action::DeleteRecords,
                Action::Command(CommandKind::UpdateTopic),
            ]),
        }
        if rng.below(3) == 0 {
            self = self.with_compaction(rng);
        }
        if let Some(compaction) = &mut self.compaction {
            // Do not delay the upgrade of the feature level, because queues cannot start before it.
            compaction.is_upgraded_late = false;
        }
        match rng.below(5) {
            0 | 1 => self = self.with_transactions(seed, rng),
            2 => {
                self.queue_memory_bytes = Some(SCARCE_MEMORY_BYTES);
                self.topic_count = 1;
            }
            _ => {}
        }
        Scenario {
            topic_count: self.topic_count.min(2),
            has_refused_connections: rng.below(3) > 0,
            ..self
        }
    }
}
