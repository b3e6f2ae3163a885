//! Executes the decisions of `identity.rs` and maintains the cluster's Secret.

use headwater_crds::{Cluster, Readiness, Reason};
use headwater_settings::reason::Reason as BrokerReason;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams, PostParams};
use serde_json::json;
use uuid::Uuid;

use super::dereference::{InternalSecret, ObservedState};
use super::security::rollout::InternalTls;
use super::security::rotation;
use super::slot::Slot;
use super::validate::ValidCluster;
use super::{Error, build, identity, restart, restore, status};
use crate::brokers::BrokerError;
use crate::context::Context;
use crate::{events, secrets};

pub(super) async fn create_secret(
    context: &Context,
    cluster: &Cluster,
    valid: &ValidCluster,
    observed: &ObservedState,
) -> Result<InternalSecret, Error> {
    // A secret that never travels in plain text needs no rotation.
    let is_encrypted = valid
        .security
        .as_ref()
        .is_some_and(|it| it.internal_tls == InternalTls::Require);
    let progress = is_encrypted.then(|| (rotation::PROGRESS_KEY, rotation::DONE.to_owned()));
    let values = [("secret", secrets::generate())]
        .into_iter()
        .chain(progress);
    let object = build::retained_secret(cluster, &status::secret_name(cluster), values);
    let api: Api<Secret> = Api::namespaced(context.client.clone(), &valid.namespace);
    // Use create, not apply, so that a concurrently created Secret is not overwritten.
    let created = api.create(&PostParams::default(), &object).await?;
    if !observed.is_stopped() {
        let note = format!(
            "the Secret {} was deleted; created it with a new secret",
            created.name_any()
        );
        events::warning(context, cluster, "SecretLost", note).await;
    }
    Ok(InternalSecret::read(&created))
}

/// Reports a broker that rejects the cluster secret, which happens if the Secret has changed since
/// the broker started. The other brokers then lose contact with that broker too.
pub(super) fn report_changed_secret(cluster: &Cluster, slots: &[Slot]) -> Option<Readiness> {
    let is_rejection = |error: &BrokerError| error.has_reason(BrokerReason::SecretWrong);
    let slot = slots
        .iter()
        .find(|slot| slot.describe_error.as_ref().is_some_and(is_rejection))?;
    Some(Readiness::Reconciling {
        reason: Reason::SecretChanged,
        message: format!(
            "the Secret {} was deleted or changed, and pod {} still has the previous secret; \
             Kubernetes updates the pods within about two minutes, and writes may pause meanwhile",
            status::secret_name(cluster),
            slot.name
        ),
    })
}

/// Reconciles the cluster ID between the Secret and the disks. Returns a `Readiness` while they
/// disagree.
pub(super) async fn reconcile_identity(
    context: &Context,
    cluster: &Cluster,
    set: &StatefulSet,
    secret: &InternalSecret,
    slots: &[Slot],
) -> Result<Option<Readiness>, Error> {
    let Some(
        slot @ Slot {
            name: pod,
            broker: Some(broker),
            endpoint: Some(endpoint),
            ..
        },
    ) = identity::select_slot_to_compare(secret, slots)
    else {
        return Ok(None);
    };
    let name = cluster.name_any();
    let claim = build::claim_name(pod);
    let mut resource_version = secret.resource_version.clone();
    let step = identity::plan(&name, &claim, secret, broker);
    let step = match step {
        identity::Step::GenerateId => {
            let cluster_id = Uuid::new_v4().to_string();
            let chosen = json!({"clusterId": cluster_id});
            resource_version = patch_secret(context, cluster, resource_version, chosen).await?;
            identity::Step::Form {
                cluster_id,
                storage_id: broker.storage_id.clone(),
            }
        }
        step => step,
    };
    let forming = |message| {
        Ok(Some(Readiness::Reconciling {
            reason: Reason::Forming,
            message,
        }))
    };
    match step {
        identity::Step::Matches | identity::Step::GenerateId => Ok(None),
        identity::Step::Stall(readiness) => Ok(Some(readiness)),
        identity::Step::Adopt { cluster_id } => {
            let adopted = json!({"clusterId": cluster_id, "formed": "true"});
            patch_secret(context, cluster, resource_version, adopted).await?;
            if secret.cluster_id.as_ref() != Some(&cluster_id) {
                let note = format!("adopted cluster {cluster_id} from the volume of claim {claim}");
                events::normal(context, cluster, "ClusterAdopted", note).await;
            }
            forming(format!("found cluster {cluster_id} on the disk"))
        }
        identity::Step::Form {
            cluster_id,
            storage_id,
        } => {
            let Ok(uuid) = cluster_id.parse::<Uuid>() else {
                return Ok(Some(Readiness::Stalled {
                    reason: Reason::ClusterIdMismatch,
                    message: format!(
                        "clusterId in the Secret {} is `{cluster_id}`, which is not a UUID; \
                         remove the key to let the operator generate one",
                        status::secret_name(cluster)
                    ),
                }));
            };
            // Wait until the pod has the current spec. An outdated pod would look for a cluster to
            // restore in the bucket of an earlier `spec.tier`.
            if cluster.spec.tier.is_some() && restart::is_updated(set, slot) != Some(true) {
                return forming(format!("waiting until pod {pod} has the current spec.tier"));
            }
            if let Some(restoring) =
                restore::request(context, cluster, &cluster_id, endpoint, broker).await
            {
                return Ok(Some(restoring));
            }
            match context
                .brokers
                .form_cluster(endpoint, uuid, storage_id)
                .await
            {
                Ok(id) => {
                    let formed = json!({"formed": "true"});
                    patch_secret(context, cluster, resource_version, formed).await?;
                    let note =
                        format!("formed cluster {cluster_id} with broker {id} as its first voter");
                    events::normal(context, cluster, "ClusterFormed", note).await;
                    forming(format!("cluster {cluster_id} is formed and starting"))
                }
                Err(error @ BrokerError::Rejected { .. }) => Ok(Some(Readiness::Stalled {
                    reason: Reason::StorageLost,
                    message: format!(
                        "the broker rejected the request to form cluster {cluster_id}: {error}"
                    ),
                })),
                Err(error) => forming(format!(
                    "cluster {cluster_id} cannot be formed yet: {error}"
                )),
            }
        }
    }
}

/// Patches the Secret and returns its new `resourceVersion`.
pub(super) async fn patch_secret(
    context: &Context,
    cluster: &Cluster,
    resource_version: Option<String>,
    data: serde_json::Value,
) -> Result<Option<String>, Error> {
    let namespace = cluster.namespace().unwrap_or_default();
    let api: Api<Secret> = Api::namespaced(context.client.clone(), &namespace);
    // Fails with a conflict if the Secret has changed since it was read.
    let patch = Patch::Merge(
        json!({"metadata": {"resourceVersion": resource_version}, "stringData": data}),
    );
    let name = status::secret_name(cluster);
    let patched = api.patch(&name, &PatchParams::default(), &patch).await?;
    Ok(patched.resource_version())
}
