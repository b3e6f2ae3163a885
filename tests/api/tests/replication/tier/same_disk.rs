//! A tier on the same disk as the data directory, where keeping a local copy would only double the
//! space used.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn on_the_same_disk_local_copies_are_deleted_once_the_head_is_committed() {
    // Once inside the data directory, and once in a separate directory on the same file system.
    let separate_dir = tempfile::tempdir().unwrap();
    let url = format!("fs://{}", separate_dir.path().display());
    for url in ["fs:", &url] {
        let settings = [
            ("tier.url", url),
            SHORT_INTERVALS[0],
            SHORT_INTERVALS[1],
            SHORT_INTERVALS[2],
        ];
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
async fn topic_in_a_broker_local_tier_cannot_gain_replicas() {
    let mut harness = Harness::start_with(&FS).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    let add_replica = v1::UpdateTopicRequest {
        topic: Some(v1::Topic {
            name: "t".to_owned(),
            replication_factor: 2,
            ..v1::Topic::default()
        }),
        ..v1::UpdateTopicRequest::default()
    };
    let rejected = harness
        .topics
        .update_topic(add_replica.clone())
        .await
        .unwrap_err();
    assert_eq!(
        reason(&rejected),
        "NOT_ENOUGH_BROKERS",
        "nothing is there yet"
    );
    harness.fill("t", 0, 0..300).await;
    harness.settle("t").await;
    let rejected = harness.topics.update_topic(add_replica).await.unwrap_err();
    let message = rejected.message();
    assert!(
        message.contains("fs:") && message.contains("set tier.url"),
        "{message}"
    );
}
