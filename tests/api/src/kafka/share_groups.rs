//! Requests of a share session.

use kafka_protocol::messages::share_acknowledge_request::{
    AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch,
};
use kafka_protocol::messages::share_fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::{GroupId, ShareAcknowledgeRequest, ShareFetchRequest};
use uuid::Uuid;

/// Opens a session on partition 0.
pub fn share_fetch(group: &str, member: &'static str, topic: Uuid) -> ShareFetchRequest {
    let topic = FetchTopic::default()
        .with_topic_id(topic)
        .with_partitions(vec![FetchPartition::default()]);
    ShareFetchRequest::default()
        .with_group_id(Some(GroupId(group.to_owned().into())))
        .with_member_id(Some(member.into()))
        .with_max_wait_ms(20_000)
        .with_max_records(10)
        .with_topics(vec![topic])
}

/// Accepts offset 0 in a session that was just opened.
pub fn share_accept(group: &str, member: &'static str, topic: Uuid) -> ShareAcknowledgeRequest {
    let batch = AcknowledgementBatch::default().with_acknowledge_types(vec![1]);
    let partition = AcknowledgePartition::default().with_acknowledgement_batches(vec![batch]);
    let topic = AcknowledgeTopic::default()
        .with_topic_id(topic)
        .with_partitions(vec![partition]);
    ShareAcknowledgeRequest::default()
        .with_group_id(Some(GroupId(group.to_owned().into())))
        .with_member_id(Some(member.into()))
        .with_share_session_epoch(1)
        .with_topics(vec![topic])
}
