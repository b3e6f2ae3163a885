//! Compaction of the local disk: its files, metrics and findings.

use std::fs;

use headwater_api_tests::cluster::{has_finding, segment};
use headwater_broker::runtime::findings::FindingReason;
use headwater_wait::{Wait, observe};

use crate::*;

const QUICK: [(&str, &str); 1] = [("compaction.check_interval", "20ms")];

async fn start(settings: &[(&str, &str)]) -> Harness {
    let mut harness = Harness::start_with(settings).await;
    let config = v1::TopicConfig {
        cleanup_policy: Some(v1::CleanupPolicy::Compact.into()),
        segment_bytes: Some(64 << 10),
        delete_retention_ms: Some(0),
        max_compaction_lag_ms: Some(100),
        compression: Some(v1::Compression::Zstd.into()),
        ..v1::TopicConfig::default()
    };
    harness.create_with("t", 1, config).await.unwrap();
    harness
}

async fn put(harness: &mut Harness, key: &str, value: Option<String>) {
    let records = vec![v1::Record {
        key: Some(key.to_owned().into()),
        value: value.map(Bytes::from),
        ..v1::Record::default()
    }];
    let request = message!(ProduceRequest {
        topic: "t",
        partition: 0,
        records
    });
    harness.producer.produce(request).await.unwrap();
}

async fn offsets(harness: &mut Harness) -> Vec<i64> {
    let data = harness.fetch("t", 0, earliest()).await.unwrap();
    data.records.iter().map(|record| record.offset).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaced_and_deleted_values_leave_the_directory() {
    let mut harness = start(&QUICK).await;
    let dir = segment(&harness).parent().unwrap().to_owned();
    for _ in 0..40 {
        let noise: String = (0..600).map(|_| uuid::Uuid::new_v4().to_string()).collect();
        put(&mut harness, "replaced", Some(noise.clone())).await;
        put(&mut harness, "deleted", Some(noise)).await;
    }
    put(&mut harness, "deleted", None).await;
    put(&mut harness, "replaced", Some("last".to_owned())).await;

    let dir_bytes = || -> u64 {
        let entries = fs::read_dir(&dir).unwrap().flatten();
        entries
            .flat_map(|it| it.metadata())
            .map(|it| it.len())
            .sum()
    };
    let metrics = harness.broker.metrics().compaction.disk.clone();
    Wait::seconds(60)
        .until("one record remains", async || {
            let removed = metrics.removed_records.get();
            observe((removed, dir_bytes()), |it| it.0 == 81 && it.1 < 4_096)
        })
        .await;
    let mut harness = harness.restart(&QUICK).await;
    assert_eq!(offsets(&mut harness).await, [81]);
    assert_eq!(harness.values("t", 0).await, ["last"]);
}

fn with_memory(limit: &str) -> [(&str, &str); 4] {
    [
        QUICK[0],
        ("limits.partitions_max", "100"),
        ("limits.connections_max", "100"),
        ("memory.limit_bytes", limit),
    ]
}

fn is_stuck(harness: &Harness) -> bool {
    has_finding(harness, FindingReason::CompactionStuck)
}

/// Returns a broker that has covered all records, and cannot decode the one at offset 0.
async fn stuck_broker() -> Harness {
    let mut harness = start(&with_memory("90MiB")).await;
    put(&mut harness, "large", Some("0".repeat(3 << 20))).await;
    put(&mut harness, "large", None).await;
    put(&mut harness, "other", Some("kept".to_owned())).await;
    Wait::seconds(60)
        .until("the finding", async || {
            let request = message!(ListPartitionsRequest { topic: "t" });
            let listed = harness.topics.list_partitions(request).await.unwrap();
            let progress = listed.into_inner().partitions[0].compaction.unwrap();
            is_stuck(&harness) && progress.compacted_end_offset == 3
        })
        .await;
    let data = harness.fetch("t", 0, offset(1)).await.unwrap();
    assert_eq!((data.records[0].offset, &data.records[0].value), (1, &None));
    harness
}

async fn wait_until_unblocked(mut harness: Harness) {
    Wait::seconds(60)
        .until("only the other key remains", async || {
            let remaining = offsets(&mut harness).await;
            observe((remaining, is_stuck(&harness)), |it| {
                *it == (vec![2], false)
            })
        })
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_batch_too_large_to_decode_raises_a_finding_until_the_memory_limit_is_raised() {
    let harness = stuck_broker().await;
    wait_until_unblocked(harness.restart(&with_memory("1GiB")).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleting_an_unreadable_batch_releases_the_later_tombstones() {
    let mut harness = stuck_broker().await;
    let partitions = [message!(DeleteRecordsPartition { before_offset: 1 })];
    let request = message!(DeleteRecordsRequest {
        topic: "t",
        partitions
    });
    harness.topics.delete_records(request).await.unwrap();
    wait_until_unblocked(harness).await;
}
