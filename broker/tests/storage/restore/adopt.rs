//! Adopting the old cluster's objects.

use std::time::Duration;

use headwater_broker::program::restore::{RestoreOptions, TestHooks, restore};
use headwater_log::PartitionKey;
use headwater_proto::v1::position::Position;
use headwater_record::{LeaderEpoch, Offset};
use headwater_tier::{CacheLimits, FenceWatch, GcJob, Members, Owner, Tier, bucket, keys};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;
use uuid::Uuid;

use super::harness::{Bucket, TestBroker, batch_values};

/// Options to adopt, with a wait after fencing that is far too short for a real cluster.
fn adopt_options(bucket: &Bucket, dir: &TempDir) -> RestoreOptions {
    RestoreOptions {
        adopt: true,
        testing: TestHooks {
            adopt_wait: Some(Duration::from_millis(100)),
            stop_before: None,
        },
        ..RestoreOptions::new(&bucket.url(), dir.path().join("new"))
    }
}

/// Starts a cluster with a topic `t` that has at least 300 records in the tier.
async fn start_filled_cluster(bucket: &Bucket) -> TestBroker {
    let mut old = TestBroker::start(bucket).await;
    old.create("t", 1).await;
    for number in 0..40 {
        old.fill("t", 0, number).await;
    }
    old.wait_until_tiered(&["t"]).await;
    old
}

#[tokio::test(flavor = "multi_thread")]
async fn an_adopted_cluster_stops_writing_and_its_garbage_is_deleted_after_the_grace_period() {
    let bucket = Bucket::new();
    let mut old = start_filled_cluster(&bucket).await;
    let id = old.topic_id("t").await;
    let dir = tempfile::tempdir().unwrap();
    let report = restore(adopt_options(&bucket, &dir)).await.unwrap();
    assert!(report.adopted);
    assert_eq!(report.problems_total, 0);
    let end = report.topics[0].partitions[0].end_offset;

    // Restart the old broker, because a starting broker checks for a fence before it commits its
    // first tier head.
    let mut old = old.restart(&bucket).await;
    for number in 40..60 {
        old.fill("t", 0, number).await;
    }
    Wait::seconds(60)
        .until("TIER_FENCED", async || {
            observe(old.findings().await, |all| {
                all.contains(&"TIER_FENCED".to_owned())
            })
        })
        .await;
    assert_eq!(
        old.status(&["t"]).await[0].tier_end_offset,
        Some(end as i64)
    );
    assert_eq!(old.values("t", 0).await, batch_values(0..60));
    old.stop().await;

    // Once it has written its metadata, the new cluster is the only one that can be restored.
    let mut new = TestBroker::start_on(dir.path().join("new"), &bucket, &[]).await;
    new.wait_until_tiered(&["t"]).await;
    let again = tempfile::tempdir().unwrap();
    let options = RestoreOptions {
        cluster: Some(report.cluster_id),
        ..RestoreOptions::new(&bucket.url(), again.path().to_owned())
    };
    let error = restore(options).await.unwrap_err().to_string();
    assert!(
        error.contains(&format!("adopted by cluster {}", report.new_cluster_id)),
        "{error}"
    );
    let options = RestoreOptions {
        dry_run: true,
        ..RestoreOptions::new(&bucket.url(), again.path().to_owned())
    };
    assert_eq!(
        restore(options).await.unwrap().cluster_id,
        report.new_cluster_id
    );

    let key = PartitionKey {
        topic: id.parse().unwrap(),
        index: 0,
    };
    let store = bucket.store();
    let newest = bucket::newest_manifest(&*store, report.new_cluster_id, key)
        .await
        .unwrap();
    let head = newest.value.unwrap().number;
    let limits = CacheLimits {
        chunk_bytes: 1 << 20,
        meta_bytes: 1 << 20,
    };
    let tier = Tier::new(store, report.new_cluster_id, limits);
    let garbage = keys::segment(
        report.cluster_id,
        key,
        Offset::new(7),
        LeaderEpoch(9),
        Uuid::from_u128(7),
    );
    tier.store()
        .put_if_absent(&garbage, "nothing".into())
        .await
        .unwrap();
    let watch = FenceWatch::default();
    watch.update_members(Members::single_broker());
    let owner = Owner {
        // The restored cluster's broker has id 2, because broker ids continue after those of the
        // old cluster.
        broker: 2,
        epoch: u64::MAX,
        process_id: Uuid::new_v4(),
    };
    watch.take_over(&tier, owner).await.unwrap();
    // The store takes its objects' times from the file system, whose clock may be coarse. So read
    // the current time from the file system too.
    let file_time = || {
        tempfile::tempfile()
            .unwrap()
            .metadata()
            .unwrap()
            .modified()
            .unwrap()
    };
    let aged = file_time() + Duration::from_millis(2);
    Wait::seconds(60)
        .until("all objects are older than 1 ms", async || {
            file_time() > aged
        })
        .await;
    let before = bucket.objects();
    let gc_job = |grace_ms| GcJob {
        key,
        as_of_ms: 0,
        live_manifests: vec![head],
        in_progress: Default::default(),
        grace_ms,
        clusters: vec![report.new_cluster_id, report.cluster_id],
        clock_object_id: Uuid::new_v4(),
    };
    let young = tier
        .collect_garbage(&gc_job(600_000), &watch, &|| 0)
        .await
        .unwrap();
    assert_eq!(young.deleted, 0);
    assert!(young.waiting > 1, "{young:?}");
    assert_eq!(bucket.objects(), before);
    let old_enough = tier
        .collect_garbage(&gc_job(1), &watch, &|| 0)
        .await
        .unwrap();
    assert_eq!(old_enough.deleted, young.waiting);
    assert_eq!(bucket.keys(&garbage), [""; 0]);
    let of_partition = keys::partition_prefix(report.cluster_id, key);
    let referenced = report.topics[0].partitions[0].objects as usize;
    assert_eq!(bucket.keys(&of_partition).len(), referenced);
    assert_eq!(new.values("t", 0).await, batch_values(0..end as usize / 10));
    new.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_truncated_object_is_detected_and_loses_only_its_own_records() {
    let bucket = Bucket::new();
    let mut old = start_filled_cluster(&bucket).await;
    let prefix = format!(
        "{}/{}/0/0000",
        old.cluster_id().await,
        old.topic_id("t").await
    );
    old.stop().await;
    let segments = bucket.keys(&prefix);
    bucket.truncate(&segments[1]);
    let dir = tempfile::tempdir().unwrap();
    let report = restore(adopt_options(&bucket, &dir)).await.unwrap();
    assert!(report.adopted);
    assert_eq!(report.problems_total, 1);
    let problem = &report.topics[0].partitions[0].problems[0];
    assert_eq!(
        (problem.kind, &problem.object_key),
        ("length", &segments[1])
    );
    let mut new = TestBroker::start_on(dir.path().join("new"), &bucket, &[]).await;
    let lost = Position::Offset(problem.end_offset as i64 - 1);
    let data = new.fetch("t", 0, lost).await.unwrap();
    assert!(data.error.is_some(), "{data:?}");
    let after = Position::Offset(problem.end_offset as i64);
    let data = new.fetch("t", 0, after).await.unwrap();
    assert_eq!(data.records[0].offset, problem.end_offset as i64);
    new.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_altered_object_is_detected_when_checksums_are_requested() {
    let bucket = Bucket::new();
    let mut old = start_filled_cluster(&bucket).await;
    let prefix = format!(
        "{}/{}/0/0000",
        old.cluster_id().await,
        old.topic_id("t").await
    );
    old.stop().await;
    let segment = bucket.keys(&prefix).remove(0);
    let path = bucket.path(&segment);
    let mut bytes = std::fs::read(&path).unwrap();
    bytes[500] ^= 1;
    std::fs::remove_file(&path).unwrap();
    std::fs::write(&path, bytes).unwrap();
    for (checksums, problems) in [(false, 0), (true, 1)] {
        let dir = tempfile::tempdir().unwrap();
        let options = RestoreOptions {
            checksums,
            dry_run: true,
            ..RestoreOptions::new(&bucket.url(), dir.path().to_owned())
        };
        assert_eq!(restore(options).await.unwrap().problems_total, problems);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_with_a_missing_manifest_is_neither_adopted_nor_fenced() {
    let bucket = Bucket::new();
    let mut old = start_filled_cluster(&bucket).await;
    let cluster = old.cluster_id().await;
    let prefix = format!("{cluster}/{}/0/manifest/", old.topic_id("t").await);
    old.stop().await;
    let newest = bucket.keys(&prefix).pop().unwrap();
    bucket.remove(&newest);
    let dir = tempfile::tempdir().unwrap();
    let error = restore(adopt_options(&bucket, &dir))
        .await
        .unwrap_err()
        .to_string();
    assert!(
        error.contains(&newest) && error.contains("without --adopt"),
        "{error}"
    );
    assert_eq!(bucket.keys(&format!("{cluster}/fence")), [""; 0]);
    assert!(!dir.path().join("new").exists());
}
