//! `ShareFetchRequest` and `ShareFetchResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ShareFetchRequest`, versions 1 to 2.
#[derive(Debug, Clone, PartialEq)]
pub struct ShareFetchRequest {
    /// The group identifier.
    pub group_id: Option<Str>,
    /// The member ID.
    pub member_id: Option<Str>,
    /// The current share session epoch: 0 to open a share session; -1 to close it; otherwise
    /// increments for consecutive requests.
    pub share_session_epoch: i32,
    /// The maximum time in milliseconds to wait for the response.
    pub max_wait_ms: i32,
    /// The minimum bytes to accumulate in the response.
    pub min_bytes: i32,
    /// The maximum bytes to fetch. See KIP-74 for cases where this limit may not be honored.
    pub max_bytes: i32,
    /// The maximum number of records to fetch. This limit can be exceeded for alignment of batch
    /// boundaries.
    pub max_records: i32,
    /// The optimal number of records for batches of acquired records and acknowledgements.
    pub batch_size: i32,
    /// The acquire mode to control the fetch behavior - 0:batch-optimized,1:record-limit. From
    /// version 2 on.
    pub share_acquire_mode: i8,
    /// Whether Renew type acknowledgements present in AcknowledgementBatches. From version 2 on.
    pub is_renew_ack: bool,
    /// The topics to fetch.
    pub topics: Vec<FetchTopic>,
    /// The partitions to remove from this share session.
    pub forgotten_topics_data: Vec<ForgottenTopic>,
}

impl Default for ShareFetchRequest {
    fn default() -> Self {
        Self {
            group_id: Default::default(),
            member_id: Default::default(),
            share_session_epoch: Default::default(),
            max_wait_ms: Default::default(),
            min_bytes: Default::default(),
            max_bytes: 0x7fffffff,
            max_records: Default::default(),
            batch_size: Default::default(),
            share_acquire_mode: Default::default(),
            is_renew_ack: Default::default(),
            topics: Default::default(),
            forgotten_topics_data: Default::default(),
        }
    }
}

impl Field for ShareFetchRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        wire.field("member_id", &mut self.member_id)?;
        wire.field("share_session_epoch", &mut self.share_session_epoch)?;
        wire.field("max_wait_ms", &mut self.max_wait_ms)?;
        wire.field("min_bytes", &mut self.min_bytes)?;
        wire.field("max_bytes", &mut self.max_bytes)?;
        wire.field("max_records", &mut self.max_records)?;
        wire.field("batch_size", &mut self.batch_size)?;
        if version >= 2 {
            wire.field("share_acquire_mode", &mut self.share_acquire_mode)?;
            wire.field("is_renew_ack", &mut self.is_renew_ack)?;
        }
        wire.field("topics", &mut self.topics)?;
        wire.field("forgotten_topics_data", &mut self.forgotten_topics_data)?;
        wire.tags(&mut [])
    }
}

/// The topics to fetch.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FetchTopic {
    /// The unique topic ID.
    pub topic_id: Uuid,
    /// The partitions to fetch.
    pub partitions: Vec<FetchPartition>,
}

impl Field for FetchTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The partitions to fetch.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FetchPartition {
    /// The partition index.
    pub partition_index: i32,
    /// Record batches to acknowledge.
    pub acknowledgement_batches: Vec<AcknowledgementBatch>,
}

impl Field for FetchPartition {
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

/// The partitions to remove from this share session.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ForgottenTopic {
    /// The unique topic ID.
    pub topic_id: Uuid,
    /// The partitions indexes to forget.
    pub partitions: Vec<i32>,
}

impl Field for ForgottenTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// `ShareFetchResponse`, versions 1 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ShareFetchResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The top-level response error code.
    pub error_code: i16,
    /// The top-level error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The time in milliseconds for which the acquired records are locked.
    pub acquisition_lock_timeout_ms: i32,
    /// The response topics.
    pub responses: Vec<ShareFetchableTopicResponse>,
    /// Endpoints for all current leaders enumerated in PartitionData with error
    /// NOT_LEADER_OR_FOLLOWER.
    pub node_endpoints: Vec<NodeEndpoint>,
}

impl Field for ShareFetchResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field(
            "acquisition_lock_timeout_ms",
            &mut self.acquisition_lock_timeout_ms,
        )?;
        wire.field("responses", &mut self.responses)?;
        wire.field("node_endpoints", &mut self.node_endpoints)?;
        wire.tags(&mut [])
    }
}

/// The response topics.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ShareFetchableTopicResponse {
    /// The unique topic ID.
    pub topic_id: Uuid,
    /// The topic partitions.
    pub partitions: Vec<PartitionData>,
}

impl Field for ShareFetchableTopicResponse {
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
    /// The fetch error code, or 0 if there was no fetch error.
    pub error_code: i16,
    /// The fetch error message, or null if there was no fetch error.
    pub error_message: Option<Str>,
    /// The acknowledge error code, or 0 if there was no acknowledge error.
    pub acknowledge_error_code: i16,
    /// The acknowledge error message, or null if there was no acknowledge error.
    pub acknowledge_error_message: Option<Str>,
    /// The current leader of the partition.
    pub current_leader: LeaderIdAndEpoch,
    /// The record data.
    pub records: Bytes,
    /// The acquired records.
    pub acquired_records: Vec<AcquiredRecords>,
}

impl Field for PartitionData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("acknowledge_error_code", &mut self.acknowledge_error_code)?;
        wire.field(
            "acknowledge_error_message",
            &mut self.acknowledge_error_message,
        )?;
        wire.field("current_leader", &mut self.current_leader)?;
        wire.field("records", &mut self.records)?;
        wire.field("acquired_records", &mut self.acquired_records)?;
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

/// The acquired records.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AcquiredRecords {
    /// The earliest offset in this batch of acquired records.
    pub first_offset: i64,
    /// The last offset of this batch of acquired records.
    pub last_offset: i64,
    /// The delivery count of this batch of acquired records.
    pub delivery_count: i16,
}

impl Field for AcquiredRecords {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("first_offset", &mut self.first_offset)?;
        wire.field("last_offset", &mut self.last_offset)?;
        wire.field("delivery_count", &mut self.delivery_count)?;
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
