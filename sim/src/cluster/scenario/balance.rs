//! The parameters of a run in which the balancer moves replicas and leaders.

use headwater_core::placement::BalancerConfig;

use super::Scenario;
use crate::cluster::admin::{Action, OperationKind};
use crate::rng::Rng;

/// The time for which an imbalance must last. It is short, so that rounds start between faults.
pub(in crate::cluster) const BALANCER_DELAY_MS: u64 = 1_500;

#[derive(Clone, Copy, Debug)]
pub(in crate::cluster) struct BalanceScenario {
    pub(in crate::cluster) config: BalancerConfig,
    /// Determines the loads.
    pub(in crate::cluster) seed: u64,
    /// The largest disk is this many times the size of the smallest.
    pub(in crate::cluster) disk_factor_max: u64,
}

impl Scenario {
    pub(super) fn with_balancer(mut self, seed: u64, rng: &mut Rng) -> Scenario {
        self.broker_count = *rng.choose(&[3, 4, 4, 5, 5, 5, 6, 7]);
        self.topic_count = rng.within(2, 4);
        self.replication_factor_max = 3;
        self.has_racks = rng.below(2) == 0;
        self.has_refused_connections = rng.below(3) > 0;
        // The balancer waits for drains and for other moves, so it needs time between the actions.
        self.action_interval_ms_max = *rng.choose(&[3_000, 8_000, 20_000]);
        if rng.below(2) == 0 {
            let count = self.actions.len() / 3 + 1;
            let repair = Action::Operation(OperationKind::Repair);
            self.actions.extend(std::iter::repeat_n(repair, count));
        }
        if rng.below(4) == 0 {
            self = self.with_transactions(seed, rng);
        }
        self.balance = Some(BalanceScenario {
            config: BalancerConfig {
                delay_ms: BALANCER_DELAY_MS,
                moves_max: *rng.choose(&[2, 4, 32]),
                bytes_max: *rng.choose(&[4 << 30, 100 << 30]),
            },
            seed,
            disk_factor_max: *rng.choose(&[1, 1, 3]),
        });
        self
    }
}
