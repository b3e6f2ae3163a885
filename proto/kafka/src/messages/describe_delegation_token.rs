//! `DescribeDelegationTokenRequest` and `DescribeDelegationTokenResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeDelegationTokenRequest`, versions 1 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeDelegationTokenRequest {
    /// Each owner that we want to describe delegation tokens for, or null to describe all
    /// tokens.
    pub owners: Option<Vec<DescribeDelegationTokenOwner>>,
}

impl Field for DescribeDelegationTokenRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("owners", &mut self.owners)?;
        wire.tags(&mut [])
    }
}

/// Each owner that we want to describe delegation tokens for, or null to describe all
/// tokens.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeDelegationTokenOwner {
    /// The owner principal type.
    pub principal_type: Str,
    /// The owner principal name.
    pub principal_name: Str,
}

impl Field for DescribeDelegationTokenOwner {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("principal_type", &mut self.principal_type)?;
        wire.field("principal_name", &mut self.principal_name)?;
        wire.tags(&mut [])
    }
}

/// `DescribeDelegationTokenResponse`, versions 1 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeDelegationTokenResponse {
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The tokens.
    pub tokens: Vec<DescribedDelegationToken>,
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
}

impl Field for DescribeDelegationTokenResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("tokens", &mut self.tokens)?;
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.tags(&mut [])
    }
}

/// The tokens.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribedDelegationToken {
    /// The token principal type.
    pub principal_type: Str,
    /// The token principal name.
    pub principal_name: Str,
    /// The principal type of the requester of the token. From version 3 on.
    pub token_requester_principal_type: Str,
    /// The principal type of the requester of the token. From version 3 on.
    pub token_requester_principal_name: Str,
    /// The token issue timestamp in milliseconds.
    pub issue_timestamp: i64,
    /// The token expiry timestamp in milliseconds.
    pub expiry_timestamp: i64,
    /// The token maximum timestamp length in milliseconds.
    pub max_timestamp: i64,
    /// The token ID.
    pub token_id: Str,
    /// The token HMAC.
    pub hmac: Bytes,
    /// Those who are able to renew this token before it expires.
    pub renewers: Vec<DescribedDelegationTokenRenewer>,
}

impl Field for DescribedDelegationToken {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("principal_type", &mut self.principal_type)?;
        wire.field("principal_name", &mut self.principal_name)?;
        if version >= 3 {
            wire.field(
                "token_requester_principal_type",
                &mut self.token_requester_principal_type,
            )?;
            wire.field(
                "token_requester_principal_name",
                &mut self.token_requester_principal_name,
            )?;
        }
        wire.field("issue_timestamp", &mut self.issue_timestamp)?;
        wire.field("expiry_timestamp", &mut self.expiry_timestamp)?;
        wire.field("max_timestamp", &mut self.max_timestamp)?;
        wire.field("token_id", &mut self.token_id)?;
        wire.field("hmac", &mut self.hmac)?;
        wire.field("renewers", &mut self.renewers)?;
        wire.tags(&mut [])
    }
}

/// Those who are able to renew this token before it expires.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribedDelegationTokenRenewer {
    /// The renewer principal type.
    pub principal_type: Str,
    /// The renewer principal name.
    pub principal_name: Str,
}

impl Field for DescribedDelegationTokenRenewer {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("principal_type", &mut self.principal_type)?;
        wire.field("principal_name", &mut self.principal_name)?;
        wire.tags(&mut [])
    }
}
