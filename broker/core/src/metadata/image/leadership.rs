//! Moves leadership away from impaired brokers and back to preferred replicas.

use std::sync::Arc;

use super::Image;
use super::elections::ElectionSettings;
use super::live::{LiveBrokers, Rank};
use crate::ids::{BrokerId, Peer};
use crate::metadata::applied::Applied;
use crate::metadata::entities::Partition;
use crate::metadata::impairment::Impairment;
use crate::metadata::rejected::Rejected;

impl Image {
    pub(super) fn set_impairment(
        &mut self,
        broker: Peer,
        impairment: Option<Impairment>,
    ) -> Result<Applied, Rejected> {
        // Rejects a report from an earlier registration.
        self.is_fenced(broker)?;
        let existing = self.brokers.get_mut(&broker.broker);
        let Some(existing) = existing.filter(|existing| existing.impairment != impairment) else {
            return Ok(Applied::NoChange);
        };
        existing.impairment = impairment;
        let live = self.live_brokers_with_load();
        self.change_partitions_of(broker.broker, |partition, settings| {
            partition.elect(&live, settings);
            // Invalidate pending ISR changes. Leaders stop tracking the progress of an impaired
            // follower, so a change that was already in flight must not add it to the ISR.
            partition.epoch += 1;
        });
        Ok(Applied::ImpairmentSet)
    }

    /// Whether [`crate::metadata::Command::ReclaimLeadership`] would make this broker the leader of
    /// any partition.
    pub fn can_reclaim_leadership(&self, broker: BrokerId) -> bool {
        let live = self.live_brokers();
        self.all_topics().any(|topic| {
            topic
                .partitions
                .iter()
                .any(|it| it.should_return_to(broker, &live, topic.min_in_sync()))
        })
    }

    pub(super) fn reclaim_leadership(&mut self, broker: Peer) -> Result<Applied, Rejected> {
        self.is_fenced(broker)?;
        let live = self.live_brokers();
        let mut applied = Applied::NoChange;
        for topic in self.all_topics_mut() {
            let min_in_sync = topic.min_in_sync();
            let should_return =
                |it: &Partition| it.should_return_to(broker.broker, &live, min_in_sync);
            if !topic.partitions.iter().any(should_return) {
                continue;
            }
            for partition in Arc::make_mut(topic).partitions.filter_mut(should_return) {
                partition.change(|partition| partition.elect_preferred(&live));
            }
            applied = Applied::LeadershipReclaimed;
        }
        Ok(applied)
    }
}

impl Partition {
    /// Whether leadership should return to `broker` as the preferred replica.
    ///
    /// Leadership does not move while the ISR is below its minimum size, because a new leader could
    /// not serve reads. It also does not move while a replica is catching up, because the preferred
    /// replica may be damaged and must not become the source of that copy.
    pub(super) fn should_return_to(
        &self,
        broker: BrokerId,
        live: &LiveBrokers,
        min_in_sync: u32,
    ) -> bool {
        let is_catching_up = |id: &BrokerId| {
            live.rank(*id) < Rank::Impaired && !self.isr.contains(id) && !self.offline.contains(id)
        };
        self.leader != Some(broker)
            && self.preferred_leader(live) == Some(broker)
            && !self.damaged.contains(&broker)
            && self.moving_to.is_empty()
            && self.isr.len() >= min_in_sync as usize
            && !self.replicas.iter().any(is_catching_up)
    }

    /// Removes impaired followers from the ISR, down to its minimum size.
    pub(super) fn drop_impaired(&mut self, live: &LiveBrokers, min_in_sync: u32) {
        let Some(leader) = self.leader else {
            return;
        };
        let mut removable_count = self.isr.len().saturating_sub(min_in_sync as usize);
        self.isr.retain(|id| {
            let is_removed =
                removable_count > 0 && *id != leader && live.rank(*id) == Rank::Impaired;
            removable_count -= usize::from(is_removed);
            !is_removed
        });
    }

    /// Replaces the ISR with a healthy eligible replica if the ISR is below its minimum size and
    /// all its members are unable to replicate.
    ///
    /// No follower can catch up with such a leader, so the ISR would never grow again. The eligible
    /// replica has all committed records, because nothing is committed while the ISR is below its
    /// minimum size.
    pub(super) fn restart_isr_if_stuck(&mut self, live: &LiveBrokers, settings: ElectionSettings) {
        let is_stuck = |id: &BrokerId| live.impairment(*id) == Some(Impairment::Replication);
        if self.isr.is_empty()
            || self.isr.len() >= settings.min_in_sync as usize
            || !self.isr.iter().all(is_stuck)
        {
            return;
        }
        let successor = self.best_candidate(&self.eligible, live);
        if let Some(successor) = successor.filter(|id| live.rank(*id) < Rank::Impaired) {
            self.set_isr(vec![successor], settings.min_in_sync);
        }
    }
}
