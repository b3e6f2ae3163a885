//! The driver's commands for tests of what a consumer group commits.

use std::fmt;
use std::pin::pin;
use std::time::Duration;

use anyhow::{Result, ensure};
use headwater_client::{Client, GroupBuilder, GroupEvent, GroupPartition, Position};
use tokio::time::sleep;

use crate::{end_of_input, print_record};

/// The error that the driver's handler returns to `GroupConsumer::each` to simulate a failure.
#[derive(Debug)]
pub(crate) struct HandlerFailure;

impl fmt::Display for HandlerFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the handler has failed")
    }
}

fn member(client: &Client, group: &str, topic: &str) -> GroupBuilder {
    client.group(group).topic(topic).start(Position::Earliest)
}

pub(crate) async fn slow(
    client: &Client,
    group: &str,
    topic: &str,
    handler_ms: u64,
    processing_ms: u64,
) -> Result<()> {
    let builder = member(client, group, topic).processing_max(Duration::from_millis(processing_ms));
    let mut consumer = builder.build().await?;
    let mut ended = pin!(end_of_input());
    loop {
        let batch = tokio::select! {
            () = &mut ended => return Ok(consumer.close().await?),
            batch = consumer.next_batch() => batch?,
        };
        for record in &batch.records {
            sleep(Duration::from_millis(handler_ms)).await;
            print_record(record);
        }
    }
}

pub(crate) async fn each(client: &Client, group: &str, topic: &str) -> Result<()> {
    let mut consumer = member(client, group, topic).build().await?;
    let handled = consumer.each_until(end_of_input(), async |record| {
        let is_poison = record.value.as_deref() == Some(b"fail");
        ensure!(!is_poison && record.topic_name() == topic, HandlerFailure);
        print_record(&record);
        Ok(())
    });
    let handled = handled.await;
    consumer.close().await?;
    handled
}

pub(crate) async fn manual(client: &Client, group: &str, topic: &str) -> Result<()> {
    let builder = member(client, group, topic).auto_commit(None);
    let mut consumer = builder.build().await?;
    let mut ended = pin!(end_of_input());
    loop {
        let event = tokio::select! {
            () = &mut ended => return Ok(consumer.close().await?),
            event = consumer.next_event() => event?,
        };
        match event {
            GroupEvent::Assigned(partitions) => print_partitions("assigned", &partitions),
            GroupEvent::Revoked(partitions) | GroupEvent::Lost(partitions) => {
                print_partitions("revoked", &partitions);
            }
            GroupEvent::Batch(batch) => {
                for record in &batch.records {
                    print_record(record);
                    let value = record.value.as_deref().unwrap_or_default();
                    if value.starts_with(b"commit") {
                        consumer.commit_record(record).await?;
                        println!("committed {}", value.escape_ascii());
                    }
                }
            }
        }
    }
}

fn print_partitions(event: &str, partitions: &[GroupPartition]) {
    for partition in partitions {
        println!("{event} {}", partition.partition);
    }
}
