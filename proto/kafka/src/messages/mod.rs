//! Messages of the protocol, a module for each API. Made by `cargo xtask codegen` from Kafka's definitions.

pub mod add_offsets_to_txn;
pub mod add_partitions_to_txn;
pub mod alter_client_quotas;
pub mod alter_configs;
pub mod alter_partition_reassignments;
pub mod alter_replica_log_dirs;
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
pub mod sync_group;
pub mod txn_offset_commit;

use std::ops::RangeInclusive;

pub use add_offsets_to_txn::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};
pub use add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnResponse};
pub use alter_client_quotas::{AlterClientQuotasRequest, AlterClientQuotasResponse};
pub use alter_configs::{AlterConfigsRequest, AlterConfigsResponse};
pub use alter_partition_reassignments::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse,
};
pub use alter_replica_log_dirs::{AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse};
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
pub use sync_group::{SyncGroupRequest, SyncGroupResponse};
pub use txn_offset_commit::{TxnOffsetCommitRequest, TxnOffsetCommitResponse};

use crate::error::CodecError;
use crate::wire::{Field, Wire, read};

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
}

impl ApiKey {
    /// All supported APIs.
    pub const ALL: [ApiKey; 55] = [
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
    ];

    /// Returns the supported versions.
    pub fn versions(self) -> RangeInclusive<i16> {
        match self {
            ApiKey::Produce => 3..=13,
            ApiKey::Fetch => 4..=18,
            ApiKey::ListOffsets => 1..=10,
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
        }
    }
}

/// The body of a request.
#[derive(Debug, Clone, PartialEq)]
pub enum Request {
    Produce(ProduceRequest),
    Fetch(FetchRequest),
    ListOffsets(ListOffsetsRequest),
    Metadata(MetadataRequest),
    OffsetCommit(OffsetCommitRequest),
    OffsetFetch(OffsetFetchRequest),
    FindCoordinator(FindCoordinatorRequest),
    JoinGroup(JoinGroupRequest),
    Heartbeat(HeartbeatRequest),
    LeaveGroup(LeaveGroupRequest),
    SyncGroup(SyncGroupRequest),
    DescribeGroups(DescribeGroupsRequest),
    ListGroups(ListGroupsRequest),
    SaslHandshake(SaslHandshakeRequest),
    ApiVersions(ApiVersionsRequest),
    CreateTopics(CreateTopicsRequest),
    DeleteTopics(DeleteTopicsRequest),
    DeleteRecords(DeleteRecordsRequest),
    InitProducerId(InitProducerIdRequest),
    OffsetForLeaderEpoch(OffsetForLeaderEpochRequest),
    AddPartitionsToTxn(AddPartitionsToTxnRequest),
    AddOffsetsToTxn(AddOffsetsToTxnRequest),
    EndTxn(EndTxnRequest),
    TxnOffsetCommit(TxnOffsetCommitRequest),
    DescribeAcls(DescribeAclsRequest),
    CreateAcls(CreateAclsRequest),
    DeleteAcls(DeleteAclsRequest),
    DescribeConfigs(DescribeConfigsRequest),
    AlterConfigs(AlterConfigsRequest),
    AlterReplicaLogDirs(AlterReplicaLogDirsRequest),
    DescribeLogDirs(DescribeLogDirsRequest),
    SaslAuthenticate(SaslAuthenticateRequest),
    CreatePartitions(CreatePartitionsRequest),
    CreateDelegationToken(CreateDelegationTokenRequest),
    RenewDelegationToken(RenewDelegationTokenRequest),
    ExpireDelegationToken(ExpireDelegationTokenRequest),
    DescribeDelegationToken(DescribeDelegationTokenRequest),
    DeleteGroups(DeleteGroupsRequest),
    ElectLeaders(ElectLeadersRequest),
    IncrementalAlterConfigs(IncrementalAlterConfigsRequest),
    AlterPartitionReassignments(AlterPartitionReassignmentsRequest),
    ListPartitionReassignments(ListPartitionReassignmentsRequest),
    OffsetDelete(OffsetDeleteRequest),
    DescribeClientQuotas(DescribeClientQuotasRequest),
    AlterClientQuotas(AlterClientQuotasRequest),
    DescribeUserScramCredentials(DescribeUserScramCredentialsRequest),
    AlterUserScramCredentials(AlterUserScramCredentialsRequest),
    DescribeQuorum(DescribeQuorumRequest),
    DescribeCluster(DescribeClusterRequest),
    DescribeProducers(DescribeProducersRequest),
    DescribeTransactions(DescribeTransactionsRequest),
    ListTransactions(ListTransactionsRequest),
    ConsumerGroupHeartbeat(ConsumerGroupHeartbeatRequest),
    ConsumerGroupDescribe(ConsumerGroupDescribeRequest),
    ListConfigResources(ListConfigResourcesRequest),
}

impl Request {
    pub(crate) fn read_body(api: ApiKey, wire: &mut dyn Wire) -> Result<Request, CodecError> {
        Ok(match api {
            ApiKey::Produce => Request::Produce(read(wire)?),
            ApiKey::Fetch => Request::Fetch(read(wire)?),
            ApiKey::ListOffsets => Request::ListOffsets(read(wire)?),
            ApiKey::Metadata => Request::Metadata(read(wire)?),
            ApiKey::OffsetCommit => Request::OffsetCommit(read(wire)?),
            ApiKey::OffsetFetch => Request::OffsetFetch(read(wire)?),
            ApiKey::FindCoordinator => Request::FindCoordinator(read(wire)?),
            ApiKey::JoinGroup => Request::JoinGroup(read(wire)?),
            ApiKey::Heartbeat => Request::Heartbeat(read(wire)?),
            ApiKey::LeaveGroup => Request::LeaveGroup(read(wire)?),
            ApiKey::SyncGroup => Request::SyncGroup(read(wire)?),
            ApiKey::DescribeGroups => Request::DescribeGroups(read(wire)?),
            ApiKey::ListGroups => Request::ListGroups(read(wire)?),
            ApiKey::SaslHandshake => Request::SaslHandshake(read(wire)?),
            ApiKey::ApiVersions => Request::ApiVersions(read(wire)?),
            ApiKey::CreateTopics => Request::CreateTopics(read(wire)?),
            ApiKey::DeleteTopics => Request::DeleteTopics(read(wire)?),
            ApiKey::DeleteRecords => Request::DeleteRecords(read(wire)?),
            ApiKey::InitProducerId => Request::InitProducerId(read(wire)?),
            ApiKey::OffsetForLeaderEpoch => Request::OffsetForLeaderEpoch(read(wire)?),
            ApiKey::AddPartitionsToTxn => Request::AddPartitionsToTxn(read(wire)?),
            ApiKey::AddOffsetsToTxn => Request::AddOffsetsToTxn(read(wire)?),
            ApiKey::EndTxn => Request::EndTxn(read(wire)?),
            ApiKey::TxnOffsetCommit => Request::TxnOffsetCommit(read(wire)?),
            ApiKey::DescribeAcls => Request::DescribeAcls(read(wire)?),
            ApiKey::CreateAcls => Request::CreateAcls(read(wire)?),
            ApiKey::DeleteAcls => Request::DeleteAcls(read(wire)?),
            ApiKey::DescribeConfigs => Request::DescribeConfigs(read(wire)?),
            ApiKey::AlterConfigs => Request::AlterConfigs(read(wire)?),
            ApiKey::AlterReplicaLogDirs => Request::AlterReplicaLogDirs(read(wire)?),
            ApiKey::DescribeLogDirs => Request::DescribeLogDirs(read(wire)?),
            ApiKey::SaslAuthenticate => Request::SaslAuthenticate(read(wire)?),
            ApiKey::CreatePartitions => Request::CreatePartitions(read(wire)?),
            ApiKey::CreateDelegationToken => Request::CreateDelegationToken(read(wire)?),
            ApiKey::RenewDelegationToken => Request::RenewDelegationToken(read(wire)?),
            ApiKey::ExpireDelegationToken => Request::ExpireDelegationToken(read(wire)?),
            ApiKey::DescribeDelegationToken => Request::DescribeDelegationToken(read(wire)?),
            ApiKey::DeleteGroups => Request::DeleteGroups(read(wire)?),
            ApiKey::ElectLeaders => Request::ElectLeaders(read(wire)?),
            ApiKey::IncrementalAlterConfigs => Request::IncrementalAlterConfigs(read(wire)?),
            ApiKey::AlterPartitionReassignments => {
                Request::AlterPartitionReassignments(read(wire)?)
            }
            ApiKey::ListPartitionReassignments => Request::ListPartitionReassignments(read(wire)?),
            ApiKey::OffsetDelete => Request::OffsetDelete(read(wire)?),
            ApiKey::DescribeClientQuotas => Request::DescribeClientQuotas(read(wire)?),
            ApiKey::AlterClientQuotas => Request::AlterClientQuotas(read(wire)?),
            ApiKey::DescribeUserScramCredentials => {
                Request::DescribeUserScramCredentials(read(wire)?)
            }
            ApiKey::AlterUserScramCredentials => Request::AlterUserScramCredentials(read(wire)?),
            ApiKey::DescribeQuorum => Request::DescribeQuorum(read(wire)?),
            ApiKey::DescribeCluster => Request::DescribeCluster(read(wire)?),
            ApiKey::DescribeProducers => Request::DescribeProducers(read(wire)?),
            ApiKey::DescribeTransactions => Request::DescribeTransactions(read(wire)?),
            ApiKey::ListTransactions => Request::ListTransactions(read(wire)?),
            ApiKey::ConsumerGroupHeartbeat => Request::ConsumerGroupHeartbeat(read(wire)?),
            ApiKey::ConsumerGroupDescribe => Request::ConsumerGroupDescribe(read(wire)?),
            ApiKey::ListConfigResources => Request::ListConfigResources(read(wire)?),
        })
    }

    pub(crate) fn body(&mut self) -> (ApiKey, &mut dyn Field) {
        match self {
            Request::Produce(body) => (ApiKey::Produce, body),
            Request::Fetch(body) => (ApiKey::Fetch, body),
            Request::ListOffsets(body) => (ApiKey::ListOffsets, body),
            Request::Metadata(body) => (ApiKey::Metadata, body),
            Request::OffsetCommit(body) => (ApiKey::OffsetCommit, body),
            Request::OffsetFetch(body) => (ApiKey::OffsetFetch, body),
            Request::FindCoordinator(body) => (ApiKey::FindCoordinator, body),
            Request::JoinGroup(body) => (ApiKey::JoinGroup, body),
            Request::Heartbeat(body) => (ApiKey::Heartbeat, body),
            Request::LeaveGroup(body) => (ApiKey::LeaveGroup, body),
            Request::SyncGroup(body) => (ApiKey::SyncGroup, body),
            Request::DescribeGroups(body) => (ApiKey::DescribeGroups, body),
            Request::ListGroups(body) => (ApiKey::ListGroups, body),
            Request::SaslHandshake(body) => (ApiKey::SaslHandshake, body),
            Request::ApiVersions(body) => (ApiKey::ApiVersions, body),
            Request::CreateTopics(body) => (ApiKey::CreateTopics, body),
            Request::DeleteTopics(body) => (ApiKey::DeleteTopics, body),
            Request::DeleteRecords(body) => (ApiKey::DeleteRecords, body),
            Request::InitProducerId(body) => (ApiKey::InitProducerId, body),
            Request::OffsetForLeaderEpoch(body) => (ApiKey::OffsetForLeaderEpoch, body),
            Request::AddPartitionsToTxn(body) => (ApiKey::AddPartitionsToTxn, body),
            Request::AddOffsetsToTxn(body) => (ApiKey::AddOffsetsToTxn, body),
            Request::EndTxn(body) => (ApiKey::EndTxn, body),
            Request::TxnOffsetCommit(body) => (ApiKey::TxnOffsetCommit, body),
            Request::DescribeAcls(body) => (ApiKey::DescribeAcls, body),
            Request::CreateAcls(body) => (ApiKey::CreateAcls, body),
            Request::DeleteAcls(body) => (ApiKey::DeleteAcls, body),
            Request::DescribeConfigs(body) => (ApiKey::DescribeConfigs, body),
            Request::AlterConfigs(body) => (ApiKey::AlterConfigs, body),
            Request::AlterReplicaLogDirs(body) => (ApiKey::AlterReplicaLogDirs, body),
            Request::DescribeLogDirs(body) => (ApiKey::DescribeLogDirs, body),
            Request::SaslAuthenticate(body) => (ApiKey::SaslAuthenticate, body),
            Request::CreatePartitions(body) => (ApiKey::CreatePartitions, body),
            Request::CreateDelegationToken(body) => (ApiKey::CreateDelegationToken, body),
            Request::RenewDelegationToken(body) => (ApiKey::RenewDelegationToken, body),
            Request::ExpireDelegationToken(body) => (ApiKey::ExpireDelegationToken, body),
            Request::DescribeDelegationToken(body) => (ApiKey::DescribeDelegationToken, body),
            Request::DeleteGroups(body) => (ApiKey::DeleteGroups, body),
            Request::ElectLeaders(body) => (ApiKey::ElectLeaders, body),
            Request::IncrementalAlterConfigs(body) => (ApiKey::IncrementalAlterConfigs, body),
            Request::AlterPartitionReassignments(body) => {
                (ApiKey::AlterPartitionReassignments, body)
            }
            Request::ListPartitionReassignments(body) => (ApiKey::ListPartitionReassignments, body),
            Request::OffsetDelete(body) => (ApiKey::OffsetDelete, body),
            Request::DescribeClientQuotas(body) => (ApiKey::DescribeClientQuotas, body),
            Request::AlterClientQuotas(body) => (ApiKey::AlterClientQuotas, body),
            Request::DescribeUserScramCredentials(body) => {
                (ApiKey::DescribeUserScramCredentials, body)
            }
            Request::AlterUserScramCredentials(body) => (ApiKey::AlterUserScramCredentials, body),
            Request::DescribeQuorum(body) => (ApiKey::DescribeQuorum, body),
            Request::DescribeCluster(body) => (ApiKey::DescribeCluster, body),
            Request::DescribeProducers(body) => (ApiKey::DescribeProducers, body),
            Request::DescribeTransactions(body) => (ApiKey::DescribeTransactions, body),
            Request::ListTransactions(body) => (ApiKey::ListTransactions, body),
            Request::ConsumerGroupHeartbeat(body) => (ApiKey::ConsumerGroupHeartbeat, body),
            Request::ConsumerGroupDescribe(body) => (ApiKey::ConsumerGroupDescribe, body),
            Request::ListConfigResources(body) => (ApiKey::ListConfigResources, body),
        }
    }
}

/// The body of a response.
#[derive(Debug, Clone, PartialEq)]
pub enum Response {
    Produce(ProduceResponse),
    Fetch(FetchResponse),
    ListOffsets(ListOffsetsResponse),
    Metadata(MetadataResponse),
    OffsetCommit(OffsetCommitResponse),
    OffsetFetch(OffsetFetchResponse),
    FindCoordinator(FindCoordinatorResponse),
    JoinGroup(JoinGroupResponse),
    Heartbeat(HeartbeatResponse),
    LeaveGroup(LeaveGroupResponse),
    SyncGroup(SyncGroupResponse),
    DescribeGroups(DescribeGroupsResponse),
    ListGroups(ListGroupsResponse),
    SaslHandshake(SaslHandshakeResponse),
    ApiVersions(ApiVersionsResponse),
    CreateTopics(CreateTopicsResponse),
    DeleteTopics(DeleteTopicsResponse),
    DeleteRecords(DeleteRecordsResponse),
    InitProducerId(InitProducerIdResponse),
    OffsetForLeaderEpoch(OffsetForLeaderEpochResponse),
    AddPartitionsToTxn(AddPartitionsToTxnResponse),
    AddOffsetsToTxn(AddOffsetsToTxnResponse),
    EndTxn(EndTxnResponse),
    TxnOffsetCommit(TxnOffsetCommitResponse),
    DescribeAcls(DescribeAclsResponse),
    CreateAcls(CreateAclsResponse),
    DeleteAcls(DeleteAclsResponse),
    DescribeConfigs(DescribeConfigsResponse),
    AlterConfigs(AlterConfigsResponse),
    AlterReplicaLogDirs(AlterReplicaLogDirsResponse),
    DescribeLogDirs(DescribeLogDirsResponse),
    SaslAuthenticate(SaslAuthenticateResponse),
    CreatePartitions(CreatePartitionsResponse),
    CreateDelegationToken(CreateDelegationTokenResponse),
    RenewDelegationToken(RenewDelegationTokenResponse),
    ExpireDelegationToken(ExpireDelegationTokenResponse),
    DescribeDelegationToken(DescribeDelegationTokenResponse),
    DeleteGroups(DeleteGroupsResponse),
    ElectLeaders(ElectLeadersResponse),
    IncrementalAlterConfigs(IncrementalAlterConfigsResponse),
    AlterPartitionReassignments(AlterPartitionReassignmentsResponse),
    ListPartitionReassignments(ListPartitionReassignmentsResponse),
    OffsetDelete(OffsetDeleteResponse),
    DescribeClientQuotas(DescribeClientQuotasResponse),
    AlterClientQuotas(AlterClientQuotasResponse),
    DescribeUserScramCredentials(DescribeUserScramCredentialsResponse),
    AlterUserScramCredentials(AlterUserScramCredentialsResponse),
    DescribeQuorum(DescribeQuorumResponse),
    DescribeCluster(DescribeClusterResponse),
    DescribeProducers(DescribeProducersResponse),
    DescribeTransactions(DescribeTransactionsResponse),
    ListTransactions(ListTransactionsResponse),
    ConsumerGroupHeartbeat(ConsumerGroupHeartbeatResponse),
    ConsumerGroupDescribe(ConsumerGroupDescribeResponse),
    ListConfigResources(ListConfigResourcesResponse),
}

impl Response {
    pub(crate) fn read_body(api: ApiKey, wire: &mut dyn Wire) -> Result<Response, CodecError> {
        Ok(match api {
            ApiKey::Produce => Response::Produce(read(wire)?),
            ApiKey::Fetch => Response::Fetch(read(wire)?),
            ApiKey::ListOffsets => Response::ListOffsets(read(wire)?),
            ApiKey::Metadata => Response::Metadata(read(wire)?),
            ApiKey::OffsetCommit => Response::OffsetCommit(read(wire)?),
            ApiKey::OffsetFetch => Response::OffsetFetch(read(wire)?),
            ApiKey::FindCoordinator => Response::FindCoordinator(read(wire)?),
            ApiKey::JoinGroup => Response::JoinGroup(read(wire)?),
            ApiKey::Heartbeat => Response::Heartbeat(read(wire)?),
            ApiKey::LeaveGroup => Response::LeaveGroup(read(wire)?),
            ApiKey::SyncGroup => Response::SyncGroup(read(wire)?),
            ApiKey::DescribeGroups => Response::DescribeGroups(read(wire)?),
            ApiKey::ListGroups => Response::ListGroups(read(wire)?),
            ApiKey::SaslHandshake => Response::SaslHandshake(read(wire)?),
            ApiKey::ApiVersions => Response::ApiVersions(read(wire)?),
            ApiKey::CreateTopics => Response::CreateTopics(read(wire)?),
            ApiKey::DeleteTopics => Response::DeleteTopics(read(wire)?),
            ApiKey::DeleteRecords => Response::DeleteRecords(read(wire)?),
            ApiKey::InitProducerId => Response::InitProducerId(read(wire)?),
            ApiKey::OffsetForLeaderEpoch => Response::OffsetForLeaderEpoch(read(wire)?),
            ApiKey::AddPartitionsToTxn => Response::AddPartitionsToTxn(read(wire)?),
            ApiKey::AddOffsetsToTxn => Response::AddOffsetsToTxn(read(wire)?),
            ApiKey::EndTxn => Response::EndTxn(read(wire)?),
            ApiKey::TxnOffsetCommit => Response::TxnOffsetCommit(read(wire)?),
            ApiKey::DescribeAcls => Response::DescribeAcls(read(wire)?),
            ApiKey::CreateAcls => Response::CreateAcls(read(wire)?),
            ApiKey::DeleteAcls => Response::DeleteAcls(read(wire)?),
            ApiKey::DescribeConfigs => Response::DescribeConfigs(read(wire)?),
            ApiKey::AlterConfigs => Response::AlterConfigs(read(wire)?),
            ApiKey::AlterReplicaLogDirs => Response::AlterReplicaLogDirs(read(wire)?),
            ApiKey::DescribeLogDirs => Response::DescribeLogDirs(read(wire)?),
            ApiKey::SaslAuthenticate => Response::SaslAuthenticate(read(wire)?),
            ApiKey::CreatePartitions => Response::CreatePartitions(read(wire)?),
            ApiKey::CreateDelegationToken => Response::CreateDelegationToken(read(wire)?),
            ApiKey::RenewDelegationToken => Response::RenewDelegationToken(read(wire)?),
            ApiKey::ExpireDelegationToken => Response::ExpireDelegationToken(read(wire)?),
            ApiKey::DescribeDelegationToken => Response::DescribeDelegationToken(read(wire)?),
            ApiKey::DeleteGroups => Response::DeleteGroups(read(wire)?),
            ApiKey::ElectLeaders => Response::ElectLeaders(read(wire)?),
            ApiKey::IncrementalAlterConfigs => Response::IncrementalAlterConfigs(read(wire)?),
            ApiKey::AlterPartitionReassignments => {
                Response::AlterPartitionReassignments(read(wire)?)
            }
            ApiKey::ListPartitionReassignments => Response::ListPartitionReassignments(read(wire)?),
            ApiKey::OffsetDelete => Response::OffsetDelete(read(wire)?),
            ApiKey::DescribeClientQuotas => Response::DescribeClientQuotas(read(wire)?),
            ApiKey::AlterClientQuotas => Response::AlterClientQuotas(read(wire)?),
            ApiKey::DescribeUserScramCredentials => {
                Response::DescribeUserScramCredentials(read(wire)?)
            }
            ApiKey::AlterUserScramCredentials => Response::AlterUserScramCredentials(read(wire)?),
            ApiKey::DescribeQuorum => Response::DescribeQuorum(read(wire)?),
            ApiKey::DescribeCluster => Response::DescribeCluster(read(wire)?),
            ApiKey::DescribeProducers => Response::DescribeProducers(read(wire)?),
            ApiKey::DescribeTransactions => Response::DescribeTransactions(read(wire)?),
            ApiKey::ListTransactions => Response::ListTransactions(read(wire)?),
            ApiKey::ConsumerGroupHeartbeat => Response::ConsumerGroupHeartbeat(read(wire)?),
            ApiKey::ConsumerGroupDescribe => Response::ConsumerGroupDescribe(read(wire)?),
            ApiKey::ListConfigResources => Response::ListConfigResources(read(wire)?),
        })
    }

    pub(crate) fn body(&mut self) -> (ApiKey, &mut dyn Field) {
        match self {
            Response::Produce(body) => (ApiKey::Produce, body),
            Response::Fetch(body) => (ApiKey::Fetch, body),
            Response::ListOffsets(body) => (ApiKey::ListOffsets, body),
            Response::Metadata(body) => (ApiKey::Metadata, body),
            Response::OffsetCommit(body) => (ApiKey::OffsetCommit, body),
            Response::OffsetFetch(body) => (ApiKey::OffsetFetch, body),
            Response::FindCoordinator(body) => (ApiKey::FindCoordinator, body),
            Response::JoinGroup(body) => (ApiKey::JoinGroup, body),
            Response::Heartbeat(body) => (ApiKey::Heartbeat, body),
            Response::LeaveGroup(body) => (ApiKey::LeaveGroup, body),
            Response::SyncGroup(body) => (ApiKey::SyncGroup, body),
            Response::DescribeGroups(body) => (ApiKey::DescribeGroups, body),
            Response::ListGroups(body) => (ApiKey::ListGroups, body),
            Response::SaslHandshake(body) => (ApiKey::SaslHandshake, body),
            Response::ApiVersions(body) => (ApiKey::ApiVersions, body),
            Response::CreateTopics(body) => (ApiKey::CreateTopics, body),
            Response::DeleteTopics(body) => (ApiKey::DeleteTopics, body),
            Response::DeleteRecords(body) => (ApiKey::DeleteRecords, body),
            Response::InitProducerId(body) => (ApiKey::InitProducerId, body),
            Response::OffsetForLeaderEpoch(body) => (ApiKey::OffsetForLeaderEpoch, body),
            Response::AddPartitionsToTxn(body) => (ApiKey::AddPartitionsToTxn, body),
            Response::AddOffsetsToTxn(body) => (ApiKey::AddOffsetsToTxn, body),
            Response::EndTxn(body) => (ApiKey::EndTxn, body),
            Response::TxnOffsetCommit(body) => (ApiKey::TxnOffsetCommit, body),
            Response::DescribeAcls(body) => (ApiKey::DescribeAcls, body),
            Response::CreateAcls(body) => (ApiKey::CreateAcls, body),
            Response::DeleteAcls(body) => (ApiKey::DeleteAcls, body),
            Response::DescribeConfigs(body) => (ApiKey::DescribeConfigs, body),
            Response::AlterConfigs(body) => (ApiKey::AlterConfigs, body),
            Response::AlterReplicaLogDirs(body) => (ApiKey::AlterReplicaLogDirs, body),
            Response::DescribeLogDirs(body) => (ApiKey::DescribeLogDirs, body),
            Response::SaslAuthenticate(body) => (ApiKey::SaslAuthenticate, body),
            Response::CreatePartitions(body) => (ApiKey::CreatePartitions, body),
            Response::CreateDelegationToken(body) => (ApiKey::CreateDelegationToken, body),
            Response::RenewDelegationToken(body) => (ApiKey::RenewDelegationToken, body),
            Response::ExpireDelegationToken(body) => (ApiKey::ExpireDelegationToken, body),
            Response::DescribeDelegationToken(body) => (ApiKey::DescribeDelegationToken, body),
            Response::DeleteGroups(body) => (ApiKey::DeleteGroups, body),
            Response::ElectLeaders(body) => (ApiKey::ElectLeaders, body),
            Response::IncrementalAlterConfigs(body) => (ApiKey::IncrementalAlterConfigs, body),
            Response::AlterPartitionReassignments(body) => {
                (ApiKey::AlterPartitionReassignments, body)
            }
            Response::ListPartitionReassignments(body) => {
                (ApiKey::ListPartitionReassignments, body)
            }
            Response::OffsetDelete(body) => (ApiKey::OffsetDelete, body),
            Response::DescribeClientQuotas(body) => (ApiKey::DescribeClientQuotas, body),
            Response::AlterClientQuotas(body) => (ApiKey::AlterClientQuotas, body),
            Response::DescribeUserScramCredentials(body) => {
                (ApiKey::DescribeUserScramCredentials, body)
            }
            Response::AlterUserScramCredentials(body) => (ApiKey::AlterUserScramCredentials, body),
            Response::DescribeQuorum(body) => (ApiKey::DescribeQuorum, body),
            Response::DescribeCluster(body) => (ApiKey::DescribeCluster, body),
            Response::DescribeProducers(body) => (ApiKey::DescribeProducers, body),
            Response::DescribeTransactions(body) => (ApiKey::DescribeTransactions, body),
            Response::ListTransactions(body) => (ApiKey::ListTransactions, body),
            Response::ConsumerGroupHeartbeat(body) => (ApiKey::ConsumerGroupHeartbeat, body),
            Response::ConsumerGroupDescribe(body) => (ApiKey::ConsumerGroupDescribe, body),
            Response::ListConfigResources(body) => (ApiKey::ListConfigResources, body),
        }
    }
}

impl Response {
    /// Tells the client to pause, if the response has a field for that.
    pub fn set_throttle_time_ms(&mut self, ms: i32) {
        match self {
            Response::Produce(body) => body.throttle_time_ms = ms,
            Response::Fetch(body) => body.throttle_time_ms = ms,
            Response::ListOffsets(body) => body.throttle_time_ms = ms,
            Response::Metadata(body) => body.throttle_time_ms = ms,
            Response::OffsetCommit(body) => body.throttle_time_ms = ms,
            Response::OffsetFetch(body) => body.throttle_time_ms = ms,
            Response::FindCoordinator(body) => body.throttle_time_ms = ms,
            Response::JoinGroup(body) => body.throttle_time_ms = ms,
            Response::Heartbeat(body) => body.throttle_time_ms = ms,
            Response::LeaveGroup(body) => body.throttle_time_ms = ms,
            Response::SyncGroup(body) => body.throttle_time_ms = ms,
            Response::DescribeGroups(body) => body.throttle_time_ms = ms,
            Response::ListGroups(body) => body.throttle_time_ms = ms,
            Response::ApiVersions(body) => body.throttle_time_ms = ms,
            Response::CreateTopics(body) => body.throttle_time_ms = ms,
            Response::DeleteTopics(body) => body.throttle_time_ms = ms,
            Response::DeleteRecords(body) => body.throttle_time_ms = ms,
            Response::InitProducerId(body) => body.throttle_time_ms = ms,
            Response::OffsetForLeaderEpoch(body) => body.throttle_time_ms = ms,
            Response::AddPartitionsToTxn(body) => body.throttle_time_ms = ms,
            Response::AddOffsetsToTxn(body) => body.throttle_time_ms = ms,
            Response::EndTxn(body) => body.throttle_time_ms = ms,
            Response::TxnOffsetCommit(body) => body.throttle_time_ms = ms,
            Response::DescribeAcls(body) => body.throttle_time_ms = ms,
            Response::CreateAcls(body) => body.throttle_time_ms = ms,
            Response::DeleteAcls(body) => body.throttle_time_ms = ms,
            Response::DescribeConfigs(body) => body.throttle_time_ms = ms,
            Response::AlterConfigs(body) => body.throttle_time_ms = ms,
            Response::AlterReplicaLogDirs(body) => body.throttle_time_ms = ms,
            Response::DescribeLogDirs(body) => body.throttle_time_ms = ms,
            Response::CreatePartitions(body) => body.throttle_time_ms = ms,
            Response::CreateDelegationToken(body) => body.throttle_time_ms = ms,
            Response::RenewDelegationToken(body) => body.throttle_time_ms = ms,
            Response::ExpireDelegationToken(body) => body.throttle_time_ms = ms,
            Response::DescribeDelegationToken(body) => body.throttle_time_ms = ms,
            Response::DeleteGroups(body) => body.throttle_time_ms = ms,
            Response::ElectLeaders(body) => body.throttle_time_ms = ms,
            Response::IncrementalAlterConfigs(body) => body.throttle_time_ms = ms,
            Response::AlterPartitionReassignments(body) => body.throttle_time_ms = ms,
            Response::ListPartitionReassignments(body) => body.throttle_time_ms = ms,
            Response::OffsetDelete(body) => body.throttle_time_ms = ms,
            Response::DescribeClientQuotas(body) => body.throttle_time_ms = ms,
            Response::AlterClientQuotas(body) => body.throttle_time_ms = ms,
            Response::DescribeUserScramCredentials(body) => body.throttle_time_ms = ms,
            Response::AlterUserScramCredentials(body) => body.throttle_time_ms = ms,
            Response::DescribeCluster(body) => body.throttle_time_ms = ms,
            Response::DescribeProducers(body) => body.throttle_time_ms = ms,
            Response::DescribeTransactions(body) => body.throttle_time_ms = ms,
            Response::ListTransactions(body) => body.throttle_time_ms = ms,
            Response::ConsumerGroupHeartbeat(body) => body.throttle_time_ms = ms,
            Response::ConsumerGroupDescribe(body) => body.throttle_time_ms = ms,
            Response::ListConfigResources(body) => body.throttle_time_ms = ms,
            _ => {}
        }
    }
}
