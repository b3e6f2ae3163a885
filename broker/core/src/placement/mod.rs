//! Plans replica and leader placement when brokers are added, drained or removed.
//!
//! An [`Operation`] is an administrator's request. Planning it yields the commands that carry it
//! out, and a [`Plan`] of the resulting moves. Decisions are made on a `Layout`: the placement once
//! all moves are complete. [`rebalance_by_load`] and the [`Balancer`] also weigh disk use and traffic.
//!
//! The topic commands themselves place new partitions and handle changes of the replication factor.

mod balance;
mod copies;
mod leaders;
mod operation;
mod plan;
mod repair;
mod replicas;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;

pub use self::balance::{
    BalancePolicy, Balancer, BalancerConfig, BalancerStatus, BrokerCost, Cost, DiskUse, Imbalance,
    LoadReport, LoadReports, Loads, Obstacle, Pause, ReplicaLoad, StorageQuota, UnknownLoad, Usage,
    rebalance_by_load,
};
pub use self::copies::{Copies, LogCopy};
pub use self::operation::{LastCopies, Operation, PlannedOperation, default_replacement};
pub use self::plan::{Placement, Plan, PlannedMove};
pub use self::repair::RepairProgress;
use crate::ids::{BrokerId, TopicId};
use crate::metadata::{AdminState, Image, Partition, Racks, ReplicaMove};

/// A target placement of all partitions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct Layout {
    /// Brokers that accept replicas: live and not drained.
    target_brokers: BTreeSet<BrokerId>,
    /// Spreading a partition over racks takes priority over balancing load.
    racks: Racks,
    /// Number of brokers that are not being decommissioned, whether or not they currently accept
    /// replicas.
    broker_count: usize,
    /// Sorted by partition index, then by topic. The planner scans in this order, so its moves are
    /// spread over many topics, and no single topic's load ends up on one broker.
    partitions: Vec<PartitionLayout>,
    /// Whether to transfer leadership to the preferred replicas immediately.
    elect_preferred: bool,
}

/// A partition and its target replicas.
#[derive(Clone, PartialEq, Eq, Debug)]
struct PartitionLayout {
    key: PartitionKey,
    /// The preferred leader comes first.
    replicas: Vec<BrokerId>,
    /// Whether the replica count follows the number of brokers, up to a limit. True only for the
    /// groups topic.
    scales_with_brokers: bool,
}

/// There are too few brokers for the replicas of some topics.
#[derive(Clone, PartialEq, Eq, Debug)]
struct TooFewBrokers {
    topics: BTreeSet<TopicId>,
}

impl Layout {
    /// Returns the placement once all moves in progress are complete.
    fn from_image(image: &Image) -> Layout {
        let remaining = image
            .brokers()
            .filter(|broker| broker.admin_state != AdminState::Leaving);
        let groups = image.groups_topic();
        let entry = |(key, partition): (PartitionKey, &Partition)| PartitionLayout {
            key,
            replicas: partition.final_replicas().to_vec(),
            scales_with_brokers: groups == Some(TopicId(key.topic)),
        };
        let mut partitions: Vec<PartitionLayout> = image.all_partitions().map(entry).collect();
        partitions.sort_by_key(|entry| (entry.key.index, entry.key.topic));
        let hosts = image.brokers().filter(|broker| broker.accepts_replicas());
        Layout {
            target_brokers: hosts.map(|broker| broker.id).collect(),
            racks: image.racks(),
            broker_count: remaining.count(),
            partitions,
            elect_preferred: false,
        }
    }

    /// Spreads replicas and leaders evenly over the brokers that accept replicas. Moves only
    /// replicas that needlessly share a rack or are on an overloaded broker. Replicas on drained or
    /// down brokers are not moved.
    fn balance(&mut self) {
        self.spread_over_racks();
        self.balance_replicas();
        self.balance_leaders();
        self.elect_preferred = true;
    }

    /// Returns the moves that turn the placement in `image` into this layout. With
    /// `elect_preferred`, a partition whose replicas already match but whose leader is not the
    /// preferred one gets a move that only changes the leader.
    fn moves(&self, image: &Image) -> Vec<ReplicaMove> {
        let needs_election = |partition: &Partition, preferred: Option<&BrokerId>| {
            self.elect_preferred
                && partition.moving_to.is_empty()
                && partition.leader.as_ref() != preferred
                && preferred.is_some_and(|id| self.target_brokers.contains(id))
        };
        let differs = |entry: &&PartitionLayout| {
            image.partition(entry.key).is_some_and(|partition| {
                partition.final_replicas() != entry.replicas
                    || needs_election(partition, entry.replicas.first())
            })
        };
        self.partitions
            .iter()
            .filter(differs)
            .map(|entry| ReplicaMove {
                partition: entry.key,
                replicas: entry.replicas.clone(),
            })
            .collect()
    }

    /// Returns the replica count of each broker that accepts replicas.
    fn replica_counts(&self) -> BTreeMap<BrokerId, usize> {
        self.count_per_broker(self.partitions.iter().flat_map(|entry| &entry.replicas))
    }

    /// Returns, for each broker that accepts replicas, the number of partitions whose preferred
    /// leader it is.
    fn leader_counts(&self) -> BTreeMap<BrokerId, usize> {
        self.count_per_broker(
            self.partitions
                .iter()
                .filter_map(|entry| entry.replicas.first()),
        )
    }

    fn count_per_broker<'a>(
        &self,
        ids: impl IntoIterator<Item = &'a BrokerId>,
    ) -> BTreeMap<BrokerId, usize> {
        let mut counts: BTreeMap<_, _> =
            self.target_brokers.iter().map(|host| (*host, 0)).collect();
        for id in ids {
            if let Some(count) = counts.get_mut(id) {
                *count += 1;
            }
        }
        counts
    }
}
