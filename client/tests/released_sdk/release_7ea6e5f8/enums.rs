//! The enums of the module `types` and of its fields.

use std::fmt::Debug;
use std::hash::Hash;

use headwater_client::types;
use headwater_proto::v1;

use crate::any;

fn action() {
    implements!(v1::Action: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::Action = any::<v1::Action>();
    let (v1::Action::Unspecified
    | v1::Action::All
    | v1::Action::Read
    | v1::Action::Write
    | v1::Action::Create
    | v1::Action::Delete
    | v1::Action::Alter
    | v1::Action::Describe
    | v1::Action::ClusterAction
    | v1::Action::DescribeConfigs
    | v1::Action::AlterConfigs
    | v1::Action::IdempotentWrite) = any::<v1::Action>();
}

fn assignor() {
    implements!(v1::Assignor: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::GroupAssignor = any::<v1::Assignor>();
    let (v1::Assignor::Unspecified
    | v1::Assignor::Sticky
    | v1::Assignor::Range
    | v1::Assignor::RoundRobin) = any::<v1::Assignor>();
}

fn broker_duty() {
    implements!(v1::BrokerDuty: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::BrokerDuty = any::<v1::BrokerDuty>();
    let (v1::BrokerDuty::Unspecified
    | v1::BrokerDuty::Full
    | v1::BrokerDuty::Drained
    | v1::BrokerDuty::Leaving) = any::<v1::BrokerDuty>();
}

fn broker_state() {
    implements!(v1::BrokerState: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::BrokerState = any::<v1::BrokerState>();
    let (v1::BrokerState::Unspecified | v1::BrokerState::Live | v1::BrokerState::Fenced) =
        any::<v1::BrokerState>();
}

fn cleanup_policy() {
    implements!(v1::CleanupPolicy: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::CleanupPolicy = any::<v1::CleanupPolicy>();
    let (v1::CleanupPolicy::Unspecified
    | v1::CleanupPolicy::Delete
    | v1::CleanupPolicy::Compact
    | v1::CleanupPolicy::CompactAndDelete) = any::<v1::CleanupPolicy>();
}

fn compression() {
    implements!(v1::Compression: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::CompressionSetting = any::<v1::Compression>();
    let (v1::Compression::Unspecified
    | v1::Compression::None
    | v1::Compression::Gzip
    | v1::Compression::Snappy
    | v1::Compression::Lz4
    | v1::Compression::Zstd) = any::<v1::Compression>();
}

fn durability() {
    implements!(v1::Durability: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::Durability = any::<v1::Durability>();
    let (v1::Durability::Unspecified | v1::Durability::Fsync | v1::Durability::Replicated) =
        any::<v1::Durability>();
}

fn group_kind() {
    implements!(v1::GroupKind: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::GroupKind = any::<v1::GroupKind>();
    let (v1::GroupKind::Unspecified | v1::GroupKind::Consumer | v1::GroupKind::Classic) =
        any::<v1::GroupKind>();
}

fn group_state() {
    implements!(v1::GroupState: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::GroupState = any::<v1::GroupState>();
    let (v1::GroupState::Unspecified
    | v1::GroupState::Empty
    | v1::GroupState::Reconciling
    | v1::GroupState::Stable) = any::<v1::GroupState>();
}

fn issuer_kind() {
    implements!(v1::IssuerKind: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::IssuerKind = any::<v1::IssuerKind>();
    let (v1::IssuerKind::Unspecified
    | v1::IssuerKind::Oidc
    | v1::IssuerKind::Static
    | v1::IssuerKind::Kubernetes) = any::<v1::IssuerKind>();
}

fn quota_kind() {
    implements!(v1::QuotaKind: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::QuotaKind = any::<v1::QuotaKind>();
    let (v1::QuotaKind::Unspecified
    | v1::QuotaKind::ProduceBytes
    | v1::QuotaKind::ConsumeBytes
    | v1::QuotaKind::Requests
    | v1::QuotaKind::Connections
    | v1::QuotaKind::Partitions) = any::<v1::QuotaKind>();
}

fn resource_kind() {
    implements!(v1::ResourceKind: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::ResourceKind = any::<v1::ResourceKind>();
    let (v1::ResourceKind::Unspecified
    | v1::ResourceKind::Topic
    | v1::ResourceKind::Group
    | v1::ResourceKind::Cluster
    | v1::ResourceKind::Producer) = any::<v1::ResourceKind>();
}

fn role() {
    implements!(v1::Role: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::Role = any::<v1::Role>();
    let (v1::Role::Unspecified
    | v1::Role::View
    | v1::Role::Produce
    | v1::Role::Consume
    | v1::Role::Admin) = any::<v1::Role>();
}

fn scram_mechanism() {
    implements!(v1::ScramMechanism: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::ScramMechanism = any::<v1::ScramMechanism>();
    let (v1::ScramMechanism::Unspecified | v1::ScramMechanism::Sha256 | v1::ScramMechanism::Sha512) =
        any::<v1::ScramMechanism>();
}

fn severity() {
    implements!(v1::Severity: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::Severity = any::<v1::Severity>();
    let (v1::Severity::Unspecified
    | v1::Severity::Info
    | v1::Severity::Warning
    | v1::Severity::Critical) = any::<v1::Severity>();
}

fn tier_problem_kind() {
    implements!(v1::TierProblemKind: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::TierProblemKind = any::<v1::TierProblemKind>();
    let (v1::TierProblemKind::Unspecified
    | v1::TierProblemKind::Missing
    | v1::TierProblemKind::Length
    | v1::TierProblemKind::Checksum
    | v1::TierProblemKind::Unreadable) = any::<v1::TierProblemKind>();
}

fn timestamp_type() {
    implements!(v1::TimestampType: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::TimestampType = any::<v1::TimestampType>();
    let (v1::TimestampType::Unspecified
    | v1::TimestampType::CreateTime
    | v1::TimestampType::AppendTime) = any::<v1::TimestampType>();
}

fn transaction_state() {
    implements!(v1::TransactionState: Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Into<i32>, TryFrom<i32>, Send);
    let _: types::TransactionState = any::<v1::TransactionState>();
    let (v1::TransactionState::Unspecified
    | v1::TransactionState::Idle
    | v1::TransactionState::Open
    | v1::TransactionState::Committing
    | v1::TransactionState::Aborting) = any::<v1::TransactionState>();
}

fn security_change_change() {
    implements!(v1::security_change::Change: Clone, PartialEq, Debug, Send);
    let _: types::SecurityChangeKind = any::<v1::security_change::Change>();
    let _ = v1::security_change::Change::RequireLogin(any::<bool>());
    let _ = v1::security_change::Change::SetPassword(any::<v1::SetPassword>());
    let _ = v1::security_change::Change::AddRule(any::<v1::Rule>());
    let _ = v1::security_change::Change::RemoveRule(any::<v1::Rule>());
    let _ = v1::security_change::Change::SetQuota(any::<v1::Quota>());
    let _ = v1::security_change::Change::DeletePrincipal(any::<bool>());
    let _ = v1::security_change::Change::SetIssuer(any::<v1::Issuer>());
    let _ = v1::security_change::Change::DeleteIssuer(any::<String>());
    let (v1::security_change::Change::RequireLogin(..)
    | v1::security_change::Change::SetPassword(..)
    | v1::security_change::Change::AddRule(..)
    | v1::security_change::Change::RemoveRule(..)
    | v1::security_change::Change::SetQuota(..)
    | v1::security_change::Change::DeletePrincipal(..)
    | v1::security_change::Change::SetIssuer(..)
    | v1::security_change::Change::DeleteIssuer(..)) = any::<v1::security_change::Change>();
}

fn verify_tier_response_event() {
    implements!(v1::verify_tier_response::Event: Clone, PartialEq, Eq, Hash, Debug, Send);
    let _: types::TierEvent = any::<v1::verify_tier_response::Event>();
    let _ = v1::verify_tier_response::Event::Progress(any::<v1::VerifyTierProgress>());
    let _ = v1::verify_tier_response::Event::Problem(any::<v1::TierProblem>());
    let _ = v1::verify_tier_response::Event::Summary(any::<v1::VerifyTierSummary>());
    let (v1::verify_tier_response::Event::Progress(..)
    | v1::verify_tier_response::Event::Problem(..)
    | v1::verify_tier_response::Event::Summary(..)) = any::<v1::verify_tier_response::Event>();
}
