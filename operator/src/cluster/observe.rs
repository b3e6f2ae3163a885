//! What the broker's pod says about itself, in one sentence for people. Pure.

use headwater_crds::{Reason, Verdict};
use headwater_proto::internal::v1::BrokerState;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};

use super::slot::Slot;
use super::volume::Stranded;

/// Reasons for which a container waits and will wait until somebody changes something.
const IMAGE_REASONS: [&str; 5] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "ImageInspectError",
];
/// Characters of a broker's last words that a condition shows.
const LAST_WORDS_CHARS_MAX: usize = 600;

/// What keeps a broker from serving, a fault before a wait; none: all serve.
pub(super) fn worst_obstacle(slots: &[Slot]) -> Option<Verdict> {
    let obstacles = slots.iter().filter_map(obstacle);
    obstacles.min_by_key(|verdict| match verdict.reason() {
        Reason::Forming => 2,
        Reason::BrokerNotReady => 1,
        _ => 0,
    })
}

/// What keeps the broker from serving; none: it serves.
pub(super) fn obstacle(slot: &Slot) -> Option<Verdict> {
    let waits = |reason, message: String| Some(Verdict::Reconciling { reason, message });
    let name = &slot.name;
    let Some(pod) = &slot.pod else {
        return waits(
            Reason::BrokerNotReady,
            format!("waits for the StatefulSet to make pod {name}"),
        );
    };
    if slot.is_pod_terminating() {
        let message = format!(
            "pod {name} is stopping; on a node that is lost for good, delete the Node to end that"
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
                "pod {name} has lost its node: {message}. {next}. To give the volume up and replace the broker now, \
                 delete its claim and its pod"
            );
            return waits(Reason::Unschedulable, message);
        }
        return waits(
            Reason::Unschedulable,
            format!(
                "pod {name} cannot be placed: {message}. Free or add nodes, or change spec.resources, \
                 spec.pod or spec.storage"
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
                format!("pod {name} serves; waits for its readiness probe"),
            ),
            BrokerState::Unformed => waits(
                Reason::Forming,
                format!("pod {name} waits to be told which cluster to form or join"),
            ),
            BrokerState::Draining => {
                waits(Reason::BrokerNotReady, format!("pod {name} is stopping"))
            }
            BrokerState::Opening | BrokerState::Unspecified => {
                waits(Reason::BrokerNotReady, format!("pod {name} opens its log"))
            }
        },
        (None, Some(error)) => waits(
            Reason::BrokerNotReady,
            format!("pod {name} runs, and the operator cannot ask it: {error}"),
        ),
        (None, None) => waits(Reason::BrokerNotReady, format!("pod {name} starts")),
    }
}

fn container(pod: &Pod) -> Option<&ContainerStatus> {
    pod.status.as_ref()?.container_statuses.as_ref()?.first()
}

/// Why a container does not run although it should.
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
        format!("the broker ended with exit code {code}: {why}")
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
            "the image {image} cannot be had ({reason}: {message}); correct spec.image, or load the \
             image into the nodes"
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

/// The last line that says anything of what a broker left behind.
fn last_words(log: &str) -> String {
    let line = log.lines().rev().find(|line| !line.trim().is_empty());
    line.unwrap_or_default()
        .trim()
        .chars()
        .take(LAST_WORDS_CHARS_MAX)
        .collect()
}
