//! `DescribeTransactionsRequest` and `DescribeTransactionsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeTransactionsRequest`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeTransactionsRequest {
    /// Array of transactionalIds to include in describe results. If empty, then no results will
    /// be returned.
    pub transactional_ids: Vec<Str>,
}

impl Field for DescribeTransactionsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("transactional_ids", &mut self.transactional_ids)?;
        wire.tags(&mut [])
    }
}

/// `DescribeTransactionsResponse`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeTransactionsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The current state of the transaction.
    pub transaction_states: Vec<TransactionState>,
}

impl Field for DescribeTransactionsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("transaction_states", &mut self.transaction_states)?;
        wire.tags(&mut [])
    }
}

/// The current state of the transaction.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TransactionState {
    /// The error code.
    pub error_code: i16,
    /// The transactional id.
    pub transactional_id: Str,
    /// The current transaction state of the producer.
    pub transaction_state: Str,
    /// The timeout in milliseconds for the transaction.
    pub transaction_timeout_ms: i32,
    /// The start time of the transaction in milliseconds.
    pub transaction_start_time_ms: i64,
    /// The current producer id associated with the transaction.
    pub producer_id: i64,
    /// The current epoch associated with the producer id.
    pub producer_epoch: i16,
    /// The set of partitions included in the current transaction (if active). When a transaction
    /// is preparing to commit or abort, this will include only partitions which do not have
    /// markers.
    pub topics: Vec<TopicData>,
}

impl Field for TransactionState {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("transactional_id", &mut self.transactional_id)?;
        wire.field("transaction_state", &mut self.transaction_state)?;
        wire.field("transaction_timeout_ms", &mut self.transaction_timeout_ms)?;
        wire.field(
            "transaction_start_time_ms",
            &mut self.transaction_start_time_ms,
        )?;
        wire.field("producer_id", &mut self.producer_id)?;
        wire.field("producer_epoch", &mut self.producer_epoch)?;
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The set of partitions included in the current transaction (if active). When a transaction
/// is preparing to commit or abort, this will include only partitions which do not have
/// markers.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicData {
    /// The topic name.
    pub topic: Str,
    /// The partition ids included in the current transaction.
    pub partitions: Vec<i32>,
}

impl Field for TopicData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic", &mut self.topic)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}
