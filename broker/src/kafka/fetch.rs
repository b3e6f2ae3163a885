//! `Fetch`. Sessions are never begun: each answer says all that was asked for.

use std::time::Duration;

use bytes::Bytes;
use headwater_kafka::messages::fetch::{FetchPartition, FetchableTopicResponse, PartitionData};
use headwater_kafka::messages::{FetchRequest, FetchResponse};
use headwater_kafka::{ErrorCode, Response};
use headwater_record::LeaderEpoch;

use super::answer::Answer;
use super::error::told;
use super::{Caller, names};
use crate::auth::Action;
use crate::error::BrokerError;
use crate::facade::{self, FetchEntry, FetchedPartition, Payload, Route};
use crate::limits::REQUEST_PARTITIONS_MAX;
use crate::partition::read::Position;

/// Reads batches, and waits for some if there are too few.
pub(super) async fn fetch(caller: &Caller, request: FetchRequest) -> Answer {
    let refused = |code: ErrorCode| {
        Response::Fetch(FetchResponse {
            error_code: code.into(),
            ..Default::default()
        })
        .into()
    };
    if request.session_id != 0 {
        return refused(ErrorCode::FetchSessionIdNotFound);
    }
    let partitions = request.topics.iter().map(|topic| topic.partitions.len());
    if partitions.sum::<usize>() > REQUEST_PARTITIONS_MAX {
        return refused(ErrorCode::InvalidRequest);
    }
    let image = caller.broker.image();
    let mut entries = Vec::new();
    for topic in &request.topics {
        let find = || names::topic(caller, &image, Action::Consume, &topic.topic);
        // Looked up once, unless each partition needs an error of its own.
        let known = find().ok();
        entries.extend(topic.partitions.iter().map(|asked| {
            let topic = known.map_or_else(find, Ok)?;
            let (broker, principal) = (&caller.broker, &caller.principal);
            let partition = broker.way_of(principal, topic, asked.partition)?;
            Ok(entry(caller, partition, asked))
        }));
    }
    let asked = facade::FetchRequest {
        entries,
        bytes_min: usize::try_from(request.min_bytes).unwrap_or_default(),
        bytes_max: usize::try_from(request.max_bytes).unwrap_or_default(),
        wait: Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or_default()),
        records: false,
        reader: caller.cutoff.clone(),
    };
    let (fetched, memory) = caller.broker.fetch(asked).await;
    let mut fetched = fetched.into_iter();
    let mut answer = |partition: FetchPartition| {
        let fetched = fetched.next().expect("each partition has an answer");
        data(caller, partition.partition, fetched)
    };
    let topics = request
        .topics
        .into_iter()
        .map(|topic| FetchableTopicResponse {
            topic: topic.topic,
            partitions: topic.partitions.into_iter().map(&mut answer).collect(),
        });
    let response = Response::Fetch(FetchResponse {
        responses: topics.collect(),
        ..Default::default()
    });
    Answer { response, memory }
}

fn entry(caller: &Caller, partition: Route, asked: &FetchPartition) -> FetchEntry {
    FetchEntry {
        partition,
        position: Position::Offset(asked.fetch_offset),
        leader_epoch: caller.leader_epoch(asked.current_leader_epoch),
        bytes_max: usize::try_from(asked.partition_max_bytes).unwrap_or_default(),
    }
}

/// A client that knows no epoch says -1.
pub(super) fn epoch(asked: i32) -> Option<LeaderEpoch> {
    u32::try_from(asked).ok().map(LeaderEpoch)
}

fn data(caller: &Caller, partition_index: i32, fetched: FetchedPartition) -> PartitionData {
    let (error_code, records) = match fetched.result {
        Ok(Payload::Batches(batches)) => (0, batches),
        Ok(Payload::Records(_)) => unreachable!("batches were asked for"),
        Err(error) => (for_reader(caller, &error), Bytes::new()),
    };
    if !records.is_empty() {
        caller.fetched.notify_one();
    }
    let bounds = fetched.bounds;
    let high_watermark = bounds.map_or(-1, |bounds| bounds.high_watermark.to_i64());
    PartitionData {
        partition_index,
        error_code,
        high_watermark,
        // There are no transactions.
        last_stable_offset: high_watermark,
        log_start_offset: bounds.map_or(-1, |bounds| bounds.log_start.to_i64()),
        aborted_transactions: None,
        preferred_read_replica: -1,
        records: Some(records),
        ..Default::default()
    }
}

/// Kafka's own consumer fails for good when it sees any other code than these.
fn for_reader(caller: &Caller, error: &BrokerError) -> i16 {
    use ErrorCode as Code;
    let known = [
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
    let (code, _) = told(caller, error);
    match known.into_iter().any(|known| i16::from(known) == code) {
        true => code,
        false => Code::UnknownServerError.into(),
    }
}
