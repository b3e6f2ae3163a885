//! `JoinGroupRequest` and `JoinGroupResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `JoinGroupRequest`, versions 0 to 9.
#[derive(Debug, Clone, PartialEq)]
pub struct JoinGroupRequest {
    /// The group identifier.
    pub group_id: Str,
    /// The coordinator considers the consumer dead if it receives no heartbeat after this
    /// timeout in milliseconds.
    pub session_timeout_ms: i32,
    /// The maximum time in milliseconds that the coordinator will wait for each member to rejoin
    /// when rebalancing the group. From version 1 on.
    pub rebalance_timeout_ms: i32,
    /// The member id assigned by the group coordinator.
    pub member_id: Str,
    /// The unique identifier of the consumer instance provided by end user. From version 5 on.
    pub group_instance_id: Option<Str>,
    /// The unique name the for class of protocols implemented by the group we want to join.
    pub protocol_type: Str,
    /// The list of protocols that the member supports.
    pub protocols: Vec<JoinGroupRequestProtocol>,
    /// The reason why the member (re-)joins the group. From version 8 on.
    pub reason: Option<Str>,
}

impl Default for JoinGroupRequest {
    fn default() -> Self {
        Self {
            group_id: Default::default(),
            session_timeout_ms: Default::default(),
            rebalance_timeout_ms: -1,
            member_id: Default::default(),
            group_instance_id: Default::default(),
            protocol_type: Default::default(),
            protocols: Default::default(),
            reason: Default::default(),
        }
    }
}

impl Field for JoinGroupRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        wire.field("session_timeout_ms", &mut self.session_timeout_ms)?;
        if version >= 1 {
            wire.field("rebalance_timeout_ms", &mut self.rebalance_timeout_ms)?;
        }
        wire.field("member_id", &mut self.member_id)?;
        if version >= 5 {
            wire.field("group_instance_id", &mut self.group_instance_id)?;
        }
        wire.field("protocol_type", &mut self.protocol_type)?;
        wire.field("protocols", &mut self.protocols)?;
        if version >= 8 {
            wire.field("reason", &mut self.reason)?;
        }
        wire.tags(&mut [])
    }
}

/// The list of protocols that the member supports.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct JoinGroupRequestProtocol {
    /// The protocol name.
    pub name: Str,
    /// The protocol metadata.
    pub metadata: Bytes,
}

impl Field for JoinGroupRequestProtocol {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("metadata", &mut self.metadata)?;
        wire.tags(&mut [])
    }
}

/// `JoinGroupResponse`, versions 0 to 9.
#[derive(Debug, Clone, PartialEq)]
pub struct JoinGroupResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 2 on.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The generation ID of the group.
    pub generation_id: i32,
    /// The group protocol name. From version 7 on.
    pub protocol_type: Option<Str>,
    /// The group protocol selected by the coordinator.
    pub protocol_name: Option<Str>,
    /// The leader of the group.
    pub leader: Str,
    /// True if the leader must skip running the assignment. From version 9 on.
    pub skip_assignment: bool,
    /// The member ID assigned by the group coordinator.
    pub member_id: Str,
    /// The group members.
    pub members: Vec<JoinGroupResponseMember>,
}

impl Default for JoinGroupResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: Default::default(),
            error_code: Default::default(),
            generation_id: -1,
            protocol_type: Default::default(),
            protocol_name: Default::default(),
            leader: Default::default(),
            skip_assignment: Default::default(),
            member_id: Default::default(),
            members: Default::default(),
        }
    }
}

impl Field for JoinGroupResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 2 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        wire.field("generation_id", &mut self.generation_id)?;
        if version >= 7 {
            wire.field("protocol_type", &mut self.protocol_type)?;
        }
        if version < 7 {
            // Not null in these versions.
            self.protocol_name.get_or_insert_default();
        }
        wire.field("protocol_name", &mut self.protocol_name)?;
        wire.field("leader", &mut self.leader)?;
        if version >= 9 {
            wire.field("skip_assignment", &mut self.skip_assignment)?;
        }
        wire.field("member_id", &mut self.member_id)?;
        wire.field("members", &mut self.members)?;
        wire.tags(&mut [])
    }
}

/// The group members.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct JoinGroupResponseMember {
    /// The group member ID.
    pub member_id: Str,
    /// The unique identifier of the consumer instance provided by end user. From version 5 on.
    pub group_instance_id: Option<Str>,
    /// The group member metadata.
    pub metadata: Bytes,
}

impl Field for JoinGroupResponseMember {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("member_id", &mut self.member_id)?;
        if version >= 5 {
            wire.field("group_instance_id", &mut self.group_instance_id)?;
        }
        wire.field("metadata", &mut self.metadata)?;
        wire.tags(&mut [])
    }
}
