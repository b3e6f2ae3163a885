//! The module `types`, and the messages in its fields.
//!
//! These are protobuf messages, so they may gain fields. A literal that ends in `..Default::default()` marks one that has:
//! a program's literals and patterns of it need `..` too.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::Hash;

use headwater_client::types::{
    Broker, BrokerDuty, BrokerState, CompressionSetting, DeletedRecords, Durability, EntryError,
    Finding, GetClusterResponse, GetGroupResponse, GetHealthResponse, GetQuorumResponse,
    GetTierStatusResponse, Group, GroupAssignor, GroupKind, GroupMember, GroupOffset,
    GroupPartition, GroupState, Metadata, Partition, PartitionMetadata, PartitionMove,
    PartitionOffset, PartitionTierStatus, Plan, ReplaceBrokerResponse, ResetOffset, Severity,
    TierEvent, TierInfo, TierProblem, TierProblemKind, Topic, TopicConfig, TopicMetadata,
    TopicPartitions, VerifyTierProgress, VerifyTierSummary,
};
use headwater_proto::v1::CleanupPolicy;

use crate::any;

fn group_assignor() {
    implements!(GroupAssignor: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(GroupAssignor::Unspecified as i32 == 0);
    const _: () = assert!(GroupAssignor::Sticky as i32 == 1);
    const _: () = assert!(GroupAssignor::Range as i32 == 2);
    const _: () = assert!(GroupAssignor::RoundRobin as i32 == 3);
    let (GroupAssignor::Unspecified
    | GroupAssignor::Sticky
    | GroupAssignor::Range
    | GroupAssignor::RoundRobin) = any::<GroupAssignor>();
    let _: &'static str = any::<GroupAssignor>().as_str_name();
    let _: Option<GroupAssignor> = GroupAssignor::from_str_name(any::<&str>());
    let _: bool = GroupAssignor::is_valid(any::<i32>());
}

fn compression_setting() {
    implements!(CompressionSetting: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(CompressionSetting::Unspecified as i32 == 0);
    const _: () = assert!(CompressionSetting::None as i32 == 1);
    const _: () = assert!(CompressionSetting::Gzip as i32 == 2);
    const _: () = assert!(CompressionSetting::Snappy as i32 == 3);
    const _: () = assert!(CompressionSetting::Lz4 as i32 == 4);
    const _: () = assert!(CompressionSetting::Zstd as i32 == 5);
    let (CompressionSetting::Unspecified
    | CompressionSetting::None
    | CompressionSetting::Gzip
    | CompressionSetting::Snappy
    | CompressionSetting::Lz4
    | CompressionSetting::Zstd) = any::<CompressionSetting>();
    let _: &'static str = any::<CompressionSetting>().as_str_name();
    let _: Option<CompressionSetting> = CompressionSetting::from_str_name(any::<&str>());
    let _: bool = CompressionSetting::is_valid(any::<i32>());
}

fn tier_event() {
    implements!(TierEvent: Clone, PartialEq, Eq, Hash, Debug, Send, Sync, Unpin);
    let _ = TierEvent::Progress(any::<VerifyTierProgress>());
    let _ = TierEvent::Problem(any::<TierProblem>());
    let _ = TierEvent::Summary(any::<VerifyTierSummary>());
    let (TierEvent::Progress(_) | TierEvent::Problem(_) | TierEvent::Summary(_)) =
        any::<TierEvent>();
}

fn broker() {
    implements!(Broker: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = Broker {
        broker_id: any::<i32>(),
        address: any::<String>(),
        broker_epoch: any::<i64>(),
        storage_id: any::<String>(),
        version: any::<String>(),
        leaders: any::<i32>(),
        disk_total_bytes: any::<Option<i64>>(),
        disk_free_bytes: any::<Option<i64>>(),
        state: any::<i32>(),
        duty: any::<i32>(),
        replicas: any::<i32>(),
        rack: any::<String>(),
    };
    let _: i64 = any::<&Broker>().disk_total_bytes();
    let _: i64 = any::<&Broker>().disk_free_bytes();
    let _: BrokerState = any::<&Broker>().state();
    any::<&mut Broker>().set_state(any::<BrokerState>());
    let _: BrokerDuty = any::<&Broker>().duty();
    any::<&mut Broker>().set_duty(any::<BrokerDuty>());
}

fn broker_duty() {
    implements!(BrokerDuty: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(BrokerDuty::Unspecified as i32 == 0);
    const _: () = assert!(BrokerDuty::Full as i32 == 1);
    const _: () = assert!(BrokerDuty::Drained as i32 == 2);
    const _: () = assert!(BrokerDuty::Leaving as i32 == 3);
    let (BrokerDuty::Unspecified | BrokerDuty::Full | BrokerDuty::Drained | BrokerDuty::Leaving) =
        any::<BrokerDuty>();
    let _: &'static str = any::<BrokerDuty>().as_str_name();
    let _: Option<BrokerDuty> = BrokerDuty::from_str_name(any::<&str>());
    let _: bool = BrokerDuty::is_valid(any::<i32>());
}

fn broker_state() {
    implements!(BrokerState: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(BrokerState::Unspecified as i32 == 0);
    const _: () = assert!(BrokerState::Live as i32 == 1);
    const _: () = assert!(BrokerState::Fenced as i32 == 2);
    let (BrokerState::Unspecified | BrokerState::Live | BrokerState::Fenced) = any::<BrokerState>();
    let _: &'static str = any::<BrokerState>().as_str_name();
    let _: Option<BrokerState> = BrokerState::from_str_name(any::<&str>());
    let _: bool = BrokerState::is_valid(any::<i32>());
}

fn deleted_records() {
    implements!(DeletedRecords: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = DeletedRecords {
        partition: any::<i32>(),
        log_start_offset: any::<i64>(),
        error: any::<Option<EntryError>>(),
    };
}

fn durability() {
    implements!(Durability: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(Durability::Unspecified as i32 == 0);
    const _: () = assert!(Durability::Fsync as i32 == 1);
    const _: () = assert!(Durability::Replicated as i32 == 2);
    let (Durability::Unspecified | Durability::Fsync | Durability::Replicated) =
        any::<Durability>();
    let _: &'static str = any::<Durability>().as_str_name();
    let _: Option<Durability> = Durability::from_str_name(any::<&str>());
    let _: bool = Durability::is_valid(any::<i32>());
}

fn entry_error() {
    implements!(EntryError: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = EntryError {
        code: any::<i32>(),
        reason: any::<String>(),
        message: any::<String>(),
        metadata: any::<HashMap<String, String>>(),
        retriable: any::<bool>(),
    };
}

fn finding() {
    implements!(Finding: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = Finding {
        severity: any::<i32>(),
        reason: any::<String>(),
        subject: any::<String>(),
        message: any::<String>(),
        remedy: any::<String>(),
        ..Default::default()
    };
    let _: Severity = any::<&Finding>().severity();
    any::<&mut Finding>().set_severity(any::<Severity>());
}

fn get_cluster_response() {
    implements!(GetClusterResponse: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GetClusterResponse {
        cluster_id: any::<String>(),
        broker_id: any::<i32>(),
        version: any::<String>(),
        metadata_revision: any::<i64>(),
        feature_level: any::<i32>(),
        default_namespace: any::<String>(),
        batch_bytes_max: any::<i64>(),
        topics: any::<i32>(),
        partitions: any::<i32>(),
        brokers: any::<i32>(),
        partitions_moving: any::<i32>(),
        ..Default::default()
    };
}

fn get_health_response() {
    implements!(GetHealthResponse: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GetHealthResponse {
        healthy: any::<bool>(),
        findings: any::<Vec<Finding>>(),
        ..Default::default()
    };
}

fn get_quorum_response() {
    implements!(GetQuorumResponse: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GetQuorumResponse {
        leader: any::<i32>(),
        term: any::<i64>(),
        voters: any::<Vec<i32>>(),
        former_voters: any::<Vec<i32>>(),
        ..Default::default()
    };
}

fn get_tier_status_response() {
    implements!(GetTierStatusResponse: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GetTierStatusResponse {
        tier: any::<Option<TierInfo>>(),
        partitions: any::<Vec<PartitionTierStatus>>(),
        ..Default::default()
    };
}

fn metadata() {
    implements!(Metadata: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = Metadata {
        cluster_id: any::<String>(),
        revision: any::<i64>(),
        brokers: any::<Vec<Broker>>(),
        topics: any::<Vec<TopicMetadata>>(),
        missing_topics: any::<Vec<String>>(),
    };
}

fn partition() {
    implements!(Partition: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = Partition {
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
        ..Default::default()
    };
}

fn partition_metadata() {
    implements!(PartitionMetadata: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = PartitionMetadata {
        partition: any::<i32>(),
        leader: any::<i32>(),
        leader_epoch: any::<i32>(),
        replicas: any::<Vec<i32>>(),
        in_sync_replicas: any::<Vec<i32>>(),
        moving_to: any::<Vec<i32>>(),
    };
}

fn partition_move() {
    implements!(PartitionMove: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = PartitionMove {
        topic: any::<String>(),
        partition: any::<i32>(),
        replicas_before: any::<Vec<i32>>(),
        replicas_after: any::<Vec<i32>>(),
        leader_before: any::<i32>(),
        leader_after: any::<i32>(),
    };
}

fn partition_offset() {
    implements!(PartitionOffset: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = PartitionOffset {
        partition: any::<i32>(),
        offset: any::<i64>(),
        timestamp_ms: any::<Option<i64>>(),
        leader_epoch: any::<i32>(),
        error: any::<Option<EntryError>>(),
        log_start_offset: any::<i64>(),
        high_watermark: any::<i64>(),
    };
    let _: i64 = any::<&PartitionOffset>().timestamp_ms();
}

fn partition_tier_status() {
    implements!(PartitionTierStatus: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = PartitionTierStatus {
        topic: any::<String>(),
        partition: any::<i32>(),
        tiering: any::<bool>(),
        log_start_offset: any::<i64>(),
        local_start_offset: any::<i64>(),
        tier_start_offset: any::<Option<i64>>(),
        tier_end_offset: any::<Option<i64>>(),
        high_watermark: any::<i64>(),
        local_bytes: any::<i64>(),
        tiered_bytes: any::<i64>(),
        tiered_segments: any::<i64>(),
        uploading_segments: any::<i32>(),
        backlog_segments: any::<i32>(),
        backlog_bytes: any::<i64>(),
        backlog_age_ms: any::<Option<i64>>(),
        last_error: any::<String>(),
        ..Default::default()
    };
    let _: i64 = any::<&PartitionTierStatus>().tier_start_offset();
    let _: i64 = any::<&PartitionTierStatus>().tier_end_offset();
    let _: i64 = any::<&PartitionTierStatus>().backlog_age_ms();
}

fn plan() {
    implements!(Plan: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = Plan {
        moves: any::<Vec<PartitionMove>>(),
    };
}

fn replace_broker_response() {
    implements!(ReplaceBrokerResponse: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = ReplaceBrokerResponse {
        plan: any::<Option<Plan>>(),
        replacement_id: any::<i32>(),
    };
}

fn severity() {
    implements!(Severity: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(Severity::Unspecified as i32 == 0);
    const _: () = assert!(Severity::Info as i32 == 1);
    const _: () = assert!(Severity::Warning as i32 == 2);
    const _: () = assert!(Severity::Critical as i32 == 3);
    let (Severity::Unspecified | Severity::Info | Severity::Warning | Severity::Critical) =
        any::<Severity>();
    let _: &'static str = any::<Severity>().as_str_name();
    let _: Option<Severity> = Severity::from_str_name(any::<&str>());
    let _: bool = Severity::is_valid(any::<i32>());
}

fn tier_info() {
    implements!(TierInfo: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = TierInfo {
        url: any::<String>(),
        reachable: any::<bool>(),
        last_error: any::<String>(),
        last_error_time_ms: any::<Option<i64>>(),
        last_success_time_ms: any::<Option<i64>>(),
        upload_backlog_bytes: any::<i64>(),
        tiered_bytes: any::<i64>(),
        garbage_objects: any::<i64>(),
        ..Default::default()
    };
    let _: i64 = any::<&TierInfo>().last_error_time_ms();
    let _: i64 = any::<&TierInfo>().last_success_time_ms();
}

fn tier_problem() {
    implements!(TierProblem: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = TierProblem {
        topic: any::<String>(),
        partition: any::<i32>(),
        object_key: any::<String>(),
        base_offset: any::<i64>(),
        end_offset: any::<i64>(),
        kind: any::<i32>(),
        detail: any::<String>(),
        held_locally: any::<bool>(),
    };
    let _: TierProblemKind = any::<&TierProblem>().kind();
    any::<&mut TierProblem>().set_kind(any::<TierProblemKind>());
}

fn tier_problem_kind() {
    implements!(TierProblemKind: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(TierProblemKind::Unspecified as i32 == 0);
    const _: () = assert!(TierProblemKind::Missing as i32 == 1);
    const _: () = assert!(TierProblemKind::Length as i32 == 2);
    const _: () = assert!(TierProblemKind::Checksum as i32 == 3);
    const _: () = assert!(TierProblemKind::Unreadable as i32 == 4);
    let (TierProblemKind::Unspecified
    | TierProblemKind::Missing
    | TierProblemKind::Length
    | TierProblemKind::Checksum
    | TierProblemKind::Unreadable) = any::<TierProblemKind>();
    let _: &'static str = any::<TierProblemKind>().as_str_name();
    let _: Option<TierProblemKind> = TierProblemKind::from_str_name(any::<&str>());
    let _: bool = TierProblemKind::is_valid(any::<i32>());
}

fn topic() {
    implements!(Topic: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = Topic {
        name: any::<String>(),
        topic_id: any::<String>(),
        partitions: any::<i32>(),
        replication_factor: any::<i32>(),
        config: any::<Option<TopicConfig>>(),
        effective_config: any::<Option<TopicConfig>>(),
        revision: any::<i64>(),
        create_time_ms: any::<i64>(),
    };
}

fn topic_config() {
    implements!(TopicConfig: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = TopicConfig {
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
        ..Default::default()
    };
    let _: i64 = any::<&TopicConfig>().retention_ms();
    let _: i64 = any::<&TopicConfig>().retention_bytes();
    let _: i64 = any::<&TopicConfig>().segment_bytes();
    let _: i64 = any::<&TopicConfig>().segment_ms();
    let _: Durability = any::<&TopicConfig>().durability();
    any::<&mut TopicConfig>().set_durability(any::<Durability>());
    let _: CompressionSetting = any::<&TopicConfig>().compression();
    any::<&mut TopicConfig>().set_compression(any::<CompressionSetting>());
    let _: i32 = any::<&TopicConfig>().message_bytes_max();
    let _: i64 = any::<&TopicConfig>().timestamp_ahead_ms_max();
    let _: i32 = any::<&TopicConfig>().min_in_sync_replicas();
    let _: bool = any::<&TopicConfig>().tiering();
    let _: i64 = any::<&TopicConfig>().local_retention_ms();
    let _: i64 = any::<&TopicConfig>().local_retention_bytes();
    let _: CleanupPolicy = any::<&TopicConfig>().cleanup_policy();
    any::<&mut TopicConfig>().set_cleanup_policy(any::<CleanupPolicy>());
    // `Setting` belongs to `headwater-settings`, so its type is inferred.
    let _: Option<i64> = any::<&TopicConfig>().get(any());
    let _: Result<(), String> = any::<&mut TopicConfig>().set(any(), any::<i64>());
}

fn topic_metadata() {
    implements!(TopicMetadata: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = TopicMetadata {
        name: any::<String>(),
        topic_id: any::<String>(),
        partitions: any::<Vec<PartitionMetadata>>(),
        message_bytes_max: any::<i64>(),
        revision: any::<i64>(),
    };
}

fn verify_tier_progress() {
    implements!(VerifyTierProgress: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = VerifyTierProgress {
        objects: any::<i64>(),
        objects_total: any::<Option<i64>>(),
        bytes: any::<i64>(),
        bytes_total: any::<Option<i64>>(),
    };
    let _: i64 = any::<&VerifyTierProgress>().objects_total();
    let _: i64 = any::<&VerifyTierProgress>().bytes_total();
}

fn verify_tier_summary() {
    implements!(VerifyTierSummary: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = VerifyTierSummary {
        partitions: any::<i64>(),
        objects: any::<i64>(),
        bytes: any::<i64>(),
        problems: any::<i64>(),
        checksums: any::<bool>(),
        ..Default::default()
    };
}

fn get_group_response() {
    implements!(GetGroupResponse: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GetGroupResponse {
        group: any::<Option<Group>>(),
        members: any::<Vec<GroupMember>>(),
        partitions: any::<Vec<GroupPartition>>(),
    };
}

fn group() {
    implements!(Group: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = Group {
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
    let _: GroupKind = any::<&Group>().kind();
    any::<&mut Group>().set_kind(any::<GroupKind>());
    let _: GroupState = any::<&Group>().state();
    any::<&mut Group>().set_state(any::<GroupState>());
    let _: GroupAssignor = any::<&Group>().assignor();
    any::<&mut Group>().set_assignor(any::<GroupAssignor>());
    let _: i64 = any::<&Group>().empty_since_ms();
}

fn group_kind() {
    implements!(GroupKind: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(GroupKind::Unspecified as i32 == 0);
    const _: () = assert!(GroupKind::Consumer as i32 == 1);
    const _: () = assert!(GroupKind::Classic as i32 == 2);
    let (GroupKind::Unspecified | GroupKind::Consumer | GroupKind::Classic) = any::<GroupKind>();
    let _: &'static str = any::<GroupKind>().as_str_name();
    let _: Option<GroupKind> = GroupKind::from_str_name(any::<&str>());
    let _: bool = GroupKind::is_valid(any::<i32>());
}

fn group_member() {
    implements!(GroupMember: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GroupMember {
        member_id: any::<String>(),
        instance_id: any::<String>(),
        client_id: any::<String>(),
        client_address: any::<String>(),
        topics: any::<Vec<String>>(),
        pattern: any::<String>(),
        session_timeout_ms: any::<i32>(),
        rebalance_timeout_ms: any::<i32>(),
        epoch: any::<i64>(),
        assigned: any::<Vec<TopicPartitions>>(),
        revoking: any::<Vec<TopicPartitions>>(),
    };
}

fn group_offset() {
    implements!(GroupOffset: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GroupOffset {
        topic: any::<String>(),
        partition: any::<i32>(),
        offset: any::<i64>(),
        leader_epoch: any::<Option<i32>>(),
        metadata: any::<String>(),
    };
    let _: i32 = any::<&GroupOffset>().leader_epoch();
}

fn group_partition() {
    implements!(GroupPartition: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = GroupPartition {
        topic: any::<String>(),
        partition: any::<i32>(),
        member_id: any::<String>(),
        committed: any::<Option<GroupOffset>>(),
        log_start_offset: any::<i64>(),
        high_watermark: any::<i64>(),
        lag: any::<Option<i64>>(),
        lag_ms: any::<Option<i64>>(),
        error: any::<Option<EntryError>>(),
    };
    let _: i64 = any::<&GroupPartition>().lag();
    let _: i64 = any::<&GroupPartition>().lag_ms();
}

fn group_state() {
    implements!(GroupState: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(GroupState::Unspecified as i32 == 0);
    const _: () = assert!(GroupState::Empty as i32 == 1);
    const _: () = assert!(GroupState::Reconciling as i32 == 2);
    const _: () = assert!(GroupState::Stable as i32 == 3);
    let (GroupState::Unspecified
    | GroupState::Empty
    | GroupState::Reconciling
    | GroupState::Stable) = any::<GroupState>();
    let _: &'static str = any::<GroupState>().as_str_name();
    let _: Option<GroupState> = GroupState::from_str_name(any::<&str>());
    let _: bool = GroupState::is_valid(any::<i32>());
}

fn reset_offset() {
    implements!(ResetOffset: Clone, PartialEq, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = ResetOffset {
        topic: any::<String>(),
        partition: any::<i32>(),
        from_offset: any::<Option<i64>>(),
        to_offset: any::<i64>(),
        error: any::<Option<EntryError>>(),
    };
    let _: i64 = any::<&ResetOffset>().from_offset();
}

fn topic_partitions() {
    implements!(TopicPartitions: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send, Sync, Unpin);
    let _ = TopicPartitions {
        topic: any::<String>(),
        partitions: any::<Vec<i32>>(),
    };
}

fn cleanup_policy() {
    implements!(CleanupPolicy: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send, Sync, Unpin);
    const _: () = assert!(CleanupPolicy::Unspecified as i32 == 0);
    const _: () = assert!(CleanupPolicy::Delete as i32 == 1);
    const _: () = assert!(CleanupPolicy::Compact as i32 == 2);
    const _: () = assert!(CleanupPolicy::CompactAndDelete as i32 == 3);
    let (CleanupPolicy::Unspecified
    | CleanupPolicy::Delete
    | CleanupPolicy::Compact
    | CleanupPolicy::CompactAndDelete) = any::<CleanupPolicy>();
    let _: &'static str = any::<CleanupPolicy>().as_str_name();
    let _: Option<CleanupPolicy> = CleanupPolicy::from_str_name(any::<&str>());
    let _: bool = CleanupPolicy::is_valid(any::<i32>());
}
