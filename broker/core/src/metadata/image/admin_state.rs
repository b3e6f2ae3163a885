//! Draining, decommissioning and retiring brokers.

use super::Image;
use super::brokers::invalid;
use crate::ids::{BrokerId, TopicId};
use crate::metadata::applied::Applied;
use crate::metadata::entities::{AdminState, Broker, Partition, Topic};
use crate::metadata::rejected::Rejected;

impl Image {
    /// Sets a broker's admin state and re-elects the leaders of its partitions. A drained broker
    /// gives up the leadership of every partition that another replica can lead. An undrained
    /// broker again leads the partitions for which it is the preferred replica.
    pub(super) fn set_admin_state(
        &mut self,
        broker: BrokerId,
        admin_state: AdminState,
    ) -> Result<Applied, Rejected> {
        let existing = self.brokers.get(&broker);
        if existing
            .ok_or(Rejected::BrokerNotFound { broker })?
            .admin_state
            == admin_state
        {
            return Ok(Applied::NoChange);
        }
        if admin_state == AdminState::Leaving
            && self.remaining_brokers().all(|other| other.id == broker)
        {
            let allowed = "no other broker would be left; add one first";
            return Err(invalid("broker", &broker.to_string(), allowed));
        }
        if let Some(existing) = self.brokers.get_mut(&broker) {
            existing.admin_state = admin_state;
        }
        self.reelect_leaders(broker);
        self.grow_groups_topic();
        Ok(Applied::AdminStateChanged)
    }

    /// Re-elects the leaders of a broker's partitions after its drain starts or ends.
    pub(super) fn reelect_leaders(&mut self, broker: BrokerId) {
        let live = self.live_brokers_with_load();
        self.change_partitions_of(broker, |partition, settings| {
            partition.change(|partition| {
                partition.elect(&live, settings);
                if partition.replicas.first() == Some(&broker) {
                    partition.elect_preferred(&live);
                }
            });
        });
    }

    /// Returns the brokers that are not being decommissioned.
    pub fn remaining_brokers(&self) -> impl Iterator<Item = &Broker> {
        self.brokers
            .values()
            .filter(|broker| broker.admin_state != AdminState::Leaving)
    }

    pub(super) fn retire_broker(&mut self, broker: BrokerId) -> Result<Applied, Rejected> {
        if self
            .retired_brokers
            .values()
            .any(|retired| *retired == broker)
        {
            return Ok(Applied::NoChange);
        }
        let existing = self
            .brokers
            .get(&broker)
            .ok_or(Rejected::BrokerNotFound { broker })?;
        let is_on_broker = |partition: &Partition| {
            partition.replicas.contains(&broker) || partition.moving_to.contains(&broker)
        };
        let has_replica_on_broker = |topic: &Topic| topic.partitions.iter().any(is_on_broker);
        if existing.admin_state != AdminState::Leaving
            || self.all_topics().any(has_replica_on_broker)
        {
            let allowed =
                "the broker still holds replicas or is not leaving; decommission it first";
            return Err(invalid("broker", &broker.to_string(), allowed));
        }
        self.retired_brokers.insert(existing.storage, broker);
        self.brokers.remove(&broker);
        self.return_disruption_token(broker);
        // A retired broker no longer needs to confirm topic deletions.
        let unconfirmed = self.deleted_topics().map(|(id, _)| id);
        for id in unconfirmed.collect::<Vec<TopicId>>() {
            self.confirm_topic_deleted(id, broker);
        }
        Ok(Applied::BrokerRetired)
    }
}
