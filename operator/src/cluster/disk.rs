//! Resizes the brokers' disks. This runs first, regardless of other problems with the Cluster,
//! because disks are usually expanded when they are full.

use headwater_crds::{Cluster, Readiness, Reason};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, Patch, PatchParams, Preconditions};
use serde_json::json;

use super::claims::{self, Step};
use super::dereference::ObservedState;
use super::{Error, members, moving};
use crate::context::Context;
use crate::{apply, events};

/// The result of resizing the disks.
pub(super) struct ResizeOutcome {
    /// The size for the StatefulSet's claim template.
    pub(super) template_size: String,
    /// The condition to report, if any.
    readiness: Option<Readiness>,
}

impl ResizeOutcome {
    /// Merges the readiness of the disks with `other`, the readiness of the rest of the Cluster. A
    /// disk that cannot be expanded always stalls the Cluster. An expansion in progress keeps an
    /// otherwise ready Cluster from being `Ready`.
    pub(super) fn combine(self, other: Readiness) -> Readiness {
        match (self.readiness, other) {
            (None, other) => other,
            (Some(Readiness::Ready { message: note }), Readiness::Ready { message }) => {
                Readiness::Ready {
                    message: format!("{message}; {note}"),
                }
            }
            (Some(disk), Readiness::Ready { .. }) => disk,
            (Some(Readiness::Stalled { reason, message }), other) => Readiness::Stalled {
                reason,
                message: format!("{message}. Also: {}", other.message()),
            },
            (Some(_), other) => other,
        }
    }
}

/// Requests the desired size in each claim and returns the worst outcome.
pub(super) async fn resize(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Result<ResizeOutcome, Error> {
    let rank = |disk: &ResizeOutcome| match disk.readiness {
        None => 0,
        Some(Readiness::Ready { .. }) => 1,
        Some(Readiness::Reconciling { .. }) => 2,
        Some(Readiness::Stalled { .. }) => 3,
    };
    let template = observed
        .stateful_set
        .as_ref()
        .and_then(claims::template_size);
    let mut worst = ResizeOutcome {
        template_size: cluster.spec.storage.size.0.clone(),
        readiness: None,
    };
    // Resize only the claims of pods that the StatefulSet keeps. The expansion of a claim that no
    // pod mounts would never finish.
    let (slots, _) = observed.split_slots_at(members::required_pod_count(cluster, observed));
    // A claim that moves to another class gets the new size with its new volume.
    let staying = slots
        .iter()
        .filter(|slot| !moving::has_other_class(&cluster.spec, slot));
    for claim in staying.filter_map(|slot| slot.claim.as_ref()) {
        let disk = resize_claim(context, cluster, claim, template).await?;
        worst = std::cmp::max_by_key(disk, worst, rank);
    }
    Ok(worst)
}

async fn resize_claim(
    context: &Context,
    cluster: &Cluster,
    claim: &PersistentVolumeClaim,
    template: Option<&str>,
) -> Result<ResizeOutcome, Error> {
    let desired = &cluster.spec.storage.size.0;
    let name = claim.name_any();
    let outcome_with = |readiness| ResizeOutcome {
        template_size: desired.clone(),
        readiness,
    };
    let expanding = |capacity: &str| Readiness::Reconciling {
        reason: Reason::ResizingClaim,
        message: format!("claim {name} is being expanded from {capacity} to {desired}"),
    };
    let rejected = |capacity: &str, cause: &str| {
        let spec = claim.spec.as_ref();
        let class = spec
            .and_then(|spec| spec.storage_class_name.as_deref())
            .unwrap_or_default();
        Readiness::Stalled {
            reason: Reason::ClaimNotResizable,
            message: format!(
                "claim {name} cannot be expanded from {capacity} to {desired}: {cause}; set \
                 spec.storage.size back to {capacity}, or enable allowVolumeExpansion in \
                 StorageClass {class}"
            ),
        }
    };
    let (from, size, capacity) = match claims::plan(claim, template, desired) {
        Step::NoChange => return Ok(outcome_with(None)),
        Step::Expanding { capacity } => return Ok(outcome_with(Some(expanding(&capacity)))),
        Step::Infeasible { capacity, cause } => {
            return Ok(outcome_with(Some(rejected(&capacity, &cause))));
        }
        Step::LargerThanDesired { capacity } => {
            let message =
                format!("claim {name} keeps its {capacity} because volumes cannot shrink");
            return Ok(outcome_with(Some(Readiness::Ready { message })));
        }
        Step::Resize {
            from,
            size,
            capacity,
        } => (from, size, capacity),
    };
    let is_expansion = size == *desired;
    let patch = json!({"spec": {"resources": {"requests": {"storage": size}}}});
    let (parameters, patch) = (PatchParams::default(), Patch::Merge(patch));
    match claims_api(context, cluster)
        .patch(&name, &parameters, &patch)
        .await
    {
        Ok(_) => {
            let reason = if is_expansion {
                "ClaimGrown"
            } else {
                "GrowthTakenBack"
            };
            let note = format!("changed the storage request of claim {name} from {from} to {size}");
            events::normal(context, cluster, reason, note).await;
            Ok(outcome_with(is_expansion.then(|| expanding(&capacity))))
        }
        Err(kube::Error::Api(rejection)) if matches!(rejection.code, 403 | 422) => {
            Ok(if is_expansion {
                ResizeOutcome {
                    template_size: from,
                    readiness: Some(rejected(&capacity, &rejection.message)),
                }
            } else {
                // The API server rejected lowering the request. That is harmless, because the
                // volume is already large enough.
                outcome_with(None)
            })
        }
        Err(error) => Err(error.into()),
    }
}

/// Deletes a claim unless it has changed since it was read, because a change may mean that it is
/// now bound to a volume. Returns whether it was deleted.
pub(super) async fn delete_if_unchanged(
    context: &Context,
    cluster: &Cluster,
    claim: &PersistentVolumeClaim,
) -> Result<bool, Error> {
    let unchanged = Preconditions {
        resource_version: claim.resource_version(),
        ..apply::uid_precondition(claim)
    };
    let parameters = DeleteParams::default().preconditions(unchanged);
    match claims_api(context, cluster)
        .delete(&claim.name_any(), &parameters)
        .await
    {
        Err(kube::Error::Api(rejection)) if matches!(rejection.code, 404 | 409) => Ok(false),
        deleted => Ok(deleted.map(|_| true)?),
    }
}

fn claims_api(context: &Context, cluster: &Cluster) -> Api<PersistentVolumeClaim> {
    let namespace = cluster.namespace().unwrap_or_default();
    Api::namespaced(context.client.clone(), &namespace)
}
