//! `OffsetFetchRequest` and `OffsetFetchResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `OffsetFetchRequest`, versions 1 to 10.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetFetchRequest {
    /// The group to fetch offsets for. Up to version 7.
    pub group_id: Str,
    /// Each topic we would like to fetch offsets for, or null to fetch offsets for all topics.
    /// Up to version 7.
    pub topics: Option<Vec<OffsetFetchRequestTopic>>,
    /// Each group we would like to fetch offsets for. From version 8 on.
    pub groups: Vec<OffsetFetchRequestGroup>,
    /// Whether broker should hold on returning unstable offsets but set a retriable error code
    /// for the partitions. From version 7 on.
    pub require_stable: bool,
}

impl Field for OffsetFetchRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 7 {
            wire.field("group_id", &mut self.group_id)?;
            if version < 2 {
                // Not null in these versions.
                self.topics.get_or_insert_default();
            }
            wire.field("topics", &mut self.topics)?;
        }
        if version >= 8 {
            wire.field("groups", &mut self.groups)?;
        }
        if version >= 7 {
            wire.field("require_stable", &mut self.require_stable)?;
        }
        wire.tags(&mut [])
    }
}

/// Each topic we would like to fetch offsets for, or null to fetch offsets for all topics.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetFetchRequestTopic {
    /// The topic name.
    pub name: Str,
    /// The partition indexes we would like to fetch offsets for.
    pub partition_indexes: Vec<i32>,
}

impl Field for OffsetFetchRequestTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("partition_indexes", &mut self.partition_indexes)?;
        wire.tags(&mut [])
    }
}

/// Each group we would like to fetch offsets for.
#[derive(Debug, Clone, PartialEq)]
pub struct OffsetFetchRequestGroup {
    /// The group ID.
    pub group_id: Str,
    /// The member id. From version 9 on.
    pub member_id: Option<Str>,
    /// The member epoch if using the new consumer protocol (KIP-848). From version 9 on.
    pub member_epoch: i32,
    /// Each topic we would like to fetch offsets for, or null to fetch offsets for all topics.
    pub topics: Option<Vec<OffsetFetchRequestTopics>>,
}

impl Default for OffsetFetchRequestGroup {
    fn default() -> Self {
        Self {
            group_id: Default::default(),
            member_id: Default::default(),
            member_epoch: -1,
            topics: Default::default(),
        }
    }
}

impl Field for OffsetFetchRequestGroup {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        if version >= 9 {
            wire.field("member_id", &mut self.member_id)?;
            wire.field("member_epoch", &mut self.member_epoch)?;
        }
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// Each topic we would like to fetch offsets for, or null to fetch offsets for all topics.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetFetchRequestTopics {
    /// The topic name. Up to version 9.
    pub name: Str,
    /// The topic ID. From version 10 on.
    pub topic_id: Uuid,
    /// The partition indexes we would like to fetch offsets for.
    pub partition_indexes: Vec<i32>,
}

impl Field for OffsetFetchRequestTopics {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 9 {
            wire.field("name", &mut self.name)?;
        }
        if version >= 10 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partition_indexes", &mut self.partition_indexes)?;
        wire.tags(&mut [])
    }
}

/// `OffsetFetchResponse`, versions 1 to 10.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetFetchResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 3 on.
    pub throttle_time_ms: i32,
    /// The responses per topic. Up to version 7.
    pub topics: Vec<OffsetFetchResponseTopic>,
    /// The top-level error code, or 0 if there was no error. From version 2 to 7.
    pub error_code: i16,
    /// The responses per group id. From version 8 on.
    pub groups: Vec<OffsetFetchResponseGroup>,
}

impl Field for OffsetFetchResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 3 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        if version <= 7 {
            wire.field("topics", &mut self.topics)?;
        }
        if (2..=7).contains(&version) {
            wire.field("error_code", &mut self.error_code)?;
        }
        if version >= 8 {
            wire.field("groups", &mut self.groups)?;
        }
        wire.tags(&mut [])
    }
}

/// The responses per topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetFetchResponseTopic {
    /// The topic name.
    pub name: Str,
    /// The responses per partition.
    pub partitions: Vec<OffsetFetchResponsePartition>,
}

impl Field for OffsetFetchResponseTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The responses per partition.
#[derive(Debug, Clone, PartialEq)]
pub struct OffsetFetchResponsePartition {
    /// The partition index.
    pub partition_index: i32,
    /// The committed message offset.
    pub committed_offset: i64,
    /// The leader epoch. From version 5 on.
    pub committed_leader_epoch: i32,
    /// The partition metadata.
    pub metadata: Option<Str>,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
}

impl Default for OffsetFetchResponsePartition {
    fn default() -> Self {
        Self {
            partition_index: Default::default(),
            committed_offset: Default::default(),
            committed_leader_epoch: -1,
            metadata: Default::default(),
            error_code: Default::default(),
        }
    }
}

impl Field for OffsetFetchResponsePartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("committed_offset", &mut self.committed_offset)?;
        if version >= 5 {
            wire.field("committed_leader_epoch", &mut self.committed_leader_epoch)?;
        }
        wire.field("metadata", &mut self.metadata)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.tags(&mut [])
    }
}

/// The responses per group id.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetFetchResponseGroup {
    /// The group ID.
    pub group_id: Str,
    /// The responses per topic.
    pub topics: Vec<OffsetFetchResponseTopics>,
    /// The group-level error code, or 0 if there was no error.
    pub error_code: i16,
}

impl Field for OffsetFetchResponseGroup {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("group_id", &mut self.group_id)?;
        wire.field("topics", &mut self.topics)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.tags(&mut [])
    }
}

/// The responses per topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OffsetFetchResponseTopics {
    /// The topic name. Up to version 9.
    pub name: Str,
    /// The topic ID. From version 10 on.
    pub topic_id: Uuid,
    /// The responses per partition.
    pub partitions: Vec<OffsetFetchResponsePartitions>,
}

impl Field for OffsetFetchResponseTopics {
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

/// The responses per partition.
#[derive(Debug, Clone, PartialEq)]
pub struct OffsetFetchResponsePartitions {
    /// The partition index.
    pub partition_index: i32,
    /// The committed message offset.
    pub committed_offset: i64,
    /// The leader epoch.
    pub committed_leader_epoch: i32,
    /// The partition metadata.
    pub metadata: Option<Str>,
    /// The partition-level error code, or 0 if there was no error.
    pub error_code: i16,
}

impl Default for OffsetFetchResponsePartitions {
    fn default() -> Self {
        Self {
            partition_index: Default::default(),
            committed_offset: Default::default(),
            committed_leader_epoch: -1,
            metadata: Default::default(),
            error_code: Default::default(),
        }
    }
}

impl Field for OffsetFetchResponsePartitions {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("committed_offset", &mut self.committed_offset)?;
        wire.field("committed_leader_epoch", &mut self.committed_leader_epoch)?;
        wire.field("metadata", &mut self.metadata)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.tags(&mut [])
    }
}
