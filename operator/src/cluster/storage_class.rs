//! Pure decisions about the move to another StorageClass.
//!
//! One spare broker joins. Then each broker in turn moves its replicas to the others, leaves, and
//! joins again with a new volume. The spare leaves last. No partition ever has fewer copies.

use headwater_crds::{Cluster, ClusterSpec};
use headwater_proto::internal::v1::{GetMembersResponse, Member};

use super::dereference::ObservedState;
use super::slot::Slot;

/// Whether a slot has a volume of another class than the spec names. A claim without a class was
/// bound manually, and stays.
pub(super) fn is_outdated(spec: &ClusterSpec, slot: &Slot) -> bool {
    let claim = slot.claim.as_ref().and_then(|claim| claim.spec.as_ref());
    let bound = claim.filter(|claim| claim.volume_name.is_some());
    let class = bound.and_then(|claim| claim.storage_class_name.as_ref());
    let classes = class
        .filter(|it| !it.is_empty())
        .zip(spec.storage.class_name.as_ref());
    classes.is_some_and(|(actual, desired)| actual != desired)
}

/// Returns the slots that stay in the cluster and need a new volume.
pub(super) fn outdated_slots<'a>(cluster: &Cluster, observed: &'a ObservedState) -> Vec<&'a Slot> {
    let (slots, _) = observed.split_slots_at(cluster.replicas());
    slots
        .iter()
        .filter(|slot| is_outdated(&cluster.spec, slot))
        .collect()
}

/// Returns the broker that should leave now, if any.
pub(super) fn next_to_leave<'a>(
    outdated: &[&Slot],
    quorum: &'a GetMembersResponse,
) -> Option<&'a Member> {
    let mut members = outdated.iter().filter_map(|slot| slot.member(quorum));
    if let Some(leaving) = members
        .clone()
        .find(|member| member.leaving && member.assigned)
    {
        return Some(leaving);
    }
    let is_settled =
        quorum.partitions_syncing == 0 && !quorum.members.iter().any(super::members::is_moving_out);
    members.next().filter(|_| is_settled)
}
