//! Looks up the leaders and offsets of partitions in both clusters.

use std::collections::BTreeMap;

use futures::future::join_all;
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::links::{Linked, source_partition};
use crate::report::{BrokerReport, PartitionReport};
use crate::source::{
    NodeId, Position, Source, SourceError, SourceMetadata, SourcePartition, SourceTopic,
};

pub(crate) type Offsets = BTreeMap<PartitionKey, Offset>;
pub(crate) type Leaders = BTreeMap<PartitionKey, PartitionReport>;

impl SourceTopic {
    /// Whether this topic was recreated since it had `id`. It is `false` if either id is unknown.
    pub(crate) fn replaces(&self, id: Option<TopicId>) -> bool {
        self.id.zip(id).is_some_and(|(now, before)| now != before)
    }
}

impl SourceMetadata {
    pub(crate) fn topic(
        &self,
        name: &str,
        id: Option<TopicId>,
    ) -> Result<&SourceTopic, SourceError> {
        let problem = match self.topics.get(name) {
            None => "is missing at the source, or the mirror's login may not describe it",
            Some(topic) if topic.replaces(id) => "was recreated at the source",
            Some(topic) => return Ok(topic),
        };
        Err(SourceError::Failed(format!("topic {name} {problem}")))
    }

    pub(crate) fn leader(&self, partition: &SourcePartition) -> Result<NodeId, SourceError> {
        let SourcePartition {
            topic,
            topic_id,
            index,
        } = partition;
        let leader = self.topic(topic, *topic_id)?.leaders.get(*index as usize);
        leader.copied().flatten().ok_or_else(|| {
            SourceError::Failed(format!(
                "partition {topic}/{index} has no leader at the source"
            ))
        })
    }
}

/// Returns the source's offset at `position` for each partition of these topics. Fails if a
/// partition exists only here, unless its topic is promoted.
pub(crate) async fn source_offsets(
    source: &dyn Source,
    metadata: &SourceMetadata,
    topics: &[Linked<'_>],
    position: Position,
) -> Result<Offsets, SourceError> {
    let mut requests: BTreeMap<NodeId, (Vec<PartitionKey>, Vec<SourcePartition>)> = BTreeMap::new();
    for (topic, link) in topics {
        let count = metadata
            .topic(&link.source_name, link.source_id)?
            .leaders
            .len();
        // A promoted topic can gain partitions that the source does not have.
        let local_count = if link.is_promoted() {
            0
        } else {
            topic.partitions.len()
        };
        for index in 0..count.max(local_count) as u32 {
            let partition = source_partition(link, index);
            let (keys, partitions) = requests.entry(metadata.leader(&partition)?).or_default();
            keys.push(topic.id.partition(PartitionIdx(index)));
            partitions.push(partition);
        }
    }
    let calls = requests
        .iter()
        .map(|(leader, (_, partitions))| source.list_offsets(*leader, partitions, position));
    let responses = join_all(calls).await;
    let mut offsets = Offsets::new();
    for ((keys, _), response) in requests.values().zip(responses) {
        for (key, offset) in keys.iter().zip(response?) {
            offsets.insert(*key, offset?);
        }
    }
    Ok(offsets)
}

/// Returns the entries of one topic.
pub(crate) fn of_topic<T>(
    map: &BTreeMap<PartitionKey, T>,
    topic: TopicId,
) -> impl Iterator<Item = (&PartitionKey, &T)> {
    map.range(topic.partition(PartitionIdx(0))..=topic.partition(PartitionIdx(u32::MAX)))
}

/// Keeps the report of each partition's latest leader.
pub(crate) fn leaders(reports: Vec<BrokerReport>) -> Leaders {
    let mut partitions: Vec<_> = reports.into_iter().flat_map(|it| it.partitions).collect();
    partitions.sort_by_key(|it| it.leader.leader_epoch);
    let mut leaders = Leaders::new();
    leaders.extend(partitions.into_iter().map(|it| (it.key, it)));
    leaders
}
