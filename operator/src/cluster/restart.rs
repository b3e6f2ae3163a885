//! Pure decision of which pod to restart next.

use headwater_crds::{Cluster, REPLACE_ANNOTATION, Readiness, Reason};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;

use super::dereference::ObservedState;
use super::moving::{self, Horizon, Override};
use super::slot::Slot;
use super::{build, observe};

/// Label with the StatefulSet revision from which a pod was created.
const REVISION_LABEL: &str = "controller-revision-hash";

/// The next action of a rolling restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// All pods are up to date, or one is not ready. A rollout stops at the first pod that does not
    /// become ready.
    Nothing,
    /// No pod may be evicted now.
    Hold(Readiness),
    Evict(Eviction),
}

/// The eviction of one pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Eviction {
    pub(super) pod: String,
    /// The pod's UID, so that a newer pod with the same name is not evicted.
    pub(super) uid: String,
    /// Human-readable description of the change that the new pod gets.
    pub(super) change: String,
    /// The broker for which the disruption token must be taken from the quorum first. `None` if no
    /// token is needed, because it is the only broker or is already out of service.
    pub(super) token_broker_id: Option<i32>,
}

/// Returns the slots within the StatefulSet's replica count.
pub(super) fn slots_of<'a>(set: &StatefulSet, observed: &'a ObservedState) -> &'a [Slot] {
    let pods = set.spec.as_ref().and_then(|spec| spec.replicas);
    observed.split_slots_at(pods.unwrap_or(1)).0
}

/// Returns whether a slot's pod has the current template, or `None` if there is no pod or the
/// StatefulSet controller has not seen that template.
pub(super) fn is_updated(set: &StatefulSet, slot: &Slot) -> Option<bool> {
    let revision = slot.pod.as_ref()?.labels().get(REVISION_LABEL);
    Some(revision == Some(update_revision(set)?))
}

fn update_revision(set: &StatefulSet) -> Option<&String> {
    let status = set.status.as_ref();
    let current = status.filter(|status| status.observed_generation == set.metadata.generation);
    current?.update_revision.as_ref()
}

/// Compares the pods with the last applied StatefulSet. Broken pods restart first and the quorum
/// leader last. A pod is skipped if no node could take its successor.
pub(super) fn plan(cluster: &Cluster, set: &StatefulSet, observed: &ObservedState) -> Step {
    let slots = slots_of(set, observed);
    let running: Vec<(&Slot, &Pod)> = slots
        .iter()
        .rev()
        .filter(|slot| !slot.is_pod_terminating())
        .filter_map(|slot| Some((slot, slot.pod.as_ref()?)))
        .collect();
    if running.is_empty() {
        return Step::Nothing;
    }
    if update_revision(set).is_none() {
        return Step::Hold(Readiness::Reconciling {
            reason: Reason::Applying,
            message: "waiting for the StatefulSet controller".to_owned(),
        });
    }
    let evict = |pod: &Pod, change, token_for| {
        Step::Evict(Eviction {
            pod: pod.name_any(),
            uid: pod.uid().unwrap_or_default(),
            change,
            token_broker_id: token_for,
        })
    };
    let quorum = observed.quorum.as_ref();
    let has_released_claim = |slot: &Slot| {
        slot.is_claim_terminating() && quorum.is_some_and(|quorum| slot.is_retired(quorum))
    };
    if let Some((_, pod)) = running.iter().find(|(slot, _)| has_released_claim(slot)) {
        return evict(pod, "an empty volume".to_owned(), None);
    }

    if let Some((_, pod)) = running
        .iter()
        .find(|(slot, _)| moving::has_served_request(slot))
    {
        return evict(pod, format!("the end of {REPLACE_ANNOTATION}"), None);
    }

    let would_lose_volume = |slot: &Slot| slot.is_claim_terminating() && slot.node_name().is_some();
    if let Some((slot, _)) = running.iter().find(|(slot, _)| would_lose_volume(slot)) {
        return Step::Hold(report_claim_terminating(&slot.name));
    }

    let (updated, mut outdated): (Vec<_>, Vec<_>) = running
        .into_iter()
        .partition(|(slot, _)| is_updated(set, slot) == Some(true));
    let blocker_reason = |slot: &Slot| observe::blocker(slot).map(|readiness| readiness.reason());
    let is_failing = |slot: &Slot| {
        matches!(
            blocker_reason(slot),
            Some(Reason::ImagePullFailed | Reason::BrokerFailing | Reason::Unschedulable)
        )
    };
    // A pod with the new template is failing, so the template may be at fault. Do not restart
    // outdated pods that are merely unready or crashing, because they could still recover with the
    // old template.
    if updated.iter().any(|(slot, _)| is_failing(slot)) {
        outdated.retain(|(slot, _)| {
            !matches!(
                blocker_reason(slot),
                Some(Reason::BrokerNotReady | Reason::BrokerFailing)
            )
        });
    }
    let is_live = |slot: &Slot| {
        quorum.is_some_and(|quorum| slot.members(quorum).any(|member| !member.fenced))
    };
    let is_down = |slot: &Slot| !slot.is_ready() && !is_live(slot);
    let temporary = Override::plan(cluster, observed);
    let mut blocked = None;
    outdated.retain(|(slot, pod)| {
        let is_down = is_down(slot);
        if temporary
            .as_ref()
            .is_some_and(|it| !it.allows_restart(slot, is_down))
        {
            return false;
        }
        // A pod that is down anyway may as well wait for a cordoned node with the new template.
        let horizon = if is_down {
            Horizon::Eventually
        } else {
            Horizon::Now
        };
        let Some(obstacle) = moving::restart_obstacle(cluster, set, observed, slot, horizon) else {
            return true;
        };
        blocked.get_or_insert_with(|| report_blocked(&slot.name, &obstacle));
        // A failing pod restarts anyway. It is recreated with its last constraints, so it finds its
        // node again, and the new image or configuration may fix it.
        is_down && is_failing(slot) && has_other_program(set, pod)
    });
    let needs_no_token = |slot: &Slot| slots.len() == 1 || is_down(slot);
    if let Some((_, pod)) = outdated.iter().find(|(slot, _)| needs_no_token(slot)) {
        return evict(pod, describe_change(set, pod), None);
    }
    // A move reports its own progress, and a broker that is down is more urgent.
    if let Some(blocked) = blocked
        && outdated.is_empty()
        && slots.len() <= cluster.replicas() as usize
        && observe::worst_blocker(slots).is_none()
        && moving::outdated_slots(cluster, observed).is_empty()
    {
        return Step::Hold(blocked);
    }
    let Some(quorum) = quorum else {
        return Step::Nothing;
    };
    let members = outdated
        .iter()
        .filter_map(|(slot, pod)| Some((slot, pod, slot.member(quorum)?)));
    let next = members.min_by_key(|(slot, _, member)| {
        let id = Some(member.broker_id);
        let is_healthy = !member.fenced && observe::blocker(slot).is_none();
        (
            is_healthy,
            id != quorum.token_holder,
            id == quorum.quorum_leader,
        )
    });
    let others_are_serving = |next: &Slot| {
        slots.iter().all(|slot| {
            slot.name == next.name
                || slot.is_pending_capacity(quorum)
                || observe::blocker(slot).is_none()
        })
    };
    match next {
        Some((slot, pod, member)) if others_are_serving(slot) => match observed.stale_name() {
            // The leaderships would move to a broker that clients cannot reach.
            Some(stale) if stale != slot.name => Step::Hold(Readiness::Reconciling {
                reason: Reason::Restarting,
                message: format!("waiting until DNS has the new address of pod {stale}"),
            }),
            _ => evict(pod, describe_change(set, pod), Some(member.broker_id)),
        },
        _ => Step::Nothing,
    }
}

fn report_blocked(pod: &str, obstacle: &str) -> Readiness {
    Readiness::Stalled {
        reason: Reason::RestartBlocked,
        message: format!("pod {pod} must restart to apply a change, but {obstacle}"),
    }
}

fn report_claim_terminating(pod: &str) -> Readiness {
    Readiness::Stalled {
        reason: Reason::ClaimTerminating,
        message: format!(
            "claim {} was deleted, so a restart of pod {pod} would delete its volume; keep the volume by setting its \
             reclaim policy to Retain if you need it, then delete the pod",
            build::claim_name(pod)
        ),
    }
}

fn broker_image(pod: &Pod) -> Option<&String> {
    let mut containers = pod.spec.as_ref()?.containers.iter();
    let broker = containers.find(|it| it.name == build::BROKER_CONTAINER)?;
    broker.image.as_ref()
}

/// Whether the template has another image or configuration than the pod.
fn has_other_program(set: &StatefulSet, pod: &Pod) -> bool {
    let configuration = pod.annotations().get(build::CONFIGURATION_ANNOTATION);
    broker_image(pod) != build::image_of(set).as_ref()
        || configuration != build::configuration_digest_of(set)
}

/// Describes how the new template differs from the pod.
fn describe_change(set: &StatefulSet, pod: &Pod) -> String {
    match (broker_image(pod), build::image_of(set)) {
        (Some(old), Some(new)) if *old != new => format!("image {new} instead of {old}"),
        _ => "a changed configuration or pod".to_owned(),
    }
}
