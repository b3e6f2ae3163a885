//! Partition reassignments requested through Kafka's API. They proceed like all other replica
//! moves, see `moves.rs`.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Image;
use super::brokers::invalid;
use super::moves::check_command_size;
use super::placement::too_many_partitions;
use crate::ids::{BrokerId, TopicId};
use crate::limits::BROKER_PARTITIONS_MAX;
use crate::metadata::applied::Applied;
use crate::metadata::entities::Partition;
use crate::metadata::feature_level::RECOVERY_LEVEL;
use crate::metadata::moves::{MoveReplicas, Reassignment, ReplicaMove};
use crate::metadata::rejected::Rejected;

impl Image {
    /// Validates one entry of [`crate::metadata::Command::ReassignPartitions`], and returns its target replicas.
    pub fn check_reassignment(&self, item: &ReplicaMove) -> Result<Vec<BrokerId>, Rejected> {
        let id = TopicId(item.partition.topic);
        let topic = self.topic_names.get(&id).and_then(|name| self.topic(name));
        let partition = self.partition(item.partition);
        let (topic, partition) = topic.zip(partition).ok_or(Rejected::TopicNotFound { id })?;
        let target = if item.replicas.is_empty() {
            partition.replicas_after_cancellation(self.feature_level)
        } else {
            item.replicas.clone()
        };
        let current = partition.final_replicas();
        self.check_assignment(&target, current)?;
        let min_in_sync = topic.config.min_in_sync_replicas.unwrap_or(1) as usize;
        if target.len() < current.len().min(min_in_sync) {
            let allowed = format!(
                "topic {} requires {min_in_sync} replicas in sync; lower min_in_sync_replicas (min.insync.replicas) first",
                topic.name
            );
            let given = target.len().to_string();
            return Err(invalid("replication_factor", &given, &allowed));
        }
        Ok(target)
    }

    pub(super) fn reassign_partitions(
        &mut self,
        moves: &MoveReplicas,
    ) -> Result<Applied, Rejected> {
        check_command_size(moves.moves.len())?;
        let mut targets = BTreeMap::new();
        for item in &moves.moves {
            targets.insert(item.partition, self.check_reassignment(item)?);
        }
        let mut replica_counts: BTreeMap<BrokerId, usize> =
            self.brokers().map(|it| (it.id, it.replica_count)).collect();
        for (key, target) in &targets {
            let partition = self
                .partition(*key)
                .expect("the reassignment was validated");
            for new in target.iter().filter(|id| !partition.replicas.contains(id)) {
                let count = replica_counts.entry(*new).or_default();
                *count += 1;
                if *count > BROKER_PARTITIONS_MAX {
                    return Err(too_many_partitions());
                }
            }
        }

        let (before, level) = (self.clone(), self.feature_level);
        let mut resized = BTreeMap::new();
        for (key, target) in targets {
            let partition = self
                .partition_mut(key)
                .expect("the reassignment was validated");
            let current_count = partition.final_replicas().len();
            if target.len() != current_count {
                let reduced_count = resized.entry(TopicId(key.topic)).or_insert(usize::MAX);
                if target.len() < current_count {
                    *reduced_count = target.len().min(*reduced_count);
                }
            }
            let is_reordering = target.len() == partition.replicas.len()
                && target.iter().all(|id| partition.replicas.contains(id));
            partition.change(|partition| {
                if is_reordering {
                    partition.replicas = target;
                    partition.set_move_target(Vec::new(), level);
                } else {
                    partition.set_move_target(target, level)
                }
            });
        }
        for (id, reduced_count) in resized {
            self.update_replication_factor(id, reduced_count);
        }
        self.start_moves(moves.moves.iter().map(|it| TopicId(it.partition.topic)));
        Ok(if *self == before {
            Applied::NoChange
        } else {
            Applied::ReplicasReassigned
        })
    }

    /// Sets a topic's replication factor to the smallest replica count of its partitions. The
    /// default minimum ISR follows the factor.
    ///
    /// From `RECOVERY_LEVEL` on, the factor drops only if the command itself removes replicas.
    /// Otherwise the partitions that a restore has left with too few replicas would lower it.
    /// `reduced_count` is the smallest new replica count among the partitions that lose replicas,
    /// or `usize::MAX` if none does.
    fn update_replication_factor(&mut self, id: TopicId, reduced_count: usize) {
        let revision = self.next_revision();
        let keeps_missing_replicas = self.supports_feature_level(RECOVERY_LEVEL);
        let topic = Arc::make_mut(self.topic_mut(id).expect("the reassignment was validated"));
        let factors = topic.partitions.iter().map(|it| it.final_replicas().len());
        let mut factor = factors.min().expect("a topic has partitions");
        if keeps_missing_replicas {
            factor = factor.max(reduced_count.min(topic.replication_factor as usize));
        }
        topic.replication_factor = factor as u32;
        topic.default_min_in_sync_is_two &= topic.replication_factor > 2;
        topic.revision = revision;
        topic.update_default_min_in_sync();
        topic.apply_min_in_sync();
    }
}

impl Partition {
    /// Returns the move in progress, if it adds or removes a replica.
    pub fn reassignment(&self) -> Option<Reassignment> {
        // If the original replicas were not recorded, treat the out-of-sync ones as new.
        let original_replicas = if self.moving_from.is_empty() {
            &self.isr
        } else {
            &self.moving_from
        };
        let difference = |all: &[BrokerId], others: &[BrokerId]| {
            let mut ids = all.to_vec();
            ids.retain(|id| !others.contains(id));
            ids.sort();
            ids
        };
        let adding = difference(&self.moving_to, original_replicas);
        let removing = difference(&self.replicas, self.final_replicas());
        (!adding.is_empty() || !removing.is_empty()).then_some(Reassignment { adding, removing })
    }

    fn replicas_after_cancellation(&self, feature_level: u32) -> Vec<BrokerId> {
        if !self.moving_from.is_empty() {
            return self.moving_from.clone();
        }
        let mut cancelled = self.clone();
        cancelled.cancel_move(feature_level);
        cancelled.final_replicas().to_vec()
    }
}
