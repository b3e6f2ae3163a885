//! Tests of the Rust SDK against a real broker, which the SDK's `TestBroker` starts.

mod batches;
mod each;
mod producer;

use std::net::TcpStream;
use std::time::Duration;

use headwater_client::testing::TestBroker;
use headwater_client::types::TopicConfig;
use headwater_client::{Client, GroupBuilder, Position, ProducerConfig, ProducerRecord};
use headwater_test_support::cli::program_path;

const TIMEOUT: Duration = Duration::from_secs(120);

/// Starts a broker with the topic `orders`.
async fn start(partitions: u32, config: TopicConfig) -> (TestBroker, Client) {
    let broker = TestBroker::start_program(program_path()).await.unwrap();
    let client = broker.client().unwrap();
    let admin = client.admin();
    let created = admin.create_topic("orders", partitions, config, false);
    created.await.unwrap();
    (broker, client)
}

/// Appends one batch of `count` records.
async fn produce(client: &Client, partition: u32, count: usize) {
    let records = vec![Default::default(); count];
    let appended = client.append("orders", partition, None, records);
    appended.await.unwrap();
}

fn group(client: &Client) -> GroupBuilder {
    let builder = client.group("billing").topic("orders");
    builder.start(Position::Earliest)
}

async fn committed(client: &Client) -> Vec<i64> {
    let offsets = client.admin().group_offsets("billing").await.unwrap();
    offsets.iter().map(|it| it.offset).collect()
}

#[tokio::test]
async fn the_test_broker_restarts_with_its_data_and_ends_with_its_handle() {
    let (mut broker, client) = start(1, TopicConfig::default()).await;
    let endpoint = broker.endpoint().to_owned();
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let send = async || producer.send(ProducerRecord::new("orders", "tea")).await;
    send().await.unwrap().await.unwrap();
    broker.stop();
    let delivery = send().await.unwrap();
    broker.restart().await.unwrap();
    assert_eq!(delivery.await.unwrap().offset, Some(1));
    drop(broker);
    assert!(TcpStream::connect(endpoint).is_err());
}

#[tokio::test]
async fn a_test_broker_that_cannot_start_says_why() {
    for (program, expected) in [
        ("/nonexistent/headwater", "set HEADWATER_PROGRAM"),
        ("false", "has ended with"),
    ] {
        let error = TestBroker::start_program(program).await.unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
}
