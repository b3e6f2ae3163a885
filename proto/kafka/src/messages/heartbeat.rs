//! `HeartbeatRequest` and `HeartbeatResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `HeartbeatRequest`, versions 0 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct HeartbeatRequest {
    /// The group id.
    pub group_id: Str,
    /// The generation of the group.
    pub generation_id: i32,
    /// The member ID.
    pub member_id: Str,
    /// The unique identifier of the consumer instance provided by end user. From version 3 on.
    pub group_instance_id: Option<Str>,
}

impl Field for HeartbeatRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        wire.field("generation_id", &mut self.generation_id)?;
        wire.field("member_id", &mut self.member_id)?;
        if version >= 3 {
            wire.field("group_instance_id", &mut self.group_instance_id)?;
        }
        wire.tags(&mut [])
    }
}

/// `HeartbeatResponse`, versions 0 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct HeartbeatResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 1 on.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
}

impl Field for HeartbeatResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        wire.tags(&mut [])
    }
}
