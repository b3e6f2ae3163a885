//! Stores that are unusable until an operator fixes them or the tier's URL.

use futures::future::join_all;

use super::outage::hot_path_goes_on;
use super::*;
use crate::s3_server::{Fault, Strike};
use crate::start_broker;

/// Store errors that retrying cannot fix: no such bucket, wrong region, no conditional writes, or
/// not a store at all.
const FOR_GOOD: [Strike; 4] = [
    Strike::Says("NoSuchBucket"),
    Strike::Says("AuthorizationHeaderMalformed"),
    Strike::Says("NotImplemented"),
    Strike::Page,
];

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_has_data_is_served_whatever_its_store_says() {
    join_all(FOR_GOOD.map(serves_what_it_has)).await;
}

async fn serves_what_it_has(strike: Strike) {
    let bucket = Bucket::start().await;
    let harness = bucket.cold(300).await;
    bucket.server.inject(Fault::every(strike));
    let mut harness = bucket.restart(harness).await;
    let finding = harness.finding("TIER_UNUSABLE").await;
    let finding = finding.expect("it is known from the start");
    assert_eq!(finding.severity(), v1::Severity::Critical);
    if let Strike::Says(code) = strike {
        assert!(finding.message.contains(code), "{finding:?}");
    }
    hot_path_goes_on(&mut harness, "t", 300).await;
    bucket.server.clear_faults();
    WAIT.until("it is found to be well again", async || {
        harness.finding("TIER_UNUSABLE").await.is_none()
    })
    .await;
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(0..400));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_cluster_is_refused_with_the_stores_own_word_until_the_store_is_mended() {
    let bucket = Bucket::start().await;
    let settings = bucket.settings();
    let dir = tempfile::tempdir().unwrap();
    for strike in FOR_GOOD {
        bucket.server.inject(Fault::every(strike));
        let refused = start_broker(dir.path(), &borrowed(&settings)).await;
        let error = format!("{:#}", refused.err().expect("it could never upload"));
        let word = match strike {
            Strike::Says(code) => code,
            _ => "received a web page",
        };
        assert!(error.contains(word), "{error}");
        bucket.server.clear_faults();
    }
    let mut harness = Harness::start_on(dir, &borrowed(&settings)).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bucket_that_goes_under_a_running_broker_is_a_finding_until_it_is_back() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.cold(200).await;
    assert_eq!(harness.finding("TIER_UNUSABLE").await, None);
    let gone = Strike::Says("NoSuchBucket");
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
    WAIT.until("its end", async || {
        harness.finding("TIER_UNUSABLE").await.is_none()
    })
    .await;
    assert_eq!(harness.values("t", 0).await, values(0..400));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_that_is_not_there_any_more_stops_no_broker_that_has_data() {
    let mount = tempfile::tempdir().unwrap();
    let (tier, away) = (mount.path().join("tier"), mount.path().join("away"));
    let url = format!("fs://{}", tier.display());
    let settings = [("tier.url", url.as_str()), QUICK[0], QUICK[1], QUICK[2]];
    let mut harness = Harness::start_with(&settings).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;

    std::fs::rename(&tier, &away).unwrap();
    std::fs::write(&tier, "no directory").unwrap();
    let mut harness = harness.restart(&settings).await;
    let finding = harness.finding("TIER_UNUSABLE").await.unwrap();
    assert!(
        finding.message.contains("cannot open the directory"),
        "{finding:?}"
    );
    hot_path_goes_on(&mut harness, "t", 200).await;

    std::fs::remove_file(&tier).unwrap();
    std::fs::rename(&away, &tier).unwrap();
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(0..300));
    assert_eq!(harness.finding("TIER_UNUSABLE").await, None);
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_store_that_ignores_conditions_is_refused_with_the_reason() {
    let bucket = Bucket::start().await;
    bucket.server.ignore_conditions();
    let settings = bucket.settings();
    let dir = tempfile::tempdir().unwrap();
    let refused = start_broker(dir.path(), &borrowed(&settings)).await;
    let error = format!("{:#}", refused.err().expect("it would write over objects"));
    assert!(error.contains("If-None-Match"), "{error}");
    assert!(
        error.contains("a tier needs a store with conditional writes"),
        "{error}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn one_that_shows_only_later_that_it_ignores_them_gets_nothing() {
    let bucket = Bucket::start().await;
    bucket.server.ignore_conditions();
    bucket.server.inject(Fault::every(Strike::Broken));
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
