//! `ListConfigResourcesRequest` and `ListConfigResourcesResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ListConfigResourcesRequest`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ListConfigResourcesRequest {
    /// The list of resource type. If the list is empty, it uses default supported config
    /// resource types. From version 1 on.
    pub resource_types: Vec<i8>,
}

impl Field for ListConfigResourcesRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("resource_types", &mut self.resource_types)?;
        }
        wire.tags(&mut [])
    }
}

/// `ListConfigResourcesResponse`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ListConfigResourcesResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// Each config resource in the response.
    pub config_resources: Vec<ConfigResource>,
}

impl Field for ListConfigResourcesResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("config_resources", &mut self.config_resources)?;
        wire.tags(&mut [])
    }
}

/// Each config resource in the response.
#[derive(Debug, Clone, PartialEq)]
pub struct ConfigResource {
    /// The resource name.
    pub resource_name: Str,
    /// The resource type. From version 1 on.
    pub resource_type: i8,
}

impl Default for ConfigResource {
    fn default() -> Self {
        Self {
            resource_name: Default::default(),
            resource_type: 16,
        }
    }
}

impl Field for ConfigResource {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("resource_name", &mut self.resource_name)?;
        if version >= 1 {
            wire.field("resource_type", &mut self.resource_type)?;
        }
        wire.tags(&mut [])
    }
}
