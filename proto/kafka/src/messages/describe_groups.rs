//! `DescribeGroupsRequest` and `DescribeGroupsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeGroupsRequest`, versions 0 to 6.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeGroupsRequest {
    /// The names of the groups to describe.
    pub groups: Vec<Str>,
    /// Whether to include authorized operations. From version 3 on.
    pub include_authorized_operations: bool,
}

impl Field for DescribeGroupsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("groups", &mut self.groups)?;
        if version >= 3 {
            wire.field(
                "include_authorized_operations",
                &mut self.include_authorized_operations,
            )?;
        }
        wire.tags(&mut [])
    }
}

/// `DescribeGroupsResponse`, versions 0 to 6.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeGroupsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 1 on.
    pub throttle_time_ms: i32,
    /// Each described group.
    pub groups: Vec<DescribedGroup>,
}

impl Field for DescribeGroupsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("groups", &mut self.groups)?;
        wire.tags(&mut [])
    }
}

/// Each described group.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribedGroup {
    /// The describe error, or 0 if there was no error.
    pub error_code: i16,
    /// The describe error message, or null if there was no error. From version 6 on.
    pub error_message: Option<Str>,
    /// The group ID string.
    pub group_id: Str,
    /// The group state string, or the empty string.
    pub group_state: Str,
    /// The group protocol type, or the empty string.
    pub protocol_type: Str,
    /// The group protocol data, or the empty string.
    pub protocol_data: Str,
    /// The group members.
    pub members: Vec<DescribedGroupMember>,
    /// 32-bit bitfield to represent authorized operations for this group. From version 3 on.
    pub authorized_operations: i32,
}

impl Default for DescribedGroup {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            error_message: Default::default(),
            group_id: Default::default(),
            group_state: Default::default(),
            protocol_type: Default::default(),
            protocol_data: Default::default(),
            members: Default::default(),
            authorized_operations: -2147483648,
        }
    }
}

impl Field for DescribedGroup {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
        if version >= 6 {
            wire.field("error_message", &mut self.error_message)?;
        }
        wire.field("group_id", &mut self.group_id)?;
        wire.field("group_state", &mut self.group_state)?;
        wire.field("protocol_type", &mut self.protocol_type)?;
        wire.field("protocol_data", &mut self.protocol_data)?;
        wire.field("members", &mut self.members)?;
        if version >= 3 {
            wire.field("authorized_operations", &mut self.authorized_operations)?;
        }
        wire.tags(&mut [])
    }
}

/// The group members.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribedGroupMember {
    /// The member id.
    pub member_id: Str,
    /// The unique identifier of the consumer instance provided by end user. From version 4 on.
    pub group_instance_id: Option<Str>,
    /// The client ID used in the member's latest join group request.
    pub client_id: Str,
    /// The client host.
    pub client_host: Str,
    /// The metadata corresponding to the current group protocol in use.
    pub member_metadata: Bytes,
    /// The current assignment provided by the group leader.
    pub member_assignment: Bytes,
}

impl Field for DescribedGroupMember {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("member_id", &mut self.member_id)?;
        if version >= 4 {
            wire.field("group_instance_id", &mut self.group_instance_id)?;
        }
        wire.field("client_id", &mut self.client_id)?;
        wire.field("client_host", &mut self.client_host)?;
        wire.field("member_metadata", &mut self.member_metadata)?;
        wire.field("member_assignment", &mut self.member_assignment)?;
        wire.tags(&mut [])
    }
}
