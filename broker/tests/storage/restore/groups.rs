//! Committed offsets are restored with the records, and never point past them.

use headwater_broker::program::restore::{OffsetChoice, RestoreOptions, restore};
use headwater_proto::v1;

use super::harness::{Bucket, TestBroker};

#[tokio::test(flavor = "multi_thread")]
async fn a_group_resumes_at_its_offsets_clamped_to_the_restored_records() {
    let bucket = Bucket::new();
    let mut old = TestBroker::start(&bucket).await;
    old.create("orders", 2).await;
    for number in 0..40 {
        old.fill("orders", 0, number).await;
        old.fill("orders", 1, number).await;
    }
    let status = old.wait_until_tiered(&["orders"]).await;
    let end = status[1].tier_end_offset.unwrap();
    assert!((100..400).contains(&end), "{end}");
    old.commit("billing", "orders", &[(0, 100), (1, 400)]).await;
    bucket.wait_for("/groups/").await;
    old.stop().await;

    let dir = tempfile::tempdir().unwrap();
    let options = || RestoreOptions::new(&bucket.url(), dir.path().to_owned());
    // A restore must assume that the lost records were this group's output. It has no backup of the
    // group's offsets from before those records, so it moves the group to the log start.
    let preview = RestoreOptions {
        dry_run: true,
        ..options()
    };
    let repeated = restore(preview).await.unwrap().repeats.repeated_records;
    assert_eq!(
        Vec::from_iter(repeated.iter().map(|it| it.start_offset)),
        [0, 0]
    );

    let newest = RestoreOptions {
        offsets: OffsetChoice::Newest,
        ..options()
    };
    let report = restore(newest).await.unwrap();
    assert_eq!(report.repeats.unchecked_groups, ["default/billing"]);
    assert_eq!(report.groups, 1);
    let lowered = &report.lowered_offsets;
    assert_eq!(lowered.len(), 1, "{lowered:?}");
    assert_eq!(
        (lowered[0].from_offset, lowered[0].to_offset),
        (400, end as u64)
    );

    // The memory limit does not apply to restored groups.
    let new = TestBroker::start_without_group_memory(dir.path().to_owned(), &bucket).await;
    let committed = |offsets: Vec<v1::GroupOffset>| {
        offsets
            .into_iter()
            .map(|it| (it.partition, it.offset))
            .collect::<Vec<_>>()
    };
    assert_eq!(
        committed(new.committed("billing").await),
        [(0, 100), (1, end)]
    );
    // Only the first start imports the offsets.
    let new = new.restart(&bucket).await;
    assert_eq!(
        committed(new.committed("billing").await),
        [(0, 100), (1, end)]
    );
    new.stop().await;
}
