//! `ConsumerProtocolAssignment`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ConsumerProtocolAssignment`, versions 0 to 3.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ConsumerProtocolAssignment {
    /// The list of topics and partitions assigned to this consumer.
    pub assigned_partitions: Vec<TopicPartition>,
    /// User data.
    pub user_data: Option<Bytes>,
}

impl Field for ConsumerProtocolAssignment {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("assigned_partitions", &mut self.assigned_partitions)?;
        wire.field("user_data", &mut self.user_data)?;
        wire.tags(&mut [])
    }
}

/// The list of topics and partitions assigned to this consumer.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicPartition {
    /// The topic name.
    pub topic: Str,
    /// The list of partitions assigned to this consumer.
    pub partitions: Vec<i32>,
}

impl Field for TopicPartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic", &mut self.topic)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}
