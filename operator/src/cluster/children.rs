//! Applies the objects that a Cluster owns.

use headwater_crds::{Cluster, Readiness, Reason};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Service;
use kube::api::{Api, DeleteParams};

use super::dereference::ObservedState;
use super::validate::ValidCluster;
use super::{Error, build, claims, disk, moving};
use crate::apply::{self, ApplyOutcome};
use crate::context::Context;

/// Applies every child except the disruption budget. Returns the StatefulSet, or a `Readiness` that
/// explains why a child cannot be applied yet.
pub(super) async fn ensure_all(
    context: &Context,
    cluster: &Cluster,
    valid: &ValidCluster,
    observed: &ObservedState,
    claim_size: &str,
) -> Result<Result<StatefulSet, Readiness>, Error> {
    for child in build::supporting_resources(cluster, valid)? {
        if let Err(readiness) = ensure(context, cluster, &child).await? {
            return Ok(Err(readiness));
        }
    }
    if valid.security.is_some() && cluster.spec.external.is_none() {
        delete_external_service(context, cluster, valid).await?;
    }
    let replacing = Readiness::Reconciling {
        reason: Reason::ResizingClaim,
        message: "replacing the StatefulSet to apply the storage change; the pods keep running"
            .to_owned(),
    };
    if let Some(set) = &observed.stateful_set
        && claims::template_differs(set, cluster, claim_size)
        && apply::ownership(set, cluster) == apply::Ownership::Ours
    {
        let api: Api<StatefulSet> = Api::namespaced(context.client.clone(), &valid.namespace);
        if set.metadata.deletion_timestamp.is_none() {
            let orphan = DeleteParams::orphan().preconditions(apply::uid_precondition(set));
            api.delete(&valid.name, &orphan).await?;
        }
        // Unbound claims are recreated from the new template.
        for claim in observed
            .claims()
            .filter(|claim| claims::is_unprovisioned(claim))
        {
            disk::delete_if_unchanged(context, cluster, claim).await?;
        }
        return Ok(Err(replacing));
    }
    let mut set = build::stateful_set(cluster, valid, claim_size);
    if let Some(temporary) = moving::Override::plan(cluster, observed) {
        temporary.apply_to(&mut set);
    }
    Ok(
        match ensure(context, cluster, &serde_json::to_value(set)?).await? {
            Ok(object) => Ok(object.try_parse().map_err(|error| {
                kube::Error::Service(format!("the StatefulSet cannot be read: {error}").into())
            })?),
            Err(readiness) => Err(readiness),
        },
    )
}

async fn delete_external_service(
    context: &Context,
    cluster: &Cluster,
    valid: &ValidCluster,
) -> kube::Result<()> {
    let api: Api<Service> = Api::namespaced(context.client.clone(), &valid.namespace);
    let name = build::external_name(&valid.name);
    match api.get_opt(&name).await? {
        Some(service) if apply::ownership(&service, cluster) == apply::Ownership::Ours => {
            let params = DeleteParams::default().preconditions(apply::uid_precondition(&service));
            apply::ignore_not_found(api.delete(&name, &params).await)
        }
        _ => Ok(()),
    }
}

/// Applies one child. The inner error describes why it cannot be applied.
pub(super) async fn ensure(
    context: &Context,
    cluster: &Cluster,
    child: &serde_json::Value,
) -> Result<Result<kube::api::DynamicObject, Readiness>, Error> {
    Ok(
        match apply::ensure(&context.client, cluster, child).await? {
            ApplyOutcome::Applied(object) => Ok(*object),
            ApplyOutcome::NameTaken { kind, name } => Err(Readiness::Stalled {
                reason: Reason::NameTaken,
                message: format!(
                    "{kind} {name} exists and is not managed by this operator; delete it, or \
                     give the Cluster another name"
                ),
            }),
            ApplyOutcome::PendingDeletion { kind, name } => Err(Readiness::Reconciling {
                reason: Reason::Applying,
                message: format!("waiting for {kind} {name} of the previous Cluster to be deleted"),
            }),
        },
    )
}
