//! `DescribeConfigsRequest` and `DescribeConfigsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeConfigsRequest`, versions 1 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeConfigsRequest {
    /// The resources whose configurations we want to describe.
    pub resources: Vec<DescribeConfigsResource>,
    /// True if we should include all synonyms.
    pub include_synonyms: bool,
    /// True if we should include configuration documentation. From version 3 on.
    pub include_documentation: bool,
}

impl Field for DescribeConfigsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("resources", &mut self.resources)?;
        wire.field("include_synonyms", &mut self.include_synonyms)?;
        if version >= 3 {
            wire.field("include_documentation", &mut self.include_documentation)?;
        }
        wire.tags(&mut [])
    }
}

/// The resources whose configurations we want to describe.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeConfigsResource {
    /// The resource type.
    pub resource_type: i8,
    /// The resource name.
    pub resource_name: Str,
    /// The configuration keys to list, or null to list all configuration keys.
    pub configuration_keys: Option<Vec<Str>>,
}

impl Field for DescribeConfigsResource {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("resource_type", &mut self.resource_type)?;
        wire.field("resource_name", &mut self.resource_name)?;
        wire.field("configuration_keys", &mut self.configuration_keys)?;
        wire.tags(&mut [])
    }
}

/// `DescribeConfigsResponse`, versions 1 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeConfigsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The results for each resource.
    pub results: Vec<DescribeConfigsResult>,
}

impl Field for DescribeConfigsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("results", &mut self.results)?;
        wire.tags(&mut [])
    }
}

/// The results for each resource.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeConfigsResult {
    /// The error code, or 0 if we were able to successfully describe the configurations.
    pub error_code: i16,
    /// The error message, or null if we were able to successfully describe the configurations.
    pub error_message: Option<Str>,
    /// The resource type.
    pub resource_type: i8,
    /// The resource name.
    pub resource_name: Str,
    /// Each listed configuration.
    pub configs: Vec<DescribeConfigsResourceResult>,
}

impl Field for DescribeConfigsResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("resource_type", &mut self.resource_type)?;
        wire.field("resource_name", &mut self.resource_name)?;
        wire.field("configs", &mut self.configs)?;
        wire.tags(&mut [])
    }
}

/// Each listed configuration.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeConfigsResourceResult {
    /// The configuration name.
    pub name: Str,
    /// The configuration value.
    pub value: Option<Str>,
    /// True if the configuration is read-only.
    pub read_only: bool,
    /// The configuration source.
    pub config_source: i8,
    /// True if this configuration is sensitive.
    pub is_sensitive: bool,
    /// The synonyms for this configuration key.
    pub synonyms: Vec<DescribeConfigsSynonym>,
    /// The configuration data type. Type can be one of the following values - BOOLEAN, STRING,
    /// INT, SHORT, LONG, DOUBLE, LIST, CLASS, PASSWORD. From version 3 on.
    pub config_type: i8,
    /// The configuration documentation. From version 3 on.
    pub documentation: Option<Str>,
}

impl Default for DescribeConfigsResourceResult {
    fn default() -> Self {
        Self {
            name: Default::default(),
            value: Default::default(),
            read_only: Default::default(),
            config_source: -1,
            is_sensitive: Default::default(),
            synonyms: Default::default(),
            config_type: Default::default(),
            documentation: Default::default(),
        }
    }
}

impl Field for DescribeConfigsResourceResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("name", &mut self.name)?;
        wire.field("value", &mut self.value)?;
        wire.field("read_only", &mut self.read_only)?;
        wire.field("config_source", &mut self.config_source)?;
        wire.field("is_sensitive", &mut self.is_sensitive)?;
        wire.field("synonyms", &mut self.synonyms)?;
        if version >= 3 {
            wire.field("config_type", &mut self.config_type)?;
            wire.field("documentation", &mut self.documentation)?;
        }
        wire.tags(&mut [])
    }
}

/// The synonyms for this configuration key.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeConfigsSynonym {
    /// The synonym name.
    pub name: Str,
    /// The synonym value.
    pub value: Option<Str>,
    /// The synonym source.
    pub source: i8,
}

impl Field for DescribeConfigsSynonym {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("value", &mut self.value)?;
        wire.field("source", &mut self.source)?;
        wire.tags(&mut [])
    }
}
