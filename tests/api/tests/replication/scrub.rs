//! The background scrub finds damage that no client reads.

use std::fs;

use headwater_api_tests::cluster::{broker_id, empty_dir, has_finding, segment, start_with, topic};
use headwater_broker::runtime::findings::FindingReason;
use headwater_record::Offset;
use headwater_wait::Wait;

use super::repair::{damage, partition, wait_for_full_isr};
use super::*;

const SETTINGS: [(&str, &str); 3] = [
    ("storage.scrub_interval", "100ms"),
    ("storage.scrub_bytes_per_second", "1GiB"),
    ("storage.retention_check_interval", "100ms"),
];
const SEGMENT_BYTES: i64 = 64 << 10;

fn small_segments() -> v1::TopicConfig {
    message!(TopicConfig {
        segment_bytes: SEGMENT_BYTES
    })
}

/// Appends a batch that fills more than half a segment.
async fn produce_large(harness: &mut Harness) -> i64 {
    let value = "v".repeat(SEGMENT_BYTES as usize * 2 / 3);
    harness.produce("t", 0, &[&value]).await
}

/// Fills topic `t` so that its first segment is sealed, with `second` at offset 1.
async fn fill(harness: &mut Harness) {
    for value in ["first", "second", "third"] {
        harness.produce("t", 0, &[value]).await;
    }
    produce_large(harness).await;
    produce_large(harness).await;
}

/// Waits for a pass that starts after this call.
async fn wait_for_pass(harness: &Harness) {
    let passes = &harness.broker.metrics().scrub.passes;
    let target = passes.get() + 2;
    Wait::seconds(60)
        .until("a whole pass", async || passes.get() >= target)
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_with_a_damaged_sealed_segment_is_rebuilt_without_a_read() {
    let mut brokers = start_with(vec![empty_dir(), empty_dir(), empty_dir()], &SETTINGS).await;
    let created = brokers[0].create_with("t", 1, small_segments()).await;
    created.unwrap();
    wait_for_full_isr(&brokers).await;
    fill(&mut brokers[0]).await;
    let leader = partition(&brokers[0]).leader;
    let follower = brokers.iter().find(|it| Some(broker_id(it)) != leader);
    let follower = follower.unwrap();
    let path = segment(follower);
    assert!(path.with_file_name("00000000000000000004.log").exists());
    let intact = fs::read(&path).unwrap();
    assert!(damage(&path));

    Wait::seconds(60)
        .until("the replica is rebuilt", async || {
            has_finding(follower, FindingReason::ReplicaRebuilt)
                && fs::read(&path).is_ok_and(|bytes| bytes == intact)
        })
        .await;
    wait_for_full_isr(&brokers).await;
    wait_for_pass(follower).await;
    assert!(!has_finding(follower, FindingReason::DataLoss));
    for broker in &brokers {
        let found = broker.broker.metrics().scrub.damaged_ranges.get();
        assert_eq!(found > 0, broker_id(broker) == broker_id(follower));
    }
}

#[tokio::test]
async fn a_single_broker_reports_the_damaged_range_as_a_reader_would() {
    let mut harness = Harness::start_with(&SETTINGS).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    fill(&mut harness).await;
    assert!(damage(&segment(&harness)));
    wait_for_pass(&harness).await;
    let findings = harness.broker.facade().all_findings();
    let [finding] = findings.as_slice() else {
        panic!("expected one finding: {findings:?}");
    };
    assert_eq!(
        (finding.reason, &*finding.subject, &*finding.message),
        (
            FindingReason::DataLoss,
            "default/t/0",
            "records 1 to 1 cannot be read"
        )
    );
    assert!(harness.broker.metrics().scrub.last_pass_seconds.get() > 0);

    let (values, error) = harness.values_until_error("t", 0).await;
    assert_eq!(values, ["first"]);
    assert_eq!(error.unwrap().reason, "DATA_LOSS");
    assert_eq!(harness.broker.facade().all_findings(), findings);
}

#[tokio::test]
async fn damage_that_only_replication_has_met_raises_a_finding() {
    let mut harness = Harness::start_with(&[("storage.scrub", "false")]).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    fill(&mut harness).await;
    assert!(damage(&segment(&harness)));
    assert!(!has_finding(&harness, FindingReason::DataLoss));
    let state = harness.broker.facade().published_state(&topic(&harness), 0);
    let copy = state.unwrap().view.read_copy(Offset::new(1), 1 << 20);
    assert!(copy.is_err());
    assert!(has_finding(&harness, FindingReason::DataLoss));
}

#[tokio::test]
async fn an_io_error_raises_a_finding_until_a_pass_reads_the_segment() {
    let mut harness = Harness::start_with(&SETTINGS).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    fill(&mut harness).await;
    // A link to itself cannot be opened. Renames replace the file, so that it is never missing.
    let path = segment(&harness);
    let (saved, link) = (path.with_extension("saved"), path.with_extension("link"));
    fs::hard_link(&path, &saved).unwrap();
    std::os::unix::fs::symlink(&path, &link).unwrap();
    fs::rename(&link, &path).unwrap();
    wait_for_pass(&harness).await;
    assert!(has_finding(&harness, FindingReason::SegmentUnreadable));

    fs::rename(&saved, &path).unwrap();
    wait_for_pass(&harness).await;
    assert_eq!(harness.broker.facade().all_findings(), []);
    assert_eq!(harness.values("t", 0).await.len(), 5);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_intact_log_raises_nothing_while_records_and_topics_are_deleted() {
    let mut harness = Harness::start_with(&SETTINGS).await;
    let metrics = harness.broker.metrics().scrub.clone();
    let config = v1::TopicConfig {
        retention_bytes: Some(4 * SEGMENT_BYTES),
        ..small_segments()
    };
    for _ in 0..2 {
        harness.create_with("t", 1, config).await.unwrap();
        let target = metrics.passes.get() + 3;
        while metrics.passes.get() < target {
            let before_offset = produce_large(&mut harness).await;
            if before_offset % 16 == 15 {
                let partitions = [message!(DeleteRecordsPartition { before_offset })];
                let request = message!(DeleteRecordsRequest {
                    topic: "t",
                    partitions
                });
                harness.topics.delete_records(request).await.unwrap();
            }
        }
        let request = message!(DeleteTopicRequest { name: "t" });
        harness.topics.delete_topic(request).await.unwrap();
    }
    wait_for_pass(&harness).await;
    assert!(metrics.verified_bytes.get() > 0);
    assert_eq!(metrics.damaged_ranges.get() + metrics.read_errors.get(), 0);
    assert_eq!(harness.broker.facade().all_findings(), []);
}
