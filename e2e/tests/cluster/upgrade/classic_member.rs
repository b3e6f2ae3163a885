//! The only member of a classic consumer group. It sends Kafka protocol requests directly, because
//! a client library would hide error codes.

use std::net::Ipv4Addr;

use bytes::Bytes;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::offset_fetch_request::OffsetFetchRequestTopic;
use kafka_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_protocol::messages::{
    GroupId, HeartbeatRequest, JoinGroupRequest, OffsetCommitRequest, OffsetFetchRequest,
    SyncGroupRequest, TopicName,
};
use kafka_protocol::protocol::StrBytes;
use tokio::net::TcpStream;

use super::forwarded::TOPIC;
use crate::admin::fleet::TIMEOUT;
use crate::kafka::call;

pub(super) struct ClassicMember {
    port: u16,
    group: GroupId,
    /// Empty until the coordinator has assigned one.
    id: StrBytes,
}

impl ClassicMember {
    pub(super) fn new(port: u16, group: String) -> ClassicMember {
        let (group, id) = (GroupId(group.into()), StrBytes::default());
        ClassicMember { port, group, id }
    }

    /// Joins, syncs, sends a heartbeat, commits and reads the commit back. Returns `Err` for a
    /// retriable failure, and panics on any other.
    pub(super) async fn run_generation(&mut self) -> Result<(), String> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).await;
        let stream = &mut stream.map_err(|error| error.to_string())?;
        let payload = Bytes::from_iter(0..=u8::MAX);
        let topic = || TopicName(TOPIC.into());

        let protocol = JoinGroupRequestProtocol::default()
            .with_name("range".into())
            .with_metadata(payload.clone());
        let join = JoinGroupRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id(self.id.clone())
            .with_session_timeout_ms(TIMEOUT.as_millis() as i32)
            .with_rebalance_timeout_ms(TIMEOUT.as_millis() as i32)
            .with_protocol_type("test".into())
            .with_protocols(vec![protocol]);
        let joined = call(stream, 5, &join).await?;
        if joined.error_code == ResponseError::MemberIdRequired.code() {
            self.id = joined.member_id;
            return Err("the member has received its id".to_owned());
        }
        self.check("JoinGroup", joined.error_code)?;
        assert_eq!(joined.members[0].metadata, payload);
        let generation = joined.generation_id;

        let assignment = SyncGroupRequestAssignment::default()
            .with_member_id(self.id.clone())
            .with_assignment(payload.clone());
        let sync = SyncGroupRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id(self.id.clone())
            .with_generation_id(generation)
            .with_assignments(vec![assignment]);
        let synced = call(stream, 3, &sync).await?;
        self.check("SyncGroup", synced.error_code)?;
        assert_eq!(synced.assignment, payload);

        let heartbeat = HeartbeatRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id(self.id.clone())
            .with_generation_id(generation);
        self.check("Heartbeat", call(stream, 3, &heartbeat).await?.error_code)?;

        let offset = i64::from(generation);
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
        let offsets = OffsetCommitRequestTopic::default()
            .with_name(topic())
            .with_partitions(vec![partition]);
        let commit = OffsetCommitRequest::default()
            .with_group_id(self.group.clone())
            .with_member_id(self.id.clone())
            .with_generation_id_or_member_epoch(generation)
            .with_topics(vec![offsets]);
        let committed = call(stream, 7, &commit).await?;
        self.check("OffsetCommit", committed.topics[0].partitions[0].error_code)?;

        let partitions = OffsetFetchRequestTopic::default()
            .with_name(topic())
            .with_partition_indexes(vec![0]);
        let fetch = OffsetFetchRequest::default()
            .with_group_id(self.group.clone())
            .with_topics(Some(vec![partitions]));
        let fetched = call(stream, 5, &fetch).await?;
        self.check("OffsetFetch", fetched.error_code)?;
        assert_eq!(fetched.topics[0].partitions[0].committed_offset, offset);
        Ok(())
    }

    fn check(&self, api: &str, code: i16) -> Result<(), String> {
        match ResponseError::try_from_code(code) {
            None => Ok(()),
            Some(
                error @ (ResponseError::NotCoordinator
                | ResponseError::CoordinatorNotAvailable
                | ResponseError::CoordinatorLoadInProgress
                | ResponseError::RebalanceInProgress),
            ) => Err(format!("{api} of {:?}: {error}", self.group)),
            Some(error) => panic!("{api} of {:?}: {error}", self.group),
        }
    }
}
