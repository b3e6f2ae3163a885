//! Publishes Kubernetes events for actions and problems that matter to users.

use headwater_crds::{Readiness, STALLED, condition};
use k8s_openapi::api::core::v1::ObjectReference;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::Resource;
use kube::runtime::events::{Event, EventType};

use crate::context::Context;

/// Maximum note size that the API server accepts.
const NOTE_BYTES_MAX: usize = 1024;

/// Publishes a `Normal` event for an action that was taken.
pub(crate) async fn normal<K: Resource<DynamicType = ()>>(
    context: &Context,
    object: &K,
    reason: &str,
    note: String,
) {
    publish(context, object, EventType::Normal, reason, note).await;
}

/// Publishes a `Warning` event for a problem that needs attention.
pub(crate) async fn warning<K: Resource<DynamicType = ()>>(
    context: &Context,
    object: &K,
    reason: &str,
    note: String,
) {
    publish(context, object, EventType::Warning, reason, note).await;
}

/// Publishes a `Warning` event if the resource is stalled, unless it already was for the same reason.
pub(crate) async fn warn_if_newly_stalled<K: Resource<DynamicType = ()>>(
    context: &Context,
    object: &K,
    readiness: &Readiness,
    previous: &[Condition],
) {
    let previous = condition(previous, STALLED).filter(|it| it.status == "True");
    if let Readiness::Stalled { reason, message } = readiness
        && previous.is_none_or(|it| it.reason != reason.as_str())
    {
        warning(context, object, reason.as_str(), message.clone()).await;
    }
}

/// Publishes an event on a best-effort basis. The status is the source of truth.
async fn publish<K: Resource<DynamicType = ()>>(
    context: &Context,
    object: &K,
    type_: EventType,
    reason: &str,
    mut note: String,
) {
    let mut end = note.len().min(NOTE_BYTES_MAX);
    while !note.is_char_boundary(end) {
        end -= 1;
    }
    note.truncate(end);
    let event = Event {
        type_,
        reason: reason.to_owned(),
        note: Some(note),
        action: "Reconcile".to_owned(),
        secondary: None,
    };
    // The recorder deduplicates events with the same reason and object reference: it keeps the
    // first note and counts the rest. Including the resource version makes a changed resource
    // produce a new event.
    let reference = ObjectReference {
        resource_version: object.meta().resource_version.clone(),
        ..object.object_ref(&())
    };
    if let Err(error) = context.recorder.publish(&event, &reference).await {
        tracing::warn!(%error, reason, "an event could not be published");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake::{context, deleted_cluster};

    #[tokio::test]
    async fn a_new_resource_version_produces_a_new_event() {
        let (context, log) = context(Vec::new());
        let mut cluster = deleted_cluster();
        for (version, note) in [("7", "one"), ("7", "one"), ("8", "two")] {
            cluster.metadata.resource_version = Some(version.to_owned());
            normal(&context, &cluster, "Changed", note.to_owned()).await;
        }
        let notes = log.events().into_iter().map(|[_, _, note]| note);
        assert_eq!(notes.collect::<Vec<_>>(), ["one", "two"]);
    }
}
