//! Rejected admin requests get the same error codes as in Kafka.

use kafka_protocol::messages::create_partitions_request::CreatePartitionsTopic;
use kafka_protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsTopic,
};
use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::{
    CreatePartitionsRequest, DeleteRecordsRequest, DescribeGroupsRequest, GroupId,
    JoinGroupRequest, OffsetCommitRequest, OffsetDeleteRequest,
};

use super::*;

const COORDINATOR_NOT_AVAILABLE: i16 = 15;
const UNKNOWN_MEMBER_ID: i16 = 25;
const INVALID_PARTITIONS: i16 = 37;
const INVALID_REPLICATION_FACTOR: i16 = 38;
const GROUP_ID_NOT_FOUND: i16 = 69;

/// Applications rely on `INVALID_PARTITIONS` to detect that another instance has already added the
/// partitions.
#[tokio::test]
async fn a_partition_count_that_adds_nothing_is_invalid_partitions() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 2).await;
    for count in [-1, 1, 2] {
        let topic = CreatePartitionsTopic::default()
            .with_name(topic_name("t"))
            .with_count(count);
        let request = CreatePartitionsRequest::default().with_topics(vec![topic]);
        let response = kafka.call(3, &request).await;
        assert_eq!(
            response.results[0].error_code, INVALID_PARTITIONS,
            "{count}"
        );
    }
}

#[tokio::test]
async fn invalid_counts_of_a_new_topic_have_kafkas_codes() {
    let (_harness, mut kafka) = start(&[]).await;
    for (partitions, replicas, code) in [
        (0, 1, INVALID_PARTITIONS),
        (-2, 1, INVALID_PARTITIONS),
        (1, 0, INVALID_REPLICATION_FACTOR),
        (1, -2, INVALID_REPLICATION_FACTOR),
        (1, 2, INVALID_REPLICATION_FACTOR),
    ] {
        let topic = CreatableTopic::default()
            .with_name(topic_name("t"))
            .with_num_partitions(partitions)
            .with_replication_factor(replicas);
        let request = CreateTopicsRequest::default().with_topics(vec![topic]);
        let response = kafka.call(7, &request).await;
        assert_eq!(
            response.topics[0].error_code, code,
            "{partitions} {replicas}"
        );
    }
}

#[tokio::test]
async fn deleting_records_outside_of_the_log_is_out_of_range() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    for offset in [-2, 1] {
        let topic = DeleteRecordsTopic::default()
            .with_name(topic_name("t"))
            .with_partitions(vec![DeleteRecordsPartition::default().with_offset(offset)]);
        let request = DeleteRecordsRequest::default().with_topics(vec![topic]);
        let code = kafka.call(2, &request).await.topics[0].partitions[0].error_code;
        assert_eq!(code, OFFSET_OUT_OF_RANGE, "{offset}");
    }
}

#[tokio::test]
async fn setting_the_offsets_of_an_active_group_is_unknown_member() {
    let (mut harness, mut kafka) = start(&[("groups.first_rebalance_delay", "0s")]).await;
    harness.create("t", 1).await;
    let group = GroupId("workers".into());
    assert_eq!(kafka.call(3, &join(&group)).await.error_code, 0);
    let topic = OffsetCommitRequestTopic::default()
        .with_name(topic_name("t"))
        .with_partitions(vec![OffsetCommitRequestPartition::default()]);
    let commit = OffsetCommitRequest::default()
        .with_group_id(group)
        .with_topics(vec![topic]);
    let code = kafka.call(8, &commit).await.topics[0].partitions[0].error_code;
    assert_eq!(code, UNKNOWN_MEMBER_ID);
}

#[tokio::test]
async fn a_commit_after_the_session_has_expired_is_unknown_member() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let topic = OffsetCommitRequestTopic::default()
        .with_name(topic_name("t"))
        .with_partitions(vec![OffsetCommitRequestPartition::default()]);
    let commit = OffsetCommitRequest::default()
        .with_group_id(GroupId("workers".into()))
        .with_topics(vec![topic]);
    assert_eq!(
        kafka.call(8, &commit).await.topics[0].partitions[0].error_code,
        0
    );
    let commit = commit.with_generation_id_or_member_epoch(3);
    let code = kafka.call(8, &commit).await.topics[0].partitions[0].error_code;
    assert_eq!(code, UNKNOWN_MEMBER_ID);
}

pub(super) fn join(group: &GroupId) -> JoinGroupRequest {
    let protocol = JoinGroupRequestProtocol::default().with_name("default".into());
    JoinGroupRequest::default()
        .with_group_id(group.clone())
        .with_session_timeout_ms(60_000)
        .with_rebalance_timeout_ms(60_000)
        .with_protocol_type("connect".into())
        .with_protocols(vec![protocol])
}

/// The error must be a coordinator error, because the Java consumer throws an exception on any
/// other code.
#[tokio::test]
async fn a_member_waiting_on_a_stopping_broker_is_sent_to_find_another_coordinator() {
    let (harness, mut first) = start(&[("groups.first_rebalance_delay", "0s")]).await;
    let group = GroupId("workers".into());
    assert_eq!(first.call(3, &join(&group)).await.error_code, 0);
    // The second member waits for the first to rejoin.
    let mut second = Client::connect(&harness).await;
    let id = second.send(3, &join(&group)).await;
    let describe = DescribeGroupsRequest::default().with_groups(vec![group]);
    while first.call(5, &describe).await.groups[0].members.len() < 2 {}
    harness.broker.stop().await.unwrap();
    let response = second.receive::<JoinGroupRequest>(3, id).await;
    assert_eq!(response.error_code, COORDINATOR_NOT_AVAILABLE);
}

#[tokio::test]
async fn deleting_offsets_of_an_unknown_group_fails_as_a_whole() {
    let (_harness, mut kafka) = start(&[]).await;
    let request = OffsetDeleteRequest::default().with_group_id(GroupId("unknown-group".into()));
    assert_eq!(kafka.call(0, &request).await.error_code, GROUP_ID_NOT_FOUND);
}
