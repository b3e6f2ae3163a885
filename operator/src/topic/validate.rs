//! Validates a Topic without contacting a broker, and converts its spec to the cluster's types.

use headwater_crds::{Cluster, Readiness, Reason, Topic, specified_settings};
use headwater_proto::v1;
use headwater_settings::REPLICATION_FACTOR_DEFAULT;
use headwater_settings::names::TopicName;

use super::dereference::ObservedState;
use super::fields::{FieldGroup, SkippedFields};
use crate::brokers::BrokerEndpoint;
use crate::context::cluster_not_ready;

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
    /// The complete configuration. Unset fields are reset, unless that would delete records.
    pub(super) config: v1::TopicConfig,
    /// Whether the spec has `compaction`. If not, the topic keeps those settings: resetting a
    /// minimum lag that a Kafka client has set would delete records early.
    pub(super) declares_compaction: bool,
    /// Whether the cluster has a tier.
    pub(super) has_tier: bool,
    /// The mirror that copies this topic, if any. It controls the partition count and the copied
    /// settings. The field is filled in after the brokers have been queried.
    pub(super) mirror: Option<String>,
    /// The fields that an existing topic does not get.
    pub(super) skipped: Vec<SkippedFields>,
}

/// The reason that a Topic cannot be applied.
#[derive(Debug, PartialEq)]
pub(super) struct Rejection(pub(super) Readiness);

fn stalled(reason: Reason, message: String) -> Rejection {
    Rejection(Readiness::Stalled { reason, message })
}

/// Validates a Topic against the objects that it refers to.
pub(super) fn validate(topic: &Topic, observed: &ObservedState) -> Result<ValidTopic, Rejection> {
    let spec = &topic.spec;
    let (_, cluster_name) = topic.cluster();
    let topic_namespace = topic.metadata.namespace.as_deref().unwrap_or_default();
    let remedy_prefix = if topic.is_bound() {
        "declare a new Topic with another"
    } else {
        "set another"
    };
    let cluster = observed
        .cluster
        .accepting(topic.cluster(), "Topic", topic_namespace, remedy_prefix)
        .map_err(Rejection)?;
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
    let mut skipped = Vec::from_iter(check_replication(topic, cluster));
    let config = config(topic, &mut skipped);
    // A new topic is created as declared or not at all.
    if let Some(first) = skipped.first().filter(|_| !topic.is_bound()) {
        return Err(Rejection(first.cause.clone()));
    }
    if cluster.spec.paused {
        let message = format!("Cluster {cluster_name} is paused: unset its spec.paused to resume");
        return Err(stalled(Reason::Paused, message));
    }
    let Some(endpoint) = observed.brokers.endpoint() else {
        return Err(Rejection(cluster_not_ready(
            topic.cluster(),
            "is not serving yet",
        )));
    };
    if observed.has_lost_quorum {
        let problem = "has no quorum, so the state of the partitions is unknown";
        return Err(Rejection(cluster_not_ready(topic.cluster(), problem)));
    }
    Ok(ValidTopic {
        endpoint: endpoint.clone(),
        name: name.as_str().to_owned(),
        partitions: spec.partitions,
        replication_factor: spec.replication_factor,
        replication_factor_default: cluster.replicas().min(REPLICATION_FACTOR_DEFAULT as i32),
        config,
        declares_compaction: spec.compaction.is_some(),
        has_tier: cluster.spec.tier.is_some(),
        mirror: None,
        skipped,
    })
}

fn invalid_fields(group: FieldGroup, message: String) -> SkippedFields {
    let Rejection(cause) = stalled(Reason::InvalidSpec, message);
    SkippedFields { group, cause }
}

fn check_replication(topic: &Topic, cluster: &Cluster) -> Option<SkippedFields> {
    // A scale-in may be rejected or cancelled, so count the running brokers too.
    let running_count = cluster.status.as_ref().map_or(0, |status| status.replicas);
    let broker_count = cluster.replicas().max(running_count);
    let plural_suffix = if broker_count == 1 { "" } else { "s" };
    let has_brokers = format!(
        "Cluster {} has {broker_count} broker{plural_suffix}",
        topic.cluster().1
    );
    let message = match (
        topic.spec.replication_factor,
        topic.spec.min_in_sync_replicas,
    ) {
        (Some(factor), _) if factor > broker_count => format!(
            "spec.replicationFactor is {factor}, but {has_brokers}; unset it, lower it to \
             {broker_count}, or raise spec.replicas of the Cluster"
        ),
        (_, Some(minimum)) if minimum > broker_count => format!(
            "spec.minInSyncReplicas is {minimum}, but {has_brokers}, so that no batch could be \
             stored; unset it or lower it to {broker_count}"
        ),
        _ => return None,
    };
    Some(invalid_fields(FieldGroup::Replication, message))
}

/// Converts the settings to their wire form. The cluster validates their ranges.
fn config(topic: &Topic, skipped: &mut Vec<SkippedFields>) -> v1::TopicConfig {
    let mut config = v1::TopicConfig::default();
    for (setting, text) in specified_settings(&topic.spec) {
        let number = setting.form.parse(&text);
        if let Err(problem) = number.and_then(|number| config.set(setting, number)) {
            let message = format!("spec.{}: `{text}` {problem}", setting.field);
            skipped.push(invalid_fields(FieldGroup::of(setting.path), message));
        }
    }
    config
}
