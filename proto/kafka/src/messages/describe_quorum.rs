//! `DescribeQuorumRequest` and `DescribeQuorumResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeQuorumRequest`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeQuorumRequest {
    /// The topics to describe.
    pub topics: Vec<RequestedTopicData>,
}

impl Field for DescribeQuorumRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The topics to describe.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct RequestedTopicData {
    /// The topic name.
    pub topic_name: Str,
    /// The partitions to describe.
    pub partitions: Vec<RequestedPartitionData>,
}

impl Field for RequestedTopicData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The partitions to describe.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct RequestedPartitionData {
    /// The partition index.
    pub partition_index: i32,
}

impl Field for RequestedPartitionData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.tags(&mut [])
    }
}

/// `DescribeQuorumResponse`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeQuorumResponse {
    /// The top level error code.
    pub error_code: i16,
    /// The error message, or null if there was no error. From version 2 on.
    pub error_message: Option<Str>,
    /// The response from the describe quorum API.
    pub topics: Vec<TopicData>,
    /// The nodes in the quorum. From version 2 on.
    pub nodes: Vec<Node>,
}

impl Field for DescribeQuorumResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
        if version >= 2 {
            wire.field("error_message", &mut self.error_message)?;
        }
        wire.field("topics", &mut self.topics)?;
        if version >= 2 {
            wire.field("nodes", &mut self.nodes)?;
        }
        wire.tags(&mut [])
    }
}

/// The response from the describe quorum API.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicData {
    /// The topic name.
    pub topic_name: Str,
    /// The partition data.
    pub partitions: Vec<PartitionData>,
}

impl Field for TopicData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The partition data.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionData {
    /// The partition index.
    pub partition_index: i32,
    /// The partition error code.
    pub error_code: i16,
    /// The error message, or null if there was no error. From version 2 on.
    pub error_message: Option<Str>,
    /// The ID of the current leader or -1 if the leader is unknown.
    pub leader_id: i32,
    /// The latest known leader epoch.
    pub leader_epoch: i32,
    /// The high water mark.
    pub high_watermark: i64,
    /// The current voters of the partition.
    pub current_voters: Vec<ReplicaState>,
    /// The observers of the partition.
    pub observers: Vec<ReplicaState>,
}

impl Field for PartitionData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("error_code", &mut self.error_code)?;
        if version >= 2 {
            wire.field("error_message", &mut self.error_message)?;
        }
        wire.field("leader_id", &mut self.leader_id)?;
        wire.field("leader_epoch", &mut self.leader_epoch)?;
        wire.field("high_watermark", &mut self.high_watermark)?;
        wire.field("current_voters", &mut self.current_voters)?;
        wire.field("observers", &mut self.observers)?;
        wire.tags(&mut [])
    }
}

/// The nodes in the quorum.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Node {
    /// The ID of the associated node.
    pub node_id: i32,
    /// The listeners of this controller.
    pub listeners: Vec<Listener>,
}

impl Field for Node {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("node_id", &mut self.node_id)?;
        wire.field("listeners", &mut self.listeners)?;
        wire.tags(&mut [])
    }
}

/// The listeners of this controller.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Listener {
    /// The name of the endpoint.
    pub name: Str,
    /// The hostname.
    pub host: Str,
    /// The port.
    pub port: u16,
}

impl Field for Listener {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("host", &mut self.host)?;
        wire.field("port", &mut self.port)?;
        wire.tags(&mut [])
    }
}

/// A struct that several fields of `DescribeQuorumResponse` hold.
#[derive(Debug, Clone, PartialEq)]
pub struct ReplicaState {
    /// The ID of the replica.
    pub replica_id: i32,
    /// The replica directory ID of the replica. From version 2 on.
    pub replica_directory_id: Uuid,
    /// The last known log end offset of the follower or -1 if it is unknown.
    pub log_end_offset: i64,
    /// The last known leader wall clock time time when a follower fetched from the leader. This
    /// is reported as -1 both for the current leader or if it is unknown for a voter. From
    /// version 1 on.
    pub last_fetch_timestamp: i64,
    /// The leader wall clock append time of the offset for which the follower made the most
    /// recent fetch request. This is reported as the current time for the leader and -1 if
    /// unknown for a voter. From version 1 on.
    pub last_caught_up_timestamp: i64,
}

impl Default for ReplicaState {
    fn default() -> Self {
        Self {
            replica_id: Default::default(),
            replica_directory_id: Default::default(),
            log_end_offset: Default::default(),
            last_fetch_timestamp: -1,
            last_caught_up_timestamp: -1,
        }
    }
}

impl Field for ReplicaState {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("replica_id", &mut self.replica_id)?;
        if version >= 2 {
            wire.field("replica_directory_id", &mut self.replica_directory_id)?;
        }
        wire.field("log_end_offset", &mut self.log_end_offset)?;
        if version >= 1 {
            wire.field("last_fetch_timestamp", &mut self.last_fetch_timestamp)?;
            wire.field(
                "last_caught_up_timestamp",
                &mut self.last_caught_up_timestamp,
            )?;
        }
        wire.tags(&mut [])
    }
}
