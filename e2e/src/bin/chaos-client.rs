//! The Rust SDK as a client of the chaos test. `e2e/chaos/README.md` describes its input and output.
#![allow(clippy::print_stdout, reason = "the events are the program's output")]

use std::time::Duration;

use anyhow::{Context, Result, bail};
use headwater_client::{Client, ClientConfig, Position, ProducerConfig, ProducerRecord};
use tokio::io::{AsyncBufReadExt, BufReader};

/// The longest that the SDK allows.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(120);
const RETRY_DELAY: Duration = Duration::from_millis(250);

fn main() -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let result = runtime.block_on(run());
    // Dropping the runtime would wait for the pending read of standard input.
    runtime.shutdown_background();
    result
}

async fn run() -> Result<()> {
    let mut arguments = std::env::args().skip(1);
    let addresses = arguments
        .next()
        .context("usage: chaos-client ADDRESSES TOPIC...")?;
    let client = Client::connect(ClientConfig::new(addresses)).await?;
    tokio::select! {
        result = produce(&client) => result,
        result = consume(&client, arguments) => result,
    }
}

async fn produce(client: &Client) -> Result<()> {
    let producer = client.producer(ProducerConfig::new().delivery_timeout(DELIVERY_TIMEOUT))?;
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        let [topic, partition, id, value] = line.split(' ').collect::<Vec<_>>()[..] else {
            bail!("expected TOPIC PARTITION ID VALUE, not {line:?}");
        };
        let record = ProducerRecord::new(topic, value.to_owned()).partition(partition.parse()?);
        let delivery = producer.send(record).await;
        let id = id.to_owned();
        tokio::spawn(async move {
            match async { delivery?.await }.await.map(|stored| stored.offset) {
                Ok(Some(offset)) => println!("ack {id} {offset}"),
                Ok(None) => println!("ack {id} -1"),
                Err(error) => println!("failed {id} {:?}", error.to_string()),
            }
        });
    }
    Ok(())
}

async fn consume(client: &Client, topics: impl Iterator<Item = String>) -> Result<()> {
    let builder = topics.fold(client.consumer(), |builder, topic| {
        builder.topic(topic, Position::Offset(0))
    });
    let mut consumer = builder.build().await?;
    loop {
        match consumer.next_batch().await {
            Ok(batch) => {
                for record in batch.context("the consumer has ended")?.records {
                    let (topic, partition, offset) =
                        (record.topic, record.partition, record.offset);
                    let value = record.value.unwrap_or_default();
                    println!("read {topic} {partition} {offset} {}", value.escape_ascii());
                }
            }
            // After a disk error, the consumer retries the partition by itself, at its next leader.
            Err(error) if error.retriable() || error.reason() == "READ_FAILED" => {
                println!("error {:?}", error.to_string());
                tokio::time::sleep(RETRY_DELAY).await;
            }
            Err(error) => return Err(error.into()),
        }
    }
}
