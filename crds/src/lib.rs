//! The custom resources [`Cluster`] and [`Topic`] in `headwater.dev/v1alpha1`.
//!
//! This crate holds their types, schemas and status conditions, but no client or reconciler logic.
//! `cargo xtask codegen` generates the YAML next to `src` from these types. The YAML includes every
//! validation rule that depends only on the resource itself, so most mistakes are rejected at
//! `kubectl apply`.

#![warn(missing_docs)]

mod cluster;
mod conditions;
mod limits;
mod names;
mod quantity;
mod settings;
mod tier;
mod topic;

pub use cluster::{
    BrokerStatus, Cluster, ClusterSpec, ClusterStatus, Finding, ImageSpec, PodSpec, PullPolicy,
    ResourcesSpec, ServiceSpec, ServiceType, Severity, StorageSpec, TopicDefaults,
};
pub use conditions::{
    READY, RECONCILING, Readiness, Reason, STALLED, condition, is_ready, ready_reason,
    set_conditions,
};
pub use limits::BROKERS_MAX;
pub use names::{
    CLUSTER_FINALIZER, FIELD_MANAGER, GROUP, LEASE_SELECTOR, TOPIC_FINALIZER, VERSION,
    internal_secret_name,
};
pub use quantity::{ConfigText, Quantity};
pub use settings::{
    Compression, DeletionPolicy, Durability, LocalRetention, Retention, specified_settings,
};
pub use tier::{CredentialsSecret, TierBackend, TierSpec, bucket_of};
pub use topic::{
    ClusterRef, EffectiveTopic, ProblemPartition, ReplicationPlan, Topic, TopicSpec, TopicStatus,
};

use kube::CustomResourceExt as _;

/// Returns the file name and YAML of each CRD, as read by `kubectl apply -f crds/`.
pub fn definitions() -> [(&'static str, String); 2] {
    let yaml = |definition| {
        let text = serde_yaml::to_string(&definition).expect("a definition is plain data");
        format!("# Made from crds/src by `cargo xtask codegen`.\n{text}")
    };
    [
        ("cluster.yaml", yaml(Cluster::crd())),
        ("topic.yaml", yaml(Topic::crd())),
    ]
}

#[cfg(test)]
mod tests;
