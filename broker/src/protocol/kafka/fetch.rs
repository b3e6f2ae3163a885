//! `Fetch`. Fetch sessions are never created: each response covers all requested partitions.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use headwater_kafka::messages::fetch::{
    FetchPartition, FetchTopic, FetchableTopicResponse, PartitionData,
};
use headwater_kafka::messages::{FetchRequest, FetchResponse};
use headwater_kafka::{ErrorCode, Response};
use headwater_record::LeaderEpoch;
use tokio::time::Instant;

use super::error::to_failure_or_unknown_topic;
use super::reply::HeldResponse;
use super::{Caller, fillers, names};
use crate::facade::{self, FetchEntry, FetchedPartition, Payload, ReadFormat, Route};
use crate::runtime::auth::Action;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::REQUEST_PARTITIONS_MAX;
use crate::runtime::memory::ResponseMemory;
use crate::storage::partition::read::Position;

/// The session epochs that mark a full (not incremental) fetch: 0 requests a new session, and -1
/// requests none.
const FULL_REQUEST_EPOCHS: [i32; 2] = [0, -1];
const READ_COMMITTED: i8 = 1;

/// Fetches batches, waiting for more if there are too few.
pub(super) async fn fetch(
    caller: &Caller,
    version: i16,
    mut request: FetchRequest,
) -> HeldResponse {
    if !FULL_REQUEST_EPOCHS.contains(&request.session_epoch) {
        let response = FetchResponse {
            error_code: ErrorCode::FetchSessionIdNotFound.into(),
            ..Default::default()
        };
        return Response::Fetch(response).into();
    }
    keep_last_of_each_partition(&mut request.topics);
    let partitions = request.topics.iter().map(|topic| topic.partitions.len());
    if partitions.sum::<usize>() > REQUEST_PARTITIONS_MAX {
        return Response::Fetch(error_response(request, ErrorCode::InvalidRequest)).into();
    }
    let wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or_default());
    let start = Instant::now();
    let (fetched, memory) = loop {
        let remaining = wait.saturating_sub(start.elapsed());
        let (mut fetched, memory) = read(caller, &request, remaining).await;
        if version >= fillers::FETCH_VERSION_MIN || fillers::hide(&mut request, &mut fetched) {
            break (fetched, memory);
        }
    };
    let mut fetched = fetched.into_iter();
    let mut partition_response = |partition: FetchPartition| {
        let fetched = fetched.next().expect("each partition has a result");
        partition_data(
            caller,
            partition.partition,
            request.isolation_level,
            fetched,
        )
    };
    let topics = request
        .topics
        .into_iter()
        .map(|topic| FetchableTopicResponse {
            topic: topic.topic,
            partitions: topic
                .partitions
                .into_iter()
                .map(&mut partition_response)
                .collect(),
        });
    let response = Response::Fetch(FetchResponse {
        responses: topics.collect(),
        ..Default::default()
    });
    HeldResponse { response, memory }
}

async fn read(
    caller: &Caller,
    request: &FetchRequest,
    wait: Duration,
) -> (Vec<FetchedPartition>, ResponseMemory) {
    let image = caller.broker.image();
    let mut entries = Vec::new();
    for topic in &request.topics {
        let find = || names::topic(caller, &image, Action::Read, &topic.topic);
        // Look the topic up once for all its partitions. A failed lookup is repeated for each
        // partition, because each needs its own error value.
        let cached = find().ok();
        entries.extend(topic.partitions.iter().map(|requested| {
            let topic = cached.map_or_else(find, Ok)?;
            let (broker, principal) = (&caller.broker, &caller.principal);
            let partition = broker.route_for(principal, topic, requested.partition)?;
            Ok(fetch_entry(caller, partition, requested))
        }));
    }
    let requested = facade::FetchRequest {
        entries,
        bytes_min: usize::try_from(request.min_bytes).unwrap_or_default(),
        bytes_max: usize::try_from(request.max_bytes).unwrap_or_default(),
        wait,
        format: ReadFormat::Stored,
        reader: caller.close_handle.clone(),
    };
    caller.broker.fetch_for(&caller.principal, requested).await
}

fn keep_last_of_each_partition(topics: &mut Vec<FetchTopic>) {
    let mut seen = BTreeSet::new();
    for topic in topics.iter_mut().rev() {
        let partitions = &mut topic.partitions;
        partitions.reverse();
        partitions.retain(|it| seen.insert((topic.topic.clone(), it.partition)));
        partitions.reverse();
    }
    topics.retain(|topic| !topic.partitions.is_empty());
}

/// Rejects a whole request. Each partition repeats the error, because responses before version 7
/// have no top-level error field.
fn error_response(request: FetchRequest, code: ErrorCode) -> FetchResponse {
    let partition = |partition: FetchPartition| PartitionData {
        partition_index: partition.partition,
        error_code: code.into(),
        high_watermark: -1,
        records: Some(Bytes::new()),
        ..Default::default()
    };
    let topics = request
        .topics
        .into_iter()
        .map(|topic| FetchableTopicResponse {
            topic: topic.topic,
            partitions: topic.partitions.into_iter().map(partition).collect(),
        });
    FetchResponse {
        error_code: code.into(),
        responses: topics.collect(),
        ..Default::default()
    }
}

fn fetch_entry(caller: &Caller, partition: Route, requested: &FetchPartition) -> FetchEntry {
    FetchEntry {
        partition,
        position: Position::Offset(requested.fetch_offset),
        leader_epoch: caller.leader_epoch(requested.current_leader_epoch),
        bytes_max: usize::try_from(requested.partition_max_bytes).unwrap_or_default(),
    }
}

/// Parses a leader epoch. A client that knows none sends -1.
pub(super) fn parse_epoch(requested: i32) -> Option<LeaderEpoch> {
    u32::try_from(requested).ok().map(LeaderEpoch)
}

fn partition_data(
    caller: &Caller,
    partition_index: i32,
    isolation_level: i8,
    fetched: FetchedPartition,
) -> PartitionData {
    let (error_code, records) = match fetched.result {
        Ok(Payload::Batches(batches)) => (0, batches),
        Ok(Payload::Records(_)) => unreachable!("batches were requested"),
        Err(error) => (fetch_error_code(caller, &error), Bytes::new()),
    };
    if !records.is_empty() {
        caller.records_fetched.notify_one();
    }
    let bounds = fetched.bounds;
    let lists_aborted = error_code == i16::from(ErrorCode::UnknownTopicOrPartition)
        || (error_code == 0 && isolation_level == READ_COMMITTED);
    let high_watermark = bounds.map_or(-1, |bounds| bounds.high_watermark.to_i64());
    PartitionData {
        partition_index,
        error_code,
        high_watermark,
        // There are no transactions.
        last_stable_offset: high_watermark,
        log_start_offset: bounds.map_or(-1, |bounds| bounds.log_start.to_i64()),
        aborted_transactions: lists_aborted.then(Vec::new),
        preferred_read_replica: -1,
        records: Some(records),
        ..Default::default()
    }
}

/// Returns the error code for a partition in a fetch response. Codes that Kafka's Java consumer
/// does not expect make it fail permanently, so they are replaced with `UNKNOWN_SERVER_ERROR`.
fn fetch_error_code(caller: &Caller, error: &BrokerError) -> i16 {
    use ErrorCode as Code;
    let supported = [
        Code::OffsetOutOfRange,
        Code::CorruptMessage,
        Code::UnknownTopicOrPartition,
        Code::NotLeaderOrFollower,
        Code::TopicAuthorizationFailed,
        Code::KafkaStorageError,
        Code::FencedLeaderEpoch,
        Code::UnknownLeaderEpoch,
        Code::OffsetNotAvailable,
    ];
    let (code, _) = to_failure_or_unknown_topic(caller, error);
    if supported
        .into_iter()
        .any(|supported| i16::from(supported) == code)
    {
        code
    } else {
        Code::UnknownServerError.into()
    }
}
