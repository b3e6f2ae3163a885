//! Pure decisions about a broker that stays down: which replicas are copied, whether that needs a
//! spare broker, and when a lost volume is given up (ADR 72).

pub(super) mod report;
pub(super) mod waits;

use headwater_crds::{BROKERS_MAX, Cluster, Reason};
use headwater_proto::internal::v1::{GetMembersResponse, Member, RepairProgress};
use k8s_openapi::jiff::Timestamp;

use super::dereference::ObservedState;
use super::slot::Slot;
use super::volume::StrandedVolume;
use super::{nodes, observe};

/// The smallest quorum that tolerates a failure.
pub(super) const VOTERS_MIN: i32 = 3;
/// The finding of a leader whose log only a fenced broker can confirm.
const LEADER_UNVERIFIED: &str = "LEADER_UNVERIFIED";

/// The live brokers' disk space for a repair. They check it only when a repair is requested.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Space {
    Presumed,
    Lacking,
}

/// Returns the fenced member of a slot, once the stored status shows that its wait is over.
fn overdue_member<'a>(slot: &Slot, quorum: &'a GetMembersResponse) -> Option<&'a Member> {
    waits::fenced_member(slot, quorum).filter(|_| slot.last_status.repairing)
}

fn holds_nothing(member: &Member) -> bool {
    member.repair == Some(RepairProgress::default())
}

/// Whether a slot's broker is down, and all its replicas are on other brokers.
pub(super) fn is_repaired(slot: &Slot, quorum: &GetMembersResponse) -> bool {
    overdue_member(slot, quorum).is_some_and(holds_nothing)
}

/// Whether a slot's broker is live and not stopping, or is repaired. No step must wait for it.
pub(super) fn is_settled(slot: &Slot, quorum: &GetMembersResponse) -> bool {
    let is_live = slot.member(quorum).is_some_and(|member| !member.fenced);
    (is_live && !slot.is_pod_terminating()) || is_repaired(slot, quorum)
}

/// Whether a broker has returned, or left, since its repair began.
pub(super) fn has_ended(observed: &ObservedState) -> bool {
    observed.quorum.as_ref().is_some_and(|quorum| {
        let mut repairing = observed.slots.iter().filter(|it| it.last_status.repairing);
        repairing.any(|slot| waits::fenced_member(slot, quorum).is_none())
    })
}

/// Whether the brokers' findings could be read, and name no unverified leader. Such a leader may lack
/// records that only the fenced broker has, and moving that broker's replicas would discard them.
fn are_leaders_verified(observed: &ObservedState) -> bool {
    let findings = observed.findings.as_ref();
    findings.is_some_and(|all| all.iter().all(|it| it.reason != LEADER_UNVERIFIED))
}

/// Returns the brokers whose replicas should start to move now.
pub(super) fn due_members<'a>(
    observed: &ObservedState,
    quorum: &'a GetMembersResponse,
) -> Option<Vec<&'a Member>> {
    let members: Vec<&Member> = observed
        .slots
        .iter()
        .filter_map(|slot| overdue_member(slot, quorum))
        .filter(|member| member.repair.is_some_and(|it| it.movable > 0))
        .collect();
    (!members.is_empty() && are_leaders_verified(observed)).then_some(members)
}

/// Returns the number of slots among which enough brokers are up for every partition's replicas
/// and for the quorum. Those beyond `spec.replicas` are spare brokers.
pub(super) fn slot_count(cluster: &Cluster, observed: &ObservedState) -> i32 {
    let replicas = cluster.replicas();
    let Some(quorum) = &observed.quorum else {
        return replicas;
    };
    let (regular, spares) = observed.split_slots_at(replicas);
    let has_spare = spares
        .iter()
        .any(|slot| slot.member(quorum).is_some() || is_starting(slot));
    let is_down = |slot: &Slot| {
        let Some(member) = slot.member(quorum) else {
            // The slot has a new volume, so it is itself the place for a new broker.
            return false;
        };
        let is_refilled = slot.stranded == Some(StrandedVolume::LostWithNode)
            && has_enough_copies(slot, member, quorum, Space::Presumed);
        // A spare that has joined cannot simply be deleted. So none is added if it could take the only node
        // for the slot's own pod.
        let competes = is_refilled || spares.iter().any(|spare| occupies_node_of(spare, slot));
        overdue_member(slot, quorum).is_some() && (has_spare || !competes)
    };
    if !regular.iter().any(is_down) {
        return replicas;
    }
    // The removal of a spare is cancelled when it is needed, but that of a regular broker is not.
    let is_leaving = |slot: &Slot| slot.member(quorum).is_some_and(|member| member.leaving);
    let unusable = regular.iter().filter(|it| is_down(it) || is_leaving(it));
    let required = quorum.replication_factor_max.max(VOTERS_MIN).min(replicas);
    let mut usable = replicas - unusable.count() as i32;
    let mut count = replicas;
    while usable < required && count < BROKERS_MAX as i32 {
        usable += i32::from(!observed.slots.get(count as usize).is_some_and(is_down));
        count += 1;
    }
    count
}

/// Whether a pod has a node, and its broker has not reported an empty disk yet. It must run until
/// then, because only that report lets the operator delete its claim.
fn is_starting(slot: &Slot) -> bool {
    slot.node_name().is_some()
        && !slot.is_pod_terminating()
        && observe::blocker(slot).is_none_or(|it| it.reason() == Reason::BrokerNotReady)
}

/// Whether `spare` is on a node that the pod of `slot` is waiting for. When a node returns, the
/// scheduler may give it to a pending spare first.
fn occupies_node_of(spare: &Slot, slot: &Slot) -> bool {
    let (Some(node), Some(volume)) = (spare.node.found(), slot.volume.found()) else {
        return false;
    };
    let can_mount = volume
        .affinity
        .as_ref()
        .is_none_or(|it| nodes::matches(node, it));
    let is_recreated_there = (slot.pod.is_none() || slot.is_pod_terminating())
        && slot.node.found().is_some_and(|own| own.name == node.name);
    spare.node_name().is_some()
        && (can_mount && slot.unschedulable().is_some() || is_recreated_there)
}

/// Whether the data of a fenced member is safe without its volume.
///
/// Each partition either has all its replicas elsewhere, or no other broker can take one. Then the
/// slot itself is the place for the missing copy, and all others must be in sync, at least two.
/// Another broker that is down and still needed suggests a wider, transient fault.
fn has_enough_copies(
    slot: &Slot,
    member: &Member,
    quorum: &GetMembersResponse,
    space: Space,
) -> bool {
    let is_copied = match member.repair {
        Some(it) => {
            it.copying + it.without_source + it.at_risk == 0
                && (it.movable == 0 || space == Space::Lacking)
        }
        // A broker before 0.3.0 reports no progress. If a repair has begun, its state is unknown then.
        None => !slot.last_status.repairing,
    };
    let is_needed = |other: &Member| {
        other != member && other.fenced && !other.only_last_copies && !holds_nothing(other)
    };
    is_copied && quorum.partitions_unavailable == 0 && !quorum.members.iter().any(is_needed)
}

/// Returns the member whose volume was lost with its Node, once it should be given up.
pub(super) fn member_to_abandon<'a>(
    cluster: &Cluster,
    slot: &Slot,
    observed: &'a ObservedState,
    now: Timestamp,
    space: Space,
) -> Option<&'a Member> {
    let quorum = observed.quorum.as_ref()?;
    let member = slot.member(quorum).filter(|member| member.fenced)?;
    // A broker that is about to join can take the missing copies first.
    let is_joining = |other: &Slot| {
        other.broker.is_some() && other.member(quorum).is_none() && !other.is_retired(quorum)
    };
    let is_due = now >= waits::abandon_time(cluster, slot, now)?
        && has_enough_copies(slot, member, quorum, space)
        && (holds_nothing(member) || !observed.slots.iter().any(is_joining));
    is_due.then_some(member)
}
