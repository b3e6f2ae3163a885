//! `DescribeAclsRequest` and `DescribeAclsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeAclsRequest`, versions 1 to 3.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeAclsRequest {
    /// The resource type.
    pub resource_type_filter: i8,
    /// The resource name, or null to match any resource name.
    pub resource_name_filter: Option<Str>,
    /// The resource pattern to match.
    pub pattern_type_filter: i8,
    /// The principal to match, or null to match any principal.
    pub principal_filter: Option<Str>,
    /// The host to match, or null to match any host.
    pub host_filter: Option<Str>,
    /// The operation to match.
    pub operation: i8,
    /// The permission type to match.
    pub permission_type: i8,
}

impl Default for DescribeAclsRequest {
    fn default() -> Self {
        Self {
            resource_type_filter: Default::default(),
            resource_name_filter: Default::default(),
            pattern_type_filter: 3,
            principal_filter: Default::default(),
            host_filter: Default::default(),
            operation: Default::default(),
            permission_type: Default::default(),
        }
    }
}

impl Field for DescribeAclsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("resource_type_filter", &mut self.resource_type_filter)?;
        wire.field("resource_name_filter", &mut self.resource_name_filter)?;
        wire.field("pattern_type_filter", &mut self.pattern_type_filter)?;
        wire.field("principal_filter", &mut self.principal_filter)?;
        wire.field("host_filter", &mut self.host_filter)?;
        wire.field("operation", &mut self.operation)?;
        wire.field("permission_type", &mut self.permission_type)?;
        wire.tags(&mut [])
    }
}

/// `DescribeAclsResponse`, versions 1 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeAclsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// Each Resource that is referenced in an ACL.
    pub resources: Vec<DescribeAclsResource>,
}

impl Field for DescribeAclsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("resources", &mut self.resources)?;
        wire.tags(&mut [])
    }
}

/// Each Resource that is referenced in an ACL.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeAclsResource {
    /// The resource type.
    pub resource_type: i8,
    /// The resource name.
    pub resource_name: Str,
    /// The resource pattern type.
    pub pattern_type: i8,
    /// The ACLs.
    pub acls: Vec<AclDescription>,
}

impl Default for DescribeAclsResource {
    fn default() -> Self {
        Self {
            resource_type: Default::default(),
            resource_name: Default::default(),
            pattern_type: 3,
            acls: Default::default(),
        }
    }
}

impl Field for DescribeAclsResource {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("resource_type", &mut self.resource_type)?;
        wire.field("resource_name", &mut self.resource_name)?;
        wire.field("pattern_type", &mut self.pattern_type)?;
        wire.field("acls", &mut self.acls)?;
        wire.tags(&mut [])
    }
}

/// The ACLs.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AclDescription {
    /// The ACL principal.
    pub principal: Str,
    /// The ACL host.
    pub host: Str,
    /// The ACL operation.
    pub operation: i8,
    /// The ACL permission type.
    pub permission_type: i8,
}

impl Field for AclDescription {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("principal", &mut self.principal)?;
        wire.field("host", &mut self.host)?;
        wire.field("operation", &mut self.operation)?;
        wire.field("permission_type", &mut self.permission_type)?;
        wire.tags(&mut [])
    }
}
