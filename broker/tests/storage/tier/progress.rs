//! Progress reporting of tier status and verification.

use headwater_proto::v1::verify_tier_response::Event;
use headwater_test_support::s3_server::{Fault, FaultKind};

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn status_shows_committed_records_even_if_unsynced() {
    let never_synced = [FS[0], ("storage.background_sync_interval", "1h")];
    let mut harness = Harness::start_with(&never_synced).await;
    let replicated = v1::TopicConfig {
        durability: Some(v1::Durability::Replicated.into()),
        ..v1::TopicConfig::default()
    };
    harness.create_with("t", 1, replicated).await.unwrap();
    harness.produce("t", 0, &["a", "b", "c"]).await;
    assert_eq!(harness.tier_status("t").await[0].high_watermark, 3);
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_verification_reports_progress_with_totals() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.create_with("t", 2, small_segments()).await.unwrap();
    for partition in 0..2 {
        harness.fill("t", partition, 0..300).await;
    }
    harness.settle("t").await;
    // The first request succeeds only at its last retry, which takes several seconds.
    let busy = Fault::once(FaultKind::Throttled, "HeadObject").times(4);
    bucket.server.inject(busy);
    let request = v1::VerifyTierRequest::default();
    let mut events = harness.tier.verify_tier(request).await.unwrap();
    let mut progress = Vec::new();
    let summary = loop {
        match events.get_mut().message().await.unwrap().unwrap().event {
            Some(Event::Progress(update)) => progress.push(update),
            Some(Event::Summary(summary)) => break summary,
            other => panic!("{other:?}"),
        }
    };
    assert!(summary.objects > 4, "{summary:?}");
    assert!(!progress.is_empty());
    for update in progress {
        assert!(update.bytes < summary.bytes, "{update:?}");
        assert_eq!(update.objects_total, Some(summary.objects));
        assert_eq!(update.bytes_total, Some(summary.bytes));
    }
    harness.broker.stop().await.unwrap();
}
