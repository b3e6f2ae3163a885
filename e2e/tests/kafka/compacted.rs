//! Tests that every client can read a compacted topic from the tier. Its log has fillers, which
//! stand for removed offsets, and batches that have lost some records.

use std::collections::BTreeSet;

use headwater_client::{
    Batch, BatchBuilder, Compression, Position, ProducerConfig, Record, ResetTo,
};
use headwater_e2e::{QUICK_COMPACTION, free_port};
use headwater_record::BatchHeader;
use headwater_wait::observe;

use crate::client::{ConsumedRecord, KafkaClient};
use crate::cluster::{GROUP, WAIT};
use crate::fixture::{Fixture, PARTITIONS, TOPIC, sorted};

const CODECS: [Compression; 5] = [
    Compression::None,
    Compression::Gzip,
    Compression::Snappy,
    Compression::Lz4,
    Compression::Zstd,
];

/// Only the tombstone of this key remains.
const DELETED: &str = "deleted";

pub(crate) async fn reads_a_compacted_tiered_topic(client: &KafkaClient) {
    let port = free_port();
    let listen = format!("listen.kafka=127.0.0.1:{port}");
    let settings = [&listen, "tier.url=fs:", "groups.first_rebalance_delay=0s"];
    let settings = settings.into_iter().chain(QUICK_COMPACTION);
    let fixture = Fixture::single_broker(port, settings.map(str::to_owned).collect()).await;
    let mut expected = fill_and_compact(&fixture).await;
    let middle = assert_layout(&fixture).await;

    let total = expected.len() + PARTITIONS as usize;
    let args = ["read", TOPIC, &total.to_string(), "0"];
    let mut reader = client.start(&fixture.bootstrap, &args);
    let mut read: Vec<ConsumedRecord> = reader.take(expected.len()).await;
    assert_eq!(sorted(read.clone()), expected);
    append(&fixture, &[batch(Compression::None, &["later"])]).await;
    read.extend(reader.finish().await);
    expected = sorted(fixture.read_all().await);
    assert_eq!(sorted(read), expected);

    // Partition 0 starts at its first filler, and partition 1 inside a later one.
    let inside = middle.base_offset.get() + 1;
    let (admin, topics) = (fixture.client.admin(), [(TOPIC.to_owned(), vec![1])]);
    let to = ResetTo::Position(Position::Offset(inside));
    admin
        .reset_offsets(GROUP, &topics, to, false)
        .await
        .unwrap();
    expected.retain(|record| record.partition == 0 || record.offset >= inside);
    let args = ["group", TOPIC, &expected.len().to_string(), GROUP];
    let read = client.run(&fixture.bootstrap, &args).await;
    assert_eq!(sorted(read), expected);
}

/// Returns the records that remain, once they are in the tier only.
async fn fill_and_compact(fixture: &Fixture) -> Vec<ConsumedRecord> {
    let removed = || batch(Compression::None, &[DELETED; 4]);
    let mut batches = vec![removed()];
    for codec in CODECS {
        let [one, other] = [1, 2].map(|number| format!("{codec}-{number}"));
        let keys = [DELETED, &one, DELETED, &other, DELETED];
        batches.extend([batch(codec, &keys), removed()]);
    }
    let mut tombstone = BatchBuilder::new(Compression::None);
    tombstone.push(&record(DELETED, None)).unwrap();
    batches.push(tombstone.build().unwrap());
    append(fixture, &batches).await;
    let mut expected = sorted(fixture.read_all().await);
    expected.retain(|record| record.key != DELETED || record.value.is_none());

    fixture.broker.run(&format!(
        "topic edit {TOPIC} --cleanup-policy compact --max-compaction-lag 100ms"
    ));
    WAIT.until("the topic is compacted", async || {
        observe(sorted(fixture.read_all().await), |read| *read == expected)
    })
    .await;
    WAIT.until("the local copies are deleted", async || {
        let status = fixture.client.admin().tier_status(&[TOPIC]).await.unwrap();
        observe(status.partitions, |partitions| {
            let is_cold = partitions.iter();
            let is_cold = is_cold.filter(|it| it.local_start_offset == it.high_watermark);
            is_cold.count() == PARTITIONS as usize
        })
    })
    .await;
    expected
}

/// Asserts that partition 1 starts with a filler (a batch that stands for removed offsets), and has
/// a partly compacted batch in each codec. Returns a filler that lies between two of those batches.
async fn assert_layout(fixture: &Fixture) -> BatchHeader {
    let consumer = fixture.client.consumer().topic(TOPIC, Position::Earliest);
    let mut consumer = consumer.until_latest(true).build().await.unwrap();
    let mut headers: Vec<BatchHeader> = Vec::new();
    while let Some(raw) = consumer.next_raw().await.unwrap() {
        if raw.partition == 1 {
            headers.extend(raw.batches.iter().map(|batch| *batch.header()));
        }
    }
    assert!(headers[0].is_filler(), "{headers:?}");
    let filtered = headers.iter().filter(|it| !it.is_filler() && it.has_gaps());
    let codecs: BTreeSet<String> = filtered.map(|it| it.compression().to_string()).collect();
    assert_eq!(codecs, CODECS.map(|codec| codec.to_string()).into());
    let mut later = headers.into_iter().skip_while(BatchHeader::is_filler);
    later.find(BatchHeader::is_filler).unwrap()
}

fn record(key: &str, value: Option<String>) -> Record {
    Record {
        timestamp_ms: 1_700_000_000_000,
        key: Some(key.to_owned().into()),
        value: value.map(Into::into),
        ..Record::default()
    }
}

fn batch(codec: Compression, keys: &[&str]) -> Batch {
    let mut builder = BatchBuilder::new(codec);
    for key in keys {
        builder.push(&record(key, Some(key.repeat(50)))).unwrap();
    }
    builder.build().unwrap()
}

/// Appends the batches to each partition.
async fn append(fixture: &Fixture, batches: &[Batch]) {
    let producer = fixture.client.producer(ProducerConfig::new()).unwrap();
    for partition in 0..PARTITIONS {
        for batch in batches {
            let sent = producer.send_batch(TOPIC, partition, batch.clone());
            sent.await.unwrap().await.unwrap();
        }
    }
}
