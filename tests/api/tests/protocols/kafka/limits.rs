//! Sizes of requests, batches and names. Expected values are the responses of Kafka 4.3.1.

use bytes::Bytes;
use headwater_api_tests::kafka::configs::create;
use std::panic::AssertUnwindSafe;

use futures::FutureExt as _;
use futures::future::join_all;
use headwater_proto::v1;
use headwater_wait::{Wait, observe};
use kafka_protocol::messages::ProduceRequest;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{GroupId, OffsetCommitRequest, OffsetFetchRequest};

use super::configs::INVALID_TOPIC;
use super::{Client, LISTEN, fetch, produce, start, topic_name};
use crate::{Harness, batch, cluster};

const MESSAGE_TOO_LARGE: i16 = 10;

/// Builds a batch of exactly `bytes` bytes.
fn batch_of_size(bytes: usize) -> Bytes {
    let encode = |value_bytes| batch(&[&"x".repeat(value_bytes)]).bytes().clone();
    let overhead = encode(bytes - 70).len() - (bytes - 70);
    let sized = encode(bytes - overhead);
    assert_eq!(sized.len(), bytes);
    sized
}

#[tokio::test]
async fn the_batch_size_limit_counts_the_whole_batch() {
    let (_harness, mut kafka) = start(&[]).await;
    for (topic, configs, max) in [
        ("default", &[][..], 1_048_588),
        ("small", &[("max.message.bytes", "1000")], 1_000),
        // Kafka would accept up to 20 MiB.
        ("large", &[("max.message.bytes", "20971520")], 16 << 20),
    ] {
        assert_eq!(create(&mut kafka, topic, configs).await.0, 0);
        let stored = produce(
            &mut kafka,
            topic,
            &[batch_of_size(max), batch_of_size(max + 1)],
        )
        .await;
        assert_eq!(stored, [(0, 0), (MESSAGE_TOO_LARGE, -1)], "{topic}");
    }
}

/// Sends a produce request and retries as a producer does, because on a busy machine a commit can
/// miss its deadline or the connection can close. A deadlock would still fail every attempt.
async fn produce_with_retries(broker: &Harness, request: &ProduceRequest) {
    let stores = async || {
        let mut kafka = Client::connect(broker).await;
        let response = AssertUnwindSafe(kafka.call(12, request))
            .catch_unwind()
            .await
            .map_err(|_| "the connection closed")?;
        let parts = &response.responses[0].partition_responses;
        let codes: Vec<i16> = parts.iter().map(|part| part.error_code).collect();
        observe(codes, |codes| codes.iter().all(|code| *code == 0))
    };
    Wait::seconds(300)
        .until("all batches are stored", stores)
        .await;
}

/// Each broker has the 512 MiB memory limit of a default pod, and forwards part of its request to
/// the other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs CPU time for requests of 100 MiB"]
async fn exhaustive_requests_of_100_mib_pass_through_two_brokers_at_once() {
    const PARTITIONS: i32 = 100;
    let mut brokers = cluster::start([(); 2].map(|()| cluster::empty_dir()).into()).await;
    brokers[0].create("t", PARTITIONS).await;
    for broker in &brokers {
        cluster::wait_for_partitions(broker, "t", |partition| partition.isr.len() == 2).await;
    }
    let part = PartitionProduceData::default().with_records(Some(batch_of_size((1 << 20) - 16)));
    let parts = (0..PARTITIONS).map(|index| part.clone().with_index(index));
    let topic = TopicProduceData::default()
        .with_name(topic_name("t"))
        .with_partition_data(parts.collect());
    let request = ProduceRequest::default()
        .with_acks(-1)
        .with_topic_data(vec![topic]);
    join_all(
        brokers
            .iter()
            .map(|broker| produce_with_retries(broker, &request)),
    )
    .await;
    for broker in &brokers {
        let in_flight = &broker.broker.metrics().produce_in_flight_bytes;
        let is_released = async || {
            broker.broker.facade().refresh_metrics();
            observe(in_flight.get(), |used| *used == 0)
        };
        Wait::seconds(30)
            .until("the memory is released", is_released)
            .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_name_of_249_characters_works_through_every_broker() {
    let name = "n".repeat(249);
    let brokers = cluster::start([(); 2].map(|()| cluster::empty_dir()).into()).await;
    let mut kafka = Client::connect(&brokers[0]).await;
    assert_eq!(
        create(&mut kafka, &"n".repeat(250), &[]).await.0,
        INVALID_TOPIC
    );
    assert_eq!(create(&mut kafka, &name, &[]).await.0, 0);
    for (offset, broker) in (0..).zip(&brokers) {
        cluster::wait_for_partitions(broker, &name, |partition| partition.isr.len() == 2).await;
        let mut kafka = Client::connect(broker).await;
        let sent = [batch(&["tea"]).bytes().clone()];
        assert_eq!(produce(&mut kafka, &name, &sent).await, [(0, offset)]);
        assert_eq!(fetch(&mut kafka, &name, offset, 1_000).await.0, offset + 1);
        commit(&mut kafka, &name).await;
    }
}

async fn commit(kafka: &mut Client, topic: &str) {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
    let topic = OffsetCommitRequestTopic::default()
        .with_name(topic_name(topic))
        .with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId("g".into()))
        .with_topics(vec![topic]);
    let commits = async || {
        let response = kafka.call(8, &request).await;
        observe(response.topics[0].partitions[0].error_code, |code| {
            *code == 0
        })
    };
    Wait::seconds(30)
        .until("the coordinator commits", commits)
        .await;
}

#[tokio::test]
async fn a_long_name_survives_a_restart_with_its_offsets() {
    let name = "n".repeat(249);
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create(&name, 1).await;
    harness.produce(&name, 0, &["tea"]).await;
    commit(&mut kafka, &name).await;
    // This topic's Kafka name would have 250 characters.
    let namespaced = format!("shop/{}", &name[4..]);
    let created = harness
        .create_with(&namespaced, 1, v1::TopicConfig::default())
        .await;
    assert!(created.unwrap_err().message().contains("249"));

    let harness = harness.restart(&[LISTEN]).await;
    let request = OffsetFetchRequest::default()
        .with_group_id(GroupId("g".into()))
        .with_topics(None);
    let response = Client::connect(&harness).await.call(7, &request).await;
    let topic = &response.topics[0];
    assert_eq!(
        (&**topic.name, topic.partitions[0].committed_offset),
        (&*name, 1)
    );
}
