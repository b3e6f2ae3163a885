//! `ListTransactionsRequest` and `ListTransactionsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ListTransactionsRequest`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq)]
pub struct ListTransactionsRequest {
    /// The transaction states to filter by: if empty, all transactions are returned; if
    /// non-empty, then only transactions matching one of the filtered states will be returned.
    pub state_filters: Vec<Str>,
    /// The producerIds to filter by: if empty, all transactions will be returned; if non-empty,
    /// only transactions which match one of the filtered producerIds will be returned.
    pub producer_id_filters: Vec<i64>,
    /// Duration (in millis) to filter by: if < 0, all transactions will be returned; otherwise,
    /// only transactions running longer than this duration will be returned. From version 1 on.
    pub duration_filter: i64,
    /// The transactional ID regular expression pattern to filter by: if it is empty or null, all
    /// transactions are returned; Otherwise then only the transactions matching the given
    /// regular expression will be returned. From version 2 on.
    pub transactional_id_pattern: Option<Str>,
}

impl Default for ListTransactionsRequest {
    fn default() -> Self {
        Self {
            state_filters: Default::default(),
            producer_id_filters: Default::default(),
            duration_filter: -1,
            transactional_id_pattern: Default::default(),
        }
    }
}

impl Field for ListTransactionsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("state_filters", &mut self.state_filters)?;
        wire.field("producer_id_filters", &mut self.producer_id_filters)?;
        if version >= 1 {
            wire.field("duration_filter", &mut self.duration_filter)?;
        }
        if version >= 2 {
            wire.field(
                "transactional_id_pattern",
                &mut self.transactional_id_pattern,
            )?;
        }
        wire.tags(&mut [])
    }
}

/// `ListTransactionsResponse`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ListTransactionsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// Set of state filters provided in the request which were unknown to the transaction
    /// coordinator.
    pub unknown_state_filters: Vec<Str>,
    /// The current state of the transaction for the transactional id.
    pub transaction_states: Vec<TransactionState>,
}

impl Field for ListTransactionsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("unknown_state_filters", &mut self.unknown_state_filters)?;
        wire.field("transaction_states", &mut self.transaction_states)?;
        wire.tags(&mut [])
    }
}

/// The current state of the transaction for the transactional id.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TransactionState {
    /// The transactional id.
    pub transactional_id: Str,
    /// The producer id.
    pub producer_id: i64,
    /// The current transaction state of the producer.
    pub transaction_state: Str,
}

impl Field for TransactionState {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("transactional_id", &mut self.transactional_id)?;
        wire.field("producer_id", &mut self.producer_id)?;
        wire.field("transaction_state", &mut self.transaction_state)?;
        wire.tags(&mut [])
    }
}
