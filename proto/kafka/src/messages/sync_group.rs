//! `SyncGroupRequest` and `SyncGroupResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `SyncGroupRequest`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SyncGroupRequest {
    /// The unique group identifier.
    pub group_id: Str,
    /// The generation of the group.
    pub generation_id: i32,
    /// The member ID assigned by the group.
    pub member_id: Str,
    /// The unique identifier of the consumer instance provided by end user. From version 3 on.
    pub group_instance_id: Option<Str>,
    /// The group protocol type. From version 5 on.
    pub protocol_type: Option<Str>,
    /// The group protocol name. From version 5 on.
    pub protocol_name: Option<Str>,
    /// Each assignment.
    pub assignments: Vec<SyncGroupRequestAssignment>,
}

impl Field for SyncGroupRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        wire.field("generation_id", &mut self.generation_id)?;
        wire.field("member_id", &mut self.member_id)?;
        if version >= 3 {
            wire.field("group_instance_id", &mut self.group_instance_id)?;
        }
        if version >= 5 {
            wire.field("protocol_type", &mut self.protocol_type)?;
            wire.field("protocol_name", &mut self.protocol_name)?;
        }
        wire.field("assignments", &mut self.assignments)?;
        wire.tags(&mut [])
    }
}

/// Each assignment.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SyncGroupRequestAssignment {
    /// The ID of the member to assign.
    pub member_id: Str,
    /// The member assignment.
    pub assignment: Bytes,
}

impl Field for SyncGroupRequestAssignment {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("member_id", &mut self.member_id)?;
        wire.field("assignment", &mut self.assignment)?;
        wire.tags(&mut [])
    }
}

/// `SyncGroupResponse`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SyncGroupResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 1 on.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The group protocol type. From version 5 on.
    pub protocol_type: Option<Str>,
    /// The group protocol name. From version 5 on.
    pub protocol_name: Option<Str>,
    /// The member assignment.
    pub assignment: Bytes,
}

impl Field for SyncGroupResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        if version >= 5 {
            wire.field("protocol_type", &mut self.protocol_type)?;
            wire.field("protocol_name", &mut self.protocol_name)?;
        }
        wire.field("assignment", &mut self.assignment)?;
        wire.tags(&mut [])
    }
}
