//! Draining, decommissioning and retiring brokers.

use super::Image;
use super::brokers::invalid;
use crate::ids::{BrokerId, TopicId};
use crate::metadata::applied::Applied;
use crate::metadata::parts::{Broker, Duty, Partition, Topic};
use crate::metadata::refused::Refused;

impl Image {
    /// A drained broker transfers the leaderships that others can take. An undrained broker regains
    /// its preferred leaderships.
    pub(super) fn set_duty(&mut self, broker: BrokerId, duty: Duty) -> Result<Applied, Refused> {
        let known = self.brokers.get(&broker);
        if known.ok_or(Refused::BrokerNotFound { broker })?.duty == duty {
            return Ok(Applied::Nothing);
        }
        if duty == Duty::Leaving && self.staying_brokers().all(|other| other.id == broker) {
            let allowed = "no other broker would be left; add one first";
            return Err(invalid("broker", &broker.to_string(), allowed));
        }
        if let Some(known) = self.brokers.get_mut(&broker) {
            known.duty = duty;
        }
        self.elect_again(broker);
        self.grow_groups_topic();
        Ok(Applied::DutyChanged)
    }

    /// Re-elects the leaders of a broker's partitions after its drain starts or ends.
    pub(super) fn elect_again(&mut self, broker: BrokerId) {
        let live = self.live_brokers_with_load();
        self.change_partitions_of(broker, |partition, rule| {
            partition.change(|partition| {
                partition.elect(&live, rule);
                if partition.replicas.first() == Some(&broker) {
                    partition.lead_by_preferred(&live);
                }
            });
        });
    }

    /// Returns the brokers that are not being decommissioned.
    pub fn staying_brokers(&self) -> impl Iterator<Item = &Broker> {
        let brokers = self.brokers.values();
        brokers.filter(|broker| broker.duty != Duty::Leaving)
    }

    pub(super) fn retire_broker(&mut self, broker: BrokerId) -> Result<Applied, Refused> {
        if self.retired.values().any(|retired| *retired == broker) {
            return Ok(Applied::Nothing);
        }
        let known = self.brokers.get(&broker);
        let known = known.ok_or(Refused::BrokerNotFound { broker })?;
        let has = |partition: &Partition| {
            partition.replicas.contains(&broker) || partition.moving_to.contains(&broker)
        };
        let holds = |topic: &Topic| topic.partitions.iter().any(has);
        if known.duty != Duty::Leaving || self.all_topics().any(holds) {
            let allowed =
                "the broker still holds replicas or is not leaving; decommission it first";
            return Err(invalid("broker", &broker.to_string(), allowed));
        }
        self.retired.insert(known.storage, broker);
        self.brokers.remove(&broker);
        self.return_disruption_token(broker);
        // A retired broker no longer needs to confirm topic deletions.
        let unconfirmed = self.tombstones().map(|(id, _)| id);
        for id in unconfirmed.collect::<Vec<TopicId>>() {
            self.confirm_topic_deleted(id, broker);
        }
        Ok(Applied::BrokerRetired)
    }
}
