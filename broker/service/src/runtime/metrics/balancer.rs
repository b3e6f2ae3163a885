//! Metrics of the balancer. Only the quorum's leader runs it, so they stand still on other brokers.

use headwater_core::placement::BalancerStatus;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;

use super::Registrar;

const STATES: [&str; 5] = ["balanced", "imbalanced", "constrained", "moving", "paused"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StateLabel {
    state: &'static str,
}

#[derive(Clone, Debug)]
pub struct BalancerMetrics {
    state: Family<StateLabel, Gauge>,
    pub checks: Counter,
    pub moves: Counter,
    pub moved_bytes: Counter,
}

impl BalancerMetrics {
    pub(super) fn register(registrar: &mut Registrar<'_>) -> BalancerMetrics {
        let metrics = BalancerMetrics {
            state: registrar.add(
                "balancer_state",
                "On the quorum's leader, 1 for the current state: balanced, imbalanced, constrained, moving or paused",
            ),
            checks: registrar.add("balancer_checks", "Checks of the cluster's balance"),
            moves: registrar.add(
                "balancer_moves",
                "Partition moves and leader changes that automatic balancing has started",
            ),
            moved_bytes: registrar.add_bytes(
                "balancer_moved",
                "Bytes that the moves of automatic balancing had to copy when they started",
            ),
        };
        metrics.set_status(None);
        metrics
    }

    /// `status` is `None` while this broker does not run the balancer.
    pub fn set_status(&self, status: Option<BalancerStatus>) {
        let current = status.map(|status| match status {
            BalancerStatus::Balanced => "balanced",
            BalancerStatus::Observing => "imbalanced",
            BalancerStatus::Constrained => "constrained",
            BalancerStatus::Moving => "moving",
            BalancerStatus::Starting | BalancerStatus::Paused(_) => "paused",
        });
        for state in STATES {
            let gauge = self.state.get_or_create(&StateLabel { state });
            gauge.set(i64::from(current == Some(state)));
        }
    }
}
