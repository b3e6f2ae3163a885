//! A Kafka client built on the `kafka-protocol` crate, and its most common requests.

mod client;
pub mod configs;
mod share_groups;
mod topic_ids;

use bytes::Bytes;
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::{FetchRequest, MetadataRequest, MetadataResponse};

pub use self::client::{Client, produce, produce_responses, topic_name};
pub use self::share_groups::{share_accept, share_fetch};
pub use self::topic_ids::{Results, use_topic_id, use_topic_id_for_offsets};

pub async fn fetch(client: &mut Client, topic: &str, from: i64, wait_ms: i32) -> (i64, Bytes) {
    let partition = FetchPartition::default()
        .with_fetch_offset(from)
        .with_partition_max_bytes(1 << 20);
    let request = FetchRequest::default()
        .with_max_wait_ms(wait_ms)
        .with_min_bytes(1);
    fetch_with(client, topic, partition, request).await
}

/// Fetches one partition, and returns its high watermark and records.
pub async fn fetch_with(
    client: &mut Client,
    topic: &str,
    partition: FetchPartition,
    request: FetchRequest,
) -> (i64, Bytes) {
    let topic = FetchTopic::default()
        .with_topic(topic_name(topic))
        .with_partitions(vec![partition]);
    let request = request.with_max_bytes(1 << 20).with_topics(vec![topic]);
    let response = client.call(12, &request).await;
    let partition = &response.responses[0].partitions[0];
    assert_eq!(partition.error_code, 0);
    let records = partition.records.clone().unwrap_or_default();
    (partition.high_watermark, records)
}

pub async fn metadata(client: &mut Client, topics: Option<&[&str]>) -> MetadataResponse {
    let requested = |name: &&str| MetadataRequestTopic::default().with_name(Some(topic_name(name)));
    let topics = topics.map(|topics| topics.iter().map(requested).collect());
    let request = MetadataRequest::default()
        .with_topics(topics)
        .with_allow_auto_topic_creation(true);
    client.call(12, &request).await
}
