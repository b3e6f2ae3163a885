//! `SaslHandshakeRequest` and `SaslHandshakeResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `SaslHandshakeRequest`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SaslHandshakeRequest {
    /// The SASL mechanism chosen by the client.
    pub mechanism: Str,
}

impl Field for SaslHandshakeRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("mechanism", &mut self.mechanism)?;
        wire.tags(&mut [])
    }
}

/// `SaslHandshakeResponse`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SaslHandshakeResponse {
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The mechanisms enabled in the server.
    pub mechanisms: Vec<Str>,
}

impl Field for SaslHandshakeResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("mechanisms", &mut self.mechanisms)?;
        wire.tags(&mut [])
    }
}
