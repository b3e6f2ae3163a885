//! `DescribeTopicPartitionsRequest` and `DescribeTopicPartitionsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeTopicPartitionsRequest`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeTopicPartitionsRequest {
    /// The topics to fetch details for.
    pub topics: Vec<TopicRequest>,
    /// The maximum number of partitions included in the response.
    pub response_partition_limit: i32,
    /// The first topic and partition index to fetch details for.
    pub cursor: Option<RequestedCursor>,
}

impl Default for DescribeTopicPartitionsRequest {
    fn default() -> Self {
        Self {
            topics: Default::default(),
            response_partition_limit: 2000,
            cursor: Default::default(),
        }
    }
}

impl Field for DescribeTopicPartitionsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topics", &mut self.topics)?;
        wire.field(
            "response_partition_limit",
            &mut self.response_partition_limit,
        )?;
        wire.field("cursor", &mut self.cursor)?;
        wire.tags(&mut [])
    }
}

/// The topics to fetch details for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicRequest {
    /// The topic name.
    pub name: Str,
}

impl Field for TopicRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.tags(&mut [])
    }
}

/// The first topic and partition index to fetch details for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct RequestedCursor {
    /// The name for the first topic to process.
    pub topic_name: Str,
    /// The partition index to start with.
    pub partition_index: i32,
}

impl Field for RequestedCursor {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("partition_index", &mut self.partition_index)?;
        wire.tags(&mut [])
    }
}

impl Field for Option<RequestedCursor> {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        crate::wire::visit_nullable(self, wire)
    }
}

/// `DescribeTopicPartitionsResponse`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeTopicPartitionsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// Each topic in the response.
    pub topics: Vec<DescribeTopicPartitionsResponseTopic>,
    /// The next topic and partition index to fetch details for.
    pub next_cursor: Option<Cursor>,
}

impl Field for DescribeTopicPartitionsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("topics", &mut self.topics)?;
        wire.field("next_cursor", &mut self.next_cursor)?;
        wire.tags(&mut [])
    }
}

/// Each topic in the response.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeTopicPartitionsResponseTopic {
    /// The topic error, or 0 if there was no error.
    pub error_code: i16,
    /// The topic name.
    pub name: Option<Str>,
    /// The topic id.
    pub topic_id: Uuid,
    /// True if the topic is internal.
    pub is_internal: bool,
    /// Each partition in the topic.
    pub partitions: Vec<DescribeTopicPartitionsResponsePartition>,
    /// 32-bit bitfield to represent authorized operations for this topic.
    pub topic_authorized_operations: i32,
}

impl Default for DescribeTopicPartitionsResponseTopic {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            name: Default::default(),
            topic_id: Default::default(),
            is_internal: Default::default(),
            partitions: Default::default(),
            topic_authorized_operations: -2147483648,
        }
    }
}

impl Field for DescribeTopicPartitionsResponseTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("name", &mut self.name)?;
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("is_internal", &mut self.is_internal)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.field(
            "topic_authorized_operations",
            &mut self.topic_authorized_operations,
        )?;
        wire.tags(&mut [])
    }
}

/// Each partition in the topic.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeTopicPartitionsResponsePartition {
    /// The partition error, or 0 if there was no error.
    pub error_code: i16,
    /// The partition index.
    pub partition_index: i32,
    /// The ID of the leader broker.
    pub leader_id: i32,
    /// The leader epoch of this partition.
    pub leader_epoch: i32,
    /// The set of all nodes that host this partition.
    pub replica_nodes: Vec<i32>,
    /// The set of nodes that are in sync with the leader for this partition.
    pub isr_nodes: Vec<i32>,
    /// The new eligible leader replicas otherwise.
    pub eligible_leader_replicas: Option<Vec<i32>>,
    /// The last known ELR.
    pub last_known_elr: Option<Vec<i32>>,
    /// The set of offline replicas of this partition.
    pub offline_replicas: Vec<i32>,
}

impl Default for DescribeTopicPartitionsResponsePartition {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            partition_index: Default::default(),
            leader_id: Default::default(),
            leader_epoch: -1,
            replica_nodes: Default::default(),
            isr_nodes: Default::default(),
            eligible_leader_replicas: Default::default(),
            last_known_elr: Default::default(),
            offline_replicas: Default::default(),
        }
    }
}

impl Field for DescribeTopicPartitionsResponsePartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("leader_id", &mut self.leader_id)?;
        wire.field("leader_epoch", &mut self.leader_epoch)?;
        wire.field("replica_nodes", &mut self.replica_nodes)?;
        wire.field("isr_nodes", &mut self.isr_nodes)?;
        wire.field(
            "eligible_leader_replicas",
            &mut self.eligible_leader_replicas,
        )?;
        wire.field("last_known_elr", &mut self.last_known_elr)?;
        wire.field("offline_replicas", &mut self.offline_replicas)?;
        wire.tags(&mut [])
    }
}

/// The next topic and partition index to fetch details for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Cursor {
    /// The name for the first topic to process.
    pub topic_name: Str,
    /// The partition index to start with.
    pub partition_index: i32,
}

impl Field for Cursor {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("partition_index", &mut self.partition_index)?;
        wire.tags(&mut [])
    }
}

impl Field for Option<Cursor> {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        crate::wire::visit_nullable(self, wire)
    }
}
