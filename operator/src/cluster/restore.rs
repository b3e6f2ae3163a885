//! Forms a cluster from the tier, as `spec.restoreFrom` requests. The first broker does the work.

use headwater_crds::{Cluster, Readiness, Reason, RestoreSpec, RestoreStatus};
use headwater_proto::internal::v1::{GetBrokerResponse, RestoreClusterRequest};

use super::dereference::ObservedState;
use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::context::Context;
use crate::{events, parse_time};

/// The flags of `headwater restore` that errors mention, and the fields that take their place.
const FIELDS: [(&str, &str); 4] = [
    ("with --cluster", "with spec.restoreFrom.clusterId"),
    ("omit --cluster", "omit spec.restoreFrom.clusterId"),
    ("--adopt", "spec.restoreFrom.adopt"),
    (
        "check --from, which is the old cluster's tier.url",
        "check spec.tier, which must name the old cluster's bucket",
    ),
];

pub(super) fn until_ms(spec: &RestoreSpec) -> Result<Option<i64>, String> {
    let time = spec
        .time
        .as_ref()
        .map(|it| parse_time("spec.restoreFrom.time", it));
    Ok(time.transpose()?.map(|it| it.as_millisecond()))
}

/// Asks an empty broker to restore the new cluster `cluster_id`, and reports its progress.
pub(super) async fn request(
    context: &Context,
    spec: &RestoreSpec,
    cluster_id: String,
    endpoint: &BrokerEndpoint,
    broker: &GetBrokerResponse,
) -> Readiness {
    let failed = |message| Readiness::Stalled {
        reason: Reason::RestoreFailed,
        message,
    };
    let restoring = |step: &str| Readiness::Reconciling {
        reason: Reason::Restoring,
        message: format!(
            "pod {} is restoring the cluster from the tier: {step}",
            broker.node_name
        ),
    };
    let request = match until_ms(spec) {
        Err(message) => return failed(message),
        Ok(until_ms) => RestoreClusterRequest {
            cluster_id,
            storage_id: broker.storage_id.clone(),
            source_cluster_id: spec.cluster_id.clone().unwrap_or_default(),
            until_ms,
            adopt: spec.adopt,
        },
    };
    match (
        context.brokers.restore_cluster(endpoint, request).await,
        &broker.restore,
    ) {
        (Err(BrokerError::Rejected { reason, .. }), _) if reason.is_empty() => failed(format!(
            "brokers of version {} cannot restore; set a newer spec.version",
            broker.version
        )),
        (Err(error @ BrokerError::Rejected { .. }), _) => failed(error.to_string()),
        (Err(error), _) => restoring(&error.to_string()),
        (Ok(()), None) => restoring("starting"),
        (Ok(()), Some(state)) if state.error.is_empty() => restoring(&state.progress),
        (Ok(()), Some(state)) => {
            let error = FIELDS
                .iter()
                .fold(state.error.clone(), |text, (flag, field)| {
                    text.replace(flag, field)
                });
            failed(format!(
                "the restore is retried, and no empty cluster is formed: {error}"
            ))
        }
    }
}

/// Returns the result, which the broker reports until it restarts.
pub(super) fn status(observed: &ObservedState) -> Option<RestoreStatus> {
    let summary = observed
        .brokers()
        .find_map(|it| it.restore.as_ref()?.summary.clone())?;
    Some(RestoreStatus {
        cluster_id: summary.source_cluster_id,
        topics: summary.topics,
        groups: summary.groups,
        lowered_offsets: summary.lowered_offsets,
        damaged_objects: summary.damaged_objects,
        partitions_after_time: summary.partitions_after_time,
        held_clusters: summary.held_cluster_ids,
    })
}

pub(super) async fn publish_event(context: &Context, cluster: &Cluster, restored: &RestoreStatus) {
    let RestoreStatus {
        cluster_id,
        topics,
        groups,
        ..
    } = restored;
    let note = format!("restored {topics} topics and {groups} groups of cluster {cluster_id}");
    match restored.damaged_objects {
        0 => events::normal(context, cluster, "ClusterRestored", note).await,
        count => {
            let note = format!(
                "{note}, but {count} objects are missing or damaged; `headwater tier verify` lists them"
            );
            events::warning(context, cluster, "RestoreIncomplete", note).await;
        }
    }
}
