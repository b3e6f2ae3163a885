//! Pure decisions about which brokers join, leave or are replaced. Each step depends only on the
//! pods, the claims and the quorum, so a new operator can resume wherever the previous one stopped.

use headwater_crds::{BROKERS_MAX, Cluster, Finding, Readiness, Reason, Severity};
use headwater_proto::internal::v1::{BrokerState, GetMembersResponse, Member};
use k8s_openapi::jiff::Timestamp;

use super::dereference::ObservedState;
use super::repair::Space;
use super::slot::Slot;
use super::{build, claims, moving, repair, restart};

/// A membership operation to request from the cluster.
pub(super) enum Step<'a> {
    /// Join the empty broker in this slot to the cluster.
    Join(&'a Slot),
    /// Replace a broker that lost its volume. The old broker gives up its node name so that a new
    /// broker can join under it. Its replicas later move to the new broker.
    Replace {
        old: &'a Member,
        new: Option<&'a Member>,
    },
    /// Abandon a broker whose volume was lost with its node. The broker gives up its node name, and
    /// its claim is deleted.
    Abandon(&'a Slot, &'a Member),
    /// Move the replicas of these fenced brokers to live ones. The brokers stay members.
    Repair(Vec<&'a Member>),
    /// Remove these brokers.
    ScaleIn(Vec<&'a Member>),
    /// Remove this broker, so that its slot gets a new volume.
    Move {
        member: &'a Member,
        changes_class: bool,
    },
    /// Add the replicas that a restore or a recovery has left out.
    AddReplicas,
    /// Cancel the removal of a broker that is needed again.
    CancelRemoval(&'a Member),
    SetRack(&'a Member, &'a str),
    /// Rebalance the replicas across the set of brokers with this digest.
    Rebalance(String),
    ElectPreferredLeaders,
}

impl Step<'_> {
    /// Whether the step removes a broker that the stored status does not show as `joined` yet. Such
    /// a step must wait for the status update: the operator deletes a former member's volume claim
    /// only if the status shows that it had joined.
    pub(super) fn removes_unrecorded_member(&self, slots: &[Slot]) -> bool {
        let removed = match self {
            Step::ScaleIn(members) => members.as_slice(),
            Step::Move { member, .. } | Step::Abandon(_, member) => std::slice::from_ref(member),
            _ => return false,
        };
        slots
            .iter()
            .filter(|slot| slot.claim.is_some() && !slot.last_status.joined)
            .filter_map(Slot::storage_id)
            .any(|storage| removed.iter().any(|member| member.storage_id == *storage))
    }
}

/// Returns the Cluster with a definite [`Cluster::replicas`]. Without `spec.replicas`, it keeps the
/// brokers that it has.
pub(super) fn with_replica_count(cluster: &Cluster, observed: &ObservedState) -> Cluster {
    let mut cluster = cluster.clone();
    if cluster.spec.replicas.is_some() {
        return cluster;
    }
    let last = observed
        .slots
        .iter()
        .rposition(|slot| slot.pod.is_some() || slot.claim.is_some());
    let in_set = observed
        .stateful_set
        .as_ref()
        .and_then(|set| set.spec.as_ref()?.replicas);
    let running = in_set
        .unwrap_or(last.map_or(1, |last| last as i32 + 1))
        .max(1);
    let was_unset = cluster
        .last_valid_spec()
        .is_some_and(|spec| spec.replicas.is_none());
    let has_spare = observed
        .slots
        .iter()
        .any(|slot| slot.last_status.repairing || moving::may_need_new_volume(&cluster.spec, slot));
    let desired = &mut cluster.status.get_or_insert_default().desired_replicas;
    let kept = desired.filter(|desired| was_unset || has_spare && desired + 1 == running);
    *desired = Some(kept.unwrap_or(running));
    cluster
}

/// Returns the number of brokers that should be members now, including spare ones. A move and a
/// repair share theirs.
pub(super) fn desired_count(cluster: &Cluster, observed: &ObservedState) -> i32 {
    let has_spare = !moving::outdated_slots(cluster, observed).is_empty();
    (cluster.replicas() + i32::from(has_spare))
        .max(repair::slot_count(cluster, observed))
        .min(BROKERS_MAX as i32)
}

/// Whether the spec asks for the removal of a slot's broker, or did when that removal began.
pub(super) fn is_removal_planned(cluster: &Cluster, observed: &ObservedState, slot: &Slot) -> bool {
    let (_, surplus) = observed.split_slots_at(cluster.replicas());
    let may_be_leaving = observed
        .quorum
        .as_ref()
        .is_none_or(|quorum| slot.member(quorum).is_some_and(|member| member.leaving));
    surplus.iter().any(|it| it.name == slot.name)
        || moving::is_outdated(cluster, observed, slot)
        || slot.last_status.removal_planned && may_be_leaving
}

/// Whether a broker is leaving and will be gone without an administrator's decision.
pub(super) fn is_moving_out(member: &Member) -> bool {
    member.leaving && !member.only_last_copies
}

/// Returns the number of pods that the StatefulSet needs. A pod is not removed until the quorum
/// confirms that its broker has left.
pub(super) fn required_pod_count(cluster: &Cluster, observed: &ObservedState) -> i32 {
    if observed.is_broker_version_too_old() {
        return 1;
    }
    let formed = observed.secret.as_ref().is_some_and(|secret| secret.formed);
    let is_needed = |slot: &Slot| match &observed.quorum {
        Some(quorum) => slot.members(quorum).next().is_some(),
        None if formed => {
            slot.pod.is_some() && !slot.is_pod_terminating()
                || slot.claim.is_some() && !slot.is_claim_terminating()
        }
        // The Secret does not say that the cluster was formed, but it may have been lost and
        // recreated. Keep every pod that is ready or was known to have a broker ID.
        None => slot.is_ready() || slot.last_status.broker_id.is_some(),
    };
    let last = observed.slots.iter().rposition(is_needed);
    last.map_or(0, |last| last as i32 + 1)
        .max(desired_count(cluster, observed))
}

/// Returns the slots whose claims can safely be deleted, because their broker has left or none ever
/// joined.
pub(super) fn reclaimable_slots<'a>(
    cluster: &Cluster,
    observed: &'a ObservedState,
) -> Vec<&'a Slot> {
    let Some(quorum) = &observed.quorum else {
        return Vec::new();
    };
    let (remaining, surplus) = observed.split_slots_at(required_pod_count(cluster, observed));
    // A claim is deleted in two cases. If its broker has left, wait until the StatefulSet has
    // shrunk, because the StatefulSet would recreate the claim. If its volume is empty, delete it
    // while the pod still runs, because only a running broker can confirm that the volume is empty.
    let surplus = surplus.iter().filter(|slot| {
        has_left(slot, quorum) && !is_in_stateful_set(slot, observed) || is_empty(slot)
    });
    // Slots within `spec.replicas` whose broker has left also lose their claim. They then get an
    // empty volume and join as new brokers.
    let desired = remaining
        .iter()
        .take(desired_count(cluster, observed) as usize)
        .filter(|slot| has_left(slot, quorum));
    surplus
        .chain(desired)
        .filter(|slot| !slot.is_claim_terminating())
        .collect()
}

/// Whether the slot's broker has left the cluster, and the status shows that it had joined while it
/// used this claim. The second condition protects a volume that someone has restored manually,
/// which may hold records that the cluster has declared lost.
fn has_left(slot: &Slot, quorum: &GetMembersResponse) -> bool {
    slot.last_status.joined && slot.is_retired(quorum)
}

fn is_empty(slot: &Slot) -> bool {
    slot.broker_if(BrokerState::Unformed)
        .is_some_and(|broker| broker.disk_empty)
        || slot.claim.as_ref().is_some_and(claims::is_unprovisioned)
}

fn is_in_stateful_set(slot: &Slot, observed: &ObservedState) -> bool {
    let set = observed.stateful_set.as_ref();
    set.is_some_and(|set| {
        restart::slots_of(set, observed)
            .iter()
            .any(|it| it.name == slot.name)
    })
}

/// Reports the volume claims that no pod and no member uses. The operator keeps them, because it
/// cannot prove that deleting them is safe.
pub(super) fn unused_claim_finding(observed: &ObservedState) -> Option<Finding> {
    let quorum = observed.quorum.as_ref()?;
    let pod_count = observed.stateful_set.as_ref()?.spec.as_ref()?.replicas?;
    let (_, surplus) = observed.split_slots_at(pod_count);
    let names: Vec<String> = surplus
        .iter()
        .filter(|slot| slot.claim.is_some() && !slot.is_claim_terminating())
        .filter(|slot| slot.pod.is_none() && slot.members(quorum).next().is_none())
        .filter(|slot| !has_left(slot, quorum) && !is_empty(slot))
        .map(|slot| build::claim_name(&slot.name))
        .collect();
    (!names.is_empty()).then(|| Finding {
        severity: Severity::Warning,
        reason: Finding::UNUSED_CLAIM.to_owned(),
        subject: names.join(", "),
        message: "no broker uses these claims; the operator keeps them because it cannot verify \
                  that they hold no records"
            .to_owned(),
        remedy: "back up any data you need, then delete the claims".to_owned(),
    })
}

/// Reports a slot that has the volume of a former broker. The operator does not delete such a
/// volume.
pub(super) fn report_former_broker_volume(
    slots: &[Slot],
    observed: &ObservedState,
) -> Option<Readiness> {
    let quorum = observed.quorum.as_ref()?;
    let slot = slots
        .iter()
        .find(|slot| slot.is_retired(quorum) && !slot.last_status.joined)?;
    Some(Readiness::Stalled {
        reason: Reason::StorageLost,
        message: format!(
            "the volume of claim {} belongs to a broker that has left the cluster; back up any \
             data you need, then delete the claim",
            build::claim_name(&slot.name)
        ),
    })
}

/// Reports the topics whose last copy was on a lost volume.
pub(super) fn report_last_copies(observed: &ObservedState) -> Option<Readiness> {
    let members = &observed.quorum.as_ref()?.members;
    let old = members.iter().find(|member| member.only_last_copies)?;
    Some(Readiness::Stalled {
        reason: Reason::StorageLost,
        message: format!(
            "pod {} has lost its volume, which had the last copy of partitions of {}; all other topics are \
             repaired. Restore the volume of claim {}, or give up those records: `headwater broker replace {} \
             --accept-loss`",
            old.node_name,
            old.last_copy_topics.join(", "),
            build::claim_name(&old.node_name),
            old.broker_id
        ),
    })
}

/// Returns the steps that are due. They are independent of each other.
pub(super) fn plan<'a>(
    cluster: &Cluster,
    observed: &'a ObservedState,
    now: Timestamp,
) -> Vec<Step<'a>> {
    let Some(quorum) = &observed.quorum else {
        return Vec::new();
    };
    let (desired, _) = observed.split_slots_at(desired_count(cluster, observed));
    let outdated = moving::outdated_slots(cluster, observed);
    let step_for = |slot: &'a Slot| {
        let is_outdated = outdated.iter().any(|it| it.name == slot.name);
        next_step_for_slot(slot, is_outdated, observed, quorum).or_else(|| {
            let member = repair::member_to_abandon(cluster, slot, observed, now, Space::Presumed)?;
            Some(Step::Abandon(slot, member))
        })
    };
    let mut steps: Vec<Step<'a>> = desired.iter().filter_map(step_for).collect();
    steps.extend(repair::due_members(observed, quorum).map(Step::Repair));
    let has_all_slots = desired.len() == desired_count(cluster, observed) as usize;
    if !steps.is_empty() || !has_all_slots {
        return steps;
    }
    let next_move = || moving::next_step(cluster, observed, quorum);
    if !desired.iter().all(|slot| repair::is_settled(slot, quorum)) {
        // A broker that is down may itself be the one to move.
        return Vec::from_iter(next_move());
    }
    let step = if quorum.topics_missing_replicas > 0 {
        Some(Step::AddReplicas)
    } else if quorum.partitions_unavailable > 0 {
        None
    } else if let Some(scale_in) = scale_in(cluster, observed, quorum) {
        Some(scale_in)
    } else if !outdated.is_empty() {
        next_move()
    } else {
        // Clients could not follow a leadership to a broker whose name is stale.
        balance(cluster, quorum).filter(|_| observed.stale_name().is_none())
    };
    Vec::from_iter(step)
}

/// Returns the step that is due once the brokers have rejected a repair for lack of space.
pub(super) fn plan_without_space<'a>(
    cluster: &Cluster,
    observed: &'a ObservedState,
    now: Timestamp,
) -> Option<Step<'a>> {
    let (desired, _) = observed.split_slots_at(desired_count(cluster, observed));
    desired.iter().find_map(|slot| {
        let member = repair::member_to_abandon(cluster, slot, observed, now, Space::Lacking)?;
        Some(Step::Abandon(slot, member))
    })
}

/// Returns the next step towards making a slot's broker a full member.
fn next_step_for_slot<'a>(
    slot: &'a Slot,
    is_outdated: bool,
    observed: &ObservedState,
    quorum: &'a GetMembersResponse,
) -> Option<Step<'a>> {
    let broker = slot
        .broker
        .as_ref()
        .filter(|_| !slot.is_pod_terminating())?;
    let mut former = slot
        .members(quorum)
        .filter(|member| member.storage_id != broker.storage_id);
    let is_empty = broker.state() == BrokerState::Unformed;
    // A volume that was restored after its replacement needs its name back from the successor.
    let is_restored = slot
        .member(quorum)
        .is_some_and(|it| it.leaving && it.fenced);
    if is_empty || is_restored {
        let Some(old) = former.find(|old| !(old.leaving && old.fenced)) else {
            return is_empty.then_some(Step::Join(slot));
        };
        let is_in_other_slot = observed
            .brokers()
            .any(|other| other.storage_id == old.storage_id);
        return (old.fenced && !is_in_other_slot).then_some(Step::Replace { old, new: None });
    }
    let member = slot.member(quorum).filter(|member| !member.fenced)?;
    if member.leaving {
        // An administrator's decommission runs to its end, and the slot then gets a new volume. A
        // broker that has returned during its replacement was not decommissioned by one.
        let has_returned = member.assigned || former.next().is_some();
        let is_cancelled = !is_outdated && (slot.last_status.removal_planned || has_returned);
        return is_cancelled.then_some(Step::CancelRemoval(member));
    }
    if let Some(zone) = &slot.zone
        && *zone != member.rack
        && quorum.members.len() > 1
    {
        return Some(Step::SetRack(member, zone));
    }
    let old = former.find(|old| old.assigned && !old.only_last_copies)?;
    Some(Step::Replace {
        old,
        new: Some(member),
    })
}

/// Returns the members whose pod ordinals are beyond the desired count, whether or not those pods
/// exist.
fn surplus_members<'a>(
    cluster: &Cluster,
    observed: &ObservedState,
    quorum: &'a GetMembersResponse,
) -> Vec<&'a Member> {
    let name = cluster.metadata.name.as_deref().unwrap_or_default();
    let names: Vec<String> = build::pod_names(name)
        .skip(desired_count(cluster, observed) as usize)
        .collect();
    quorum
        .members
        .iter()
        .filter(|member| names.contains(&member.node_name))
        .collect()
}

fn scale_in<'a>(
    cluster: &Cluster,
    observed: &ObservedState,
    quorum: &'a GetMembersResponse,
) -> Option<Step<'a>> {
    let surplus = surplus_members(cluster, observed, quorum);
    surplus
        .iter()
        .any(|member| member.assigned || !member.leaving)
        .then_some(Step::ScaleIn(surplus))
}

/// Returns the rebalance or preferred leader election that is due, if any. Replicas are rebalanced
/// only once per set of brokers, so that a manual reassignment is not undone.
fn balance(cluster: &Cluster, quorum: &GetMembersResponse) -> Option<Step<'static>> {
    let is_changing = quorum.partitions_syncing > 0 || quorum.members.iter().any(is_moving_out);
    if is_changing || quorum.members.len() == 1 {
        return None;
    }
    let members: Vec<String> = quorum
        .members
        .iter()
        .map(|member| format!("{} {}", member.broker_id, member.rack))
        .collect();
    let digest = build::digest(&members.join("\n"));
    let status = cluster.status.as_ref();
    if status.and_then(|status| status.balanced_over.as_ref()) != Some(&digest) {
        return Some(Step::Rebalance(digest));
    }
    (quorum.leaders_displaced > 0).then_some(Step::ElectPreferredLeaders)
}

/// For a cluster whose pods are all ready, returns a `Readiness` that describes any remaining work,
/// such as a membership change or replicas catching up.
pub(super) fn progress(cluster: &Cluster, observed: &ObservedState) -> Option<Readiness> {
    let reconciling = |reason, message| Some(Readiness::Reconciling { reason, message });
    if observed.is_broker_version_too_old() {
        return (cluster.replicas() > 1).then(|| Readiness::Stalled {
            reason: Reason::VersionTooOld,
            message: format!(
                "the broker version supports only single-broker clusters; set spec.version to \
                 {} or spec.replicas to 1",
                env!("CARGO_PKG_VERSION")
            ),
        });
    }
    let Some(quorum) = &observed.quorum else {
        let message =
            "the quorum has no leader; check that the pods reach each other by name on port 7651";
        return reconciling(Reason::QuorumLost, message.to_owned());
    };
    let (syncing, unavailable) = (quorum.partitions_syncing, quorum.partitions_unavailable);
    let partitions = match unavailable {
        0 => format!("partitions still to sync: {syncing}"),
        _ => format!("partitions without a leader or with too few in-sync replicas: {unavailable}"),
    };
    let describe =
        |member: &Member| format!("broker {} of pod {}", member.broker_id, member.node_name);
    if let Some(member) = surplus_members(cluster, observed, quorum).last() {
        return reconciling(
            Reason::Scaling,
            format!("{} is leaving; {partitions}", describe(member)),
        );
    }
    if let Some(member) = quorum.members.iter().find(|member| is_moving_out(member)) {
        return reconciling(
            Reason::Replacing,
            format!("{} is being replaced; {partitions}", describe(member)),
        );
    }
    if let Some(member) = quorum
        .members
        .iter()
        .find(|member| member.fenced && !member.only_last_copies)
    {
        return reconciling(
            Reason::BrokerNotReady,
            format!(
                "the quorum receives no heartbeats from {}",
                describe(member)
            ),
        );
    }
    if let Some(slot) = observed
        .slots
        .iter()
        .find(|slot| slot.pod.is_some() && slot.member(quorum).is_none())
    {
        return reconciling(
            Reason::Scaling,
            format!("pod {} is not a member and is being removed", slot.name),
        );
    }
    reconciling(Reason::Replicating, partitions).filter(|_| syncing + unavailable > 0)
}
