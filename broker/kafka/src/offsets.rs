//! `ListOffsets` and `OffsetForLeaderEpoch`: resolves a timestamp or an epoch to an offset.

use std::collections::BTreeSet;

use futures::future::join_all;
use headwater_broker_service::facade::Route;
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::KAFKA_CONCURRENT_LOOKUPS_MAX;
use headwater_broker_service::storage::partition::read::{Isolation, Position};
use headwater_core::metadata::Image;
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::list_offsets::{
    ListOffsetsPartition, ListOffsetsPartitionResponse, ListOffsetsTopicResponse,
};
use headwater_kafka::messages::offset_for_leader_epoch::{
    EpochEndOffset, OffsetForLeaderPartition, OffsetForLeaderTopicResult,
};
use headwater_kafka::messages::{
    ListOffsetsRequest, ListOffsetsResponse, OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse,
};
use headwater_record::{LeaderEpoch, Offset};

use super::error::to_failure_or_unknown_topic;
use super::fetch::{isolation, parse_epoch};
use super::{Caller, duplicate_keys, names};

/// Special values of the timestamp field.
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const MAX_TIMESTAMP: i64 = -3;
const EARLIEST_LOCAL: i64 = -4;
const LAST_TIERED: i64 = -5;
const EARLIEST_PENDING_UPLOAD: i64 = -6;

/// Resolves timestamps and log bounds to offsets.
pub(super) async fn list(
    caller: &Caller,
    version: i16,
    request: ListOffsetsRequest,
) -> ListOffsetsResponse {
    let image = caller.broker.image();
    let repeated = duplicate_keys(request.topics.iter().flat_map(|topic| {
        topic
            .partitions
            .iter()
            .map(|partition| (topic.name.clone(), partition.partition_index))
    }));
    let mut topics = Vec::new();
    let mut seen = BTreeSet::new();
    for mut topic in request.topics {
        let is_new =
            |it: &ListOffsetsPartition| seen.insert((topic.name.clone(), it.partition_index));
        topic.partitions.retain(is_new);
        if topic.partitions.is_empty() {
            continue;
        }
        let lookup = async |requested: &ListOffsetsPartition| {
            let key = (topic.name.clone(), requested.partition_index);
            let found = match requested.timestamp {
                _ if repeated.contains(&key) => Err(ErrorCode::InvalidRequest.into()),
                timestamp if !is_in_version(timestamp, version) => {
                    Err(ErrorCode::UnsupportedVersion.into())
                }
                _ => find(
                    caller,
                    &image,
                    &topic.name,
                    requested,
                    isolation(request.isolation_level),
                )
                .await
                .map_err(|error| to_failure_or_unknown_topic(caller, &error).0),
            };
            found.unwrap_or_else(|error_code| ListOffsetsPartitionResponse {
                partition_index: requested.partition_index,
                error_code,
                ..Default::default()
            })
        };
        let mut partitions = Vec::new();
        for chunk in topic.partitions.chunks(KAFKA_CONCURRENT_LOOKUPS_MAX) {
            partitions.extend(join_all(chunk.iter().map(&lookup)).await);
        }
        topics.push(ListOffsetsTopicResponse {
            name: topic.name,
            partitions,
        });
    }
    ListOffsetsResponse {
        topics,
        ..Default::default()
    }
}

/// Whether this version of ListOffsets supports the timestamp value.
fn is_in_version(timestamp: i64, version: i16) -> bool {
    match timestamp {
        EARLIEST.. => true,
        MAX_TIMESTAMP => version >= 7,
        EARLIEST_LOCAL => version >= 8,
        LAST_TIERED => version >= 9,
        EARLIEST_PENDING_UPLOAD => version >= 11,
        _ => false,
    }
}

async fn find(
    caller: &Caller,
    image: &Image,
    topic: &str,
    requested: &ListOffsetsPartition,
    isolation: Isolation,
) -> Result<ListOffsetsPartitionResponse, BrokerError> {
    let topic = names::topic(caller, image, Action::Describe, topic)?;
    let broker = &caller.broker;
    let partition = broker
        .route_for(&caller.principal, topic, requested.partition_index)?
        .with_isolation(isolation);
    if let Route::Local(partition) = &partition {
        partition.handle.publisher.wait_opened().await;
        partition.check_epoch(caller.leader_epoch(requested.current_leader_epoch))?;
    }
    let position = match requested.timestamp {
        LATEST => Position::Latest,
        _ => Position::Earliest,
    };
    let resolved = broker.resolve_at(&partition, position).await?;
    let tier_head = image.partition(partition.key()).and_then(|it| it.tier);
    let found = match (requested.timestamp, &partition) {
        (EARLIEST_LOCAL, Route::Local(partition)) => {
            Some((partition.published()?.view.local_start(), None))
        }
        (LATEST | EARLIEST | EARLIEST_LOCAL, _) => Some((resolved.offset, None)),
        (LAST_TIERED, _) => {
            let last = tier_head.and_then(|head| head.end.get().checked_sub(1));
            last.map(|last| (Offset::new(last), None))
        }
        (EARLIEST_PENDING_UPLOAD, _) => {
            let is_tiered =
                caller.settings.tier.is_some() && broker.effective_config(topic).tiering;
            // Deleted records are never uploaded, so the log start can be after the tier's end.
            let log_start = resolved.offset;
            let pending = tier_head.map_or(log_start, |head| head.end.max(log_start));
            is_tiered.then_some((pending, None))
        }
        (MAX_TIMESTAMP, _) => max_timestamp(caller, &partition).await?,
        (time_ms, _) => offset_for_timestamp(caller, &partition, time_ms).await?,
    };
    let response = ListOffsetsPartitionResponse {
        partition_index: requested.partition_index,
        ..Default::default()
    };
    let Some((offset, timestamp_ms)) = found else {
        return Ok(response);
    };
    Ok(ListOffsetsPartitionResponse {
        timestamp: timestamp_ms.unwrap_or(-1),
        offset: offset.to_i64(),
        leader_epoch: resolved.bounds.leader_epoch.0 as i32,
        ..response
    })
}

/// An offset, with its record's timestamp if the lookup was by timestamp.
type OffsetLookup = Option<(Offset, Option<i64>)>;

/// Finds the first record with a timestamp of at least `time_ms`.
async fn offset_for_timestamp(
    caller: &Caller,
    partition: &Route,
    time_ms: i64,
) -> Result<OffsetLookup, BrokerError> {
    let position = Position::Timestamp(time_ms);
    let resolved = caller.broker.resolve_at(partition, position).await?;
    Ok(resolved
        .timestamp_ms
        .map(|time_ms| (resolved.offset, Some(time_ms))))
}

/// Finds the first record with the largest timestamp, by binary search over timestamps.
async fn max_timestamp(caller: &Caller, partition: &Route) -> Result<OffsetLookup, BrokerError> {
    let mut largest = offset_for_timestamp(caller, partition, 0).await?;
    let mut upper = i64::MAX;
    while let Some((_, Some(lower))) = largest
        && upper - lower > 1
    {
        let middle = lower + (upper - lower) / 2;
        match offset_for_timestamp(caller, partition, middle).await? {
            Some(found) => largest = Some(found),
            None => upper = middle,
        }
    }
    Ok(largest)
}

async fn epoch_end(
    caller: &Caller,
    topic: &str,
    requested: &OffsetForLeaderPartition,
) -> Result<Option<(LeaderEpoch, Offset)>, BrokerError> {
    let broker = &caller.broker;
    let image = caller.broker.image();
    let topic = names::topic(caller, &image, Action::Describe, topic)?;
    let epoch = parse_epoch(requested.leader_epoch);
    let Route::Local(partition) =
        broker.route_for(&caller.principal, topic, requested.partition)?
    else {
        // Only the leader knows where epochs end, and a proxied client cannot reach it.
        // franz-go sends this request anyway, with epochs taken from batches, and reads nothing
        // until it gets a response. Report that nothing was truncated.
        return Ok(epoch.map(|epoch| (epoch, Offset::MAX)));
    };
    partition.check_epoch(caller.leader_epoch(requested.current_leader_epoch))?;
    let Some(epoch) = epoch else {
        return Ok(None);
    };
    Ok(broker.epoch_history(&partition, epoch).await?.end_of(epoch))
}

/// Returns the end offsets of leader epochs, with which consumers detect log truncation.
pub(super) async fn epoch_ends(
    caller: &Caller,
    request: OffsetForLeaderEpochRequest,
) -> OffsetForLeaderEpochResponse {
    let mut topics = Vec::new();
    for topic in request.topics {
        let mut partitions = Vec::new();
        for requested in &topic.partitions {
            let unknown = EpochEndOffset {
                partition: requested.partition,
                ..Default::default()
            };
            partitions.push(match epoch_end(caller, &topic.topic, requested).await {
                Ok(Some((epoch, end))) => EpochEndOffset {
                    leader_epoch: epoch.0 as i32,
                    end_offset: end.to_i64(),
                    ..unknown
                },
                Ok(None) => unknown,
                Err(error) => EpochEndOffset {
                    error_code: to_failure_or_unknown_topic(caller, &error).0,
                    ..unknown
                },
            });
        }
        topics.push(OffsetForLeaderTopicResult {
            partitions,
            topic: topic.topic,
        });
    }
    OffsetForLeaderEpochResponse {
        topics,
        ..Default::default()
    }
}
