//! Describes why the containers of a scheduled pod do not run.

use headwater_crds::Reason;
use k8s_openapi::api::core::v1::{ContainerStateTerminated, ContainerStatus, Pod};

use super::{Problem, locate, quote};
use crate::cluster::slot::Slot;

/// Container waiting reasons that mean the image cannot be pulled. They persist until someone
/// intervenes.
const IMAGE_PULL_FAILURE_REASONS: [&str; 5] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "ImageInspectError",
];
/// Container waiting reasons of a normal start.
const STARTING_REASONS: [&str; 3] = ["", "ContainerCreating", "PodInitializing"];

pub(super) fn problem(slot: &Slot, pod: &Pod) -> Option<Problem> {
    let (reason, cause) = (slot.container().and_then(fault))
        .or_else(|| injected_fault(pod).filter(|_| !slot.is_ready()))
        .or_else(|| Some((Reason::BrokerNotReady, setup_failure(slot)?)))?;
    Some(Problem::fault(reason, format!("{}: {cause}", locate(slot))))
}

/// Describes a failing container that an admission webhook has added.
fn injected_fault(pod: &Pod) -> Option<(Reason, String)> {
    let status = pod.status.as_ref()?;
    let containers = [&status.init_container_statuses, &status.container_statuses];
    let mut containers = containers.into_iter().flatten().flatten();
    containers.find_map(|container| {
        let (reason, _) = fault(container)?;
        let name = &container.name;
        let cause =
            format!("the injected container {name} is failing; `kubectl describe pod` shows why");
        Some((reason, cause))
    })
}

/// Returns the reason that a container is failing to run, if any.
fn fault(container: &ContainerStatus) -> Option<(Reason, String)> {
    let state = container.state.as_ref()?;
    if let Some(terminated) = state.terminated.as_ref().filter(|it| it.exit_code != 0) {
        return Some((Reason::BrokerFailing, describe_exit(terminated)));
    }
    let waiting = state.waiting.as_ref()?;
    let reason = waiting.reason.as_deref().unwrap_or_default();
    let message = quote(waiting.message.as_deref().unwrap_or_default());
    if IMAGE_PULL_FAILURE_REASONS.contains(&reason) {
        let image = &container.image;
        let message = format!(
            "the image {image} cannot be pulled ({reason}: {message}); correct spec.image or its \
             pullSecrets, or load the image onto the nodes"
        );
        return Some((Reason::ImagePullFailed, message));
    }
    let last = container.last_state.as_ref();
    let cause = match (reason, last.and_then(|last| last.terminated.as_ref())) {
        ("CrashLoopBackOff", Some(last)) => describe_exit(last),
        _ if STARTING_REASONS.contains(&reason) => return None,
        _ => missing_object(&message).unwrap_or_else(|| format!("{reason}: {message}")),
    };
    Some((Reason::BrokerFailing, cause))
}

fn describe_exit(terminated: &ContainerStateTerminated) -> String {
    let log = terminated.message.as_deref().unwrap_or_default();
    let last_line = log.lines().rev().find(|line| !line.trim().is_empty());
    let cause = match (last_line, terminated.reason.as_deref()) {
        (_, Some("OOMKilled")) => "out of memory; raise spec.resources.limits.memory".to_owned(),
        (None, _) => "`kubectl logs --previous` shows its log".to_owned(),
        (Some(last_line), _) => quote(last_line),
    };
    let code = terminated.exit_code;
    format!("the broker exited with code {code}: {cause}")
}

/// Describes why the kubelet cannot prepare the pod's volumes or network. Only events say so.
fn setup_failure(slot: &Slot) -> Option<String> {
    let warning = slot.warning.as_ref()?;
    let message = quote(&warning.message);
    let remedy = match warning.reason.as_str() {
        "FailedAttachVolume" if message.contains("Multi-Attach") => {
            return Some(format!(
                "its volume is still attached to another node ({message}). Wait for Kubernetes to \
                 detach it. If that node is shut down, delete its Node"
            ));
        }
        "FailedAttachVolume" => {
            "its volume does not attach. Check the volume and the controller of its CSI driver"
        }
        "FailedMount" => match missing_object(&message) {
            Some(cause) => return Some(cause),
            None => "a volume does not mount. Check the volume and the CSI driver on that node",
        },
        "FailedCreatePodSandBox" | "NetworkNotReady" => {
            "its sandbox cannot be created. Check the network plugin and the container runtime on that node"
        }
        _ => "it does not start",
    };
    let reason = &warning.reason;
    Some(format!("{remedy}. Kubernetes reports {reason}: {message}"))
}

/// Recognises the kubelet's `secret "NAME" not found`, and the same for a ConfigMap.
fn missing_object(message: &str) -> Option<String> {
    let (subject, name) = message.strip_suffix("\" not found")?.rsplit_once(" \"")?;
    let kind = match subject.rsplit(' ').next()? {
        "secret" => "Secret",
        "configmap" => "ConfigMap",
        _ => return None,
    };
    Some(format!(
        "{kind} {name} does not exist. Create it, or remove the reference to it from the spec"
    ))
}
