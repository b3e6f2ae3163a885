//! Replica placement. Below feature level 9 every broker computes it, so the rules of those levels
//! are frozen.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_record::LeaderEpoch;

use super::Image;
use super::brokers::invalid;
use super::live::LiveBrokers;
use crate::ids::{BrokerId, TopicId};
use crate::limits::{BROKER_PARTITIONS_MAX, REPLICATION_FACTOR_DEFAULT, REPLICATION_FACTOR_MAX};
use crate::metadata::entities::Partition;
use crate::metadata::feature_level::{GAPS_LEVEL, REPLICAS_LEVEL, SAFETY_LEVEL};
use crate::metadata::rejected::Rejected;
use crate::shared_vec::SharedVec;

impl Image {
    /// Returns the replication factor of a new topic that specifies none.
    pub fn default_replication_factor(&self) -> u32 {
        (self.remaining_brokers().count() as u32).clamp(1, REPLICATION_FACTOR_DEFAULT)
    }

    pub(super) fn replication_factor(&self, requested: Option<u32>) -> Result<u32, Rejected> {
        let brokers = self.remaining_brokers().count();
        match requested {
            None => Ok(self.default_replication_factor()),
            Some(requested) if requested == 0 || requested > REPLICATION_FACTOR_MAX => {
                let allowed = format!("give 1 to {REPLICATION_FACTOR_MAX}");
                Err(invalid(
                    "replication_factor",
                    &requested.to_string(),
                    &allowed,
                ))
            }
            Some(requested) if requested as usize > brokers => {
                Err(Rejected::NotEnoughBrokers { requested, brokers })
            }
            Some(requested) => Ok(requested),
        }
    }

    /// Whether a new topic's default minimum ISR is two.
    pub fn default_min_in_sync_is_two(&self, replication_factor: u32) -> bool {
        self.feature_level >= REPLICAS_LEVEL && replication_factor > 2
    }

    /// Returns the brokers on which new replicas may be placed: the fully available ones or, if
    /// there are fewer of those than the replication factor, all brokers that are not being
    /// decommissioned.
    fn placement_candidates(&self, replication_factor: u32) -> Vec<BrokerId> {
        let live = self.live_brokers();
        let all = || self.remaining_brokers().map(|broker| broker.id);
        let hosts: Vec<BrokerId> = all().filter(|id| live.is_fully_available(*id)).collect();
        if hosts.len() < replication_factor as usize {
            all().collect()
        } else {
            hosts
        }
    }

    /// Places the new partitions `first..end` round-robin by broker id, across as many racks as
    /// possible.
    ///
    /// The starting broker depends on the number of topics, so that the leaders of small topics do
    /// not pile up on one broker. Each pass over the brokers picks different followers, so that
    /// when a broker stops, the partitions it led are spread over all the others.
    pub(super) fn place_partitions(
        &self,
        first: u32,
        end: u32,
        replication_factor: u32,
    ) -> Result<Vec<Partition>, Rejected> {
        let live = self.live_brokers();
        let (brokers, racks) = (self.placement_candidates(replication_factor), self.racks());
        if brokers.len() < replication_factor as usize {
            let (requested, brokers) = (replication_factor, brokers.len());
            return Err(Rejected::NotEnoughBrokers { requested, brokers });
        }
        let (broker_count, topic_count) = (brokers.len(), self.topics.len());
        let rotates_followers =
            self.feature_level >= SAFETY_LEVEL && (replication_factor as usize) < broker_count;
        let place = |index: u32| {
            let start = topic_count + index as usize;
            let shift = if rotates_followers {
                topic_count / broker_count + index as usize / broker_count
            } else {
                0
            };
            let distances =
                (0..broker_count - 1).map(|step| 1 + (shift + step) % (broker_count - 1));
            let order = std::iter::once(0)
                .chain(distances)
                .filter_map(|distance| brokers.get((start + distance) % broker_count));
            let mut replicas: Vec<BrokerId> = Vec::new();
            for _ in 0..replication_factor {
                let candidates = order.clone().copied().filter(|id| !replicas.contains(id));
                replicas.extend(racks.first_in_emptiest_rack(candidates, &replicas));
            }
            self.new_partition(replicas, &live)
        };
        let placed: Vec<Partition> = (first..end).map(place).collect();
        self.check_replica_limit(&placed)?;
        Ok(placed)
    }

    /// An empty partition whose live replicas are in sync.
    pub(super) fn new_partition(&self, replicas: Vec<BrokerId>, live: &LiveBrokers) -> Partition {
        let live_replicas = replicas.iter().copied().filter(|id| live.contains(*id));
        let mut isr: Vec<BrokerId> = live_replicas.collect();
        let leader = isr.iter().copied().min_by_key(|id| live.rank(*id));
        if isr.is_empty() {
            // An empty log trivially has all committed records.
            isr.clone_from(&replicas);
        }
        isr.sort();
        let min_in_sync = 1 + u32::from(self.default_min_in_sync_is_two(replicas.len() as u32));
        let mut partition = Partition {
            replicas,
            moving_to: Vec::new(),
            moving_from: Vec::new(),
            leader,
            leader_epoch: self.first_leader_epoch,
            isr,
            eligible: Vec::new(),
            offline: Vec::new(),
            damaged: Vec::new(),
            last_known: BTreeMap::new(),
            loss_epoch: LeaderEpoch::default(),
            epoch: 0,
            tier: None,
            bounds: (self.feature_level >= GAPS_LEVEL).then(Arc::default),
        };
        partition.drop_impaired(live, min_in_sync);
        partition
    }

    pub(super) fn check_replica_limit(&self, placed: &[Partition]) -> Result<(), Rejected> {
        for broker in self.brokers.values() {
            let has_replica = |partition: &&Partition| partition.replicas.contains(&broker.id);
            let added = placed.iter().filter(has_replica).count();
            if broker.replica_count + added > BROKER_PARTITIONS_MAX {
                return Err(too_many_partitions());
            }
        }
        Ok(())
    }

    /// Increments or decrements the brokers' replica counts.
    pub(super) fn adjust_replica_counts(
        &mut self,
        brokers: impl IntoIterator<Item = BrokerId>,
        change: fn(usize, usize) -> usize,
    ) {
        for id in brokers {
            if let Some(broker) = self.brokers.get_mut(&id) {
                broker.replica_count = change(broker.replica_count, 1);
            }
        }
    }

    /// Plans each partition's replicas for a new replication factor. New replicas go to the least
    /// loaded live brokers, or also to other brokers if too few are live. When the factor is
    /// lowered, out-of-sync replicas are removed first, and the leader is never removed.
    pub(super) fn plan_replicas(
        &self,
        partitions: &SharedVec<Partition>,
        replication_factor: u32,
    ) -> Result<Vec<Vec<BrokerId>>, Rejected> {
        let target_count = replication_factor as usize;
        let hosts = self.placement_candidates(replication_factor).into_iter();
        let mut replica_counts: BTreeMap<BrokerId, usize> = hosts
            .filter_map(|id| Some((id, self.brokers.get(&id)?.replica_count)))
            .collect();
        let (racks, live) = (self.racks(), self.live_brokers());
        let is_up = |id: BrokerId| self.feature_level < SAFETY_LEVEL || live.contains(id);
        let mut plan = Vec::with_capacity(partitions.len());
        for partition in partitions {
            let mut replicas = partition.final_replicas().to_vec();
            while replicas.len() > target_count {
                let position = partition.least_needed_position(&replicas, is_up);
                replicas.remove(position);
            }
            while replicas.len() < target_count {
                let Some(id) = racks.best_host(&replica_counts, &replicas) else {
                    let (requested, brokers) =
                        (replication_factor, self.remaining_brokers().count());
                    return Err(Rejected::NotEnoughBrokers { requested, brokers });
                };
                let count = replica_counts.entry(id).or_default();
                if *count >= BROKER_PARTITIONS_MAX {
                    return Err(too_many_partitions());
                }
                *count += 1;
                replicas.push(id);
            }
            plan.push(replicas);
        }
        Ok(plan)
    }

    /// Starts the reassignments of a plan.
    pub(super) fn apply_replica_plan(
        &mut self,
        id: TopicId,
        replication_factor: u32,
        plan: Vec<Vec<BrokerId>>,
    ) {
        let level = self.feature_level;
        let topic = self.topic_mut(id).expect("the plan is for a topic");
        let topic = Arc::make_mut(topic);
        topic.replication_factor = replication_factor;
        topic.default_min_in_sync_is_two &= replication_factor > 2;
        for (partition, replicas) in topic.partitions.iter_mut().zip(plan) {
            let target = if partition.replicas == replicas {
                Vec::new()
            } else {
                replicas
            };
            partition.set_move_target(target, level);
        }
        self.start_moves([id]);
    }
}

impl Partition {
    /// Returns the position of the replica that the partition needs least.
    fn least_needed_position(
        &self,
        replicas: &[BrokerId],
        is_up: impl Fn(BrokerId) -> bool,
    ) -> usize {
        let priority = |id: &BrokerId| {
            let leads = self.leader == Some(*id);
            let may_lead = self.eligible.contains(id) || self.last_known.contains_key(id);
            (leads, self.isr.contains(id), may_lead, is_up(*id))
        };
        let reversed = replicas.iter().enumerate().rev();
        let least_needed = reversed.min_by_key(|(_, id)| priority(id));
        let (position, _) = least_needed.expect("there are more replicas than wanted");
        position
    }
}

/// Returns the broker of every replica of these partitions.
pub(super) fn replica_brokers<'a>(
    partitions: impl IntoIterator<Item = &'a Partition>,
) -> impl Iterator<Item = BrokerId> {
    partitions
        .into_iter()
        .flat_map(|partition| partition.replicas.iter().copied())
}

pub(super) fn too_many_partitions() -> Rejected {
    Rejected::LimitExceeded {
        what: "partitions on one broker".into(),
        limit: BROKER_PARTITIONS_MAX as u64,
        remedy: "delete topics, add brokers, or request fewer partitions".into(),
    }
}
