//! `ElectLeadersRequest` and `ElectLeadersResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ElectLeadersRequest`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq)]
pub struct ElectLeadersRequest {
    /// Type of elections to conduct for the partition. A value of '0' elects the preferred
    /// replica. A value of '1' elects the first live replica if there are no in-sync replica.
    /// From version 1 on.
    pub election_type: i8,
    /// The topic partitions to elect leaders.
    pub topic_partitions: Option<Vec<TopicPartitions>>,
    /// The time in ms to wait for the election to complete.
    pub timeout_ms: i32,
}

impl Default for ElectLeadersRequest {
    fn default() -> Self {
        Self {
            election_type: Default::default(),
            topic_partitions: Default::default(),
            timeout_ms: 60000,
        }
    }
}

impl Field for ElectLeadersRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version >= 1 {
            wire.field("election_type", &mut self.election_type)?;
        }
        wire.field("topic_partitions", &mut self.topic_partitions)?;
        wire.field("timeout_ms", &mut self.timeout_ms)?;
        wire.tags(&mut [])
    }
}

/// The topic partitions to elect leaders.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicPartitions {
    /// The name of a topic.
    pub topic: Str,
    /// The partitions of this topic whose leader should be elected.
    pub partitions: Vec<i32>,
}

impl Field for TopicPartitions {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic", &mut self.topic)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// `ElectLeadersResponse`, versions 0 to 2.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ElectLeadersResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The top level response error code. From version 1 on.
    pub error_code: i16,
    /// The election results, or an empty array if the requester did not have permission and the
    /// request asks for all partitions.
    pub replica_election_results: Vec<ReplicaElectionResult>,
}

impl Field for ElectLeadersResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        if version >= 1 {
            wire.field("error_code", &mut self.error_code)?;
        }
        wire.field(
            "replica_election_results",
            &mut self.replica_election_results,
        )?;
        wire.tags(&mut [])
    }
}

/// The election results, or an empty array if the requester did not have permission and the
/// request asks for all partitions.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ReplicaElectionResult {
    /// The topic name.
    pub topic: Str,
    /// The results for each partition.
    pub partition_result: Vec<PartitionResult>,
}

impl Field for ReplicaElectionResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic", &mut self.topic)?;
        wire.field("partition_result", &mut self.partition_result)?;
        wire.tags(&mut [])
    }
}

/// The results for each partition.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionResult {
    /// The partition id.
    pub partition_id: i32,
    /// The result error, or zero if there was no error.
    pub error_code: i16,
    /// The result message, or null if there was no error.
    pub error_message: Option<Str>,
}

impl Field for PartitionResult {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("partition_id", &mut self.partition_id)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.tags(&mut [])
    }
}
