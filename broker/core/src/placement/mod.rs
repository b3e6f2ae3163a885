//! Plans replica and leader placement when brokers are added, drained or removed.
//!
//! An [`Operation`] is an administrator's request. Planning it yields the commands that carry it
//! out, and a [`Plan`] of the resulting moves. Decisions are made on a `Layout`: the placement once
//! all moves are complete.
//!
//! The topic commands themselves place new partitions and handle changes of the replication factor.

mod leaders;
mod operation;
mod plan;
mod replicas;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;

pub use self::operation::{Operation, Planned, successor};
pub use self::plan::{Holders, Plan, PlannedMove};
use crate::ids::{BrokerId, TopicId};
use crate::metadata::{Duty, Image, Partition, Racks, ReplicaMove};

/// A target placement of all partitions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct Layout {
    /// Brokers that accept replicas: live and not drained.
    hosts: BTreeSet<BrokerId>,
    /// Spreading a partition over racks takes priority over balancing load.
    racks: Racks,
    /// Number of remaining brokers, whether or not they accept replicas.
    brokers: usize,
    /// Sorted by partition index, then topic, so that moves are spread over many topics and no
    /// topic's load ends up on one broker.
    partitions: Vec<Placed>,
    /// Whether to transfer leadership to the preferred replicas immediately.
    preferred_lead: bool,
}

/// A partition and its target replicas.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Placed {
    key: PartitionKey,
    /// The preferred leader comes first.
    replicas: Vec<BrokerId>,
    /// Whether the replica count tracks the number of brokers, up to a limit.
    follows_brokers: bool,
}

/// There are too few brokers for the replicas of some topics.
#[derive(Clone, PartialEq, Eq, Debug)]
struct TooFewBrokers {
    topics: BTreeSet<TopicId>,
}

impl Layout {
    /// Returns the placement once all moves in progress are complete.
    fn of(image: &Image) -> Layout {
        let staying = image
            .brokers()
            .filter(|broker| broker.duty != Duty::Leaving);
        let groups = image.groups_topic();
        let placed = |(key, partition): (PartitionKey, &Partition)| Placed {
            key,
            replicas: partition.final_replicas().to_vec(),
            follows_brokers: groups == Some(TopicId(key.topic)),
        };
        let mut partitions: Vec<Placed> = image.all_partitions().map(placed).collect();
        partitions.sort_by_key(|placed| (placed.key.index, placed.key.topic));
        let hosts = image.brokers().filter(|broker| broker.takes_replicas());
        Layout {
            hosts: hosts.map(|broker| broker.id).collect(),
            racks: image.racks(),
            brokers: staying.count(),
            partitions,
            preferred_lead: false,
        }
    }

    /// Spreads replicas and leaders evenly over the brokers that accept replicas. Moves only
    /// replicas that needlessly share a rack or are on an overloaded broker. Drained and down
    /// brokers keep theirs.
    fn balance(&mut self) {
        self.spread_over_racks();
        self.even_replicas();
        self.even_leaders();
        self.preferred_lead = true;
    }

    /// Returns the moves that reach this layout. If only the leader differs from the preferred one,
    /// the move changes just the leader.
    fn moves(&self, image: &Image) -> Vec<ReplicaMove> {
        let is_to_lead = |partition: &Partition, preferred: Option<&BrokerId>| {
            self.preferred_lead
                && partition.moving_to.is_empty()
                && partition.leader.as_ref() != preferred
                && preferred.is_some_and(|id| self.hosts.contains(id))
        };
        let is_other = |placed: &&Placed| {
            image.partition(placed.key).is_some_and(|partition| {
                partition.final_replicas() != placed.replicas
                    || is_to_lead(partition, placed.replicas.first())
            })
        };
        let others = self.partitions.iter().filter(is_other);
        let moves = others.map(|placed| ReplicaMove {
            partition: placed.key,
            replicas: placed.replicas.clone(),
        });
        moves.collect()
    }

    /// Returns the replica count of each broker that accepts replicas.
    fn held(&self) -> BTreeMap<BrokerId, usize> {
        self.count(self.partitions.iter().flat_map(|placed| &placed.replicas))
    }

    /// Returns the number of preferred leaderships of each broker that accepts replicas.
    fn leads(&self) -> BTreeMap<BrokerId, usize> {
        self.count(
            self.partitions
                .iter()
                .filter_map(|placed| placed.replicas.first()),
        )
    }

    fn count<'a>(&self, ids: impl IntoIterator<Item = &'a BrokerId>) -> BTreeMap<BrokerId, usize> {
        let mut counts: BTreeMap<_, _> = self.hosts.iter().map(|host| (*host, 0)).collect();
        for id in ids {
            if let Some(count) = counts.get_mut(id) {
                *count += 1;
            }
        }
        counts
    }
}
