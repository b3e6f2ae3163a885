//! `DescribeLogDirsRequest` and `DescribeLogDirsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeLogDirsRequest`, versions 1 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeLogDirsRequest {
    /// Each topic that we want to describe log directories for, or null for all topics.
    pub topics: Option<Vec<DescribableLogDirTopic>>,
}

impl Field for DescribeLogDirsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// Each topic that we want to describe log directories for, or null for all topics.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribableLogDirTopic {
    /// The topic name.
    pub topic: Str,
    /// The partition indexes.
    pub partitions: Vec<i32>,
}

impl Field for DescribableLogDirTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic", &mut self.topic)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// `DescribeLogDirsResponse`, versions 1 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeLogDirsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error. From version 3 on.
    pub error_code: i16,
    /// The log directories.
    pub results: Vec<DescribeLogDirsResult>,
}

impl Field for DescribeLogDirsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        if version >= 3 {
            wire.field("error_code", &mut self.error_code)?;
        }
        wire.field("results", &mut self.results)?;
        wire.tags(&mut [])
    }
}

/// The log directories.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeLogDirsResult {
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The absolute log directory path.
    pub log_dir: Str,
    /// The topics.
    pub topics: Vec<DescribeLogDirsTopic>,
    /// The total size in bytes of the volume the log directory is in. This value does not
    /// include the size of data stored in remote storage. From version 4 on.
    pub total_bytes: i64,
    /// The usable size in bytes of the volume the log directory is in. This value does not
    /// include the size of data stored in remote storage. From version 4 on.
    pub usable_bytes: i64,
}

impl Default for DescribeLogDirsResult {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            log_dir: Default::default(),
            topics: Default::default(),
            total_bytes: -1,
            usable_bytes: -1,
        }
    }
}

impl Field for DescribeLogDirsResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
        wire.field("log_dir", &mut self.log_dir)?;
        wire.field("topics", &mut self.topics)?;
        if version >= 4 {
            wire.field("total_bytes", &mut self.total_bytes)?;
            wire.field("usable_bytes", &mut self.usable_bytes)?;
        }
        wire.tags(&mut [])
    }
}

/// The topics.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeLogDirsTopic {
    /// The topic name.
    pub name: Str,
    /// The partitions.
    pub partitions: Vec<DescribeLogDirsPartition>,
}

impl Field for DescribeLogDirsTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The partitions.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeLogDirsPartition {
    /// The partition index.
    pub partition_index: i32,
    /// The size of the log segments in this partition in bytes.
    pub partition_size: i64,
    /// The lag of the log's LEO w.r.t. partition's HW (if it is the current log for the
    /// partition) or current replica's LEO (if it is the future log for the partition).
    pub offset_lag: i64,
    /// True if this log is created by AlterReplicaLogDirsRequest and will replace the current
    /// log of the replica in the future.
    pub is_future_key: bool,
}

impl Field for DescribeLogDirsPartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("partition_size", &mut self.partition_size)?;
        wire.field("offset_lag", &mut self.offset_lag)?;
        wire.field("is_future_key", &mut self.is_future_key)?;
        wire.tags(&mut [])
    }
}
