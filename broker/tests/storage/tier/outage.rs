//! Store outages.

use futures::future::join_all;
use headwater_test_support::s3_server::{Fault, FaultKind};

use super::*;
use crate::position;

/// Asserts that produce and hot reads work while the store is failing.
pub(super) async fn assert_hot_path_works(harness: &mut Harness, topic: &str, at: usize) {
    harness.fill(topic, 0, at..at + 100).await;
    let last = v1::position::Position::LastN(20);
    let data = harness.fetch(topic, 0, position(last)).await.unwrap();
    assert_eq!(data.error, None);
    assert_eq!(data.records.len(), 20);
}

#[tokio::test(flavor = "multi_thread")]
async fn produce_and_hot_reads_are_unaffected_by_a_store_outage() {
    let faults = [
        FaultKind::InternalError,
        FaultKind::Throttled,
        FaultKind::Denied,
        FaultKind::LostResponse,
        FaultKind::Hang,
    ];
    // Run concurrently, because each case mostly waits.
    join_all(faults.map(check_outage)).await;
}

async fn check_outage(fault_kind: FaultKind) {
    let bucket = Bucket::start().await;
    let mut harness = bucket.start_with_cold_topic(300).await;
    bucket.server.inject(Fault::every(fault_kind));
    assert_hot_path_works(&mut harness, "t", 300).await;
    let cold = harness.fetch("t", 0, earliest()).await.unwrap();
    let error = cold.error.expect("the tier is unavailable");
    assert_eq!(
        error.reason, "TIER_UNAVAILABLE",
        "{fault_kind:?}: {error:?}"
    );
    assert_eq!(error.code, tonic::Code::Unavailable as i32, "{error:?}");
    assert!(error.retriable, "{error:?}");
    if matches!(fault_kind, FaultKind::Hang) {
        // The message shows that the read's own timeout ended it, and not the store client's
        // retries, which take much longer.
        assert!(
            error.message.contains("no response within 15 s"),
            "{error:?}"
        );
    }
    bucket.server.clear_faults();
    let status = harness.settle("t").await;
    assert!(status[0].tier_end_offset > Some(300), "{status:?}");
    assert_eq!(harness.values("t", 0).await, values(0..400));
    // Every referenced object exists. An upload whose response was lost is not referenced.
    let (problems, summary) = harness.verify(true).await;
    assert_eq!(problems, []);
    assert_eq!(summary.objects, status[0].tiered_segments);
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_responses_neither_duplicate_nor_lose_segments() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.create_with("t", 2, small_segments()).await.unwrap();
    for operation in ["PutObject", "GetObject", "HeadObject"] {
        for skip in [1, 4, 9, 16] {
            let fault = Fault::once(FaultKind::LostResponse, operation);
            bucket.server.inject(fault.after(skip).times(3));
        }
    }
    harness.fill("t", 0, 0..500).await;
    harness.fill("t", 1, 0..300).await;
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(0..500));
    assert_eq!(harness.values("t", 1).await, values(0..300));
    assert_eq!(harness.verify(true).await.0, []);
    let mut harness = bucket.restart(harness).await;
    assert_eq!(harness.values("t", 0).await, values(0..500));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_broker_stops_in_time_while_its_store_hangs() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;
    bucket
        .server
        .inject(Fault::every(FaultKind::Hang).on_key("/0/0000"));
    harness.fill("t", 0, 200..400).await;
    bucket.await_hung_request().await;
    bucket.server.inject(Fault::every(FaultKind::Hang));
    let Harness { dir, broker, .. } = harness;
    broker.stop().await.unwrap();
    // The stop must not wait for a hanging upload. If it had waited, the upload would have timed
    // out and been retried, and its key would appear twice.
    let mut uploads = bucket.server.hung_keys();
    uploads.retain(|key| is_segment(key));
    assert_no_duplicates(&uploads);
    bucket.server.clear_faults();
    let settings = bucket.settings();
    let mut harness = Harness::start_on(dir, &borrowed(&settings)).await;
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(0..400));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn broker_serves_although_the_store_is_down_at_startup() {
    join_all([FaultKind::InternalError, FaultKind::Hang].map(check_serves_from_startup)).await;
}

async fn check_serves_from_startup(fault_kind: FaultKind) {
    let bucket = Bucket::start().await;
    bucket.server.inject(Fault::every(fault_kind));
    let mut harness = bucket.broker().await;
    if matches!(fault_kind, FaultKind::Hang) {
        // No retry has happened, so the probe's own timeout ended it. The store client's retries
        // would take much longer.
        assert_eq!(harness.metric("headwater_tier_retries_total").await, 0.0);
    }
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..300).await;
    let request = v1::GetTierStatusRequest::default();
    let status = harness.tier.get_tier_status(request).await.unwrap();
    let tier = status.into_inner().tier.unwrap();
    assert!(!tier.reachable, "{tier:?}");
    assert_ne!(tier.last_error, "");
    bucket.server.clear_faults();
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(0..300));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_multipart_upload_leaves_no_parts() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    let config = v1::TopicConfig {
        segment_bytes: Some(16 << 20),
        ..small_segments()
    };
    harness.create_with("t", 1, config).await.unwrap();
    let denied = Fault::once(FaultKind::Denied, "UploadPart");
    bucket.server.inject(denied.after(1).times(2));
    let large = "x".repeat(900_000);
    for _ in 0..40 {
        harness.produce("t", 0, &[&large]).await;
    }
    harness
        .settle_if("t", |part| part.local_start_offset > 30)
        .await;
    assert!(bucket.server.request_count("AbortMultipartUpload") > 0);
    assert_eq!(bucket.server.pending_upload_count(), 0);
    assert_eq!(harness.values("t", 0).await, vec![large; 40]);
    harness.broker.stop().await.unwrap();
}
