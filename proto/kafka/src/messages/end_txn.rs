//! `EndTxnRequest` and `EndTxnResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `EndTxnRequest`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct EndTxnRequest {
    /// The ID of the transaction to end.
    pub transactional_id: Str,
    /// The producer ID.
    pub producer_id: i64,
    /// The current epoch associated with the producer.
    pub producer_epoch: i16,
    /// True if the transaction was committed, false if it was aborted.
    pub committed: bool,
}

impl Field for EndTxnRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("transactional_id", &mut self.transactional_id)?;
        wire.field("producer_id", &mut self.producer_id)?;
        wire.field("producer_epoch", &mut self.producer_epoch)?;
        wire.field("committed", &mut self.committed)?;
        wire.tags(&mut [])
    }
}

/// `EndTxnResponse`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq)]
pub struct EndTxnResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The producer ID. From version 5 on.
    pub producer_id: i64,
    /// The current epoch associated with the producer. From version 5 on.
    pub producer_epoch: i16,
}

impl Default for EndTxnResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: Default::default(),
            error_code: Default::default(),
            producer_id: -1,
            producer_epoch: -1,
        }
    }
}

impl Field for EndTxnResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        if version >= 5 {
            wire.field("producer_id", &mut self.producer_id)?;
            wire.field("producer_epoch", &mut self.producer_epoch)?;
        }
        wire.tags(&mut [])
    }
}
