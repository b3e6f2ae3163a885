//! `OffsetCommitRequest` and `OffsetCommitResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `OffsetCommitRequest`, versions 2 to 10.
#[derive(Debug, Clone, PartialEq)]
pub struct OffsetCommitRequest {
    /// The unique group identifier.
    pub group_id: Str,
    /// The generation of the group if using the classic group protocol or the member epoch if
    /// using the consumer protocol.
    pub generation_id_or_member_epoch: i32,
    /// The member ID assigned by the group coordinator.
    pub member_id: Str,
    /// The unique identifier of the consumer instance provided by end user. From version 7 on.
    pub group_instance_id: Option<Str>,
    /// The time period in ms to retain the offset. Up to version 4.
    pub retention_time_ms: i64,
    /// The topics to commit offsets for.
    pub topics: Vec<OffsetCommitRequestTopic>,
}

impl Default for OffsetCommitRequest {
    fn default() -> Self {
        Self {
            group_id: Default::default(),
            generation_id_or_member_epoch: -1,
            member_id: Default::default(),
            group_instance_id: Default::default(),
            retention_time_ms: -1,
            topics: Default::default(),
        }
    }
}

impl Field for OffsetCommitRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        wire.field(
            "generation_id_or_member_epoch",
            &mut self.generation_id_or_member_epoch,
        )?;
        wire.field("member_id", &mut self.member_id)?;
        if version >= 7 {
            wire.field("group_instance_id", &mut self.group_instance_id)?;
        }
        if version <= 4 {
            wire.field("retention_time_ms", &mut self.retention_time_ms)?;
        }
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The topics to commit offsets for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetCommitRequestTopic {
    /// The topic name. Up to version 9.
    pub name: Str,
    /// The topic ID. From version 10 on.
    pub topic_id: Uuid,
    /// Each partition to commit offsets for.
    pub partitions: Vec<OffsetCommitRequestPartition>,
}

impl Field for OffsetCommitRequestTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 9 {
            wire.field("name", &mut self.name)?;
        }
        if version >= 10 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// Each partition to commit offsets for.
#[derive(Debug, Clone, PartialEq)]
pub struct OffsetCommitRequestPartition {
    /// The partition index.
    pub partition_index: i32,
    /// The message offset to be committed.
    pub committed_offset: i64,
    /// The leader epoch of this partition. From version 6 on.
    pub committed_leader_epoch: i32,
    /// Any associated metadata the client wants to keep.
    pub committed_metadata: Option<Str>,
}

impl Default for OffsetCommitRequestPartition {
    fn default() -> Self {
        Self {
            partition_index: Default::default(),
            committed_offset: Default::default(),
            committed_leader_epoch: -1,
            committed_metadata: Default::default(),
        }
    }
}

impl Field for OffsetCommitRequestPartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("committed_offset", &mut self.committed_offset)?;
        if version >= 6 {
            wire.field("committed_leader_epoch", &mut self.committed_leader_epoch)?;
        }
        wire.field("committed_metadata", &mut self.committed_metadata)?;
        wire.tags(&mut [])
    }
}

/// `OffsetCommitResponse`, versions 2 to 10.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetCommitResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 3 on.
    pub throttle_time_ms: i32,
    /// The responses for each topic.
    pub topics: Vec<OffsetCommitResponseTopic>,
}

impl Field for OffsetCommitResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 3 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The responses for each topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetCommitResponseTopic {
    /// The topic name. Up to version 9.
    pub name: Str,
    /// The topic ID. From version 10 on.
    pub topic_id: Uuid,
    /// The responses for each partition in the topic.
    pub partitions: Vec<OffsetCommitResponsePartition>,
}

impl Field for OffsetCommitResponseTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 9 {
            wire.field("name", &mut self.name)?;
        }
        if version >= 10 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The responses for each partition in the topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetCommitResponsePartition {
    /// The partition index.
    pub partition_index: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
}

impl Field for OffsetCommitResponsePartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.tags(&mut [])
    }
}
