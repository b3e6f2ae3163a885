//! Producing records and verifying them.

use bytes::Bytes;
use headwater_client::{Client, ProducerConfig, ProducerRecord};

use crate::{History, read_all};

/// Maximum number of history violations printed.
const VIOLATIONS_MAX: usize = 10;

/// Sends `count` unique records round-robin to all partitions, and waits until all are
/// acknowledged.
pub async fn produce(client: &Client, topic: &str, partition_count: u32, count: u32) -> History {
    let producer = client
        .producer(ProducerConfig::new())
        .expect("the defaults work");
    let producer_tag = rand::random::<u64>();
    let mut sent = Vec::new();
    for number in 0..count {
        let value = Bytes::from(format!("{producer_tag:x}-{number}"));
        let record = ProducerRecord::new(topic, value.clone()).partition(number % partition_count);
        let delivery = producer.send(record).await.expect("it is accepted");
        sent.push((value, delivery));
    }
    let mut history = History::default();
    for (value, delivery) in sent {
        let stored = delivery.await.expect("it is stored");
        let offset = stored.offset.expect("acks are enabled");
        history.record_acked(stored.partition, offset, value);
    }
    producer.close().await.expect("all is stored");
    history
}

/// Reads a topic from the start and asserts that every acknowledged record appears exactly once, at
/// its offset.
pub async fn expect_intact(client: &Client, topic: &str, history: &History) {
    let violations = history.violations(&read_all(client, topic).await);
    assert!(
        violations.is_empty(),
        "{} violations in {topic}, the first: {:#?}",
        violations.len(),
        &violations[..violations.len().min(VIOLATIONS_MAX)]
    );
}
