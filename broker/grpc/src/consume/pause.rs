//! The partitions that a member has paused.

use std::collections::{BTreeMap, BTreeSet};

use headwater_broker_service::facade::{Broker, Route};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_proto::v1;

/// Topics are kept by name and are not looked up, because a topic can be deleted while its
/// partitions are still assigned.
#[derive(Default)]
pub(super) struct PausedPartitions {
    whole_topics: BTreeSet<String>,
    indexes: BTreeMap<String, BTreeSet<i32>>,
}

impl PausedPartitions {
    /// A topic with an empty partition list stands for all its partitions.
    pub(super) fn parse(
        broker: &Broker,
        pause: v1::ConsumePause,
    ) -> Result<PausedPartitions, BrokerError> {
        let mut paused = PausedPartitions::default();
        for v1::TopicPartitions { topic, partitions } in pause.partitions {
            let topic = broker.topic_name("topic", &topic)?.to_string();
            if partitions.is_empty() {
                paused.whole_topics.insert(topic);
            } else {
                paused.indexes.entry(topic).or_default().extend(partitions);
            }
        }
        Ok(paused)
    }

    pub(super) fn contains(&self, partition: &Route) -> bool {
        let topic: &str = partition.topic();
        let index = partition.key().index as i32;
        self.whole_topics.contains(topic)
            || self
                .indexes
                .get(topic)
                .is_some_and(|it| it.contains(&index))
    }
}
