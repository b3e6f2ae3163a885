//! Pure functions that summarise the state of a broker's pod in one human-readable sentence.

use headwater_crds::{Readiness, Reason};
use headwater_proto::internal::v1::BrokerState;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};

use super::slot::Slot;
use super::volume::Stranded;

/// Container waiting reasons that mean the image cannot be pulled. They persist until someone
/// intervenes.
const IMAGE_REASONS: [&str; 5] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "ImageInspectError",
];
/// Maximum length of a failed broker's last log line in a condition.
const LAST_WORDS_CHARS_MAX: usize = 600;

/// Returns the most severe reason that a broker is not serving, preferring faults to waits. `None`
/// if all are serving.
pub(super) fn worst_obstacle(slots: &[Slot]) -> Option<Readiness> {
    let obstacles = slots.iter().filter_map(obstacle);
    obstacles.min_by_key(|verdict| match verdict.reason() {
        Reason::Forming => 2,
        Reason::BrokerNotReady => 1,
        _ => 0,
    })
}

/// Returns the reason that the broker is not serving, or `None` if it is.
pub(super) fn obstacle(slot: &Slot) -> Option<Readiness> {
    let waits = |reason, message: String| Some(Readiness::Reconciling { reason, message });
    let name = &slot.name;
    let Some(pod) = &slot.pod else {
        return waits(
            Reason::BrokerNotReady,
            format!("waiting for the StatefulSet to create pod {name}"),
        );
    };
    if slot.is_pod_terminating() {
        let message = format!(
            "pod {name} is stopping; if its node is permanently lost, delete the Node to \
             release the pod"
        );
        return waits(Reason::BrokerNotReady, message);
    }
    if let Some(condition) = slot.unschedulable() {
        let message = condition.message.as_deref().unwrap_or_default();
        if let Some(stranded) = &slot.stranded {
            let next = match stranded {
                Stranded::LostWithNode => "Its volume was bound to that node, so the broker is replaced after \
                     spec.replaceAfterSeconds, provided that all other brokers and all partitions are available"
                    .to_owned(),
                Stranded::Kept(why) => format!("Its {why}. Add a node that can mount it"),
            };
            let message = format!(
                "pod {name} has lost its node: {message}. {next}. To abandon the volume and \
                 replace the broker now, delete its claim and its pod"
            );
            return waits(Reason::Unschedulable, message);
        }
        return waits(
            Reason::Unschedulable,
            format!(
                "pod {name} cannot be scheduled: {message}. Free up or add nodes, or change \
                 spec.resources, spec.pod or spec.storage"
            ),
        );
    }
    if let Some((reason, message)) = container(pod).and_then(fault) {
        return waits(reason, format!("pod {name}: {message}"));
    }
    match (&slot.broker, &slot.silence) {
        (Some(broker), _) => match broker.state() {
            BrokerState::Serving if slot.is_ready() => None,
            BrokerState::Serving => waits(
                Reason::BrokerNotReady,
                format!("pod {name} is serving; waiting for its readiness probe"),
            ),
            BrokerState::Unformed => waits(
                Reason::Forming,
                format!("pod {name} is waiting to form or join a cluster"),
            ),
            BrokerState::Draining => {
                waits(Reason::BrokerNotReady, format!("pod {name} is stopping"))
            }
            BrokerState::Opening | BrokerState::Unspecified => waits(
                Reason::BrokerNotReady,
                format!("pod {name} is opening its log"),
            ),
        },
        (None, Some(error)) => waits(
            Reason::BrokerNotReady,
            format!("pod {name} is running, but the operator cannot query it: {error}"),
        ),
        (None, None) => waits(Reason::BrokerNotReady, format!("pod {name} is starting")),
    }
}

fn container(pod: &Pod) -> Option<&ContainerStatus> {
    pod.status.as_ref()?.container_statuses.as_ref()?.first()
}

/// Returns the reason that a container is failing to run, if any.
fn fault(container: &ContainerStatus) -> Option<(Reason, String)> {
    let state = container.state.as_ref()?;
    let ended = |terminated: &k8s_openapi::api::core::v1::ContainerStateTerminated| {
        let words = last_words(terminated.message.as_deref().unwrap_or_default());
        let code = terminated.exit_code;
        let why = match (words.as_str(), terminated.reason.as_deref()) {
            (_, Some("OOMKilled")) => {
                "out of memory; raise spec.resources.limits.memory".to_owned()
            }
            ("", _) => "`kubectl logs --previous` shows its log".to_owned(),
            (words, _) => words.to_owned(),
        };
        format!("the broker exited with code {code}: {why}")
    };
    if let Some(terminated) = state
        .terminated
        .as_ref()
        .filter(|ended| ended.exit_code != 0)
    {
        return Some((Reason::BrokerFailing, ended(terminated)));
    }
    let waiting = state.waiting.as_ref()?;
    let reason = waiting.reason.as_deref().unwrap_or_default();
    let message = waiting.message.as_deref().unwrap_or_default();
    if IMAGE_REASONS.contains(&reason) {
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
        ("CrashLoopBackOff", Some(last)) => Some((Reason::BrokerFailing, ended(last))),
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
fn last_words(log: &str) -> String {
    let line = log.lines().rev().find(|line| !line.trim().is_empty());
    line.unwrap_or_default()
        .trim()
        .chars()
        .take(LAST_WORDS_CHARS_MAX)
        .collect()
}
