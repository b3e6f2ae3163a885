//! Restores a new Cluster from the tier, unless the bucket has no earlier cluster for it. The first
//! broker carries out the restore.

use headwater_crds::{Cluster, Readiness, Reason, RestoreSpec, RestoreStatus};
use headwater_proto::internal::v1::{GetBrokerResponse, RestoreClusterRequest};
use headwater_settings::feature_level::RECOVERY_LEVEL;
use kube::ResourceExt as _;

use super::dereference::ObservedState;
use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::context::Context;
use crate::{events, parse_time};

/// The flags of `headwater restore` that errors mention, and the fields that take their place.
const FIELDS: [(&str, &str); 3] = [
    ("with --cluster", "with spec.restoreFrom.clusterId"),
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

/// Returns the name under which the cluster is recorded in its tier: `namespace/name`.
pub(super) fn name(cluster: &Cluster) -> String {
    format!(
        "{}/{}",
        cluster.namespace().unwrap_or_default(),
        cluster.name_any()
    )
}

/// Returns the fields of a restore request that come from the Cluster resource.
pub(super) fn parameters(cluster: &Cluster) -> Result<RestoreClusterRequest, String> {
    let spec = cluster.spec.restore_from.clone().unwrap_or_default();
    Ok(RestoreClusterRequest {
        name: name(cluster),
        is_optional: cluster.spec.restore_from.is_none(),
        until_ms: until_ms(&spec)?,
        source_cluster_id: spec.cluster_id.unwrap_or_default(),
        adopt: spec.adopt,
        drill: spec.drill,
        excluded_cluster_ids: spec.exclude,
        ..RestoreClusterRequest::default()
    })
}

/// Asks an empty broker to create the cluster `cluster_id` from the tier, and reports the progress.
/// Returns `None` if there is nothing to restore, so that the cluster may start empty.
pub(super) async fn request(
    context: &Context,
    cluster: &Cluster,
    cluster_id: &str,
    endpoint: &BrokerEndpoint,
    broker: &GetBrokerResponse,
) -> Option<Readiness> {
    cluster.spec.tier.as_ref()?;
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
    let request = match parameters(cluster) {
        Err(message) => return Some(failed(message)),
        Ok(parameters) => RestoreClusterRequest {
            cluster_id: cluster_id.to_owned(),
            storage_id: broker.storage_id.clone(),
            ..parameters
        },
    };
    if broker.feature_level_max < RECOVERY_LEVEL as i32 {
        let version = &broker.version;
        if request.is_optional {
            let note = format!(
                "brokers of version {version} restore only with spec.restoreFrom, so the cluster starts empty"
            );
            events::warning(context, cluster, "TierNotSearched", note).await;
            return None;
        }
        if request.drill || !request.excluded_cluster_ids.is_empty() {
            return Some(failed(format!(
                "brokers of version {version} would ignore spec.restoreFrom.drill and exclude; set a newer spec.version"
            )));
        }
    }
    if request.is_optional
        && broker
            .restore
            .as_ref()
            .is_some_and(|state| state.is_first_start)
    {
        return None;
    }
    Some(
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
            (Ok(()), None) => restoring("searching the bucket"),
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
        },
    )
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
