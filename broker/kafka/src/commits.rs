//! Committed offsets: `OffsetCommit`, `OffsetFetch` and `OffsetDelete`.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, stream};
use headwater_broker_service::facade::key_of;
use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::storage::partition::read::Position;
use headwater_core::group::{CommittedOffset, Progress, Rejection};
use headwater_core::ids::TopicId;
use headwater_core::metadata::Image;
use headwater_kafka::messages::offset_commit::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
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
use super::fetch::parse_epoch;
use super::group_ids::member;
use super::software::Software;
use super::topic_ref::TopicRef;
use super::{Caller, distinct, names};

/// First OffsetFetch version that queries several groups at once.
const MULTI_GROUP_SINCE: i16 = 8;
/// Earlier OffsetFetch responses have error codes only for partitions.
const GROUP_ERROR_SINCE: i16 = 2;
/// Earlier OffsetCommit responses report a missing group as a wrong generation.
const GROUP_NOT_FOUND_SINCE: i16 = 9;
/// In both OffsetCommit and OffsetFetch.
const TOPIC_IDS_SINCE: i16 = 10;
/// Maximum number of groups of one `OffsetFetch` that are read concurrently. Concurrent reads share
/// the round trip in which the quorum confirms that the coordinators are current.
const CONCURRENT_GROUPS_MAX: usize = 64;

/// Commits offsets. Each partition has its own result.
pub(super) async fn commit(
    caller: &Caller,
    version: i16,
    request: OffsetCommitRequest,
) -> OffsetCommitResponse {
    let image = caller.broker.image();
    // In Kafka, a denied group takes precedence over the errors of the partitions.
    let denied = caller.group(&request.group_id).ok().and_then(|group| {
        let allowed =
            caller
                .broker
                .authorize(&caller.principal, Action::Read, Resource::Group(&group));
        allowed.err().map(|error| coordinator_code(caller, &error))
    });
    let mut checked = CheckedPartitions::default();
    for requested in &request.topics {
        let topic = TopicRef::new(
            version >= TOPIC_IDS_SINCE,
            &requested.name,
            requested.topic_id,
        );
        for partition in &requested.partitions {
            let key = partition_key(
                caller,
                &image,
                Action::Read,
                &topic,
                partition.partition_index,
            );
            let metadata = partition.committed_metadata.as_deref();
            let offset = committed_offset(
                partition.committed_offset,
                partition.committed_leader_epoch,
                metadata,
            );
            checked.add(caller, &topic, key.map(|key| (key, offset)));
        }
    }
    let offsets = std::mem::take(&mut checked.accepted);
    // Kafka does not call the coordinator if none of the partitions exists.
    let results = if offsets.is_empty() || denied.is_some() {
        Ok(Vec::new())
    } else {
        commit_to_coordinator(caller, version, &request, offsets).await
    };
    let mut codes = checked.codes(caller, results);
    let topics = request
        .topics
        .into_iter()
        .filter(|requested| !requested.partitions.is_empty())
        .map(|requested| {
            let partitions =
                requested
                    .partitions
                    .iter()
                    .map(|partition| OffsetCommitResponsePartition {
                        partition_index: partition.partition_index,
                        error_code: denied.or(codes.next()).unwrap_or_default(),
                    });
            OffsetCommitResponseTopic {
                partitions: partitions.collect(),
                name: requested.name,
                topic_id: requested.topic_id,
            }
        });
    OffsetCommitResponse {
        topics: topics.collect(),
        ..Default::default()
    }
}

/// Returns a result for each offset, or the error code for all of them.
async fn commit_to_coordinator(
    caller: &Caller,
    version: i16,
    request: &OffsetCommitRequest,
    offsets: Vec<(PartitionKey, CommittedOffset)>,
) -> Result<Vec<Result<(), Rejection>>, i16> {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let to_code = |error: BrokerError| coordinator_code(caller, &error);
    let group = caller.group(&request.group_id).map_err(to_code)?;
    let generation = request.generation_id_or_member_epoch;
    // Tools and consumers that assign partitions themselves have no generation. They may commit while the group is empty.
    if generation < 0 {
        caller
            .check_not_queue(Action::Read, &group)
            .await
            .map_err(to_code)?;
        let set = broker.set_group_offsets(principal, &group, offsets.clone());
        match set.await {
            Err(error) if code(&error) == ErrorCode::NonEmptyGroup => {}
            results => return results.map_err(to_code),
        }
    }
    let instance = request.group_instance_id.as_deref();
    let committer = member(&request.member_id, instance, generation);
    let error = match broker
        .commit_classic(principal, &group, committer, offsets)
        .await
    {
        Ok(results) => return Ok(results),
        Err(error) => error,
    };
    let is_missing = code(&error) == ErrorCode::UnknownMemberId && {
        let described = broker.describe_group(principal, &group).await;
        described.is_err_and(|error| code(&error) == ErrorCode::GroupIdNotFound)
    };
    Err(match is_missing {
        true if version >= GROUP_NOT_FOUND_SINCE => ErrorCode::GroupIdNotFound.into(),
        true => ErrorCode::IllegalGeneration.into(),
        false => to_code(error),
    })
}

/// The partitions of a request, some of which are rejected before the coordinator is called.
pub(super) struct CheckedPartitions<T> {
    /// An error code for each partition; `None` for those passed to the coordinator.
    codes: Vec<Option<i16>>,
    pub(super) accepted: Vec<T>,
}

impl<T> Default for CheckedPartitions<T> {
    fn default() -> CheckedPartitions<T> {
        CheckedPartitions {
            codes: Vec::new(),
            accepted: Vec::new(),
        }
    }
}

impl<T> CheckedPartitions<T> {
    pub(super) fn has_errors(&self) -> bool {
        self.codes.iter().any(Option::is_some)
    }

    pub(super) fn add(
        &mut self,
        caller: &Caller,
        topic: &TopicRef,
        result: Result<T, BrokerError>,
    ) {
        self.codes.push(match result {
            Ok(accepted) => {
                self.accepted.push(accepted);
                None
            }
            Err(error) => Some(topic.failure(caller, &error).0),
        });
    }

    /// Merges in the coordinator's results for the accepted partitions. Returns a code for each
    /// partition, in order.
    pub(super) fn codes(
        self,
        caller: &Caller,
        results: Result<Vec<Result<(), Rejection>>, i16>,
    ) -> impl Iterator<Item = i16> + use<T> {
        let code = |result: Result<(), Rejection>| {
            result
                .err()
                .map_or(0, |rejection| coordinator_code(caller, &rejection.into()))
        };
        let (results, request_code) = match results {
            Ok(results) => (results.into_iter().map(code).collect(), 0),
            Err(code) => (Vec::new(), code),
        };
        let mut results = results.into_iter();
        self.codes
            .into_iter()
            .map(move |code| code.or_else(|| results.next()).unwrap_or(request_code))
    }
}

/// Deletes offsets. Each partition has its own result.
pub(super) async fn delete(caller: &Caller, request: OffsetDeleteRequest) -> OffsetDeleteResponse {
    let image = caller.broker.image();
    let mut checked = CheckedPartitions::default();
    for requested in &request.topics {
        let topic = TopicRef::Name(requested.name.clone());
        for partition in &requested.partitions {
            let key = partition_key(
                caller,
                &image,
                Action::Read,
                &topic,
                partition.partition_index,
            );
            checked.add(caller, &topic, key);
        }
    }
    let partitions = std::mem::take(&mut checked.accepted);
    let deleted = async {
        let (broker, principal) = (&caller.broker, &caller.principal);
        let group = caller.non_empty_group(&request.group_id)?;
        caller.check_not_queue(Action::Delete, &group).await?;
        broker
            .delete_group_offsets(principal, &group, partitions)
            .await
    };
    let mut codes = match deleted.await {
        Ok(results) => checked.codes(caller, Ok(results)),
        // Clients expect a group-level error in the top-level `error_code`, not in the
        // per-partition results.
        Err(error) => {
            return OffsetDeleteResponse {
                error_code: coordinator_code(caller, &error),
                ..Default::default()
            };
        }
    };
    let topics = request
        .topics
        .into_iter()
        .filter(|requested| !requested.partitions.is_empty())
        .map(|requested| {
            let partitions =
                requested
                    .partitions
                    .iter()
                    .map(|partition| OffsetDeleteResponsePartition {
                        partition_index: partition.partition_index,
                        error_code: codes.next().unwrap_or_default(),
                    });
            OffsetDeleteResponseTopic {
                partitions: partitions.collect(),
                name: requested.name,
            }
        });
    OffsetDeleteResponse {
        topics: topics.collect(),
        ..Default::default()
    }
}

/// Fetches committed offsets.
pub(super) async fn fetch(
    caller: &Caller,
    version: i16,
    request: OffsetFetchRequest,
) -> OffsetFetchResponse {
    if version >= MULTI_GROUP_SINCE {
        let groups = distinct(request.groups, |group| group.group_id.clone());
        let fetches = stream::iter(groups).map(|group| {
            fetch_group(
                caller,
                version,
                group.group_id,
                group.topics,
                request.require_stable,
            )
        });
        return OffsetFetchResponse {
            groups: fetches.buffered(CONCURRENT_GROUPS_MAX).collect().await,
            ..Default::default()
        };
    }
    let topics = request.topics.map(|topics| {
        topics
            .into_iter()
            .map(|topic| OffsetFetchRequestTopics {
                name: topic.name,
                partition_indexes: topic.partition_indexes,
                ..Default::default()
            })
            .collect()
    });
    let progress = fetch_group(
        caller,
        version,
        request.group_id,
        topics,
        request.require_stable,
    )
    .await;
    let topics = progress.topics.into_iter().map(|topic| {
        let partitions =
            topic
                .partitions
                .into_iter()
                .map(|partition| OffsetFetchResponsePartition {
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

/// Fetches one group's offsets in the requested partitions, or in all that have an offset.
async fn fetch_group(
    caller: &Caller,
    version: i16,
    group_id: Str,
    mut topics: Option<Vec<OffsetFetchRequestTopics>>,
    requires_stable: bool,
) -> OffsetFetchResponseGroup {
    let topic_ref = |topic: &OffsetFetchRequestTopics| {
        TopicRef::new(version >= TOPIC_IDS_SINCE, &topic.name, topic.topic_id)
    };
    let mut seen = BTreeSet::new();
    for topic in topics.iter_mut().flatten() {
        let requested = topic_ref(topic);
        let is_new = |index: &i32| seen.insert((requested.clone(), *index));
        topic.partition_indexes.retain(is_new);
    }
    let image = caller.broker.image();
    // As in Kafka, a partition that does not exist is not an error. It is reported as having no
    // offset.
    let key = |topic: &OffsetFetchRequestTopics, index| {
        partition_key(caller, &image, Action::Describe, &topic_ref(topic), index).ok()
    };
    let requested = topics.as_ref().map(|topics| {
        topics
            .iter()
            .flat_map(|topic| {
                topic
                    .partition_indexes
                    .iter()
                    .filter_map(|index| key(topic, *index))
            })
            .collect()
    });
    let committed_offsets = async {
        let group = caller.group_to_read(&group_id)?;
        caller.check_not_queue(Action::Describe, &group).await?;
        let (broker, principal) = (&caller.broker, &caller.principal);
        let fetch = |keys| broker.group_offsets(principal, &group, keys, requires_stable);
        let mut offsets = fetch(requested).await?;
        // A mirror's copy of the group cannot tell which partitions were added later, so it needs
        // their positions too.
        if topics.is_none() && caller.software == Software::Mirror {
            let others = other_partitions(&image, &offsets);
            if !others.is_empty() {
                offsets.extend(fetch(Some(others)).await?);
            }
        }
        Ok::<_, BrokerError>(offsets)
    };
    let (offsets, error_code) = match committed_offsets.await {
        Ok(offsets) => (offsets, 0),
        Err(error) if code(&error) == ErrorCode::GroupIdNotFound => (Vec::new(), 0),
        Err(error) if version < GROUP_ERROR_SINCE => (Vec::new(), coordinator_code(caller, &error)),
        Err(error) => {
            return OffsetFetchResponseGroup {
                group_id,
                error_code: coordinator_code(caller, &error),
                ..Default::default()
            };
        }
    };
    let mut responses = BTreeMap::new();
    for (key, progress) in offsets {
        let index = key.index.cast_signed();
        let response = match progress {
            Progress::Committed(committed) => offset_to_wire(index, Some(&committed)),
            // The group has no offset yet in a newly added partition. Report the log start as its
            // committed offset. Otherwise a consumer that resets to the log end would skip the
            // records written before it discovered the partition.
            Progress::NewPartition => {
                offset_to_wire(index, Some(&log_start(caller, &image, key).await))
            }
            Progress::Pending => OffsetFetchResponsePartitions {
                error_code: ErrorCode::UnstableOffsetCommit.into(),
                ..offset_to_wire(index, None)
            },
            Progress::NoOffset => continue,
        };
        responses.insert(key, response);
    }
    let topics = match topics {
        Some(topics) => topics
            .into_iter()
            .map(|topic| {
                let requested = topic_ref(&topic);
                let error_code = match requested.find(caller, &image, Action::Describe) {
                    Err(error) if requested.is_unknown_id(&error) => {
                        requested.failure(caller, &error).0
                    }
                    Err(denied @ BrokerError::Denied { .. }) => coordinator_code(caller, &denied),
                    _ => error_code,
                };
                let indexes = topic.partition_indexes.iter();
                let partitions = indexes.map(|index| {
                    let found = key(&topic, *index).and_then(|key| responses.get(&key));
                    found
                        .cloned()
                        .unwrap_or_else(|| OffsetFetchResponsePartitions {
                            error_code,
                            ..offset_to_wire(*index, None)
                        })
                });
                OffsetFetchResponseTopics {
                    partitions: partitions.collect(),
                    name: topic.name,
                    topic_id: topic.topic_id,
                }
            })
            .collect(),
        None => {
            let mut topics: BTreeMap<_, Vec<_>> = BTreeMap::new();
            for (key, entry) in responses {
                if let Some(topic) = image.topic_by_id(TopicId(key.topic)) {
                    let name = names::to_kafka(caller, &topic.name);
                    topics.entry((name, key.topic)).or_default().push(entry);
                }
            }
            topics
                .into_iter()
                .map(|((name, topic_id), partitions)| OffsetFetchResponseTopics {
                    topic_id,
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

/// Returns the partitions that `offsets` lacks in its topics.
fn other_partitions(image: &Image, offsets: &[(PartitionKey, Progress)]) -> Vec<PartitionKey> {
    let known: BTreeSet<_> = offsets.iter().map(|(key, _)| *key).collect();
    let ids: BTreeSet<_> = known.iter().map(|key| TopicId(key.topic)).collect();
    let topics = ids.into_iter().filter_map(|id| image.topic_by_id(id));
    let keys = topics.flat_map(|it| it.keyed_partitions().map(|(key, _)| key));
    keys.filter(|key| !known.contains(key)).collect()
}

/// Returns a partition's log start offset from its local or remote leader. Falls back to 0, where a
/// new partition starts.
async fn log_start(caller: &Caller, image: &Image, key: PartitionKey) -> CommittedOffset {
    let broker = &caller.broker;
    let start = async {
        let topic = image.topic_by_id(TopicId(key.topic))?;
        let principal = caller.principal.clone().with_direct(false);
        let route = broker.route_for(&principal, topic, key.index as i32).ok()?;
        broker.resolve_at(&route, Position::Earliest).await.ok()
    };
    CommittedOffset::at(start.await.map_or(Offset::ZERO, |start| start.offset))
}

/// Converts a committed offset; -1 if there is none.
fn offset_to_wire(
    partition_index: i32,
    committed: Option<&CommittedOffset>,
) -> OffsetFetchResponsePartitions {
    let leader_epoch = committed.and_then(|committed| committed.leader_epoch);
    let metadata = committed.map_or("", |committed| &committed.metadata);
    OffsetFetchResponsePartitions {
        partition_index,
        committed_offset: committed
            .map_or(-1, |it| it.sentinel.map_or(it.offset.to_i64(), i64::from)),
        committed_leader_epoch: leader_epoch.map_or(-1, |epoch| epoch.0 as i32),
        metadata: Some(metadata.to_owned().into()),
        ..Default::default()
    }
}

pub(super) fn partition_key(
    caller: &Caller,
    image: &Image,
    action: Action,
    topic: &TopicRef,
    partition: i32,
) -> Result<PartitionKey, BrokerError> {
    key_of(topic.find(caller, image, action)?, partition)
}

pub(super) fn committed_offset(
    number: i64,
    leader_epoch: i32,
    metadata: Option<&str>,
) -> CommittedOffset {
    let offset = Offset::from_i64(number);
    CommittedOffset {
        offset: offset.unwrap_or_default(),
        leader_epoch: parse_epoch(leader_epoch),
        metadata: metadata.unwrap_or_default().into(),
        sentinel: number.try_into().ok().filter(|_| offset.is_none()),
        checkpoint: None,
        baseline: None,
    }
}
