//! `DescribeProducersRequest` and `DescribeProducersResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeProducersRequest`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeProducersRequest {
    /// The topics to list producers for.
    pub topics: Vec<TopicRequest>,
}

impl Field for DescribeProducersRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The topics to list producers for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicRequest {
    /// The topic name.
    pub name: Str,
    /// The indexes of the partitions to list producers for.
    pub partition_indexes: Vec<i32>,
}

impl Field for TopicRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("partition_indexes", &mut self.partition_indexes)?;
        wire.tags(&mut [])
    }
}

/// `DescribeProducersResponse`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeProducersResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// Each topic in the response.
    pub topics: Vec<TopicResponse>,
}

impl Field for DescribeProducersResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// Each topic in the response.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicResponse {
    /// The topic name.
    pub name: Str,
    /// Each partition in the response.
    pub partitions: Vec<PartitionResponse>,
}

impl Field for TopicResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// Each partition in the response.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionResponse {
    /// The partition index.
    pub partition_index: i32,
    /// The partition error code, or 0 if there was no error.
    pub error_code: i16,
    /// The partition error message, which may be null if no additional details are available.
    pub error_message: Option<Str>,
    /// The active producers for the partition.
    pub active_producers: Vec<ProducerState>,
}

impl Field for PartitionResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("active_producers", &mut self.active_producers)?;
        wire.tags(&mut [])
    }
}

/// The active producers for the partition.
#[derive(Debug, Clone, PartialEq)]
pub struct ProducerState {
    /// The producer id.
    pub producer_id: i64,
    /// The producer epoch.
    pub producer_epoch: i32,
    /// The last sequence number sent by the producer.
    pub last_sequence: i32,
    /// The last timestamp sent by the producer.
    pub last_timestamp: i64,
    /// The current epoch of the producer group.
    pub coordinator_epoch: i32,
    /// The current transaction start offset of the producer.
    pub current_txn_start_offset: i64,
}

impl Default for ProducerState {
    fn default() -> Self {
        Self {
            producer_id: Default::default(),
            producer_epoch: Default::default(),
            last_sequence: -1,
            last_timestamp: -1,
            coordinator_epoch: Default::default(),
            current_txn_start_offset: -1,
        }
    }
}

impl Field for ProducerState {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("producer_id", &mut self.producer_id)?;
        wire.field("producer_epoch", &mut self.producer_epoch)?;
        wire.field("last_sequence", &mut self.last_sequence)?;
        wire.field("last_timestamp", &mut self.last_timestamp)?;
        wire.field("coordinator_epoch", &mut self.coordinator_epoch)?;
        wire.field(
            "current_txn_start_offset",
            &mut self.current_txn_start_offset,
        )?;
        wire.tags(&mut [])
    }
}
