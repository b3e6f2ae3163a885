//! Topics with growing partitions. Only the record counts are modelled.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::group::{TopicInfo, Topology};
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::names::TopicName;
use headwater_log::PartitionKey;

use crate::rng::Rng;

/// The topics of a run.
#[derive(Debug, Default)]
pub(super) struct Topics {
    topics: BTreeMap<TopicName, TopicInfo>,
    records: BTreeMap<PartitionKey, u64>,
}

impl Topics {
    pub(super) fn name(number: u64) -> TopicName {
        TopicName::parse(&format!("topic-{number}"), "sim").expect("a name")
    }

    /// Creates a topic, replacing any with the same name.
    pub(super) fn create(&mut self, rng: &mut Rng, name: TopicName, partitions: u32) {
        let id = TopicId(rng.uuid());
        self.topics.insert(
            name,
            TopicInfo {
                id,
                partition_count: partitions,
            },
        );
    }

    /// Adds partitions to a topic.
    pub(super) fn grow(&mut self, name: &TopicName, more: u32) {
        let shape = self
            .topics
            .get_mut(name)
            .expect("topics of a run stay by name");
        shape.partition_count += more;
    }

    pub(super) fn topology(&self) -> Arc<Topology> {
        let topics = self.topics.iter();
        Arc::new(Topology::new(
            topics.map(|(name, shape)| (name.clone(), *shape)),
        ))
    }

    /// Returns all partitions of the named topics that exist.
    pub(super) fn partitions(&self, names: &[TopicName]) -> Vec<PartitionKey> {
        let shapes = names.iter().filter_map(|name| self.topics.get(name));
        let keys = |shape: &TopicInfo| {
            let id = shape.id;
            (0..shape.partition_count).map(move |index| id.partition(PartitionIdx(index)))
        };
        shapes.flat_map(keys).collect()
    }

    /// Returns whether a partition's topic still exists.
    pub(super) fn has(&self, partition: PartitionKey) -> bool {
        self.topics
            .values()
            .any(|shape| shape.id.0 == partition.topic)
    }

    /// Appends records to a random subset of the partitions.
    pub(super) fn write(&mut self, rng: &mut Rng) {
        let names: Vec<_> = self.topics.keys().cloned().collect();
        for partition in self.partitions(&names) {
            if rng.per_mille(300) {
                *self.records.entry(partition).or_default() += rng.within(1, 40);
            }
        }
    }

    /// Returns a partition's end offset.
    pub(super) fn end(&self, partition: PartitionKey) -> u64 {
        self.records.get(&partition).copied().unwrap_or_default()
    }
}
