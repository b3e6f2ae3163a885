//! Writes the fixture with the current formats.

use std::fs;
use std::path::Path;
use std::time::Duration;

use headwater_api_tests::transactions::{ABORT, COMMIT, Till};
use headwater_broker::config::Settings;
use headwater_broker::program::restore::{RestoreOptions, RestoreReport, restore};
use headwater_proto::v1;
use headwater_proto::v1::DeliveryOutcome::{Accept, Reject, Release};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;

use super::{
    bucket_url, clock, copy, flights, linked_directory, loss, now_ms, ordered_queue, preview,
    registry, schema, settings, standby, untiered,
};
use crate::{Harness, mirror, record};

const WAIT: Wait = Wait::seconds(120).every_ms(100);

pub(super) async fn write() -> TempDir {
    let fixture = tempfile::tempdir().unwrap();
    let root = fixture.path();
    let untiered_dir = root.join("untiered");
    // The parts mostly wait for the brokers' timers, so write them concurrently.
    tokio::join!(
        Box::pin(write_restored(root)),
        Box::pin(untiered::write(&untiered_dir)),
        Box::pin(ordered_queue::write(root)),
        Box::pin(registry::write(root)),
        Box::pin(clock::write(root)),
        Box::pin(loss::write(root)),
        Box::pin(linked_directory::write(root)),
        Box::pin(standby::write(root)),
    );
    prune(root);
    fixture
}

/// Writes `bucket`, `broker` and `drill`.
async fn write_restored(root: &Path) {
    let url = bucket_url(root);
    let until_ms = Some(write_lost_cluster(root).await);

    let dir = tempfile::tempdir().unwrap();
    let options = RestoreOptions::new(&url, dir.path().to_owned());
    restore(RestoreOptions {
        until_ms,
        ..options
    })
    .await
    .unwrap();
    let (mut source, sources) = mirror::start_source(&[("topics.retention_time", "forever")]).await;
    let settings = [&settings(&url)[..], &[sources.setting()]].concat();
    let harness = Harness::start_on(dir, &settings).await;
    write_transactions(&harness, root, "local", 2).await;
    continue_queue(&harness).await;
    write_mirror(&mut source, &harness, root).await;
    harness.broker.stop().await.unwrap();
    copy(harness.dir.path(), &root.join("broker"));

    let options = RestoreOptions::new(&url, root.join("drill"));
    restore(RestoreOptions {
        drill: true,
        ..options
    })
    .await
    .unwrap();
}

/// Leaves a cluster in the bucket, and returns a time just before its last record.
async fn write_lost_cluster(root: &Path) -> i64 {
    let url = bucket_url(root);
    let mut harness = Harness::start_with(&settings(&url)).await;
    schema::register(&harness).await;
    write_compacted_topic(&mut harness).await;
    harness.create("kept", 2).await;
    for (partition, values) in (0..).zip(flights(40).chunks(20)) {
        let values = Vec::from_iter(values.iter().map(String::as_str));
        harness.produce("kept", partition, &values).await;
    }
    use_bucket_transport(&mut harness, root).await;
    start_queue(&harness).await;
    harness.create("t", 1).await;
    write_transactions(&harness, root, "tiered", 1).await;
    let until_ms = now_ms();
    WAIT.until("the clock advances", async || now_ms() > until_ms + 1)
        .await;
    harness.produce("kept", 0, &["too late"]).await;
    harness.broker.stop().await.unwrap();

    // Restart with a short recovery point, which makes the segments roll and upload. They have not
    // rolled before, so the last record shares its object with earlier records.
    let roll = |settings: &mut Settings| {
        settings.tier.as_mut().unwrap().recovery_point = Some(Duration::from_secs(2));
    };
    let mut harness = Harness::start_with_overrides(harness.dir, &settings(&url), roll).await;
    wait_for_bucket(root, "all records are uploaded", |report| {
        let partitions = report.topics.iter().flat_map(|topic| &topic.partitions);
        partitions.map(|it| it.end_offset).eq([21, 20, 0, 3, 4])
    })
    .await;
    WAIT.until("the tier is compacted", async || {
        let request = message!(ListPartitionsRequest { topic: "stock" });
        let listed = harness.topics.list_partitions(request).await.unwrap();
        observe(listed.into_inner().partitions[0].compaction, |progress| {
            progress.is_some_and(|it| it.in_tier && it.compacted_end_offset == 3)
        })
    })
    .await;
    // Wait until the last metadata snapshot is uploaded. If one arrived during the restore, the
    // cluster's history would seem to have forked.
    wait_for_bucket(root, "the last snapshot is uploaded", |report| {
        report.snapshot_revision == Some(harness.broker.image().revision().0)
    })
    .await;
    harness.broker.stop().await.unwrap();
    until_ms
}

/// Makes a topic replicate through the bucket. Also leaves a transfer object (batches on their way
/// to followers) in the bucket, as a lost cluster of several brokers would.
async fn use_bucket_transport(harness: &mut Harness, root: &Path) {
    let request = message!(UpdateTopicRequest {
        topic: message!(Topic { name: "kept" }),
        extended_config: message!(ExtendedTopicConfig {
            replication_transport: v1::ReplicationTransport::Bucket as i32
        })
    });
    harness.topics.update_topic(request).await.unwrap();
    let cluster = harness.broker.image().cluster().unwrap().id;
    let directory = root.join(format!("bucket/{cluster}/transfer"));
    fs::create_dir_all(&directory).unwrap();
    let name = format!("{:010}-{:020}-{:020}", 2, 7, 0);
    fs::write(directory.join(name), crate::batch(&["uncommitted"]).bytes()).unwrap();
}

async fn write_compacted_topic(harness: &mut Harness) {
    let config = message!(TopicConfig {
        cleanup_policy: v1::CleanupPolicy::Compact as i32,
        max_compaction_lag_ms: 1_i64
    });
    harness.create_with("stock", 1, config).await.unwrap();
    let records = [("pear", "1"), ("fig", "1"), ("pear", "2")].map(|(key, value)| v1::Record {
        key: Some(key.into()),
        ..record(value)
    });
    let request = message!(ProduceRequest {
        topic: "stock",
        partition: 0,
        records
    });
    harness.producer.produce(request).await.unwrap();
}

/// Aborts one transaction, commits another with `offset`, and waits for the backup of that offset.
async fn write_transactions(harness: &Harness, root: &Path, prefix: &str, offset: u64) {
    let mut till = Till::start(harness, "till").await;
    till.write(&format!("{prefix} abort"), ABORT).await;
    till.add_offset(offset as i64).await;
    till.write(&format!("{prefix} commit"), COMMIT).await;
    wait_for_bucket(root, "the offset has a backup", |report| {
        let lowered = report
            .lowered_offsets
            .iter()
            .filter(|it| it.group.ends_with("billing"))
            .map(|it| it.from_offset);
        let repeated = report
            .repeats
            .repeated_records
            .iter()
            .filter(|it| it.group.ends_with("billing"));
        lowered
            .chain(repeated.map(|it| it.committed_offset))
            .eq([offset])
    })
    .await;
}

/// Accepts all jobs but the last three of partition 1.
async fn start_queue(harness: &Harness) {
    harness.declare_q_on("kept").await;
    let mut jobs = harness.pull("q", 40).await;
    jobs.sort_by_key(|it| it.record.as_ref().unwrap().partition);
    harness.finish(&jobs[..37], Accept).await;
}

async fn continue_queue(harness: &Harness) {
    let jobs = harness.pull("q", 3).await;
    for (job, outcome) in jobs.into_iter().zip([Release, Accept, Reject]) {
        harness.finish(&[job], outcome).await;
    }
    harness.await_backlog("q", 1).await;
}

/// Mirrors a record and a group's offset. Only the mirror's metadata reaches the tier, and the
/// record does not.
async fn write_mirror(source: &mut Harness, harness: &Harness, root: &Path) {
    source.create("copied", 1).await;
    source.produce("copied", 0, &["mirrored"]).await;
    source.commit_at("standby", "copied", 0).await;
    harness.create_mirror(mirror::everything()).await.unwrap();
    harness.await_state(v1::MirrorState::Mirroring).await;
    wait_for_bucket(root, "a snapshot has the checkpoint", |report| {
        let image = harness.broker.image();
        image.mirrors().all(|it| it.checkpoint_time_ms.is_some())
            && report.snapshot_revision == Some(image.revision().0)
    })
    .await;
}

async fn wait_for_bucket(root: &Path, event: &str, check: impl Fn(&RestoreReport) -> bool) {
    WAIT.until(event, async || {
        observe(preview(root).await, |it| it.as_ref().is_ok_and(&check))
    })
    .await
    .unwrap();
}

/// Removes the preallocated files, which a clean stop leaves unused, and the empty directories,
/// which Git does not store.
fn prune(dir: &Path) {
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            prune(&path);
        } else if path.ends_with("reserve") || dir.ends_with("journal") {
            fs::remove_file(path).unwrap();
        }
    }
    if fs::read_dir(dir).unwrap().next().is_none() {
        fs::remove_dir(dir).unwrap();
    }
}
