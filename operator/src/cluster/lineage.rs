//! Records a running Cluster's name in its tier, so that a later restore can find it. Also checks
//! that `spec.restoreFrom` matches how the cluster was really created.

use std::time::Duration;

use headwater_crds::{Cluster, Readiness, Reason};
use headwater_proto::internal::v1::{NameClusterRequest, Origin, RestoreClusterRequest};

use super::dereference::ObservedState;
use super::{restore, status};
use crate::context::Context;

/// Bounds how long a hanging object store delays a reconciliation.
const NAME_TIMEOUT: Duration = Duration::from_secs(5);

/// Records the Cluster's name in its tier. Returns a stalled `Readiness` if `spec.restoreFrom` does
/// not match how the cluster was created.
pub(super) async fn reconcile(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Option<Readiness> {
    cluster.spec.tier.as_ref()?;
    let desired = restore::parameters(cluster).ok()?;
    // Fall back to the Cluster's status to learn of a restore. Before feature level 13, brokers
    // kept no lasting record that they had been restored.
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
        // The call has failed, so use the origin from the status. The failure needs no report here:
        // either the brokers are too old for the call, or the tier is down, and the brokers report
        // an outage of the tier themselves.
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

/// Describes the first field of `restoreFrom` that differs from the restore that created the
/// cluster. Removing a field after the restore is allowed, except for `drill`.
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
