//! Queues whose records are only in the tier.

use headwater_api_tests::queues::delivered_values;
use headwater_proto::v1::DeliveryOutcome::{Accept, Reject};
use headwater_test_support::s3_server::{Fault, FaultKind};

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn a_hanging_tier_does_not_stop_a_queues_other_partitions() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.start_with_cold_topic(100).await;
    harness.create("hot", 1).await;
    harness
        .declare("q", &["t", "hot"], Default::default())
        .await
        .unwrap();
    bucket.server.inject(Fault::every(FaultKind::Hang));
    WAIT.until("a read hangs", async || {
        assert_eq!(harness.pull_now(1).await.deliveries, []);
        bucket
            .server
            .hung_keys()
            .iter()
            .any(|key| key.contains("/0/"))
    })
    .await;

    harness.produce("hot", 0, &["new"]).await;
    let request = message!(PullRequest {
        queue: "q",
        max_records: 10,
        max_wait_ms: 30_000
    });
    let response = harness.queues().pull(request).await.unwrap().into_inner();
    assert_eq!(delivered_values(&response.deliveries), ["new"]);
    assert_eq!(response.warnings, [], "the read has not timed out yet");
}

#[tokio::test(flavor = "multi_thread")]
async fn deliveries_and_dead_letters_wait_for_the_tier() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.declare_q().await;
    harness.fill("t", 0, 0..10).await;
    let held = harness.pull("q", 10).await;
    harness.fill("t", 0, 10..200).await;
    harness.settle("t").await;

    bucket.server.inject(Fault::every(FaultKind::Denied));
    harness.finish(&held, Reject).await;
    harness
        .await_dead_letter_error("reading topic default/t")
        .await;
    await_warning(&harness, "TIER_UNAVAILABLE").await;

    bucket.server.clear_faults();
    assert_eq!(
        delivered_values(&harness.process("q", 190, Accept).await),
        values(10..200)
    );
    harness.await_backlog("q", 0).await;
    assert_eq!(harness.values("q.dlq", 0).await, values(0..10));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_queue_does_not_skip_lost_records() {
    let mut harness = Harness::start_with(&FS).await;
    harness.create_with("t", 2, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..100).await;
    harness.settle("t").await;
    std::fs::remove_file(&segment_files(harness.dir.path())[0]).unwrap();
    harness.declare_q().await;
    await_warning(&harness, "DATA_LOSS").await;

    harness.produce("t", 1, &["intact"]).await;
    assert_eq!(
        delivered_values(&harness.process("q", 1, Accept).await),
        ["intact"]
    );
    assert_eq!(harness.queue("q").await.backlog, Some(100));
}

async fn await_warning(harness: &Harness, reason: &str) {
    WAIT.until("the partition has a warning", async || {
        let response = harness.pull_now(1).await;
        assert_eq!(response.deliveries, []);
        observe(response.warnings, |it| {
            it.len() == 1 && it[0].reason == reason
        })
    })
    .await;
}
