//! A fetch whose response covers all requested partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use headwater_broker_service::facade::{self, FetchEntry, FetchedPartition, Payload, ReadFormat};
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::memory::ResponseMemory;
use headwater_broker_service::storage::partition::read::{Isolation, Position};
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::Topic;
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::fetch::{
    FetchPartition, FetchTopic, FetchableTopicResponse, LeaderIdAndEpoch, PartitionData,
};
use headwater_kafka::messages::{FetchRequest, FetchResponse};
use headwater_record::LeaderEpoch;
use tokio::time::Instant;

use super::super::leader_hints::LeaderHints;
use super::super::redirect::take_redirects;
use super::super::topic_ref::TopicRef;
use super::super::{Caller, error};
use super::fillers::{EMPTY_BATCH_ALONE_SINCE, ReadStart};

const READ_COMMITTED: i8 = 1;
pub(super) const TOPIC_IDS_SINCE: i16 = 13;
const LEADER_HINTS_SINCE: i16 = 16;

/// A fetch may spend this long on skipping fillers (batches that cover offsets without records),
/// even if the client asked for a shorter wait.
const SKIP_TIME_MIN: Duration = Duration::from_millis(500);

/// The results of a request's partitions, in request order.
struct Results {
    fetched: Vec<FetchedPartition>,
    /// The position that the client requested in each partition, or `None` if the partition was not
    /// read.
    starts: Vec<Option<ReadStart>>,
    /// The preferred read replicas, by index in `fetched`.
    followers: BTreeMap<usize, BrokerId>,
}

pub(super) async fn fetch(
    caller: &Caller,
    version: i16,
    request: FetchRequest,
) -> (FetchResponse, ResponseMemory) {
    let wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or_default());
    let start = Instant::now();
    let (results, memory) = loop {
        let remaining = wait.saturating_sub(start.elapsed());
        let (mut results, memory) = read(caller, version, &request, remaining).await;
        let mut runs = caller.filler_runs.lock();
        let must_read_again = runs.translate(&results.starts, &mut results.fetched);
        let is_late = start.elapsed() >= wait.max(SKIP_TIME_MIN);
        if !must_read_again || is_late || !results.followers.is_empty() {
            if version >= EMPTY_BATCH_ALONE_SINCE {
                runs.add_empty_batches(&results.starts, &mut results.fetched);
            }
            runs.shrink(&results.starts);
            break (results, memory);
        }
    };
    (response(caller, version, request, results), memory)
}

pub(super) fn partition_count(request: &FetchRequest) -> usize {
    request.topics.iter().map(|it| it.partitions.len()).sum()
}

fn topic_ref(version: i16, topic: &FetchTopic) -> TopicRef {
    TopicRef::new(version >= TOPIC_IDS_SINCE, &topic.topic, topic.topic_id)
}

fn response(
    caller: &Caller,
    version: i16,
    request: FetchRequest,
    Results {
        fetched, followers, ..
    }: Results,
) -> FetchResponse {
    let (image, mut leaders) = (caller.broker.image(), LeaderHints::default());
    let mut fetched = fetched.into_iter().enumerate();
    let mut responses = Vec::with_capacity(request.topics.len());
    for topic in request.topics {
        let requested = topic_ref(version, &topic);
        let hinted = image.topic_by_id(TopicId(topic.topic_id));
        let hinted = hinted.filter(|_| version >= LEADER_HINTS_SINCE);
        let partitions = topic.partitions.iter().zip(&mut fetched);
        let partitions = partitions.map(|(partition, (position, fetched))| {
            let index = partition.partition;
            let mut data = partition_data(
                caller,
                (&requested, index),
                request.isolation_level,
                fetched,
            );
            if let Some(follower) = followers.get(&position) {
                data.preferred_read_replica = follower.0 as i32;
            }
            if let Some(topic) = hinted
                && let Some((leader_id, leader_epoch)) =
                    leaders.add(caller, &image, (topic, index), data.error_code)
            {
                data.current_leader = LeaderIdAndEpoch {
                    leader_id,
                    leader_epoch,
                };
            }
            data
        });
        responses.push(FetchableTopicResponse {
            partitions: partitions.collect(),
            topic: topic.topic,
            topic_id: topic.topic_id,
        });
    }
    FetchResponse {
        responses,
        node_endpoints: leaders.into_fetch_endpoints(),
        ..Default::default()
    }
}

async fn read(
    caller: &Caller,
    version: i16,
    request: &FetchRequest,
    wait: Duration,
) -> (Results, ResponseMemory) {
    let image = caller.broker.image();
    let mut entries = Vec::new();
    for topic in &request.topics {
        let find = || topic_ref(version, topic).find(caller, &image, Action::Read);
        // Look the topic up once for all its partitions. A failed lookup is repeated for each
        // partition, because each needs its own error value.
        let cached = find().ok();
        entries.extend(topic.partitions.iter().map(|requested| {
            fetch_entry(caller, request, cached.map_or_else(find, Ok)?, requested)
        }));
    }
    let redirects = take_redirects(caller, &image, &request.rack_id, &mut entries);
    let mut starts = caller.filler_runs.lock().skip(&mut entries);
    let (mut readable, mut excluded) = (Vec::with_capacity(entries.len()), Vec::new());
    for (index, entry) in entries.into_iter().enumerate() {
        match entry {
            Err(error) if is_excluded(&error) => excluded.push((index, error)),
            entry => readable.push(entry),
        }
    }
    let may_wait = redirects.is_empty() && !readable.is_empty();
    let requested = facade::FetchRequest {
        entries: readable,
        bytes_min: usize::try_from(request.min_bytes).unwrap_or_default(),
        bytes_max: usize::try_from(request.max_bytes).unwrap_or_default(),
        wait: if may_wait { wait } else { Duration::ZERO },
        format: ReadFormat::Stored,
        reader: caller.close_handle.clone(),
        upcoming: Vec::new(),
    };
    let principal = caller.principal.clone().with_rack(&request.rack_id);
    let (read, memory) = caller.broker.fetch_for(&principal, requested).await;
    let (mut read, mut fetched) = (read.into_iter(), Vec::new());
    for (index, error) in excluded {
        fetched.extend(read.by_ref().take(index - fetched.len()));
        fetched.push(FetchedPartition::failed(error));
    }
    fetched.extend(read);
    let mut followers = BTreeMap::new();
    for redirect in redirects {
        followers.insert(redirect.index, redirect.follower);
        fetched.insert(redirect.index, redirect.fetched);
        starts.insert(redirect.index, None);
    }
    (
        Results {
            fetched,
            starts,
            followers,
        },
        memory,
    )
}

/// As in Kafka, an unknown or denied partition does not end the wait for the others. Its consumer
/// would otherwise fetch in a busy loop.
pub(super) fn is_excluded(error: &BrokerError) -> bool {
    matches!(
        error::code(error),
        ErrorCode::UnknownTopicOrPartition | ErrorCode::TopicAuthorizationFailed
    )
}

pub(super) fn keep_last_of_each_partition(topics: &mut Vec<FetchTopic>) {
    let mut seen = BTreeSet::new();
    for topic in topics.iter_mut().rev() {
        let partitions = &mut topic.partitions;
        partitions.reverse();
        partitions.retain(|it| seen.insert((topic.topic.clone(), topic.topic_id, it.partition)));
        partitions.reverse();
    }
    topics.retain(|topic| !topic.partitions.is_empty());
}

/// Rejects a whole request. Each partition repeats the error, because responses before version 7
/// have no top-level error field.
pub(super) fn error_response(request: FetchRequest, code: ErrorCode) -> FetchResponse {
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
            topic_id: topic.topic_id,
            partitions: topic.partitions.into_iter().map(partition).collect(),
        });
    FetchResponse {
        error_code: code.into(),
        responses: topics.collect(),
        ..Default::default()
    }
}

pub(super) fn fetch_entry(
    caller: &Caller,
    request: &FetchRequest,
    topic: &Topic,
    requested: &FetchPartition,
) -> Result<FetchEntry, BrokerError> {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let route = broker.read_route_for(principal, topic, requested.partition, &request.rack_id)?;
    Ok(FetchEntry {
        partition: route.with_isolation(isolation(request.isolation_level)),
        position: Position::Offset(requested.fetch_offset),
        leader_epoch: caller.leader_epoch(requested.current_leader_epoch),
        bytes_max: usize::try_from(requested.partition_max_bytes).unwrap_or_default(),
    })
}

pub(in super::super) fn isolation(level: i8) -> Isolation {
    match level {
        READ_COMMITTED => Isolation::Committed,
        _ => Isolation::Uncommitted,
    }
}

/// Parses a leader epoch. A client that knows none sends -1.
pub(in super::super) fn parse_epoch(requested: i32) -> Option<LeaderEpoch> {
    u32::try_from(requested).ok().map(LeaderEpoch)
}

fn partition_data(
    caller: &Caller,
    (topic, partition_index): (&TopicRef, i32),
    isolation_level: i8,
    fetched: FetchedPartition,
) -> PartitionData {
    let (error_code, records) = match fetched.result {
        Ok(Payload::Batches(batches)) => (0, batches),
        Ok(Payload::Records(_)) => unreachable!("batches were requested"),
        Err(error) => (fetch_error_code(caller, topic, &error), Bytes::new()),
    };
    if !records.is_empty() {
        caller.records_fetched.notify_one();
    }
    let bounds = fetched.bounds;
    let unknown_topic = [
        ErrorCode::UnknownTopicOrPartition,
        ErrorCode::UnknownTopicId,
    ];
    let lists_aborted = unknown_topic.map(i16::from).contains(&error_code)
        || (error_code == 0 && isolation_level == READ_COMMITTED);
    let high_watermark = bounds.map_or(-1, |bounds| bounds.high_watermark.to_i64());
    PartitionData {
        partition_index,
        error_code,
        high_watermark,
        last_stable_offset: bounds.map_or(-1, |bounds| bounds.last_stable_offset.to_i64()),
        log_start_offset: bounds.map_or(-1, |bounds| bounds.log_start.to_i64()),
        // Aborted batches are never sent to a `read_committed` consumer, so its list of aborted
        // transactions is always empty.
        aborted_transactions: lists_aborted.then(Vec::new),
        preferred_read_replica: -1,
        records: Some(records),
        ..Default::default()
    }
}

/// Returns the error code for a partition in a fetch response. Codes that Kafka's Java consumer
/// does not expect make it fail permanently, so they are replaced with `UNKNOWN_SERVER_ERROR`.
fn fetch_error_code(caller: &Caller, topic: &TopicRef, error: &BrokerError) -> i16 {
    use ErrorCode as Code;
    let supported = [
        Code::OffsetOutOfRange,
        Code::CorruptMessage,
        Code::UnknownTopicOrPartition,
        Code::UnknownTopicId,
        Code::NotLeaderOrFollower,
        Code::TopicAuthorizationFailed,
        Code::KafkaStorageError,
        Code::FencedLeaderEpoch,
        Code::UnknownLeaderEpoch,
        Code::OffsetNotAvailable,
    ];
    let (code, _) = topic.failure(caller, error);
    if supported
        .into_iter()
        .any(|supported| i16::from(supported) == code)
    {
        code
    } else {
        Code::UnknownServerError.into()
    }
}
