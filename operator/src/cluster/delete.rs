//! Deletion of a Cluster. With policy `Retain`, the resource has no finalizer, and Kubernetes
//! garbage-collects its children while the claims and the Secrets remain. With `Delete`, the
//! operator also deletes the claims and the Secrets, once the pods have stopped.

use headwater_crds::{CLUSTER_FINALIZER, Cluster, DeletionPolicy, Readiness, Reason};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, ListParams};
use kube::runtime::controller::Action;

use super::{Error, REQUEUE_SHORT, build, security, status};
use crate::apply::Ownership;
use crate::context::Context;
use crate::{apply, events};

/// Deletes the data if the policy requires it, then removes the finalizer.
pub(super) async fn delete(
    context: &Context,
    api: &Api<Cluster>,
    cluster: &Cluster,
) -> Result<Action, Error> {
    let namespace = cluster.namespace().unwrap_or_default();
    context
        .directory
        .mark_deleted((namespace.clone(), cluster.name_any()));
    if !apply::has_finalizer(cluster, CLUSTER_FINALIZER) {
        return Ok(Action::await_change());
    }
    // Skip this if the namespace is being deleted. Kubernetes then deletes the data anyway, and the
    // operator loses its permissions in that namespace first.
    if cluster.spec.deletion_policy == DeletionPolicy::Delete
        && !context.is_namespace_terminating(&namespace).await
        && let Some(pod) = delete_data(context, cluster).await?
    {
        report_waiting(api, cluster, &pod).await?;
        return Ok(Action::requeue(REQUEUE_SHORT));
    }
    apply::set_finalizer(api, cluster, CLUSTER_FINALIZER, false).await?;
    Ok(Action::await_change())
}

/// Deletes the Cluster's StatefulSet, then its claims and Secrets, which would otherwise outlive it.
/// Objects that belong to anything else are not touched. Returns the name of a pod that must stop
/// before the claims can be deleted, if any.
async fn delete_data(context: &Context, cluster: &Cluster) -> Result<Option<String>, Error> {
    let (name, namespace) = (cluster.name_any(), cluster.namespace().unwrap_or_default());
    let client = &context.client;
    let sets: Api<StatefulSet> = Api::namespaced(client.clone(), &namespace);
    let set = sets.get_opt(&name).await?;
    let set = set.filter(|set| apply::ownership(set, cluster) == Ownership::Ours);
    if let Some(set) = &set {
        let params = DeleteParams::background().preconditions(apply::uid_precondition(set));
        apply::ignore_not_found(sets.delete(&name, &params).await)?;
    }
    let pods: Api<Pod> = Api::namespaced(client.clone(), &namespace);
    let list_params = ListParams::default().labels(&build::selector(&name));
    let pod_names: Vec<String> = build::pod_names(&name).collect();
    let mut broker_pods = pods.list(&list_params).await?.items;
    broker_pods
        .retain(|pod| build::belongs_to_cluster(pod, &name) && pod_names.contains(&pod.name_any()));
    // Deleting the StatefulSet does not stop pods that have no owner, so evict them.
    let is_orphan =
        |pod: &&Pod| pod.owner_references().is_empty() && pod.metadata.deletion_timestamp.is_none();
    for pod in broker_pods.iter().filter(is_orphan) {
        let uid = pod.uid().unwrap_or_default();
        apply::ignore_not_found(apply::evict(client, &namespace, &pod.name_any(), &uid).await)?;
    }
    if let Some(pod) = broker_pods.first() {
        return Ok(Some(pod.name_any()));
    }
    let claims: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &namespace);
    // Match on the name as well as the labels. A claim with the same labels but another name is a
    // copy that a user made as a backup, and must be kept.
    let is_ours = |claim: &PersistentVolumeClaim| {
        build::belongs_to_cluster(claim, &name)
            && pod_names
                .iter()
                .any(|pod| build::claim_name(pod) == claim.name_any())
    };
    for claim in claims.list(&list_params).await?.into_iter().filter(is_ours) {
        let params = DeleteParams::default().preconditions(apply::uid_precondition(&claim));
        apply::ignore_not_found(claims.delete(&claim.name_any(), &params).await)?;
        let note = format!("deleted claim {} and all its records", claim.name_any());
        events::normal(context, cluster, "ClaimDeleted", note).await;
    }
    let secrets: Api<Secret> = Api::namespaced(client.clone(), &namespace);
    for secret_name in [
        status::secret_name(cluster),
        security::authority_secret_name(&name),
    ] {
        let secret = secrets.get_opt(&secret_name).await?;
        if let Some(secret) = secret.filter(|secret| build::belongs_to_cluster(secret, &name)) {
            let params = DeleteParams::default().preconditions(apply::uid_precondition(&secret));
            apply::ignore_not_found(secrets.delete(&secret_name, &params).await)?;
        }
    }
    Ok(None)
}

async fn report_waiting(api: &Api<Cluster>, cluster: &Cluster, pod: &str) -> Result<(), Error> {
    let readiness = Readiness::Reconciling {
        reason: Reason::Deleting,
        message: format!("waiting for pod {pod} to stop before deleting its claim"),
    };
    let new = status::with_readiness(cluster, &readiness);
    apply::update_status(api, cluster, cluster.status.as_ref(), &new).await?;
    Ok(())
}
