//! The old cluster keeps running alongside the restored one. Objects that its retention and topic
//! deletions would remove are kept until the hold is released.

use std::time::Duration;

use headwater_broker::config::Settings;
use headwater_broker::program::restore::{
    ReleaseOptions, RestoreOptions, RestoreReport, release_hold, restore,
};
use headwater_wait::Wait;
use tempfile::TempDir;
use uuid::Uuid;

use super::harness::{self, Bucket, TestBroker, batch_values};

/// Number of batches, of ten records each.
const BATCHES: usize = 60;

/// Sets a grace period shorter than a configuration file allows.
fn short_gc(settings: &mut Settings) {
    let tier = settings.tier.as_mut().unwrap();
    tier.gc_grace = Duration::from_secs(2);
    tier.gc_interval = Duration::from_secs(2);
}

/// Starts a cluster with the topics `kept` and `gone`.
async fn start_filled_cluster(bucket: &Bucket) -> TestBroker {
    let mut old = TestBroker::start_with_overrides(bucket, short_gc).await;
    for topic in ["kept", "gone"] {
        old.create(topic, 1).await;
        for number in 0..BATCHES {
            old.fill(topic, 0, number).await;
        }
    }
    old.wait_until_tiered(&["kept", "gone"]).await;
    old
}

fn restore_options(bucket: &Bucket, dir: &TempDir) -> RestoreOptions {
    RestoreOptions::new(&bucket.url(), dir.path().join("new"))
}

fn end_of(report: &RestoreReport, topic: usize) -> usize {
    report.topics[topic].partitions[0].end_offset as usize / 10
}

const WAIT: Wait = Wait::seconds(60).every_ms(100);

/// Waits long enough for a deletion to happen if nothing prevents it. To measure that time, it
/// starts a separate cluster that no restore refers to, and waits until that cluster has deleted
/// records and a topic from its bucket.
async fn await_deletions_without_a_hold() {
    let bucket = Bucket::new();
    let mut control = start_filled_cluster(&bucket).await;
    let cluster = control.cluster_id().await;
    let kept = control.topic_id("kept").await;
    let oldest = bucket.keys(&format!("{cluster}/{kept}/0/0000")).remove(0);
    control.delete_records("kept", 0, 300).await;
    control.retain_bytes("kept", 128 << 10).await;
    control.delete_topic("gone").await;
    WAIT.until("the garbage is deleted", async || {
        !bucket.path(&oldest).exists() && control.running.image().deleted_topics().count() == 0
    })
    .await;
    control.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn retention_and_topic_deletion_in_the_old_cluster_spare_objects_that_the_restored_one_references()
 {
    let bucket = Bucket::new();
    let old = start_filled_cluster(&bucket).await;
    let dir = tempfile::tempdir().unwrap();
    let report = restore(restore_options(&bucket, &dir)).await.unwrap();
    let gone_end = end_of(&report, 0);
    let kept_end = end_of(&report, 1);
    assert_eq!(report.topics[1].topic, "default/kept");
    assert!(gone_end > 30 && kept_end > 30);
    let cluster = report.cluster_id;
    let holder = report.new_cluster_id;
    let hold = format!("{cluster}/hold-{holder}");
    assert_eq!(bucket.keys(&format!("{cluster}/hold-")), [hold.as_str()]);
    assert_eq!(report.holds.len(), 1);
    assert_eq!(report.holds[0].cluster_id, cluster);

    // The broker's last check for holds predates the hold and stays valid for half a minute, which
    // is longer than this test's grace period. Restart the broker, so that it checks again before
    // it deletes anything.
    let mut old = old.restart_with_overrides(&bucket, short_gc).await;
    let segment_prefix = |topic: &str| format!("{cluster}/{topic}/0/0000");
    let kept = old.topic_id("kept").await;
    let gone = old.topic_id("gone").await;
    let before = [segment_prefix(&kept), segment_prefix(&gone)].map(|prefix| bucket.keys(&prefix));
    old.delete_records("kept", 0, 300).await;
    old.retain_bytes("kept", 128 << 10).await;
    old.delete_topic("gone").await;
    WAIT.until("the finding", async || {
        old.findings().await.contains(&"TIER_HELD".to_owned())
    })
    .await;
    WAIT.until("the tier's start", async || {
        old.status(&["kept"]).await[0].tier_start_offset >= Some(300)
    })
    .await;
    await_deletions_without_a_hold().await;
    for (prefix, before) in [segment_prefix(&kept), segment_prefix(&gone)]
        .iter()
        .zip(&before)
    {
        let after = bucket.keys(prefix);
        assert!(before.iter().all(|key| after.contains(key)), "{prefix}");
    }
    // The old cluster still uploads new segments.
    for number in BATCHES..BATCHES + 20 {
        old.fill("kept", 0, number).await;
    }
    old.wait_until_tiered(&["kept"]).await;
    assert!(bucket.keys(&segment_prefix(&kept)).len() > before[0].len());

    let mut new = TestBroker::start_on(dir.path().join("new"), &bucket, &[]).await;
    assert_eq!(new.values("kept", 0).await, batch_values(0..kept_end));
    assert_eq!(new.values("gone", 0).await, batch_values(0..gone_end));
    assert!(!new.findings().await.contains(&"TIER_HELD".to_owned()));
    new.stop().await;

    let options = |holder| ReleaseOptions {
        from: bucket.url(),
        credentials_dir: None,
        cluster,
        holder,
    };
    let error = release_hold(options(Uuid::nil()))
        .await
        .unwrap_err()
        .to_string();
    assert!(error.contains(&holder.to_string()), "{error}");
    release_hold(options(holder)).await.unwrap();
    let mut old = old.restart_with_overrides(&bucket, short_gc).await;
    WAIT.until("the garbage is deleted", async || {
        let remaining = bucket.keys(&segment_prefix(&kept));
        bucket.keys(&format!("{cluster}/{gone}/")).is_empty()
            && before[0].iter().any(|key| !remaining.contains(key))
    })
    .await;
    assert!(!old.findings().await.contains(&"TIER_HELD".to_owned()));
    old.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_generation_restore_holds_every_cluster_whose_objects_it_references() {
    let bucket = Bucket::new();
    let first = start_filled_cluster(&bucket).await;
    first.stop().await;
    let dir = tempfile::tempdir().unwrap();
    let second_dir = dir.path().join("2");
    let options = RestoreOptions::new(&bucket.url(), second_dir.clone());
    let second = restore(options).await.unwrap();
    let mut broker = TestBroker::start_on(second_dir, &bucket, &[]).await;
    for number in end_of(&second, 1)..end_of(&second, 1) + 20 {
        broker.fill("kept", 0, number).await;
    }
    broker.wait_until_tiered(&["kept"]).await;
    broker.stop().await;
    let options_for = |cluster: Uuid, adopt: bool, name: &str| RestoreOptions {
        cluster: Some(cluster),
        adopt,
        testing: harness::no_wait(),
        ..RestoreOptions::new(&bucket.url(), dir.path().join(name))
    };
    let third = restore(options_for(second.new_cluster_id, false, "3"))
        .await
        .unwrap();
    let hold = |cluster, holder| format!("{cluster}/hold-{holder}");
    let holds = || {
        bucket
            .objects()
            .into_keys()
            .filter(|key| key.contains("/hold-"))
            .collect::<Vec<_>>()
    };
    let mut expected = vec![
        hold(second.cluster_id, second.new_cluster_id),
        hold(second.cluster_id, third.new_cluster_id),
        hold(second.new_cluster_id, third.new_cluster_id),
    ];
    expected.sort();
    assert_eq!(holds(), expected);

    // A cluster whose objects another one holds cannot be adopted.
    let error = restore(options_for(second.new_cluster_id, true, "4"))
        .await
        .unwrap_err();
    let error = error.to_string();
    let holder = third.new_cluster_id.to_string();
    assert!(
        error.contains(&holder) && error.contains("tier release"),
        "{error}"
    );
    assert_eq!(
        bucket.keys(&format!("{}/fence", second.new_cluster_id)),
        [""; 0]
    );
    assert!(!dir.path().join("4").exists());
    let options = ReleaseOptions {
        from: bucket.url(),
        credentials_dir: None,
        cluster: second.new_cluster_id,
        holder: third.new_cluster_id,
    };
    release_hold(options).await.unwrap();
    let fourth = restore(options_for(second.new_cluster_id, true, "4"))
        .await
        .unwrap();
    assert!(fourth.adopted);
    let held: Vec<Uuid> = fourth.holds.iter().map(|hold| hold.cluster_id).collect();
    assert_eq!(
        held,
        [second.cluster_id],
        "the first cluster's objects are held, not adopted"
    );
    expected.retain(|key| *key != hold(second.new_cluster_id, third.new_cluster_id));
    expected.push(hold(second.cluster_id, fourth.new_cluster_id));
    expected.sort();
    assert_eq!(holds(), expected);
}
