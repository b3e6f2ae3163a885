//! Takes faulty replicas offline and brings them back.

use std::sync::Arc;

use headwater_log::PartitionKey;

use super::Image;
use super::elections::ElectionRule;
use crate::ids::{BrokerId, TopicId};
use crate::limits::REPLICA_REPORTS_PER_COMMAND_MAX;
use crate::metadata::applied::Applied;
use crate::metadata::command::REPAIR_LEVEL;
use crate::metadata::parts::Partition;
use crate::metadata::refused::Refused;
use crate::metadata::repair::{Condition, Repair, ReportReplicas};

/// Other in-sync replicas that a damaged one needs before it is discarded, if the partition has that many.
const COPIES_BEFORE_DISCARD: usize = 2;

/// Counts of a partition's other replicas that are online on live brokers.
struct Others {
    up: usize,
    in_sync: usize,
    eligible: usize,
    /// How many replace a damaged one.
    needed: usize,
}

impl Image {
    /// The next step for a broker's replica in this condition; `None` if there is nothing to do, or it has to wait.
    ///
    /// A damaged replica still holds most records and takes new ones. It therefore stays online unless enough other brokers
    /// are up to replace it. Until they are in sync it stays eligible, and is not discarded.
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
        let others = self.others(partition, broker);
        let is_eligible = partition.eligible.contains(&broker);
        match (condition, is_offline) {
            (Condition::Unopened, _) if !is_offline || is_eligible => {
                (others.in_sync + others.eligible > 0).then_some(Repair::TakeOffline)
            }
            (Condition::Damaged, false) if others.in_sync > 0 && others.up >= others.needed => {
                Some(Repair::TakeOffline)
            }
            (Condition::Damaged, true) if others.in_sync >= others.needed => match is_eligible {
                true => Some(Repair::TakeOffline),
                false => Some(Repair::Discard),
            },
            (Condition::Damaged, true) if others.up < others.needed => Some(Repair::BringOnline),
            _ => None,
        }
    }

    fn others(&self, partition: &Partition, broker: BrokerId) -> Others {
        let among = |brokers: &[BrokerId]| {
            let is_live = |id| self.broker(id).is_some_and(|known| !known.fenced);
            let serves = |id| id != broker && is_live(id) && !partition.offline.contains(&id);
            brokers.iter().filter(|id| serves(**id)).count()
        };
        Others {
            up: among(&partition.replicas),
            in_sync: among(&partition.isr),
            eligible: among(&partition.eligible),
            needed: (partition.replicas.len() - 1).clamp(1, COPIES_BEFORE_DISCARD),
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
        // Refuses the report of an earlier process.
        self.is_fenced(report.broker)?;
        let broker = report.broker.broker;
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let mut applied = Applied::Nothing;
        for &(key, condition) in &report.conditions {
            let goes_offline = match self.repair(key, broker, condition) {
                Some(Repair::TakeOffline) => true,
                Some(Repair::BringOnline) => false,
                Some(Repair::Discard) | None => continue,
            };
            let others = self.others(self.partition(key).expect("it is known"), broker);
            let is_needed = condition == Condition::Damaged && others.in_sync < others.needed;
            let topic = self.topic_mut(TopicId(key.topic));
            let topic = Arc::make_mut(topic.expect("its partition is known"));
            let rule = ElectionRule::of(topic, durability);
            let partition = topic.partitions.get_mut(key.index as usize);
            partition.expect("it is known").change(|partition| {
                partition.offline.retain(|id| *id != broker);
                if goes_offline {
                    partition.offline.push(broker);
                    partition.offline.sort();
                    let mut members = partition.isr.clone();
                    members.retain(|id| *id != broker);
                    partition.set_in_sync(members, rule.min_in_sync);
                    partition.eligible.retain(|id| *id != broker || is_needed);
                    partition.elect(&live, rule);
                } else {
                    // The leader must forget how far the discarded log reached.
                    partition.leader_epoch.0 += 1;
                }
            });
            applied = Applied::OfflineReplicasChanged;
        }
        Ok(applied)
    }
}
