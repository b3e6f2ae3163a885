//! `MetadataRequest` and `MetadataResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `MetadataRequest`, versions 0 to 12.
#[derive(Debug, Clone, PartialEq)]
pub struct MetadataRequest {
    /// The topics to fetch metadata for.
    pub topics: Option<Vec<MetadataRequestTopic>>,
    /// If this is true, the broker may auto-create topics that we requested which do not already
    /// exist, if it is configured to do so. From version 4 on.
    pub allow_auto_topic_creation: bool,
    /// Whether to include cluster authorized operations. From version 8 to 10.
    pub include_cluster_authorized_operations: bool,
    /// Whether to include topic authorized operations. From version 8 on.
    pub include_topic_authorized_operations: bool,
}

impl Default for MetadataRequest {
    fn default() -> Self {
        Self {
            topics: Default::default(),
            allow_auto_topic_creation: true,
            include_cluster_authorized_operations: Default::default(),
            include_topic_authorized_operations: Default::default(),
        }
    }
}

impl Field for MetadataRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version < 1 {
            // Not null in these versions.
            self.topics.get_or_insert_default();
        }
        wire.field("topics", &mut self.topics)?;
        if version >= 4 {
            wire.field(
                "allow_auto_topic_creation",
                &mut self.allow_auto_topic_creation,
            )?;
        }
        if (8..=10).contains(&version) {
            wire.field(
                "include_cluster_authorized_operations",
                &mut self.include_cluster_authorized_operations,
            )?;
        }
        if version >= 8 {
            wire.field(
                "include_topic_authorized_operations",
                &mut self.include_topic_authorized_operations,
            )?;
        }
        wire.tags(&mut [])
    }
}

/// The topics to fetch metadata for.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct MetadataRequestTopic {
    /// The topic id. From version 10 on.
    pub topic_id: Uuid,
    /// The topic name.
    pub name: Option<Str>,
}

impl Field for MetadataRequestTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 10 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        if version < 10 {
            // Not null in these versions.
            self.name.get_or_insert_default();
        }
        wire.field("name", &mut self.name)?;
        wire.tags(&mut [])
    }
}

/// `MetadataResponse`, versions 0 to 12.
#[derive(Debug, Clone, PartialEq)]
pub struct MetadataResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota. From version 3 on.
    pub throttle_time_ms: i32,
    /// A list of brokers present in the cluster.
    pub brokers: Vec<MetadataResponseBroker>,
    /// The cluster ID that responding broker belongs to. From version 2 on.
    pub cluster_id: Option<Str>,
    /// The ID of the controller broker. From version 1 on.
    pub controller_id: i32,
    /// Each topic in the response.
    pub topics: Vec<MetadataResponseTopic>,
    /// 32-bit bitfield to represent authorized operations for this cluster. From version 8 to
    /// 10.
    pub cluster_authorized_operations: i32,
}

impl Default for MetadataResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: Default::default(),
            brokers: Default::default(),
            cluster_id: Default::default(),
            controller_id: -1,
            topics: Default::default(),
            cluster_authorized_operations: -2147483648,
        }
    }
}

impl Field for MetadataResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 3 {
            wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        }
        wire.field("brokers", &mut self.brokers)?;
        if version >= 2 {
            wire.field("cluster_id", &mut self.cluster_id)?;
        }
        if version >= 1 {
            wire.field("controller_id", &mut self.controller_id)?;
        }
        wire.field("topics", &mut self.topics)?;
        if (8..=10).contains(&version) {
            wire.field(
                "cluster_authorized_operations",
                &mut self.cluster_authorized_operations,
            )?;
        }
        wire.tags(&mut [])
    }
}

/// A list of brokers present in the cluster.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct MetadataResponseBroker {
    /// The broker ID.
    pub node_id: i32,
    /// The broker hostname.
    pub host: Str,
    /// The broker port.
    pub port: i32,
    /// The rack of the broker, or null if it has not been assigned to a rack. From version 1 on.
    pub rack: Option<Str>,
}

impl Field for MetadataResponseBroker {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("node_id", &mut self.node_id)?;
        wire.field("host", &mut self.host)?;
        wire.field("port", &mut self.port)?;
        if version >= 1 {
            wire.field("rack", &mut self.rack)?;
        }
        wire.tags(&mut [])
    }
}

/// Each topic in the response.
#[derive(Debug, Clone, PartialEq)]
pub struct MetadataResponseTopic {
    /// The topic error, or 0 if there was no error.
    pub error_code: i16,
    /// The topic name. Null for non-existing topics queried by ID. This is never null when
    /// ErrorCode is zero. One of Name and TopicId is always populated.
    pub name: Option<Str>,
    /// The topic id. Zero for non-existing topics queried by name. This is never zero when
    /// ErrorCode is zero. One of Name and TopicId is always populated. From version 10 on.
    pub topic_id: Uuid,
    /// True if the topic is internal. From version 1 on.
    pub is_internal: bool,
    /// Each partition in the topic.
    pub partitions: Vec<MetadataResponsePartition>,
    /// 32-bit bitfield to represent authorized operations for this topic. From version 8 on.
    pub topic_authorized_operations: i32,
}

impl Default for MetadataResponseTopic {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            name: Default::default(),
            topic_id: Default::default(),
            is_internal: Default::default(),
            partitions: Default::default(),
            topic_authorized_operations: -2147483648,
        }
    }
}

impl Field for MetadataResponseTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
        if version < 12 {
            // Not null in these versions.
            self.name.get_or_insert_default();
        }
        wire.field("name", &mut self.name)?;
        if version >= 10 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        if version >= 1 {
            wire.field("is_internal", &mut self.is_internal)?;
        }
        wire.field("partitions", &mut self.partitions)?;
        if version >= 8 {
            wire.field(
                "topic_authorized_operations",
                &mut self.topic_authorized_operations,
            )?;
        }
        wire.tags(&mut [])
    }
}

/// Each partition in the topic.
#[derive(Debug, Clone, PartialEq)]
pub struct MetadataResponsePartition {
    /// The partition error, or 0 if there was no error.
    pub error_code: i16,
    /// The partition index.
    pub partition_index: i32,
    /// The ID of the leader broker.
    pub leader_id: i32,
    /// The leader epoch of this partition. From version 7 on.
    pub leader_epoch: i32,
    /// The set of all nodes that host this partition.
    pub replica_nodes: Vec<i32>,
    /// The set of nodes that are in sync with the leader for this partition.
    pub isr_nodes: Vec<i32>,
    /// The set of offline replicas of this partition. From version 5 on.
    pub offline_replicas: Vec<i32>,
}

impl Default for MetadataResponsePartition {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            partition_index: Default::default(),
            leader_id: Default::default(),
            leader_epoch: -1,
            replica_nodes: Default::default(),
            isr_nodes: Default::default(),
            offline_replicas: Default::default(),
        }
    }
}

impl Field for MetadataResponsePartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("error_code", &mut self.error_code)?;
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("leader_id", &mut self.leader_id)?;
        if version >= 7 {
            wire.field("leader_epoch", &mut self.leader_epoch)?;
        }
        wire.field("replica_nodes", &mut self.replica_nodes)?;
        wire.field("isr_nodes", &mut self.isr_nodes)?;
        if version >= 5 {
            wire.field("offline_replicas", &mut self.offline_replicas)?;
        }
        wire.tags(&mut [])
    }
}
