//! `FindCoordinatorRequest` and `FindCoordinatorResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `FindCoordinatorRequest`, versions 0 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FindCoordinatorRequest {
    /// The coordinator key. Up to version 3.
    pub key: Str,
    /// The coordinator key type. (group, transaction, share). From version 1 on.
    pub key_type: i8,
    /// The coordinator keys. From version 4 on.
    pub coordinator_keys: Vec<Str>,
}

impl Field for FindCoordinatorRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 3 {
            wire.field("key", &mut self.key)?;
        }
        if version >= 1 {
            wire.field("key_type", &mut self.key_type)?;
        }
        if version >= 4 {
            wire.field("coordinator_keys", &mut self.coordinator_keys)?;
        }
        wire.tags(&mut [])
    }
}

/// `FindCoordinatorResponse`, versions 0 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FindCoordinatorResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 1 on.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error. Up to version 3.
    pub error_code: i16,
    /// The error message, or null if there was no error. From version 1 to 3.
    pub error_message: Option<Str>,
    /// The node id. Up to version 3.
    pub node_id: i32,
    /// The host name. Up to version 3.
    pub host: Str,
    /// The port. Up to version 3.
    pub port: i32,
    /// Each coordinator result in the response. From version 4 on.
    pub coordinators: Vec<Coordinator>,
}

impl Field for FindCoordinatorResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        if version <= 3 {
            wire.field("error_code", &mut self.error_code)?;
        }
        if (1..=3).contains(&version) {
            wire.field("error_message", &mut self.error_message)?;
        }
        if version <= 3 {
            wire.field("node_id", &mut self.node_id)?;
            wire.field("host", &mut self.host)?;
            wire.field("port", &mut self.port)?;
        }
        if version >= 4 {
            wire.field("coordinators", &mut self.coordinators)?;
        }
        wire.tags(&mut [])
    }
}

/// Each coordinator result in the response.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Coordinator {
    /// The coordinator key.
    pub key: Str,
    /// The node id.
    pub node_id: i32,
    /// The host name.
    pub host: Str,
    /// The port.
    pub port: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The error message, or null if there was no error.
    pub error_message: Option<Str>,
}

impl Field for Coordinator {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("key", &mut self.key)?;
        wire.field("node_id", &mut self.node_id)?;
        wire.field("host", &mut self.host)?;
        wire.field("port", &mut self.port)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.tags(&mut [])
    }
}
