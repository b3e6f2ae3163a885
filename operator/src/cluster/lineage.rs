//! Keeps a running cluster's name in its tier, and compares its origin with `spec.restoreFrom`.

use std::time::Duration;

use headwater_crds::{Cluster, Readiness, Reason};
use headwater_proto::internal::v1::{NameClusterRequest, Origin, RestoreClusterRequest};

use super::dereference::ObservedState;
use super::{restore, status};
use crate::context::Context;

/// Bounds how long a hanging object store delays a reconciliation.
const NAME_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns a `Readiness` if the spec describes another origin than the cluster has.
pub(super) async fn reconcile(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Option<Readiness> {
    cluster.spec.tier.as_ref()?;
    let desired = restore::parameters(cluster).ok()?;
    // Use the status as a fallback, because brokers before feature level 13 left no other record of
    // their restore.
    let restored = restore::status(observed).or_else(|| cluster.status.as_ref()?.restore.clone());
    let reported = restored.map(|restored| Origin {
        parent_cluster_id: restored.cluster_id,
        request: Some(RestoreClusterRequest {
            drill: false,
            ..desired.clone()
        }),
    });
    let request = NameClusterRequest {
        name: restore::name(cluster),
        origin: reported.clone(),
    };
    let named = context
        .brokers
        .name_cluster(observed.serving.first()?, request);
    let origin = match tokio::time::timeout(NAME_TIMEOUT, named).await {
        Ok(Ok(origin)) => origin,
        // The call has failed. Either the brokers are too old, or the tier is down, which they
        // report as a finding.
        _ => reported.map(|origin| Origin {
            request: Some(desired.clone()),
            ..origin
        }),
    };
    Some(Readiness::Stalled {
        reason: Reason::RestoreIgnored,
        message: format!(
            "{}. To replace this cluster with a restored one instead, delete the Cluster, its claims \
             and the Secret {}, and apply it again",
            mismatch(&desired, origin)?,
            status::secret_name(cluster)
        ),
    })
}

/// Describes the first field of `restoreFrom` that has had no effect. After the restore, the user
/// may remove any field except `drill`.
fn mismatch(desired: &RestoreClusterRequest, origin: Option<Origin>) -> Option<String> {
    let Some(Origin {
        parent_cluster_id: parent,
        request,
    }) = origin
    else {
        let message =
            "spec.restoreFrom has no effect, because the cluster already exists; remove it";
        return (!desired.is_optional).then(|| message.to_owned());
    };
    let actual = request.unwrap_or_default();
    if actual.drill && !desired.drill {
        return Some("this cluster is a drill, which later restores ignore; set spec.restoreFrom.drill again".to_owned());
    }
    let sources = ["", &actual.source_cluster_id, &parent];
    let differences = [
        (
            "clusterId",
            !sources.contains(&desired.source_cluster_id.as_str()),
        ),
        (
            "time",
            desired.until_ms.is_some() && desired.until_ms != actual.until_ms,
        ),
        ("adopt", desired.adopt && !actual.adopt),
        ("drill", desired.drill && !actual.drill),
        (
            "exclude",
            desired
                .excluded_cluster_ids
                .iter()
                .any(|id| !actual.excluded_cluster_ids.contains(id)),
        ),
    ];
    let (field, _) = differences.iter().find(|(_, differs)| *differs)?;
    Some(format!(
        "spec.restoreFrom.{field} has no effect, because the cluster was already restored from \
         {parent} without that value; remove the field"
    ))
}
