//! `ProduceRequest` and `ProduceResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Tagged, Wire};

/// `ProduceRequest`, versions 3 to 13.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ProduceRequest {
    /// The transactional ID, or null if the producer is not transactional.
    pub transactional_id: Option<Str>,
    /// The number of acknowledgments the producer requires the leader to have received before
    /// considering a request complete. Allowed values: 0 for no acknowledgments, 1 for only the
    /// leader and -1 for the full ISR.
    pub acks: i16,
    /// The timeout to await a response in milliseconds.
    pub timeout_ms: i32,
    /// Each topic to produce to.
    pub topic_data: Vec<TopicProduceData>,
}

impl Field for ProduceRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("transactional_id", &mut self.transactional_id)?;
        wire.field("acks", &mut self.acks)?;
        wire.field("timeout_ms", &mut self.timeout_ms)?;
        wire.field("topic_data", &mut self.topic_data)?;
        wire.tags(&mut [])
    }
}

/// Each topic to produce to.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicProduceData {
    /// The topic name. Up to version 12.
    pub name: Str,
    /// The unique topic ID From version 13 on.
    pub topic_id: Uuid,
    /// Each partition to produce to.
    pub partition_data: Vec<PartitionProduceData>,
}

impl Field for TopicProduceData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 12 {
            wire.field("name", &mut self.name)?;
        }
        if version >= 13 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partition_data", &mut self.partition_data)?;
        wire.tags(&mut [])
    }
}

/// Each partition to produce to.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionProduceData {
    /// The partition index.
    pub index: i32,
    /// The record data to be produced.
    pub records: Option<Bytes>,
}

impl Field for PartitionProduceData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("index", &mut self.index)?;
        wire.field("records", &mut self.records)?;
        wire.tags(&mut [])
    }
}

/// `ProduceResponse`, versions 3 to 13.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ProduceResponse {
    /// Each produce response.
    pub responses: Vec<TopicProduceResponse>,
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// Endpoints for all current-leaders enumerated in PartitionProduceResponses, with errors
    /// NOT_LEADER_OR_FOLLOWER. From version 10 on.
    pub node_endpoints: Vec<NodeEndpoint>,
}

impl Field for ProduceResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("responses", &mut self.responses)?;
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        let default = Self::default();
        wire.tags(&mut [Tagged {
            tag: 0,
            since: 10,
            name: "node_endpoints",
            is_default: self.node_endpoints == default.node_endpoints,
            value: &mut self.node_endpoints,
        }])
    }
}

/// Each produce response.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicProduceResponse {
    /// The topic name. Up to version 12.
    pub name: Str,
    /// The unique topic ID From version 13 on.
    pub topic_id: Uuid,
    /// Each partition that we produced to within the topic.
    pub partition_responses: Vec<PartitionProduceResponse>,
}

impl Field for TopicProduceResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 12 {
            wire.field("name", &mut self.name)?;
        }
        if version >= 13 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partition_responses", &mut self.partition_responses)?;
        wire.tags(&mut [])
    }
}

/// Each partition that we produced to within the topic.
#[derive(Debug, Clone, PartialEq)]
pub struct PartitionProduceResponse {
    /// The partition index.
    pub index: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The base offset.
    pub base_offset: i64,
    /// The timestamp returned by broker after appending the messages. If CreateTime is used for
    /// the topic, the timestamp will be -1. If LogAppendTime is used for the topic, the
    /// timestamp will be the broker local time when the messages are appended.
    pub log_append_time_ms: i64,
    /// The log start offset. From version 5 on.
    pub log_start_offset: i64,
    /// The batch indices of records that caused the batch to be dropped. From version 8 on.
    pub record_errors: Vec<BatchIndexAndErrorMessage>,
    /// The global error message summarizing the common root cause of the records that caused the
    /// batch to be dropped. From version 8 on.
    pub error_message: Option<Str>,
    /// The leader broker that the producer should use for future requests. From version 10 on.
    pub current_leader: LeaderIdAndEpoch,
}

impl Default for PartitionProduceResponse {
    fn default() -> Self {
        Self {
            index: Default::default(),
            error_code: Default::default(),
            base_offset: Default::default(),
            log_append_time_ms: -1,
            log_start_offset: -1,
            record_errors: Default::default(),
            error_message: Default::default(),
            current_leader: Default::default(),
        }
    }
}

impl Field for PartitionProduceResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("index", &mut self.index)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("base_offset", &mut self.base_offset)?;
        wire.field("log_append_time_ms", &mut self.log_append_time_ms)?;
        if version >= 5 {
            wire.field("log_start_offset", &mut self.log_start_offset)?;
        }
        if version >= 8 {
            wire.field("record_errors", &mut self.record_errors)?;
            wire.field("error_message", &mut self.error_message)?;
        }
        let default = Self::default();
        wire.tags(&mut [Tagged {
            tag: 0,
            since: 10,
            name: "current_leader",
            is_default: self.current_leader == default.current_leader,
            value: &mut self.current_leader,
        }])
    }
}

/// The batch indices of records that caused the batch to be dropped.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct BatchIndexAndErrorMessage {
    /// The batch index of the record that caused the batch to be dropped.
    pub batch_index: i32,
    /// The error message of the record that caused the batch to be dropped.
    pub batch_index_error_message: Option<Str>,
}

impl Field for BatchIndexAndErrorMessage {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("batch_index", &mut self.batch_index)?;
        wire.field(
            "batch_index_error_message",
            &mut self.batch_index_error_message,
        )?;
        wire.tags(&mut [])
    }
}

/// The leader broker that the producer should use for future requests.
#[derive(Debug, Clone, PartialEq)]
pub struct LeaderIdAndEpoch {
    /// The ID of the current leader or -1 if the leader is unknown.
    pub leader_id: i32,
    /// The latest known leader epoch.
    pub leader_epoch: i32,
}

impl Default for LeaderIdAndEpoch {
    fn default() -> Self {
        Self {
            leader_id: -1,
            leader_epoch: -1,
        }
    }
}

impl Field for LeaderIdAndEpoch {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("leader_id", &mut self.leader_id)?;
        wire.field("leader_epoch", &mut self.leader_epoch)?;
        wire.tags(&mut [])
    }
}

/// Endpoints for all current-leaders enumerated in PartitionProduceResponses, with errors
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
