//! The Topic controller: dereference, validate, plan, apply, update the status.

mod delete;
mod dereference;
mod effect;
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
use headwater_core::reason::Reason as BrokerReason;
use headwater_crds::{DeletionPolicy, Readiness, Reason, TOPIC_FINALIZER, Topic};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use kube::api::Api;
use kube::runtime::controller::{Action, Config, Controller};
use kube::runtime::reflector::ObjectRef;
use kube::runtime::watcher;
use tokio::sync::watch;

use self::plan::Step;
use self::validate::Refusal;
use crate::brokers::BrokerError;
use crate::context::{Context, Declared};
use crate::{RECONCILE_TIMEOUT, apply, events, until};

/// Maximum number of Topics reconciled concurrently.
const CONCURRENCY: u16 = 16;
/// Requeue delay for transient problems, such as an unreachable broker.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Time for which an operator leaves a new Topic of an unmanaged Cluster to other operators, before
/// reporting that no operator manages it.
const ELSEWHERE_WAIT: SignedDuration = SignedDuration::from_secs(15);
/// Requeue delay after the cluster rejected a request.
const REFUSED_RETRY_AFTER: Duration = Duration::from_secs(60);

/// An error that ends a reconciliation early.
#[derive(Debug, thiserror::Error)]
enum Error {
    /// The API server rejected a request or did not respond.
    #[error("API server request failed: {0}")]
    Kubernetes(#[from] kube::Error),
    /// The reconciliation exceeded its timeout.
    #[error("reconciliation timed out after {} s", RECONCILE_TIMEOUT.as_secs())]
    Slow,
}

/// Runs the controller until stopped.
pub(crate) async fn run(
    context: Arc<Context>,
    woken: UnboundedReceiver<ObjectRef<Topic>>,
    stopped: watch::Receiver<bool>,
) {
    let all: Api<Topic> = Api::all(context.client.clone());
    let controller = Controller::new(all, watcher::Config::default())
        .with_config(Config::default().concurrency(CONCURRENCY))
        .reconcile_on(woken)
        .graceful_shutdown_on(until(stopped));
    drop(context.topics.set(controller.store()));
    controller
        .run(reconcile, retry, context)
        .for_each(async |outcome| {
            if let Err(error) = outcome {
                tracing::debug!(%error, "a Topic was not reconciled");
            }
        })
        .await;
}

fn retry(topic: Arc<Topic>, error: &Error, _: Arc<Context>) -> Action {
    tracing::warn!(topic = topic.full_name(), %error, "reconciliation failed; retrying");
    Action::requeue(RETRY_AFTER)
}

async fn reconcile(topic: Arc<Topic>, context: Arc<Context>) -> Result<Action, Error> {
    let started = std::time::Instant::now();
    let once = tokio::time::timeout(RECONCILE_TIMEOUT, reconcile_once(&topic, &context));
    let result = once.await.unwrap_or(Err(Error::Slow));
    if let Err(error) = &result {
        // If the status update fails too, the error is still logged.
        drop(tokio::time::timeout(RETRY_AFTER, tell(&topic, &context, error)).await);
    }
    context
        .metrics
        .reconciled("Topic", result.is_ok(), started.elapsed());
    result
}

/// Writes the error that ended a reconciliation to the status.
async fn tell(topic: &Topic, context: &Context, error: &Error) -> Result<(), Error> {
    let api = api(topic, context);
    let Some(topic) = apply::present(&api, topic).await? else {
        return Ok(());
    };
    let old = topic.status.clone().unwrap_or_default();
    let new = status::status(&old, &topic, &Readiness::error(error), None, &now());
    Ok(apply::status(&api, &topic, topic.status.as_ref(), &new).await?)
}

fn api(topic: &Topic, context: &Context) -> Api<Topic> {
    let namespace = topic.namespace().unwrap_or_default();
    Api::namespaced(context.client.clone(), &namespace)
}

fn now() -> Time {
    Time(Timestamp::now())
}

async fn reconcile_once(seen: &Topic, context: &Context) -> Result<Action, Error> {
    let api = api(seen, context);
    let found = dereference::dereference(context, seen);
    if found.is_early() {
        // Wait until the Clusters have been listed and observed.
        return Ok(Action::requeue(RETRY_AFTER));
    }
    let Some(topic) = &apply::present(&api, seen).await? else {
        return Ok(Action::await_change());
    };
    let old = topic.status.clone().unwrap_or_default();
    let operated = !matches!(found.cluster, Declared::NotOperated);
    if !operated && status::is_of_another_operator(&old) {
        return Ok(Action::await_change());
    }
    if !operated && old.conditions.is_empty() && is_new(topic) {
        return Ok(Action::requeue(RETRY_AFTER));
    }
    if topic.metadata.deletion_timestamp.is_some() {
        return delete::delete(context, &api, topic, &found).await;
    }
    // Without a cluster there is nothing to delete, and nothing may wait for it.
    let deletes = topic.spec.deletion_policy == DeletionPolicy::Delete
        && matches!(found.cluster, Declared::Is(_));
    apply::finalizer(&api, topic, TOPIC_FINALIZER, deletes).await?;

    let (verdict, facts) = match validate::validate(topic, &found) {
        Err(Refusal(verdict)) => (verdict, None),
        Ok(valid) => match converge(context, topic, &valid).await {
            Ok(facts) => (status::verdict(&facts), Some(facts)),
            Err(error) => (failed(&error), None),
        },
    };
    let new = status::status(&old, topic, &verdict, facts.as_ref(), &now());
    apply::status(&api, topic, topic.status.as_ref(), &new).await?;
    if let Readiness::Stalled { reason, message } = &verdict
        && headwater_crds::ready_reason(&old.conditions) != Some(reason.as_str())
    {
        events::warning(context, topic, reason.as_str(), message.clone()).await;
    }
    Ok(match verdict {
        // The conflicting resource may be deleted without triggering an event here.
        Readiness::Reconciling { .. }
        | Readiness::Stalled {
            reason: Reason::Conflict,
            ..
        } => Action::requeue(RETRY_AFTER),
        // A full disk or an exceeded limit may clear without triggering an event.
        Readiness::Stalled {
            reason: Reason::Refused,
            ..
        } => Action::requeue(REFUSED_RETRY_AFTER),
        // Changes to the resource, its Cluster or the topic trigger a reconciliation.
        Readiness::Ready { .. } | Readiness::Stalled { .. } => Action::await_change(),
    })
}

/// Returns whether the Topic is so new that its Cluster's operator may not have seen it yet.
fn is_new(topic: &Topic) -> bool {
    let created = topic.creation_timestamp();
    created.is_some_and(|created| Timestamp::now().duration_since(created.0) < ELSEWHERE_WAIT)
}

/// Reconciles the topic with the spec and returns its resulting state.
async fn converge(
    context: &Context,
    topic: &Topic,
    valid: &validate::ValidTopic,
) -> Result<status::Facts, BrokerError> {
    let at = &valid.endpoint;
    let brokers = &context.brokers;
    let actual = brokers.topic(at, valid.name.clone()).await?;
    let shown = topic
        .status
        .as_ref()
        .and_then(|status| status.plan.as_ref());
    let mut due = valid.clone();
    let mut partitions = Vec::new();
    if let Some(actual) = &actual {
        partitions = brokers.partitions(at, valid.name.clone()).await?;
        due = replicas::due(valid, actual, &partitions, shown);
    }
    let had = topic
        .status
        .as_ref()
        .and_then(|status| status.topic_id.clone());
    let before = actual.as_ref().and_then(|topic| topic.effective_config);
    let step = plan::plan(&due, actual);
    let changes = !matches!(step, Step::Nothing(_));
    let actual = match step {
        Step::Nothing(actual) => actual,
        Step::Create(wanted) => {
            let created = brokers.create_topic(at, wanted).await?;
            let note = format!(
                "created topic {} with {}",
                created.name,
                status::partitions(created.partitions as usize)
            );
            match had {
                None => events::normal(context, topic, "TopicCreated", note).await,
                Some(old) => {
                    let note =
                        format!("{note}; the previous topic, {old}, was deleted with its records");
                    events::warning(context, topic, "TopicMadeAgain", note).await;
                }
            }
            created
        }
        Step::Update {
            wanted,
            paths,
            summary,
        } => {
            if effect::is_possible(&paths) {
                let after = brokers.try_update_topic(at, wanted.clone(), paths.clone());
                let after = after.await?.effective_config.unwrap_or_default();
                let before = before.unwrap_or_default();
                if let Some(told) = effect::told(&before, &after, valid.has_tier) {
                    told.publish(context, topic).await;
                }
            }
            let updated = brokers.update_topic(at, wanted, paths).await?;
            let was_so = topic.status.as_ref().is_some_and(|status| {
                headwater_crds::is_ready(&status.conditions, topic.metadata.generation)
            });
            let reason = match had {
                None => "TopicAdopted",
                // The spec has not changed since it was last applied, so the topic was modified
                // outside Kubernetes.
                Some(_) if was_so => "DriftRepaired",
                Some(_) => "TopicChanged",
            };
            events::normal(context, topic, reason, summary).await;
            updated
        }
    };
    if changes {
        partitions = brokers.partitions(at, valid.name.clone()).await?;
    }
    Ok(status::Facts {
        plan: replicas::plan(valid, &actual, &partitions, shown),
        is_deferred: due != *valid,
        topic: actual,
        partitions,
    })
}

/// Converts a broker error to the resource's conditions.
fn failed(error: &BrokerError) -> Readiness {
    match error {
        // Validation has confirmed that the Cluster resource has enough brokers.
        _ if error.is(BrokerReason::NotEnoughBrokers) => Readiness::Reconciling {
            reason: Reason::ClusterNotReady,
            message: "waiting for more brokers to join the cluster".to_owned(),
        },
        BrokerError::Unreachable(_) | BrokerError::Stale(_) => Readiness::Reconciling {
            reason: Reason::ClusterNotReady,
            message: error.to_string(),
        },
        BrokerError::Refused { reason, message } => Readiness::Stalled {
            reason: match reason.as_str() {
                "PARTITIONS_SHRINK" => Reason::PartitionsCannotShrink,
                _ => Reason::Refused,
            },
            message: message.clone(),
        },
    }
}
