//! Describes a pod that cannot be created, or that Kubernetes stops.

use headwater_crds::Reason;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::SignedDuration;
use kube::ResourceExt as _;

use super::{Problem, locate, node, quote};
use crate::clock;
use crate::cluster::slot::Slot;

/// Time after the end of its grace period from which a pod counts as stuck.
const STOP_OVERDUE_AFTER: SignedDuration = SignedDuration::from_secs(15);

/// A part of the API server's response to the creation of a pod, and the remedy.
const REJECTIONS: [(&str, &str); 6] = [
    (
        "exceeded quota",
        "Raise that ResourceQuota, or lower spec.resources or spec.storage.size",
    ),
    (
        "failed quota",
        "Set the amounts that this ResourceQuota requires in spec.resources",
    ),
    (
        " usage per ",
        "Fit spec.resources to the namespace's LimitRange",
    ),
    (
        "violates PodSecurity",
        "Correct or remove spec.pod.securityContext, or the injected container that the message names",
    ),
    (
        "security context constraint",
        "Remove the ids from spec.pod.securityContext, and set the chart's userIds to assigned",
    ),
    (
        "no PriorityClass",
        "Create it, or correct spec.pod.priorityClassName",
    ),
];

/// Describes a slot without a pod.
pub(super) fn missing(slot: &Slot) -> Problem {
    let name = &slot.name;
    let Some(error) = &slot.creation_error else {
        return Problem::waiting(format!("waiting for the StatefulSet to create pod {name}"));
    };
    let known = REJECTIONS.iter().find(|(words, _)| error.contains(words));
    let remedy = known.map_or("Satisfy the admission rule that it names", |it| it.1);
    let message = format!("pod {name} cannot be created: {}. {remedy}", quote(error));
    Problem::fault(Reason::PodRejected, message)
}

/// Describes a pod that is stopping, or that its kubelet has stopped for good.
pub(super) fn stopping(slot: &Slot, pod: &Pod) -> Option<Problem> {
    let subject = locate(slot);
    let deadline = pod.metadata.deletion_timestamp.as_ref();
    let is_overdue =
        deadline.is_some_and(|it| clock::now().duration_since(it.0) > STOP_OVERDUE_AFTER);
    let cause = is_overdue.then(|| stuck(slot, pod));
    match cause.or_else(|| disruption(slot, pod)) {
        Some(cause) => Some(Problem::fault(
            Reason::BrokerNotReady,
            format!("{subject} {cause}"),
        )),
        None => deadline.map(|_| Problem::waiting(format!("{subject} is stopping"))),
    }
}

fn stuck(slot: &Slot, pod: &Pod) -> String {
    match (pod.finalizers().first(), slot.node_name()) {
        (Some(finalizer), _) => format!(
            "does not stop, because it has the finalizer {finalizer}. Check the controller that added it"
        ),
        (None, Some(node)) => format!(
            "does not stop. Check the node's kubelet and container runtime. Only if the node is \
             lost for good, run `kubectl delete node {node}`"
        ),
        (None, None) => "does not stop".to_owned(),
    }
}

/// Describes an involuntary stop.
fn disruption(slot: &Slot, pod: &Pod) -> Option<String> {
    let status = pod.status.as_ref()?;
    let target = slot.condition("DisruptionTarget");
    let target = target.filter(|it| it.status == "True" && slot.is_pod_terminating());
    if target.is_some_and(|it| it.reason.as_deref() == Some("PreemptionByScheduler")) {
        return Some(
            "is preempted by a pod of higher priority. Give the brokers a higher one with \
             spec.pod.priorityClassName"
                .to_owned(),
        );
    }
    let reason = status.reason.as_ref();
    let reason = reason.filter(|_| status.phase.as_deref() == Some("Failed"))?;
    let message = quote(status.message.as_deref().unwrap_or_default());
    if reason != "Evicted" {
        return Some(format!(
            "was stopped by the kubelet ({reason}: {message}). Kubernetes creates it again"
        ));
    }
    let pressure = slot.node.found().and_then(|node| node::pressure(node));
    let remedy = pressure.map_or("Kubernetes creates it again".to_owned(), |it| it.1);
    Some(format!(
        "was evicted by the kubelet ({message}). {remedy}. With a higher \
         spec.pod.priorityClassName, other pods are evicted first"
    ))
}
