//! `ConsumerProtocolSubscription`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ConsumerProtocolSubscription`, versions 0 to 3.
#[derive(Debug, Clone, PartialEq)]
pub struct ConsumerProtocolSubscription {
    /// The topics that the member wants to consume.
    pub topics: Vec<Str>,
    /// User data that will be passed back to the consumer.
    pub user_data: Option<Bytes>,
    /// The partitions that the member owns. From version 1 on.
    pub owned_partitions: Vec<TopicPartition>,
    /// The generation id of the member. From version 2 on.
    pub generation_id: i32,
    /// The rack id of the member. From version 3 on.
    pub rack_id: Option<Str>,
}

impl Default for ConsumerProtocolSubscription {
    fn default() -> Self {
        Self {
            topics: Default::default(),
            user_data: Default::default(),
            owned_partitions: Default::default(),
            generation_id: -1,
            rack_id: Default::default(),
        }
    }
}

impl Field for ConsumerProtocolSubscription {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("topics", &mut self.topics)?;
        wire.field("user_data", &mut self.user_data)?;
        if version >= 1 {
            wire.field("owned_partitions", &mut self.owned_partitions)?;
        }
        if version >= 2 {
            wire.field("generation_id", &mut self.generation_id)?;
        }
        if version >= 3 {
            wire.field("rack_id", &mut self.rack_id)?;
        }
        wire.tags(&mut [])
    }
}

/// The partitions that the member owns.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicPartition {
    /// The topic name.
    pub topic: Str,
    /// The partition ids.
    pub partitions: Vec<i32>,
}

impl Field for TopicPartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic", &mut self.topic)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}
