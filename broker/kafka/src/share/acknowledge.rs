//! `ShareAcknowledge`, and the acknowledgements in a `ShareFetch`.

use std::collections::BTreeMap;

use headwater_core::group::queue::{AcknowledgedRange, Acknowledgement};
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::share_acknowledge::{PartitionData, ShareAcknowledgeTopicResponse};
use headwater_kafka::messages::{ShareAcknowledgeRequest, ShareAcknowledgeResponse};

use super::partitions::{
    PartitionId, UNKNOWN_LEADER, by_topic, check_count, partition_failure, readable_key,
};
use super::ranges::{Batch, BatchError, RangeParser};
use super::{Consumer, ShareSession};
use crate::Caller;
use crate::error::{Failure, failure};

/// The acknowledgements of each partition. If a request repeats a partition, its last entry counts,
/// as in Kafka.
pub(super) type Acknowledgements =
    BTreeMap<PartitionId, Result<Vec<AcknowledgedRange>, BatchError>>;

pub(crate) async fn acknowledge(
    caller: &Caller,
    request: ShareAcknowledgeRequest,
) -> ShareAcknowledgeResponse {
    let result = try_acknowledge(caller, request).await;
    result.unwrap_or_else(|(error_code, error_message)| ShareAcknowledgeResponse {
        error_code,
        error_message,
        ..Default::default()
    })
}

async fn try_acknowledge(
    caller: &Caller,
    request: ShareAcknowledgeRequest,
) -> Result<ShareAcknowledgeResponse, Failure> {
    // Report an invalid group id as a missing session. Kafka does the same, because it only looks
    // up the session.
    if let Some(id) = &request.group_id
        && caller.non_empty_group(id).is_err()
    {
        return Err(ShareSession::not_found());
    }
    let consumer = Consumer::parse(
        caller,
        request.group_id.as_deref(),
        request.member_id.as_deref(),
    )?;
    check_count(request.topics.iter().map(|it| it.partitions.len()).sum())?;
    let mut slot = caller.share_session.lock().await;
    ShareSession::resume(&mut slot, &consumer, request.share_session_epoch)?;
    let results = apply(caller, &consumer, acknowledgements(&request)).await;
    ShareSession::close_if_final(&mut slot, request.share_session_epoch).await;
    let partitions =
        results
            .into_iter()
            .map(|((topic, partition_index), (error_code, error_message))| {
                let mut data = PartitionData {
                    partition_index,
                    error_code,
                    error_message,
                    ..Default::default()
                };
                // For an acknowledgement, this code means that the queue's coordinator has failed
                // over. Give no leader hint, because any broker accepts acknowledgements.
                if error_code == i16::from(ErrorCode::NotLeaderOrFollower) {
                    (
                        data.current_leader.leader_id,
                        data.current_leader.leader_epoch,
                    ) = UNKNOWN_LEADER;
                }
                (topic, data)
            });
    let topics = by_topic(partitions).map(|(topic_id, partitions)| ShareAcknowledgeTopicResponse {
        topic_id,
        partitions,
    });
    let settings = caller.broker.queue_settings(&consumer.group);
    Ok(ShareAcknowledgeResponse {
        acquisition_lock_timeout_ms: settings.lock_duration_ms.cast_signed(),
        responses: topics.collect(),
        ..Default::default()
    })
}

fn acknowledgements(request: &ShareAcknowledgeRequest) -> Acknowledgements {
    let mut parser = RangeParser::new(request.is_renew_ack);
    let mut parsed = Acknowledgements::new();
    for topic in &request.topics {
        for partition in &topic.partitions {
            let batches = partition.acknowledgement_batches.iter();
            let batches = batches.map(|it| Batch {
                first_offset: it.first_offset,
                last_offset: it.last_offset,
                types: &it.acknowledge_types,
            });
            parsed.insert(
                (topic.topic_id, partition.partition_index),
                parser.parse(batches),
            );
        }
    }
    parsed
}

/// Returns the error code and message of each partition, once the changes are committed.
pub(super) async fn apply(
    caller: &Caller,
    consumer: &Consumer,
    requested: Acknowledgements,
) -> Vec<(PartitionId, Failure)> {
    let broker = &caller.broker;
    let image = caller.broker.image();
    let mut results = Vec::new();
    let mut empty = Vec::new();
    let mut sent = Vec::new();
    let mut entries = Vec::new();
    for (id, ranges) in requested {
        match (readable_key(caller, &image, id), ranges) {
            (Err(failure), _) => results.push((id, failure)),
            (_, Err(error)) => {
                results.push((id, failure(ErrorCode::InvalidRequest, error.to_string())))
            }
            (_, Ok(ranges)) if ranges.is_empty() => empty.push((id, (0, None))),
            (Ok(partition), Ok(ranges)) => {
                sent.push(id);
                let owner = consumer.member.clone();
                entries.push(Acknowledgement {
                    partition,
                    owner,
                    ranges,
                });
            }
        }
    }
    drop(image);
    // If the request has no acknowledgement to apply, the response omits the partitions that came
    // without acknowledgements. Kafka does the same.
    if entries.is_empty() {
        return results;
    }
    let codes = match broker
        .acknowledge_queue(&caller.principal, &consumer.group, entries)
        .await
    {
        Ok(applied) => {
            let errors = applied.into_iter().map(Result::err);
            errors
                .map(|it| it.map_or((0, None), |error| partition_failure(caller, &error)))
                .collect()
        }
        Err(error) => vec![partition_failure(caller, &error); sent.len()],
    };
    results.extend(sent.into_iter().zip(codes).chain(empty));
    results
}
