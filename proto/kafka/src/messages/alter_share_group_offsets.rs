//! `AlterShareGroupOffsetsRequest` and `AlterShareGroupOffsetsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `AlterShareGroupOffsetsRequest`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterShareGroupOffsetsRequest {
    /// The group identifier.
    pub group_id: Str,
    /// The topics to alter offsets for.
    pub topics: Vec<AlterShareGroupOffsetsRequestTopic>,
}

impl Field for AlterShareGroupOffsetsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("group_id", &mut self.group_id)?;
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The topics to alter offsets for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterShareGroupOffsetsRequestTopic {
    /// The topic name.
    pub topic_name: Str,
    /// Each partition to alter offsets for.
    pub partitions: Vec<AlterShareGroupOffsetsRequestPartition>,
}

impl Field for AlterShareGroupOffsetsRequestTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// Each partition to alter offsets for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterShareGroupOffsetsRequestPartition {
    /// The partition index.
    pub partition_index: i32,
    /// The share-partition start offset.
    pub start_offset: i64,
}

impl Field for AlterShareGroupOffsetsRequestPartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("start_offset", &mut self.start_offset)?;
        wire.tags(&mut [])
    }
}

/// `AlterShareGroupOffsetsResponse`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterShareGroupOffsetsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The top-level error code, or 0 if there was no error.
    pub error_code: i16,
    /// The top-level error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The results for each topic.
    pub responses: Vec<AlterShareGroupOffsetsResponseTopic>,
}

impl Field for AlterShareGroupOffsetsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("responses", &mut self.responses)?;
        wire.tags(&mut [])
    }
}

/// The results for each topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterShareGroupOffsetsResponseTopic {
    /// The topic name.
    pub topic_name: Str,
    /// The unique topic ID.
    pub topic_id: Uuid,
    pub partitions: Vec<AlterShareGroupOffsetsResponsePartition>,
}

impl Field for AlterShareGroupOffsetsResponseTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterShareGroupOffsetsResponsePartition {
    /// The partition index.
    pub partition_index: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The error message, or null if there was no error.
    pub error_message: Option<Str>,
}

impl Field for AlterShareGroupOffsetsResponsePartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.tags(&mut [])
    }
}
