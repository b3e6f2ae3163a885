//! The messages about topics, groups, transactions and security.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::Hash;

use bytes::Bytes;
use headwater_client::types;
use headwater_proto::v1;

use crate::any;

fn anonymous_client() {
    implements!(v1::AnonymousClient: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::AnonymousClient = any::<v1::AnonymousClient>();
    let _ = v1::AnonymousClient {
        address: any::<String>(),
        client_id: any::<String>(),
        topics: any::<Vec<String>>(),
        last_call_time_ms: any::<i64>(),
    };
}

fn check_permission_response() {
    implements!(v1::CheckPermissionResponse: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::CheckPermissionResponse = any::<v1::CheckPermissionResponse>();
    let _ = v1::CheckPermissionResponse {
        allowed: any::<bool>(),
        explanation: any::<String>(),
    };
}

fn create_console_link_response() {
    implements!(v1::CreateConsoleLinkResponse: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::CreateConsoleLinkResponse = any::<v1::CreateConsoleLinkResponse>();
    let _ = v1::CreateConsoleLinkResponse {
        address: any::<String>(),
        path: any::<String>(),
        tls: any::<bool>(),
    };
}

fn deleted_records() {
    implements!(v1::DeletedRecords: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::DeletedRecords = any::<v1::DeletedRecords>();
    let _ = v1::DeletedRecords {
        partition: any::<i32>(),
        log_start_offset: any::<i64>(),
        error: any::<Option<v1::Error>>(),
    };
}

fn error() {
    implements!(v1::Error: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::EntryError = any::<v1::Error>();
    let _ = v1::Error {
        code: any::<i32>(),
        reason: any::<String>(),
        message: any::<String>(),
        metadata: any::<HashMap<String, String>>(),
        retriable: any::<bool>(),
    };
}

fn get_group_response() {
    implements!(v1::GetGroupResponse: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GetGroupResponse = any::<v1::GetGroupResponse>();
    let _ = v1::GetGroupResponse {
        group: any::<Option<v1::Group>>(),
        members: any::<Vec<v1::GroupMember>>(),
        partitions: any::<Vec<v1::GroupPartition>>(),
    };
}

fn get_identity_response() {
    implements!(v1::GetIdentityResponse: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::GetIdentityResponse = any::<v1::GetIdentityResponse>();
    let _ = v1::GetIdentityResponse {
        principal: any::<String>(),
        groups: any::<Vec<String>>(),
        expire_time_ms: any::<Option<i64>>(),
        login_required: any::<bool>(),
    };
}

fn get_security_response() {
    implements!(v1::GetSecurityResponse: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GetSecurityResponse = any::<v1::GetSecurityResponse>();
    let _ = v1::GetSecurityResponse {
        login_required: any::<bool>(),
        issuers: any::<Vec<v1::Issuer>>(),
        anonymous_clients: any::<Vec<v1::AnonymousClient>>(),
        unanswered: any::<Vec<v1::UnansweredBroker>>(),
        owners: any::<Vec<String>>(),
    };
}

fn group() {
    implements!(v1::Group: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Group = any::<v1::Group>();
    let _ = v1::Group {
        namespace: any::<String>(),
        name: any::<String>(),
        kind: any::<i32>(),
        state: any::<i32>(),
        epoch: any::<i64>(),
        members: any::<i32>(),
        assignor: any::<i32>(),
        empty_since_ms: any::<Option<i64>>(),
        protocol: any::<String>(),
    };
}

fn group_member() {
    implements!(v1::GroupMember: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GroupMember = any::<v1::GroupMember>();
    let _ = v1::GroupMember {
        member_id: any::<String>(),
        instance_id: any::<String>(),
        client_id: any::<String>(),
        client_address: any::<String>(),
        topics: any::<Vec<String>>(),
        pattern: any::<String>(),
        session_timeout_ms: any::<i32>(),
        rebalance_timeout_ms: any::<i32>(),
        epoch: any::<i64>(),
        assigned: any::<Vec<v1::TopicPartitions>>(),
        revoking: any::<Vec<v1::TopicPartitions>>(),
    };
}

fn group_offset() {
    implements!(v1::GroupOffset: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::GroupOffset = any::<v1::GroupOffset>();
    let _ = v1::GroupOffset {
        topic: any::<String>(),
        partition: any::<i32>(),
        offset: any::<i64>(),
        leader_epoch: any::<Option<i32>>(),
        metadata: any::<String>(),
    };
}

fn group_partition() {
    implements!(v1::GroupPartition: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GroupPartition = any::<v1::GroupPartition>();
    let _ = v1::GroupPartition {
        topic: any::<String>(),
        partition: any::<i32>(),
        member_id: any::<String>(),
        committed: any::<Option<v1::GroupOffset>>(),
        log_start_offset: any::<i64>(),
        high_watermark: any::<i64>(),
        lag: any::<Option<i64>>(),
        lag_ms: any::<Option<i64>>(),
        error: any::<Option<v1::Error>>(),
    };
}

fn issuer() {
    implements!(v1::Issuer: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Issuer = any::<v1::Issuer>();
    let _ = v1::Issuer {
        name: any::<String>(),
        kind: any::<i32>(),
        url: any::<String>(),
        audience: any::<String>(),
        groups_claim: any::<String>(),
        ca: any::<String>(),
        key_set: any::<String>(),
        key_ids: any::<Vec<String>>(),
        keys_time_ms: any::<i64>(),
    };
}

fn list_partitions_response() {
    implements!(v1::ListPartitionsResponse: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::ListPartitionsResponse = any::<v1::ListPartitionsResponse>();
    let _ = v1::ListPartitionsResponse {
        partitions: any::<Vec<v1::Partition>>(),
        unanswered: any::<Vec<v1::UnansweredBroker>>(),
    };
}

fn partition() {
    implements!(v1::Partition: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Partition = any::<v1::Partition>();
    let _ = v1::Partition {
        topic: any::<String>(),
        partition: any::<i32>(),
        leader: any::<i32>(),
        leader_epoch: any::<i32>(),
        replicas: any::<Vec<i32>>(),
        in_sync_replicas: any::<Vec<i32>>(),
        log_start_offset: any::<i64>(),
        high_watermark: any::<i64>(),
        log_end_offset: any::<i64>(),
        synced_end_offset: any::<i64>(),
        size_bytes: any::<i64>(),
        segments: any::<i32>(),
        unreported: any::<bool>(),
        compaction: any::<Option<v1::PartitionCompaction>>(),
    };
}

fn partition_compaction() {
    implements!(v1::PartitionCompaction: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::PartitionCompaction = any::<v1::PartitionCompaction>();
    let _ = v1::PartitionCompaction {
        compacted_end_offset: any::<i64>(),
        erase_end_offset: any::<i64>(),
        dirty_bytes: any::<i64>(),
        last_pass_time_ms: any::<Option<i64>>(),
        in_tier: any::<bool>(),
        awaits_feature_level: any::<bool>(),
    };
}

fn partition_offset() {
    implements!(v1::PartitionOffset: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::PartitionOffset = any::<v1::PartitionOffset>();
    let _ = v1::PartitionOffset {
        partition: any::<i32>(),
        offset: any::<i64>(),
        timestamp_ms: any::<Option<i64>>(),
        leader_epoch: any::<i32>(),
        error: any::<Option<v1::Error>>(),
        log_start_offset: any::<i64>(),
        high_watermark: any::<i64>(),
    };
}

fn principal() {
    implements!(v1::Principal: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::Principal = any::<v1::Principal>();
    let _ = v1::Principal {
        name: any::<String>(),
        verifiers: any::<Vec<v1::ScramVerifier>>(),
        password_owner: any::<String>(),
        rules: any::<Vec<v1::Rule>>(),
        quotas: any::<Vec<v1::Quota>>(),
    };
}

fn producer() {
    implements!(v1::Producer: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _ = v1::Producer {
        id: any::<i64>(),
        epoch: any::<i32>(),
    };
}

fn quota() {
    implements!(v1::Quota: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Quota = any::<v1::Quota>();
    let _ = v1::Quota {
        kind: any::<i32>(),
        limit: any::<Option<i64>>(),
    };
}

fn reset_offset() {
    implements!(v1::ResetOffset: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::ResetOffset = any::<v1::ResetOffset>();
    let _ = v1::ResetOffset {
        topic: any::<String>(),
        partition: any::<i32>(),
        from_offset: any::<Option<i64>>(),
        to_offset: any::<i64>(),
        error: any::<Option<v1::Error>>(),
    };
}

fn rule() {
    implements!(v1::Rule: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Rule = any::<v1::Rule>();
    let _ = v1::Rule {
        kind: any::<i32>(),
        namespace: any::<String>(),
        name: any::<String>(),
        prefix: any::<bool>(),
        action: any::<i32>(),
        role: any::<i32>(),
        deny: any::<bool>(),
        owner: any::<String>(),
    };
}

fn scram_verifier() {
    implements!(v1::ScramVerifier: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::ScramVerifier = any::<v1::ScramVerifier>();
    let _ = v1::ScramVerifier {
        mechanism: any::<i32>(),
        iterations: any::<i32>(),
        salt: any::<Bytes>(),
        stored_key: any::<Bytes>(),
        server_key: any::<Bytes>(),
    };
}

fn security_change() {
    implements!(v1::SecurityChange: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::SecurityChange = any::<v1::SecurityChange>();
    let _ = v1::SecurityChange {
        principal: any::<String>(),
        change: any::<Option<v1::security_change::Change>>(),
    };
}

fn set_password() {
    implements!(v1::SetPassword: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::SetPassword = any::<v1::SetPassword>();
    let _ = v1::SetPassword {
        verifiers: any::<Vec<v1::ScramVerifier>>(),
        keep_previous_ms: any::<i64>(),
    };
}

fn topic() {
    implements!(v1::Topic: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Topic = any::<v1::Topic>();
    let _ = v1::Topic {
        name: any::<String>(),
        topic_id: any::<String>(),
        partitions: any::<i32>(),
        replication_factor: any::<i32>(),
        config: any::<Option<v1::TopicConfig>>(),
        effective_config: any::<Option<v1::TopicConfig>>(),
        revision: any::<i64>(),
        create_time_ms: any::<i64>(),
    };
}

fn topic_config() {
    implements!(v1::TopicConfig: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::TopicConfig = any::<v1::TopicConfig>();
    let _ = v1::TopicConfig {
        retention_ms: any::<Option<i64>>(),
        retention_bytes: any::<Option<i64>>(),
        segment_bytes: any::<Option<i64>>(),
        segment_ms: any::<Option<i64>>(),
        durability: any::<Option<i32>>(),
        compression: any::<Option<i32>>(),
        message_bytes_max: any::<Option<i32>>(),
        timestamp_ahead_ms_max: any::<Option<i64>>(),
        min_in_sync_replicas: any::<Option<i32>>(),
        tiering: any::<Option<bool>>(),
        local_retention_ms: any::<Option<i64>>(),
        local_retention_bytes: any::<Option<i64>>(),
        cleanup_policy: any::<Option<i32>>(),
        delete_retention_ms: any::<Option<i64>>(),
        min_compaction_lag_ms: any::<Option<i64>>(),
        max_compaction_lag_ms: any::<Option<i64>>(),
        min_dirty_percent: any::<Option<i32>>(),
        timestamp_type: any::<Option<i32>>(),
    };
}

fn topic_partitions() {
    implements!(v1::TopicPartitions: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::TopicPartitions = any::<v1::TopicPartitions>();
    let _ = v1::TopicPartitions {
        topic: any::<String>(),
        partitions: any::<Vec<i32>>(),
    };
}

fn transaction() {
    implements!(v1::Transaction: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::TransactionDescription = any::<v1::Transaction>();
    let _ = v1::Transaction {
        transactional_id: any::<String>(),
        producer: any::<Option<v1::Producer>>(),
        state: any::<i32>(),
        timeout_ms: any::<i32>(),
        since_ms: any::<i64>(),
        partitions: any::<Vec<v1::TopicPartitions>>(),
        has_offsets: any::<bool>(),
    };
}

fn unanswered_broker() {
    implements!(v1::UnansweredBroker: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::UnansweredBroker = any::<v1::UnansweredBroker>();
    let _ = v1::UnansweredBroker {
        broker_id: any::<i32>(),
        error: any::<String>(),
    };
}
