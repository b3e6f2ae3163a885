//! Copies the replicas of fenced brokers to live ones (ADR 72).
//!
//! Unlike a decommission, a repair moves what it can and leaves the rest. The fenced broker stays a
//! member, so it can return with its disk.

use std::collections::{BTreeMap, BTreeSet};

use crate::ids::BrokerId;
use crate::limits::BROKER_PARTITIONS_MAX;
use crate::metadata::{Image, Partition, Racks, ReplicaMove};

/// The partitions that still depend on a fenced broker, counted by what a repair can do for them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RepairProgress {
    /// A repair would start to move these.
    pub movable: usize,
    /// These are being moved to other brokers.
    pub copying: usize,
    /// No further broker can take a replica of these.
    pub without_host: usize,
    /// These have no intact log on a leader, so the fenced broker may hold the last copy.
    pub without_source: usize,
    /// Those of all the above with fewer than two intact in-sync replicas on live brokers, or with
    /// another replica that is not one.
    pub at_risk: usize,
}

impl RepairProgress {
    pub fn of(image: &Image, broker: BrokerId) -> RepairProgress {
        let mut hosts = Hosts::of(image);
        let fenced = BTreeSet::from([broker]);
        let mut progress = RepairProgress::default();
        for (_, partition) in image.all_partitions() {
            let is_target = partition.final_replicas().contains(&broker);
            if !is_target && !partition.replicas.contains(&broker) {
                continue;
            }
            let is_sound = |id: &BrokerId| is_intact_copy(image, partition, *id);
            let mut others = partition.replicas.iter().filter(|id| **id != broker);
            let is_safe = others.clone().count() >= 2 && others.all(is_sound);
            progress.at_risk += usize::from(!is_safe);
            if !has_source(image, partition) {
                progress.without_source += 1;
            } else if !is_target {
                progress.copying += 1;
            } else if hosts.reassign(partition, &fenced).is_some() {
                progress.movable += 1;
            } else {
                progress.without_host += 1;
            }
        }
        progress
    }
}

/// Returns the moves that take replicas off the `fenced` brokers.
pub(super) fn moves(image: &Image, fenced: &BTreeSet<BrokerId>) -> Vec<ReplicaMove> {
    let mut hosts = Hosts::of(image);
    image
        .all_partitions()
        .filter(|(_, partition)| has_source(image, partition))
        .filter_map(|(key, partition)| {
            Some(ReplicaMove {
                partition: key,
                replicas: hosts.reassign(partition, fenced)?,
            })
        })
        .collect()
}

fn is_intact_copy(image: &Image, partition: &Partition, id: BrokerId) -> bool {
    partition.isr.contains(&id)
        && !partition.damaged.contains(&id)
        && image.broker(id).is_some_and(|broker| !broker.fenced)
}

/// Whether a new replica would get all committed records.
fn has_source(image: &Image, partition: &Partition) -> bool {
    let is_intact = |id: &BrokerId| is_intact_copy(image, partition, *id);
    partition.leader.is_some() && partition.isr.iter().any(is_intact)
}

/// The brokers that accept replicas.
struct Hosts {
    /// The replicas that each has or waits for.
    load: BTreeMap<BrokerId, usize>,
    racks: Racks,
}

impl Hosts {
    fn of(image: &Image) -> Hosts {
        let accepting = image.brokers().filter(|broker| broker.accepts_replicas());
        let mut load: BTreeMap<BrokerId, usize> = accepting
            .map(|broker| (broker.id, broker.replica_count))
            .collect();
        for (_, partition) in image.all_partitions() {
            let targets = partition.moving_to.iter();
            for id in targets.filter(|id| !partition.replicas.contains(id)) {
                load.entry(*id).and_modify(|count| *count += 1);
            }
        }
        Hosts {
            load,
            racks: image.racks(),
        }
    }

    /// Returns the partition's new target, or `None` if none of its replicas on `fenced` can move.
    fn reassign(
        &mut self,
        partition: &Partition,
        fenced: &BTreeSet<BrokerId>,
    ) -> Option<Vec<BrokerId>> {
        let previous = partition.final_replicas();
        if !previous.iter().any(|id| fenced.contains(id)) {
            return None;
        }
        // A queued move may name a broker that has failed since. The quorum would reject it as a
        // target, and with it the moves of all other partitions in the command.
        let is_invalid =
            |id: &BrokerId| !partition.replicas.contains(id) && !self.load.contains_key(id);
        let mut vacated: Vec<BrokerId> = previous.to_vec();
        vacated.retain(|id| is_invalid(id) || fenced.contains(id));
        vacated.sort_by_key(|id| !is_invalid(id));
        let mut kept: Vec<BrokerId> = previous.to_vec();
        kept.retain(|id| !vacated.contains(id));
        let mut successors = BTreeMap::new();
        for old in vacated {
            match self.best_host(partition, &kept) {
                Some(new) => {
                    kept.push(new);
                    successors.insert(old, new);
                }
                None if is_invalid(&old) => return None,
                None => break,
            }
        }
        for new in successors.values() {
            let is_added = !partition.replicas.contains(new);
            self.load
                .entry(*new)
                .and_modify(|count| *count += usize::from(is_added));
        }
        let target = previous.iter().map(|id| *successors.get(id).unwrap_or(id));
        (!successors.is_empty()).then(|| target.collect())
    }

    /// Prefers a broker from which the partition was moving away, because it still has the log.
    fn best_host(&self, partition: &Partition, kept: &[BrokerId]) -> Option<BrokerId> {
        let mut holders = partition.replicas.iter().copied();
        let holder = holders.find(|id| !kept.contains(id) && self.load.contains_key(id));
        holder.or_else(|| {
            let mut with_capacity = self.load.clone();
            with_capacity.retain(|_, count| *count < BROKER_PARTITIONS_MAX);
            self.racks.best_host(&with_capacity, kept)
        })
    }
}
