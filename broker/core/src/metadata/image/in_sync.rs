//! ISR changes requested by partition leaders.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_log::PartitionKey;

use super::Image;
use super::elections::ElectionSettings;
use super::live::LiveBrokers;
use crate::ids::{BrokerId, TopicId};
use crate::limits::IN_SYNC_CHANGES_PER_COMMAND_MAX;
use crate::metadata::entities::Partition;
use crate::metadata::in_sync::{AlterIsr, IsrChange, IsrChangeRejected, IsrChangeResults};
use crate::metadata::rejected::Rejected;
use crate::metadata::topic_config::Durability;

impl Image {
    pub(super) fn alter_isr(&mut self, change: &AlterIsr) -> Result<IsrChangeResults, Rejected> {
        if change.changes.len() > IN_SYNC_CHANGES_PER_COMMAND_MAX {
            return Err(Rejected::LimitExceeded {
                what: "ISR changes in one command".into(),
                limit: IN_SYNC_CHANGES_PER_COMMAND_MAX as u64,
                remedy: "send several commands".into(),
            });
        }
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let (mut changed, mut rejected) = (Vec::new(), Vec::new());
        let mut confirmed = BTreeSet::new();
        for item in &change.changes {
            match self.validate_isr_change(change.broker, item) {
                Ok(()) => {
                    let partition = self.partition(item.partition);
                    if partition.is_some_and(|partition| partition.gains_target_replica(item)) {
                        confirmed.insert(item.partition);
                    }
                    self.apply_isr_change(change.broker, item, &live, durability);
                    changed.push(item.partition);
                }
                Err(reason) => rejected.push((item.partition, reason)),
            }
        }
        let is_move_caught_up = |key: &PartitionKey| {
            self.partition(*key)
                .is_some_and(Partition::is_move_caught_up)
        };
        if changed.iter().any(is_move_caught_up) {
            self.confirm_moves(&confirmed);
        }
        Ok(IsrChangeResults { changed, rejected })
    }

    fn validate_isr_change(
        &self,
        leader: BrokerId,
        change: &IsrChange,
    ) -> Result<(), IsrChangeRejected> {
        let Some(partition) = self.partition(change.partition) else {
            return Err(IsrChangeRejected::TopicDeleted);
        };
        if partition.leader != Some(leader) {
            return Err(IsrChangeRejected::NotLeader);
        }
        if partition.leader_epoch != change.leader_epoch {
            let current = partition.leader_epoch;
            return Err(IsrChangeRejected::StaleLeaderEpoch { current });
        }
        if partition.epoch != change.partition_epoch {
            let current = partition.epoch;
            return Err(IsrChangeRejected::StalePartitionEpoch { current });
        }
        for member in change
            .in_sync_followers
            .iter()
            .chain(&change.resign_in_favor_of)
        {
            let broker = member.broker;
            if !partition.replicas.contains(&broker) {
                return Err(IsrChangeRejected::NotReplica { broker });
            }
            let registered = self.brokers.get(&broker);
            if registered
                .is_none_or(|registered| registered.fenced || registered.epoch != member.epoch)
            {
                return Err(IsrChangeRejected::NotLive { broker });
            }
            if partition.offline.contains(&broker) {
                return Err(IsrChangeRejected::Offline { broker });
            }
        }
        Ok(())
    }

    fn apply_isr_change(
        &mut self,
        leader: BrokerId,
        change: &IsrChange,
        live: &LiveBrokers,
        durability: Durability,
    ) {
        let PartitionKey { topic, index } = change.partition;
        let topic = self
            .topic_mut(TopicId(topic))
            .expect("the change was validated");
        let topic = Arc::make_mut(topic);
        let mut members: Vec<_> = change
            .in_sync_followers
            .iter()
            .map(|member| member.broker)
            .collect();
        members.push(leader);
        members.sort();
        members.dedup();
        let settings = ElectionSettings::of(topic, durability);
        let partition = topic
            .partitions
            .get_mut(index as usize)
            .expect("the change was validated");
        match change.resign_in_favor_of {
            Some(follower) => partition.resign(leader, follower.broker),
            None => {
                partition.set_isr(members, settings.min_in_sync);
                partition.last_known.clear();
            }
        }
        // If the leader is drained, this transfers leadership as soon as the ISR has a replica that
        // can take over.
        partition.elect(live, settings);
        // Bump the partition epoch even if the ISR is unchanged. The leader learns that its request
        // was processed by seeing the new epoch.
        partition.epoch += 1;
        topic.update_default_min_in_sync();
    }
}

impl Partition {
    /// Whether the change adds a target replica of a move to the ISR. A replica joins the ISR only
    /// right after a fetch, so such a change proves that the target's broker is running.
    fn gains_target_replica(&self, change: &IsrChange) -> bool {
        let mut followers = change.in_sync_followers.iter().map(|peer| peer.broker);
        followers.any(|id| self.moving_to.contains(&id) && !self.isr.contains(&id))
    }

    /// Removes a resigning leader from the ISR. If no in-sync or eligible replica remains,
    /// `follower` becomes the ISR. No data loss is recorded, so no replica truncates records that
    /// it knows to be committed.
    fn resign(&mut self, leader: BrokerId, follower: BrokerId) {
        self.isr.retain(|member| *member != leader);
        if self.isr.is_empty() && self.eligible.is_empty() {
            self.isr.push(follower);
        }
    }
}
