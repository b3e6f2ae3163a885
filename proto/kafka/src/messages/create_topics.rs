//! `CreateTopicsRequest` and `CreateTopicsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Tagged, Wire};

/// `CreateTopicsRequest`, versions 2 to 7.
#[derive(Debug, Clone, PartialEq)]
pub struct CreateTopicsRequest {
    /// The topics to create.
    pub topics: Vec<CreatableTopic>,
    /// How long to wait in milliseconds before timing out the request.
    pub timeout_ms: i32,
    /// If true, check that the topics can be created as specified, but don't create anything.
    pub validate_only: bool,
}

impl Default for CreateTopicsRequest {
    fn default() -> Self {
        Self {
            topics: Default::default(),
            timeout_ms: 60000,
            validate_only: Default::default(),
        }
    }
}

impl Field for CreateTopicsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topics", &mut self.topics)?;
        wire.field("timeout_ms", &mut self.timeout_ms)?;
        wire.field("validate_only", &mut self.validate_only)?;
        wire.tags(&mut [])
    }
}

/// The topics to create.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CreatableTopic {
    /// The topic name.
    pub name: Str,
    /// The number of partitions to create in the topic, or -1 if we are either specifying a
    /// manual partition assignment or using the default partitions.
    pub num_partitions: i32,
    /// The number of replicas to create for each partition in the topic, or -1 if we are either
    /// specifying a manual partition assignment or using the default replication factor.
    pub replication_factor: i16,
    /// The manual partition assignment, or the empty array if we are using automatic assignment.
    pub assignments: Vec<CreatableReplicaAssignment>,
    /// The custom topic configurations to set.
    pub configs: Vec<CreatableTopicConfig>,
}

impl Field for CreatableTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("num_partitions", &mut self.num_partitions)?;
        wire.field("replication_factor", &mut self.replication_factor)?;
        wire.field("assignments", &mut self.assignments)?;
        wire.field("configs", &mut self.configs)?;
        wire.tags(&mut [])
    }
}

/// The manual partition assignment, or the empty array if we are using automatic assignment.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CreatableReplicaAssignment {
    /// The partition index.
    pub partition_index: i32,
    /// The brokers to place the partition on.
    pub broker_ids: Vec<i32>,
}

impl Field for CreatableReplicaAssignment {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("broker_ids", &mut self.broker_ids)?;
        wire.tags(&mut [])
    }
}

/// The custom topic configurations to set.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CreatableTopicConfig {
    /// The configuration name.
    pub name: Str,
    /// The configuration value.
    pub value: Option<Str>,
}

impl Field for CreatableTopicConfig {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("value", &mut self.value)?;
        wire.tags(&mut [])
    }
}

/// `CreateTopicsResponse`, versions 2 to 7.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct CreateTopicsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// Results for each topic we tried to create.
    pub topics: Vec<CreatableTopicResult>,
}

impl Field for CreateTopicsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// Results for each topic we tried to create.
#[derive(Debug, Clone, PartialEq)]
pub struct CreatableTopicResult {
    /// The topic name.
    pub name: Str,
    /// The unique topic ID. From version 7 on.
    pub topic_id: Uuid,
    /// The error code, or 0 if there was no error.
    pub error_code: i16,
    /// The error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// Optional topic config error returned if configs are not returned in the response. From
    /// version 5 on.
    pub topic_config_error_code: i16,
    /// Number of partitions of the topic. From version 5 on.
    pub num_partitions: i32,
    /// Replication factor of the topic. From version 5 on.
    pub replication_factor: i16,
    /// Configuration of the topic. From version 5 on.
    pub configs: Option<Vec<CreatableTopicConfigs>>,
}

impl Default for CreatableTopicResult {
    fn default() -> Self {
        Self {
            name: Default::default(),
            topic_id: Default::default(),
            error_code: Default::default(),
            error_message: Default::default(),
            topic_config_error_code: Default::default(),
            num_partitions: -1,
            replication_factor: -1,
            configs: Default::default(),
        }
    }
}

impl Field for CreatableTopicResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("name", &mut self.name)?;
        if version >= 7 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        if version >= 5 {
            wire.field("num_partitions", &mut self.num_partitions)?;
            wire.field("replication_factor", &mut self.replication_factor)?;
            wire.field("configs", &mut self.configs)?;
        }
        let default = Self::default();
        wire.tags(&mut [Tagged {
            tag: 0,
            since: 5,
            name: "topic_config_error_code",
            is_default: self.topic_config_error_code == default.topic_config_error_code,
            value: &mut self.topic_config_error_code,
        }])
    }
}

/// Configuration of the topic.
#[derive(Debug, Clone, PartialEq)]
pub struct CreatableTopicConfigs {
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
}

impl Default for CreatableTopicConfigs {
    fn default() -> Self {
        Self {
            name: Default::default(),
            value: Default::default(),
            read_only: Default::default(),
            config_source: -1,
            is_sensitive: Default::default(),
        }
    }
}

impl Field for CreatableTopicConfigs {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("value", &mut self.value)?;
        wire.field("read_only", &mut self.read_only)?;
        wire.field("config_source", &mut self.config_source)?;
        wire.field("is_sensitive", &mut self.is_sensitive)?;
        wire.tags(&mut [])
    }
}
