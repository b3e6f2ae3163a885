//! Messages of the protocol, a module for each API. Made by `cargo xtask codegen` from Kafka's definitions.

pub mod add_offsets_to_txn;
pub mod add_partitions_to_txn;
pub mod alter_client_quotas;
pub mod alter_configs;
pub mod alter_partition_reassignments;
pub mod alter_replica_log_dirs;
pub mod alter_share_group_offsets;
pub mod alter_user_scram_credentials;
pub mod api_versions;
pub mod consumer_group_describe;
pub mod consumer_group_heartbeat;
pub mod consumer_protocol_assignment;
pub mod consumer_protocol_subscription;
pub mod create_acls;
pub mod create_delegation_token;
pub mod create_partitions;
pub mod create_topics;
pub mod delete_acls;
pub mod delete_groups;
pub mod delete_records;
pub mod delete_share_group_offsets;
pub mod delete_topics;
pub mod describe_acls;
pub mod describe_client_quotas;
pub mod describe_cluster;
pub mod describe_configs;
pub mod describe_delegation_token;
pub mod describe_groups;
pub mod describe_log_dirs;
pub mod describe_producers;
pub mod describe_quorum;
pub mod describe_share_group_offsets;
pub mod describe_topic_partitions;
pub mod describe_transactions;
pub mod describe_user_scram_credentials;
pub mod elect_leaders;
pub mod end_txn;
pub mod expire_delegation_token;
pub mod fetch;
pub mod find_coordinator;
pub mod heartbeat;
pub mod incremental_alter_configs;
pub mod init_producer_id;
pub mod join_group;
pub mod leave_group;
pub mod list_config_resources;
pub mod list_groups;
pub mod list_offsets;
pub mod list_partition_reassignments;
pub mod list_transactions;
pub mod metadata;
pub mod offset_commit;
pub mod offset_delete;
pub mod offset_fetch;
pub mod offset_for_leader_epoch;
pub mod produce;
pub mod renew_delegation_token;
pub mod sasl_authenticate;
pub mod sasl_handshake;
pub mod share_acknowledge;
pub mod share_fetch;
pub mod share_group_describe;
pub mod share_group_heartbeat;
pub mod sync_group;
pub mod txn_offset_commit;

mod bodies;

use std::ops::RangeInclusive;

pub use add_offsets_to_txn::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};
pub use add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnResponse};
pub use alter_client_quotas::{AlterClientQuotasRequest, AlterClientQuotasResponse};
pub use alter_configs::{AlterConfigsRequest, AlterConfigsResponse};
pub use alter_partition_reassignments::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse,
};
pub use alter_replica_log_dirs::{AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse};
pub use alter_share_group_offsets::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse,
};
pub use alter_user_scram_credentials::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse,
};
pub use api_versions::{ApiVersionsRequest, ApiVersionsResponse};
pub use consumer_group_describe::{ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse};
pub use consumer_group_heartbeat::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse};
pub use create_acls::{CreateAclsRequest, CreateAclsResponse};
pub use create_delegation_token::{CreateDelegationTokenRequest, CreateDelegationTokenResponse};
pub use create_partitions::{CreatePartitionsRequest, CreatePartitionsResponse};
pub use create_topics::{CreateTopicsRequest, CreateTopicsResponse};
pub use delete_acls::{DeleteAclsRequest, DeleteAclsResponse};
pub use delete_groups::{DeleteGroupsRequest, DeleteGroupsResponse};
pub use delete_records::{DeleteRecordsRequest, DeleteRecordsResponse};
pub use delete_share_group_offsets::{
    DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse,
};
pub use delete_topics::{DeleteTopicsRequest, DeleteTopicsResponse};
pub use describe_acls::{DescribeAclsRequest, DescribeAclsResponse};
pub use describe_client_quotas::{DescribeClientQuotasRequest, DescribeClientQuotasResponse};
pub use describe_cluster::{DescribeClusterRequest, DescribeClusterResponse};
pub use describe_configs::{DescribeConfigsRequest, DescribeConfigsResponse};
pub use describe_delegation_token::{
    DescribeDelegationTokenRequest, DescribeDelegationTokenResponse,
};
pub use describe_groups::{DescribeGroupsRequest, DescribeGroupsResponse};
pub use describe_log_dirs::{DescribeLogDirsRequest, DescribeLogDirsResponse};
pub use describe_producers::{DescribeProducersRequest, DescribeProducersResponse};
pub use describe_quorum::{DescribeQuorumRequest, DescribeQuorumResponse};
pub use describe_share_group_offsets::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse,
};
pub use describe_topic_partitions::{
    DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse,
};
pub use describe_transactions::{DescribeTransactionsRequest, DescribeTransactionsResponse};
pub use describe_user_scram_credentials::{
    DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse,
};
pub use elect_leaders::{ElectLeadersRequest, ElectLeadersResponse};
pub use end_txn::{EndTxnRequest, EndTxnResponse};
pub use expire_delegation_token::{ExpireDelegationTokenRequest, ExpireDelegationTokenResponse};
pub use fetch::{FetchRequest, FetchResponse};
pub use find_coordinator::{FindCoordinatorRequest, FindCoordinatorResponse};
pub use heartbeat::{HeartbeatRequest, HeartbeatResponse};
pub use incremental_alter_configs::{
    IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
};
pub use init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
pub use join_group::{JoinGroupRequest, JoinGroupResponse};
pub use leave_group::{LeaveGroupRequest, LeaveGroupResponse};
pub use list_config_resources::{ListConfigResourcesRequest, ListConfigResourcesResponse};
pub use list_groups::{ListGroupsRequest, ListGroupsResponse};
pub use list_offsets::{ListOffsetsRequest, ListOffsetsResponse};
pub use list_partition_reassignments::{
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse,
};
pub use list_transactions::{ListTransactionsRequest, ListTransactionsResponse};
pub use metadata::{MetadataRequest, MetadataResponse};
pub use offset_commit::{OffsetCommitRequest, OffsetCommitResponse};
pub use offset_delete::{OffsetDeleteRequest, OffsetDeleteResponse};
pub use offset_fetch::{OffsetFetchRequest, OffsetFetchResponse};
pub use offset_for_leader_epoch::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};
pub use produce::{ProduceRequest, ProduceResponse};
pub use renew_delegation_token::{RenewDelegationTokenRequest, RenewDelegationTokenResponse};
pub use sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
pub use sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
pub use share_acknowledge::{ShareAcknowledgeRequest, ShareAcknowledgeResponse};
pub use share_fetch::{ShareFetchRequest, ShareFetchResponse};
pub use share_group_describe::{ShareGroupDescribeRequest, ShareGroupDescribeResponse};
pub use share_group_heartbeat::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};
pub use sync_group::{SyncGroupRequest, SyncGroupResponse};
pub use txn_offset_commit::{TxnOffsetCommitRequest, TxnOffsetCommitResponse};

pub use self::bodies::{Request, Response};

/// The supported APIs, with Kafka's key numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[repr(i16)]
pub enum ApiKey {
    Produce = 0,
    Fetch = 1,
    ListOffsets = 2,
    Metadata = 3,
    OffsetCommit = 8,
    OffsetFetch = 9,
    FindCoordinator = 10,
    JoinGroup = 11,
    Heartbeat = 12,
    LeaveGroup = 13,
    SyncGroup = 14,
    DescribeGroups = 15,
    ListGroups = 16,
    SaslHandshake = 17,
    ApiVersions = 18,
    CreateTopics = 19,
    DeleteTopics = 20,
    DeleteRecords = 21,
    InitProducerId = 22,
    OffsetForLeaderEpoch = 23,
    AddPartitionsToTxn = 24,
    AddOffsetsToTxn = 25,
    EndTxn = 26,
    TxnOffsetCommit = 28,
    DescribeAcls = 29,
    CreateAcls = 30,
    DeleteAcls = 31,
    DescribeConfigs = 32,
    AlterConfigs = 33,
    AlterReplicaLogDirs = 34,
    DescribeLogDirs = 35,
    SaslAuthenticate = 36,
    CreatePartitions = 37,
    CreateDelegationToken = 38,
    RenewDelegationToken = 39,
    ExpireDelegationToken = 40,
    DescribeDelegationToken = 41,
    DeleteGroups = 42,
    ElectLeaders = 43,
    IncrementalAlterConfigs = 44,
    AlterPartitionReassignments = 45,
    ListPartitionReassignments = 46,
    OffsetDelete = 47,
    DescribeClientQuotas = 48,
    AlterClientQuotas = 49,
    DescribeUserScramCredentials = 50,
    AlterUserScramCredentials = 51,
    DescribeQuorum = 55,
    DescribeCluster = 60,
    DescribeProducers = 61,
    DescribeTransactions = 65,
    ListTransactions = 66,
    ConsumerGroupHeartbeat = 68,
    ConsumerGroupDescribe = 69,
    ListConfigResources = 74,
    DescribeTopicPartitions = 75,
    ShareGroupHeartbeat = 76,
    ShareGroupDescribe = 77,
    ShareFetch = 78,
    ShareAcknowledge = 79,
    DescribeShareGroupOffsets = 90,
    AlterShareGroupOffsets = 91,
    DeleteShareGroupOffsets = 92,
}

impl ApiKey {
    /// All supported APIs.
    pub const ALL: [ApiKey; 63] = [
        ApiKey::Produce,
        ApiKey::Fetch,
        ApiKey::ListOffsets,
        ApiKey::Metadata,
        ApiKey::OffsetCommit,
        ApiKey::OffsetFetch,
        ApiKey::FindCoordinator,
        ApiKey::JoinGroup,
        ApiKey::Heartbeat,
        ApiKey::LeaveGroup,
        ApiKey::SyncGroup,
        ApiKey::DescribeGroups,
        ApiKey::ListGroups,
        ApiKey::SaslHandshake,
        ApiKey::ApiVersions,
        ApiKey::CreateTopics,
        ApiKey::DeleteTopics,
        ApiKey::DeleteRecords,
        ApiKey::InitProducerId,
        ApiKey::OffsetForLeaderEpoch,
        ApiKey::AddPartitionsToTxn,
        ApiKey::AddOffsetsToTxn,
        ApiKey::EndTxn,
        ApiKey::TxnOffsetCommit,
        ApiKey::DescribeAcls,
        ApiKey::CreateAcls,
        ApiKey::DeleteAcls,
        ApiKey::DescribeConfigs,
        ApiKey::AlterConfigs,
        ApiKey::AlterReplicaLogDirs,
        ApiKey::DescribeLogDirs,
        ApiKey::SaslAuthenticate,
        ApiKey::CreatePartitions,
        ApiKey::CreateDelegationToken,
        ApiKey::RenewDelegationToken,
        ApiKey::ExpireDelegationToken,
        ApiKey::DescribeDelegationToken,
        ApiKey::DeleteGroups,
        ApiKey::ElectLeaders,
        ApiKey::IncrementalAlterConfigs,
        ApiKey::AlterPartitionReassignments,
        ApiKey::ListPartitionReassignments,
        ApiKey::OffsetDelete,
        ApiKey::DescribeClientQuotas,
        ApiKey::AlterClientQuotas,
        ApiKey::DescribeUserScramCredentials,
        ApiKey::AlterUserScramCredentials,
        ApiKey::DescribeQuorum,
        ApiKey::DescribeCluster,
        ApiKey::DescribeProducers,
        ApiKey::DescribeTransactions,
        ApiKey::ListTransactions,
        ApiKey::ConsumerGroupHeartbeat,
        ApiKey::ConsumerGroupDescribe,
        ApiKey::ListConfigResources,
        ApiKey::DescribeTopicPartitions,
        ApiKey::ShareGroupHeartbeat,
        ApiKey::ShareGroupDescribe,
        ApiKey::ShareFetch,
        ApiKey::ShareAcknowledge,
        ApiKey::DescribeShareGroupOffsets,
        ApiKey::AlterShareGroupOffsets,
        ApiKey::DeleteShareGroupOffsets,
    ];

    /// Returns the supported versions.
    pub fn versions(self) -> RangeInclusive<i16> {
        match self {
            ApiKey::Produce => 3..=13,
            ApiKey::Fetch => 4..=18,
            ApiKey::ListOffsets => 1..=11,
            ApiKey::Metadata => 0..=12,
            ApiKey::OffsetCommit => 2..=10,
            ApiKey::OffsetFetch => 1..=10,
            ApiKey::FindCoordinator => 0..=4,
            ApiKey::JoinGroup => 0..=9,
            ApiKey::Heartbeat => 0..=4,
            ApiKey::LeaveGroup => 0..=5,
            ApiKey::SyncGroup => 0..=5,
            ApiKey::DescribeGroups => 0..=6,
            ApiKey::ListGroups => 0..=5,
            ApiKey::SaslHandshake => 0..=1,
            ApiKey::ApiVersions => 0..=4,
            ApiKey::CreateTopics => 2..=7,
            ApiKey::DeleteTopics => 1..=6,
            ApiKey::DeleteRecords => 0..=2,
            ApiKey::InitProducerId => 0..=5,
            ApiKey::OffsetForLeaderEpoch => 2..=4,
            ApiKey::AddPartitionsToTxn => 0..=3,
            ApiKey::AddOffsetsToTxn => 0..=4,
            ApiKey::EndTxn => 0..=5,
            ApiKey::TxnOffsetCommit => 0..=5,
            ApiKey::DescribeAcls => 1..=3,
            ApiKey::CreateAcls => 1..=3,
            ApiKey::DeleteAcls => 1..=3,
            ApiKey::DescribeConfigs => 1..=4,
            ApiKey::AlterConfigs => 0..=2,
            ApiKey::AlterReplicaLogDirs => 1..=2,
            ApiKey::DescribeLogDirs => 1..=4,
            ApiKey::SaslAuthenticate => 0..=2,
            ApiKey::CreatePartitions => 0..=3,
            ApiKey::CreateDelegationToken => 1..=3,
            ApiKey::RenewDelegationToken => 1..=2,
            ApiKey::ExpireDelegationToken => 1..=2,
            ApiKey::DescribeDelegationToken => 1..=3,
            ApiKey::DeleteGroups => 0..=2,
            ApiKey::ElectLeaders => 0..=2,
            ApiKey::IncrementalAlterConfigs => 0..=1,
            ApiKey::AlterPartitionReassignments => 0..=1,
            ApiKey::ListPartitionReassignments => 0..=0,
            ApiKey::OffsetDelete => 0..=0,
            ApiKey::DescribeClientQuotas => 0..=1,
            ApiKey::AlterClientQuotas => 0..=1,
            ApiKey::DescribeUserScramCredentials => 0..=0,
            ApiKey::AlterUserScramCredentials => 0..=0,
            ApiKey::DescribeQuorum => 0..=2,
            ApiKey::DescribeCluster => 0..=2,
            ApiKey::DescribeProducers => 0..=0,
            ApiKey::DescribeTransactions => 0..=0,
            ApiKey::ListTransactions => 0..=2,
            ApiKey::ConsumerGroupHeartbeat => 0..=1,
            ApiKey::ConsumerGroupDescribe => 0..=1,
            ApiKey::ListConfigResources => 0..=1,
            ApiKey::DescribeTopicPartitions => 0..=0,
            ApiKey::ShareGroupHeartbeat => 1..=1,
            ApiKey::ShareGroupDescribe => 1..=1,
            ApiKey::ShareFetch => 1..=2,
            ApiKey::ShareAcknowledge => 1..=2,
            ApiKey::DescribeShareGroupOffsets => 0..=1,
            ApiKey::AlterShareGroupOffsets => 0..=0,
            ApiKey::DeleteShareGroupOffsets => 0..=0,
        }
    }

    /// Whether messages of this version have tagged fields and compact lengths.
    pub(crate) fn is_flexible(self, version: i16) -> bool {
        match self {
            ApiKey::Produce => version >= 9,
            ApiKey::Fetch => version >= 12,
            ApiKey::ListOffsets => version >= 6,
            ApiKey::Metadata => version >= 9,
            ApiKey::OffsetCommit => version >= 8,
            ApiKey::OffsetFetch => version >= 6,
            ApiKey::FindCoordinator => version >= 3,
            ApiKey::JoinGroup => version >= 6,
            ApiKey::Heartbeat => version >= 4,
            ApiKey::LeaveGroup => version >= 4,
            ApiKey::SyncGroup => version >= 4,
            ApiKey::DescribeGroups => version >= 5,
            ApiKey::ListGroups => version >= 3,
            ApiKey::SaslHandshake => false,
            ApiKey::ApiVersions => version >= 3,
            ApiKey::CreateTopics => version >= 5,
            ApiKey::DeleteTopics => version >= 4,
            ApiKey::DeleteRecords => version >= 2,
            ApiKey::InitProducerId => version >= 2,
            ApiKey::OffsetForLeaderEpoch => version >= 4,
            ApiKey::AddPartitionsToTxn => version >= 3,
            ApiKey::AddOffsetsToTxn => version >= 3,
            ApiKey::EndTxn => version >= 3,
            ApiKey::TxnOffsetCommit => version >= 3,
            ApiKey::DescribeAcls => version >= 2,
            ApiKey::CreateAcls => version >= 2,
            ApiKey::DeleteAcls => version >= 2,
            ApiKey::DescribeConfigs => version >= 4,
            ApiKey::AlterConfigs => version >= 2,
            ApiKey::AlterReplicaLogDirs => version >= 2,
            ApiKey::DescribeLogDirs => version >= 2,
            ApiKey::SaslAuthenticate => version >= 2,
            ApiKey::CreatePartitions => version >= 2,
            ApiKey::CreateDelegationToken => version >= 2,
            ApiKey::RenewDelegationToken => version >= 2,
            ApiKey::ExpireDelegationToken => version >= 2,
            ApiKey::DescribeDelegationToken => version >= 2,
            ApiKey::DeleteGroups => version >= 2,
            ApiKey::ElectLeaders => version >= 2,
            ApiKey::IncrementalAlterConfigs => version >= 1,
            ApiKey::AlterPartitionReassignments => version >= 0,
            ApiKey::ListPartitionReassignments => version >= 0,
            ApiKey::OffsetDelete => false,
            ApiKey::DescribeClientQuotas => version >= 1,
            ApiKey::AlterClientQuotas => version >= 1,
            ApiKey::DescribeUserScramCredentials => version >= 0,
            ApiKey::AlterUserScramCredentials => version >= 0,
            ApiKey::DescribeQuorum => version >= 0,
            ApiKey::DescribeCluster => version >= 0,
            ApiKey::DescribeProducers => version >= 0,
            ApiKey::DescribeTransactions => version >= 0,
            ApiKey::ListTransactions => version >= 0,
            ApiKey::ConsumerGroupHeartbeat => version >= 0,
            ApiKey::ConsumerGroupDescribe => version >= 0,
            ApiKey::ListConfigResources => version >= 0,
            ApiKey::DescribeTopicPartitions => version >= 0,
            ApiKey::ShareGroupHeartbeat => version >= 0,
            ApiKey::ShareGroupDescribe => version >= 0,
            ApiKey::ShareFetch => version >= 0,
            ApiKey::ShareAcknowledge => version >= 0,
            ApiKey::DescribeShareGroupOffsets => version >= 0,
            ApiKey::AlterShareGroupOffsets => version >= 0,
            ApiKey::DeleteShareGroupOffsets => version >= 0,
        }
    }
}
