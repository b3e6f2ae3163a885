//! Replica placement. It is part of applying commands, so a different rule needs a new feature
//! level.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_record::LeaderEpoch;

use super::Image;
use super::brokers::invalid;
use super::live::LiveBrokers;
use crate::ids::{BrokerId, TopicId};
use crate::limits::{BROKER_PARTITIONS_MAX, REPLICATION_FACTOR_DEFAULT, REPLICATION_FACTOR_MAX};
use crate::metadata::command::{REPLICAS_LEVEL, SAFETY_LEVEL};
use crate::metadata::parts::Partition;
use crate::metadata::refused::Refused;

impl Image {
    /// Returns the replication factor of a new topic that specifies none.
    pub fn default_replication_factor(&self) -> u32 {
        (self.staying_brokers().count() as u32).clamp(1, REPLICATION_FACTOR_DEFAULT)
    }

    pub(super) fn replication_factor(&self, asked: Option<u32>) -> Result<u32, Refused> {
        let brokers = self.staying_brokers().count();
        match asked {
            None => Ok(self.default_replication_factor()),
            Some(asked) if asked == 0 || asked > REPLICATION_FACTOR_MAX => {
                let allowed = format!("give 1 to {REPLICATION_FACTOR_MAX}");
                Err(invalid("replication_factor", &asked.to_string(), &allowed))
            }
            Some(asked) if asked as usize > brokers => {
                Err(Refused::NotEnoughBrokers { asked, brokers })
            }
            Some(asked) => Ok(asked),
        }
    }

    /// Whether a new topic's default minimum ISR is two.
    pub fn wants_two_in_sync(&self, replication_factor: u32) -> bool {
        self.feature_level >= REPLICAS_LEVEL && replication_factor > 2
    }

    /// Returns the brokers that accept new replicas: the live, undrained ones, or all that are not
    /// leaving if those are too few.
    fn hosts(&self, replication_factor: u32) -> Vec<BrokerId> {
        let live = self.live_brokers();
        let all = || self.staying_brokers().map(|broker| broker.id);
        let hosts: Vec<BrokerId> = all().filter(|id| live.has_full(*id)).collect();
        match hosts.len() < replication_factor as usize {
            true => all().collect(),
            false => hosts,
        }
    }

    /// Places new partitions round-robin by broker id, across as many racks as possible. The start
    /// depends on the number of topics, so that leaders of small topics do not pile up on one
    /// broker. Each round picks different followers, so that all brokers share the leaderships of
    /// one that stops.
    pub(super) fn place(
        &self,
        first: u32,
        end: u32,
        replication_factor: u32,
    ) -> Result<Vec<Partition>, Refused> {
        let live = self.live_brokers();
        let (brokers, racks) = (self.hosts(replication_factor), self.racks());
        if brokers.len() < replication_factor as usize {
            let (asked, brokers) = (replication_factor, brokers.len());
            return Err(Refused::NotEnoughBrokers { asked, brokers });
        }
        let (count, topics) = (brokers.len(), self.topics.len());
        let varies = self.feature_level >= SAFETY_LEVEL && (replication_factor as usize) < count;
        let place = |index: u32| {
            let start = topics + index as usize;
            let shift = match varies {
                true => topics / count + index as usize / count,
                false => 0,
            };
            let distances = (0..count - 1).map(|step| 1 + (shift + step) % (count - 1));
            let order = std::iter::once(0).chain(distances);
            let order = order.filter_map(|distance| brokers.get((start + distance) % count));
            let mut replicas: Vec<BrokerId> = Vec::new();
            for _ in 0..replication_factor {
                let free = order.clone().copied().filter(|id| !replicas.contains(id));
                replicas.extend(free.min_by_key(|id| racks.crowd(*id, &replicas)));
            }
            self.new_partition(replicas, &live)
        };
        let placed: Vec<Partition> = (first..end).map(place).collect();
        self.check_room(&placed)?;
        Ok(placed)
    }

    /// An empty partition whose live replicas are in sync.
    pub(super) fn new_partition(&self, replicas: Vec<BrokerId>, live: &LiveBrokers) -> Partition {
        let present = replicas.iter().copied().filter(|id| live.has(*id));
        let mut isr: Vec<BrokerId> = present.collect();
        let leader = isr.iter().copied().min_by_key(|id| live.rank(*id));
        if isr.is_empty() {
            // An empty log trivially has all committed records.
            isr.clone_from(&replicas);
        }
        isr.sort();
        let min_in_sync = 1 + u32::from(self.wants_two_in_sync(replicas.len() as u32));
        let mut partition = Partition {
            replicas,
            moving_to: Vec::new(),
            moving_from: Vec::new(),
            leader,
            leader_epoch: self.first_leader_epoch,
            isr,
            eligible: Vec::new(),
            offline: Vec::new(),
            last_known: BTreeMap::new(),
            loss_epoch: LeaderEpoch::default(),
            epoch: 0,
            tier: None,
        };
        partition.drop_impaired(live, min_in_sync);
        partition
    }

    pub(super) fn check_room(&self, placed: &[Partition]) -> Result<(), Refused> {
        for broker in self.brokers.values() {
            let holds = |partition: &&Partition| partition.replicas.contains(&broker.id);
            let added = placed.iter().filter(holds).count();
            if broker.replicas + added > BROKER_PARTITIONS_MAX {
                return Err(too_many_partitions());
            }
        }
        Ok(())
    }

    /// Increments or decrements the brokers' replica counts.
    pub(super) fn count_replicas(
        &mut self,
        brokers: impl IntoIterator<Item = BrokerId>,
        change: fn(usize, usize) -> usize,
    ) {
        for id in brokers {
            if let Some(broker) = self.brokers.get_mut(&id) {
                broker.replicas = change(broker.replicas, 1);
            }
        }
    }

    /// Plans each partition's replicas for a new replication factor. New replicas go to the least
    /// loaded live brokers, or to any if those are too few. Out-of-sync replicas are removed first,
    /// and the leader never.
    pub(super) fn plan_replicas(
        &self,
        partitions: &[Partition],
        replication_factor: u32,
    ) -> Result<Vec<Vec<BrokerId>>, Refused> {
        let wanted = replication_factor as usize;
        let hosts = self.hosts(replication_factor).into_iter();
        let held = hosts.filter_map(|id| Some((id, self.brokers.get(&id)?.replicas)));
        let mut held: BTreeMap<BrokerId, usize> = held.collect();
        let (racks, live) = (self.racks(), self.live_brokers());
        let is_up = |id: BrokerId| self.feature_level < SAFETY_LEVEL || live.has(id);
        let mut plan = Vec::with_capacity(partitions.len());
        for partition in partitions {
            let mut replicas = partition.final_replicas().to_vec();
            while replicas.len() > wanted {
                let place = partition.least_needed(&replicas, is_up);
                replicas.remove(place);
            }
            while replicas.len() < wanted {
                let Some(id) = racks.best_host(&held, &replicas) else {
                    let (asked, brokers) = (replication_factor, self.staying_brokers().count());
                    return Err(Refused::NotEnoughBrokers { asked, brokers });
                };
                let held = held.entry(id).or_default();
                if *held >= BROKER_PARTITIONS_MAX {
                    return Err(too_many_partitions());
                }
                *held += 1;
                replicas.push(id);
            }
            plan.push(replicas);
        }
        Ok(plan)
    }

    /// Starts the reassignments of a plan.
    pub(super) fn put_replicas(
        &mut self,
        topic: TopicId,
        replication_factor: u32,
        plan: Vec<Vec<BrokerId>>,
    ) {
        let level = self.feature_level;
        let topic = self.topic_mut(topic).expect("the plan is for a topic");
        let topic = Arc::make_mut(topic);
        topic.replication_factor = replication_factor;
        topic.two_in_sync &= replication_factor > 2;
        for (partition, replicas) in topic.partitions.iter_mut().zip(plan) {
            let target = match partition.replicas == replicas {
                true => Vec::new(),
                false => replicas,
            };
            partition.set_target(target, level);
        }
        self.go_on_moving();
    }
}

impl Partition {
    /// Returns the position of the replica that the partition needs least.
    fn least_needed(&self, replicas: &[BrokerId], is_up: impl Fn(BrokerId) -> bool) -> usize {
        let need = |id: &BrokerId| {
            let leads = self.leader == Some(*id);
            let may_lead = self.eligible.contains(id) || self.last_known.contains_key(id);
            (leads, self.isr.contains(id), may_lead, is_up(*id))
        };
        let last_first = replicas.iter().enumerate().rev();
        let least = last_first.min_by_key(|(_, id)| need(id));
        let (place, _) = least.expect("there are more replicas than wanted");
        place
    }
}

/// Returns the broker of every replica of these partitions.
pub(super) fn holders(partitions: &[Partition]) -> impl Iterator<Item = BrokerId> {
    partitions
        .iter()
        .flat_map(|partition| partition.replicas.iter().copied())
}

pub(super) fn too_many_partitions() -> Refused {
    Refused::LimitExceeded {
        what: "partitions on one broker",
        limit: BROKER_PARTITIONS_MAX as u64,
        remedy: "delete topics, add brokers, or ask for fewer partitions",
    }
}
