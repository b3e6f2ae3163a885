//! Reads the causes that Kubernetes reports only as events: why a claim gets no volume, and why a
//! scheduled pod gets no containers.

use k8s_openapi::api::core::v1::Event;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};

use super::slot::Slot;
use crate::context::Context;

/// The kubelet repeats this summary between the events that have the cause.
const MOUNT_TIMEOUT: &str = "Unable to attach or mount volumes";

/// An event of type `Warning`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Warning {
    pub(super) reason: String,
    pub(super) message: String,
}

/// Returns the latest warning about the step at which the slot's pod waits. It only improves a message,
/// so a failed request counts as no warning.
pub(super) async fn latest(context: &Context, slot: &Slot) -> Option<Warning> {
    let pod = slot.pod.as_ref()?;
    let uid = if slot.node_name().is_some() {
        let state = slot.container()?.state.as_ref()?;
        let reason = state.waiting.as_ref()?.reason.as_deref()?;
        pod.uid()
            .filter(|_| matches!(reason, "ContainerCreating" | "PodInitializing"))?
    } else {
        let claim = slot.claim.as_ref().filter(|_| slot.volume.is_absent())?;
        claim.uid()?
    };
    let events: Api<Event> = Api::namespaced(context.client.clone(), &pod.namespace()?);
    let params = ListParams::default().fields(&format!("involvedObject.uid={uid}"));
    select(events.list(&params).await.ok()?.items, &uid)
}

fn select(events: Vec<Event>, uid: &str) -> Option<Warning> {
    let time = |event: &Event| event.last_timestamp.as_ref().map(|it| it.0);
    let has_reason = |event: &Event, reason: &str| event.reason.as_deref() == Some(reason);
    let is_relevant = |event: &Event| {
        // These events end the failures of earlier steps.
        let is_progress = ["SuccessfulAttachVolume", "Pulling", "Pulled"]
            .iter()
            .any(|reason| has_reason(event, reason));
        let is_warning = event.type_.as_deref() == Some("Warning");
        event.involved_object.uid.as_deref() == Some(uid)
            && (is_progress || is_warning && !has_reason(event, "FailedScheduling"))
    };
    let latest = events.into_iter().filter(is_relevant).max_by_key(|event| {
        let mut message = event.message.iter();
        let has_cause = !message.any(|it| it.starts_with(MOUNT_TIMEOUT));
        (has_cause, time(event))
    })?;
    (latest.type_.as_deref() == Some("Warning")).then(|| Warning {
        reason: latest.reason.unwrap_or_default(),
        message: latest.message.unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Selects among events of type, reason and message, oldest first.
    fn selected(events: &[[&str; 3]]) -> Option<String> {
        let event = |(second, [kind, reason, message]): (usize, &[&str; 3])| {
            let event = json!({
                "metadata": {}, "involvedObject": {"uid": "u"}, "type": kind, "reason": reason,
                "message": message, "lastTimestamp": format!("2026-01-01T00:00:0{second}Z"),
            });
            serde_json::from_value(event).unwrap()
        };
        let events = events.iter().enumerate().map(event).collect();
        select(events, "u").map(|warning| warning.message)
    }

    #[test]
    fn the_warning_with_the_cause_is_selected_until_its_step_succeeds() {
        let scheduling = ["Warning", "FailedScheduling", "0/3 nodes"];
        let attach = ["Warning", "FailedAttachVolume", "Multi-Attach"];
        let timeout = ["Warning", "FailedMount", MOUNT_TIMEOUT];
        let attached = ["Normal", "SuccessfulAttachVolume", ""];
        let mount = ["Warning", "FailedMount", "bad superblock"];
        assert_eq!(selected(&[scheduling]), None);
        assert_eq!(selected(&[timeout]).unwrap(), MOUNT_TIMEOUT);
        assert_eq!(selected(&[attach, timeout]).unwrap(), "Multi-Attach");
        assert_eq!(selected(&[attach, timeout, attached]), None);
        assert_eq!(selected(&[attached, mount]).unwrap(), "bad superblock");
    }
}
