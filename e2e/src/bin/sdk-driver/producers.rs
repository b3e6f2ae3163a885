//! The driver's commands for tests of the outcome that a producer reports for each record.

use anyhow::Result;
use futures::future::try_join_all;
use headwater_client::{Client, Error, ProducerConfig, ProducerRecord, RecordMetadata};
use tokio::task::JoinSet;

use crate::end_of_input;

/// The broker rejects this timestamp, so only a flush can report the failure. An oversized value would
/// already fail in `send`.
const FUTURE_MS: i64 = i64::MAX / 2;

pub(crate) fn print_ack(value: &str, stored: &RecordMetadata) {
    let offset = stored.offset.unwrap_or(u64::MAX);
    println!("ack {value} {} {offset}", stored.partition);
}

pub(crate) async fn flushers(client: &Client, topic: &str, count: usize) -> Result<()> {
    let producer = client.producer(ProducerConfig::new())?;
    let mut callers = JoinSet::new();
    for number in 0..count {
        let value = format!("flush-{number}");
        let mut record = ProducerRecord::new(topic, value).key(format!("k{number}"));
        record.timestamp_ms = (number % 10 == 0).then_some(FUTURE_MS);
        let producer = producer.clone();
        callers.spawn(async move {
            let flushed = async {
                drop(producer.send(record).await?);
                producer.flush().await
            };
            match flushed.await {
                Ok(()) => println!("flushed {number}"),
                Err(_) => println!("failed {number}"),
            }
        });
    }
    callers.join_all().await;
    Ok(())
}

pub(crate) async fn mixed(client: &Client, topic: &str, count: usize) -> Result<()> {
    let producer = client.producer(ProducerConfig::new())?;
    let mut deliveries = Vec::new();
    for number in 0..count {
        let value = format!("mixed-{number}");
        let mut record = ProducerRecord::new(topic, value.clone());
        record.key = (number != count / 2).then(|| format!("k{number}").into());
        deliveries.push((value, producer.send(record).await));
    }
    for (value, delivery) in deliveries {
        let outcome: Result<_, Error> = async { delivery?.await }.await;
        match outcome {
            Ok(stored) => print_ack(&value, &stored),
            Err(error) => println!("failed {value} {}", error.reason()),
        }
    }
    Ok(())
}

/// Creates a new producer for each record. A Rust client has no `close` that would flush them all,
/// so this awaits the deliveries at the end.
pub(crate) async fn idiom(client: &Client, topic: &str, count: usize) -> Result<()> {
    let mut deliveries = Vec::new();
    for number in 0..count {
        let record = ProducerRecord::new(topic, number.to_string()).key("k");
        deliveries.push(client.producer(ProducerConfig::new())?.send(record).await?);
    }
    try_join_all(deliveries).await?;
    Ok(())
}

pub(crate) async fn burst(client: &Client, topic: &str, count: usize) -> Result<()> {
    let producer = client.producer(ProducerConfig::new())?;
    let mut acknowledgements = JoinSet::new();
    for number in 0..count {
        for (prefix, key) in [("keyed", Some(format!("k{number}"))), ("keyless", None)] {
            let value = format!("{prefix}-{number}");
            let mut record = ProducerRecord::new(topic, value.clone());
            record.key = key.map(Into::into);
            let delivery = producer.send(record).await?;
            acknowledgements.spawn(async move { delivery.await.map(|it| print_ack(&value, &it)) });
        }
    }
    let mut ended = std::pin::pin!(end_of_input());
    loop {
        tokio::select! {
            () = &mut ended => return Ok(()),
            Some(result) = acknowledgements.join_next() => result??,
        }
    }
}
