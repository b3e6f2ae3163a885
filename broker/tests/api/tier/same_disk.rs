//! A tier on the same disk as the data directory, where keeping a local copy would only double the
//! space used.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn on_one_disk_a_copy_goes_with_the_head_however_long_copies_may_stay() {
    // Once inside the data directory, and once in a separate directory on the same file system.
    let beside = tempfile::tempdir().unwrap();
    let url = format!("fs://{}", beside.path().display());
    for url in ["fs:", &url] {
        let settings = [("tier.url", url), QUICK[0], QUICK[1], QUICK[2]];
        let mut harness = Harness::start_with(&settings).await;
        let config = v1::TopicConfig {
            segment_bytes: Some(SEGMENT_BYTES),
            local_retention_ms: Some(-1),
            local_retention_bytes: Some(-1),
            ..v1::TopicConfig::default()
        };
        harness.create_with("t", 1, config).await.unwrap();
        harness.fill("t", 0, 0..600).await;
        let part = harness
            .settle_if("t", |part| {
                Some(part.local_start_offset) == part.tier_end_offset
                    && part.local_bytes <= SEGMENT_BYTES
            })
            .await
            .remove(0);
        assert!(part.local_start_offset > 400, "{part:?}");
        assert!(part.local_bytes <= SEGMENT_BYTES, "{part:?}");
        assert_eq!(harness.values("t", 0).await, values(0..600));
        harness.broker.stop().await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_topic_with_records_in_one_brokers_directory_gets_no_further_replicas() {
    let mut harness = Harness::start_with(&FS).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    let two = v1::UpdateTopicRequest {
        topic: Some(v1::Topic {
            name: "t".to_owned(),
            replication_factor: 2,
            ..v1::Topic::default()
        }),
        ..v1::UpdateTopicRequest::default()
    };
    let refused = harness.topics.update_topic(two.clone()).await.unwrap_err();
    assert_eq!(
        reason(&refused),
        "NOT_ENOUGH_BROKERS",
        "nothing is there yet"
    );
    harness.fill("t", 0, 0..300).await;
    harness.settle("t").await;
    let refused = harness.topics.update_topic(two).await.unwrap_err();
    let told = refused.message();
    assert!(
        told.contains("fs:") && told.contains("set tier.url"),
        "{told}"
    );
}
