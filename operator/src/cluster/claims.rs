//! How much the claim of a broker asks for. Pure.

use headwater_crds::Quantity;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    PersistentVolumeClaim, PersistentVolumeClaimSpec, PersistentVolumeClaimStatus,
};

use crate::apply::is_same_amount;

/// What to do about the size of a claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The volume is as asked, or there is none yet.
    Nothing,
    /// Ask for another size in the claim.
    Ask {
        /// What it asks for now.
        from: String,
        /// What it shall ask for.
        size: String,
        /// What the volume has.
        capacity: String,
    },
    /// The claim asks for it and the volume is not that large yet.
    Growing {
        /// What the volume has.
        capacity: String,
    },
    /// The same, and the storage driver has given up.
    Infeasible {
        /// What the volume has.
        capacity: String,
        /// What the driver says.
        why: String,
    },
    /// The claim was made larger than is asked now, and so was the volume.
    Larger {
        /// What the volume has.
        capacity: String,
    },
}

/// Compares a claim with the size that is asked for. `template` is the size that was asked for before.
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
    // What somebody else has asked for in the claim is left to them, unless it is in the way.
    let is_ours = template.is_some_and(|size| is_same_amount(size, &requested));
    let is_void = is_smaller(wanted, &requested)
        && is_smaller(&capacity, &requested)
        && (is_ours || lacks && given_up.is_some());
    if is_void || lacks && is_smaller(&requested, wanted) {
        return Step::Ask {
            from: requested,
            // Kubernetes takes a growth back that has not come about, but only to more than the volume has.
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

/// What the volume of a claim has.
pub(super) fn capacity(status: &PersistentVolumeClaimStatus) -> Option<String> {
    let capacity = status.capacity.as_ref()?.get("storage")?;
    Some(capacity.0.clone())
}

/// Why a storage driver tries no more to make a volume larger.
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

/// Whether a claim has no volume and would get an empty one: it can be made anew.
pub(super) fn is_vacant(claim: &PersistentVolumeClaim) -> bool {
    claim.spec.as_ref().is_some_and(|spec| {
        spec.volume_name.is_none()
            && spec.selector.is_none()
            && spec.data_source.is_none()
            && spec.data_source_ref.is_none()
    })
}

/// The size that a StatefulSet's template asks for.
pub(super) fn template_size(set: &StatefulSet) -> Option<&str> {
    requested(template(set)?)
}

fn requested(claim: &PersistentVolumeClaimSpec) -> Option<&str> {
    let resources = claim.resources.as_ref()?;
    let size = resources.requests.as_ref()?.get("storage")?;
    Some(&size.0)
}

/// Whether a StatefulSet's template has another size or class. A template cannot be changed: another
/// one needs another StatefulSet, with the pod left as it is.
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

/// Whether one quantity is less than another. What cannot be read is not.
fn is_smaller(quantity: &str, than: &str) -> bool {
    let amounts = amount(quantity).zip(amount(than));
    amounts.is_some_and(|(one, other)| one < other)
}

fn one_byte_more(capacity: &str) -> String {
    format!("{:.0}", amount(capacity).unwrap_or_default() + 1.0)
}
