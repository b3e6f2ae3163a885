//! Pure functions that describe a move in the Cluster's conditions.

use headwater_crds::{Cluster, REPLACE_ANNOTATION, Readiness, Reason};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;

use super::{has_other_class, obstacle, outdated_slots};
use crate::cluster::dereference::ObservedState;
use crate::cluster::observe;
use crate::cluster::slot::Slot;

/// Time for which a new pod may be unschedulable without stalling the Cluster. Each one is, until a
/// volume with immediate binding has been provisioned.
const PENDING_GRACE: SignedDuration = SignedDuration::from_secs(60);

pub(super) fn unknown(pod: &str, why: &str) -> String {
    format!(
        "it is unknown which nodes can take pod {pod}, because {why}; give the operator the \
         permissions of its chart, or undo the change"
    )
}

pub(super) fn no_node(subject: &str, why: &str) -> String {
    format!("no node can take {subject}: {why}. Add or uncordon such a node, or undo the change")
}

pub(super) fn too_few_nodes(cluster: &Cluster, pod: &str, count: usize, required: usize) -> String {
    format!(
        "the brokers would be left with {count} of the {required} nodes that they need to survive \
         the loss of one. Add or uncordon nodes, or undo the change. To accept the risk, run \
         `kubectl annotate pod {pod} -n {} {REPLACE_ANNOTATION}=true`",
        cluster.namespace().unwrap_or_default()
    )
}

/// Reports a move that cannot go on. Returns `None` while a broker that is not part of it has a problem,
/// which is more urgent.
pub(in crate::cluster) fn report_blocked(
    cluster: &Cluster,
    observed: &ObservedState,
    now: Timestamp,
) -> Option<Readiness> {
    let quorum = observed.quorum.as_ref()?;
    let outdated = outdated_slots(cluster, observed);
    let (slots, _) = observed.split_slots_at(cluster.replicas() + i32::from(!outdated.is_empty()));
    let (members, new): (Vec<&Slot>, Vec<&Slot>) =
        slots.iter().partition(|it| it.member(quorum).is_some());
    let cause = obstacle(cluster, observed).or_else(|| {
        let stuck = new.into_iter().find(|slot| is_stuck(slot, now));
        let blocker = observe::blocker(stuck.filter(|_| !outdated.is_empty())?)?;
        Some(blocker.message().to_owned())
    })?;
    let mut message = format!("the move waits, and the brokers stay where they are: {cause}");
    for slot in members {
        if let Some(blocker) = observe::blocker(slot) {
            outdated.iter().find(|it| it.name == slot.name)?;
            message = format!("{message}. Also: {}", blocker.message());
        }
    }
    Some(Readiness::Stalled {
        reason: Reason::MoveBlocked,
        message,
    })
}

/// Whether a pod is rejected, lacks its StorageClass, or has waited too long for a node or a volume.
fn is_stuck(slot: &Slot, now: Timestamp) -> bool {
    let since = slot
        .unschedulable()
        .map(|it| it.last_transition_time.as_ref());
    let lacks_class = slot.warning.as_ref().is_some_and(|it| {
        it.message.starts_with("storageclass.") && it.message.ends_with("not found")
    });
    slot.creation_error.is_some()
        || lacks_class
        || since.is_some_and(|it| it.is_none_or(|it| now.duration_since(it.0) >= PENDING_GRACE))
}

/// Puts the progress of a move in front of its current step. Returns `None` if there is no move.
pub(in crate::cluster) fn describe(
    cluster: &Cluster,
    observed: &ObservedState,
    reason: Reason,
    step: &str,
) -> Option<Readiness> {
    let outdated = outdated_slots(cluster, observed);
    let first = outdated.first()?;
    let class = cluster.spec.storage.class_name.as_ref();
    let (moving, progress) = match class.filter(|_| has_other_class(&cluster.spec, first)) {
        Some(class) => {
            let total = cluster.replicas();
            let moved = total - outdated.len() as i32;
            let progress = format!(
                "{moved} of {total} brokers have moved to class {class}, which needs one spare pod"
            );
            (Reason::ChangingStorageClass, progress)
        }
        None => {
            let pods: Vec<&str> = outdated.iter().map(|slot| &*slot.name).collect();
            let progress = format!("still to move through a spare pod: {}", pods.join(", "));
            (Reason::Moving, progress)
        }
    };
    let is_routine = matches!(
        reason,
        Reason::Restarting
            | Reason::BrokerNotReady
            | Reason::Replicating
            | Reason::Scaling
            | Reason::Replacing
            | Reason::Forming
    );
    Some(Readiness::Reconciling {
        reason: if is_routine { moving } else { reason },
        message: format!("{progress}; {step}"),
    })
}
