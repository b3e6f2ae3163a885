//! Incremental fetches (KIP-227).

use std::time::{Duration, Instant};

use headwater_broker::config::Settings;
use headwater_proto::v1;
use headwater_wait::{Wait, observe};
use kafka_protocol::messages::FetchResponse;
use kafka_protocol::messages::fetch_request::ForgottenTopic;

use super::*;
use crate::{cluster, proxy};

const PARTITIONS: i32 = 20;
const VERSION: i16 = 12;
const SESSION_NOT_FOUND: i16 = 70;
const INVALID_SESSION_EPOCH: i16 = 71;
const SESSION_TOPIC_ID_ERROR: i16 = 106;

struct Session {
    kafka: Client,
    id: i32,
    epoch: i32,
}

/// Builds a request for partitions of `t` at offsets. It does not wait.
fn request(positions: impl IntoIterator<Item = (i32, i64)>) -> FetchRequest {
    let partitions = positions.into_iter().map(|(partition, offset)| {
        FetchPartition::default()
            .with_partition(partition)
            .with_fetch_offset(offset)
            .with_partition_max_bytes(1 << 20)
    });
    let topic = FetchTopic::default().with_topic(topic_name("t"));
    let topics = vec![topic.with_partitions(partitions.collect())];
    FetchRequest::default()
        .with_min_bytes(1)
        .with_topics(topics)
}

fn from_start(partitions: i32) -> FetchRequest {
    request((0..partitions).map(|partition| (partition, 0)))
}

fn forget(partitions: Vec<i32>) -> FetchRequest {
    let topic = ForgottenTopic::default().with_topic(topic_name("t"));
    request([]).with_forgotten_topics_data(vec![topic.with_partitions(partitions)])
}

/// Returns each partition's index, error code, and whether it has records.
fn summary(response: &FetchResponse) -> Vec<(i32, i16, bool)> {
    assert_eq!(response.error_code, 0);
    let partitions = response.responses.iter().flat_map(|it| &it.partitions);
    let has_records = |records: &Option<Bytes>| !records.as_ref().unwrap().is_empty();
    partitions
        .map(|it| (it.partition_index, it.error_code, has_records(&it.records)))
        .collect()
}

impl Session {
    async fn open(harness: &Harness, partitions: i32) -> Session {
        let mut kafka = Client::connect(harness).await;
        let request = from_start(partitions)
            .with_session_epoch(0)
            .with_max_bytes(1);
        let response = kafka.call(VERSION, &request).await;
        assert_eq!(summary(&response).len(), partitions as usize);
        Session {
            kafka,
            id: response.session_id,
            epoch: 0,
        }
    }

    async fn call(&mut self, request: FetchRequest) -> FetchResponse {
        self.epoch += 1;
        let request = request
            .with_session_id(self.id)
            .with_session_epoch(self.epoch);
        self.kafka.call(VERSION, &request).await
    }

    async fn fetch(&mut self, request: FetchRequest) -> Vec<(i32, i16, bool)> {
        summary(&self.call(request).await)
    }
}

/// Writes one record to each partition, and returns a session that has read them.
async fn caught_up(harness: &mut Harness) -> Session {
    for partition in 0..PARTITIONS {
        harness.produce("t", partition, &["a"]).await;
    }
    let mut session = Session::open(harness, PARTITIONS).await;
    session
        .fetch(request((0..PARTITIONS).map(|partition| (partition, 1))))
        .await;
    session
}

async fn start_session() -> (Harness, Session) {
    let (mut harness, _) = start(&[]).await;
    harness.create("t", PARTITIONS).await;
    let session = caught_up(&mut harness).await;
    (harness, session)
}

async fn assert_only_changes_are_sent(harness: &mut Harness, session: &mut Session) {
    for partition in 0..PARTITIONS {
        let waiting = request([])
            .with_max_wait_ms(30_000)
            .with_min_bytes(1 + partition % 2);
        let (fetched, _) = tokio::join!(
            session.fetch(waiting),
            harness.produce("t", partition, &["b"])
        );
        assert_eq!(fetched, [(partition, 0, true)]);
        assert_eq!(
            session.fetch(request([])).await,
            fetched,
            "the position has not moved"
        );
        assert_eq!(session.fetch(request([(partition, 2)])).await, []);
    }
    assert_eq!(session.fetch(request([(3, 0)])).await, [(3, 0, true)]);
    assert_eq!(session.fetch(forget(vec![3])).await, []);
    assert_eq!(session.fetch(request([(3, 2)])).await, [(3, 0, false)]);
}

#[tokio::test]
async fn only_changed_partitions_are_sent() {
    let (mut harness, mut session) = start_session().await;
    assert_only_changes_are_sent(&mut harness, &mut session).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_session_covers_the_partitions_of_other_brokers_behind_one_address() {
    let mut brokers = proxy::three_brokers().await;
    brokers[0].create_replicated("t", PARTITIONS, 1).await;
    for broker in &brokers {
        cluster::wait_for_partitions(broker, "t", |it| it.leader.is_some()).await;
    }
    let mut session = caught_up(&mut brokers[0]).await;
    assert_only_changes_are_sent(&mut brokers[0], &mut session).await;
}

#[tokio::test]
async fn full_responses_serve_the_partitions_in_turn() {
    let (_harness, mut session) = start_session().await;
    let mut served = session
        .fetch(from_start(PARTITIONS).with_max_bytes(1))
        .await;
    for _ in 1..PARTITIONS {
        served.extend(session.fetch(request([]).with_max_bytes(1)).await);
    }
    served.sort_unstable();
    assert_eq!(
        served,
        Vec::from_iter((0..PARTITIONS).map(|it| (it, 0, true)))
    );
}

#[tokio::test]
async fn errors_repeat_and_reach_idle_partitions() {
    let (mut harness, mut session) = start_session().await;
    for request in [request([(5, 9)]), request([])] {
        assert_eq!(
            session.fetch(request).await,
            [(5, OFFSET_OUT_OF_RANGE, false)]
        );
    }
    assert_eq!(session.fetch(request([(5, 1)])).await, [(5, 0, false)]);
    harness
        .topics
        .delete_topic(message!(DeleteTopicRequest { name: "t" }))
        .await
        .unwrap();
    let all_fail = async || {
        let fetched = session.fetch(request([])).await;
        let failed = fetched.iter().filter(|it| it.1 == UNKNOWN_TOPIC).count();
        observe(failed, |failed| *failed == PARTITIONS as usize)
    };
    Wait::seconds(60)
        .until("all partitions fail", all_fail)
        .await;
}

#[tokio::test]
async fn a_fetch_waits_only_if_it_has_a_known_partition() {
    let (harness, mut session) = start_session().await;
    let mut kafka = Client::connect(&harness).await;
    let unknown = (99, UNKNOWN_TOPIC, false);
    let mixed = request([(0, 1), (99, 0), (1, 1)]).with_max_wait_ms(200);
    let start = Instant::now();
    assert_eq!(
        summary(&kafka.call(VERSION, &mixed).await),
        [(0, 0, false), unknown, (1, 0, false)]
    );
    assert_eq!(session.fetch(mixed).await, [unknown]);
    assert!(start.elapsed() >= Duration::from_millis(400));

    // Java's consumer closes its session with an empty fetch.
    let (start, empty) = (Instant::now(), request([]).with_max_wait_ms(30_000));
    assert_eq!(summary(&kafka.call(VERSION, &empty).await), []);
    let only_unknown = forget((0..PARTITIONS).collect()).with_max_wait_ms(30_000);
    assert_eq!(session.fetch(only_unknown).await, [unknown]);
    assert!(start.elapsed() < Duration::from_secs(30));
}

#[tokio::test]
async fn a_request_must_match_its_session() {
    let (harness, mut session) = start_session().await;
    let next = request([])
        .with_session_id(session.id)
        .with_session_epoch(2);
    let stale = next.clone().with_session_epoch(1);
    let with_topic_ids = next.clone().with_topics(Vec::new());
    let mut other = Client::connect(&harness).await;
    assert_eq!(
        other.call(VERSION, &next).await.error_code,
        SESSION_NOT_FOUND
    );
    let kafka = &mut session.kafka;
    assert_eq!(
        kafka.call(VERSION, &stale).await.error_code,
        INVALID_SESSION_EPOCH
    );
    assert_eq!(
        kafka.call(13, &with_topic_ids).await.error_code,
        SESSION_TOPIC_ID_ERROR
    );
    assert_eq!(kafka.call(VERSION, &next).await.session_id, session.id);
    assert_eq!(
        kafka
            .call(VERSION, &next.with_session_epoch(-1))
            .await
            .session_id,
        0
    );
    assert_eq!(
        kafka.call(VERSION, &stale).await.error_code,
        SESSION_NOT_FOUND
    );
}

#[tokio::test]
async fn sessions_are_declined_if_small_or_without_memory() {
    let limit = |settings: &mut Settings| settings.memory.fetch_bytes = 4 << 20;
    let harness =
        Harness::start_with_overrides(tempfile::tempdir().unwrap(), &[LISTEN], limit).await;
    assert_eq!(Session::open(&harness, 15).await.id, 0);
    let mut first = Session::open(&harness, 1_500).await;
    assert_ne!(first.id, 0);
    assert_eq!(Session::open(&harness, 1_500).await.id, 0);
    assert_eq!(
        first.call(from_start(3_000)).await.error_code,
        SESSION_NOT_FOUND
    );
    let mut second = Session::open(&harness, 1_500).await;
    assert_ne!(second.id, 0);
    let emptied = second.call(forget((0..1_500).collect())).await;
    assert_eq!((emptied.error_code, emptied.session_id), (0, 0));
    assert_ne!(Session::open(&harness, 1_500).await.id, 0);
}
