//! Transactions of each client that has them, and their markers and aborted batches for all readers.

use std::collections::BTreeSet;

use headwater_client::types::TopicConfig;
use headwater_client::{ProducerConfig, ProducerRecord};
use serde_json::{Value, json};

use crate::client::{ClientProcess, ConsumedRecord, KafkaClient};
use crate::fixture::{Fixture, PARTITIONS, TOPIC};

/// The name of a topic with one partition, and of the group that consumes it.
const SOURCE: &str = "payments";
const SOURCE_RECORDS: u64 = 7;
const COMMITTED_OFFSET: i64 = 3;
/// Enough for each client's partitioner to use all partitions.
const KEYS_PER_TRANSACTION: usize = 6;

/// The transactions of [`write`], in order.
const ALL: [&str; 4] = ["first", "aborted", "fenced", "last"];
const COMMITTED: [&str; 2] = ["first", "last"];

pub(crate) async fn runs_transactions(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    write(&fixture, client).await;
    assert_read(&fixture, client).await;
}

/// For clients without a transactional producer.
pub(crate) async fn reads_past_transactions(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    write(&fixture, &KafkaClient::named("librdkafka")).await;
    assert_read(&fixture, client).await;
}

/// Commits a transaction and aborts one. A second producer then fences the third, and commits.
async fn write(fixture: &Fixture, client: &KafkaClient) {
    create_source(fixture).await;
    let has_offsets = client.name != "kcat";
    let mut first = client.start(&fixture.bootstrap, &["transact", TOPIC, SOURCE]);
    for (name, offset, end) in [
        ("first", COMMITTED_OFFSET, "commit"),
        ("aborted", SOURCE_RECORDS.cast_signed(), "abort"),
    ] {
        begin_and_send(&mut first, name).await;
        if has_offsets {
            run(&mut first, &format!("offset {offset}")).await;
        }
        run(&mut first, end).await;
        if has_offsets {
            let offsets = fixture.client.admin().group_offsets(SOURCE).await.unwrap();
            let offsets: Vec<i64> = offsets.iter().map(|it| it.offset).collect();
            assert_eq!(offsets, [COMMITTED_OFFSET], "after the {end}");
        }
    }
    begin_and_send(&mut first, "fenced").await;

    let mut second = client.start(&fixture.bootstrap, &["transact", TOPIC]);
    begin_and_send(&mut second, "last").await;
    // If this ended the open transaction, the next commit would fail.
    first.send_line("commit");
    let outcome: Vec<Value> = first.take(1).await;
    let error = outcome[0]["error"].to_string().to_lowercase();
    let is_fenced = error.contains("fence") || error.contains("epoch");
    assert!(is_fenced, "{outcome:?}");
    run(&mut second, "commit").await;
}

async fn create_source(fixture: &Fixture) {
    let admin = fixture.client.admin();
    let created = admin.create_topic(SOURCE, 1, TopicConfig::default(), false);
    created.await.unwrap();
    let producer = fixture.client.producer(ProducerConfig::new()).unwrap();
    for _ in 0..SOURCE_RECORDS {
        let sent = producer.send(ProducerRecord::new(SOURCE, "x")).await;
        sent.unwrap().await.unwrap();
    }
}

fn keys(transaction: &str) -> impl Iterator<Item = String> {
    (0..KEYS_PER_TRANSACTION).map(move |number| format!("{transaction}-{number}"))
}

async fn begin_and_send(producer: &mut ClientProcess, transaction: &str) {
    run(producer, "begin").await;
    let keys: Vec<String> = keys(transaction).collect();
    run(producer, &format!("send {}", keys.join(" "))).await;
}

async fn run(producer: &mut ClientProcess, command: &str) {
    producer.send_line(command);
    let done = json!({"done": command.split(' ').next()});
    assert_eq!(producer.take::<Value>(1).await, [done]);
}

async fn assert_read(fixture: &Fixture, client: &KafkaClient) {
    assert_holds(&fixture.read_all().await, &COMMITTED);
    let committed = client.with(&[("ISOLATION_LEVEL", "read_committed")]);
    let mut readers = vec![(*client, &ALL[..])];
    // This version has no isolation level.
    if client.name != "kafka-python-2.0" {
        readers.push((committed, &COMMITTED));
    }
    for (reader, transactions) in readers {
        let count = (transactions.len() * KEYS_PER_TRANSACTION).to_string();
        let args = ["read", TOPIC, &count, "0"];
        assert_holds(&reader.run(&fixture.bootstrap, &args).await, transactions);
    }
}

/// Asserts that these are the records of the transactions, and that each spans all partitions. The
/// last transaction then shows that the reader has passed the others everywhere.
fn assert_holds(read: &[ConsumedRecord], transactions: &[&str]) {
    let expected: BTreeSet<String> = transactions.iter().flat_map(|it| keys(it)).collect();
    let read_keys: BTreeSet<String> = read.iter().map(|it| it.key.clone()).collect();
    assert_eq!((read_keys, read.len()), (expected.clone(), expected.len()));
    for transaction in transactions {
        let records = read.iter().filter(|it| it.key.starts_with(transaction));
        let partitions: BTreeSet<u32> = records.map(|it| it.partition).collect();
        assert_eq!(partitions.len(), PARTITIONS as usize, "{transaction}");
    }
}
