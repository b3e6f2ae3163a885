//! ISR changes requested by partition leaders.

use std::sync::Arc;

use headwater_log::PartitionKey;

use super::Image;
use super::elections::ElectionRule;
use super::live::LiveBrokers;
use crate::ids::{BrokerId, TopicId};
use crate::limits::IN_SYNC_CHANGES_PER_COMMAND_MAX;
use crate::metadata::in_sync::{ChangeInSync, InSyncChange, InSyncRefused, JudgedInSync};
use crate::metadata::parts::Partition;
use crate::metadata::refused::Refused;
use crate::metadata::topic_config::Durability;

impl Image {
    pub(super) fn change_in_sync(
        &mut self,
        change: &ChangeInSync,
    ) -> Result<JudgedInSync, Refused> {
        if change.changes.len() > IN_SYNC_CHANGES_PER_COMMAND_MAX {
            return Err(Refused::LimitExceeded {
                what: "ISR changes in one command",
                limit: IN_SYNC_CHANGES_PER_COMMAND_MAX as u64,
                remedy: "send several commands",
            });
        }
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let (mut changed, mut refused) = (Vec::new(), Vec::new());
        for one in &change.changes {
            match self.judge_in_sync(change.broker, one) {
                Ok(()) => {
                    self.put_in_sync(change.broker, one, &live, durability);
                    changed.push(one.partition);
                }
                Err(why) => refused.push((one.partition, why)),
            }
        }
        let has_moved = |key: &PartitionKey| self.partition(*key).is_some_and(Partition::has_moved);
        if changed.iter().any(has_moved) {
            self.go_on_moving();
        }
        Ok(JudgedInSync { changed, refused })
    }

    fn judge_in_sync(&self, leader: BrokerId, change: &InSyncChange) -> Result<(), InSyncRefused> {
        let Some(partition) = self.partition(change.partition) else {
            return Err(InSyncRefused::TopicGone);
        };
        if partition.leader != Some(leader) {
            return Err(InSyncRefused::NotLeader);
        }
        if partition.leader_epoch != change.leader_epoch {
            let current = partition.leader_epoch;
            return Err(InSyncRefused::StaleLeaderEpoch { current });
        }
        if partition.epoch != change.partition_epoch {
            let current = partition.epoch;
            return Err(InSyncRefused::StalePartitionEpoch { current });
        }
        for member in change.in_sync.iter().chain(&change.resigns_for) {
            let broker = member.broker;
            if !partition.replicas.contains(&broker) {
                return Err(InSyncRefused::NotReplica { broker });
            }
            let known = self.brokers.get(&broker);
            if known.is_none_or(|known| known.fenced || known.epoch != member.epoch) {
                return Err(InSyncRefused::NotLive { broker });
            }
            if partition.offline.contains(&broker) {
                return Err(InSyncRefused::Offline { broker });
            }
        }
        Ok(())
    }

    fn put_in_sync(
        &mut self,
        leader: BrokerId,
        change: &InSyncChange,
        live: &LiveBrokers,
        durability: Durability,
    ) {
        let PartitionKey { topic, index } = change.partition;
        let topic = self
            .topic_mut(TopicId(topic))
            .expect("the change was validated");
        let topic = Arc::make_mut(topic);
        let mut members: Vec<_> = change.in_sync.iter().map(|member| member.broker).collect();
        members.push(leader);
        members.sort();
        members.dedup();
        let rule = ElectionRule::of(topic, durability);
        let partition = topic.partitions.get_mut(index as usize);
        let partition = partition.expect("the change was validated");
        match change.resigns_for {
            Some(follower) => partition.resign(leader, follower.broker),
            None => {
                partition.set_in_sync(members, rule.min_in_sync);
                partition.last_known.clear();
            }
        }
        // A drained leader yields to the first replica that can take over.
        partition.elect(live, rule);
        // Bump even if the ISR is unchanged: the leader waits for the new epoch as its response.
        partition.epoch += 1;
        topic.note_growth();
    }
}

impl Partition {
    /// Records no loss, so every replica keeps what it knows to be committed.
    fn resign(&mut self, leader: BrokerId, follower: BrokerId) {
        self.isr.retain(|member| *member != leader);
        if self.isr.is_empty() && self.eligible.is_empty() {
            self.isr.push(follower);
        }
    }
}
