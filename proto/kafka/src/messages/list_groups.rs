//! `ListGroupsRequest` and `ListGroupsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ListGroupsRequest`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ListGroupsRequest {
    /// The states of the groups we want to list. If empty, all groups are returned with their
    /// state. From version 4 on.
    pub states_filter: Vec<Str>,
    /// The types of the groups we want to list. If empty, all groups are returned with their
    /// type. From version 5 on.
    pub types_filter: Vec<Str>,
}

impl Field for ListGroupsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 4 {
            wire.field("states_filter", &mut self.states_filter)?;
        }
        if version >= 5 {
            wire.field("types_filter", &mut self.types_filter)?;
        }
        wire.tags(&mut [])
    }
}

/// `ListGroupsResponse`, versions 0 to 5.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ListGroupsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 1 on.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// Each group in the response.
    pub groups: Vec<ListedGroup>,
}

impl Field for ListGroupsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        wire.field("groups", &mut self.groups)?;
        wire.tags(&mut [])
    }
}

/// Each group in the response.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ListedGroup {
    /// The group ID.
    pub group_id: Str,
    /// The group protocol type.
    pub protocol_type: Str,
    /// The group state name. From version 4 on.
    pub group_state: Str,
    /// The group type name. From version 5 on.
    pub group_type: Str,
}

impl Field for ListedGroup {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("group_id", &mut self.group_id)?;
        wire.field("protocol_type", &mut self.protocol_type)?;
        if version >= 4 {
            wire.field("group_state", &mut self.group_state)?;
        }
        if version >= 5 {
            wire.field("group_type", &mut self.group_type)?;
        }
        wire.tags(&mut [])
    }
}
