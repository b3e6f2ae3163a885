//! Retention and deletion, on disk and in the tier.

use headwater_api_tests::tier::{GRACE, shorten_gc};

use super::*;

async fn broker_with_fast_gc(bucket: &Bucket) -> Harness {
    let settings = bucket.settings();
    let dir = tempfile::tempdir().unwrap();
    Harness::start_with_overrides(dir, &borrowed(&settings), shorten_gc).await
}

#[tokio::test(flavor = "multi_thread")]
async fn retention_counts_disk_and_tier_and_objects_are_deleted_after_the_grace() {
    let bucket = Bucket::start().await;
    let mut harness = broker_with_fast_gc(&bucket).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..900).await;
    harness.settle("t").await;
    let before = bucket.segments().len();
    let retention = v1::TopicConfig {
        retention_bytes: Some(6 * SEGMENT_BYTES),
        ..v1::TopicConfig::default()
    };
    harness.configure("t", retention).await;
    WAIT.until("the log start", async || {
        harness.tier_status("t").await[0].log_start_offset > 400
    })
    .await;
    let part = harness.tier_status("t").await[0].clone();
    let start = part.log_start_offset;
    let kept = part.tiered_bytes + part.local_bytes;
    assert!(kept >= 6 * SEGMENT_BYTES, "{part:?}");
    assert_eq!(harness.values("t", 0).await, values(start as usize..900));
    WAIT.until("the objects are deleted", async || {
        bucket.segments().len() <= 7
    })
    .await;
    assert!(before > 10);
    let deleted = before - bucket.segments().len();
    WAIT.until("they are counted", async || {
        harness.metric("headwater_tier_objects_deleted_total").await >= deleted as f64
    })
    .await;
    // The remaining objects are all referenced, and manifests do not accumulate.
    assert_eq!(harness.verify(true).await.0, []);
    assert_eq!(harness.values("t", 0).await, values(start as usize..900));
    WAIT.until("old manifests are deleted", async || {
        let keys = bucket.server.keys().into_iter();
        keys.filter(|key| key.contains("/manifest/")).count() <= 2
    })
    .await;

    let age = v1::TopicConfig {
        retention_ms: Some(1_000),
        ..v1::TopicConfig::default()
    };
    harness.configure("t", age).await;
    WAIT.until("time retention deletes everything", async || {
        harness.tier_status("t").await[0].log_start_offset >= 840
    })
    .await;
    let forever = v1::TopicConfig {
        retention_ms: Some(-1),
        ..v1::TopicConfig::default()
    };
    harness.configure("t", forever).await;
    // Let any retention check in progress finish.
    harness.await_retention_check().await;
    harness.fill("t", 0, 900..1_000).await;
    let start = harness.tier_status("t").await[0].log_start_offset;
    let (rest, end, error) = harness.read_until_error("t", 0, start).await;
    assert_eq!((end, error), (1_000, None));
    assert_eq!(rest, values(start as usize..1_000));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_topic_leaves_no_objects_and_its_marker_is_removed_after_them() {
    let bucket = Bucket::start().await;
    let mut harness = broker_with_fast_gc(&bucket).await;
    harness.create_with("t", 2, small_segments()).await.unwrap();
    let topic = harness
        .create_with("kept", 1, small_segments())
        .await
        .unwrap();
    harness.fill("t", 0, 0..300).await;
    harness.fill("t", 1, 0..300).await;
    harness.fill("kept", 0, 0..200).await;
    harness.settle("t").await;
    harness.settle("kept").await;
    let request = v1::DeleteTopicRequest {
        name: "t".to_owned(),
        ..v1::DeleteTopicRequest::default()
    };
    let deleted = Instant::now();
    harness.topics.delete_topic(request).await.unwrap();
    assert_eq!(harness.broker.image().deleted_topics().count(), 1);
    let deleted_topic_objects = |bucket: &Bucket| {
        bucket
            .server
            .keys()
            .into_iter()
            .filter(|key| is_segment(key) || key.contains("/topic-"))
            .filter(|key| !key.contains(&topic.topic_id))
            .count()
    };
    WAIT.until("the objects are deleted", async || {
        deleted_topic_objects(&bucket) == 0
    })
    .await;
    WAIT.until("the deleted topic's marker is removed", async || {
        harness.broker.image().deleted_topics().count() == 0
    })
    .await;
    // The marker is removed only after a full grace period without objects.
    assert!(deleted.elapsed() >= GRACE);
    assert_eq!(deleted_topic_objects(&bucket), 0);
    assert!(!bucket.segments().is_empty());
    assert_eq!(harness.values("kept", 0).await, values(0..200));
    // A new topic with the same name is independent.
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..5).await;
    assert_eq!(harness.values("t", 0).await, values(0..5));
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn records_are_deleted_in_the_tier_at_any_offset() {
    let mut harness = Harness::start_with(&FS).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..500).await;
    harness.settle("t").await;
    for before in [1, 77, 400] {
        let request = v1::DeleteRecordsRequest {
            topic: "t".to_owned(),
            partitions: vec![v1::DeleteRecordsPartition {
                partition: 0,
                before_offset: before,
            }],
        };
        harness.topics.delete_records(request).await.unwrap();
        let from = before as usize..500;
        assert_eq!(harness.values("t", 0).await, values(from));
    }
    let mut harness = harness.restart(&FS).await;
    assert_eq!(harness.values("t", 0).await, values(400..500));
    // Delete everything, including the active segment, and continue from there.
    let request = v1::DeleteRecordsRequest {
        topic: "t".to_owned(),
        partitions: vec![v1::DeleteRecordsPartition {
            partition: 0,
            before_offset: -1,
        }],
    };
    harness.topics.delete_records(request).await.unwrap();
    harness.fill("t", 0, 500..900).await;
    harness.settle("t").await;
    assert_eq!(harness.values("t", 0).await, values(500..900));
    assert_eq!(harness.verify(true).await.0, []);
    harness.broker.stop().await.unwrap();
}
