//! `DescribeClusterRequest` and `DescribeClusterResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `DescribeClusterRequest`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeClusterRequest {
    /// Whether to include cluster authorized operations.
    pub include_cluster_authorized_operations: bool,
    /// The endpoint type to describe. 1=brokers, 2=controllers. From version 1 on.
    pub endpoint_type: i8,
    /// Whether to include fenced brokers when listing brokers. From version 2 on.
    pub include_fenced_brokers: bool,
}

impl Default for DescribeClusterRequest {
    fn default() -> Self {
        Self {
            include_cluster_authorized_operations: Default::default(),
            endpoint_type: 1,
            include_fenced_brokers: Default::default(),
        }
    }
}

impl Field for DescribeClusterRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field(
            "include_cluster_authorized_operations",
            &mut self.include_cluster_authorized_operations,
        )?;
        if version >= 1 {
            wire.field("endpoint_type", &mut self.endpoint_type)?;
        }
        if version >= 2 {
            wire.field("include_fenced_brokers", &mut self.include_fenced_brokers)?;
        }
        wire.tags(&mut [])
    }
}

/// `DescribeClusterResponse`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribeClusterResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The top-level error code, or 0 if there was no error.
    pub error_code: i16,
    /// The top-level error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The endpoint type that was described. 1=brokers, 2=controllers. From version 1 on.
    pub endpoint_type: i8,
    /// The cluster ID that responding broker belongs to.
    pub cluster_id: Str,
    /// The ID of the controller. When handled by a controller, returns the current voter leader
    /// ID. When handled by a broker, returns a random alive broker ID as a fallback.
    pub controller_id: i32,
    /// Each broker in the response.
    pub brokers: Vec<DescribeClusterBroker>,
    /// 32-bit bitfield to represent authorized operations for this cluster.
    pub cluster_authorized_operations: i32,
}

impl Default for DescribeClusterResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: Default::default(),
            error_code: Default::default(),
            error_message: Default::default(),
            endpoint_type: 1,
            cluster_id: Default::default(),
            controller_id: -1,
            brokers: Default::default(),
            cluster_authorized_operations: -2147483648,
        }
    }
}

impl Field for DescribeClusterResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        if version >= 1 {
            wire.field("endpoint_type", &mut self.endpoint_type)?;
        }
        wire.field("cluster_id", &mut self.cluster_id)?;
        wire.field("controller_id", &mut self.controller_id)?;
        wire.field("brokers", &mut self.brokers)?;
        wire.field(
            "cluster_authorized_operations",
            &mut self.cluster_authorized_operations,
        )?;
        wire.tags(&mut [])
    }
}

/// Each broker in the response.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct DescribeClusterBroker {
    /// The broker ID.
    pub broker_id: i32,
    /// The broker hostname.
    pub host: Str,
    /// The broker port.
    pub port: i32,
    /// The rack of the broker, or null if it has not been assigned to a rack.
    pub rack: Option<Str>,
    /// Whether the broker is fenced From version 2 on.
    pub is_fenced: bool,
}

impl Field for DescribeClusterBroker {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("broker_id", &mut self.broker_id)?;
        wire.field("host", &mut self.host)?;
        wire.field("port", &mut self.port)?;
        wire.field("rack", &mut self.rack)?;
        if version >= 2 {
            wire.field("is_fenced", &mut self.is_fenced)?;
        }
        wire.tags(&mut [])
    }
}
