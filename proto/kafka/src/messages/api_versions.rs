//! `ApiVersionsRequest` and `ApiVersionsResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Tagged, Wire};

/// `ApiVersionsRequest`, versions 0 to 4.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ApiVersionsRequest {
    /// The name of the client. From version 3 on.
    pub client_software_name: Str,
    /// The version of the client. From version 3 on.
    pub client_software_version: Str,
}

impl Field for ApiVersionsRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 3 {
            wire.field("client_software_name", &mut self.client_software_name)?;
            wire.field("client_software_version", &mut self.client_software_version)?;
        }
        wire.tags(&mut [])
    }
}

/// `ApiVersionsResponse`, versions 0 to 4.
#[derive(Debug, Clone, PartialEq)]
pub struct ApiVersionsResponse {
    /// The top-level error code.
    pub error_code: i16,
    /// The APIs supported by the broker.
    pub api_keys: Vec<ApiVersion>,
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 1 on.
    pub throttle_time_ms: i32,
    /// Features supported by the broker. Note: in v0-v3, features with MinSupportedVersion = 0
    /// are omitted. From version 3 on.
    pub supported_features: Vec<SupportedFeatureKey>,
    /// The monotonically increasing epoch for the finalized features information. Valid values
    /// are >= 0. A value of -1 is special and represents unknown epoch. From version 3 on.
    pub finalized_features_epoch: i64,
    /// List of cluster-wide finalized features. The information is valid only if
    /// FinalizedFeaturesEpoch >= 0. From version 3 on.
    pub finalized_features: Vec<FinalizedFeatureKey>,
    /// Set by a KRaft controller if the required configurations for ZK migration are present.
    /// From version 3 on.
    pub zk_migration_ready: bool,
}

impl Default for ApiVersionsResponse {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            api_keys: Default::default(),
            throttle_time_ms: Default::default(),
            supported_features: Default::default(),
            finalized_features_epoch: -1,
            finalized_features: Default::default(),
            zk_migration_ready: Default::default(),
        }
    }
}

impl Field for ApiVersionsResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
        wire.field("api_keys", &mut self.api_keys)?;
        if version >= 1 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        let default = Self::default();
        wire.tags(&mut [
            Tagged {
                tag: 0,
                since: 3,
                name: "supported_features",
                is_default: self.supported_features == default.supported_features,
                value: &mut self.supported_features,
            },
            Tagged {
                tag: 1,
                since: 3,
                name: "finalized_features_epoch",
                is_default: self.finalized_features_epoch == default.finalized_features_epoch,
                value: &mut self.finalized_features_epoch,
            },
            Tagged {
                tag: 2,
                since: 3,
                name: "finalized_features",
                is_default: self.finalized_features == default.finalized_features,
                value: &mut self.finalized_features,
            },
            Tagged {
                tag: 3,
                since: 3,
                name: "zk_migration_ready",
                is_default: self.zk_migration_ready == default.zk_migration_ready,
                value: &mut self.zk_migration_ready,
            },
        ])
    }
}

/// The APIs supported by the broker.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ApiVersion {
    /// The API index.
    pub api_key: i16,
    /// The minimum supported version, inclusive.
    pub min_version: i16,
    /// The maximum supported version, inclusive.
    pub max_version: i16,
}

impl Field for ApiVersion {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("api_key", &mut self.api_key)?;
        wire.field("min_version", &mut self.min_version)?;
        wire.field("max_version", &mut self.max_version)?;
        wire.tags(&mut [])
    }
}

/// Features supported by the broker. Note: in v0-v3, features with MinSupportedVersion = 0
/// are omitted.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SupportedFeatureKey {
    /// The name of the feature.
    pub name: Str,
    /// The minimum supported version for the feature.
    pub min_version: i16,
    /// The maximum supported version for the feature.
    pub max_version: i16,
}

impl Field for SupportedFeatureKey {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("min_version", &mut self.min_version)?;
        wire.field("max_version", &mut self.max_version)?;
        wire.tags(&mut [])
    }
}

/// List of cluster-wide finalized features. The information is valid only if
/// FinalizedFeaturesEpoch >= 0.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FinalizedFeatureKey {
    /// The name of the feature.
    pub name: Str,
    /// The cluster-wide finalized max version level for the feature.
    pub max_version_level: i16,
    /// The cluster-wide finalized min version level for the feature.
    pub min_version_level: i16,
}

impl Field for FinalizedFeatureKey {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("name", &mut self.name)?;
        wire.field("max_version_level", &mut self.max_version_level)?;
        wire.field("min_version_level", &mut self.min_version_level)?;
        wire.tags(&mut [])
    }
}
