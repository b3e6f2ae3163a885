//! `DescribeShareGroupOffsetsRequest` and `DescribeShareGroupOffsetsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeShareGroupOffsetsRequest`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeShareGroupOffsetsRequest {
    /// The groups to describe offsets for.
    pub groups: Vec<DescribeShareGroupOffsetsRequestGroup>,
}

impl Field for DescribeShareGroupOffsetsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("groups", &mut self.groups)?;
        wire.tags(&mut [])
    }
}

/// The groups to describe offsets for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeShareGroupOffsetsRequestGroup {
    /// The group identifier.
    pub group_id: Str,
    /// The topics to describe offsets for, or null for all topic-partitions.
    pub topics: Option<Vec<DescribeShareGroupOffsetsRequestTopic>>,
}

impl Field for DescribeShareGroupOffsetsRequestGroup {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("group_id", &mut self.group_id)?;
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The topics to describe offsets for, or null for all topic-partitions.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeShareGroupOffsetsRequestTopic {
    /// The topic name.
    pub topic_name: Str,
    /// The partitions.
    pub partitions: Vec<i32>,
}

impl Field for DescribeShareGroupOffsetsRequestTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// `DescribeShareGroupOffsetsResponse`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeShareGroupOffsetsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The results for each group.
    pub groups: Vec<DescribeShareGroupOffsetsResponseGroup>,
}

impl Field for DescribeShareGroupOffsetsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("groups", &mut self.groups)?;
        wire.tags(&mut [])
    }
}

/// The results for each group.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeShareGroupOffsetsResponseGroup {
    /// The group identifier.
    pub group_id: Str,
    /// The results for each topic.
    pub topics: Vec<DescribeShareGroupOffsetsResponseTopic>,
    /// The group-level error code, or 0 if there was no error.
    pub error_code: i16,
    /// The group-level error message, or null if there was no error.
    pub error_message: Option<Str>,
}

impl Field for DescribeShareGroupOffsetsResponseGroup {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("group_id", &mut self.group_id)?;
        wire.field("topics", &mut self.topics)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.tags(&mut [])
    }
}

/// The results for each topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeShareGroupOffsetsResponseTopic {
    /// The topic name.
    pub topic_name: Str,
    /// The unique topic ID.
    pub topic_id: Uuid,
    pub partitions: Vec<DescribeShareGroupOffsetsResponsePartition>,
}

impl Field for DescribeShareGroupOffsetsResponseTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct DescribeShareGroupOffsetsResponsePartition {
    /// The partition index.
    pub partition_index: i32,
    /// The share-partition start offset.
    pub start_offset: i64,
    /// The leader epoch of the partition.
    pub leader_epoch: i32,
    /// The share-partition lag. From version 1 on.
    pub lag: i64,
    /// The partition-level error code, or 0 if there was no error.
    pub error_code: i16,
    /// The partition-level error message, or null if there was no error.
    pub error_message: Option<Str>,
}

impl Default for DescribeShareGroupOffsetsResponsePartition {
    fn default() -> Self {
        Self {
            partition_index: Default::default(),
            start_offset: Default::default(),
            leader_epoch: Default::default(),
            lag: -1,
            error_code: Default::default(),
            error_message: Default::default(),
        }
    }
}

impl Field for DescribeShareGroupOffsetsResponsePartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("start_offset", &mut self.start_offset)?;
        wire.field("leader_epoch", &mut self.leader_epoch)?;
        if version >= 1 {
            wire.field("lag", &mut self.lag)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.tags(&mut [])
    }
}
