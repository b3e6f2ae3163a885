//! Deletion of a Topic. With policy `Delete`, the topic is deleted before the finalizer is removed.
//! Only the topic bound to this resource is ever deleted. If the namespace is terminating, the wait
//! for the brokers is bounded.

use std::time::Duration;

use headwater_crds::{DeletionPolicy, Readiness, Reason, TOPIC_FINALIZER, Topic};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use kube::api::Api;
use kube::runtime::controller::Action;

use super::dereference::ObservedState;
use super::{Error, RETRY_AFTER, now, status};
use crate::brokers::BrokerError;
use crate::context::Context;
use crate::{apply, events};

/// Maximum time that a Topic in a terminating namespace waits for unreachable brokers.
const TERMINATING_NAMESPACE_TIMEOUT: Duration = Duration::from_secs(30);

/// Deletes the topic if the policy requires it, then removes the finalizer.
pub(super) async fn delete(
    context: &Context,
    api: &Api<Topic>,
    topic: &Topic,
    observed: &ObservedState,
) -> Result<Action, Error> {
    if !apply::has_finalizer(topic, TOPIC_FINALIZER) {
        return Ok(Action::await_change());
    }
    if topic.spec.deletion_policy == DeletionPolicy::Delete && observed.may_delete() {
        match delete_bound_topic(context, topic, observed).await {
            Ok((reason, note)) => events::normal(context, topic, reason, note).await,
            Err(error) if should_wait(context, topic).await => {
                let message = format!(
                    "waiting for the cluster to delete the topic: {error}; `headwater k8s \
                     unstick` removes the finalizer and keeps the records"
                );
                let readiness = Readiness::Reconciling {
                    reason: Reason::Deleting,
                    message,
                };
                let old = topic.status.clone().unwrap_or_default();
                let new = status::status(&old, topic, &readiness, None, &now());
                apply::update_status(api, topic, topic.status.as_ref(), &new).await?;
                return Ok(Action::requeue(RETRY_AFTER));
            }
            Err(_) => {
                let note = format!(
                    "the namespace is terminating and the cluster did not respond; topic {} is \
                     retained",
                    topic.full_name()
                );
                events::warning(context, topic, "TopicRetained", note).await;
            }
        }
    }
    apply::set_finalizer(api, topic, TOPIC_FINALIZER, false).await?;
    Ok(Action::await_change())
}

/// Deletes the topic bound to this resource. Returns the reason and note of the event to publish.
async fn delete_bound_topic(
    context: &Context,
    topic: &Topic,
    observed: &ObservedState,
) -> Result<(&'static str, String), BrokerError> {
    let name = topic.full_name();
    let Some(endpoint) = observed.brokers.endpoint() else {
        return Err(BrokerError::Unreachable(
            "its address is not known".to_owned(),
        ));
    };
    let status = topic.status.as_ref();
    let Some(id) = status.and_then(|status| status.topic_id.clone()) else {
        let note =
            format!("this resource was never bound to a topic; {name} is retained if it exists");
        return Ok(("TopicRetained", note));
    };
    Ok(
        if context
            .brokers
            .delete_topic(endpoint, name.clone(), id.clone())
            .await?
        {
            (
                "TopicDeleted",
                format!("deleted topic {name}, id {id}, and its records"),
            )
        } else {
            let note = format!("topic {name} with id {id} no longer exists");
            ("TopicRetained", note)
        },
    )
}

/// Returns whether to keep waiting for unreachable brokers. A terminating namespace is blocked for
/// at most `TERMINATING_NAMESPACE_TIMEOUT`.
async fn should_wait(context: &Context, topic: &Topic) -> bool {
    let deleted_at = topic.metadata.deletion_timestamp.as_ref();
    let waited =
        deleted_at.map(|deleted_at| Timestamp::now().duration_since(deleted_at.0).as_secs());
    let timed_out =
        waited.is_some_and(|waited| waited > TERMINATING_NAMESPACE_TIMEOUT.as_secs() as i64);
    let namespace = topic.namespace().unwrap_or_default();
    !(timed_out && context.is_namespace_terminating(&namespace).await)
}
