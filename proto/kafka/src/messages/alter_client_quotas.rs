//! `AlterClientQuotasRequest` and `AlterClientQuotasResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `AlterClientQuotasRequest`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterClientQuotasRequest {
    /// The quota configuration entries to alter.
    pub entries: Vec<RequestedEntryData>,
    /// Whether the alteration should be validated, but not performed.
    pub validate_only: bool,
}

impl Field for AlterClientQuotasRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("entries", &mut self.entries)?;
        wire.field("validate_only", &mut self.validate_only)?;
        wire.tags(&mut [])
    }
}

/// The quota configuration entries to alter.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct RequestedEntryData {
    /// The quota entity to alter.
    pub entity: Vec<RequestedEntityData>,
    /// An individual quota configuration entry to alter.
    pub ops: Vec<OpData>,
}

impl Field for RequestedEntryData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("entity", &mut self.entity)?;
        wire.field("ops", &mut self.ops)?;
        wire.tags(&mut [])
    }
}

/// The quota entity to alter.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct RequestedEntityData {
    /// The entity type.
    pub entity_type: Str,
    /// The name of the entity, or null if the default.
    pub entity_name: Option<Str>,
}

impl Field for RequestedEntityData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("entity_type", &mut self.entity_type)?;
        wire.field("entity_name", &mut self.entity_name)?;
        wire.tags(&mut [])
    }
}

/// An individual quota configuration entry to alter.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OpData {
    /// The quota configuration key.
    pub key: Str,
    /// The value to set, otherwise ignored if the value is to be removed.
    pub value: f64,
    /// Whether the quota configuration value should be removed, otherwise set.
    pub remove: bool,
}

impl Field for OpData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("key", &mut self.key)?;
        wire.field("value", &mut self.value)?;
        wire.field("remove", &mut self.remove)?;
        wire.tags(&mut [])
    }
}

/// `AlterClientQuotasResponse`, versions 0 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AlterClientQuotasResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The quota configuration entries to alter.
    pub entries: Vec<EntryData>,
}

impl Field for AlterClientQuotasResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("entries", &mut self.entries)?;
        wire.tags(&mut [])
    }
}

/// The quota configuration entries to alter.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct EntryData {
    /// The error code, or `0` if the quota alteration succeeded.
    pub error_code: i16,
    /// The error message, or `null` if the quota alteration succeeded.
    pub error_message: Option<Str>,
    /// The quota entity to alter.
    pub entity: Vec<EntityData>,
}

impl Field for EntryData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("entity", &mut self.entity)?;
        wire.tags(&mut [])
    }
}

/// The quota entity to alter.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct EntityData {
    /// The entity type.
    pub entity_type: Str,
    /// The name of the entity, or null if the default.
    pub entity_name: Option<Str>,
}

impl Field for EntityData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("entity_type", &mut self.entity_type)?;
        wire.field("entity_name", &mut self.entity_name)?;
        wire.tags(&mut [])
    }
}
