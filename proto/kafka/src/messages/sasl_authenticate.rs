//! `SaslAuthenticateRequest` and `SaslAuthenticateResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `SaslAuthenticateRequest`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SaslAuthenticateRequest {
    /// The SASL authentication bytes from the client, as defined by the SASL mechanism.
    pub auth_bytes: Bytes,
}

impl Field for SaslAuthenticateRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("auth_bytes", &mut self.auth_bytes)?;
        wire.tags(&mut [])
    }
}

/// `SaslAuthenticateResponse`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SaslAuthenticateResponse {
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The SASL authentication bytes from the server, as defined by the SASL mechanism.
    pub auth_bytes: Bytes,
    /// Number of milliseconds after which only re-authentication over the existing connection to
    /// create a new session can occur. From version 1 on.
    pub session_lifetime_ms: i64,
}

impl Field for SaslAuthenticateResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("auth_bytes", &mut self.auth_bytes)?;
        if version >= 1 {
            wire.field("session_lifetime_ms", &mut self.session_lifetime_ms)?;
        }
        wire.tags(&mut [])
    }
}
