//! Tests of consumers and tables on compacted topics, whose logs have offsets without records,
//! partly compacted batches and tombstones.

use futures::TryStreamExt as _;
use headwater_client::{Batch, Client, ConsumerRecord, Error, Position, Record, Table};
use headwater_record::{LeaderEpoch, Offset, Retained};

use crate::fake::FakeBroker;

/// Appends one batch. A record is written `key=value`, `key` for a tombstone, or `=value` without a
/// key.
async fn append(client: &Client, partition: u32, timestamp_ms: i64, records: &[&'static str]) {
    let record = |text: &&'static str| {
        let parts = text.split_once('=');
        let key = parts.map_or(*text, |(key, _)| key);
        Record {
            key: (!key.is_empty()).then(|| key.into()),
            value: parts.map(|(_, value)| value.into()),
            timestamp_ms,
            ..Record::default()
        }
    };
    let records = records.iter().map(record).collect();
    client
        .append("t", partition, None, records)
        .await
        .expect("stored");
}

/// Removes the records of partition 0 that are not at the `kept` offsets.
fn compact(broker: &FakeBroker, kept: &[u64]) {
    let mut state = broker.state();
    for batch in &mut state.topics.get_mut("default/t").expect("it exists")[0].batches {
        let decoded = batch.decode(usize::MAX).expect("it is valid");
        let offsets = batch.header().base_offset..batch.header().end_offset();
        match decoded
            .retain(|key| kept.contains(&key.offset.get()))
            .expect("it is small")
        {
            Retained::All => {}
            Retained::Some(filtered) => *batch = filtered,
            Retained::None => *batch = Batch::filler(offsets, LeaderEpoch(0), None),
        }
    }
}

fn text(record: &ConsumerRecord) -> String {
    let key = String::from_utf8_lossy(record.key.as_deref().expect("it has a key"));
    match &record.value {
        Some(value) => format!("{key}={}", String::from_utf8_lossy(value)),
        None => key.into_owned(),
    }
}

fn rows(table: &Table) -> Vec<String> {
    table.iter().map(text).collect()
}

/// Returns a broker with records at the offsets 4 and 6, in a log that ends at 2 billion.
async fn sparse_log() -> FakeBroker {
    let broker = FakeBroker::start(1).await;
    for _ in 0..3 {
        append(&broker.client(), 0, 1, &["k=v"; 4]).await;
    }
    compact(&broker, &[4, 6]);
    let tail = Batch::filler(
        Offset::new(12)..Offset::new(2_000_000_000),
        LeaderEpoch(0),
        None,
    );
    let mut state = broker.state();
    state.topics.get_mut("default/t").expect("it exists")[0]
        .batches
        .push(tail);
    state.batches_per_message_max = 1;
    drop(state);
    broker
}

#[tokio::test]
async fn a_consumer_reaches_the_end_from_any_offset() {
    let broker = sparse_log().await;
    for (start, expected) in [
        (0, &[4, 6][..]),
        (2, &[4, 6]),
        (5, &[6]),
        (7, &[]),
        (1_000, &[]),
    ] {
        let builder = broker
            .client()
            .consumer()
            .topic("t", Position::Offset(start));
        let consumer = builder.until_latest(true).build().await.expect("it exists");
        let records: Vec<_> = consumer
            .into_stream()
            .try_collect()
            .await
            .expect("all are valid");
        let offsets: Vec<u64> = records.iter().map(|record| record.offset).collect();
        assert_eq!(offsets, expected, "from {start}");
    }
    assert!(
        broker
            .state()
            .subscriptions
            .iter()
            .all(|it| it.accepts_gaps)
    );
}

#[tokio::test]
async fn next_progress_reports_the_position_after_a_filler() {
    let broker = sparse_log().await;
    let builder = broker.client().consumer().topic("t", Position::Earliest);
    let mut consumer = builder.build().await.expect("it exists");
    for expected in [(0, 4), (2, 8), (0, 12), (0, 2_000_000_000)] {
        let batch = consumer
            .next_progress()
            .await
            .expect("it is valid")
            .expect("it follows");
        assert_eq!((batch.records.len(), batch.next_offset), expected);
    }
}

#[tokio::test]
async fn a_table_is_the_same_before_and_after_compaction() {
    let broker = FakeBroker::start(1).await;
    let client = broker.client();
    append(&client, 0, 9, &["b=1", "gone=1", "=keyless", "a=1"]).await;
    append(&client, 0, 1, &["b=2", "empty=", "gone"]).await;
    for kept in [&[0, 1, 2, 3, 4, 5, 6][..], &[2, 3, 4, 5, 6], &[2, 3, 4, 5]] {
        compact(&broker, kept);
        let table = client.table("t").build().await.expect("it is small");
        assert_eq!(rows(&table), ["a=1", "b=2", "empty="]);
        assert_eq!((table.len(), table.keyless_records()), (3, 1));
        assert_eq!(table.get("b").map(|record| record.offset), Some(4));
        assert_eq!(table.get("gone"), None);
    }
}

#[tokio::test]
async fn a_table_follows_changes() {
    let broker = FakeBroker::start(2).await;
    let client = broker.client();
    append(&client, 0, 1, &["a=1", "b=1"]).await;
    let mut table = client.table("t").build().await.expect("it is small");
    for (partition, records, expected) in [
        (0, ["a", "b=2"], &["b=2"][..]),
        (1, ["c=1", "c=2"], &["b=2", "c=2"]),
    ] {
        append(&client, partition, 2, &records).await;
        let changes = table.next_changes().await.expect("it is small");
        assert_eq!(changes.iter().map(text).collect::<Vec<_>>(), records);
        assert_eq!(rows(&table), expected);
    }
}

#[tokio::test]
async fn a_key_in_two_partitions_has_the_value_with_the_later_timestamp() {
    let broker = FakeBroker::start(2).await;
    let client = broker.client();
    append(&client, 0, 20, &["a=later", "b=kept"]).await;
    append(&client, 1, 10, &["a=earlier", "b=deleted", "b"]).await;
    let table = client.table("t").build().await.expect("it is small");
    assert_eq!(rows(&table), ["a=later", "b=kept"]);
    let second = client.table("t").partitions([1]).build().await;
    assert_eq!(rows(&second.expect("it is small")), ["a=earlier"]);
}

#[tokio::test]
async fn a_key_that_is_replaced_and_compacted_during_the_read_is_not_lost() {
    let broker = FakeBroker::start(1).await;
    let client = broker.client();
    append(&client, 0, 1, &["a=1", "b=1"]).await;
    let set_unreadable = |unreadable| {
        broker
            .state()
            .topics
            .get_mut("default/t")
            .expect("it exists")[0]
            .unreadable = unreadable;
    };
    set_unreadable(Some(("READ_FAILED", true)));
    let table = tokio::spawn(client.table("t").build());
    broker
        .wait_until("the end is resolved", |state| {
            !state.subscriptions.is_empty()
        })
        .await;
    append(&client, 0, 2, &["a=2"]).await;
    compact(&broker, &[1, 2]);
    set_unreadable(None);
    let table = table
        .await
        .expect("it does not panic")
        .expect("it is small");
    assert_eq!(rows(&table), ["a=2", "b=1"]);
}

#[tokio::test]
async fn only_live_records_count_against_the_memory_limit() {
    let broker = FakeBroker::start(1).await;
    let client = broker.client();
    append(&client, 0, 1, &["a=1", "b=1", "a=2", "b", "c=1", "c=2"]).await;
    let mut table = client
        .table("t")
        .bytes_max(700)
        .build()
        .await
        .expect("two keys fit");
    append(&client, 0, 1, &["d=1"]).await;
    for _ in 0..2 {
        let error = table
            .next_changes()
            .await
            .expect_err("three keys do not fit");
        assert!(
            matches!(
                error,
                Error::TableTooLarge {
                    keys: 3,
                    limit: 700,
                    ..
                }
            ),
            "{error}"
        );
    }
}
