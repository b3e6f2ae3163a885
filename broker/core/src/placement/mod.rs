//! Which brokers should hold and prefer to lead which partitions, when brokers come and go.
//!
//! An [`Operation`] is what people ask for. It says which commands do it, and as a [`Plan`] what they move. Which brokers get
//! what is decided on a `Layout`: what there will be once nothing moves any more.
//!
//! New partitions, and other numbers of replicas, are placed by the commands about topics themselves.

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

/// Which brokers are to hold which partitions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct Layout {
    /// Who takes replicas: brokers that are live and not drained.
    hosts: BTreeSet<BrokerId>,
    /// Where brokers stand: the replicas of a partition are spread over racks first.
    racks: Racks,
    /// How many brokers there are, whether they take replicas or not.
    brokers: usize,
    /// First that with the lowest number of each topic: so what moves is of many topics, and none has all its load in one
    /// place.
    partitions: Vec<Placed>,
    /// Whether the first replicas are to lead at once.
    preferred_lead: bool,
}

/// A partition, and who is to hold it.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Placed {
    key: PartitionKey,
    /// The first is preferred as leader.
    replicas: Vec<BrokerId>,
    /// It has as many replicas as there are brokers, up to a number: with fewer brokers it has fewer.
    follows_brokers: bool,
}

/// There are too few brokers for the replicas of some topics.
#[derive(Clone, PartialEq, Eq, Debug)]
struct TooFewBrokers {
    /// The topics.
    topics: BTreeSet<TopicId>,
}

impl Layout {
    /// What there will be once everything has moved that is under way.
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

    /// Spreads replicas and leaders evenly over the brokers that take replicas. No other replicas move than those that share a
    /// rack without need and those that a broker has too many of. Brokers that are drained or down keep theirs.
    fn balance(&mut self) {
        self.spread_over_racks();
        self.even_replicas();
        self.even_leaders();
        self.preferred_lead = true;
    }

    /// What has to move. Where the replicas are right and another one leads than is preferred, the leader alone changes.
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

    /// How many replicas each broker has that takes more.
    fn held(&self) -> BTreeMap<BrokerId, usize> {
        self.count(self.partitions.iter().flat_map(|placed| &placed.replicas))
    }

    /// How many partitions each of them is preferred for.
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
