//! The stored data from feature level 13 on. Each fixture has four parts. `bucket` is the tier. `broker`
//! was restored from it to a point in time. `drill` is a test restore from that broker's objects,
//! and has never started. `untiered` is an unrelated broker without a tier. Level 14 adds
//! further brokers without a tier. The module of each one describes it.

mod clock;
mod group_records;
mod linked_directory;
mod loss;
mod ordered_queue;
mod registry;
mod restored;
mod reversal;
mod schema;
mod standby;
mod untiered;
mod write;

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use headwater_api_tests::queues::delivered_offsets;
use headwater_api_tests::transactions::{COMMIT, Committed, Till};
use headwater_broker::program::restore::{RestoreOptions, RestoreReport, restore};
use headwater_broker::runtime::auth::Principal;
use headwater_broker::tier::store::{self, StoreMetrics, StoreOptions};
use headwater_core::group::GroupDescription;
use headwater_core::metadata::{Image, LocalBackend, Topic};
use headwater_core::names::TopicName;
use headwater_core::node::transfer::uses_bucket;
use headwater_log::OsDisk;
use headwater_test_support::archive;
use headwater_tier::recovery::{OffsetChoice, RestorePlan, ScanOptions};
use headwater_tier::{CacheLimits, Store, Tier};
use tempfile::TempDir;

use super::{copy, fixture, flights, keyed_records};
use crate::{Harness, mirror};

/// Settings under which nothing expires, however old the fixture is.
const UNTIERED_SETTINGS: [(&str, &str); 3] = [
    ("node_name", "broker-1"),
    ("topics.retention_time", "forever"),
    ("groups.offsets_retention", "36500d"),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restored_brokers_of_level_13_open_and_their_bucket_restores() {
    verify(fixture("data-0.2-level-13").path()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn brokers_of_level_14_open_with_all_their_new_data() {
    verify_level_14(fixture("data-0.3-level-14").path()).await;
}

/// Also saves the fixture, if `HEADWATER_FIXTURE` names an archive that does not exist.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_fixture_can_be_written_again() {
    let written = write::write().await;
    verify_level_14(copy_of(written.path()).path()).await;
    if let Some(target) = std::env::var_os("HEADWATER_FIXTURE") {
        archive::pack(written.path(), target.as_ref());
    }
}

fn copy_of(source: &Path) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    copy(source, dir.path());
    dir
}

fn now_ms() -> i64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64
}

fn open_metadata(data_dir: &Path) -> LocalBackend {
    LocalBackend::open(Arc::new(OsDisk::open(data_dir).unwrap())).unwrap()
}

fn topic<'a>(image: &'a Image, name: &str) -> &'a Topic {
    let name = TopicName::parse(name, "default").unwrap();
    image.topic(&name).unwrap()
}

fn open_store(root: &Path) -> Arc<dyn Store> {
    let options = StoreOptions::default();
    let metrics = StoreMetrics::default();
    store::open(&bucket_url(root), None, root, &options, &metrics).unwrap()
}

fn bucket_url(root: &Path) -> String {
    format!("fs://{}", root.join("bucket").display())
}

/// Returns settings under which nothing expires, however old the fixture is.
fn settings(url: &str) -> [(&str, &str); 7] {
    [
        ("node_name", "broker-1"),
        ("tier.url", url),
        ("tier.commit_interval", "250ms"),
        ("tier.snapshot_interval", "1s"),
        ("compaction.check_interval", "100ms"),
        ("topics.retention_time", "forever"),
        ("groups.offsets_retention", "36500d"),
    ]
}

async fn preview(root: &Path) -> anyhow::Result<RestoreReport> {
    let options = RestoreOptions::new(&bucket_url(root), root.join("preview"));
    restore(RestoreOptions {
        dry_run: true,
        checksums: true,
        ..options
    })
    .await
}

async fn describe(harness: &Harness, name: &str) -> GroupDescription {
    let broker = harness.broker.facade();
    let group = broker.group_key("", name).unwrap();
    let described = broker.describe_group(&Principal::local(), &group).await;
    described.unwrap()
}

async fn verify_level_14(root: &Path) {
    // This comes first, because `verify` starts brokers that write to the bucket.
    restored::verify(root).await;
    tokio::join!(
        Box::pin(verify(root)),
        Box::pin(ordered_queue::verify(root)),
        Box::pin(registry::verify(root)),
        Box::pin(clock::verify(root)),
        Box::pin(loss::verify(root)),
        Box::pin(linked_directory::verify(root)),
        Box::pin(standby::verify(root)),
        Box::pin(reversal::verify(root)),
    );
}

async fn verify(root: &Path) {
    verify_bucket(root).await;
    verify_broker(root, "drill", &["tiered commit"], 1).await;
    verify_broker(root, "broker", &["tiered commit", "local commit"], 2).await;
    untiered::verify(&root.join("untiered")).await;
}

async fn verify_bucket(root: &Path) {
    // The preview tests two stored formats. It needs the lineages (each cluster's name and
    // ancestry) to choose among the bucket's clusters. It needs the log ends in the backups of
    // offsets to choose the earlier of a group's two committed offsets.
    let report = preview(root).await.unwrap();
    assert_eq!(
        (report.problems_total, report.unread_objects),
        (0, Vec::new())
    );
    let repeated = report.repeats.repeated_records.iter();
    let mut repeated =
        Vec::from_iter(repeated.map(|it| (&*it.group, it.start_offset, it.committed_offset)));
    repeated.sort_unstable();
    assert_eq!(repeated, [("default/billing", 1, 2), ("default/q", 17, 17)]);

    let cache = CacheLimits {
        chunk_bytes: 1 << 20,
        meta_bytes: 1 << 20,
    };
    let tier = Tier::new(open_store(root), report.cluster_id, cache);
    let lineage = tier.lineage(report.cluster_id).await.unwrap().unwrap();
    assert!(lineage.predecessors.contains_key(&lineage.parent.unwrap()));
    assert!(lineage.parameters.until_ms.is_some());

    let plan = RestorePlan::plan(&tier, ScanOptions::default(), OffsetChoice::Consistent);
    let scans = plan.await.unwrap().scan.partition_scans;
    let manifests = || scans.iter().filter_map(|scan| scan.manifest.as_ref());
    assert_eq!(manifests().map(|it| it.mapped_end.get()).max(), Some(3));
    let entries = manifests().flat_map(|it| &it.entries);
    assert_eq!(entries.filter(|it| it.is_truncated).count(), 1);
}

async fn verify_broker(root: &Path, name: &str, committed: &[&str], group_offset: i64) {
    let dir = copy_of(&root.join(name));
    // Check the pause before starting the broker, because a start ends a pause whose time has
    // passed.
    assert!(open_metadata(dir.path()).image().is_cleanup_paused());

    let mut harness = Harness::start_on(dir, &settings(&bucket_url(root))).await;
    let kept = [
        harness.values("kept", 0).await,
        harness.values("kept", 1).await,
    ];
    assert_eq!(kept.concat(), flights(40));
    let image = harness.broker.image();
    let through_bucket = image.topics().filter(|it| uses_bucket(it));
    assert!(
        through_bucket
            .map(|it| it.name.as_str())
            .eq(["default/kept"])
    );
    assert_eq!(
        keyed_records(&mut harness, "stock").await.0,
        ["1 fig=1", "2 pear=2"]
    );
    assert_eq!(harness.read_with(0, Committed).await, committed);
    assert_eq!(harness.billing_offsets().await, [group_offset]);
    Till::start(&harness, "till")
        .await
        .write("new", COMMIT)
        .await;
    assert_eq!(
        harness.read_with(0, Committed).await,
        [committed, &["new"]].concat()
    );
    verify_queue(&mut harness, name == "broker").await;
    verify_mirror(&mut harness, name == "broker").await;
    harness.broker.stop().await.unwrap();
}

/// Checks the fixture's queue. `has_states` is false for the `drill` restore, which has the queue's
/// start offsets but not the states of its records.
async fn verify_queue(harness: &mut Harness, has_states: bool) {
    let (offsets, count, letters) = if has_states {
        (17..18, 2, 39..40)
    } else {
        (17..20, 1, 0..0)
    };
    let offsets = Vec::from_iter(offsets);
    harness.await_backlog("q", offsets.len() as i64).await;
    let jobs = harness.pull("q", offsets.len()).await;
    assert_eq!(
        (delivered_offsets(&jobs), jobs[0].delivery_count),
        (offsets, count)
    );
    assert_eq!(harness.values("q.dlq", 0).await, flights(40)[letters]);
}

/// Checks the fixture's mirror. `has_data` is false for the `drill` restore, which has the mirror
/// but not the copied record, because that never reached the tier.
async fn verify_mirror(harness: &mut Harness, has_data: bool) {
    assert_eq!(
        harness.read_only("copied").await,
        (true, mirror::NAME.to_owned())
    );
    if has_data {
        assert_eq!(harness.values("copied", 0).await, ["mirrored"]);
        let group = describe(harness, "standby").await;
        assert!(group.offsets[0].1.checkpoint.is_some());
    }
    harness.promote(true).await;
    assert_eq!(
        harness.produce("copied", 0, &["own"]).await,
        i64::from(has_data)
    );
}
