//! Numbered records, and an exactly-once job that copies them.

use std::ops::Range;

use headwater_client::{
    Client, ConsumerRecord, Position, ProducerConfig, ProducerRecord, TransactionConfig,
};
use headwater_e2e::read_all;

pub(super) const KEY_COUNT: u64 = 10;
/// The value of every record in an aborted transaction.
pub(super) const ABORTED: u64 = u64::MAX;
pub(super) const COPY_GROUP: &str = "copier";

/// Produces records of 1 KiB that do not compress, in small batches.
pub(super) async fn produce(client: &Client, topic: &str, numbers: Range<u64>) {
    let producer = client.producer(ProducerConfig::default()).unwrap();
    for number in numbers {
        let value = [&number.to_be_bytes()[..], &rand::random::<[u8; 1_016]>()].concat();
        let record = ProducerRecord::new(topic, value).key((number % KEY_COUNT).to_string());
        drop(producer.send(record).await.unwrap());
        if number % 10 == 9 {
            producer.flush().await.unwrap();
        }
    }
    producer.close().await.unwrap();
}

pub(super) fn number(record: &ConsumerRecord) -> u64 {
    u64::from_be_bytes(*record.value.as_ref().unwrap().first_chunk().unwrap())
}

/// Returns the numbers of the topic's committed records, sorted.
pub(super) async fn numbers(client: &Client, topic: &str) -> Vec<u64> {
    let mut numbers: Vec<u64> = read_all(client, topic).await.iter().map(number).collect();
    numbers.sort_unstable();
    numbers
}

pub(super) async fn committed(client: &Client, group: &str) -> u64 {
    let offsets = client.admin().group_offsets(group).await.unwrap();
    offsets
        .iter()
        .map(|committed| committed.offset as u64)
        .sum()
}

/// Copies the numbers in `in` to `out` until the group has read `input_count` records. An aborted
/// transaction precedes each committed one.
pub(super) async fn copy(client: &Client, input_count: u64) {
    let config = TransactionConfig::new(COPY_GROUP);
    let mut producer = client.transactional_producer(config).await.unwrap();
    let group = client.group(COPY_GROUP).topic("in").auto_commit(None);
    let mut consumer = group.start(Position::Earliest).build().await.unwrap();
    let output = |number: u64| {
        ProducerRecord::new("out", number.to_be_bytes().to_vec()).key(number.to_string())
    };
    let mut copied = committed(client, COPY_GROUP).await;
    while copied < input_count {
        let batch = tokio::time::timeout(std::time::Duration::from_secs(90), consumer.next_batch());
        let batch = batch.await.expect("the rest of the input arrives").unwrap();
        let mut transaction = producer.begin().await.unwrap();
        // The aborted transaction must leave records in the log. Each of these records fills a
        // whole batch, so at least the first is sent and stored before the abort.
        for _ in 0..3 {
            let record = ProducerRecord::new("out", ABORTED.to_be_bytes().repeat(2_500));
            transaction.send(record).await.unwrap();
        }
        transaction.abort().await.unwrap();
        let mut transaction = producer.begin().await.unwrap();
        for record in &batch.records {
            transaction.send(output(number(record))).await.unwrap();
        }
        transaction.consumed(&consumer, &batch).unwrap();
        transaction.commit().await.into_result().unwrap();
        copied += batch.records.len() as u64;
    }
    consumer.close().await.unwrap();
}
