//! Validates a Topic without contacting a broker, and converts its spec to the cluster's types.

use headwater_core::limits::REPLICATION_FACTOR_DEFAULT;
use headwater_core::names::TopicName;
use headwater_crds::{Readiness, Reason, Topic, specified_settings};
use headwater_proto::v1;

use super::dereference::ObservedState;
use crate::brokers::BrokerEndpoint;
use crate::context::ClusterLookup;

/// A validated topic, ready to be requested.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ValidTopic {
    /// The broker to send requests to.
    pub(super) endpoint: BrokerEndpoint,
    /// `namespace/name`.
    pub(super) name: String,
    pub(super) partitions: i32,
    /// Set only if the spec sets it.
    pub(super) replication_factor: Option<i32>,
    /// The default replication factor for a new topic, based on the Cluster's desired broker count.
    /// Not all of those brokers may have joined yet.
    pub(super) replication_factor_default: i32,
    /// The complete configuration. Unset fields are reset to their defaults.
    pub(super) config: v1::TopicConfig,
    /// Whether the spec has `compaction`. If not, the topic keeps those settings: resetting a
    /// minimum lag that a Kafka client has set would delete records early.
    pub(super) declares_compaction: bool,
    /// Whether the cluster has a tier.
    pub(super) has_tier: bool,
}

/// The reason that a Topic cannot be applied.
#[derive(Debug, PartialEq)]
pub(super) struct Rejection(pub(super) Readiness);

fn stalled(reason: Reason, message: String) -> Rejection {
    Rejection(Readiness::Stalled { reason, message })
}

fn reconciling(reason: Reason, message: String) -> Rejection {
    Rejection(Readiness::Reconciling { reason, message })
}

/// Validates a Topic against the objects that it refers to.
pub(super) fn validate(topic: &Topic, observed: &ObservedState) -> Result<ValidTopic, Rejection> {
    let spec = &topic.spec;
    let (cluster_namespace, cluster_name) = topic.cluster();
    let topic_namespace = topic.metadata.namespace.as_deref().unwrap_or_default();
    let remedy_prefix = if topic.is_bound() {
        "declare a new Topic with another"
    } else {
        "set another"
    };
    let cluster = match &observed.cluster {
        ClusterLookup::Present(cluster) => cluster,
        ClusterLookup::Absent | ClusterLookup::CacheNotSynced => {
            let message = format!(
                "there is no Cluster {cluster_name} in namespace {cluster_namespace}; create it, or \
                 {remedy_prefix} spec.clusterRef"
            );
            return Err(reconciling(Reason::ClusterNotFound, message));
        }
        ClusterLookup::NamespaceNotManaged => {
            let message = format!(
                "no operator manages Clusters in namespace {cluster_namespace}; add it to \
                 clusterNamespaces in the chart's values, or {remedy_prefix} spec.clusterRef.namespace"
            );
            return Err(stalled(Reason::ClusterNotOperated, message));
        }
    };
    if !cluster
        .spec
        .allows_topics_from(topic_namespace, cluster_namespace)
    {
        let message = format!(
            "Cluster {cluster_name} does not accept Topics from namespace {topic_namespace}; add it to \
             spec.topicNamespaces of the Cluster"
        );
        return Err(stalled(Reason::NamespaceNotAllowed, message));
    }
    if let Some(conflicting) = &observed.conflicting_topic {
        let message = format!(
            "Topic {conflicting} already declares {}; delete one of the two, or {remedy_prefix} \
             spec.topicName",
            topic.full_name()
        );
        return Err(stalled(Reason::Conflict, message));
    }
    let invalid = |message: String| stalled(Reason::InvalidSpec, message);
    let name = TopicName::parse(&topic.full_name(), topic_namespace)
        .map_err(|error| invalid(format!("spec.topicName: {error}; set another topicName")))?;
    // A scale-in may be rejected or cancelled, so count the running brokers too.
    let running_count = cluster.status.as_ref().map_or(0, |status| status.replicas);
    let broker_count = cluster.spec.replicas.max(running_count);
    let plural_suffix = if broker_count == 1 { "" } else { "s" };
    if let Some(factor) = spec
        .replication_factor
        .filter(|factor| *factor > broker_count)
    {
        return Err(invalid(format!(
            "spec.replicationFactor is {factor}, but Cluster {cluster_name} has {broker_count} broker{plural_suffix}; \
             unset it, lower it to {broker_count}, or raise spec.replicas of the Cluster"
        )));
    }
    if let Some(minimum) = spec
        .min_in_sync_replicas
        .filter(|minimum| *minimum > broker_count)
    {
        return Err(invalid(format!(
            "spec.minInSyncReplicas is {minimum}, but Cluster {cluster_name} has {broker_count} broker{plural_suffix}, so \
             that no batch could be stored; unset it or lower it to {broker_count}"
        )));
    }
    let config = config(topic).map_err(invalid)?;
    if cluster.spec.paused {
        let message = format!("Cluster {cluster_name} is paused: unset its spec.paused to resume");
        return Err(stalled(Reason::Paused, message));
    }
    let Some(endpoint) = observed.brokers.endpoint() else {
        let message = format!(
            "Cluster {cluster_name} is not serving yet; `kubectl get clusters.headwater.dev \
             {cluster_name} -n {cluster_namespace} -o wide` shows why"
        );
        return Err(reconciling(Reason::ClusterNotReady, message));
    };
    Ok(ValidTopic {
        endpoint: endpoint.clone(),
        name: name.as_str().to_owned(),
        partitions: spec.partitions,
        replication_factor: spec.replication_factor,
        replication_factor_default: broker_count.min(REPLICATION_FACTOR_DEFAULT as i32),
        config,
        declares_compaction: spec.compaction.is_some(),
        has_tier: cluster.spec.tier.is_some(),
    })
}

/// Converts the settings to their wire form. The cluster validates their ranges.
fn config(topic: &Topic) -> Result<v1::TopicConfig, String> {
    let mut config = v1::TopicConfig::default();
    for (setting, text) in specified_settings(&topic.spec) {
        let number = setting.form.parse(&text);
        number
            .and_then(|number| config.set(setting, number))
            .map_err(|problem| format!("spec.{}: `{text}` {problem}", setting.field))?;
    }
    Ok(config)
}
