//! Leader election and ISR updates when brokers are fenced and unfenced.

use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::Image;
use super::live::LiveBrokers;
use crate::ids::{BrokerId, Peer, Revision, TopicId};
use crate::metadata::applied::Applied;
use crate::metadata::command::LostWrites;
use crate::metadata::entities::{Partition, Topic};
use crate::metadata::feature_level::GAPS_LEVEL;
use crate::metadata::rejected::Rejected;
use crate::metadata::topic_config::Durability;

impl Image {
    pub(super) fn fence_broker(&mut self, broker: Peer) -> Result<Applied, Rejected> {
        // In a single-broker cluster there is no other broker to take over.
        if self.is_fenced(broker)? || self.brokers.len() == 1 {
            return Ok(Applied::NoChange);
        }
        self.set_fenced(broker.broker, true);
        Ok(Applied::BrokerFenced)
    }

    pub(super) fn unfence_broker(&mut self, broker: Peer) -> Result<Applied, Rejected> {
        if !self.is_fenced(broker)? {
            return Ok(Applied::NoChange);
        }
        self.set_fenced(broker.broker, false);
        Ok(Applied::BrokerUnfenced)
    }

    /// Whether a broker is fenced. Fails if `peer` is not its current registration.
    pub(super) fn is_fenced(&self, peer: Peer) -> Result<bool, Rejected> {
        let Peer { broker, epoch } = peer;
        match self.brokers.get(&broker) {
            None => Err(Rejected::BrokerNotFound { broker }),
            Some(existing) if existing.epoch != epoch => Err(Rejected::BrokerEpochStale {
                broker,
                current: existing.epoch,
                given: epoch,
            }),
            Some(existing) => Ok(existing.fenced),
        }
    }

    /// Returns the partitions whose preferred replica could be the leader but is not, excluding
    /// those being reassigned.
    pub fn partitions_with_non_preferred_leader(
        &self,
    ) -> impl Iterator<Item = (PartitionKey, &Partition)> {
        let live = self.live_brokers();
        self.all_partitions().filter(move |(_, partition)| {
            partition.moving_to.is_empty() && !partition.has_preferred_leader(&live)
        })
    }

    /// Fences or unfences a broker and re-elects the leaders of its partitions.
    pub(super) fn set_fenced(&mut self, broker: BrokerId, fenced: bool) {
        if let Some(existing) = self.brokers.get_mut(&broker) {
            existing.fenced = fenced;
        }
        if fenced {
            self.disruption_token = None;
        }
        let live = self.live_brokers_with_load();
        self.change_partitions_of(broker, |partition, settings| {
            partition.elect(&live, settings);
            // Bump the partition epoch even if nothing changed. This invalidates pending ISR
            // changes, which may be based on the broker's previous fenced state.
            partition.epoch += 1;
        });
    }

    /// Records that a restarted broker may have lost writes. Depending on `lost`, this affects none
    /// of its partitions, only those that acknowledge writes before fsync, or all of them.
    pub(super) fn record_lost_writes(&mut self, broker: BrokerId, lost: LostWrites) {
        let synced_revision = self.broker(broker).map(|it| it.synced_revision);
        let leaves_gaps = self.feature_level >= GAPS_LEVEL;
        self.change_partitions_of(broker, |partition, settings| {
            if let Some(end) = partition.last_known.get_mut(&broker) {
                *end = None;
            }
            let has_lost = match lost {
                LostWrites::None => false,
                LostWrites::Unsynced => {
                    let was_replicated = synced_revision < Some(settings.fsync_revision);
                    settings.durability == Durability::Replicated
                        || planted::substitute(Bug::DurabilityChangeIgnored, was_replicated, false)
                }
                LostWrites::Any => true,
            };
            if planted::substitute(Bug::LostWritesStayEligible, has_lost, false) {
                if leaves_gaps {
                    partition.record_loss_if_only_replica(broker);
                }
                partition.demote_after_loss(broker);
            }
        });
    }

    /// Clears `last_known` for the partitions that a running broker leads. The leader has all
    /// committed records, so it no longer matters which other replicas lost writes.
    pub(super) fn clear_last_known(&mut self, leader: BrokerId) {
        let has_last_known = |partition: &Partition| {
            partition.leader == Some(leader) && !partition.last_known.is_empty()
        };
        let affected: Vec<TopicId> = self
            .unsettled_topics()
            .filter(|topic| topic.partitions.iter().any(has_last_known))
            .map(|topic| topic.id)
            .collect();
        for id in affected {
            let topic = Arc::make_mut(self.topic_mut(id).expect("the topic exists"));
            for partition in topic.partitions.iter_mut().filter(|it| has_last_known(it)) {
                partition.last_known.clear();
            }
        }
    }

    /// Applies `change` to every partition that has a replica on the broker.
    pub(super) fn change_partitions_of(
        &mut self,
        broker: BrokerId,
        mut change: impl FnMut(&mut Partition, ElectionSettings),
    ) {
        let durability = self.default_durability();
        for topic in self.all_topics_mut() {
            let has_replica = |partition: &Partition| partition.replicas.contains(&broker);
            if !topic.partitions.iter().any(has_replica) {
                continue;
            }
            let topic = Arc::make_mut(topic);
            let settings = ElectionSettings::of(topic, durability);
            for partition in topic.partitions.filter_mut(has_replica) {
                change(partition, settings);
            }
        }
    }

    /// Returns the durability of topics that do not set one.
    pub(super) fn default_durability(&self) -> Durability {
        let defaults = self.topic_defaults.as_ref();
        defaults
            .and_then(|defaults| defaults.config.durability)
            .unwrap_or_default()
    }
}

/// The topic settings that govern an election.
#[derive(Clone, Copy)]
pub(super) struct ElectionSettings {
    pub(super) min_in_sync: u32,
    durability: Durability,
    fsync_revision: Revision,
}

impl ElectionSettings {
    pub(super) fn of(topic: &Topic, default_durability: Durability) -> ElectionSettings {
        ElectionSettings {
            min_in_sync: topic.min_in_sync(),
            durability: topic.durability(default_durability),
            fsync_revision: topic.fsync_revision,
        }
    }
}

impl Partition {
    /// Applies `change` and bumps the partition epoch if anything changed.
    pub(in crate::metadata) fn change(&mut self, change: impl FnOnce(&mut Partition)) {
        let before = self.clone();
        change(self);
        self.epoch += u32::from(*self != before);
    }

    /// Records a loss if the replica that may have lost committed records is the only one. It keeps
    /// the leadership, because no election could find a better log.
    pub(super) fn record_loss_if_only_replica(&mut self, broker: BrokerId) {
        if self.replicas == [broker] {
            self.leader_epoch.0 += 1;
            self.loss_epoch = self.leader_epoch;
        }
    }

    /// Moves a replica that may have lost committed records from the ISR or the eligible set to
    /// `last_known`, unless it is the only replica.
    pub(super) fn demote_after_loss(&mut self, broker: BrokerId) {
        let was_complete = self.isr.contains(&broker) || self.eligible.contains(&broker);
        if was_complete && self.replicas.len() > 1 {
            self.isr.retain(|member| *member != broker);
            self.eligible.retain(|member| *member != broker);
            self.last_known.insert(broker, None);
        }
    }

    /// Updates the ISR and elects a new leader if needed.
    ///
    /// Brokers that are not live are removed from the ISR, unless no replica can lead. The new
    /// leader is, in order of preference:
    ///
    /// 1. the best-ranked in-sync replica;
    /// 2. the best-ranked eligible replica;
    /// 3. the replica with the longest log, if every replica may have lost records.
    ///
    /// A drained or impaired broker leads only if no other can.
    pub(super) fn elect(&mut self, live: &LiveBrokers, settings: ElectionSettings) {
        self.restart_isr_if_stuck(live, settings);
        let best_of = |candidates: &[BrokerId]| self.best_candidate(candidates, live);
        let complete_replica = best_of(&self.isr).or_else(|| best_of(&self.eligible));
        let leader = complete_replica
            .or_else(|| best_of(&self.replicas_with_longest_log(live, settings.durability)));
        let may_remain_leader = |leader: &BrokerId| {
            let is_outranked =
                complete_replica.is_some_and(|id| live.rank(id) < live.rank(*leader));
            live.contains(*leader) && self.isr.contains(leader) && !is_outranked
        };
        let retained_leader = self.leader.filter(may_remain_leader);
        if let Some(leader) = leader {
            let mut members = self.isr.clone();
            members.retain(|member| live.contains(*member));
            if members.is_empty() {
                members.push(leader);
            }
            self.set_isr(members, settings.min_in_sync);
        }
        let leader = retained_leader.or(leader);
        if self.set_leader(leader)
            && let Some(leader) = leader
        {
            live.increment_leader_count(leader);
            if complete_replica.is_none() {
                self.loss_epoch = self.leader_epoch;
            }
        }
        self.drop_impaired(live, settings.min_in_sync);
        if let Some(leader) = leader {
            self.last_known.remove(&leader);
            // Now that there is a leader, the replicas may truncate or extend their logs, so the
            // log ends they reported are stale.
            self.last_known.values_mut().for_each(|end| *end = None);
        }
    }

    /// Returns the best-ranked live candidate. Ties go to the preferred replica, then to the broker
    /// that leads the fewest partitions, then to the first in the replica list.
    pub(super) fn best_candidate(
        &self,
        candidates: &[BrokerId],
        live: &LiveBrokers,
    ) -> Option<BrokerId> {
        self.replicas
            .iter()
            .copied()
            .enumerate()
            .filter(|(_, id)| live.contains(*id) && candidates.contains(id))
            .min_by_key(|(position, id)| (live.rank(*id), *position > 0, live.leader_count(*id)))
            .map(|(_, id)| id)
    }

    /// Sets the leader. Returns whether it changed, in which case the leader epoch is bumped.
    fn set_leader(&mut self, leader: Option<BrokerId>) -> bool {
        let changed = leader != self.leader;
        self.leader = leader;
        // An offline replica is elected only as a last resort. There is then no better copy of the
        // data, so it no longer counts as offline.
        self.offline.retain(|id| Some(*id) != leader);
        self.leader_epoch.0 += u32::from(changed);
        changed
    }

    /// Makes the broker the leader and sole ISR member, discarding records that only others have.
    pub(super) fn elect_unclean(&mut self, broker: BrokerId) {
        self.isr = vec![broker];
        self.eligible.clear();
        self.last_known.clear();
        self.set_leader(Some(broker));
        self.loss_epoch = self.leader_epoch;
    }

    /// Returns the first replica, if it is in sync and may lead.
    pub(super) fn preferred_leader(&self, live: &LiveBrokers) -> Option<BrokerId> {
        self.replicas
            .first()
            .copied()
            .filter(|id| live.is_fully_available(*id) && self.isr.contains(id))
    }

    /// Transfers leadership to the preferred replica, if it qualifies.
    pub(super) fn elect_preferred(&mut self, live: &LiveBrokers) {
        let preferred = self.preferred_leader(live);
        if preferred.is_some() {
            self.set_leader(preferred);
        }
    }

    /// Transfers leadership to another in-sync replica, if there is one.
    pub(super) fn elect_other_in_sync_replica(&mut self, live: &LiveBrokers) {
        let others = self.isr.iter().copied();
        let candidates = others.filter(|id| Some(*id) != self.leader && live.contains(*id));
        if let Some(other) = candidates.min_by_key(|id| (self.damaged.contains(id), live.rank(*id)))
        {
            self.set_leader(Some(other));
        }
    }

    /// Returns the replicas with the longest logs, as candidates when no replica is known to have
    /// all committed records.
    ///
    /// The result is empty until every awaited replica has reported its log end. It is also empty
    /// with durability `fsync`: there, losing committed records implies a disk fault, so an
    /// operator must choose the leader.
    fn replicas_with_longest_log(
        &self,
        live: &LiveBrokers,
        durability: Durability,
    ) -> Vec<BrokerId> {
        let any_complete = !self.isr.is_empty() || !self.eligible.is_empty();
        // Also wait for live replicas that were not in sync: they may hold more records than the
        // in-sync replicas kept after their loss.
        let live_replicas = self
            .replicas
            .iter()
            .filter(|broker| live.contains(**broker));
        let awaited = live_replicas.chain(self.last_known.keys());
        let has_reported = |broker| matches!(self.last_known.get(broker), Some(Some(_)));
        if any_complete
            || !awaited.into_iter().all(has_reported)
            || durability != Durability::Replicated
        {
            return Vec::new();
        }
        let longest_end = self.last_known.values().max();
        self.last_known
            .iter()
            .filter(|(_, end)| Some(*end) == longest_end)
            .map(|(broker, _)| *broker)
            .collect()
    }

    /// Replaces the ISR and updates the eligible replicas.
    ///
    /// While the ISR is below its minimum size, nothing can be committed. Replicas that leave the
    /// ISR in that state therefore still have all committed records and become eligible for
    /// leadership, and those already eligible remain so.
    pub(in crate::metadata) fn set_isr(&mut self, mut members: Vec<BrokerId>, min_in_sync: u32) {
        members.sort();
        let mut eligible = std::mem::take(&mut self.eligible);
        if members.len() < min_in_sync as usize {
            eligible.append(&mut self.isr);
            eligible.retain(|broker| !members.contains(broker));
            eligible.sort();
        } else if planted::substitute(Bug::EligibleOutlivesCommits, true, false) {
            eligible.clear();
        }
        (self.isr, self.eligible) = (members, eligible);
    }
}
