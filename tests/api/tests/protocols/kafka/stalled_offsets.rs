//! If a transaction's offsets do not reach the group's coordinator, the broker disconnects the
//! producer. It does so only for librdkafka.

use std::time::{Duration, Instant};

use kafka_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use kafka_protocol::messages::{
    AddOffsetsToTxnRequest, ApiVersionsRequest, FindCoordinatorRequest, GroupId,
    InitProducerIdRequest, TransactionalId, TxnOffsetCommitRequest,
};
use tokio::io::AsyncReadExt as _;

use super::*;

async fn connect_as(harness: &Harness, software: &'static str) -> Client {
    let mut client = Client::connect(harness).await;
    let request = ApiVersionsRequest::default()
        .with_client_software_name(software.into())
        .with_client_software_version("2.16.0".into());
    assert_eq!(client.call(3, &request).await.error_code, 0);
    client
}

/// Opens a transaction with a group, and returns the request that would send its offsets.
async fn add_group(client: &mut Client, id: &'static str) -> TxnOffsetCommitRequest {
    let id = TransactionalId(id.into());
    let group = GroupId("g".into());
    let init = InitProducerIdRequest::default()
        .with_transactional_id(Some(id.clone()))
        .with_transaction_timeout_ms(900_000);
    let producer = client.call(4, &init).await;
    let add = AddOffsetsToTxnRequest::default()
        .with_transactional_id(id.clone())
        .with_producer_id(producer.producer_id)
        .with_producer_epoch(producer.producer_epoch)
        .with_group_id(group.clone());
    assert_eq!(client.call(0, &add).await.error_code, 0);
    let topic = TxnOffsetCommitRequestTopic::default()
        .with_name(topic_name("t"))
        .with_partitions(vec![TxnOffsetCommitRequestPartition::default()]);
    TxnOffsetCommitRequest::default()
        .with_transactional_id(id)
        .with_producer_id(producer.producer_id)
        .with_producer_epoch(producer.producer_epoch)
        .with_group_id(group)
        .with_topics(vec![topic])
}

async fn wait_until_closed(mut client: Client) {
    let read = tokio::time::timeout(Duration::from_secs(60), client.stream.read_u8()).await;
    assert!(read.expect("the broker closes the connection").is_err());
}

#[tokio::test]
async fn only_a_librdkafka_producer_whose_offsets_are_missing_is_disconnected() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let mut other = connect_as(&harness, "apache-kafka-java").await;
    add_group(&mut other, "other").await;
    let mut slow = connect_as(&harness, "librdkafka").await;
    let offsets = add_group(&mut slow, "slow").await;
    let stored = slow.call(3, &offsets).await;
    assert_eq!(stored.topics[0].partitions[0].error_code, 0);

    let mut stalled = connect_as(&harness, "librdkafka").await;
    let offsets = add_group(&mut stalled, "stalled").await;
    wait_until_closed(stalled).await;
    let mut searching = connect_as(&harness, "confluent-kafka-go").await;
    let find = FindCoordinatorRequest::default()
        .with_key_type(1)
        .with_key("stalled".into());
    let started = Instant::now();
    assert_eq!(searching.call(2, &find).await.error_code, 0);
    // The broker must have delayed the FindCoordinator response by over a second. After the
    // response, librdkafka opens a new connection. Opening it makes librdkafka look for the group's
    // coordinator again, but only if its last FindCoordinator request is over a second old.
    assert!(started.elapsed() > Duration::from_secs(1));

    let stored = kafka.call(3, &offsets).await;
    assert_eq!(stored.topics[0].partitions[0].error_code, 0);
    for mut connected in [other, slow, searching] {
        assert_eq!(metadata(&mut connected, None).await.topics.len(), 1);
    }
}
