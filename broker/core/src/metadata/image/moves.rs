//! Reassignment of partitions between brokers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::Image;
use super::brokers::invalid;
use super::elections::ElectionSettings;
use super::live::LiveBrokers;
use super::placement::too_many_partitions;
use crate::ids::{BrokerId, TopicId};
use crate::limits::{BROKER_PARTITIONS_MAX, MOVES_PER_COMMAND_MAX, REPLICAS_CATCHING_UP_MAX};
use crate::metadata::applied::Applied;
use crate::metadata::entities::{Broker, Partition, Topic};
use crate::metadata::feature_level::{KAFKA_LEVEL, OUTCOMES_LEVEL, RECOVERY_LEVEL, SAFETY_LEVEL};
use crate::metadata::moves::{MoveReplicas, ReplicaMove};
use crate::metadata::rejected::Rejected;

impl Image {
    pub(super) fn move_replicas(&mut self, moves: &MoveReplicas) -> Result<Applied, Rejected> {
        check_command_size(moves.moves.len())?;
        self.check_moves(&moves.moves)?;
        let before = self.clone();
        let (live, level) = (self.live_brokers(), self.feature_level);
        for item in &moves.moves {
            let Some(partition) = self.partition_mut(item.partition) else {
                continue;
            };
            if item.replicas.is_empty() {
                partition.cancel_move(level);
            } else {
                partition.set_move_target(item.replicas.clone(), level);
            }
            if partition.moving_to == partition.replicas && partition.has_preferred_leader(&live) {
                partition.set_move_target(Vec::new(), level);
            }
        }
        self.update_groups_replication_factor();
        self.start_moves(moves.moves.iter().map(|it| TopicId(it.partition.topic)));
        Ok(if *self == before {
            Applied::NoChange
        } else {
            Applied::ReplicasReassigned
        })
    }

    fn check_moves(&self, moves: &[ReplicaMove]) -> Result<(), Rejected> {
        let mut added: BTreeMap<BrokerId, usize> = BTreeMap::new();
        for ReplicaMove {
            partition,
            replicas,
        } in moves.iter().filter(|item| !item.replicas.is_empty())
        {
            let topic = self.topic_by_id(TopicId(partition.topic));
            let current = topic.and_then(|topic| topic.partitions.get(partition.index as usize));
            let (Some(topic), Some(current)) = (topic, current) else {
                continue;
            };
            // Use the partition's actual replica count, because a restored topic has fewer replicas
            // than its replication factor.
            let required_count = current.final_replicas().len();
            let tracks_broker_count = self.groups_topic() == Some(topic.id)
                && replicas.len() == self.replication_factor(None)? as usize;
            let given = || format!("{replicas:?}", replicas = raw_ids(replicas));
            let distinct: BTreeSet<&BrokerId> = replicas.iter().collect();
            let count_matches = replicas.len() == required_count || tracks_broker_count;
            if distinct.len() != replicas.len() || !count_matches {
                let allowed = format!(
                    "name {required_count} different brokers, one for each replica of {}",
                    topic.name
                );
                return Err(invalid("replicas", &given(), &allowed));
            }
            for new in distinct
                .into_iter()
                .filter(|id| !current.replicas.contains(id))
            {
                if !self.broker(*new).is_some_and(Broker::accepts_replicas) {
                    let allowed = format!(
                        "broker {new} is down, drained or impaired and accepts no new replicas"
                    );
                    return Err(invalid("replicas", &given(), &allowed));
                }
                let added = added.entry(*new).or_default();
                *added += 1;
                let replica_count = self
                    .brokers
                    .get(new)
                    .map_or(0, |broker| broker.replica_count);
                if replica_count + *added > BROKER_PARTITIONS_MAX {
                    return Err(too_many_partitions());
                }
            }
        }
        Ok(())
    }

    /// Updates the groups topic's replication factor, which tracks the number of brokers up to a
    /// limit.
    fn update_groups_replication_factor(&mut self) {
        if let Some(topic) = self.groups_topic.as_mut().map(Arc::make_mut) {
            topic.replication_factor = topic.final_replica_count() as u32;
            topic.default_min_in_sync_is_two &= topic.replication_factor > 2;
            if self.feature_level >= OUTCOMES_LEVEL {
                topic.apply_min_in_sync();
            }
        }
    }

    /// Advances reassignments. A queued reassignment starts only if none of its new brokers already
    /// has the maximum number of replicas catching up. A reassignment completes once all its target
    /// replicas are in sync.
    pub(super) fn advance_moves(&mut self) {
        self.start_moves([]);
    }

    /// Like [`Image::advance_moves`], after the current command has set move targets in `topics`.
    pub(super) fn start_moves(&mut self, topics: impl IntoIterator<Item = TopicId>) {
        self.drive_moves(topics, &BTreeSet::new());
    }

    /// Like [`Image::advance_moves`]. For each partition in `confirmed`, a target replica has just
    /// proved that its broker is running, so the move may remove other copies.
    pub(super) fn confirm_moves(&mut self, confirmed: &BTreeSet<PartitionKey>) {
        self.drive_moves([], confirmed);
    }

    /// Whether a move waits only for one of its target replicas to report that it is running. A
    /// target's place in the ISR is not enough to remove another copy, because the ISR lists a dead
    /// broker until that broker is fenced.
    fn awaits_confirmation(&self, partition: &Partition, live: &LiveBrokers) -> bool {
        let complete = partition.isr.iter().chain(&partition.eligible);
        // A move waits for the confirmation only if it removes a complete copy. The move's original
        // replicas on live brokers count as complete too, even if they are not in `eligible`.
        // Lowering the replication factor can lower the minimum ISR, which makes a replica
        // ineligible although it has all committed records.
        let running = partition
            .moving_from
            .iter()
            .filter(|id| live.contains(**id));
        let mut copies = complete.chain(running);
        let is_awaited = partition.is_move_caught_up()
            && copies.any(|id| !partition.moving_to.contains(id))
            && self.moves_need_confirmation();
        planted::substitute(Bug::MoveTrustsStoredIsr, is_awaited, false)
    }

    /// Whether a move must wait for a report from an intact target replica before it removes other
    /// copies. Older brokers send no such reports, so moves do not wait while the cluster has an
    /// older broker.
    pub(super) fn moves_need_confirmation(&self) -> bool {
        self.feature_level >= OUTCOMES_LEVEL && self.supports_feature_level(RECOVERY_LEVEL)
    }

    /// Whether completing a move would remove the last in-sync replica without recorded damage.
    fn awaits_repair(&self, partition: &Partition) -> bool {
        let is_intact = |id| !partition.damaged.contains(id);
        partition.is_move_caught_up()
            && !partition.moving_to.iter().any(is_intact)
            && partition.isr.iter().any(is_intact)
            && self.moves_need_confirmation()
    }

    fn drive_moves(
        &mut self,
        topics: impl IntoIterator<Item = TopicId>,
        confirmed: &BTreeSet<PartitionKey>,
    ) {
        let targeted = topics.into_iter().filter_map(|id| self.topic_by_id(id));
        let mut moving: Vec<&Topic> = self.unsettled_topics().chain(targeted).collect();
        // The order decides which moves start first, so commands of older levels depend on it.
        moving.sort_by_key(|topic| (self.groups_topic() == Some(topic.id), &topic.name));
        moving.dedup_by_key(|topic| topic.id);
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let mut catching_up: BTreeMap<BrokerId, usize> = BTreeMap::new();
        let mut moves = Vec::new();
        for topic in moving {
            let partitions = topic
                .keyed_partitions()
                .filter(|(_, it)| !it.moving_to.is_empty());
            moves.extend(partitions.map(|(key, partition)| (topic, key, partition)));
        }
        for id in moves.iter().flat_map(|it| it.2.catching_up_replicas()) {
            *catching_up.entry(id).or_default() += 1;
        }
        let raises_epoch = planted::substitute(
            Bug::StaleFetchAfterMove,
            self.feature_level >= SAFETY_LEVEL,
            false,
        );
        let (mut added, mut removed) = (Vec::new(), Vec::new());
        let can_advance =
            |partition: &Partition| partition.has_new_replicas() || partition.is_move_caught_up();
        let mut advancing = Vec::new();
        for (topic, key, partition) in moves.into_iter().filter(|it| can_advance(it.2)) {
            if self.awaits_repair(partition)
                || (self.awaits_confirmation(partition, &live) && !confirmed.contains(&key))
            {
                continue;
            }
            let has_capacity = |id| {
                catching_up
                    .get(&id)
                    .is_none_or(|n| *n < REPLICAS_CATCHING_UP_MAX)
            };
            if partition.new_replicas().all(has_capacity) {
                for id in partition.new_replicas() {
                    *catching_up.entry(id).or_default() += 1;
                }
                advancing.push((key, ElectionSettings::of(topic, durability)));
            }
        }
        for (key, settings) in advancing {
            let partition = self.partition_mut(key).expect("the partition exists");
            let new_replicas: Vec<BrokerId> = partition.new_replicas().collect();
            partition.change(|partition| {
                partition.replicas.extend(&new_replicas);
                // Bump the leader epoch when replicas are added. This makes the leader discard any
                // progress it recorded for an earlier replica on the same broker.
                partition.leader_epoch.0 += u32::from(raises_epoch && !new_replicas.is_empty());
                removed.extend(partition.complete_move(&live, settings));
            });
            added.extend(new_replicas);
        }
        self.adjust_replica_counts(added, usize::saturating_add);
        self.adjust_replica_counts(removed, usize::saturating_sub);
    }

    pub(super) fn elect_unclean_leader(
        &mut self,
        key: PartitionKey,
        broker: BrokerId,
    ) -> Result<Applied, Rejected> {
        let (live, id) = (self.live_brokers(), TopicId(key.topic));
        let topic = self.topic_by_id(id).ok_or(Rejected::TopicNotFound { id })?;
        let given = format!("{}/{}", topic.name, key.index);
        let level = self.feature_level;
        let allows_current_leader = level >= SAFETY_LEVEL;
        let Some(partition) = self.partition_mut(key) else {
            return Err(invalid(
                "partition",
                &given,
                "the topic has fewer partitions",
            ));
        };
        if allows_current_leader && partition.leader == Some(broker) {
            partition.change(|partition| {
                partition.leader_epoch.0 += 1;
                // If there are eligible replicas, only drop them and record no loss yet, because a
                // live follower may hold more records than the leader. The loss is recorded if
                // there are none.
                if std::mem::take(&mut partition.eligible).is_empty() {
                    partition.loss_epoch = partition.leader_epoch;
                }
            });
            return Ok(Applied::UncleanLeaderElected);
        }
        if let Some(leader) = partition.leader {
            let allowed = format!("broker {leader} already leads the partition");
            return Err(invalid("partition", &given, &allowed));
        }
        let is_new = !partition.replicas.contains(&broker);
        // A broker that is neither a replica nor a move's target is taken to be a former replica.
        // The metadata does not list former replicas, so this cannot be verified here. The planner
        // has checked that the broker has a copy of the log.
        let is_former = is_new && !partition.moving_to.contains(&broker);
        if !live.contains(broker) || (is_former && level < OUTCOMES_LEVEL) {
            let allowed = format!("name a live broker that holds a replica of {given}");
            return Err(invalid("broker", &broker.to_string(), &allowed));
        }
        partition.change(|partition| {
            if is_former {
                partition.set_move_target(partition.target_with_former(broker, &live), level);
            }
            partition.replicas.extend(is_new.then_some(broker));
            partition.elect_unclean(broker);
        });
        self.adjust_replica_counts(is_new.then_some(broker), usize::saturating_add);
        self.advance_moves();
        Ok(Applied::UncleanLeaderElected)
    }
}

impl Partition {
    /// Starts or redirects a reassignment. An empty target ends it with the current replicas.
    pub(super) fn set_move_target(&mut self, replicas: Vec<BrokerId>, feature_level: u32) {
        if replicas.is_empty() {
            self.moving_from.clear();
        } else if self.moving_to.is_empty() && feature_level >= KAFKA_LEVEL {
            self.moving_from.clone_from(&self.replicas);
        }
        self.moving_to = replicas;
    }

    /// Returns the replicas that the partition should move to after `former`, a broker that was no
    /// longer a replica, has been elected leader. If one of the intended replicas is down, `former`
    /// takes its place. Otherwise `former` leads only until the intended replicas have copied its
    /// log.
    fn target_with_former(&self, former: BrokerId, live: &LiveBrokers) -> Vec<BrokerId> {
        let mut target = self.final_replicas().to_vec();
        if live.is_fully_available(former)
            && let Some(down) = target.iter_mut().find(|id| !live.contains(**id))
        {
            *down = former;
        }
        target
    }

    /// Returns the target replicas that have not been added yet.
    fn new_replicas(&self) -> impl Iterator<Item = BrokerId> {
        self.moving_to
            .iter()
            .copied()
            .filter(|id| !self.replicas.contains(id))
    }

    fn has_new_replicas(&self) -> bool {
        self.new_replicas().next().is_some()
    }

    /// Returns the added target replicas that are not yet in sync.
    fn catching_up_replicas(&self) -> impl Iterator<Item = BrokerId> {
        self.moving_to
            .iter()
            .copied()
            .filter(|id| self.replicas.contains(id) && !self.isr.contains(id))
    }

    /// Whether all target replicas are in sync.
    pub(super) fn is_move_caught_up(&self) -> bool {
        !self.moving_to.is_empty() && self.moving_to.iter().all(|id| self.isr.contains(id))
    }

    pub(super) fn has_preferred_leader(&self, live: &LiveBrokers) -> bool {
        let preferred = self.preferred_leader(live);
        preferred.is_none() || self.leader == preferred
    }

    /// If all target replicas are in sync, removes the others and elects the preferred leader.
    /// Returns the removed replicas.
    fn complete_move(&mut self, live: &LiveBrokers, settings: ElectionSettings) -> Vec<BrokerId> {
        if !self.is_move_caught_up() {
            return Vec::new();
        }
        let mut removed =
            std::mem::replace(&mut self.replicas, std::mem::take(&mut self.moving_to));
        self.moving_from.clear();
        removed.retain(|id| !self.replicas.contains(id));
        self.isr.retain(|id| !removed.contains(id));
        self.eligible.retain(|id| !removed.contains(id));
        self.offline.retain(|id| !removed.contains(id));
        self.damaged.retain(|id| !removed.contains(id));
        self.last_known.retain(|id, _| !removed.contains(id));
        self.elect_preferred(live);
        self.elect(live, settings);
        removed
    }

    /// Cancels a reassignment by replacing its target with a subset of the current replicas, of the
    /// same size as the old target. Replicas that have all committed records are preferred, and
    /// among equals the original replicas. A move that raises the replication factor keeps as many
    /// of its new replicas as that needs, or the partition could stay below its minimum ISR.
    pub(super) fn cancel_move(&mut self, feature_level: u32) {
        let target_count = self.moving_to.len();
        if target_count == 0 {
            return;
        }
        let is_complete = |id: &BrokerId| self.isr.contains(id) || self.eligible.contains(id);
        let mut kept = self.replicas.clone();
        kept.sort_by_key(|id| !is_complete(id));
        kept.truncate(target_count);
        let missing_count = target_count - kept.len();
        let added: Vec<BrokerId> = self.new_replicas().take(missing_count).collect();
        self.moving_to.clone_from(&self.replicas);
        self.moving_to.retain(|id| kept.contains(id));
        if feature_level >= OUTCOMES_LEVEL {
            self.moving_to.extend(added);
        }
    }
}

pub(super) fn check_command_size(partition_count: usize) -> Result<(), Rejected> {
    if partition_count <= MOVES_PER_COMMAND_MAX {
        return Ok(());
    }
    Err(Rejected::LimitExceeded {
        what: "moves in one command".into(),
        limit: MOVES_PER_COMMAND_MAX as u64,
        remedy: "send several commands".into(),
    })
}

fn raw_ids(brokers: &[BrokerId]) -> Vec<u32> {
    brokers.iter().map(|broker| broker.0).collect()
}
