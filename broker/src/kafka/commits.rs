//! Where groups are: `OffsetCommit`, `OffsetFetch`, `OffsetDelete`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::group::{CommittedOffset, Progress, Refusal};
use headwater_core::ids::TopicId;
use headwater_core::metadata::Image;
use headwater_kafka::messages::offset_commit::{
    OffsetCommitRequestPartition, OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use headwater_kafka::messages::offset_delete::{
    OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use headwater_kafka::messages::offset_fetch::{
    OffsetFetchRequestTopics, OffsetFetchResponseGroup, OffsetFetchResponsePartition,
    OffsetFetchResponsePartitions, OffsetFetchResponseTopic, OffsetFetchResponseTopics,
};
use headwater_kafka::messages::{
    OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest, OffsetDeleteResponse,
    OffsetFetchRequest, OffsetFetchResponse,
};
use headwater_kafka::{ErrorCode, Str};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::error::{code, coordinator_code};
use super::fetch::epoch;
use super::members::speaker;
use super::{Caller, distinct, names};
use crate::auth::Action;
use crate::error::BrokerError;
use crate::partition::read::Position;

/// From this version on places of many groups are asked for at once.
const MANY_SINCE: i16 = 8;

/// Commits offsets. Each partition is judged alone.
pub(super) async fn commit(caller: &Caller, request: OffsetCommitRequest) -> OffsetCommitResponse {
    let image = caller.broker.image();
    let mut judged = Judged::default();
    for asked in &request.topics {
        for partition in &asked.partitions {
            let key = partition_key(
                caller,
                &image,
                Action::Consume,
                &asked.name,
                partition.partition_index,
            );
            judged.add(caller, key.and_then(|key| Ok((key, offset(partition)?))));
        }
    }
    let offsets = std::mem::take(&mut judged.accepted);
    let committed = async {
        let (broker, principal) = (&caller.broker, &caller.principal);
        let group = caller.group(&request.group_id)?;
        // Tools that set the offsets of a group are no members of it.
        if request.generation_id_or_member_epoch < 0 && request.member_id.is_empty() {
            return broker.set_group_offsets(principal, &group, offsets).await;
        }
        let by = speaker(
            &request.member_id,
            request.group_instance_id.as_deref(),
            request.generation_id_or_member_epoch,
        )?;
        broker.commit_classic(principal, &group, by, offsets).await
    };
    // Admin clients and MirrorMaker 2 recognise an active group by UNKNOWN_MEMBER_ID.
    let mut codes = judged.codes(caller, committed.await).map(|code| {
        match code == i16::from(ErrorCode::NonEmptyGroup) {
            true => ErrorCode::UnknownMemberId.into(),
            false => code,
        }
    });
    let topics = request.topics.into_iter().map(|asked| {
        let partitions = asked.partitions.iter();
        let partitions = partitions.map(|partition| OffsetCommitResponsePartition {
            partition_index: partition.partition_index,
            error_code: codes.next().unwrap_or_default(),
        });
        OffsetCommitResponseTopic {
            partitions: partitions.collect(),
            name: asked.name,
        }
    });
    OffsetCommitResponse {
        topics: topics.collect(),
        ..Default::default()
    }
}

/// Partitions of a request, of which some are refused before the group is asked.
struct Judged<T> {
    /// A code for each partition; `None` of those that the group is asked about.
    codes: Vec<Option<i16>>,
    accepted: Vec<T>,
}

impl<T> Default for Judged<T> {
    fn default() -> Judged<T> {
        Judged {
            codes: Vec::new(),
            accepted: Vec::new(),
        }
    }
}

impl<T> Judged<T> {
    fn add(&mut self, caller: &Caller, read: Result<T, BrokerError>) {
        self.codes.push(match read {
            Ok(accepted) => {
                self.accepted.push(accepted);
                None
            }
            Err(error) => Some(coordinator_code(caller, &error)),
        });
    }

    /// A code for each partition, in their order, once the group has said what becomes of those that were accepted.
    fn codes(
        self,
        caller: &Caller,
        results: Result<Vec<Result<(), Refusal>>, BrokerError>,
    ) -> impl Iterator<Item = i16> + use<T> {
        let code = |result: Result<(), Refusal>| {
            result
                .err()
                .map_or(0, |refusal| coordinator_code(caller, &refusal.into()))
        };
        let (results, for_all) = match results {
            Ok(results) => (results.into_iter().map(code).collect(), 0),
            Err(error) => (Vec::new(), coordinator_code(caller, &error)),
        };
        let mut results = results.into_iter();
        let codes = self.codes.into_iter();
        codes.map(move |code| code.or_else(|| results.next()).unwrap_or(for_all))
    }
}

/// Deletes offsets. Each partition is judged alone.
pub(super) async fn delete(caller: &Caller, request: OffsetDeleteRequest) -> OffsetDeleteResponse {
    let image = caller.broker.image();
    let mut judged = Judged::default();
    for asked in &request.topics {
        for partition in &asked.partitions {
            let key = partition_key(
                caller,
                &image,
                Action::Consume,
                &asked.name,
                partition.partition_index,
            );
            judged.add(caller, key);
        }
    }
    let partitions = std::mem::take(&mut judged.accepted);
    let deleted = async {
        let (broker, principal) = (&caller.broker, &caller.principal);
        let group = caller.group(&request.group_id)?;
        broker
            .delete_group_offsets(principal, &group, partitions)
            .await
    };
    let mut codes = match deleted.await {
        Ok(results) => judged.codes(caller, Ok(results)),
        // Clients look for the group's errors here only.
        Err(error) => {
            return OffsetDeleteResponse {
                error_code: coordinator_code(caller, &error),
                ..Default::default()
            };
        }
    };
    let topics = request.topics.into_iter().map(|asked| {
        let partitions = asked.partitions.iter();
        let partitions = partitions.map(|partition| OffsetDeleteResponsePartition {
            partition_index: partition.partition_index,
            error_code: codes.next().unwrap_or_default(),
        });
        OffsetDeleteResponseTopic {
            partitions: partitions.collect(),
            name: asked.name,
        }
    });
    OffsetDeleteResponse {
        topics: topics.collect(),
        ..Default::default()
    }
}

/// Where groups are.
pub(super) async fn fetch(
    caller: &Caller,
    version: i16,
    request: OffsetFetchRequest,
) -> OffsetFetchResponse {
    if version >= MANY_SINCE {
        let mut groups = Vec::new();
        for group in distinct(request.groups, |group| group.group_id.clone()) {
            groups.push(progress(caller, group.group_id, group.topics).await);
        }
        return OffsetFetchResponse {
            groups,
            ..Default::default()
        };
    }
    let topics = request.topics.map(|topics| {
        let topics = topics.into_iter().map(|topic| OffsetFetchRequestTopics {
            name: topic.name,
            partition_indexes: topic.partition_indexes,
        });
        topics.collect()
    });
    let progress = progress(caller, request.group_id, topics).await;
    let topics = progress.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.into_iter();
        let partitions = partitions.map(|partition| OffsetFetchResponsePartition {
            partition_index: partition.partition_index,
            committed_offset: partition.committed_offset,
            committed_leader_epoch: partition.committed_leader_epoch,
            metadata: partition.metadata,
            error_code: partition.error_code,
        });
        OffsetFetchResponseTopic {
            name: topic.name,
            partitions: partitions.collect(),
        }
    });
    OffsetFetchResponse {
        topics: topics.collect(),
        error_code: progress.error_code,
        ..Default::default()
    }
}

/// Where one group is: in the partitions asked for, or in all that have an offset.
async fn progress(
    caller: &Caller,
    group_id: Str,
    mut topics: Option<Vec<OffsetFetchRequestTopics>>,
) -> OffsetFetchResponseGroup {
    let mut seen = BTreeSet::new();
    for topic in topics.iter_mut().flatten() {
        let is_new = |index: &i32| seen.insert((topic.name.clone(), *index));
        topic.partition_indexes.retain(is_new);
    }
    let image = caller.broker.image();
    // Kafka does not look whether a partition exists.
    let key = |topic: &OffsetFetchRequestTopics, index| {
        partition_key(caller, &image, Action::Describe, &topic.name, index).ok()
    };
    let asked = topics.as_ref().map(|topics| {
        let keys = topics.iter().flat_map(|topic| {
            let indexes = topic.partition_indexes.iter();
            indexes.filter_map(|index| key(topic, *index))
        });
        keys.collect()
    });
    let known = async {
        let group = caller.group(&group_id)?;
        let (broker, principal) = (&caller.broker, &caller.principal);
        broker.group_offsets(principal, &group, asked).await
    };
    let offsets = match known.await {
        Ok(offsets) => offsets,
        Err(error) if code(&error) == ErrorCode::GroupIdNotFound => Vec::new(),
        Err(error) => {
            return OffsetFetchResponseGroup {
                group_id,
                error_code: coordinator_code(caller, &error),
                ..Default::default()
            };
        }
    };
    let mut known = BTreeMap::new();
    for (key, progress) in offsets {
        match progress {
            Progress::Committed(committed) => known.insert(key, committed),
            // Else a consumer that begins at the log's end would skip what came before it saw the partition.
            Progress::Added => known.insert(key, log_start(caller, &image, key).await),
            Progress::Nowhere => None,
        };
    }
    let topics = match topics {
        Some(topics) => topics
            .into_iter()
            .map(|topic| {
                let indexes = topic.partition_indexes.iter();
                let partitions = indexes.map(|index| {
                    let key = key(&topic, *index);
                    place(*index, key.and_then(|key| known.get(&key)))
                });
                OffsetFetchResponseTopics {
                    partitions: partitions.collect(),
                    name: topic.name,
                }
            })
            .collect(),
        None => {
            let mut topics: BTreeMap<String, Vec<_>> = BTreeMap::new();
            for (key, committed) in &known {
                if let Some(topic) = image.topic_by_id(TopicId(key.topic)) {
                    let place = place(key.index as i32, Some(committed));
                    let name = names::shown(caller, &topic.name);
                    topics.entry(name).or_default().push(place);
                }
            }
            let topics = topics.into_iter();
            topics
                .map(|(name, partitions)| OffsetFetchResponseTopics {
                    name: name.into(),
                    partitions,
                })
                .collect()
        }
    };
    OffsetFetchResponseGroup {
        group_id,
        topics,
        ..Default::default()
    }
}

/// The first offset of a partition, wherever it is led. While that is not known it is 0, where a new partition begins.
async fn log_start(caller: &Caller, image: &Image, key: PartitionKey) -> CommittedOffset {
    let broker = &caller.broker;
    let start = async {
        let topic = image.topic_by_id(TopicId(key.topic))?;
        let principal = caller.principal.clone().directly(false);
        let route = broker.way_of(&principal, topic, key.index as i32).ok()?;
        broker.resolve_at(&route, Position::Earliest).await.ok()
    };
    CommittedOffset {
        offset: start.await.map_or(Offset::ZERO, |start| start.offset),
        leader_epoch: None,
        metadata: Box::default(),
    }
}

/// Where a group is in a partition; -1 where it has not begun.
fn place(
    partition_index: i32,
    committed: Option<&CommittedOffset>,
) -> OffsetFetchResponsePartitions {
    let leader_epoch = committed.and_then(|committed| committed.leader_epoch);
    let metadata = committed.map_or("", |committed| &committed.metadata);
    OffsetFetchResponsePartitions {
        partition_index,
        committed_offset: committed.map_or(-1, |committed| committed.offset.to_i64()),
        committed_leader_epoch: leader_epoch.map_or(-1, |epoch| epoch.0 as i32),
        metadata: Some(metadata.to_owned().into()),
        ..Default::default()
    }
}

fn partition_key(
    caller: &Caller,
    image: &Image,
    action: Action,
    topic: &str,
    partition: i32,
) -> Result<PartitionKey, BrokerError> {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let topic = names::meant(caller, image, topic)?;
    broker.partition_key(principal, action, topic.as_str(), partition)
}

fn offset(asked: &OffsetCommitRequestPartition) -> Result<CommittedOffset, BrokerError> {
    let offset = Offset::from_i64(asked.committed_offset);
    let negative = || {
        let message = format!("{} is negative", asked.committed_offset);
        BrokerError::invalid("committed_offset", message)
    };
    Ok(CommittedOffset {
        offset: offset.ok_or_else(negative)?,
        leader_epoch: epoch(asked.committed_leader_epoch),
        metadata: asked
            .committed_metadata
            .as_deref()
            .unwrap_or_default()
            .into(),
    })
}
