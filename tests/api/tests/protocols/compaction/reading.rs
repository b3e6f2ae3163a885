//! Reads compacted partitions through gRPC: locally, forwarded, and from the tier.

use std::ops::Range;

use headwater_api_tests::groups::{Member, open};
use headwater_api_tests::queues::delivered_offsets;
use headwater_api_tests::transactions::{ABORT, Till, Uncommitted};
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_proto::v1::position::Position;
use headwater_proto::v1::subscribe_response::Message;
use headwater_wait::{Wait, observe};
use tokio_stream::StreamExt as _;

use crate::*;

const QUICK: [(&str, &str); 2] = [
    ("compaction.check_interval", "100ms"),
    ("storage.retention_check_interval", "100ms"),
];

/// The offsets whose records outlive compaction.
const LIVE: [i64; 7] = [10, 21, 22, 25, 30, 31, 32];

/// The offsets of the produced batches. Compaction removes the first entirely, removes some records
/// of the next two, and leaves the last intact.
const BATCHES: [Range<i64>; 4] = [0..10, 10..20, 20..30, 30..33];

/// The offsets of an aborted transaction. Compaction removes its records, and its marker is the
/// last entry of the log.
const ABORTED: Range<i64> = 33..39;

const END: i64 = 40;

/// Returns the record for an offset. Those in `LIVE` have unique keys. All others share one key,
/// which the tombstone at offset 29 deletes.
fn record_at(offset: i64) -> v1::Record {
    let key = if LIVE.contains(&offset) { offset } else { -1 };
    v1::Record {
        key: Some(key.to_string().into()),
        value: (offset != 29).then(|| offset.to_string().into()),
        timestamp_ms: Some(1_000 + offset),
        ..v1::Record::default()
    }
}

/// Creates the topic `t`, and waits until only its live records remain. The first reads also fill
/// the tail cache, which must not serve the removed records afterwards.
async fn create_compacted(harness: &mut Harness) {
    let config = v1::TopicConfig {
        cleanup_policy: Some(v1::CleanupPolicy::Compact.into()),
        delete_retention_ms: Some(0),
        max_compaction_lag_ms: Some(100),
        ..v1::TopicConfig::default()
    };
    harness.create_with("t", 1, config).await.unwrap();
    for offsets in BATCHES {
        let records: Vec<_> = offsets.map(record_at).collect();
        let request = message!(ProduceRequest {
            topic: "t",
            partition: 0,
            records
        });
        harness.producer.produce(request).await.unwrap();
    }
    let mut till = Till::start(harness, "till").await;
    for _ in ABORTED {
        till.send(0, "aborted").await.unwrap();
    }
    till.end(ABORT).await.unwrap();
    Wait::seconds(60)
        .until("only the live records remain", async || {
            let values = harness.read_with(0, Uncommitted).await;
            observe(values, |it| *it == LIVE.map(|offset| offset.to_string()))
        })
        .await;
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Form {
    Records,
    Stored,
    Dense,
}

impl Form {
    const ALL: [Form; 3] = [Form::Records, Form::Stored, Form::Dense];

    fn encoding(self) -> v1::Encoding {
        match self {
            Form::Records => v1::Encoding::Records,
            Form::Stored | Form::Dense => v1::Encoding::Batches,
        }
    }

    /// Returns the offsets of the records from `from` on, and checks their contents.
    fn offsets(self, data: v1::PartitionData, from: i64) -> Vec<i64> {
        assert_eq!(data.error, None);
        let plain = data.records.into_iter();
        let mut records: Vec<_> = plain
            .map(|it| (it.offset, it.key, it.timestamp_ms))
            .collect();
        for batch in headwater_record::batches(data.batches) {
            let batch = batch.unwrap();
            let header = batch.header();
            // This is the check of the released SDK. The offset deltas then equal the indexes.
            let is_dense = header.record_count - 1 == header.last_offset_delta;
            assert!(is_dense || self == Form::Stored, "{header:?}");
            let stored = batch.records(usize::MAX).unwrap().into_iter();
            let stored = stored.filter(|it| !header.is_control() && it.offset.to_i64() >= from);
            records.extend(stored.map(|it| {
                (
                    it.offset.to_i64(),
                    it.record.key,
                    Some(it.record.timestamp_ms),
                )
            }));
        }
        for (offset, key, timestamp_ms) in &records {
            let expected = record_at(*offset);
            assert_eq!((key, timestamp_ms), (&expected.key, &expected.timestamp_ms));
        }
        records.into_iter().map(|(offset, ..)| offset).collect()
    }
}

async fn fetch(harness: &mut Harness, from: i64, form: Form, max_bytes: i32) -> v1::PartitionData {
    let entry = message!(FetchPartition {
        topic: "t",
        position: offset(from)
    });
    let request = message!(FetchRequest {
        partitions: vec![entry],
        encoding: form.encoding(),
        accepts_gaps: form == Form::Stored,
        max_bytes
    });
    let response = harness.consumer.fetch(request).await.unwrap();
    response.into_inner().partitions.remove(0)
}

async fn read(harness: &mut Harness, mut from: i64, form: Form, max_bytes: i32) -> Vec<i64> {
    let mut offsets = Vec::new();
    while from < END {
        let data = fetch(harness, from, form, max_bytes).await;
        let next_offset = data.next_offset;
        offsets.extend(form.offsets(data, from));
        assert!(next_offset > from, "{form:?} is stuck at {from}");
        from = next_offset;
    }
    offsets
}

async fn subscribe(harness: &mut Harness, from: i64, form: Form) -> Vec<i64> {
    let request = message!(SubscribeRequest {
        subscriptions: vec![message!(Subscription {
            topic: "t",
            start: offset(from)
        })],
        until_latest: true,
        encoding: form.encoding(),
        accepts_gaps: form == Form::Stored,
        max_bytes: 1
    });
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let mut offsets = Vec::new();
    while let Some(response) = stream.next().await {
        if let Some(Message::Data(data)) = response.unwrap().message {
            offsets.extend(form.offsets(data, from));
        }
    }
    offsets
}

async fn check_reads(harness: &mut Harness) {
    for from in [0, 4, 11, 22, 23, 26, 31, 33, 39] {
        let expected: Vec<_> = LIVE.into_iter().filter(|offset| *offset >= from).collect();
        for form in Form::ALL {
            for max_bytes in [1, 0] {
                let offsets = read(harness, from, form, max_bytes).await;
                assert_eq!(offsets, expected, "{form:?} from {from}");
            }
            assert_eq!(
                subscribe(harness, from, form).await,
                expected,
                "{form:?} from {from}"
            );
        }
    }
    let stored = fetch(harness, 20, Form::Stored, 1).await.batches;
    assert!(headwater_record::headers(&stored).any(|header| header.has_gaps()));
    let after_filler = fetch(harness, 0, Form::Records, 1).await;
    assert_eq!(Form::Records.offsets(after_filler, 0), [10]);
}

async fn check_positions(harness: &mut Harness) {
    let last = LIVE.into_iter().rev().zip(1..);
    let last = last.map(|(offset, count)| (Position::LastN(count), offset));
    let times = [(0, 10), (1_011, 21), (1_023, 25), (1_033, END)];
    let times = times.map(|(ms, offset)| (Position::TimestampMs(ms), offset));
    let more = [
        (Position::LastN(0), END),
        (Position::LastN(30), 10),
        (Position::LastN(99), 0),
    ];
    for (requested, expected) in last.chain(times).chain(more) {
        let entry = message!(ListOffsetsPartition {
            position: position(requested)
        });
        let request = message!(ListOffsetsRequest {
            topic: "t",
            partitions: vec![entry]
        });
        let response = harness.topics.list_offsets(request).await.unwrap();
        let resolved = response.into_inner().offsets.remove(0);
        assert_eq!(
            (resolved.offset, resolved.error),
            (expected, None),
            "{requested:?}"
        );
    }
}

/// Commits `committed` for the group `idle`, and returns its state.
async fn lag_at(harness: &Harness, committed: i64) -> v1::GroupPartition {
    let mut member = Member::join(harness, open("idle", &["t"])).await.unwrap();
    member.receive_until(|it| !it.positions.is_empty()).await;
    member.positions.values_mut().for_each(|it| *it = committed);
    assert_eq!(member.commit().await, []);
    member.leave().await;
    let request = message!(GetGroupRequest { group: "idle" });
    let group = GroupServiceClient::new(harness.channel.clone())
        .get_group(request)
        .await;
    group.unwrap().into_inner().partitions.remove(0)
}

async fn check_lag(harness: &Harness) {
    assert_eq!(lag_at(harness, 31).await.lag, Some(2));
    let done = lag_at(harness, 33).await;
    assert_eq!((done.lag, done.lag_ms), (Some(0), Some(0)));
}

async fn check_progress(harness: &mut Harness, in_tier: bool) {
    Wait::seconds(60)
        .until("the progress is reported", async || {
            let request = message!(ListPartitionsRequest { topic: "t" });
            let listed = harness.topics.list_partitions(request).await.unwrap();
            let progress = listed.into_inner().partitions[0].compaction.unwrap();
            observe(progress, |it| {
                (it.compacted_end_offset, it.erase_end_offset, it.dirty_bytes) == (END, 32, 0)
                    && it.last_pass_time_ms.is_some()
                    && (it.in_tier, it.awaits_feature_level) == (in_tier, false)
            })
        })
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs CPU time for every form on three brokers"]
async fn exhaustive_every_broker_serves_a_compacted_partition_in_every_form() {
    let dirs = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let mut brokers = cluster::start_with(dirs.into(), &QUICK).await;
    create_compacted(&mut brokers[0]).await;
    for harness in &mut brokers {
        check_reads(harness).await;
        check_positions(harness).await;
        check_lag(harness).await;
        check_progress(harness, false).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replicated_partition_that_a_private_tier_cannot_hold_is_compacted_on_the_disks() {
    let dirs = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let settings = [&QUICK[..], &[("tier.url", "fs:")]].concat();
    let mut brokers = cluster::start_with(dirs.into(), &settings).await;
    create_compacted(&mut brokers[0]).await;
    check_reads(&mut brokers[0]).await;
    check_progress(&mut brokers[0], false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_compacted_tier_is_served_in_every_form() {
    let mut harness = Harness::start_with(&[&tier::FS[..], &QUICK[..1]].concat()).await;
    create_compacted(&mut harness).await;
    check_reads(&mut harness).await;
    check_positions(&mut harness).await;
    check_lag(&harness).await;
    check_progress(&mut harness, true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_queue_delivers_the_live_records_and_passes_the_gaps() {
    let mut harness = Harness::start_with(&QUICK).await;
    create_compacted(&mut harness).await;
    harness.declare_q().await;
    for live in LIVE.chunks(3) {
        let deliveries = harness
            .process("q", live.len(), v1::DeliveryOutcome::Accept)
            .await;
        assert_eq!(delivered_offsets(&deliveries), live);
    }
    harness.await_only_gaps().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fillers_count_neither_as_lag_nor_as_fetched_records() {
    let mut harness = Harness::start_with(&QUICK).await;
    create_compacted(&mut harness).await;
    check_lag(&harness).await;
    let harness = harness.restart(&QUICK).await;
    let mut member = Member::join(&harness, open("all", &["t"])).await.unwrap();
    member
        .receive_until(|it| it.positions.values().eq([&END]))
        .await;
    let samples = [
        r#"group_lag_records{namespace="default",group="idle",topic="default/t"} 0"#,
        "fetched_records_total 7",
    ];
    harness.await_samples(&samples).await;
    check_progress(&mut { harness }, false).await;
}
