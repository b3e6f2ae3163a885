//! Pure decisions about the requested size of a broker's claim.

use headwater_crds::{Cluster, Quantity};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    PersistentVolumeClaim, PersistentVolumeClaimSpec, PersistentVolumeClaimStatus,
};

use super::build;
use crate::apply::is_same_amount;

/// The action to take on a claim's size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The volume has the desired size, or does not exist yet.
    NoChange,
    /// Change the claim's requested size.
    Resize {
        /// The current request.
        from: String,
        /// The new request.
        size: String,
        capacity: String,
    },
    /// The claim requests the desired size, but the volume has not been expanded yet.
    Expanding { capacity: String },
    /// The claim requests the desired size, but the storage driver has failed to expand the volume.
    Infeasible {
        capacity: String,
        /// The driver's error message.
        cause: String,
    },
    /// Both the claim's request and the volume are larger than the desired size.
    LargerThanDesired { capacity: String },
}

/// Compares a claim with the desired size. `template_size` is the size in the existing
/// StatefulSet's claim template, which is the previously desired size.
pub(super) fn plan(
    claim: &PersistentVolumeClaim,
    template_size: Option<&str>,
    desired: &str,
) -> Step {
    let requested = claim
        .spec
        .as_ref()
        .and_then(requested_size)
        .map(str::to_owned);
    let Some((requested, status)) = requested.zip(claim.status.as_ref()) else {
        return Step::NoChange;
    };
    let Some(capacity) = capacity(status) else {
        return Step::NoChange;
    };
    let is_too_small = is_smaller(&capacity, desired);
    let resize_error = resize_error(status);
    // An unfinished expansion to more than the desired size is scaled back if the operator
    // requested it, which is assumed when the request equals the template's size. A request made by
    // a user is left unchanged, unless it has failed and so keeps the volume from reaching the
    // desired size.
    let is_operator_request = template_size.is_some_and(|size| is_same_amount(size, &requested));
    let should_lower_request = is_smaller(desired, &requested)
        && is_smaller(&capacity, &requested)
        && (is_operator_request || is_too_small && resize_error.is_some());
    if should_lower_request || is_too_small && is_smaller(&requested, desired) {
        return Step::Resize {
            from: requested,
            // Kubernetes allows lowering the request of an unfinished expansion, but only to a size
            // above the current capacity.
            size: if is_too_small {
                desired.to_owned()
            } else {
                one_byte_more(&capacity)
            },
            capacity,
        };
    }
    match (is_too_small, resize_error) {
        (true, None) => Step::Expanding { capacity },
        (true, Some(cause)) => Step::Infeasible { capacity, cause },
        (false, _) if is_smaller(desired, &requested) && is_smaller(desired, &capacity) => {
            Step::LargerThanDesired { capacity }
        }
        (false, _) => Step::NoChange,
    }
}

/// Returns the capacity of a claim's volume.
pub(super) fn capacity(status: &PersistentVolumeClaimStatus) -> Option<String> {
    let capacity = status.capacity.as_ref()?.get("storage")?;
    Some(capacity.0.clone())
}

/// Returns the error with which the storage driver abandoned an expansion, if any.
fn resize_error(status: &PersistentVolumeClaimStatus) -> Option<String> {
    let resize_status = status.allocated_resource_statuses.as_ref()?;
    let resize_status = resize_status.get("storage")?;
    // The `…ResizeInfeasible` statuses were named `…ResizeFailed` before Kubernetes 1.31.
    if !resize_status.ends_with("Infeasible") && !resize_status.ends_with("Failed") {
        return None;
    }
    let mut conditions = status.conditions.iter().flatten();
    let error = conditions
        .find(|condition| condition.type_.ends_with("ResizeError"))
        .and_then(|condition| condition.message.clone());
    Some(error.unwrap_or_else(|| resize_status.clone()))
}

/// Returns whether a claim is unbound and would get an empty volume, so that it can safely be
/// recreated.
pub(super) fn is_unprovisioned(claim: &PersistentVolumeClaim) -> bool {
    claim.spec.as_ref().is_some_and(|spec| {
        spec.volume_name.is_none()
            && spec.selector.is_none()
            && spec.data_source.is_none()
            && spec.data_source_ref.is_none()
    })
}

/// Returns the size requested by a StatefulSet's claim template.
pub(super) fn template_size(set: &StatefulSet) -> Option<&str> {
    requested_size(claim_template(set)?.spec.as_ref()?)
}

fn requested_size(claim: &PersistentVolumeClaimSpec) -> Option<&str> {
    let resources = claim.resources.as_ref()?;
    let size = resources.requests.as_ref()?.get("storage")?;
    Some(&size.0)
}

/// Returns whether a StatefulSet's claim template has another size, class, label or annotation.
/// Templates are immutable, so a change requires replacing the StatefulSet while orphaning its pods.
pub(super) fn template_differs(set: &StatefulSet, cluster: &Cluster, size: &str) -> bool {
    let Some(claim) = claim_template(set) else {
        return false;
    };
    let same_size = template_size(set).is_some_and(|current| is_same_amount(current, size));
    let class = claim
        .spec
        .as_ref()
        .and_then(|spec| spec.storage_class_name.as_ref());
    let (current, desired) = (&claim.metadata, build::claim_metadata(cluster));
    !same_size
        || class != cluster.spec.storage.class_name.as_ref()
        || (&current.labels, &current.annotations) != (&desired.labels, &desired.annotations)
}

fn claim_template(set: &StatefulSet) -> Option<&PersistentVolumeClaim> {
    set.spec.as_ref()?.volume_claim_templates.as_ref()?.first()
}

pub(super) fn amount(quantity: &str) -> Option<f64> {
    Quantity(quantity.to_owned()).amount()
}

/// Returns whether one quantity is less than another, or false if either cannot be parsed.
fn is_smaller(quantity: &str, than: &str) -> bool {
    amount(quantity)
        .zip(amount(than))
        .is_some_and(|(one, other)| one < other)
}

fn one_byte_more(capacity: &str) -> String {
    format!("{:.0}", amount(capacity).unwrap_or_default() + 1.0)
}
