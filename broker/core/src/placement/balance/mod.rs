//! Balances replicas by their size on disk and leaders by their traffic (ADR 74).
//!
//! [`rebalance_by_load`] plans everything at once, and the [`Balancer`] in small rounds. Both run
//! the same `Planner`, so neither undoes the other's work.

mod balancer;
mod cost;
mod distribution;
mod imbalance;
mod load;
mod planner;
mod quotas;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use headwater_log::planted::{self, Bug};

pub use self::balancer::{Balancer, BalancerConfig, BalancerStatus, Pause};
pub use self::cost::{BrokerCost, Cost, Usage};
pub use self::imbalance::{Imbalance, Obstacle};
pub use self::load::{DiskUse, LoadReport, LoadReports, Loads, ReplicaLoad, UnknownLoad};
use self::planner::{Budget, Goal, Planner};
pub use self::quotas::StorageQuota;
use super::PlannedOperation;
use super::operation::Draft;
use crate::ids::TopicId;
use crate::metadata::{Image, Rejected};

/// The definition of a balanced cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BalancePolicy {
    /// Balancing starts when a broker is further than this from the mean, and continues until all
    /// are within half of it. The difference keeps small changes of the load from causing moves.
    pub threshold_percent: u32,
    /// Smaller partitions are spread by count, because their size says nothing about their future.
    pub empty_bytes: u64,
    /// The leaders of partitions with less traffic are spread by count.
    pub idle_bytes_per_second: u64,
    /// The replicas of these topics stay on their brokers. They still count as load.
    pub pinned_topics: BTreeSet<TopicId>,
    pub storage_quotas: Vec<StorageQuota>,
}

impl Default for BalancePolicy {
    fn default() -> BalancePolicy {
        BalancePolicy {
            threshold_percent: 10,
            empty_bytes: 1 << 20,
            idle_bytes_per_second: 16 << 10,
            pinned_topics: BTreeSet::new(),
            storage_quotas: Vec::new(),
        }
    }
}

impl BalancePolicy {
    /// Returns the distance from the mean, as a fraction of it, at which balancing starts.
    fn threshold(&self) -> f64 {
        let threshold = f64::from(self.threshold_percent) / 100.0;
        planted::substitute(Bug::BalancerWithoutThreshold, threshold, 0.0)
    }

    /// Returns the distance from the mean at which balancing stops.
    fn tolerance(&self) -> f64 {
        self.threshold() / 2.0
    }
}

/// Plans [`super::Operation::Rebalance`] for a cluster whose load is known.
///
/// # Errors
/// Fails if the replicas that a restore or a recovery has left out cannot be added.
pub fn rebalance_by_load(
    image: &Image,
    loads: &Loads,
    policy: &BalancePolicy,
) -> Result<PlannedOperation, Rejected> {
    let mut draft = Draft::new(image);
    draft.add_missing_replicas(image)?;
    let mut planner = Planner::new(&draft.image, loads, policy, Budget::UNLIMITED);
    for goal in Goal::ALL {
        match goal {
            // These goals need no threshold: counts do not fluctuate as sizes and rates do, and their
            // moves copy little or nothing.
            Goal::Racks | Goal::EmptyReplicas | Goal::IdleLeaders => planner.pursue(goal, 0.0),
            Goal::DiskUse | Goal::LeaderTraffic if planner.is_due(goal) => {
                planner.pursue(goal, policy.tolerance());
            }
            Goal::DiskUse | Goal::LeaderTraffic => {}
        }
    }
    let mut layout = planner.into_layout();
    layout.elect_preferred = true;
    draft.apply_layout(&layout)?;
    Ok(draft.finish(image))
}
