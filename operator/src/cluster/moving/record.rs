//! The two facts about a move that must outlive a pod. They are annotations of the claim, so they
//! survive a restart of the operator and end with the volume.

use headwater_crds::{Cluster, REPLACE_ANNOTATION};
use headwater_proto::internal::v1::BrokerState;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Map, Value, json};

use super::constraints::Constraints;
use crate::apply;
use crate::cluster::dereference::ObservedState;
use crate::cluster::slot::Slot;
use crate::cluster::{build, claims, restart};
use crate::context::Context;

/// Annotation with the [`Constraints`] under which a pod with this claim was last scheduled.
const CONSTRAINTS_ANNOTATION: &str = "headwater.dev/constraints";
/// Annotation with the UID of the pod that carried [`REPLACE_ANNOTATION`].
const REQUEST_ANNOTATION: &str = "headwater.dev/replace-requested-by";
/// Annotations that a spec must not put on every pod or claim. The brokers would move without end.
pub(in crate::cluster) const RESERVED_ANNOTATIONS: [&str; 3] = [
    REPLACE_ANNOTATION,
    CONSTRAINTS_ANNOTATION,
    REQUEST_ANNOTATION,
];

fn on_claim<'a>(slot: &'a Slot, key: &str) -> Option<&'a String> {
    slot.claim.as_ref()?.annotations().get(key)
}

fn request_on_pod(slot: &Slot) -> Option<&str> {
    let value = slot.pod.as_ref()?.annotations().get(REPLACE_ANNOTATION)?;
    Some(value)
}

/// Returns `None` until a pod has been scheduled with the slot's volume.
pub(super) fn last_constraints(slot: &Slot) -> Option<Constraints> {
    serde_json::from_str(on_claim(slot, CONSTRAINTS_ANNOTATION)?).ok()
}

/// Returns the UID of the pod whose request for a new volume is open. Removing the annotation from that
/// pod cancels the request. Its successors never had the annotation, so they cancel with `false`.
fn requester(slot: &Slot) -> Option<String> {
    let pod = slot.pod.as_ref().and_then(|pod| pod.uid());
    match request_on_pod(slot) {
        // Pods and claims are read separately, so the claim may already be the next one.
        Some("true") if slot.last_status.joined => pod,
        Some("false") => None,
        _ => on_claim(slot, REQUEST_ANNOTATION)
            .filter(|uid| Some(*uid) != pod.as_ref())
            .cloned(),
    }
}

pub(super) fn is_requested(slot: &Slot) -> bool {
    requester(slot).is_some()
}

/// Whether a pod has its new volume but still carries the request. A pod that was never scheduled
/// outlives its claim. It must be recreated before its broker joins, or it would be replaced again.
pub(in crate::cluster) fn has_served_request(slot: &Slot) -> bool {
    let is_empty = slot.claim.as_ref().is_none_or(claims::is_unprovisioned)
        || slot
            .broker_if(BrokerState::Unformed)
            .is_some_and(|it| it.disk_empty);
    request_on_pod(slot) == Some("true") && is_empty && !slot.is_ready()
}

/// Returns the constraints to record for a slot whose pod is scheduled. Those of the template are
/// preferred, because only they can be compared with the spec.
fn current_constraints(observed: &ObservedState, slot: &Slot) -> Option<Constraints> {
    slot.node_name()?;
    let set = observed.stateful_set.as_ref()?;
    let template = Constraints::of_set(set)?;
    if restart::is_updated(set, slot) == Some(true) {
        return Some(template);
    }
    if last_constraints(slot).is_some() {
        return None;
    }
    if template.are_used_by(slot) {
        return Some(template);
    }
    Some(Constraints::of_pod(slot.pod.as_ref()?.spec.as_ref()?))
}

/// Returns the annotations to change, as in a merge patch.
fn changes(observed: &ObservedState, slot: &Slot) -> Map<String, Value> {
    let mut changes = Map::new();
    if let Some(current) = current_constraints(observed, slot)
        && last_constraints(slot).as_ref() != Some(&current)
    {
        let text = json!(current).to_string();
        changes.insert(CONSTRAINTS_ANNOTATION.to_owned(), json!(text));
    }
    let requester = requester(slot);
    if requester.as_ref() != on_claim(slot, REQUEST_ANNOTATION) {
        changes.insert(REQUEST_ANNOTATION.to_owned(), json!(requester));
    }
    changes
}

/// Brings the claims' annotations up to date, in the API server and in `observed`. It must precede any
/// change of the StatefulSet, whose template may be the only source of the old constraints.
pub(in crate::cluster) async fn update_claims(
    context: &Context,
    cluster: &Cluster,
    observed: &mut ObservedState,
) -> kube::Result<()> {
    let namespace = cluster.namespace().unwrap_or_default();
    let api: Api<PersistentVolumeClaim> = Api::namespaced(context.client.clone(), &namespace);
    let slots = observed.slots.iter();
    let all_changes: Vec<_> = slots.map(|slot| changes(observed, slot)).collect();
    for (slot, changes) in observed.slots.iter_mut().zip(all_changes) {
        let Some(claim) = slot.claim.as_mut().filter(|claim| {
            !changes.is_empty() && build::belongs_to_cluster(*claim, &cluster.name_any())
        }) else {
            continue;
        };
        let patch = Patch::Merge(json!({"metadata": {"uid": claim.uid(), "annotations": changes}}));
        let name = claim.name_any();
        let parameters = PatchParams::default();
        let patched = api.patch(&name, &parameters, &patch).await;
        apply::ignore_not_found(patched.map(|patched| claim.metadata = patched.metadata))?;
    }
    Ok(())
}
