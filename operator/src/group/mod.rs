//! The ConsumerGroup controller: declares a queue, applies a requested reset, and reports members
//! and lag. Brokers publish no changes of groups, so it polls them.

mod queue;
mod reset;
mod resolve;
mod status;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::StreamExt as _;
use headwater_crds::{
    AppliedReset, ConsumerGroup, LAG_OBJECTIVE_MET, Readiness, Reason, condition, ready_reason,
};
use headwater_proto::v1;
use headwater_settings::reason::Reason as BrokerReason;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use kube::api::Api;
use kube::runtime::controller::{Action, Config, Controller};
use kube::runtime::{PredicateConfig, WatchStreamExt as _, predicates, reflector, watcher};
use tokio::sync::watch;

use crate::brokers::{BrokerEndpoint, BrokerError, GrpcBrokers, QueueService};
use crate::context::{ClusterLookup, Context, cluster_not_ready};
use crate::directory::Endpoints;
use crate::{RECONCILE_TIMEOUT, apply, events, wait_for_stop};

const CONCURRENCY: u16 = 8;
const POLL_INTERVAL: Duration = Duration::from_secs(15);
/// Short, so that a reset finds the gap between two deployments of the consumers.
const RETRY_AFTER: Duration = Duration::from_secs(2);

/// A group and the broker to send its requests to.
struct Target {
    endpoint: BrokerEndpoint,
    namespace: String,
    name: String,
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// The result of a reconciliation.
struct Outcome {
    readiness: Readiness,
    /// `namespace/name`, and the group's state if the brokers have responded.
    group: Option<(String, v1::GetGroupResponse)>,
    queue: Option<v1::Queue>,
    reset: Option<AppliedReset>,
}

/// Runs the controller until stopped.
pub(crate) async fn run(context: Arc<Context>, stopped: watch::Receiver<bool>) {
    let (store, writer) = reflector::store();
    context.groups.get_or_init(|| store.clone());
    let all: Api<ConsumerGroup> = Api::all(context.client.clone());
    let changes = watcher(all, watcher::Config::default())
        .reflect(writer)
        .applied_objects();
    // The lag changes all the time, so a status update must not trigger the next.
    let changes = changes.predicate_filter(predicates::generation, PredicateConfig::default());
    let queues: Arc<dyn QueueService> = Arc::new(GrpcBrokers::default());
    let reconcile = move |group, context| reconcile(group, context, queues.clone());
    Controller::for_stream(changes, store)
        .with_config(Config::default().concurrency(CONCURRENCY))
        .graceful_shutdown_on(wait_for_stop(stopped))
        .run(reconcile, error_policy, context)
        .for_each(async |outcome| {
            if let Err(error) = outcome {
                tracing::debug!(%error, "a ConsumerGroup was not reconciled");
            }
        })
        .await;
}

fn error_policy(group: Arc<ConsumerGroup>, error: &kube::Error, _: Arc<Context>) -> Action {
    tracing::warn!(group = group.name_any(), %error, "reconciliation failed; retrying");
    Action::requeue(RETRY_AFTER)
}

async fn reconcile(
    group: Arc<ConsumerGroup>,
    context: Arc<Context>,
    queues: Arc<dyn QueueService>,
) -> kube::Result<Action> {
    let started = Instant::now();
    let result = tokio::time::timeout(
        RECONCILE_TIMEOUT,
        reconcile_once(&group, &context, &*queues),
    )
    .await;
    let result = result.unwrap_or_else(|elapsed| Err(kube::Error::Service(elapsed.into())));
    let metrics = &context.metrics;
    metrics.record_reconciliation("ConsumerGroup", result.is_ok(), started.elapsed());
    result
}

async fn reconcile_once(
    cached: &ConsumerGroup,
    context: &Context,
    queues: &dyn QueueService,
) -> kube::Result<Action> {
    let api = Api::namespaced(
        context.client.clone(),
        &cached.namespace().unwrap_or_default(),
    );
    // The cache may lack the status that records a reset.
    let latest = if reset::is_due(cached) {
        apply::get_latest(&api, cached).await?
    } else {
        Some(cached.clone())
    };
    let Some(group) = &latest else {
        return Ok(Action::await_change());
    };
    let (namespace, name) = group.cluster();
    let cluster = context.cluster(namespace, name);
    let brokers = context
        .directory
        .get(&(namespace.to_owned(), name.to_owned()));
    let old = group.status.clone().unwrap_or_default();
    let reason = ready_reason(&old.conditions);
    match &cluster {
        // Another operator manages the Cluster and writes this status.
        ClusterLookup::NamespaceNotManaged if reason.is_some() => return Ok(Action::await_change()),
        ClusterLookup::CacheNotSynced => return Ok(Action::requeue(RETRY_AFTER)),
        ClusterLookup::Present(_) if brokers == Endpoints::Unknown => {
            return Ok(Action::requeue(RETRY_AFTER));
        }
        _ => {}
    }
    let now = Time(Timestamp::now());
    let resolved =
        async { resolve::resolve(context, group, validate(group, &cluster, &brokers)?).await };
    let outcome = match resolved.await {
        Ok(target) => converge(context, queues, group, &target, &now).await,
        Err(readiness) => Outcome {
            readiness,
            group: None,
            queue: None,
            reset: None,
        },
    };
    let new = status::status(&old, group, &outcome, &now);
    apply::update_status(&api, group, group.status.as_ref(), &new).await?;
    events::warn_if_newly_stalled(context, group, &outcome.readiness, &old.conditions).await;
    if let (None, Some(missed)) = (missed(&old.conditions), missed(&new.conditions)) {
        events::warning(context, group, "LagObjectiveMissed", missed.message.clone()).await;
    }
    Ok(Action::requeue(match outcome.readiness {
        Readiness::Reconciling { .. } => RETRY_AFTER,
        Readiness::Ready { .. } | Readiness::Stalled { .. } => POLL_INTERVAL,
    }))
}

fn missed(conditions: &[Condition]) -> Option<&Condition> {
    condition(conditions, LAG_OBJECTIVE_MET).filter(|it| it.status == "False")
}

fn invalid(message: String) -> Readiness {
    Readiness::Stalled {
        reason: Reason::InvalidSpec,
        message,
    }
}

fn validate(
    group: &ConsumerGroup,
    cluster: &ClusterLookup,
    brokers: &Endpoints,
) -> Result<Target, Readiness> {
    let (reference, own_namespace) = (group.cluster(), group.namespace().unwrap_or_default());
    cluster.accepting(reference, "ConsumerGroup", &own_namespace, "set another")?;
    status::lag_ms_max(group).map_err(invalid)?;
    let (namespace, name) = match &group.spec.kafka_group_id {
        None => (
            own_namespace,
            group
                .spec
                .group_name
                .clone()
                .unwrap_or_else(|| group.name_any()),
        ),
        Some(id)
            if own_namespace == reference.0 || id.starts_with(&format!("{own_namespace}.")) =>
        {
            (reference.0.to_owned(), id.clone())
        }
        Some(id) => {
            return Err(invalid(format!(
                "spec.kafkaGroupId is {id}, but the groups of this namespace start with `{own_namespace}.`; use \
                 such an id, or declare the resource in namespace {}",
                reference.0
            )));
        }
    };
    let endpoint = brokers.endpoint().cloned();
    let endpoint = endpoint.ok_or_else(|| cluster_not_ready(reference, "is not serving yet"))?;
    Ok(Target {
        endpoint,
        namespace,
        name,
    })
}

async fn converge(
    context: &Context,
    queues: &dyn QueueService,
    group: &ConsumerGroup,
    target: &Target,
    now: &Time,
) -> Outcome {
    let mut queue = queue::converge(context, queues, group, target).await;
    let mut observed = describe(context, target).await;
    let mut reset = Ok(None);
    // Reset only once the queue exists. A reset of a missing queue would create a consumer group
    // with its name.
    if let (Ok(_), Ok(before)) = (&queue, &observed) {
        reset = reset::apply(context, group, target, before, now).await;
    }
    if matches!(reset, Ok(Some(_))) {
        queue = queue::converge(context, queues, group, target).await;
        observed = describe(context, target).await;
    }
    let name = target.to_string();
    let readiness = match (&queue, &observed, &reset) {
        (Err(readiness), _, _) | (_, Err(readiness), _) | (_, _, Err(readiness)) => {
            readiness.clone()
        }
        (Ok(Some(queue)), Ok(_), Ok(_)) => Readiness::Ready {
            message: status::queue_summary(group, queue),
        },
        (Ok(None), Ok(observed), Ok(_)) => {
            let message = status::summary(&name, observed)
                + &resolve::hint(group, target, observed).unwrap_or_default();
            Readiness::Ready { message }
        }
    };
    Outcome {
        readiness,
        group: observed.ok().map(|observed| (name, observed)),
        queue: queue.ok().flatten(),
        reset: reset.ok().flatten(),
    }
}

/// Returns an empty response for a group that does not exist.
async fn describe(context: &Context, target: &Target) -> Result<v1::GetGroupResponse, Readiness> {
    let request = v1::GetGroupRequest {
        namespace: target.namespace.clone(),
        group: target.name.clone(),
    };
    match context.brokers.group(&target.endpoint, request).await {
        Ok(response) => Ok(response),
        Err(error) if error.has_reason(BrokerReason::GroupNotFound) => Ok(v1::GetGroupResponse::default()),
        // An unknown service has no reason.
        Err(BrokerError::Rejected { reason, .. }) if reason.is_empty() => Err(Readiness::Stalled {
            reason: Reason::VersionTooOld,
            message: "the brokers' version does not serve groups to the operator; set a newer spec.version in the Cluster".to_owned(),
        }),
        Err(error) => Err(error.readiness()),
    }
}
