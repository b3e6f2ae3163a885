//! The partitions in `ShareFetch` and `ShareAcknowledge`, and their errors.

use std::collections::BTreeMap;

use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::REQUEST_PARTITIONS_MAX;
use headwater_core::metadata::Image;
use headwater_kafka::ErrorCode;
use headwater_log::PartitionKey;
use uuid::Uuid;

use crate::Caller;
use crate::commits::partition_key;
use crate::error::{Failure, code, failure, to_failure};
use crate::topic_ref::TopicRef;

/// A topic id and a partition index, as a client has sent them. The partition need not exist.
pub(super) type PartitionId = (Uuid, i32);

/// The leader id and epoch to send when there is no leader hint. The fields default to 0, which
/// clients would take for a real id and epoch.
pub(super) const UNKNOWN_LEADER: (i32, i32) = (-1, -1);

pub(super) fn id_of(key: PartitionKey) -> PartitionId {
    (key.topic, key.index.cast_signed())
}

pub(super) fn check_count(count: usize) -> Result<(), Failure> {
    if count <= REQUEST_PARTITIONS_MAX {
        return Ok(());
    }
    let message = format!("topics has {count} partitions; name at most {REQUEST_PARTITIONS_MAX}");
    Err(failure(ErrorCode::InvalidRequest, message))
}

pub(super) fn readable_key(
    caller: &Caller,
    image: &Image,
    (topic, index): PartitionId,
) -> Result<PartitionKey, Failure> {
    let topic = TopicRef::Id(topic);
    partition_key(caller, image, Action::Read, &topic, index)
        .map_err(|error| topic.failure(caller, &error))
}

/// Maps an error to a code for one partition. Java's consumer fails permanently on a code that it
/// does not expect there, such as one about the coordinator.
pub(super) fn partition_failure(caller: &Caller, error: &BrokerError) -> Failure {
    use ErrorCode as Code;
    let code = match code(error) {
        Code::NotCoordinator
        | Code::NotEnoughReplicas
        | Code::NotEnoughReplicasAfterAppend
        | Code::RequestTimedOut
        | Code::FencedLeaderEpoch
        | Code::UnknownLeaderEpoch => Code::NotLeaderOrFollower,
        Code::GroupIdNotFound => Code::UnknownTopicOrPartition,
        code @ (Code::NotLeaderOrFollower
        | Code::UnknownTopicOrPartition
        | Code::TopicAuthorizationFailed
        | Code::CorruptMessage
        | Code::KafkaStorageError
        | Code::OffsetNotAvailable
        | Code::InvalidRecordState) => code,
        _ => Code::UnknownServerError,
    };
    (code.into(), to_failure(caller, error).1)
}

pub(super) fn by_topic<T>(
    partitions: impl Iterator<Item = (Uuid, T)>,
) -> impl Iterator<Item = (Uuid, Vec<T>)> {
    let mut topics: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (topic, partition) in partitions {
        topics.entry(topic).or_default().push(partition);
    }
    topics.into_iter()
}
