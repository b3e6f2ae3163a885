//! Pure decisions about the requested size of a broker's claim.

use headwater_crds::Quantity;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    PersistentVolumeClaim, PersistentVolumeClaimSpec, PersistentVolumeClaimStatus,
};

use crate::apply::is_same_amount;

/// The action to take on a claim's size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The volume has the desired size, or does not exist yet.
    Nothing,
    /// Change the claim's requested size.
    Ask {
        /// The current request.
        from: String,
        /// The new request.
        size: String,
        capacity: String,
    },
    /// The claim requests the desired size, but the volume has not been expanded yet.
    Growing { capacity: String },
    /// The claim requests the desired size, but the storage driver has failed to expand the volume.
    Infeasible {
        capacity: String,
        /// The driver's error message.
        why: String,
    },
    /// Both the claim's request and the volume are larger than the desired size.
    Larger { capacity: String },
}

/// Compares a claim with the desired size. `template` is the previously desired size.
pub(super) fn plan(claim: &PersistentVolumeClaim, template: Option<&str>, wanted: &str) -> Step {
    let requested = claim.spec.as_ref().and_then(requested).map(str::to_owned);
    let Some((requested, status)) = requested.zip(claim.status.as_ref()) else {
        return Step::Nothing;
    };
    let Some(capacity) = capacity(status) else {
        return Step::Nothing;
    };
    let lacks = is_smaller(&capacity, wanted);
    let given_up = given_up(status);
    // Leave a request that was set externally unchanged, unless it blocks the expansion.
    let is_ours = template.is_some_and(|size| is_same_amount(size, &requested));
    let is_void = is_smaller(wanted, &requested)
        && is_smaller(&capacity, &requested)
        && (is_ours || lacks && given_up.is_some());
    if is_void || lacks && is_smaller(&requested, wanted) {
        return Step::Ask {
            from: requested,
            // Kubernetes allows lowering the request of an unfinished expansion, but only to a size
            // above the current capacity.
            size: match lacks {
                true => wanted.to_owned(),
                false => one_byte_more(&capacity),
            },
            capacity,
        };
    }
    match (lacks, given_up) {
        (true, None) => Step::Growing { capacity },
        (true, Some(why)) => Step::Infeasible { capacity, why },
        (false, _) if is_smaller(wanted, &requested) && is_smaller(wanted, &capacity) => {
            Step::Larger { capacity }
        }
        (false, _) => Step::Nothing,
    }
}

/// Returns the capacity of a claim's volume.
pub(super) fn capacity(status: &PersistentVolumeClaimStatus) -> Option<String> {
    let capacity = status.capacity.as_ref()?.get("storage")?;
    Some(capacity.0.clone())
}

/// Returns the error with which the storage driver abandoned an expansion, if any.
fn given_up(status: &PersistentVolumeClaimStatus) -> Option<String> {
    let resizing = status.allocated_resource_statuses.as_ref()?;
    let resizing = resizing.get("storage")?;
    // Named `…ResizeFailed` before Kubernetes 1.31.
    if !resizing.ends_with("Infeasible") && !resizing.ends_with("Failed") {
        return None;
    }
    let mut conditions = status.conditions.iter().flatten();
    let told = conditions.find(|condition| condition.type_.ends_with("ResizeError"));
    let told = told.and_then(|condition| condition.message.clone());
    Some(told.unwrap_or_else(|| resizing.clone()))
}

/// Returns whether a claim is unbound and would get an empty volume, so that it can safely be
/// recreated.
pub(super) fn is_vacant(claim: &PersistentVolumeClaim) -> bool {
    claim.spec.as_ref().is_some_and(|spec| {
        spec.volume_name.is_none()
            && spec.selector.is_none()
            && spec.data_source.is_none()
            && spec.data_source_ref.is_none()
    })
}

/// Returns the size requested by a StatefulSet's claim template.
pub(super) fn template_size(set: &StatefulSet) -> Option<&str> {
    requested(template(set)?)
}

fn requested(claim: &PersistentVolumeClaimSpec) -> Option<&str> {
    let resources = claim.resources.as_ref()?;
    let size = resources.requests.as_ref()?.get("storage")?;
    Some(&size.0)
}

/// Returns whether a StatefulSet's claim template has a different size or class. Templates are
/// immutable, so a change requires replacing the StatefulSet while orphaning its pods.
pub(super) fn is_another_template(set: &StatefulSet, size: &str, class: Option<&str>) -> bool {
    let Some(claim) = template(set) else {
        return false;
    };
    let same_size = template_size(set).is_some_and(|has| is_same_amount(has, size));
    !same_size || claim.storage_class_name.as_deref() != class
}

fn template(set: &StatefulSet) -> Option<&PersistentVolumeClaimSpec> {
    let templates = set.spec.as_ref()?.volume_claim_templates.as_ref()?;
    templates.first()?.spec.as_ref()
}

fn amount(quantity: &str) -> Option<f64> {
    Quantity(quantity.to_owned()).amount()
}

/// Returns whether one quantity is less than another, or false if either cannot be parsed.
fn is_smaller(quantity: &str, than: &str) -> bool {
    let amounts = amount(quantity).zip(amount(than));
    amounts.is_some_and(|(one, other)| one < other)
}

fn one_byte_more(capacity: &str) -> String {
    format!("{:.0}", amount(capacity).unwrap_or_default() + 1.0)
}
