//! `RenewDelegationTokenRequest` and `RenewDelegationTokenResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `RenewDelegationTokenRequest`, versions 1 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct RenewDelegationTokenRequest {
    /// The HMAC of the delegation token to be renewed.
    pub hmac: Bytes,
    /// The renewal time period in milliseconds.
    pub renew_period_ms: i64,
}

impl Field for RenewDelegationTokenRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("hmac", &mut self.hmac)?;
        wire.field("renew_period_ms", &mut self.renew_period_ms)?;
        wire.tags(&mut [])
    }
}

/// `RenewDelegationTokenResponse`, versions 1 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct RenewDelegationTokenResponse {
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The timestamp in milliseconds at which this token expires.
    pub expiry_timestamp_ms: i64,
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
}

impl Field for RenewDelegationTokenResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("expiry_timestamp_ms", &mut self.expiry_timestamp_ms)?;
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.tags(&mut [])
    }
}
