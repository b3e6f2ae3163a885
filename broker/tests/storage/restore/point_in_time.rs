//! The point in time of a restore, and the recovery point that bounds what it can lack.

use std::time::{Duration, SystemTime};

use headwater_api_tests::gaps::last_gap;
use headwater_broker::config::Settings;
use headwater_broker::program::restore::{OffsetChoice, RestoreOptions, restore};
use headwater_wait::Wait;

use super::harness::{Bucket, TestBroker, batch_values};

fn now_ms() -> i64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_ends_inside_a_segment_and_the_new_cluster_continues_after_a_gap() {
    let bucket = Bucket::new();
    let mut old = TestBroker::start(&bucket).await;
    old.create("t", 1).await;
    for number in 0..23 {
        let clock_error_ms = if number == 1 { 60_000 } else { 0 };
        old.fill_at("t", number, now_ms() + clock_error_ms).await;
    }
    let until_ms = now_ms();
    Wait::seconds(5)
        .until("the clock advances", async || now_ms() > until_ms + 1)
        .await;
    for number in 23..60 {
        old.fill_at("t", number + 1_000, now_ms()).await;
    }
    old.commit("readers", "t", &[(0, 500)]).await;
    old.wait_until_tiered(&["t"]).await;
    bucket.wait_for("groups").await;
    old.stop().await;

    let dir = tempfile::tempdir().unwrap();
    let options = |name: &str| RestoreOptions {
        checksums: true,
        ..RestoreOptions::new(&bucket.url(), dir.path().join(name))
    };
    let adopting = RestoreOptions {
        until_ms: Some(until_ms),
        adopt: true,
        ..options("adopting")
    };
    let error = restore(adopting).await.unwrap_err().to_string();
    assert!(error.contains("cannot adopt"), "{error}");
    // A restore must assume that the omitted records were the group's output. The group had no
    // offset yet at `until_ms`, so the restore moves it to the log start.
    let preview = RestoreOptions {
        until_ms: Some(until_ms),
        dry_run: true,
        ..options("preview")
    };
    let repeated = restore(preview).await.unwrap().repeats.repeated_records;
    assert_eq!(repeated[0].start_offset, 0);
    let report = restore(RestoreOptions {
        until_ms: Some(until_ms),
        offsets: OffsetChoice::Newest,
        ..options("second")
    })
    .await
    .unwrap();
    assert_eq!(report.problems_total, 0, "{report:#?}");
    let mut second = TestBroker::start_on(dir.path().join("second"), &bucket, &[]).await;
    assert_eq!(second.values("t", 0).await, batch_values(0..23));
    assert_eq!(second.committed("readers").await[0].offset, 230);

    // The restore has omitted the records from offset 230 on, although the old cluster's object
    // still holds them. The restored partition must skip their offsets (a gap).
    let gap = last_gap(&second.running, "t", 0);
    assert!(gap.start == 230 && gap.end >= 600, "{gap:?}");
    for number in 23..60 {
        second.fill("t", 0, number).await;
    }
    let tier_end = second.wait_until_tiered(&["t"]).await[0].tier_end_offset;
    let end = 23 + usize::try_from(tier_end.unwrap() - gap.end).unwrap() / 10;
    assert_eq!(second.values("t", 0).await, batch_values(0..60));
    second.stop().await;
    let again = restore(RestoreOptions {
        cluster: Some(report.new_cluster_id),
        ..options("third")
    })
    .await
    .unwrap();
    assert_eq!(again.problems_total, 0, "{again:#?}");
    let mut third = TestBroker::start_on(dir.path().join("third"), &bucket, &[]).await;
    assert_eq!(third.values("t", 0).await, batch_values(0..end));
    third.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn with_a_recovery_point_a_single_batch_reaches_the_tier() {
    let bucket = Bucket::new();
    let set = |settings: &mut Settings| {
        settings.tier.as_mut().unwrap().recovery_point = Some(Duration::from_secs(1))
    };
    let mut broker = TestBroker::start_with_overrides(&bucket, set).await;
    broker.create("t", 1).await;
    for number in 0..2 {
        broker.fill("t", 0, number).await;
        let end = Some(10 * (number as i64 + 1));
        Wait::seconds(30)
            .until("the batch is tiered", async || {
                broker.status(&["t"]).await[0].tier_end_offset == end
            })
            .await;
    }
    broker.stop().await;
}
