//! `DeleteShareGroupOffsetsRequest` and `DeleteShareGroupOffsetsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DeleteShareGroupOffsetsRequest`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeleteShareGroupOffsetsRequest {
    /// The group identifier.
    pub group_id: Str,
    /// The topics to delete offsets for.
    pub topics: Vec<DeleteShareGroupOffsetsRequestTopic>,
}

impl Field for DeleteShareGroupOffsetsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("group_id", &mut self.group_id)?;
        wire.field("topics", &mut self.topics)?;
        wire.tags(&mut [])
    }
}

/// The topics to delete offsets for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeleteShareGroupOffsetsRequestTopic {
    /// The topic name.
    pub topic_name: Str,
}

impl Field for DeleteShareGroupOffsetsRequestTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.tags(&mut [])
    }
}

/// `DeleteShareGroupOffsetsResponse`, versions 0 to 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeleteShareGroupOffsetsResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The top-level error code, or 0 if there was no error.
    pub error_code: i16,
    /// The top-level error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The results for each topic.
    pub responses: Vec<DeleteShareGroupOffsetsResponseTopic>,
}

impl Field for DeleteShareGroupOffsetsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("responses", &mut self.responses)?;
        wire.tags(&mut [])
    }
}

/// The results for each topic.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DeleteShareGroupOffsetsResponseTopic {
    /// The topic name.
    pub topic_name: Str,
    /// The unique topic ID.
    pub topic_id: Uuid,
    /// The topic-level error code, or 0 if there was no error.
    pub error_code: i16,
    /// The topic-level error message, or null if there was no error.
    pub error_message: Option<Str>,
}

impl Field for DeleteShareGroupOffsetsResponseTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.tags(&mut [])
    }
}
