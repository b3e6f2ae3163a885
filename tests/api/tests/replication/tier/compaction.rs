//! Compacted topics shrink in the bucket, and stay readable and restorable.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_api_tests::gaps::{await_gaps, last_gap};
use headwater_api_tests::kafka;
use headwater_api_tests::tier::shorten_gc;
use headwater_api_tests::transactions::{ABORT, COMMIT, Committed, Till, Uncommitted};
use headwater_broker::program::restore::{RestoreOptions, restore};

use super::*;

const KEYS: usize = 20;

/// The offset and the value of each record, by key.
type Records = BTreeMap<Bytes, Vec<(i64, Option<Bytes>)>>;

fn url(bucket: &Path) -> String {
    format!("fs://{}", bucket.join("tier").display())
}

/// Starts a broker whose tier is in the directory `bucket`.
async fn start(dir: TempDir, bucket: &Path, form: &str) -> Harness {
    let url = url(bucket);
    let mut settings = vec![
        ("form", form),
        ("tier.url", &url),
        ("tier.snapshot_interval", "1s"),
        ("listen.kafka", "127.0.0.1:0"),
        ("compaction.check_interval", "200ms"),
    ];
    settings.extend(SHORT_INTERVALS);
    let harness = Harness::start_with_overrides(dir, &settings, shorten_gc).await;
    await_gaps(&harness.broker).await;
    harness
}

async fn start_with_topic(bucket: &Path) -> Harness {
    let mut harness = start(tempfile::tempdir().unwrap(), bucket, "true").await;
    let config = v1::TopicConfig {
        segment_bytes: Some(SEGMENT_BYTES),
        cleanup_policy: Some(v1::CleanupPolicy::Compact.into()),
        min_dirty_percent: Some(1),
        delete_retention_ms: Some(500),
        ..v1::TopicConfig::default()
    };
    harness.create_with("t", 1, config).await.unwrap();
    harness
}

fn bucket_bytes(bucket: &Path) -> i64 {
    let sizes = segment_files(bucket).into_iter();
    let sizes = sizes.filter_map(|file| Some(file.metadata().ok()?.len() as i64));
    sizes.sum()
}

fn key(n: usize) -> Bytes {
    format!("key {}", n % KEYS).into()
}

async fn put(harness: &mut Harness, records: impl IntoIterator<Item = (Bytes, Option<String>)>) {
    let record = |(key, value): (Bytes, Option<String>)| v1::Record {
        key: Some(key),
        value: value.map(Bytes::from),
        ..v1::Record::default()
    };
    let request = v1::ProduceRequest {
        topic: "t".to_owned(),
        partition: Some(0),
        records: records.into_iter().map(record).collect(),
        ..v1::ProduceRequest::default()
    };
    harness.producer.produce(request).await.unwrap();
}

/// Appends `value(n)` under `key(n)`, in batches of ten.
async fn overwrite(harness: &mut Harness, range: std::ops::Range<usize>) {
    for first in range.step_by(10) {
        put(
            harness,
            (first..first + 10).map(|n| (key(n), Some(value(n)))),
        )
        .await;
    }
}

/// Seals the earlier records, with a record that does not fit in their segment.
async fn seal(harness: &mut Harness) {
    let value = "x".repeat(SEGMENT_BYTES as usize);
    put(harness, [(Bytes::from("seal"), Some(value))]).await;
}

async fn grpc_records(harness: &mut Harness) -> Records {
    let mut records = Records::new();
    let mut next = 0;
    loop {
        let data = harness.fetch("t", 0, offset(next)).await.unwrap();
        assert_eq!(data.error, None);
        for record in data.records {
            let versions = records.entry(record.key.unwrap()).or_default();
            versions.push((record.offset, record.value));
        }
        next = data.next_offset;
        if next >= data.high_watermark {
            records.remove(&b"seal"[..]);
            return records;
        }
    }
}

async fn kafka_records(harness: &Harness) -> Records {
    let mut client = kafka::Client::connect(harness).await;
    let mut records = Records::new();
    let mut next = 0;
    loop {
        let (end, bytes) = kafka::fetch(&mut client, "t", next, 0).await;
        for batch in headwater_record::batches(bytes).map(Result::unwrap) {
            let is_data = !batch.header().is_control();
            for stored in batch.records(1 << 20).unwrap() {
                let offset = stored.offset.to_i64();
                if is_data && offset >= next {
                    let versions = records.entry(stored.record.key.unwrap()).or_default();
                    versions.push((offset, stored.record.value));
                }
            }
            next = batch.header().end_offset().to_i64();
        }
        if next >= end {
            records.remove(&b"seal"[..]);
            return records;
        }
    }
}

async fn wait_for_tier_end(harness: &mut Harness, end: i64) {
    let is_reached = |status: &v1::PartitionTierStatus| status.tier_end_offset == Some(end);
    harness.settle_if("t", is_reached).await;
}

async fn wait_for_records(harness: &mut Harness, expected: &Records) {
    WAIT.until("only the latest values remain", async || {
        grpc_records(harness).await == *expected
    })
    .await;
}

/// Returns the records that [`overwrite`] writes for the numbers in `range`.
fn latest(range: std::ops::Range<usize>) -> Records {
    let record = |n| (key(n), vec![(n as i64, Some(value(n).into()))]);
    range.map(record).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_bucket_shrinks_and_both_protocols_read_the_latest_values() {
    let bucket = tempfile::tempdir().unwrap();
    let mut harness = start_with_topic(bucket.path()).await;
    overwrite(&mut harness, 0..1_000).await;
    put(&mut harness, (0..5).map(|n| (key(n), None))).await;
    seal(&mut harness).await;
    let mut expected = latest(985..1_000);
    // This tombstone stays, because compaction never removes the last record in the tier.
    expected.insert(key(4), vec![(1_004, None)]);
    wait_for_records(&mut harness, &expected).await;
    assert_eq!(kafka_records(&harness,).await, expected);
    WAIT.until("the replaced objects are deleted", async || {
        observe(bucket_bytes(bucket.path()), |bytes| {
            *bytes < SEGMENT_BYTES / 2
        })
    })
    .await;
    assert_eq!(harness.verify(true).await.0, []);
    assert_eq!(harness.finding("COMPACTION_STUCK").await, None);
    let removed = "headwater_compaction_removed_records_total{location=\"tier\"}";
    assert_eq!(harness.metric(removed).await as u64, 989);
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_cluster_reads_and_compacts_the_old_clusters_objects() {
    let bucket = tempfile::tempdir().unwrap();
    let mut old = start_with_topic(bucket.path()).await;
    overwrite(&mut old, 0..200).await;
    seal(&mut old).await;
    wait_for_records(&mut old, &latest(180..200)).await;
    WAIT.until("the bucket has a snapshot and the topic", async || {
        let files = files(bucket.path());
        let has = |part| files.iter().any(|it| it.to_str().unwrap().contains(part));
        has("/metadata/") && has("/topic-")
    })
    .await;
    old.broker.stop().await.unwrap();
    let old_objects = segment_files(bucket.path());

    let dir = tempfile::tempdir().unwrap();
    let mut options = RestoreOptions::new(&url(bucket.path()), dir.path().to_owned());
    options.checksums = true;
    assert_eq!(restore(options).await.unwrap().problems_total, 0);
    let mut new = start(dir, bucket.path(), "false").await;
    assert_eq!(grpc_records(&mut new,).await, latest(180..200));
    let resumed = new
        .cluster
        .resume_cleanup(v1::ResumeCleanupRequest::default())
        .await;
    assert!(resumed.unwrap().into_inner().was_paused);
    overwrite(&mut new, 200..210).await;
    seal(&mut new).await;
    let gap = last_gap(&new.broker, "t", 0);
    assert_eq!(gap.start, 200);
    let mut expected = latest(190..210);
    for (offset, _) in expected.values_mut().flatten() {
        if *offset >= gap.start {
            *offset += gap.end - gap.start;
        }
    }
    wait_for_records(&mut new, &expected).await;
    assert_eq!(new.verify(true).await.0, []);
    assert!(
        old_objects.iter().all(|file| file.exists()),
        "they are held"
    );
    new.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_object_raises_a_finding_while_uploads_continue() {
    let bucket = tempfile::tempdir().unwrap();
    let mut harness = start_with_topic(bucket.path()).await;
    overwrite(&mut harness, 0..10).await;
    seal(&mut harness).await;
    wait_for_tier_end(&mut harness, 10).await;
    let Harness { dir, broker, .. } = harness;
    broker.stop().await.unwrap();
    for file in segment_files(bucket.path()) {
        std::fs::remove_file(file).unwrap();
    }
    let mut harness = start(dir, bucket.path(), "false").await;
    seal(&mut harness).await;
    let stuck = async || harness.finding("COMPACTION_STUCK").await;
    let finding = WAIT.until("the finding", stuck).await;
    assert!(finding.message.contains("is missing"), "{finding:?}");
    seal(&mut harness).await;
    wait_for_tier_end(&mut harness, 12).await;
    harness.broker.stop().await.unwrap();
}

/// Writes 24 transactions to three keys, of which the odd ones abort. One more spans them all and
/// aborts. Returns the committed values.
async fn write_transactions(harness: &mut Harness) -> Vec<String> {
    let (mut long, mut short) = (
        Till::start(harness, "long").await,
        Till::start(harness, "short").await,
    );
    let padding = "x".repeat(SEGMENT_BYTES as usize / 3);
    let mut committed = Vec::new();
    for n in 0..24 {
        long.send(0, &format!("{} long", n % 3)).await.unwrap();
        let value = format!("{} {n} {padding}", n % 3);
        short
            .write(&value, if n % 2 == 0 { COMMIT } else { ABORT })
            .await;
        committed.extend((n % 2 == 0).then_some(value));
    }
    assert!(
        harness.tier_status("t").await[0]
            .tier_end_offset
            .is_none_or(|end| end == 0),
        "uploads wait for the last stable offset"
    );
    long.end(ABORT).await.unwrap();
    // These seal all segments with the records above.
    for n in 0..6 {
        short.write(&format!("seal-{n} {padding}"), ABORT).await;
    }
    committed
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn aborted_records_stay_hidden_in_the_tier_and_after_a_restore() {
    let bucket = tempfile::tempdir().unwrap();
    let mut harness = start(tempfile::tempdir().unwrap(), bucket.path(), "true").await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    let committed = write_transactions(&mut harness).await;
    Wait::seconds(60)
        .until("the records are only in the tier", async || {
            observe(harness.settle("t").await[0].local_start_offset, |it| {
                *it >= 72
            })
        })
        .await;
    assert_eq!(harness.read_with(0, Committed).await, committed);
    assert_eq!(harness.read_with(0, Uncommitted).await.len(), 54);
    harness.broker.stop().await.unwrap();

    let dir = tempfile::tempdir().unwrap();
    restore(RestoreOptions::new(
        &url(bucket.path()),
        dir.path().to_owned(),
    ))
    .await
    .unwrap();
    let mut restored = start(dir, bucket.path(), "false").await;
    Till::start(&restored, "long")
        .await
        .write("new", COMMIT)
        .await;
    assert_eq!(
        restored.read_with(0, Committed).await,
        [committed, vec!["new".to_owned()]].concat()
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_aborted_record_replaces_none_in_the_tier() {
    let bucket = tempfile::tempdir().unwrap();
    let mut harness = start_with_topic(bucket.path()).await;
    let committed = write_transactions(&mut harness).await;
    Wait::seconds(60)
        .until("one record per key remains", async || {
            let values = harness.read_with(0, Uncommitted).await;
            observe(
                values.iter().filter(|it| !it.starts_with("seal")).count(),
                |it| *it == 3,
            )
        })
        .await;
    assert_eq!(harness.read_with(0, Committed).await, committed[9..]);
}
