//! `DescribeUserScramCredentialsRequest` and `DescribeUserScramCredentialsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeUserScramCredentialsRequest`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeUserScramCredentialsRequest {
    /// The users to describe, or null/empty to describe all users.
    pub users: Option<Vec<UserName>>,
}

impl Field for DescribeUserScramCredentialsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("users", &mut self.users)?;
        wire.tags(&mut [])
    }
}

/// The users to describe, or null/empty to describe all users.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct UserName {
    /// The user name.
    pub name: Str,
}

impl Field for UserName {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.tags(&mut [])
    }
}

/// `DescribeUserScramCredentialsResponse`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeUserScramCredentialsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The message-level error code, 0 except for user authorization or infrastructure issues.
    pub error_code: i16,
    /// The message-level error message, if any.
    pub error_message: Option<Str>,
    /// The results for descriptions, one per user.
    pub results: Vec<DescribeUserScramCredentialsResult>,
}

impl Field for DescribeUserScramCredentialsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("results", &mut self.results)?;
        wire.tags(&mut [])
    }
}

/// The results for descriptions, one per user.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeUserScramCredentialsResult {
    /// The user name.
    pub user: Str,
    /// The user-level error code.
    pub error_code: i16,
    /// The user-level error message, if any.
    pub error_message: Option<Str>,
    /// The mechanism and related information associated with the user's SCRAM credentials.
    pub credential_infos: Vec<CredentialInfo>,
}

impl Field for DescribeUserScramCredentialsResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("user", &mut self.user)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("credential_infos", &mut self.credential_infos)?;
        wire.tags(&mut [])
    }
}

/// The mechanism and related information associated with the user's SCRAM credentials.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CredentialInfo {
    /// The SCRAM mechanism.
    pub mechanism: i8,
    /// The number of iterations used in the SCRAM credential.
    pub iterations: i32,
}

impl Field for CredentialInfo {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("mechanism", &mut self.mechanism)?;
        wire.field("iterations", &mut self.iterations)?;
        wire.tags(&mut [])
    }
}
