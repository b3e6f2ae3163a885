//! `LeaveGroupRequest` and `LeaveGroupResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `LeaveGroupRequest`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct LeaveGroupRequest {
    /// The ID of the group to leave.
    pub group_id: Str,
    /// The member ID to remove from the group. Up to version 2.
    pub member_id: Str,
    /// List of leaving member identities. From version 3 on.
    pub members: Vec<MemberIdentity>,
}

impl Field for LeaveGroupRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        if version <= 2 {
            wire.field("member_id", &mut self.member_id)?;
        }
        if version >= 3 {
            wire.field("members", &mut self.members)?;
        }
        wire.tags(&mut [])
    }
}

/// List of leaving member identities.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct MemberIdentity {
    /// The member ID to remove from the group.
    pub member_id: Str,
    /// The group instance ID to remove from the group.
    pub group_instance_id: Option<Str>,
    /// The reason why the member left the group. From version 5 on.
    pub reason: Option<Str>,
}

impl Field for MemberIdentity {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("member_id", &mut self.member_id)?;
        wire.field("group_instance_id", &mut self.group_instance_id)?;
        if version >= 5 {
            wire.field("reason", &mut self.reason)?;
        }
        wire.tags(&mut [])
    }
}

/// `LeaveGroupResponse`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct LeaveGroupResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 1 on.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// List of leaving member responses. From version 3 on.
    pub members: Vec<MemberResponse>,
}

impl Field for LeaveGroupResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        if version >= 3 {
            wire.field("members", &mut self.members)?;
        }
        wire.tags(&mut [])
    }
}

/// List of leaving member responses.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct MemberResponse {
    /// The member ID to remove from the group.
    pub member_id: Str,
    /// The group instance ID to remove from the group.
    pub group_instance_id: Option<Str>,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
}

impl Field for MemberResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("member_id", &mut self.member_id)?;
        wire.field("group_instance_id", &mut self.group_instance_id)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.tags(&mut [])
    }
}
