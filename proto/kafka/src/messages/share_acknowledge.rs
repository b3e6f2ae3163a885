//! `ShareAcknowledgeRequest` and `ShareAcknowledgeResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ShareAcknowledgeRequest`, versions 1 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ShareAcknowledgeRequest {
    /// The group identifier.
    pub group_id: Option<Str>,
    /// The member ID.
    pub member_id: Option<Str>,
    /// The current share session epoch: 0 to open a share session; -1 to close it; otherwise
    /// increments for consecutive requests.
    pub share_session_epoch: i32,
    /// Whether Renew type acknowledgements present in AcknowledgementBatches. From version 2 on.
    pub is_renew_ack: bool,
    /// The topics containing records to acknowledge.
    pub topics: Vec<AcknowledgeTopic>,
}

impl Field for ShareAcknowledgeRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        wire.field("member_id", &mut self.member_id)?;
        wire.field("share_session_epoch", &mut self.share_session_epoch)?;
        if version >= 2 {
            wire.field("is_renew_ack", &mut self.is_renew_ack)?;
        }
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The topics containing records to acknowledge.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AcknowledgeTopic {
    /// The unique topic ID.
    pub topic_id: Uuid,
    /// The partitions containing records to acknowledge.
    pub partitions: Vec<AcknowledgePartition>,
}

impl Field for AcknowledgeTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The partitions containing records to acknowledge.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AcknowledgePartition {
    /// The partition index.
    pub partition_index: i32,
    /// Record batches to acknowledge.
    pub acknowledgement_batches: Vec<AcknowledgementBatch>,
}

impl Field for AcknowledgePartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("acknowledgement_batches", &mut self.acknowledgement_batches)?;
        wire.tags(&mut [])
    }
}

/// Record batches to acknowledge.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AcknowledgementBatch {
    /// First offset of batch of records to acknowledge.
    pub first_offset: i64,
    /// Last offset (inclusive) of batch of records to acknowledge.
    pub last_offset: i64,
    /// Array of acknowledge types - 0:Gap,1:Accept,2:Release,3:Reject,4:Renew.
    pub acknowledge_types: Vec<i8>,
}

impl Field for AcknowledgementBatch {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("first_offset", &mut self.first_offset)?;
        wire.field("last_offset", &mut self.last_offset)?;
        wire.field("acknowledge_types", &mut self.acknowledge_types)?;
        wire.tags(&mut [])
    }
}

/// `ShareAcknowledgeResponse`, versions 1 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ShareAcknowledgeResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The top level response error code.
    pub error_code: i16,
    /// The top-level error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The time in milliseconds for which the acquired records are locked. From version 2 on.
    pub acquisition_lock_timeout_ms: i32,
    /// The response topics.
    pub responses: Vec<ShareAcknowledgeTopicResponse>,
    /// Endpoints for all current leaders enumerated in PartitionData with error
    /// NOT_LEADER_OR_FOLLOWER.
    pub node_endpoints: Vec<NodeEndpoint>,
}

impl Field for ShareAcknowledgeResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        if version >= 2 {
            wire.field(
                "acquisition_lock_timeout_ms",
                &mut self.acquisition_lock_timeout_ms,
            )?;
        }
        wire.field("responses", &mut self.responses)?;
        wire.field("node_endpoints", &mut self.node_endpoints)?;
        wire.tags(&mut [])
    }
}

/// The response topics.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ShareAcknowledgeTopicResponse {
    /// The unique topic ID.
    pub topic_id: Uuid,
    /// The topic partitions.
    pub partitions: Vec<PartitionData>,
}

impl Field for ShareAcknowledgeTopicResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The topic partitions.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionData {
    /// The partition index.
    pub partition_index: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The current leader of the partition.
    pub current_leader: LeaderIdAndEpoch,
}

impl Field for PartitionData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("current_leader", &mut self.current_leader)?;
        wire.tags(&mut [])
    }
}

/// The current leader of the partition.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct LeaderIdAndEpoch {
    /// The ID of the current leader or -1 if the leader is unknown.
    pub leader_id: i32,
    /// The latest known leader epoch.
    pub leader_epoch: i32,
}

impl Field for LeaderIdAndEpoch {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("leader_id", &mut self.leader_id)?;
        wire.field("leader_epoch", &mut self.leader_epoch)?;
        wire.tags(&mut [])
    }
}

/// Endpoints for all current leaders enumerated in PartitionData with error
/// NOT_LEADER_OR_FOLLOWER.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct NodeEndpoint {
    /// The ID of the associated node.
    pub node_id: i32,
    /// The node's hostname.
    pub host: Str,
    /// The node's port.
    pub port: i32,
    /// The rack of the node, or null if it has not been assigned to a rack.
    pub rack: Option<Str>,
}

impl Field for NodeEndpoint {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("node_id", &mut self.node_id)?;
        wire.field("host", &mut self.host)?;
        wire.field("port", &mut self.port)?;
        wire.field("rack", &mut self.rack)?;
        wire.tags(&mut [])
    }
}
