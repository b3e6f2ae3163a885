//! Which brokers join, leave or are replaced. Pure. Each step follows from the pods, the claims and the quorum alone, so an
//! operator that stops anywhere is followed by one that goes on.

use headwater_crds::{Cluster, Reason, Verdict};
use headwater_proto::internal::v1::{BrokerState, GetMembersResponse, Member};
use k8s_openapi::jiff::Timestamp;

use super::dereference::Found;
use super::slot::{Node, Slot};
use super::volume::Stranded;
use super::{build, claims};

/// `spec.replaceAfterSeconds`: long enough for a host to reboot and register again.
const REPLACE_AFTER_SECONDS_DEFAULT: i64 = 900;

/// Something to ask of the cluster.
pub(super) enum Step<'a> {
    /// The empty broker of this slot joins.
    Join(&'a Slot),
    /// A broker has lost its volume. It gives up its name, and later its replicas to the new broker.
    Replace {
        old: &'a Member,
        new: Option<&'a Member>,
    },
    /// A broker's volume is lost with its node. It gives up its name, and its claim is deleted.
    Abandon(&'a Slot, &'a Member),
    /// These brokers leave.
    ScaleIn(Vec<&'a Member>),
    /// A leaving broker is wanted again.
    Keep(&'a Member),
    SetRack(&'a Member, &'a str),
    /// Replicas are spread over the brokers of this digest.
    Rebalance(String),
    ElectPreferredLeaders,
}

/// How many pods the StatefulSet needs: no pod goes before the quorum says that its broker has left.
pub(super) fn pods(cluster: &Cluster, found: &Found) -> i32 {
    if found.is_too_old() {
        return 1;
    }
    let formed = found.secret.as_ref().is_some_and(|secret| secret.formed);
    let is_needed = |slot: &Slot| match &found.quorum {
        Some(quorum) => slot.members(quorum).next().is_some(),
        None if formed => {
            slot.pod.is_some() && !slot.is_pod_terminating()
                || slot.claim.is_some() && !slot.is_claim_terminating()
        }
        // The Secret may be lost.
        None => slot.is_ready() || slot.known.broker_id.is_some(),
    };
    let last = found.slots.iter().rposition(is_needed);
    last.map_or(0, |last| last as i32 + 1)
        .max(cluster.spec.replicas)
}

/// The slots whose claims are known to hold nothing that is needed: the broker has left, or none ever joined.
pub(super) fn spent<'a>(cluster: &Cluster, found: &'a Found) -> Vec<&'a Slot> {
    let Some(quorum) = &found.quorum else {
        return Vec::new();
    };
    let (staying, going) = found.split(pods(cluster, found));
    // A volume that somebody has brought back may hold records that were given up for lost.
    let has_left = |slot: &Slot| slot.known.joined && slot.is_retired(quorum);
    let is_empty = |slot: &Slot| {
        slot.broker_if(BrokerState::Unformed)
            .is_some_and(|broker| broker.disk_empty)
            || slot.claim.as_ref().is_some_and(claims::is_vacant)
    };
    let going = going.iter().filter(|slot| has_left(slot) || is_empty(slot));
    // These get an empty volume and join again.
    let wanted = staying.iter().take(cluster.spec.replicas as usize);
    let wanted = wanted.filter(|slot| has_left(slot));
    going
        .chain(wanted)
        .filter(|slot| !slot.is_claim_terminating())
        .collect()
}

/// Says so if a slot has the volume of a former broker, which the operator does not delete.
pub(super) fn returned_volume(slots: &[Slot], found: &Found) -> Option<Verdict> {
    let quorum = found.quorum.as_ref()?;
    let slot = slots
        .iter()
        .find(|slot| slot.is_retired(quorum) && !slot.known.joined)?;
    Some(Verdict::Stalled {
        reason: Reason::StorageLost,
        message: format!(
            "the volume of claim {} belongs to a broker that has left the cluster; save what you need of it, then delete the claim",
            build::claim_name(&slot.name)
        ),
    })
}

/// The steps that are due. They do not depend on each other.
pub(super) fn plan<'a>(cluster: &Cluster, found: &'a Found, now: Timestamp) -> Vec<Step<'a>> {
    let Some(quorum) = &found.quorum else {
        return Vec::new();
    };
    let (wanted, _) = found.split(cluster.spec.replicas);
    let steps = wanted.iter().filter_map(|slot| {
        fill(slot, found, quorum).or_else(|| abandon(cluster, slot, quorum, now))
    });
    let mut steps: Vec<Step<'a>> = steps.collect();
    let is_live = |slot: &Slot| {
        !slot.is_pod_terminating() && slot.member(quorum).is_some_and(|member| !member.fenced)
    };
    if steps.is_empty() && wanted.iter().all(is_live) && quorum.partitions_unavailable == 0 {
        steps.extend(scale_in(cluster, quorum).or_else(|| balance(cluster, quorum)));
    }
    steps
}

/// The next step towards a full member in a slot.
fn fill<'a>(slot: &'a Slot, found: &Found, quorum: &'a GetMembersResponse) -> Option<Step<'a>> {
    let broker = slot
        .broker
        .as_ref()
        .filter(|_| !slot.is_pod_terminating())?;
    let mut former = slot
        .members(quorum)
        .filter(|member| member.storage_id != broker.storage_id);
    if broker.state() == BrokerState::Unformed {
        let Some(old) = former.find(|old| !(old.leaving && old.fenced)) else {
            return Some(Step::Join(slot));
        };
        let is_elsewhere = found
            .brokers()
            .any(|other| other.storage_id == old.storage_id);
        return (old.fenced && !is_elsewhere).then_some(Step::Replace { old, new: None });
    }
    let member = slot.member(quorum).filter(|member| !member.fenced)?;
    if member.leaving {
        return Some(Step::Keep(member));
    }
    if let Node::InZone(zone) = &slot.node
        && *zone != member.rack
        && quorum.members.len() > 1
    {
        return Some(Step::SetRack(member, zone));
    }
    let old = former.find(|old| old.assigned)?;
    Some(Step::Replace {
        old,
        new: Some(member),
    })
}

/// Gives up a volume that was lost with its node. Never while a second broker is down: the fault may be wider and pass.
fn abandon<'a>(
    cluster: &Cluster,
    slot: &'a Slot,
    quorum: &'a GetMembersResponse,
    now: Timestamp,
) -> Option<Step<'a>> {
    let unschedulable = slot
        .unschedulable()
        .filter(|_| slot.stranded == Some(Stranded::LostWithNode))?;
    let waited = now.duration_since(unschedulable.last_transition_time.as_ref()?.0);
    let patience = cluster
        .spec
        .replace_after_seconds
        .unwrap_or(REPLACE_AFTER_SECONDS_DEFAULT);
    let member = slot.member(quorum)?;
    let down = quorum.members.iter().filter(|member| member.fenced);
    let is_due =
        waited.as_secs() >= patience && down.eq([member]) && quorum.partitions_unavailable == 0;
    is_due.then_some(Step::Abandon(slot, member))
}

/// The members of pods beyond `spec.replicas`, whether these pods exist or not.
fn surplus<'a>(cluster: &Cluster, quorum: &'a GetMembersResponse) -> Vec<&'a Member> {
    let name = cluster.metadata.name.as_deref().unwrap_or_default();
    let names: Vec<String> = build::pod_names(name)
        .skip(cluster.spec.replicas as usize)
        .collect();
    let members = quorum.members.iter();
    members
        .filter(|member| names.contains(&member.node_name))
        .collect()
}

fn scale_in<'a>(cluster: &Cluster, quorum: &'a GetMembersResponse) -> Option<Step<'a>> {
    let surplus = surplus(cluster, quorum);
    let is_due = surplus
        .iter()
        .any(|member| member.assigned || !member.leaving);
    is_due.then_some(Step::ScaleIn(surplus))
}

/// Replicas are balanced once for each set of brokers, so that a partition that somebody has moved stays there.
fn balance(cluster: &Cluster, quorum: &GetMembersResponse) -> Option<Step<'static>> {
    let is_changing =
        quorum.partitions_syncing > 0 || quorum.members.iter().any(|member| member.leaving);
    if is_changing || quorum.members.len() == 1 {
        return None;
    }
    let members = quorum.members.iter();
    let members: Vec<String> = members
        .map(|member| format!("{} {}", member.broker_id, member.rack))
        .collect();
    let digest = build::digest(&members.join("\n"));
    let status = cluster.status.as_ref();
    if status.and_then(|status| status.balanced_over.as_ref()) != Some(&digest) {
        return Some(Step::Rebalance(digest));
    }
    (quorum.leaders_displaced > 0).then_some(Step::ElectPreferredLeaders)
}

/// What a cluster waits for whose pods are all ready; none: nothing.
pub(super) fn progress(cluster: &Cluster, found: &Found) -> Option<Verdict> {
    let waits = |reason, message| Some(Verdict::Reconciling { reason, message });
    if found.is_too_old() {
        return (cluster.spec.replicas > 1).then(|| Verdict::Stalled {
            reason: Reason::VersionTooOld,
            message: format!(
                "the broker's version runs clusters of one broker only; set spec.version to {} or spec.replicas to 1",
                env!("CARGO_PKG_VERSION")
            ),
        });
    }
    let Some(quorum) = &found.quorum else {
        let message =
            "the quorum has no leader; check that the pods reach each other by name on port 7651";
        return waits(Reason::QuorumLost, message.to_owned());
    };
    let (syncing, unavailable) = (quorum.partitions_syncing, quorum.partitions_unavailable);
    let partitions = match unavailable {
        0 => format!("partitions still to sync: {syncing}"),
        _ => format!("partitions without a leader or with too few in-sync replicas: {unavailable}"),
    };
    let named =
        |member: &Member| format!("broker {} of pod {}", member.broker_id, member.node_name);
    if let Some(member) = surplus(cluster, quorum).last() {
        return waits(
            Reason::Scaling,
            format!("{} is leaving; {partitions}", named(member)),
        );
    }
    if let Some(member) = quorum.members.iter().find(|member| member.leaving) {
        return waits(
            Reason::Replacing,
            format!("{} is being replaced; {partitions}", named(member)),
        );
    }
    if let Some(member) = quorum.members.iter().find(|member| member.fenced) {
        return waits(
            Reason::BrokerNotReady,
            format!("the quorum does not hear {}", named(member)),
        );
    }
    if let Some(slot) = found
        .slots
        .iter()
        .find(|slot| slot.pod.is_some() && slot.member(quorum).is_none())
    {
        return waits(
            Reason::Scaling,
            format!("pod {} is no member and is being removed", slot.name),
        );
    }
    waits(Reason::Replicating, partitions).filter(|_| syncing + unavailable > 0)
}
