//! Takes faulty replicas offline and brings them back.

use std::sync::Arc;

use headwater_log::PartitionKey;

use super::Image;
use super::elections::ElectionRule;
use crate::ids::{BrokerId, TopicId};
use crate::limits::REPLICA_REPORTS_PER_COMMAND_MAX;
use crate::metadata::applied::Applied;
use crate::metadata::command::REPAIR_LEVEL;
use crate::metadata::refused::Refused;
use crate::metadata::repair::{Condition, Repair, ReportReplicas};

/// Number of other in-sync replicas required before a damaged one is discarded, if the partition
/// has that many.
const COPIES_BEFORE_DISCARD: usize = 2;

impl Image {
    /// Returns the next repair step for a broker's replica in this condition, or `None` if there is
    /// nothing to do yet.
    ///
    /// A damaged replica still holds most records and accepts new ones, so it stays in the ISR
    /// until enough others are in sync. Meanwhile it does not lead while a replica catches up,
    /// since that replica may need the damaged range.
    pub fn repair(
        &self,
        key: PartitionKey,
        broker: BrokerId,
        condition: Condition,
    ) -> Option<Repair> {
        let partition = self.partition(key)?;
        let is_offline = partition.offline.contains(&broker);
        if condition == Condition::Sound {
            return is_offline.then_some(Repair::BringOnline);
        }
        let is_too_old = |level| level < REPAIR_LEVEL;
        if !partition.replicas.contains(&broker)
            || self.brokers().any(|it| is_too_old(it.feature_level_max))
        {
            return None;
        }
        let others_among = |brokers: &[BrokerId]| {
            let is_live = |id| self.broker(id).is_some_and(|known| !known.fenced);
            let serves = |id| id != broker && is_live(id) && !partition.offline.contains(&id);
            brokers.iter().filter(|id| serves(**id)).count()
        };
        let in_sync = others_among(&partition.isr);
        if condition == Condition::Unopened {
            let has_successor = in_sync + others_among(&partition.eligible) > 0;
            return (has_successor && !is_offline).then_some(Repair::TakeOffline);
        }
        let is_replaced = in_sync >= (partition.replicas.len() - 1).clamp(1, COPIES_BEFORE_DISCARD);
        let is_sound = |id| self.broker(id).is_some_and(|known| !known.is_impaired());
        let mut behind = partition
            .replicas
            .iter()
            .filter(|id| !partition.isr.contains(id));
        let one_catches_up = behind.any(|id| is_sound(*id) && others_among(&[*id]) > 0);
        let can_give_way = partition.leader == Some(broker) && in_sync > 0;
        match (is_offline, is_replaced) {
            (false, false) => (can_give_way && one_catches_up).then_some(Repair::GiveWay),
            (false, true) => Some(Repair::TakeOffline),
            (true, true) => Some(Repair::Discard),
            (true, false) => Some(Repair::BringOnline),
        }
    }

    pub(super) fn report_replicas(&mut self, report: &ReportReplicas) -> Result<Applied, Refused> {
        if report.conditions.len() > REPLICA_REPORTS_PER_COMMAND_MAX {
            return Err(Refused::LimitExceeded {
                what: "replicas in one command",
                limit: REPLICA_REPORTS_PER_COMMAND_MAX as u64,
                remedy: "send several commands",
            });
        }
        // Rejects a report from an earlier registration.
        self.is_fenced(report.broker)?;
        let broker = report.broker.broker;
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let mut applied = Applied::Nothing;
        for &(key, condition) in &report.conditions {
            let step = self.repair(key, broker, condition);
            let Some(step) = step.filter(|step| *step != Repair::Discard) else {
                continue;
            };
            let topic = self.topic_mut(TopicId(key.topic));
            let topic = Arc::make_mut(topic.expect("the partition exists"));
            let rule = ElectionRule::of(topic, durability);
            let partition = topic.partitions.get_mut(key.index as usize);
            partition
                .expect("the partition exists")
                .change(|partition| match step {
                    Repair::GiveWay => partition.lead_by_another(&live),
                    Repair::TakeOffline => {
                        partition.offline.push(broker);
                        partition.offline.sort();
                        partition.isr.retain(|id| *id != broker);
                        partition.eligible.retain(|id| *id != broker);
                        partition.elect(&live, rule);
                    }
                    Repair::BringOnline => {
                        partition.offline.retain(|id| *id != broker);
                        // The leader must forget the discarded replica's progress.
                        partition.leader_epoch.0 += 1;
                    }
                    Repair::Discard => {}
                });
            applied = Applied::ReplicasReported;
        }
        Ok(applied)
    }
}
