//! `ListOffsets` and `OffsetForLeaderEpoch`: resolves a timestamp or an epoch to an offset.

use std::collections::BTreeSet;

use futures::future::join_all;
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
use headwater_record::Offset;

use super::error::told_or_unknown;
use super::fetch::epoch;
use super::{Caller, names, repeated};
use crate::auth::Action;
use crate::error::BrokerError;
use crate::facade::Route;
use crate::limits::KAFKA_LOOKUPS_AT_ONCE;
use crate::partition::read::Position;

/// Special values of the timestamp field.
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const LARGEST_TIME: i64 = -3;
const EARLIEST_LOCAL: i64 = -4;
const LAST_TIERED: i64 = -5;

/// Resolves timestamps and log bounds to offsets.
pub(super) async fn list(
    caller: &Caller,
    version: i16,
    request: ListOffsetsRequest,
) -> ListOffsetsResponse {
    let image = caller.broker.image();
    let repeated = repeated(request.topics.iter().flat_map(|topic| {
        let partitions = topic.partitions.iter();
        partitions.map(|partition| (topic.name.clone(), partition.partition_index))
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
        let answer = async |asked: &ListOffsetsPartition| {
            let key = (topic.name.clone(), asked.partition_index);
            let found = match asked.timestamp {
                _ if repeated.contains(&key) => Err(ErrorCode::InvalidRequest.into()),
                timestamp if !is_in_version(timestamp, version) => {
                    Err(ErrorCode::UnsupportedVersion.into())
                }
                _ => {
                    let found = find(caller, &image, &topic.name, asked).await;
                    found.map_err(|error| told_or_unknown(caller, &error).0)
                }
            };
            found.unwrap_or_else(|error_code| ListOffsetsPartitionResponse {
                partition_index: asked.partition_index,
                error_code,
                ..Default::default()
            })
        };
        let mut partitions = Vec::new();
        for some in topic.partitions.chunks(KAFKA_LOOKUPS_AT_ONCE) {
            partitions.extend(join_all(some.iter().map(&answer)).await);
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
        LARGEST_TIME => version >= 7,
        EARLIEST_LOCAL => version >= 8,
        LAST_TIERED => version >= 9,
        _ => false,
    }
}

async fn find(
    caller: &Caller,
    image: &Image,
    topic: &str,
    asked: &ListOffsetsPartition,
) -> Result<ListOffsetsPartitionResponse, BrokerError> {
    let topic = names::topic(caller, image, Action::Describe, topic)?;
    let broker = &caller.broker;
    let partition = broker.way_of(&caller.principal, topic, asked.partition_index)?;
    if let Route::Here(partition) = &partition {
        partition.handle.shown.opened().await;
        partition.check_epoch(caller.leader_epoch(asked.current_leader_epoch))?;
    }
    let place = match asked.timestamp {
        LATEST => Position::Latest,
        _ => Position::Earliest,
    };
    let bound = broker.resolve_at(&partition, place).await?;
    let found = match (asked.timestamp, &partition) {
        (EARLIEST_LOCAL, Route::Here(partition)) => {
            Some((partition.published()?.view.local_start(), None))
        }
        (LATEST | EARLIEST | EARLIEST_LOCAL, _) => Some((bound.offset, None)),
        (LAST_TIERED, _) => {
            let tier = image
                .partition(partition.key())
                .and_then(|partition| partition.tier);
            let last = tier.and_then(|head| head.end.get().checked_sub(1));
            last.map(|last| (Offset::new(last), None))
        }
        (LARGEST_TIME, _) => largest_time(caller, &partition).await?,
        (time_ms, _) => at_time(caller, &partition, time_ms).await?,
    };
    let at = ListOffsetsPartitionResponse {
        partition_index: asked.partition_index,
        ..Default::default()
    };
    let Some((offset, timestamp_ms)) = found else {
        return Ok(at);
    };
    Ok(ListOffsetsPartitionResponse {
        timestamp: timestamp_ms.unwrap_or(-1),
        offset: offset.to_i64(),
        leader_epoch: bound.bounds.leader_epoch.0 as i32,
        ..at
    })
}

/// An offset, with its record's timestamp if the lookup was by timestamp.
type Found = Option<(Offset, Option<i64>)>;

/// Finds the first record with a timestamp of at least `time_ms`.
async fn at_time(caller: &Caller, partition: &Route, time_ms: i64) -> Result<Found, BrokerError> {
    let position = Position::Timestamp(time_ms);
    let resolved = caller.broker.resolve_at(partition, position).await?;
    Ok(resolved
        .timestamp_ms
        .map(|time_ms| (resolved.offset, Some(time_ms))))
}

/// Finds the first record with the largest timestamp, by binary search over timestamps.
async fn largest_time(caller: &Caller, partition: &Route) -> Result<Found, BrokerError> {
    let mut largest = at_time(caller, partition, 0).await?;
    let mut beyond = i64::MAX;
    while let Some((_, Some(known))) = largest
        && beyond - known > 1
    {
        let middle = known + (beyond - known) / 2;
        match at_time(caller, partition, middle).await? {
            Some(found) => largest = Some(found),
            None => beyond = middle,
        }
    }
    Ok(largest)
}

/// Returns the end offsets of leader epochs, with which consumers detect log truncation.
pub(super) fn epoch_ends(
    caller: &Caller,
    request: OffsetForLeaderEpochRequest,
) -> OffsetForLeaderEpochResponse {
    let image = caller.broker.image();
    let end = |topic: &str, asked: &OffsetForLeaderPartition| -> Result<_, BrokerError> {
        let topic = names::topic(caller, &image, Action::Describe, topic)?;
        let route = caller
            .broker
            .way_of(&caller.principal, topic, asked.partition)?;
        let Route::Here(partition) = route else {
            // Only the leader knows where epochs end, and this client cannot reach it. franz-go
            // takes epochs from batches and reads nothing until it gets a response, so report that
            // nothing was truncated.
            return Ok(epoch(asked.leader_epoch).map(|epoch| (epoch, Offset::MAX)));
        };
        partition.check_epoch(caller.leader_epoch(asked.current_leader_epoch))?;
        epoch(asked.leader_epoch).map_or(Ok(None), |epoch| partition.epoch_end(epoch))
    };
    let topics = request.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|asked| {
            let unknown = EpochEndOffset {
                partition: asked.partition,
                ..Default::default()
            };
            match end(&topic.topic, asked) {
                Ok(Some((epoch, end))) => EpochEndOffset {
                    leader_epoch: epoch.0 as i32,
                    end_offset: end.to_i64(),
                    ..unknown
                },
                Ok(None) => unknown,
                Err(error) => EpochEndOffset {
                    error_code: told_or_unknown(caller, &error).0,
                    ..unknown
                },
            }
        });
        OffsetForLeaderTopicResult {
            partitions: partitions.collect(),
            topic: topic.topic,
        }
    });
    OffsetForLeaderEpochResponse {
        topics: topics.collect(),
        ..Default::default()
    }
}
