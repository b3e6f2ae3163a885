//! Findings and metrics for an unhealthy store.

use headwater_broker::config::Settings;
use headwater_test_support::s3_server::{Fault, FaultKind};

use super::*;

/// Waits until the tier's metrics have these values. They are updated periodically.
async fn assert_metrics(harness: &Harness, expected: &[(&str, i64)]) {
    for (name, value) in expected {
        let metric = format!("headwater_tier_{name}");
        WAIT.until(&format!("{metric} is {value}"), async || {
            harness.metric(&metric).await == *value as f64
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outage_is_a_finding_once_it_exceeds_the_tolerance_and_until_it_ends() {
    const TOLERATED: Duration = Duration::from_secs(8);
    let bucket = Bucket::start().await;
    let settings = bucket.settings();
    let shorten_tolerance = |settings: &mut Settings| {
        settings.tier.as_mut().unwrap().failing_tolerated = TOLERATED;
    };
    let dir = tempfile::tempdir().unwrap();
    let mut harness =
        Harness::start_with_overrides(dir, &borrowed(&settings), shorten_tolerance).await;
    let retention = v1::TopicConfig {
        // Retention checks keep succeeding from cached manifests. They must not count as store
        // successes.
        retention_bytes: Some(1 << 40),
        ..small_segments()
    };
    harness.create_with("t", 1, retention).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;
    let outage_started_at = Instant::now();
    bucket
        .server
        .inject(Fault::every(FaultKind::InternalError).on_key("-"));
    harness.fill("t", 0, 200..400).await;
    let finding = WAIT
        .until("the finding", async || {
            harness.finding("TIER_UNAVAILABLE").await
        })
        .await;
    assert!(outage_started_at.elapsed() >= TOLERATED, "too early");
    assert!(finding.subject.starts_with("s3://tier/p"), "{finding:?}");
    assert!(!finding.message.contains("good-secret"), "{finding:?}");
    bucket.server.clear_faults();
    harness.settle("t").await;
    WAIT.until("its end", async || {
        harness.finding("TIER_UNAVAILABLE").await.is_none()
    })
    .await;
    assert_eq!(harness.values("t", 0).await, values(0..400));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn denied_large_uploads_are_a_finding_although_small_ones_succeed() {
    let bucket = Bucket::start().await;
    let settings = bucket.settings();
    let shorten_tolerance = |settings: &mut Settings| {
        settings.tier.as_mut().unwrap().failing_tolerated = Duration::from_secs(2);
    };
    let dir = tempfile::tempdir().unwrap();
    let mut harness =
        Harness::start_with_overrides(dir, &borrowed(&settings), shorten_tolerance).await;
    // Simulate an account that has no permission for multipart uploads.
    let denied = Fault::every_operation(FaultKind::Denied, "CreateMultipartUpload");
    bucket.server.inject(denied);
    let full = v1::TopicConfig {
        segment_bytes: Some(6 << 20),
        ..small_segments()
    };
    harness.create_with("full", 1, full).await.unwrap();
    harness
        .create_with("small", 1, small_segments())
        .await
        .unwrap();
    let large = "x".repeat(900_000);
    for _ in 0..8 {
        harness.produce("full", 0, &[&large]).await;
    }
    let mut filled = 0;
    WAIT.until("the finding", async || {
        harness.fill("small", 0, filled..filled + 100).await;
        filled += 100;
        harness.settle("small").await;
        harness.finding("TIER_UNAVAILABLE").await.is_some()
    })
    .await;
    bucket.server.clear_faults();
    harness.wait_for_uploads("full").await;
    assert_eq!(harness.finding("TIER_UNAVAILABLE").await, None);
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn old_upload_backlog_is_a_finding_and_in_the_metrics_until_uploaded() {
    const TOLERATED: Duration = Duration::from_secs(3);
    let bucket = Bucket::start().await;
    let settings = bucket.settings();
    let dir = tempfile::tempdir().unwrap();
    let shorten_tolerance = |settings: &mut Settings| {
        settings.tier.as_mut().unwrap().backlog_tolerated = TOLERATED;
    };
    let mut harness =
        Harness::start_with_overrides(dir, &borrowed(&settings), shorten_tolerance).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;
    assert_metrics(&harness, &[("unreachable", 0), ("backlog_segments", 0)]).await;
    assert!(harness.metric("headwater_tier_cache_bytes").await > 0.0);

    bucket.server.inject(Fault::every(FaultKind::Denied));
    harness.fill("t", 0, 200..400).await;
    WAIT.until("the finding", async || {
        harness.finding("TIER_BACKLOG").await.is_some()
    })
    .await;
    let finding = harness.finding("TIER_BACKLOG").await.unwrap();
    assert_eq!(finding.severity(), v1::Severity::Warning);
    assert!(finding.subject.starts_with("s3://tier/p"), "{finding:?}");
    let part = harness.tier_status("t").await[0].clone();
    let (segments, bytes) = (part.backlog_segments, part.backlog_bytes);
    assert!(segments >= 2, "{part:?}");
    let words = format!("{segments} sealed segments");
    WAIT.until("the finding covers the whole backlog", async || {
        let finding = harness.finding("TIER_BACKLOG").await;
        finding.is_some_and(|finding| finding.message.starts_with(&words))
    })
    .await;
    let waiting = [
        ("unreachable", 1),
        ("backlog_segments", segments.into()),
        ("backlog_bytes", bytes),
    ];
    assert_metrics(&harness, &waiting).await;
    let old = TOLERATED.as_secs_f64() + 2.0;
    WAIT.until("the backlog age rises", async || {
        harness.metric("headwater_tier_backlog_age_seconds").await >= old
    })
    .await;

    bucket.server.clear_faults();
    harness.settle("t").await;
    let none = [
        ("unreachable", 0),
        ("backlog_segments", 0),
        ("backlog_bytes", 0),
        ("backlog_age_seconds", 0),
    ];
    assert_metrics(&harness, &none).await;
    assert_eq!(harness.finding("TIER_BACKLOG").await, None);
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn tier_becomes_reachable_again_after_a_failed_read_without_traffic() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.start_with_cold_topic(200).await;
    // Wait for an upload, so that the writes of the startup are done before the fault begins.
    harness.tier_control_topic().await;
    bucket.server.inject(Fault::every(FaultKind::Denied));
    let cold = harness.fetch("t", 0, earliest()).await.unwrap();
    assert_eq!(cold.error.unwrap().reason, "TIER_UNAVAILABLE");
    bucket.server.clear_faults();
    WAIT.until("the tier is reachable again without reads", async || {
        let request = v1::GetTierStatusRequest::default();
        let status = harness.tier.get_tier_status(request).await.unwrap();
        status.into_inner().tier.unwrap().reachable
    })
    .await;
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn status_responds_while_the_store_hangs() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.create_with("t", 4, small_segments()).await.unwrap();
    for partition in 0..4 {
        harness.fill("t", partition, 0..150).await;
    }
    harness.settle("t").await;
    let mut harness = bucket.restart(harness).await;
    bucket
        .server
        .inject(Fault::every(FaultKind::Hang).on_key("/manifest/"));
    let status = harness.tier_status("t").await;
    assert_eq!(status.len(), 4);
    assert!(
        status.iter().all(|part| part
            .last_error
            .contains("did not return the manifest in time")),
        "{status:?}"
    );
    bucket.server.clear_faults();
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_broker_reports_a_hanging_store_before_its_requests_time_out() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.tier_control_topic().await;
    bucket.server.inject(Fault::every(FaultKind::Hang));
    let finding = WAIT
        .until("the finding", async || {
            harness.finding("TIER_UNAVAILABLE").await
        })
        .await;
    assert!(
        finding.message.contains("no response within 10 s"),
        "{finding:?}"
    );
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_store_that_is_slower_than_the_producers_is_a_finding_with_the_time_left() {
    let bucket = Bucket::start().await;
    let mut settings = bucket.settings();
    settings.push(("tier.upload_concurrency".to_owned(), "1".to_owned()));
    let mut harness = Harness::start_with(&borrowed(&settings)).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    bucket.server.inject(Fault::every_operation(
        FaultKind::Slow(Duration::from_secs(5)),
        "PutObject",
    ));
    let finding = WAIT
        .every_ms(500)
        .until("the finding", async || {
            harness.fill("t", 0, 0..70).await;
            harness.finding("TIER_BACKLOG").await
        })
        .await;
    assert!(
        finding.message.contains("the disk will be full in about"),
        "{finding:?}"
    );
    bucket.server.clear_faults();
    WAIT.until("its end", async || {
        harness.finding("TIER_BACKLOG").await.is_none()
    })
    .await;
    harness.broker.stop().await.unwrap();
}
