//! The Topic controller: dereference, validate, plan, apply, update the status.

mod converge;
mod delete;
mod dereference;
mod effect;
mod fields;
mod grants;
mod ignored;
mod omission;
mod plan;
mod replicas;
mod status;
#[cfg(test)]
mod tests;
mod validate;

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::channel::mpsc::UnboundedReceiver;
use headwater_crds::{DeletionPolicy, Readiness, Reason, TOPIC_FINALIZER, Topic};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use kube::api::Api;
use kube::runtime::controller::{Action, Config, Controller};
use kube::runtime::reflector::ObjectRef;
use tokio::sync::watch;

use self::validate::Rejection;
use crate::brokers::BrokerError;
use crate::context::{ClusterLookup, Context};
use crate::{RECONCILE_TIMEOUT, access, apply, events, wait_for_stop};

/// Maximum number of Topics reconciled concurrently.
const CONCURRENCY: u16 = 16;
/// Requeue delay for transient problems, such as an unreachable broker.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Grace period for a new Topic whose Cluster is in a namespace that this operator does not manage.
/// Another operator may manage that namespace, so this one waits this long before it reports that
/// none does.
const OTHER_OPERATOR_WAIT: SignedDuration = SignedDuration::from_secs(15);
/// Requeue delay after the cluster rejected a request.
const REJECTED_RETRY_AFTER: Duration = Duration::from_secs(60);

/// An error that ends a reconciliation early.
#[derive(Debug, thiserror::Error)]
enum Error {
    /// The API server rejected a request or did not respond.
    #[error("API server request failed: {0}")]
    Kubernetes(#[from] kube::Error),
    /// The reconciliation exceeded its timeout.
    #[error("reconciliation timed out after {} s", RECONCILE_TIMEOUT.as_secs())]
    Timeout,
}

/// Runs the controller until stopped.
pub(crate) async fn run(
    context: Arc<Context>,
    triggered: UnboundedReceiver<ObjectRef<Topic>>,
    stopped: watch::Receiver<bool>,
) {
    let (store, changes) = access::watch(context.clone(), |context| &context.topics);
    Controller::for_stream(changes, store)
        .with_config(Config::default().concurrency(CONCURRENCY))
        .reconcile_on(triggered)
        .graceful_shutdown_on(wait_for_stop(stopped))
        .run(reconcile, error_policy, context)
        .for_each(async |outcome| {
            if let Err(error) = outcome {
                tracing::debug!(%error, "a Topic was not reconciled");
            }
        })
        .await;
}

fn error_policy(topic: Arc<Topic>, error: &Error, _: Arc<Context>) -> Action {
    tracing::warn!(topic = topic.full_name(), %error, "reconciliation failed; retrying");
    Action::requeue(RETRY_AFTER)
}

async fn reconcile(topic: Arc<Topic>, context: Arc<Context>) -> Result<Action, Error> {
    let started = std::time::Instant::now();
    let reconciliation = tokio::time::timeout(RECONCILE_TIMEOUT, reconcile_once(&topic, &context));
    let result = reconciliation.await.unwrap_or(Err(Error::Timeout));
    if let Err(error) = &result {
        // If the status update fails too, the error is still logged.
        drop(tokio::time::timeout(RETRY_AFTER, report_error(&topic, &context, error)).await);
    }
    context
        .metrics
        .record_reconciliation("Topic", result.is_ok(), started.elapsed());
    result
}

/// Writes the error that ended a reconciliation to the status.
async fn report_error(topic: &Topic, context: &Context, error: &Error) -> Result<(), Error> {
    let api = api(topic, context);
    let Some(topic) = apply::get_latest(&api, topic).await? else {
        return Ok(());
    };
    let old = topic.status.clone().unwrap_or_default();
    let new = status::status(&old, &topic, &Readiness::error(error), None, &now());
    Ok(apply::update_status(&api, &topic, topic.status.as_ref(), &new).await?)
}

fn api(topic: &Topic, context: &Context) -> Api<Topic> {
    let namespace = topic.namespace().unwrap_or_default();
    Api::namespaced(context.client.clone(), &namespace)
}

fn now() -> Time {
    Time(Timestamp::now())
}

async fn reconcile_once(cached: &Topic, context: &Context) -> Result<Action, Error> {
    let api = api(cached, context);
    let observed = dereference::dereference(context, cached);
    if observed.is_cache_warming_up() {
        // Wait until the Clusters have been listed and observed.
        return Ok(Action::requeue(RETRY_AFTER));
    }
    let Some(topic) = &apply::get_latest(&api, cached).await? else {
        return Ok(Action::await_change());
    };
    let old = topic.status.clone().unwrap_or_default();
    let is_managed = !matches!(observed.cluster, ClusterLookup::NamespaceNotManaged);
    if !is_managed && status::is_written_by_another_operator(&old) {
        return Ok(Action::await_change());
    }
    if !is_managed && old.conditions.is_empty() && is_new(topic) {
        return Ok(Action::requeue(RETRY_AFTER));
    }
    if topic.metadata.deletion_timestamp.is_some() {
        return delete::delete(context, &api, topic, &observed).await;
    }
    // Set the finalizer only if the Cluster exists. Otherwise there is no topic to delete, and a
    // finalizer would only block the resource's deletion.
    let deletes_data = topic.spec.deletion_policy == DeletionPolicy::Delete
        && matches!(observed.cluster, ClusterLookup::Present(_));
    apply::set_finalizer(&api, topic, TOPIC_FINALIZER, deletes_data).await?;

    // Before validation, so that an invalid setting cannot delay a revocation.
    let granted = grants::declare(context, topic, &observed).await;
    let (readiness, state) = match validate::validate(topic, &observed) {
        Err(Rejection(readiness)) => (readiness, None),
        Ok(valid) => match converge::converge(context, topic, valid).await {
            Ok(state) => match &granted {
                Ok(()) => (status::readiness(&state), Some(state)),
                Err(error) => (error.readiness(), Some(state)),
            },
            Err(readiness) => (readiness, None),
        },
    };
    let readiness = ignored::check(topic, &observed, readiness);
    let new = status::status(&old, topic, &readiness, state.as_ref(), &now());
    apply::update_status(&api, topic, topic.status.as_ref(), &new).await?;
    events::warn_if_newly_stalled(context, topic, &readiness, &old.conditions).await;
    Ok(match readiness {
        // Retry a conflict periodically, because the deletion of the conflicting Topic triggers no
        // event for this one.
        Readiness::Reconciling { .. }
        | Readiness::Stalled {
            reason: Reason::Conflict,
            ..
        } => Action::requeue(RETRY_AFTER),
        _ if matches!(granted, Err(BrokerError::Unreachable(_))) => Action::requeue(RETRY_AFTER),
        // Retry on a timer. A full disk, an exceeded limit or a topic default may change without
        // triggering an event.
        Readiness::Stalled {
            reason: Reason::Refused | Reason::FieldRequired,
            ..
        } => Action::requeue(REJECTED_RETRY_AFTER),
        _ if !topic.spec.allow.is_empty() => Action::requeue(access::RESYNC_INTERVAL),
        // Changes to the resource, its Cluster or the topic trigger a reconciliation.
        Readiness::Ready { .. } | Readiness::Stalled { .. } => Action::await_change(),
    })
}

/// Returns whether the Topic is so new that its Cluster's operator may not have seen it yet.
fn is_new(topic: &Topic) -> bool {
    let created = topic.creation_timestamp();
    created.is_some_and(|created| Timestamp::now().duration_since(created.0) < OTHER_OPERATOR_WAIT)
}
