//! The topics that groups can consume.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::Image;
use crate::names::TopicName;

/// A topic's id and partition count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TopicInfo {
    pub id: TopicId,
    pub partition_count: u32,
}

/// A snapshot of all topics that clients may read. Shared by all coordinators of a broker.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Topology {
    topics: BTreeMap<TopicName, TopicInfo>,
    names: BTreeMap<TopicId, TopicName>,
}

impl Topology {
    /// `topics` must exclude internal topics.
    pub fn new(topics: impl IntoIterator<Item = (TopicName, TopicInfo)>) -> Topology {
        let topics: BTreeMap<_, _> = topics.into_iter().collect();
        let by_id = |(name, info): (&TopicName, &TopicInfo)| (info.id, name.clone());
        let names = topics.iter().map(by_id).collect();
        Topology { topics, names }
    }

    pub fn from_image(image: &Image) -> Topology {
        Topology::new(image.topics().map(|topic| {
            let info = TopicInfo {
                id: topic.id,
                partition_count: topic.partitions.len() as u32,
            };
            (topic.name.clone(), info)
        }))
    }

    pub fn topics(&self) -> impl Iterator<Item = (&TopicName, &TopicInfo)> {
        self.topics.iter()
    }

    pub fn topic(&self, name: &TopicName) -> Option<&TopicInfo> {
        self.topics.get(name)
    }

    /// Returns a topic's name, if it exists.
    pub fn name(&self, id: TopicId) -> Option<&TopicName> {
        self.names.get(&id)
    }

    /// Returns a partition's topic name and index, if it exists.
    pub(super) fn partition(&self, key: PartitionKey) -> Option<(&TopicName, PartitionIdx)> {
        let name = self.name(TopicId(key.topic))?;
        let exists = key.index < self.topic(name)?.partition_count;
        exists.then_some((name, PartitionIdx(key.index)))
    }
}
