//! Explains why a broker's disk use is above the threshold.

use std::fmt;

use super::distribution::Metric;
use super::planner::{Budget, Goal, Planner};
use super::{BalancePolicy, Loads};
use crate::ids::BrokerId;
use crate::metadata::Image;

/// The broker with the highest disk use, once all running moves are complete.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Imbalance {
    pub broker: BrokerId,
    pub percent_above_mean: u32,
    /// `None` if a rebalance would move replicas to even out the disks.
    pub obstacle: Option<Obstacle>,
}

/// A reason why a replica cannot move, in the order in which they are checked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Obstacle {
    /// The target has a replica of the partition, or the spread over racks would get worse.
    Placement,
    /// The topic is pinned, or the partition is leaderless, damaged or out of sync.
    Immovable,
    /// The target would be nearly full, or exceed its limit of replicas.
    Space,
    /// A tenant would be near its storage quota on the target.
    Quota,
    /// The target would be about as full as the source was, or fuller.
    Size,
}

impl Imbalance {
    /// Returns the fullest broker, if it is above the threshold and has a replica that is not empty.
    pub fn of(image: &Image, loads: &Loads, policy: &BalancePolicy) -> Option<Imbalance> {
        let planner = Planner::new(image, loads, policy, Budget::UNLIMITED);
        let distribution = planner.distribution(Metric::DiskBytes);
        let mut targets = distribution.brokers_by_level();
        let broker = targets.pop()?;
        let excess = distribution.level(broker) - 1.0;
        if excess <= policy.threshold() {
            return None;
        }
        targets.retain(|to| distribution.gap(broker, *to, policy.threshold()).is_some());
        let items = distribution.items_of(broker);
        let transfers = items.flat_map(|it| targets.iter().map(move |to| it.transfer(broker, *to)));
        // The transfer that passes the most checks shows the smallest change that would help. If
        // one passes all and still is not planned, its replica is too large.
        let obstacles = transfers.map(|it| planner.check(Metric::DiskBytes, it).err());
        let obstacle = obstacles.map(|it| it.unwrap_or(Obstacle::Size)).max()?;
        Some(Imbalance {
            broker,
            percent_above_mean: (excess * 100.0).round() as u32,
            obstacle: (!planner.is_due(Goal::DiskUse)).then_some(obstacle),
        })
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Obstacle::Placement => {
                "the emptier brokers or their racks already have replicas of its partitions"
            }
            Obstacle::Immovable => {
                "its partitions are out of sync, damaged or in a tier that other brokers cannot read"
            }
            Obstacle::Space => "the emptier brokers have no space for its replicas",
            Obstacle::Quota => "its replicas would take a tenant near its storage quota on the emptier brokers",
            Obstacle::Size => "its replicas are so large that a move would overload another broker",
        })
    }
}
