//! Start offsets: `DescribeShareGroupOffsets`, `AlterShareGroupOffsets` and `DeleteShareGroupOffsets`.

use std::collections::BTreeMap;

use headwater_broker_service::facade::{PartitionView, key_of};
use headwater_broker_service::runtime::auth::{Action, Principal};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::{Request, Response, queue};
use headwater_core::names::GroupKey;
use headwater_kafka::messages::alter_share_group_offsets::{
    AlterShareGroupOffsetsResponsePartition as AlteredPartition,
    AlterShareGroupOffsetsResponseTopic as AlteredTopic,
};
use headwater_kafka::messages::delete_share_group_offsets::DeleteShareGroupOffsetsResponseTopic as DeletedTopic;
use headwater_kafka::messages::describe_share_group_offsets::{
    DescribeShareGroupOffsetsRequestTopic as RequestedTopic,
    DescribeShareGroupOffsetsResponseGroup as DescribedGroup,
    DescribeShareGroupOffsetsResponsePartition as DescribedPartition,
    DescribeShareGroupOffsetsResponseTopic as DescribedTopic,
};
use headwater_kafka::messages::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsRequest,
    DeleteShareGroupOffsetsResponse, DescribeShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsResponse,
};
use headwater_kafka::{ErrorCode, Str};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::partitions::check_count;
use super::{authorized_group, group_failure, is_missing_queue};
use crate::error::{Failure, coordinator_code, failure};
use crate::{Caller, distinct, names};

pub(crate) async fn describe_offsets(
    caller: &Caller,
    request: DescribeShareGroupOffsetsRequest,
) -> DescribeShareGroupOffsetsResponse {
    let mut groups = Vec::new();
    for requested in distinct(request.groups, |it| it.group_id.clone()) {
        let mut group = DescribedGroup {
            group_id: requested.group_id,
            ..Default::default()
        };
        match describe_topics(caller, &group.group_id, requested.topics).await {
            Ok(topics) => group.topics = topics,
            Err(failure) => (group.error_code, group.error_message) = failure,
        }
        groups.push(group);
    }
    DescribeShareGroupOffsetsResponse {
        groups,
        ..Default::default()
    }
}

/// Returns a queue's start offsets by topic. A missing queue is not an error; it just has no
/// offsets.
async fn describe_topics(
    caller: &Caller,
    id: &str,
    requested: Option<Vec<RequestedTopic>>,
) -> Result<Vec<DescribedTopic>, Failure> {
    let group = authorized_group(caller, Action::Describe, id)?;
    check_count(
        requested
            .iter()
            .flatten()
            .map(|it| it.partitions.len())
            .sum(),
    )?;
    // As in Kafka, only the coordinator answers a request for all of a group's topics. This call
    // fails on other brokers.
    if requested.is_none() {
        let topics = caller.queue_topics(&group).await;
        topics.map_err(|error| group_failure(caller, &error))?;
    }
    // Computing the lag needs offsets from the partitions' leaders, which may be other brokers. So
    // allow the request to be forwarded.
    let principal = caller.principal.clone().with_direct(false);
    let partitions = match caller.broker.queue_view(&principal, &group).await {
        Ok(view) => view.partitions,
        Err(error) if is_missing_queue(&error) => Vec::new(),
        Err(error) => return Err(group_failure(caller, &error)),
    };
    let mut views: BTreeMap<Str, BTreeMap<i32, PartitionView>> = BTreeMap::new();
    for view in partitions {
        let topic = views
            .entry(names::to_kafka(caller, &view.topic).into())
            .or_default();
        topic.insert(view.partition.cast_signed(), view);
    }
    let all = views.iter().map(|(name, partitions)| RequestedTopic {
        topic_name: name.clone(),
        partitions: partitions.keys().copied().collect(),
    });
    let image = caller.broker.image();
    let requested = requested.unwrap_or_else(|| all.collect());
    let topics = distinct(requested, |it| {
        (it.topic_name.clone(), it.partitions.clone())
    })
    .into_iter()
    .map(|requested| {
        let topic = names::topic(caller, &image, Action::Describe, &requested.topic_name);
        let error_code = match &topic {
            Err(denied @ BrokerError::Denied { .. }) => coordinator_code(caller, denied),
            _ => 0,
        };
        let views = views.get(&requested.topic_name);
        let indexes = distinct(requested.partitions, |it| *it);
        let partitions = indexes.iter().map(|index| DescribedPartition {
            partition_index: *index,
            error_code,
            ..progress_to_wire(views.and_then(|it| it.get(index)))
        });
        DescribedTopic {
            partitions: partitions.collect(),
            topic_id: topic.map(|it| it.id.0).unwrap_or_default(),
            topic_name: requested.topic_name,
        }
    });
    Ok(topics.collect())
}

fn progress_to_wire(view: Option<&PartitionView>) -> DescribedPartition {
    let start = view.and_then(|it| it.committed.as_ref());
    let lag = start.and(view).and_then(|it| it.lag.as_ref().ok()?.records);
    DescribedPartition {
        start_offset: start.map_or(-1, |it| it.offset.to_i64()),
        leader_epoch: start
            .and_then(|it| it.leader_epoch)
            .map_or(0, |it| it.0.cast_signed()),
        lag: lag.map_or(-1, u64::cast_signed),
        ..Default::default()
    }
}

pub(crate) async fn alter_offsets(
    caller: &Caller,
    request: AlterShareGroupOffsetsRequest,
) -> AlterShareGroupOffsetsResponse {
    let mut response = AlterShareGroupOffsetsResponse::default();
    match alter_topics(caller, request).await {
        Ok(topics) => response.responses = topics,
        Err(failure) => (response.error_code, response.error_message) = failure,
    }
    response
}

async fn alter_topics(
    caller: &Caller,
    request: AlterShareGroupOffsetsRequest,
) -> Result<Vec<AlteredTopic>, Failure> {
    let to_failure = |error| group_failure(caller, &error);
    let group = authorized_group(caller, Action::Read, &request.group_id)?;
    check_count(request.topics.iter().map(|it| it.partitions.len()).sum())?;
    let image = caller.broker.image();
    let mut topics = Vec::new();
    let mut offsets = Vec::new();
    let mut by_name: BTreeMap<Str, Vec<_>> = BTreeMap::new();
    for topic in request.topics {
        by_name
            .entry(topic.topic_name)
            .or_default()
            .extend(topic.partitions);
    }
    for (topic_name, requested) in by_name {
        let topic = names::topic(caller, &image, Action::Read, &topic_name).map_err(to_failure);
        let parse = |index, offset| -> Result<_, Failure> {
            let key = key_of(topic.clone()?, index).map_err(to_failure)?;
            let negative = || {
                failure(
                    ErrorCode::InvalidRequest,
                    "start_offset is negative; give at least 0",
                )
            };
            Ok((key, Offset::from_i64(offset).ok_or_else(negative)?))
        };
        let partitions = requested.iter().map(|it| {
            let added = parse(it.partition_index, it.start_offset).map(|it| offsets.push(it));
            let (error_code, error_message) = added.err().unwrap_or_default();
            AlteredPartition {
                partition_index: it.partition_index,
                error_code,
                error_message,
            }
        });
        topics.push(AlteredTopic {
            partitions: partitions.collect(),
            topic_id: topic.map(|it| it.id.0).unwrap_or_default(),
            topic_name,
        });
    }
    let reset = Request::Queue(queue::Request::Reset(offsets));
    let results = match caller
        .broker
        .group_request(&caller.principal, &group, reset)
        .await
        .map_err(to_failure)?
    {
        Response::Partitions(results) => results,
        other => unreachable!("unexpected response to a reset: {other:?}"),
    };
    let sent = topics
        .iter_mut()
        .flat_map(|it| &mut it.partitions)
        .filter(|it| it.error_code == 0);
    for (partition, result) in sent.zip(results) {
        if let Err(rejection) = result {
            (partition.error_code, partition.error_message) = to_failure(rejection.into());
        }
    }
    Ok(topics)
}

pub(crate) async fn delete_offsets(
    caller: &Caller,
    request: DeleteShareGroupOffsetsRequest,
) -> DeleteShareGroupOffsetsResponse {
    let mut response = DeleteShareGroupOffsetsResponse::default();
    match delete_topics(caller, request).await {
        Ok(topics) => response.responses = topics,
        Err(failure) => (response.error_code, response.error_message) = failure,
    }
    response
}

async fn delete_topics(
    caller: &Caller,
    request: DeleteShareGroupOffsetsRequest,
) -> Result<Vec<DeletedTopic>, Failure> {
    let to_failure = |error| group_failure(caller, &error);
    let group = authorized_group(caller, Action::Delete, &request.group_id)?;
    if request.topics.is_empty() {
        return Ok(Vec::new());
    }
    let known = caller.queue_topics(&group).await.map_err(to_failure)?;
    let known =
        known.ok_or_else(|| failure(ErrorCode::GroupIdNotFound, "there is no such share group"))?;
    let described = caller
        .broker
        .describe_group(&Principal::local(), &group)
        .await;
    if !described.map_err(to_failure)?.members.is_empty() {
        return Err(failure(
            ErrorCode::NonEmptyGroup,
            "the group has members; stop them first",
        ));
    }
    let image = caller.broker.image();
    let mut topics = Vec::new();
    for requested in distinct(request.topics, |it| it.topic_name.clone()) {
        let mut deleted = DeletedTopic {
            topic_name: requested.topic_name,
            ..Default::default()
        };
        let result = match names::topic(caller, &image, Action::Read, &deleted.topic_name) {
            Ok(topic) if known.contains(&topic.id) => {
                deleted.topic_id = topic.id.0;
                let keys = topic.keyed_partitions().map(|it| it.0).collect();
                delete_partitions(caller, &group, keys)
                    .await
                    .map_err(to_failure)
            }
            Ok(_) => Err(failure(
                ErrorCode::UnknownTopicOrPartition,
                "the group has no offsets in this topic",
            )),
            Err(error) => Err(to_failure(error)),
        };
        (deleted.error_code, deleted.error_message) = result.err().unwrap_or_default();
        topics.push(deleted);
    }
    Ok(topics)
}

async fn delete_partitions(
    caller: &Caller,
    group: &GroupKey,
    keys: Vec<PartitionKey>,
) -> Result<(), BrokerError> {
    let results = caller
        .broker
        .delete_group_offsets(&caller.principal, group, keys)
        .await?;
    results
        .into_iter()
        .try_for_each(|it| it.map_err(BrokerError::from))
}
