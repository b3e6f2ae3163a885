//! Unusual offsets and ids that real clients send.

use headwater_api_tests::groups::{Member, open};
use headwater_proto::v1;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_protocol::messages::{
    GroupId, OffsetCommitRequest, OffsetFetchRequest, SyncGroupRequest,
};

use super::*;

async fn commit(kafka: &mut Client, group: &'static str, offset: i64) -> i16 {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
    let topic = OffsetCommitRequestTopic::default()
        .with_name(topic_name("t"))
        .with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId(group.into()))
        .with_topics(vec![topic]);
    kafka.call(8, &request).await.topics[0].partitions[0].error_code
}

#[tokio::test]
async fn sentinels_and_the_empty_group_id_survive_a_restart() {
    let commits = [("earliest", -2), ("latest", -1), ("", 1)];
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    for (group, offset) in commits {
        assert_eq!(commit(&mut kafka, group, 3).await, 0);
        assert_eq!(commit(&mut kafka, group, offset).await, 0);
    }
    let harness = harness.restart(&[LISTEN]).await;
    let mut kafka = Client::connect(&harness).await;
    for (group, offset) in commits {
        let request = OffsetFetchRequest::default()
            .with_group_id(GroupId(group.into()))
            .with_topics(None);
        let response = kafka.call(7, &request).await;
        assert_eq!(response.topics[0].partitions[0].committed_offset, offset);
    }
}

#[tokio::test]
async fn a_grpc_member_starts_at_the_position_of_a_committed_sentinel_offset() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    produce(&mut kafka, "t", &[batch(&["a", "b"]).bytes().clone()]).await;
    for (group, sentinel, start) in [("earliest", -2, 0), ("latest", -1, 2)] {
        assert_eq!(commit(&mut kafka, group, sentinel).await, 0);
        let from_the_end = v1::ConsumeOpen {
            start: None,
            ..open(group, &["t"])
        };
        let mut member = Member::join(&harness, from_the_end).await.unwrap();
        member.receive_until(|it| !it.positions.is_empty()).await;
        assert_eq!(
            Vec::from_iter(member.positions.values()),
            [&start],
            "{group}"
        );
    }
}

#[tokio::test]
async fn a_client_with_the_longest_id_can_join() {
    let (_harness, mut kafka) = start(&[("groups.first_rebalance_delay", "0s")]).await;
    kafka.client_id = Some(StrBytes::from_string("é".repeat(16_383)));
    let join = super::codes::join(&GroupId("workers".into()));
    assert_eq!(kafka.call(3, &join).await.error_code, 0);
}

/// Kafka Streams and Connect send the assignments of all members in one request.
#[tokio::test]
async fn a_leader_can_assign_several_mebibytes() {
    let (_harness, mut kafka) = start(&[("groups.first_rebalance_delay", "0s")]).await;
    let group = GroupId("workers".into());
    let joined = kafka.call(3, &super::codes::join(&group)).await;
    let assignment = SyncGroupRequestAssignment::default()
        .with_member_id(joined.member_id.clone())
        .with_assignment(vec![7; 5 << 20].into());
    let request = SyncGroupRequest::default()
        .with_group_id(group)
        .with_generation_id(joined.generation_id)
        .with_member_id(joined.member_id)
        .with_assignments(vec![assignment]);
    let synced = kafka.call(3, &request).await;
    assert_eq!((synced.error_code, synced.assignment.len()), (0, 5 << 20));
}
