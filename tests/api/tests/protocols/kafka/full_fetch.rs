//! A fetch whose response cannot grow returns without waiting for `min_bytes`.

use std::time::{Duration, Instant};

use headwater_api_tests::tier::{FS, small_segments};
use headwater_proto::v1;

use super::raw::{RawBatch, record_with};
use super::*;
use crate::{earliest, proxy};

/// The broker's maximum fetch wait. No test takes this long unless its fetch waits.
const LONG_WAIT: Duration = Duration::from_secs(30);
const SHORT_WAIT: Duration = Duration::from_millis(300);
/// A per-partition limit that fits one batch of [`fill`], but not two.
const PARTITION_BYTES: i32 = 10_000;

async fn fill(kafka: &mut Client, topic: &str, batches: usize) {
    let sent = RawBatch::of(&[record_with(0, 0, &[0; 6_000], &[0])]).bytes();
    let stored = produce(kafka, topic, &vec![sent; batches]).await;
    assert!(stored.iter().all(|(code, _)| *code == 0), "{stored:?}");
}

/// Returns whether a fetch waits until its maximum wait time, and asserts that Kafka and gRPC
/// behave the same. The first topic must have records.
async fn waits(harness: &Harness, topics: &[&str], min_bytes: i32, wait: Duration) -> bool {
    let wait_ms = wait.as_millis() as i32;
    let partition = FetchPartition::default().with_partition_max_bytes(PARTITION_BYTES);
    let topic = |name: &&str| {
        let topic = FetchTopic::default().with_topic(topic_name(name));
        topic.with_partitions(vec![partition.clone()])
    };
    let request = FetchRequest::default()
        .with_min_bytes(min_bytes)
        .with_max_wait_ms(wait_ms)
        .with_topics(topics.iter().map(topic).collect());
    let start = Instant::now();
    let response = Client::connect(harness).await.call(12, &request).await;
    let has_waited = start.elapsed() >= wait;
    assert!(
        !response.responses[0].partitions[0]
            .records
            .as_ref()
            .unwrap()
            .is_empty()
    );

    let partition = |name: &&str| {
        message!(FetchPartition {
            topic: *name,
            position: earliest(),
            max_bytes: PARTITION_BYTES
        })
    };
    let partitions: Vec<_> = topics.iter().map(partition).collect();
    let request = message!(FetchRequest {
        partitions,
        min_bytes,
        max_wait_ms: wait_ms
    });
    let start = Instant::now();
    let response = harness.consumer.clone().fetch(request).await.unwrap();
    assert_eq!(start.elapsed() >= wait, has_waited, "gRPC");
    assert_eq!(response.into_inner().partitions[0].records.len(), 1);
    has_waited
}

/// Checks which fetches wait, given that `t0` has a backlog, `t1` is empty, and `t2` has one batch.
async fn assert_waits(harness: &Harness) {
    // As in Kafka, a partition's backlog counts toward `min_bytes` up to the partition's size
    // limit.
    assert!(!waits(harness, &["t0"], 7_000, LONG_WAIT).await);
    assert!(!waits(harness, &["t0", "t1"], PARTITION_BYTES, LONG_WAIT).await);
    assert!(!waits(harness, &["t0", "t2"], 15_000, LONG_WAIT).await);
    assert!(waits(harness, &["t0", "t1"], 15_000, SHORT_WAIT).await);
    assert!(waits(harness, &["t2"], 7_000, SHORT_WAIT).await);
    // Kafka would wait here, although the response cannot grow any further.
    assert!(!waits(harness, &["t0"], 20_000, LONG_WAIT).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_returns_immediately_from_the_disk_and_from_the_tier() {
    for settings in [&[][..], &FS] {
        let (mut harness, mut kafka) = start(settings).await;
        for (topic, batches) in [("t0", 30), ("t1", 0), ("t2", 1)] {
            harness
                .create_with(topic, 1, small_segments())
                .await
                .unwrap();
            fill(&mut kafka, topic, batches).await;
        }
        if !settings.is_empty() {
            assert!(harness.settle("t0").await[0].local_start_offset > 0);
        }
        assert_waits(&harness).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backlog_returns_immediately_through_any_broker() {
    let brokers = proxy::three_brokers().await;
    let mut kafka = Client::connect(&brokers[0]).await;
    fill(&mut kafka, "t0", 3).await;
    fill(&mut kafka, "t2", 1).await;
    for harness in &brokers {
        assert_waits(harness).await;
    }
}
