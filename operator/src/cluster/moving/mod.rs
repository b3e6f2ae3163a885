//! Pure decisions about moving brokers to new volumes, and so to other machines (ADR 0073).
//!
//! One spare broker joins. Then each broker that needs a new volume moves its replicas to the others,
//! leaves, and joins again with an empty one. The spare leaves last. No partition ever has fewer copies.

mod constraints;
mod record;
mod report;
mod schedule;
mod template;

use std::collections::BTreeSet;

use headwater_crds::{BROKERS_MAX, Cluster, ClusterSpec};
use headwater_proto::internal::v1::GetMembersResponse;

use self::constraints::Constraints;
pub(super) use self::record::{RESERVED_ANNOTATIONS, has_served_request, update_claims};
pub(super) use self::report::{describe, report_blocked};
pub(super) use self::schedule::{Horizon, allows_other_rack};
use self::schedule::{Obstacle, Scheduler};
pub(super) use self::template::{Override, restart_obstacle};
use super::dereference::ObservedState;
use super::members::{self, Step};
use super::repair;
use super::slot::Slot;

/// Whether a slot can keep its volume.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Verdict {
    Keep,
    Replace,
    /// `spec.pod` has changed, and the Nodes or the volume cannot be read. The text says why.
    Unknown(String),
}

/// The one rule for a new volume: it has another class, its replacement was requested, or an edit of
/// `spec.pod` excludes every node that can mount it.
///
/// A change to the nodes alone never moves a broker. A label or taint may be a mistake, and a zone may
/// be without nodes for a while.
fn verdict(cluster: &Cluster, observed: &ObservedState, slot: &Slot) -> Verdict {
    if has_other_class(&cluster.spec, slot) || record::is_requested(slot) {
        return Verdict::Replace;
    }
    let desired = Constraints::of_spec(&cluster.spec);
    let last = record::last_constraints(slot).filter(|it| !it.selects_same_nodes(&desired));
    let Some(last) = last else {
        return Verdict::Keep;
    };
    let follows =
        |it: &Constraints| schedule::follows(cluster, observed, slot, it, Horizon::Eventually);
    // The edit is the cause only if the volume had a node before it. An old pool is often tainted
    // before the edit, so the comparison is repeated without regard to taints.
    let is_excluded_despite_taints = || {
        follows(&last.tolerating_all_taints()).is_ok()
            && follows(&desired.tolerating_all_taints()).is_err()
    };
    match follows(&desired) {
        Err(Obstacle::NoNode(_)) if follows(&last).is_ok() || is_excluded_despite_taints() => {
            Verdict::Replace
        }
        Ok(()) | Err(Obstacle::NoNode(_)) => Verdict::Keep,
        Err(Obstacle::Unknown(why)) => Verdict::Unknown(why),
    }
}

/// Whether a slot has a volume of another class than the spec names. A claim without a class was
/// bound manually, and stays.
pub(super) fn has_other_class(spec: &ClusterSpec, slot: &Slot) -> bool {
    let claim = slot.claim.as_ref().and_then(|claim| claim.spec.as_ref());
    let bound = claim.filter(|claim| claim.volume_name.is_some());
    let class = bound.and_then(|claim| claim.storage_class_name.as_ref());
    let classes = class
        .filter(|it| !it.is_empty())
        .zip(spec.storage.class_name.as_ref());
    classes.is_some_and(|(actual, desired)| actual != desired)
}

fn has_other_constraints(spec: &ClusterSpec, slot: &Slot) -> bool {
    record::last_constraints(slot)
        .is_some_and(|last| !last.selects_same_nodes(&Constraints::of_spec(spec)))
}

/// Whether a slot may need a new volume, as far as its pod and its claim show.
pub(super) fn may_need_new_volume(spec: &ClusterSpec, slot: &Slot) -> bool {
    has_other_class(spec, slot) || record::is_requested(slot) || has_other_constraints(spec, slot)
}

/// Whether a slot has yet to move. An unknown verdict starts no move. But it counts while there is a
/// spare, so that one failed read does not undo a move.
pub(super) fn is_outdated(cluster: &Cluster, observed: &ObservedState, slot: &Slot) -> bool {
    let (_, surplus) = observed.split_slots_at(cluster.replicas());
    match verdict(cluster, observed, slot) {
        Verdict::Keep => false,
        Verdict::Replace => true,
        Verdict::Unknown(_) => surplus.first().is_some_and(|spare| spare.pod.is_some()),
    }
}

/// Returns the slots that stay in the cluster and have yet to move. They need one spare broker.
pub(super) fn outdated_slots<'a>(cluster: &Cluster, observed: &'a ObservedState) -> Vec<&'a Slot> {
    let (slots, _) = observed.split_slots_at(cluster.replicas());
    let outdated = slots.iter().filter(|it| is_outdated(cluster, observed, it));
    outdated.collect()
}

/// Returns why no broker may start to leave. The whole move is planned, so that it does not stop
/// halfway for a cause that was known at its start.
fn obstacle(cluster: &Cluster, observed: &ObservedState) -> Option<String> {
    let (slots, surplus) = observed.split_slots_at(cluster.replicas());
    let mut moving = Vec::new();
    for slot in slots {
        match verdict(cluster, observed, slot) {
            Verdict::Keep => {}
            Verdict::Replace => moving.push(slot),
            Verdict::Unknown(why) => return Some(report::unknown(&slot.name, &why)),
        }
    }
    let first = *moving.first()?;
    if slots.len() >= BROKERS_MAX {
        return Some(format!(
            "a move needs one spare broker, and a cluster has at most {BROKERS_MAX}; lower spec.replicas first"
        ));
    }
    let mut scheduler = match Scheduler::new(cluster, observed) {
        Ok(scheduler) => scheduler,
        Err(why) => return Some(report::unknown(&first.name, &why)),
    };
    let pod = Constraints::of_spec(&cluster.spec).admitted_like(first);
    let spare = surplus.first().filter(|it| it.node_name().is_none());
    if let Some(spare) = spare
        && let Err(why) = scheduler.assign(&spare.name, &pod, spare.volume_affinity())
    {
        return Some(report::no_node(
            &format!("the spare pod {}", spare.name),
            &why,
        ));
    }
    let crowding = crowding(cluster, slots, &moving, scheduler.nodes_admitting(&pod));
    let without_node = moving.iter().find_map(|slot| {
        let why = scheduler.assign(&slot.name, &pod, None).err()?;
        let subject = format!("pod {} with a new volume, while the spare runs", slot.name);
        Some(report::no_node(&subject, &why))
    });
    without_node.or(crowding)
}

/// Reports a move that would pin the brokers to too few nodes for the quorum to survive the loss of
/// one. The default spread is only a preference, and an autoscaler adds just the spare's node. An
/// annotation on each moving pod accepts that risk.
fn crowding<'a>(
    cluster: &Cluster,
    slots: &'a [Slot],
    moving: &[&Slot],
    mut after: BTreeSet<&'a String>,
) -> Option<String> {
    let pod = &moving.iter().find(|it| !record::is_requested(it))?.name;
    let before: BTreeSet<&String> = slots.iter().filter_map(Slot::node_name).collect();
    let is_staying = |slot: &&Slot| moving.iter().all(|it| it.name != slot.name);
    after.extend(slots.iter().filter(is_staying).filter_map(Slot::node_name));
    let required = before.len().min(repair::VOTERS_MIN as usize);
    (after.len() < required).then(|| report::too_few_nodes(cluster, pod, after.len(), required))
}

/// Returns the removal that is due, if any. All other brokers must be live or repaired, including
/// the spare.
pub(super) fn next_step<'a>(
    cluster: &Cluster,
    observed: &ObservedState,
    quorum: &'a GetMembersResponse,
) -> Option<Step<'a>> {
    let (desired, _) = observed.split_slots_at(members::desired_count(cluster, observed));
    let others_are_settled = |slot: &Slot| {
        desired
            .iter()
            .all(|it| it.name == slot.name || repair::is_settled(it, quorum))
    };
    let outdated = outdated_slots(cluster, observed);
    let mut candidates = outdated
        .iter()
        .filter(|slot| others_are_settled(slot) && quorum.partitions_unavailable == 0)
        .filter_map(|slot| Some((*slot, slot.member(quorum)?)));
    let step = |(slot, member)| Step::Move {
        member,
        changes_class: has_other_class(&cluster.spec, slot),
    };
    if let Some(leaving) = candidates.clone().find(|(_, it)| it.leaving && it.assigned) {
        return Some(step(leaving));
    }
    if quorum.members.iter().any(members::is_moving_out) {
        return None;
    }
    // The replicas of a fenced broker never catch up, so its move does not wait for full ISRs.
    let is_synced = quorum.partitions_syncing == 0;
    let next = candidates.find(|(_, it)| !it.leaving && (it.fenced || is_synced))?;
    obstacle(cluster, observed).is_none().then(|| step(next))
}
