//! `AddPartitionsToTxnRequest` and `AddPartitionsToTxnResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `AddPartitionsToTxnRequest`, versions 0 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AddPartitionsToTxnRequest {
    /// The transactional id corresponding to the transaction.
    pub v3_and_below_transactional_id: Str,
    /// Current producer id in use by the transactional id.
    pub v3_and_below_producer_id: i64,
    /// Current epoch associated with the producer id.
    pub v3_and_below_producer_epoch: i16,
    /// The partitions to add to the transaction.
    pub v3_and_below_topics: Vec<AddPartitionsToTxnTopic>,
}

impl Field for AddPartitionsToTxnRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field(
            "v3_and_below_transactional_id",
            &mut self.v3_and_below_transactional_id,
        )?;
        wire.field(
            "v3_and_below_producer_id",
            &mut self.v3_and_below_producer_id,
        )?;
        wire.field(
            "v3_and_below_producer_epoch",
            &mut self.v3_and_below_producer_epoch,
        )?;
        wire.field("v3_and_below_topics", &mut self.v3_and_below_topics)?;
        wire.tags(&mut [])
    }
}

/// A struct that several fields of `AddPartitionsToTxnRequest` hold.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AddPartitionsToTxnTopic {
    /// The name of the topic.
    pub name: Str,
    /// The partition indexes to add to the transaction.
    pub partitions: Vec<i32>,
}

impl Field for AddPartitionsToTxnTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// `AddPartitionsToTxnResponse`, versions 0 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AddPartitionsToTxnResponse {
    /// Duration in milliseconds for which the request was throttled due to a quota violation, or
    /// zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The results for each topic.
    pub results_by_topic_v3_and_below: Vec<AddPartitionsToTxnTopicResult>,
}

impl Field for AddPartitionsToTxnResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field(
            "results_by_topic_v3_and_below",
            &mut self.results_by_topic_v3_and_below,
        )?;
        wire.tags(&mut [])
    }
}

/// A struct that several fields of `AddPartitionsToTxnResponse` hold.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AddPartitionsToTxnTopicResult {
    /// The topic name.
    pub name: Str,
    /// The results for each partition.
    pub results_by_partition: Vec<AddPartitionsToTxnPartitionResult>,
}

impl Field for AddPartitionsToTxnTopicResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("results_by_partition", &mut self.results_by_partition)?;
        wire.tags(&mut [])
    }
}

/// A struct that several fields of `AddPartitionsToTxnResponse` hold.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AddPartitionsToTxnPartitionResult {
    /// The partition indexes.
    pub partition_index: i32,
    /// The response error code.
    pub partition_error_code: i16,
}

impl Field for AddPartitionsToTxnPartitionResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("partition_error_code", &mut self.partition_error_code)?;
        wire.tags(&mut [])
    }
}
