//! Reassignment of partitions between brokers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_log::PartitionKey;

use super::Image;
use super::brokers::invalid;
use super::elections::ElectionRule;
use super::live::LiveBrokers;
use super::placement::too_many_partitions;
use crate::ids::{BrokerId, TopicId};
use crate::limits::{BROKER_PARTITIONS_MAX, MOVES_PER_COMMAND_MAX, REPLICAS_CATCHING_UP_MAX};
use crate::metadata::applied::Applied;
use crate::metadata::command::{KAFKA_LEVEL, SAFETY_LEVEL};
use crate::metadata::moves::{MoveReplicas, ReplicaMove};
use crate::metadata::parts::{Broker, Partition};
use crate::metadata::refused::Refused;

impl Image {
    pub(super) fn move_replicas(&mut self, moves: &MoveReplicas) -> Result<Applied, Refused> {
        check_command_size(moves.moves.len())?;
        self.check_moves(&moves.moves)?;
        let before = self.clone();
        let (live, level) = (self.live_brokers(), self.feature_level);
        for one in &moves.moves {
            let Some(partition) = self.partition_mut(one.partition) else {
                continue;
            };
            match one.replicas.is_empty() {
                true => partition.stop_moving(),
                false => partition.set_target(one.replicas.clone(), level),
            }
            if partition.moving_to == partition.replicas && partition.is_led_as_preferred(&live) {
                partition.set_target(Vec::new(), level);
            }
        }
        self.follow_brokers();
        self.go_on_moving();
        Ok(match *self == before {
            true => Applied::Nothing,
            false => Applied::ReplicasMove,
        })
    }

    fn check_moves(&self, moves: &[ReplicaMove]) -> Result<(), Refused> {
        let mut added: BTreeMap<BrokerId, usize> = BTreeMap::new();
        for ReplicaMove {
            partition,
            replicas,
        } in moves.iter().filter(|one| !one.replicas.is_empty())
        {
            let topic = self.topic_by_id(TopicId(partition.topic));
            let present = topic.and_then(|topic| topic.partitions.get(partition.index as usize));
            let (Some(topic), Some(present)) = (topic, present) else {
                continue;
            };
            // A restored topic has fewer replicas than its replication factor.
            let wanted = present.final_replicas().len();
            let follows_brokers = self.groups_topic() == Some(topic.id)
                && replicas.len() == self.replication_factor(None)? as usize;
            let given = || format!("{replicas:?}", replicas = numbers(replicas));
            let distinct: BTreeSet<&BrokerId> = replicas.iter().collect();
            let is_as_many = replicas.len() == wanted || follows_brokers;
            if distinct.len() != replicas.len() || !is_as_many {
                let allowed = format!(
                    "name {wanted} different brokers, one for each replica of {}",
                    topic.name
                );
                return Err(invalid("replicas", &given(), &allowed));
            }
            for new in distinct
                .into_iter()
                .filter(|id| !present.replicas.contains(id))
            {
                if !self.broker(*new).is_some_and(Broker::takes_replicas) {
                    let allowed = format!(
                        "broker {new} is down, drained or impaired and accepts no new replicas"
                    );
                    return Err(invalid("replicas", &given(), &allowed));
                }
                let added = added.entry(*new).or_default();
                *added += 1;
                let held = self.brokers.get(new).map_or(0, |broker| broker.replicas);
                if held + *added > BROKER_PARTITIONS_MAX {
                    return Err(too_many_partitions());
                }
            }
        }
        Ok(())
    }

    /// Updates the groups topic's replication factor, which tracks the number of brokers up to a
    /// limit.
    fn follow_brokers(&mut self) {
        if let Some(topic) = self.groups_topic.as_mut().map(Arc::make_mut) {
            topic.replication_factor = topic.replicas() as u32;
            topic.two_in_sync &= topic.replication_factor > 2;
        }
    }

    /// Starts queued reassignments while no broker has too many replicas catching up, and completes
    /// those whose target replicas are all in sync.
    pub(super) fn go_on_moving(&mut self) {
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let mut catching_up: BTreeMap<BrokerId, usize> = BTreeMap::new();
        let moving = self.all_topics().flat_map(|topic| &topic.partitions);
        for id in moving.flat_map(Partition::catching_up) {
            *catching_up.entry(id).or_default() += 1;
        }
        let raises_epoch = self.feature_level >= SAFETY_LEVEL;
        let (mut came, mut left) = (Vec::new(), Vec::new());
        for topic in self.all_topics_mut() {
            let goes_on = |partition: &Partition| partition.has_new() || partition.has_moved();
            if !topic.partitions.iter().any(goes_on) {
                continue;
            }
            let topic = Arc::make_mut(topic);
            let rule = ElectionRule::of(topic, durability);
            for partition in topic.partitions.iter_mut().filter(|one| goes_on(one)) {
                let new: Vec<BrokerId> = partition.new_replicas().collect();
                let room = |id| {
                    catching_up
                        .get(id)
                        .is_none_or(|n| *n < REPLICAS_CATCHING_UP_MAX)
                };
                if !new.iter().all(room) {
                    continue;
                }
                for id in &new {
                    *catching_up.entry(*id).or_default() += 1;
                }
                partition.change(|partition| {
                    partition.replicas.extend(&new);
                    // The leader must forget the progress of an earlier replica on the same broker.
                    partition.leader_epoch.0 += u32::from(raises_epoch && !new.is_empty());
                    left.extend(partition.end_move(&live, rule));
                });
                came.extend(new);
            }
        }
        self.count_replicas(came, usize::saturating_add);
        self.count_replicas(left, usize::saturating_sub);
    }

    pub(super) fn lead_with_loss(
        &mut self,
        key: PartitionKey,
        broker: BrokerId,
    ) -> Result<Applied, Refused> {
        let (live, id) = (self.live_brokers(), TopicId(key.topic));
        let topic = self.topic_by_id(id).ok_or(Refused::TopicNotFound { id })?;
        let given = format!("{}/{}", topic.name, key.index);
        let may_confirm = self.feature_level >= SAFETY_LEVEL;
        let Some(partition) = self.partition_mut(key) else {
            return Err(invalid(
                "partition",
                &given,
                "the topic has fewer partitions",
            ));
        };
        if may_confirm && partition.leader == Some(broker) {
            partition.change(|partition| {
                partition.leader_epoch.0 += 1;
                // Drop the eligible replicas first: a live follower may hold more than the leader.
                if std::mem::take(&mut partition.eligible).is_empty() {
                    partition.loss_epoch = partition.leader_epoch;
                }
            });
            return Ok(Applied::LeadsWithLoss);
        }
        if let Some(leader) = partition.leader {
            let allowed = format!("broker {leader} already leads the partition");
            return Err(invalid("partition", &given, &allowed));
        }
        let is_new = partition.new_replicas().any(|id| id == broker);
        if !live.has(broker) || !(is_new || partition.replicas.contains(&broker)) {
            let allowed = format!("name a live broker that holds a replica of {given}");
            return Err(invalid("broker", &broker.to_string(), &allowed));
        }
        partition.change(|partition| {
            partition.replicas.extend(is_new.then_some(broker));
            partition.lead_alone(broker);
        });
        self.count_replicas(is_new.then_some(broker), usize::saturating_add);
        self.go_on_moving();
        Ok(Applied::LeadsWithLoss)
    }
}

impl Partition {
    /// Starts or redirects a reassignment. An empty target ends it with the current replicas.
    pub(super) fn set_target(&mut self, replicas: Vec<BrokerId>, feature_level: u32) {
        if replicas.is_empty() {
            self.moving_from.clear();
        } else if self.moving_to.is_empty() && feature_level >= KAFKA_LEVEL {
            self.moving_from.clone_from(&self.replicas);
        }
        self.moving_to = replicas;
    }

    /// Returns the target replicas that have not been added yet.
    fn new_replicas(&self) -> impl Iterator<Item = BrokerId> {
        let wanted = self.moving_to.iter().copied();
        wanted.filter(|id| !self.replicas.contains(id))
    }

    fn has_new(&self) -> bool {
        self.new_replicas().next().is_some()
    }

    /// Returns the added target replicas that are not yet in sync.
    fn catching_up(&self) -> impl Iterator<Item = BrokerId> {
        let wanted = self.moving_to.iter().copied();
        wanted.filter(|id| self.replicas.contains(id) && !self.isr.contains(id))
    }

    /// Whether all target replicas are in sync.
    pub(super) fn has_moved(&self) -> bool {
        !self.moving_to.is_empty() && self.moving_to.iter().all(|id| self.isr.contains(id))
    }

    pub(super) fn is_led_as_preferred(&self, live: &LiveBrokers) -> bool {
        let preferred = self.preferred_leader(live);
        preferred.is_none() || self.leader == preferred
    }

    /// If all target replicas are in sync, removes the others and elects the preferred leader.
    /// Returns the removed replicas.
    fn end_move(&mut self, live: &LiveBrokers, rule: ElectionRule) -> Vec<BrokerId> {
        if !self.has_moved() {
            return Vec::new();
        }
        let mut left = std::mem::replace(&mut self.replicas, std::mem::take(&mut self.moving_to));
        self.moving_from.clear();
        left.retain(|id| !self.replicas.contains(id));
        self.isr.retain(|id| !left.contains(id));
        self.eligible.retain(|id| !left.contains(id));
        self.offline.retain(|id| !left.contains(id));
        self.last_known.retain(|id, _| !left.contains(id));
        self.lead_by_preferred(live);
        self.elect(live, rule);
        left
    }

    /// Cancels a reassignment but keeps the target's replica count, preferring replicas with all
    /// committed records and then the original ones.
    pub(super) fn stop_moving(&mut self) {
        let wanted = self.moving_to.len();
        if wanted == 0 {
            return;
        }
        let has_all = |id: &BrokerId| self.isr.contains(id) || self.eligible.contains(id);
        let mut kept = self.replicas.clone();
        kept.sort_by_key(|id| !has_all(id));
        kept.truncate(wanted);
        self.moving_to.clone_from(&self.replicas);
        self.moving_to.retain(|id| kept.contains(id));
    }
}

pub(super) fn check_command_size(partitions: usize) -> Result<(), Refused> {
    if partitions <= MOVES_PER_COMMAND_MAX {
        return Ok(());
    }
    Err(Refused::LimitExceeded {
        what: "moves in one command",
        limit: MOVES_PER_COMMAND_MAX as u64,
        remedy: "send several commands",
    })
}

fn numbers(brokers: &[BrokerId]) -> Vec<u32> {
    brokers.iter().map(|broker| broker.0).collect()
}
