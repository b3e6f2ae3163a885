//! The parameters of a run that concentrates on a mirror.

use super::{Profile, Scenario};
use crate::rng::Rng;

/// Seeds that are multiples of this number have disasters. It must be even, because disasters need
/// a tier, and even seeds have one.
const DISASTER_SEED_INTERVAL: u64 = 4;

impl Scenario {
    pub(super) fn with_mirror(mut self, seed: u64, rng: &mut Rng) -> Scenario {
        if seed.is_multiple_of(DISASTER_SEED_INTERVAL) {
            return Scenario {
                topic_count: 1,
                ..self.with_disasters(Profile::Mirrors, seed, rng)
            };
        }
        if rng.below(3) == 0 {
            self = self.with_unstable_replicas(rng);
        }
        if rng.below(2) == 0 {
            self = self.with_compaction(rng);
        }
        if rng.below(2) == 0 {
            self = self.with_transactions(seed, rng);
        }
        Scenario {
            topic_count: 1,
            has_refused_connections: rng.below(3) > 0,
            ..self
        }
    }
}
