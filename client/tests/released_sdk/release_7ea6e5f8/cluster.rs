//! The messages about the cluster and the tier.

use std::fmt::Debug;
use std::hash::Hash;

use headwater_client::types;
use headwater_proto::v1;

use crate::any;

fn broker() {
    implements!(v1::Broker: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Broker = any::<v1::Broker>();
    let _ = v1::Broker {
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
}

fn broker_activity() {
    implements!(v1::BrokerActivity: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::BrokerActivity = any::<v1::BrokerActivity>();
    let _ = v1::BrokerActivity {
        broker_id: any::<i32>(),
        disk_total_bytes: any::<i64>(),
        disk_free_bytes: any::<i64>(),
        connections: any::<i64>(),
        samples: any::<Vec<v1::TrafficSample>>(),
    };
}

fn finding() {
    implements!(v1::Finding: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::Finding = any::<v1::Finding>();
    let _ = v1::Finding {
        severity: any::<i32>(),
        reason: any::<String>(),
        subject: any::<String>(),
        message: any::<String>(),
        remedy: any::<String>(),
        brokers: any::<Vec<i32>>(),
    };
}

fn get_cluster_response() {
    implements!(v1::GetClusterResponse: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::GetClusterResponse = any::<v1::GetClusterResponse>();
    let _ = v1::GetClusterResponse {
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
        in_quorum: any::<Option<bool>>(),
    };
}

fn get_health_response() {
    implements!(v1::GetHealthResponse: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GetHealthResponse = any::<v1::GetHealthResponse>();
    let _ = v1::GetHealthResponse {
        healthy: any::<bool>(),
        findings: any::<Vec<v1::Finding>>(),
        unanswered: any::<Vec<v1::UnansweredBroker>>(),
    };
}

fn get_overview_response() {
    implements!(v1::GetOverviewResponse: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GetOverviewResponse = any::<v1::GetOverviewResponse>();
    let _ = v1::GetOverviewResponse {
        summary: any::<String>(),
        severity: any::<i32>(),
        health: any::<Option<v1::GetHealthResponse>>(),
        brokers: any::<Vec<v1::BrokerActivity>>(),
        sample_interval_ms: any::<i32>(),
    };
}

fn get_quorum_response() {
    implements!(v1::GetQuorumResponse: Eq, Hash, Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GetQuorumResponse = any::<v1::GetQuorumResponse>();
    let _ = v1::GetQuorumResponse {
        leader: any::<i32>(),
        term: any::<i64>(),
        voters: any::<Vec<i32>>(),
        former_voters: any::<Vec<i32>>(),
        view_of: any::<Option<i32>>(),
        in_quorum: any::<Option<bool>>(),
        progress: any::<Vec<v1::VoterProgress>>(),
        unanswered: any::<Vec<v1::UnansweredBroker>>(),
    };
}

fn get_tier_status_response() {
    implements!(v1::GetTierStatusResponse: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::GetTierStatusResponse = any::<v1::GetTierStatusResponse>();
    let _ = v1::GetTierStatusResponse {
        tier: any::<Option<v1::TierInfo>>(),
        partitions: any::<Vec<v1::PartitionTierStatus>>(),
        unanswered: any::<Vec<v1::UnansweredBroker>>(),
    };
}

fn metadata() {
    implements!(v1::Metadata: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::Metadata = any::<v1::Metadata>();
    let _ = v1::Metadata {
        cluster_id: any::<String>(),
        revision: any::<i64>(),
        brokers: any::<Vec<v1::Broker>>(),
        topics: any::<Vec<v1::TopicMetadata>>(),
        missing_topics: any::<Vec<String>>(),
    };
}

fn outdated_broker() {
    implements!(v1::OutdatedBroker: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::OutdatedBroker = any::<v1::OutdatedBroker>();
    let _ = v1::OutdatedBroker {
        broker_id: any::<i32>(),
        node_name: any::<String>(),
        version: any::<String>(),
        feature_level_max: any::<i32>(),
    };
}

fn partition_metadata() {
    implements!(v1::PartitionMetadata: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::PartitionMetadata = any::<v1::PartitionMetadata>();
    let _ = v1::PartitionMetadata {
        partition: any::<i32>(),
        leader: any::<i32>(),
        leader_epoch: any::<i32>(),
        replicas: any::<Vec<i32>>(),
        in_sync_replicas: any::<Vec<i32>>(),
        moving_to: any::<Vec<i32>>(),
    };
}

fn partition_move() {
    implements!(v1::PartitionMove: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::PartitionMove = any::<v1::PartitionMove>();
    let _ = v1::PartitionMove {
        topic: any::<String>(),
        partition: any::<i32>(),
        replicas_before: any::<Vec<i32>>(),
        replicas_after: any::<Vec<i32>>(),
        leader_before: any::<i32>(),
        leader_after: any::<i32>(),
    };
}

fn partition_tier_status() {
    implements!(v1::PartitionTierStatus: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::PartitionTierStatus = any::<v1::PartitionTierStatus>();
    let _ = v1::PartitionTierStatus {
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
        unreported: any::<bool>(),
        tiered_size_unknown: any::<bool>(),
    };
}

fn plan() {
    implements!(v1::Plan: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::Plan = any::<v1::Plan>();
    let _ = v1::Plan {
        moves: any::<Vec<v1::PartitionMove>>(),
    };
}

fn replace_broker_response() {
    implements!(v1::ReplaceBrokerResponse: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::ReplaceBrokerResponse = any::<v1::ReplaceBrokerResponse>();
    let _ = v1::ReplaceBrokerResponse {
        plan: any::<Option<v1::Plan>>(),
        replacement_id: any::<i32>(),
    };
}

fn tier_info() {
    implements!(v1::TierInfo: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::TierInfo = any::<v1::TierInfo>();
    let _ = v1::TierInfo {
        url: any::<String>(),
        reachable: any::<bool>(),
        last_error: any::<String>(),
        last_error_time_ms: any::<Option<i64>>(),
        last_success_time_ms: any::<Option<i64>>(),
        upload_backlog_bytes: any::<i64>(),
        tiered_bytes: any::<i64>(),
        garbage_objects: any::<i64>(),
        uploads_stopped: any::<String>(),
    };
}

fn tier_problem() {
    implements!(v1::TierProblem: Clone, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::TierProblem = any::<v1::TierProblem>();
    let _ = v1::TierProblem {
        topic: any::<String>(),
        partition: any::<i32>(),
        object_key: any::<String>(),
        base_offset: any::<i64>(),
        end_offset: any::<i64>(),
        kind: any::<i32>(),
        detail: any::<String>(),
        held_locally: any::<bool>(),
    };
}

fn topic_metadata() {
    implements!(v1::TopicMetadata: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::TopicMetadata = any::<v1::TopicMetadata>();
    let _ = v1::TopicMetadata {
        name: any::<String>(),
        topic_id: any::<String>(),
        partitions: any::<Vec<v1::PartitionMetadata>>(),
        message_bytes_max: any::<i64>(),
        revision: any::<i64>(),
    };
}

fn traffic_sample() {
    implements!(v1::TrafficSample: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::TrafficSample = any::<v1::TrafficSample>();
    let _ = v1::TrafficSample {
        end_time_ms: any::<i64>(),
        produced_records: any::<i64>(),
        produced_bytes: any::<i64>(),
        fetched_records: any::<i64>(),
        fetched_bytes: any::<i64>(),
    };
}

fn upgrade_plan() {
    implements!(v1::UpgradePlan: Clone, PartialEq, Debug, Default, prost::Message, Send);
    let _: types::UpgradePlan = any::<v1::UpgradePlan>();
    let _ = v1::UpgradePlan {
        current_level: any::<i32>(),
        target_level: any::<i32>(),
        outdated_brokers: any::<Vec<v1::OutdatedBroker>>(),
        compacted_topics: any::<Vec<String>>(),
    };
}

fn verify_tier_progress() {
    implements!(v1::VerifyTierProgress: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::VerifyTierProgress = any::<v1::VerifyTierProgress>();
    let _ = v1::VerifyTierProgress {
        objects: any::<i64>(),
        objects_total: any::<Option<i64>>(),
        bytes: any::<i64>(),
        bytes_total: any::<Option<i64>>(),
    };
}

fn verify_tier_summary() {
    implements!(v1::VerifyTierSummary: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::VerifyTierSummary = any::<v1::VerifyTierSummary>();
    let _ = v1::VerifyTierSummary {
        partitions: any::<i64>(),
        objects: any::<i64>(),
        bytes: any::<i64>(),
        problems: any::<i64>(),
        checksums: any::<bool>(),
        partitions_unchecked: any::<Option<i64>>(),
    };
}

fn voter_progress() {
    implements!(v1::VoterProgress: Clone, Copy, PartialEq, Eq, Hash, Debug, Default, prost::Message, Send);
    let _: types::VoterProgress = any::<v1::VoterProgress>();
    let _ = v1::VoterProgress {
        broker_id: any::<i32>(),
        last_contact_ms: any::<Option<i64>>(),
        lag_entries: any::<Option<i64>>(),
    };
}
