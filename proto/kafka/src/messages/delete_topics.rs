//! `DeleteTopicsRequest` and `DeleteTopicsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DeleteTopicsRequest`, versions 1 to 6.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeleteTopicsRequest {
    /// The name or topic ID of the topic. From version 6 on.
    pub topics: Vec<DeleteTopicState>,
    /// The names of the topics to delete. Up to version 5.
    pub topic_names: Vec<Str>,
    /// The length of time in milliseconds to wait for the deletions to complete.
    pub timeout_ms: i32,
}

impl Field for DeleteTopicsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 6 {
            wire.field("topics", &mut self.topics)?;
        }
        if version <= 5 {
            wire.field("topic_names", &mut self.topic_names)?;
        }
        wire.field("timeout_ms", &mut self.timeout_ms)?;
        wire.tags(&mut [])
    }
}

/// The name or topic ID of the topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeleteTopicState {
    /// The topic name.
    pub name: Option<Str>,
    /// The unique topic ID.
    pub topic_id: Uuid,
}

impl Field for DeleteTopicState {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("topic_id", &mut self.topic_id)?;
        wire.tags(&mut [])
    }
}

/// `DeleteTopicsResponse`, versions 1 to 6.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeleteTopicsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The results for each topic we tried to delete.
    pub responses: Vec<DeletableTopicResult>,
}

impl Field for DeleteTopicsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("responses", &mut self.responses)?;
        wire.tags(&mut [])
    }
}

/// The results for each topic we tried to delete.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeletableTopicResult {
    /// The topic name.
    pub name: Option<Str>,
    /// The unique topic ID. From version 6 on.
    pub topic_id: Uuid,
    /// The deletion error, or 0 if the deletion succeeded.
    pub error_code: i16,
    /// The error message, or null if there was no error. From version 5 on.
    pub error_message: Option<Str>,
}

impl Field for DeletableTopicResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version < 6 {
            // Not null in these versions.
            self.name.get_or_insert_default();
        }
        wire.field("name", &mut self.name)?;
        if version >= 6 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("error_code", &mut self.error_code)?;
        if version >= 5 {
            wire.field("error_message", &mut self.error_message)?;
        }
        wire.tags(&mut [])
    }
}
