//! `DescribeClientQuotasRequest` and `DescribeClientQuotasResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeClientQuotasRequest`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeClientQuotasRequest {
    /// Filter components to apply to quota entities.
    pub components: Vec<ComponentData>,
    /// Whether the match is strict, i.e. should exclude entities with unspecified entity types.
    pub strict: bool,
}

impl Field for DescribeClientQuotasRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("components", &mut self.components)?;
        wire.field("strict", &mut self.strict)?;
        wire.tags(&mut [])
    }
}

/// Filter components to apply to quota entities.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ComponentData {
    /// The entity type that the filter component applies to.
    pub entity_type: Str,
    /// How to match the entity {0 = exact name, 1 = default name, 2 = any specified name}.
    pub match_type: i8,
    /// The string to match against, or null if unused for the match type.
    pub _match: Option<Str>,
}

impl Field for ComponentData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("entity_type", &mut self.entity_type)?;
        wire.field("match_type", &mut self.match_type)?;
        wire.field("_match", &mut self._match)?;
        wire.tags(&mut [])
    }
}

/// `DescribeClientQuotasResponse`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeClientQuotasResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The error code, or `0` if the quota description succeeded.
    pub error_code: i16,
    /// The error message, or `null` if the quota description succeeded.
    pub error_message: Option<Str>,
    /// A result entry.
    pub entries: Option<Vec<EntryData>>,
}

impl Field for DescribeClientQuotasResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("entries", &mut self.entries)?;
        wire.tags(&mut [])
    }
}

/// A result entry.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct EntryData {
    /// The quota entity description.
    pub entity: Vec<EntityData>,
    /// The quota values for the entity.
    pub values: Vec<ValueData>,
}

impl Field for EntryData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("entity", &mut self.entity)?;
        wire.field("values", &mut self.values)?;
        wire.tags(&mut [])
    }
}

/// The quota entity description.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct EntityData {
    /// The entity type.
    pub entity_type: Str,
    /// The entity name, or null if the default.
    pub entity_name: Option<Str>,
}

impl Field for EntityData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("entity_type", &mut self.entity_type)?;
        wire.field("entity_name", &mut self.entity_name)?;
        wire.tags(&mut [])
    }
}

/// The quota values for the entity.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ValueData {
    /// The quota configuration key.
    pub key: Str,
    /// The quota configuration value.
    pub value: f64,
}

impl Field for ValueData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("key", &mut self.key)?;
        wire.field("value", &mut self.value)?;
        wire.tags(&mut [])
    }
}
