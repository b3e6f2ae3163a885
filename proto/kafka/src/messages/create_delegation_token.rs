//! `CreateDelegationTokenRequest` and `CreateDelegationTokenResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `CreateDelegationTokenRequest`, versions 1 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CreateDelegationTokenRequest {
    /// The principal type of the owner of the token. If it's null it defaults to the token
    /// request principal. From version 3 on.
    pub owner_principal_type: Option<Str>,
    /// The principal name of the owner of the token. If it's null it defaults to the token
    /// request principal. From version 3 on.
    pub owner_principal_name: Option<Str>,
    /// A list of those who are allowed to renew this token before it expires.
    pub renewers: Vec<CreatableRenewers>,
    /// The maximum lifetime of the token in milliseconds, or -1 to use the server side default.
    pub max_lifetime_ms: i64,
}

impl Field for CreateDelegationTokenRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 3 {
            wire.field("owner_principal_type", &mut self.owner_principal_type)?;
            wire.field("owner_principal_name", &mut self.owner_principal_name)?;
        }
        wire.field("renewers", &mut self.renewers)?;
        wire.field("max_lifetime_ms", &mut self.max_lifetime_ms)?;
        wire.tags(&mut [])
    }
}

/// A list of those who are allowed to renew this token before it expires.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CreatableRenewers {
    /// The type of the Kafka principal.
    pub principal_type: Str,
    /// The name of the Kafka principal.
    pub principal_name: Str,
}

impl Field for CreatableRenewers {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("principal_type", &mut self.principal_type)?;
        wire.field("principal_name", &mut self.principal_name)?;
        wire.tags(&mut [])
    }
}

/// `CreateDelegationTokenResponse`, versions 1 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CreateDelegationTokenResponse {
    /// The top-level error, or zero if there was no error.
    pub error_code: i16,
    /// The principal type of the token owner.
    pub principal_type: Str,
    /// The name of the token owner.
    pub principal_name: Str,
    /// The principal type of the requester of the token. From version 3 on.
    pub token_requester_principal_type: Str,
    /// The principal type of the requester of the token. From version 3 on.
    pub token_requester_principal_name: Str,
    /// When this token was generated.
    pub issue_timestamp_ms: i64,
    /// When this token expires.
    pub expiry_timestamp_ms: i64,
    /// The maximum lifetime of this token.
    pub max_timestamp_ms: i64,
    /// The token UUID.
    pub token_id: Str,
    /// HMAC of the delegation token.
    pub hmac: Bytes,
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
}

impl Field for CreateDelegationTokenResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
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
        wire.field("issue_timestamp_ms", &mut self.issue_timestamp_ms)?;
        wire.field("expiry_timestamp_ms", &mut self.expiry_timestamp_ms)?;
        wire.field("max_timestamp_ms", &mut self.max_timestamp_ms)?;
        wire.field("token_id", &mut self.token_id)?;
        wire.field("hmac", &mut self.hmac)?;
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.tags(&mut [])
    }
}
