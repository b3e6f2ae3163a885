//! Stores that are unusable until an operator fixes them or the tier's URL.

use futures::future::join_all;
use headwater_test_support::s3_server::{Fault, FaultKind};

use super::outage::assert_hot_path_works;
use super::*;
use crate::start_broker;

/// Store errors that retrying cannot fix: no such bucket, wrong region, no conditional writes, or
/// not a store at all.
const PERMANENT_FAULTS: [FaultKind; 4] = [
    FaultKind::ErrorCode("NoSuchBucket"),
    FaultKind::ErrorCode("AuthorizationHeaderMalformed"),
    FaultKind::ErrorCode("NotImplemented"),
    FaultKind::HtmlPage,
];

#[tokio::test(flavor = "multi_thread")]
async fn cluster_with_data_serves_despite_an_unusable_store() {
    join_all(PERMANENT_FAULTS.map(check_serves_existing_data)).await;
}

async fn check_serves_existing_data(fault_kind: FaultKind) {
    let bucket = Bucket::start().await;
    let harness = bucket.start_with_cold_topic(300).await;
    bucket.server.inject(Fault::every(fault_kind));
    let mut harness = bucket.restart(harness).await;
    let finding = harness
        .finding("TIER_UNUSABLE")
        .await
        .expect("it is known from the start");
    assert_eq!(finding.severity(), v1::Severity::Critical);
    if let FaultKind::ErrorCode(code) = fault_kind {
        assert!(finding.message.contains(code), "{finding:?}");
    }
    assert_hot_path_works(&mut harness, "t", 300).await;
    bucket.server.clear_faults();
    WAIT.until("the finding is cleared", async || {
        harness.finding("TIER_UNUSABLE").await.is_none()
    })
    .await;
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(0..400));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn new_cluster_fails_with_the_stores_error_until_the_store_is_fixed() {
    let bucket = Bucket::start().await;
    let settings = bucket.settings();
    let dir = tempfile::tempdir().unwrap();
    for fault_kind in PERMANENT_FAULTS {
        bucket.server.inject(Fault::every(fault_kind));
        let rejected = start_broker(dir.path(), &borrowed(&settings)).await;
        let error = format!("{:#}", rejected.err().expect("it could never upload"));
        let expected = match fault_kind {
            FaultKind::ErrorCode(code) => code,
            _ => "received a web page",
        };
        assert!(error.contains(expected), "{error}");
        bucket.server.clear_faults();
    }
    let mut harness = Harness::start_on(dir, &borrowed(&settings)).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn bucket_deleted_under_a_running_broker_is_a_finding_until_it_is_back() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.start_with_cold_topic(200).await;
    assert_eq!(harness.finding("TIER_UNUSABLE").await, None);
    let gone = FaultKind::ErrorCode("NoSuchBucket");
    bucket.server.inject(Fault::every(gone));
    harness.fill("t", 0, 200..400).await;
    WAIT.until("the finding", async || {
        harness.finding("TIER_UNUSABLE").await.is_some()
    })
    .await;
    let finding = harness.finding("TIER_UNUSABLE").await.unwrap();
    assert!(finding.message.contains("NoSuchBucket"), "{finding:?}");
    bucket.server.clear_faults();
    harness.settle("t").await;
    WAIT.until("the finding is cleared", async || {
        harness.finding("TIER_UNUSABLE").await.is_none()
    })
    .await;
    assert_eq!(harness.values("t", 0).await, values(0..400));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_tier_directory_does_not_stop_a_broker_with_data() {
    let mount = tempfile::tempdir().unwrap();
    let (tier, moved_tier) = (mount.path().join("tier"), mount.path().join("away"));
    let url = format!("fs://{}", tier.display());
    let settings = [
        ("tier.url", url.as_str()),
        SHORT_INTERVALS[0],
        SHORT_INTERVALS[1],
        SHORT_INTERVALS[2],
    ];
    let mut harness = Harness::start_with(&settings).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;

    std::fs::rename(&tier, &moved_tier).unwrap();
    std::fs::write(&tier, "no directory").unwrap();
    let mut harness = harness.restart(&settings).await;
    let finding = harness.finding("TIER_UNUSABLE").await.unwrap();
    assert!(
        finding.message.contains("cannot open the directory"),
        "{finding:?}"
    );
    assert_hot_path_works(&mut harness, "t", 200).await;

    std::fs::remove_file(&tier).unwrap();
    std::fs::rename(&moved_tier, &tier).unwrap();
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(0..300));
    assert_eq!(harness.finding("TIER_UNUSABLE").await, None);
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_store_that_ignores_conditions_is_rejected_with_the_reason() {
    let bucket = Bucket::start().await;
    bucket.server.ignore_conditions();
    let settings = bucket.settings();
    let dir = tempfile::tempdir().unwrap();
    let rejected = start_broker(dir.path(), &borrowed(&settings)).await;
    let error = format!("{:#}", rejected.err().expect("it would write over objects"));
    assert!(error.contains("If-None-Match"), "{error}");
    assert!(
        error.contains("a tier needs a store with conditional writes"),
        "{error}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn store_found_later_to_ignore_conditions_gets_no_uploads() {
    let bucket = Bucket::start().await;
    bucket.server.ignore_conditions();
    bucket.server.inject(Fault::every(FaultKind::InternalError));
    let mut harness = bucket.broker().await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    bucket.server.clear_faults();
    WAIT.until("a finding", async || {
        harness.finding("TIER_UNUSABLE").await.is_some()
    })
    .await;
    assert_eq!(bucket.segments(), Vec::<String>::new());
    assert_eq!(harness.values("t", 0).await, values(0..200));
    harness.broker.stop().await.unwrap();
}
