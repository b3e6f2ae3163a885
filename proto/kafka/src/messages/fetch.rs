//! `FetchRequest` and `FetchResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes::Bytes;
use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Tagged, Wire};

/// `FetchRequest`, versions 4 to 18.
#[derive(Debug, Clone, PartialEq)]
pub struct FetchRequest {
    /// The clusterId if known. This is used to validate metadata fetches prior to broker
    /// registration. From version 12 on.
    pub cluster_id: Option<Str>,
    /// The broker ID of the follower, of -1 if this request is from a consumer. Up to version
    /// 14.
    pub replica_id: i32,
    /// The state of the replica in the follower. From version 15 on.
    pub replica_state: ReplicaState,
    /// The maximum time in milliseconds to wait for the response.
    pub max_wait_ms: i32,
    /// The minimum bytes to accumulate in the response.
    pub min_bytes: i32,
    /// The maximum bytes to fetch. See KIP-74 for cases where this limit may not be honored.
    pub max_bytes: i32,
    /// This setting controls the visibility of transactional records. Using READ_UNCOMMITTED
    /// (isolation_level = 0) makes all records visible. With READ_COMMITTED (isolation_level =
    /// 1), non-transactional and COMMITTED transactional records are visible. To be more
    /// concrete, READ_COMMITTED returns all data from offsets smaller than the current LSO (last
    /// stable offset), and enables the inclusion of the list of aborted transactions in the
    /// result, which allows consumers to discard ABORTED transactional records.
    pub isolation_level: i8,
    /// The fetch session ID. From version 7 on.
    pub session_id: i32,
    /// The fetch session epoch, which is used for ordering requests in a session. From version 7
    /// on.
    pub session_epoch: i32,
    /// The topics to fetch.
    pub topics: Vec<FetchTopic>,
    /// In an incremental fetch request, the partitions to remove. From version 7 on.
    pub forgotten_topics_data: Vec<ForgottenTopic>,
    /// Rack ID of the consumer making this request. From version 11 on.
    pub rack_id: Str,
}

impl Default for FetchRequest {
    fn default() -> Self {
        Self {
            cluster_id: Default::default(),
            replica_id: -1,
            replica_state: Default::default(),
            max_wait_ms: Default::default(),
            min_bytes: Default::default(),
            max_bytes: 0x7fffffff,
            isolation_level: Default::default(),
            session_id: Default::default(),
            session_epoch: -1,
            topics: Default::default(),
            forgotten_topics_data: Default::default(),
            rack_id: Default::default(),
        }
    }
}

impl Field for FetchRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 14 {
            wire.field("replica_id", &mut self.replica_id)?;
        }
        wire.field("max_wait_ms", &mut self.max_wait_ms)?;
        wire.field("min_bytes", &mut self.min_bytes)?;
        wire.field("max_bytes", &mut self.max_bytes)?;
        wire.field("isolation_level", &mut self.isolation_level)?;
        if version >= 7 {
            wire.field("session_id", &mut self.session_id)?;
            wire.field("session_epoch", &mut self.session_epoch)?;
        }
        wire.field("topics", &mut self.topics)?;
        if version >= 7 {
            wire.field("forgotten_topics_data", &mut self.forgotten_topics_data)?;
        }
        if version >= 11 {
            wire.field("rack_id", &mut self.rack_id)?;
        }
        let default = Self::default();
        wire.tags(&mut [
            Tagged {
                tag: 0,
                since: 12,
                name: "cluster_id",
                is_default: self.cluster_id == default.cluster_id,
                value: &mut self.cluster_id,
            },
            Tagged {
                tag: 1,
                since: 15,
                name: "replica_state",
                is_default: self.replica_state == default.replica_state,
                value: &mut self.replica_state,
            },
        ])
    }
}

/// The state of the replica in the follower.
#[derive(Debug, Clone, PartialEq)]
pub struct ReplicaState {
    /// The replica ID of the follower, or -1 if this request is from a consumer.
    pub replica_id: i32,
    /// The epoch of this follower, or -1 if not available.
    pub replica_epoch: i64,
}

impl Default for ReplicaState {
    fn default() -> Self {
        Self {
            replica_id: -1,
            replica_epoch: -1,
        }
    }
}

impl Field for ReplicaState {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("replica_id", &mut self.replica_id)?;
        wire.field("replica_epoch", &mut self.replica_epoch)?;
        wire.tags(&mut [])
    }
}

/// The topics to fetch.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FetchTopic {
    /// The name of the topic to fetch. Up to version 12.
    pub topic: Str,
    /// The unique topic ID. From version 13 on.
    pub topic_id: Uuid,
    /// The partitions to fetch.
    pub partitions: Vec<FetchPartition>,
}

impl Field for FetchTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 12 {
            wire.field("topic", &mut self.topic)?;
        }
        if version >= 13 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The partitions to fetch.
#[derive(Debug, Clone, PartialEq)]
pub struct FetchPartition {
    /// The partition index.
    pub partition: i32,
    /// The current leader epoch of the partition. From version 9 on.
    pub current_leader_epoch: i32,
    /// The message offset.
    pub fetch_offset: i64,
    /// The epoch of the last fetched record or -1 if there is none. From version 12 on.
    pub last_fetched_epoch: i32,
    /// The earliest available offset of the follower replica. The field is only used when the
    /// request is sent by the follower. From version 5 on.
    pub log_start_offset: i64,
    /// The maximum bytes to fetch from this partition. See KIP-74 for cases where this limit may
    /// not be honored.
    pub partition_max_bytes: i32,
    /// The directory id of the follower fetching. From version 17 on.
    pub replica_directory_id: Uuid,
    /// The high-watermark known by the replica. -1 if the high-watermark is not known and
    /// 9223372036854775807 if the feature is not supported. From version 18 on.
    pub high_watermark: i64,
}

impl Default for FetchPartition {
    fn default() -> Self {
        Self {
            partition: Default::default(),
            current_leader_epoch: -1,
            fetch_offset: Default::default(),
            last_fetched_epoch: -1,
            log_start_offset: -1,
            partition_max_bytes: Default::default(),
            replica_directory_id: Default::default(),
            high_watermark: 9223372036854775807,
        }
    }
}

impl Field for FetchPartition {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("partition", &mut self.partition)?;
        if version >= 9 {
            wire.field("current_leader_epoch", &mut self.current_leader_epoch)?;
        }
        wire.field("fetch_offset", &mut self.fetch_offset)?;
        if version >= 12 {
            wire.field("last_fetched_epoch", &mut self.last_fetched_epoch)?;
        }
        if version >= 5 {
            wire.field("log_start_offset", &mut self.log_start_offset)?;
        }
        wire.field("partition_max_bytes", &mut self.partition_max_bytes)?;
        let default = Self::default();
        wire.tags(&mut [
            Tagged {
                tag: 0,
                since: 17,
                name: "replica_directory_id",
                is_default: self.replica_directory_id == default.replica_directory_id,
                value: &mut self.replica_directory_id,
            },
            Tagged {
                tag: 1,
                since: 18,
                name: "high_watermark",
                is_default: self.high_watermark == default.high_watermark,
                value: &mut self.high_watermark,
            },
        ])
    }
}

/// In an incremental fetch request, the partitions to remove.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ForgottenTopic {
    /// The topic name. Up to version 12.
    pub topic: Str,
    /// The unique topic ID. From version 13 on.
    pub topic_id: Uuid,
    /// The partitions indexes to forget.
    pub partitions: Vec<i32>,
}

impl Field for ForgottenTopic {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 12 {
            wire.field("topic", &mut self.topic)?;
        }
        if version >= 13 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// `FetchResponse`, versions 4 to 18.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FetchResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// The top level response error code. From version 7 on.
    pub error_code: i16,
    /// The fetch session ID, or 0 if this is not part of a fetch session. From version 7 on.
    pub session_id: i32,
    /// The response topics.
    pub responses: Vec<FetchableTopicResponse>,
    /// Endpoints for all current-leaders enumerated in PartitionData, with errors
    /// NOT_LEADER_OR_FOLLOWER & FENCED_LEADER_EPOCH. From version 16 on.
    pub node_endpoints: Vec<NodeEndpoint>,
}

impl Field for FetchResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        if version >= 7 {
            wire.field("error_code", &mut self.error_code)?;
            wire.field("session_id", &mut self.session_id)?;
        }
        wire.field("responses", &mut self.responses)?;
        let default = Self::default();
        wire.tags(&mut [Tagged {
            tag: 0,
            since: 16,
            name: "node_endpoints",
            is_default: self.node_endpoints == default.node_endpoints,
            value: &mut self.node_endpoints,
        }])
    }
}

/// The response topics.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FetchableTopicResponse {
    /// The topic name. Up to version 12.
    pub topic: Str,
    /// The unique topic ID. From version 13 on.
    pub topic_id: Uuid,
    /// The topic partitions.
    pub partitions: Vec<PartitionData>,
}

impl Field for FetchableTopicResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        if version <= 12 {
            wire.field("topic", &mut self.topic)?;
        }
        if version >= 13 {
            wire.field("topic_id", &mut self.topic_id)?;
        }
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// The topic partitions.
#[derive(Debug, Clone, PartialEq)]
pub struct PartitionData {
    /// The partition index.
    pub partition_index: i32,
    /// The error code, or 0 if there was no fetch error.
    pub error_code: i16,
    /// The current high water mark.
    pub high_watermark: i64,
    /// The last stable offset (or LSO) of the partition. This is the last offset such that the
    /// state of all transactional records prior to this offset have been decided (ABORTED or
    /// COMMITTED).
    pub last_stable_offset: i64,
    /// The current log start offset. From version 5 on.
    pub log_start_offset: i64,
    /// In case divergence is detected based on the `LastFetchedEpoch` and `FetchOffset` in the
    /// request, this field indicates the largest epoch and its end offset such that subsequent
    /// records are known to diverge. From version 12 on.
    pub diverging_epoch: EpochEndOffset,
    /// The current leader of the partition. From version 12 on.
    pub current_leader: LeaderIdAndEpoch,
    /// In the case of fetching an offset less than the LogStartOffset, this is the end offset
    /// and epoch that should be used in the FetchSnapshot request. From version 12 on.
    pub snapshot_id: SnapshotId,
    /// The aborted transactions.
    pub aborted_transactions: Option<Vec<AbortedTransaction>>,
    /// The preferred read replica for the consumer to use on its next fetch request. From
    /// version 11 on.
    pub preferred_read_replica: i32,
    /// The record data.
    pub records: Option<Bytes>,
}

impl Default for PartitionData {
    fn default() -> Self {
        Self {
            partition_index: Default::default(),
            error_code: Default::default(),
            high_watermark: Default::default(),
            last_stable_offset: -1,
            log_start_offset: -1,
            diverging_epoch: Default::default(),
            current_leader: Default::default(),
            snapshot_id: Default::default(),
            aborted_transactions: Default::default(),
            preferred_read_replica: -1,
            records: Default::default(),
        }
    }
}

impl Field for PartitionData {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let version = wire.version();
        wire.field("partition_index", &mut self.partition_index)?;
        wire.field("error_code", &mut self.error_code)?;
        wire.field("high_watermark", &mut self.high_watermark)?;
        wire.field("last_stable_offset", &mut self.last_stable_offset)?;
        if version >= 5 {
            wire.field("log_start_offset", &mut self.log_start_offset)?;
        }
        wire.field("aborted_transactions", &mut self.aborted_transactions)?;
        if version >= 11 {
            wire.field("preferred_read_replica", &mut self.preferred_read_replica)?;
        }
        wire.field("records", &mut self.records)?;
        let default = Self::default();
        wire.tags(&mut [
            Tagged {
                tag: 0,
                since: 12,
                name: "diverging_epoch",
                is_default: self.diverging_epoch == default.diverging_epoch,
                value: &mut self.diverging_epoch,
            },
            Tagged {
                tag: 1,
                since: 12,
                name: "current_leader",
                is_default: self.current_leader == default.current_leader,
                value: &mut self.current_leader,
            },
            Tagged {
                tag: 2,
                since: 12,
                name: "snapshot_id",
                is_default: self.snapshot_id == default.snapshot_id,
                value: &mut self.snapshot_id,
            },
        ])
    }
}

/// In case divergence is detected based on the `LastFetchedEpoch` and `FetchOffset` in the
/// request, this field indicates the largest epoch and its end offset such that subsequent
/// records are known to diverge.
#[derive(Debug, Clone, PartialEq)]
pub struct EpochEndOffset {
    /// The largest epoch.
    pub epoch: i32,
    /// The end offset of the epoch.
    pub end_offset: i64,
}

impl Default for EpochEndOffset {
    fn default() -> Self {
        Self {
            epoch: -1,
            end_offset: -1,
        }
    }
}

impl Field for EpochEndOffset {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("epoch", &mut self.epoch)?;
        wire.field("end_offset", &mut self.end_offset)?;
        wire.tags(&mut [])
    }
}

/// The current leader of the partition.
#[derive(Debug, Clone, PartialEq)]
pub struct LeaderIdAndEpoch {
    /// The ID of the current leader or -1 if the leader is unknown.
    pub leader_id: i32,
    /// The latest known leader epoch.
    pub leader_epoch: i32,
}

impl Default for LeaderIdAndEpoch {
    fn default() -> Self {
        Self {
            leader_id: -1,
            leader_epoch: -1,
        }
    }
}

impl Field for LeaderIdAndEpoch {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("leader_id", &mut self.leader_id)?;
        wire.field("leader_epoch", &mut self.leader_epoch)?;
        wire.tags(&mut [])
    }
}

/// In the case of fetching an offset less than the LogStartOffset, this is the end offset
/// and epoch that should be used in the FetchSnapshot request.
#[derive(Debug, Clone, PartialEq)]
pub struct SnapshotId {
    /// The end offset of the epoch.
    pub end_offset: i64,
    /// The largest epoch.
    pub epoch: i32,
}

impl Default for SnapshotId {
    fn default() -> Self {
        Self {
            end_offset: -1,
            epoch: -1,
        }
    }
}

impl Field for SnapshotId {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("end_offset", &mut self.end_offset)?;
        wire.field("epoch", &mut self.epoch)?;
        wire.tags(&mut [])
    }
}

/// The aborted transactions.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AbortedTransaction {
    /// The producer id associated with the aborted transaction.
    pub producer_id: i64,
    /// The first offset in the aborted transaction.
    pub first_offset: i64,
}

impl Field for AbortedTransaction {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("producer_id", &mut self.producer_id)?;
        wire.field("first_offset", &mut self.first_offset)?;
        wire.tags(&mut [])
    }
}

/// Endpoints for all current-leaders enumerated in PartitionData, with errors
/// NOT_LEADER_OR_FOLLOWER & FENCED_LEADER_EPOCH.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct NodeEndpoint {
    /// The ID of the associated node.
    pub node_id: i32,
    /// The node's hostname.
    pub host: Str,
    /// The node's port.
    pub port: i32,
    /// The rack of the node, or null if it has not been assigned to a rack.
    pub rack: Option<Str>,
}

impl Field for NodeEndpoint {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("node_id", &mut self.node_id)?;
        wire.field("host", &mut self.host)?;
        wire.field("port", &mut self.port)?;
        wire.field("rack", &mut self.rack)?;
        wire.tags(&mut [])
    }
}
