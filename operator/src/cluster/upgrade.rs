//! Raises the feature level to `spec.featureLevel`, and reports the level that is still to reach.

use headwater_crds::{Cluster, PendingUpgrade, Readiness, Reason};
use headwater_proto::v1::{UpgradeClusterRequest, UpgradePlan};

use super::dereference::ObservedState;
use crate::brokers::BrokerEndpoint;
use crate::context::Context;

/// Maximum number of topics that the status names.
const TOPICS_NAMED_MAX: usize = 16;

/// Returns `None` if the broker is unreachable or too old.
pub(super) async fn plan(context: &Context, endpoint: &BrokerEndpoint) -> Option<UpgradePlan> {
    let request = UpgradeClusterRequest {
        feature_level: 0,
        validate_only: true,
    };
    context
        .brokers
        .upgrade_cluster(endpoint, request)
        .await
        .ok()
}

pub(super) fn pending(plan: &UpgradePlan) -> Option<PendingUpgrade> {
    let (brokers, topics) = (&plan.outdated_brokers, &plan.compacted_topics);
    (plan.target_level > plan.current_level).then(|| PendingUpgrade {
        feature_level: plan.target_level,
        outdated_brokers: brokers.iter().map(|it| it.node_name.clone()).collect(),
        compacted_topic_count: topics.len() as i32,
        compacted_topics: topics.iter().take(TOPICS_NAMED_MAX).cloned().collect(),
    })
}

/// Returns `None` if the cluster has the level of its spec. Call it only while the cluster is
/// otherwise ready, so that a new version that fails can still be rolled back.
pub(super) async fn advance(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Option<Readiness> {
    let level = cluster.spec.feature_level?;
    let observed_level = observed.upgrade.as_ref().map(|plan| plan.current_level);
    let last_level = cluster.status.as_ref().and_then(|it| it.feature_level);
    if observed_level.or(last_level) >= Some(level) {
        return None;
    }
    if let Some(broker) = observed.brokers().find(|it| it.feature_level_max < level) {
        return Some(Readiness::Stalled {
            reason: Reason::InvalidSpec,
            message: format!(
                "spec.featureLevel is {level}, but pod {} supports at most {}; set a newer \
                 spec.version, or remove spec.featureLevel",
                broker.node_name, broker.feature_level_max
            ),
        });
    }
    let request = UpgradeClusterRequest {
        feature_level: level,
        validate_only: false,
    };
    let endpoint = observed.serving.first()?;
    let message = match context.brokers.upgrade_cluster(endpoint, request).await {
        Ok(_) => format!("raising the feature level to {level}"),
        Err(error) => format!("the feature level cannot be raised to {level} yet: {error}"),
    };
    Some(Readiness::Reconciling {
        reason: Reason::Upgrading,
        message,
    })
}
