//! Pure functions that summarise the state of a broker's pod in one human-readable sentence.

use headwater_crds::{Readiness, Reason};
use headwater_proto::internal::v1::BrokerState;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::slot::Slot;
use super::volume::StrandedVolume;

/// Container waiting reasons that mean the image cannot be pulled. They persist until someone
/// intervenes.
const IMAGE_PULL_FAILURE_REASONS: [&str; 5] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "ImageInspectError",
];
/// Time after the end of its grace period from which a pod counts as stuck.
const STOP_OVERDUE_AFTER: SignedDuration = SignedDuration::from_secs(15);
/// Maximum length of a failed broker's last log line in a condition.
const LAST_LINE_CHARS_MAX: usize = 600;

/// Returns the most severe reason why a broker is not serving, or `None` if all are serving. A
/// failure ranks above a broker that is merely starting or waiting to join.
pub(super) fn worst_blocker(slots: &[Slot]) -> Option<Readiness> {
    slots
        .iter()
        .filter_map(blocker)
        .min_by_key(|readiness| match readiness.reason() {
            Reason::Forming => 2,
            Reason::BrokerNotReady => 1,
            _ => 0,
        })
}

/// Returns the reason that the broker is not serving, or `None` if it is.
pub(super) fn blocker(slot: &Slot) -> Option<Readiness> {
    let reconciling = |reason, message: String| Some(Readiness::Reconciling { reason, message });
    let name = &slot.name;
    let Some(pod) = &slot.pod else {
        if let Some(error) = &slot.creation_error {
            return reconciling(
                Reason::PodRejected,
                format!("pod {name} cannot be created: {error}"),
            );
        }
        return reconciling(
            Reason::BrokerNotReady,
            format!("waiting for the StatefulSet to create pod {name}"),
        );
    };
    if let Some(deadline) = &pod.metadata.deletion_timestamp {
        let is_overdue = Timestamp::now().duration_since(deadline.0) > STOP_OVERDUE_AFTER;
        let message = if is_overdue {
            format!(
                "pod {name} does not stop; if its node is permanently lost, delete the Node to release the pod"
            )
        } else {
            format!("pod {name} is stopping")
        };
        return reconciling(Reason::BrokerNotReady, message);
    }
    if let Some(condition) = slot.unschedulable() {
        let message = condition.message.as_deref().unwrap_or_default();
        if let Some(stranded) = &slot.stranded {
            let next_step = match stranded {
                StrandedVolume::LostWithNode => "Its volume was bound to that node, so the broker is replaced after \
                     spec.replaceAfterSeconds, provided that all other brokers and all partitions are available"
                    .to_owned(),
                StrandedVolume::Kept(cause) => format!("Its {cause}. Add a node that can mount it"),
            };
            let message = format!(
                "pod {name} has lost its node: {message}. {next_step}. To abandon the volume and \
                 replace the broker now, delete its claim and its pod"
            );
            return reconciling(Reason::Unschedulable, message);
        }
        return reconciling(
            Reason::Unschedulable,
            format!(
                "pod {name} cannot be scheduled: {message}. Free up or add nodes, or change \
                 spec.resources, spec.pod or spec.storage"
            ),
        );
    }
    if let Some((reason, message)) = slot.container().and_then(fault) {
        return reconciling(reason, format!("pod {name}: {message}"));
    }
    if let Some((reason, message)) = injected_fault(pod).filter(|_| !slot.is_ready()) {
        return reconciling(reason, format!("pod {name}: {message}"));
    }
    match (&slot.broker, &slot.describe_error) {
        (Some(broker), _) => match broker.state() {
            BrokerState::Serving if slot.is_ready() => None,
            BrokerState::Serving => reconciling(
                Reason::BrokerNotReady,
                format!("pod {name} is serving; waiting for its readiness probe"),
            ),
            BrokerState::Unformed => reconciling(
                Reason::Forming,
                format!("pod {name} is waiting to form or join a cluster"),
            ),
            BrokerState::Draining => {
                reconciling(Reason::BrokerNotReady, format!("pod {name} is stopping"))
            }
            BrokerState::Opening | BrokerState::Unspecified => reconciling(
                Reason::BrokerNotReady,
                format!("pod {name} is opening its log"),
            ),
        },
        (None, Some(error)) => reconciling(
            Reason::BrokerNotReady,
            format!("pod {name} is running, but the operator cannot query it: {error}"),
        ),
        (None, None) => reconciling(Reason::BrokerNotReady, format!("pod {name} is starting")),
    }
}

/// Describes a failing container that an admission webhook has added.
fn injected_fault(pod: &Pod) -> Option<(Reason, String)> {
    let status = pod.status.as_ref()?;
    let containers = [&status.init_container_statuses, &status.container_statuses];
    containers
        .into_iter()
        .flatten()
        .flatten()
        .find_map(|container| {
            let (reason, _) = fault(container)?;
            let name = &container.name;
            Some((
                reason,
                format!(
                    "the injected container {name} is failing; `kubectl describe pod` shows why"
                ),
            ))
        })
}

/// Returns the reason that a container is failing to run, if any.
fn fault(container: &ContainerStatus) -> Option<(Reason, String)> {
    let state = container.state.as_ref()?;
    let describe_exit = |terminated: &k8s_openapi::api::core::v1::ContainerStateTerminated| {
        let last_line = last_log_line(terminated.message.as_deref().unwrap_or_default());
        let code = terminated.exit_code;
        let cause = match (last_line.as_str(), terminated.reason.as_deref()) {
            (_, Some("OOMKilled")) => {
                "out of memory; raise spec.resources.limits.memory".to_owned()
            }
            ("", _) => "`kubectl logs --previous` shows its log".to_owned(),
            (last_line, _) => last_line.to_owned(),
        };
        format!("the broker exited with code {code}: {cause}")
    };
    if let Some(terminated) = state
        .terminated
        .as_ref()
        .filter(|terminated| terminated.exit_code != 0)
    {
        return Some((Reason::BrokerFailing, describe_exit(terminated)));
    }
    let waiting = state.waiting.as_ref()?;
    let reason = waiting.reason.as_deref().unwrap_or_default();
    let message = waiting.message.as_deref().unwrap_or_default();
    if IMAGE_PULL_FAILURE_REASONS.contains(&reason) {
        let image = &container.image;
        let message = format!(
            "the image {image} cannot be pulled ({reason}: {message}); correct spec.image, or \
             load the image onto the nodes"
        );
        return Some((Reason::ImagePullFailed, message));
    }
    let last = container
        .last_state
        .as_ref()
        .and_then(|last| last.terminated.as_ref());
    match (reason, last) {
        ("CrashLoopBackOff", Some(last)) => Some((Reason::BrokerFailing, describe_exit(last))),
        (
            "CrashLoopBackOff"
            | "CreateContainerConfigError"
            | "CreateContainerError"
            | "RunContainerError",
            _,
        ) => Some((Reason::BrokerFailing, format!("{reason}: {message}"))),
        _ => None,
    }
}

/// Returns the last non-empty line of a broker's termination message.
fn last_log_line(log: &str) -> String {
    log.lines()
        .rev()
        .find(|line| !line.trim().is_empty())
        .unwrap_or_default()
        .trim()
        .chars()
        .take(LAST_LINE_CHARS_MAX)
        .collect()
}
