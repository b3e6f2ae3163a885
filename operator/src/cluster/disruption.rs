//! Pod evictions. Before the operator evicts a pod, it takes a disruption token from the quorum.
//! The PodDisruptionBudget limits all evictions, including those of node drains.

use headwater_crds::{Cluster, Readiness, Reason};
use headwater_proto::internal::v1::change_members_request::Change;
use kube::ResourceExt as _;

use super::dereference::ObservedState;
use super::restart::{self, Eviction};
use super::slot::Slot;
use super::{Error, build, children, members, observe};
use crate::apply::{self, Ownership};
use crate::context::Context;
use crate::events;

/// Evicts a pod if the quorum allows it.
pub(super) async fn evict(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    eviction: &Eviction,
) -> Result<Readiness, Error> {
    let Eviction {
        pod,
        uid,
        change,
        token_broker_id: token_for,
    } = eviction;
    let restarting = |message| {
        Ok(Readiness::Reconciling {
            reason: Reason::Restarting,
            message,
        })
    };
    if let Some(broker) = *token_for {
        let endpoint = observed
            .serving
            .first()
            .expect("a serving broker returned the members");
        if let Err(error) = context
            .brokers
            .change_members(endpoint, Change::TakeToken(broker))
            .await
        {
            return restarting(format!("pod {pod} is waiting to restart: {error}"));
        }
    }
    // The PodDisruptionBudget also applies to the operator's evictions, so relax it first. This is
    // unnecessary for a pod that is not ready, which may always be evicted.
    if observed
        .slots
        .iter()
        .any(|slot| slot.name == *pod && slot.is_ready())
        && let Some(readiness) = set_budget(context, cluster, observed, true).await?
    {
        return Ok(readiness);
    }
    let namespace = cluster.namespace().unwrap_or_default();
    match apply::evict(&context.client, &namespace, pod, uid).await {
        Ok(()) => {
            let note = format!("evicted pod {pod} to recreate it for {change}");
            events::normal(context, cluster, "BrokerRestarting", note.clone()).await;
            restarting(note)
        }
        // The pod has already been replaced. The next reconciliation will see the new one.
        Err(kube::Error::Api(rejection)) if matches!(rejection.code, 404 | 409) => {
            restarting(format!("pod {pod} is being replaced"))
        }
        // The API server responds with 429 if a disruption budget forbids the eviction, and with
        // 500 if more than one budget covers the pod.
        Err(kube::Error::Api(rejection)) if matches!(rejection.code, 429 | 500) => {
            Ok(Readiness::Reconciling {
                reason: Reason::EvictionRefused,
                message: format!(
                    "pod {pod} must be recreated to apply a change, but its eviction was \
                     rejected: {}; the operator will retry, and `kubectl get \
                     poddisruptionbudgets` shows which budget blocks it",
                    rejection.message
                ),
            })
        }
        Err(error) => Err(error.into()),
    }
}

/// Last step of a reconciliation that ended with `reason`. Gives the disruption token back to the
/// quorum if it is no longer needed, and updates the PodDisruptionBudget so that it allows an
/// eviction only if the quorum would. Returns a `Readiness` if either request fails in a way that
/// should be reported.
pub(super) async fn update_budget(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    reason: Reason,
) -> Result<Option<Readiness>, Error> {
    let set = observed.stateful_set.as_ref();
    let Some(set) = set.filter(|set| apply::ownership(*set, cluster) == Ownership::Ours) else {
        return Ok(None);
    };
    // Keep the disruption token and the budget as they are, because the rejected eviction will be
    // retried.
    if reason == Reason::EvictionRefused {
        return Ok(None);
    }
    let slots = restart::slots_of(set, observed);
    let is_stopping = reason == Reason::Restarting || slots.iter().any(Slot::is_pod_terminating);
    let quorum = observed.quorum.as_ref().filter(|_| !is_stopping);
    if let Some((holder, endpoint)) = quorum
        .and_then(|quorum| quorum.token_holder)
        .zip(observed.serving.first())
        && let Err(error) = context
            .brokers
            .change_members(endpoint, Change::ReturnToken(holder))
            .await
    {
        return Ok(Some(Readiness::error(&error)));
    }
    let is_serving =
        |slot: &Slot, quorum| slot.is_pending_capacity(quorum) || observe::blocker(slot).is_none();
    let is_safe = quorum.is_some_and(|quorum| {
        quorum.any_may_stop
            && observed.stale_name().is_none()
            && slots.iter().all(|slot| is_serving(slot, quorum))
    });
    // A single broker has no peers to wait for, and must not block its node's drain forever.
    let allow_one_eviction =
        (is_safe || slots.len() == 1) && !slots.iter().any(Slot::is_claim_terminating);
    set_budget(context, cluster, observed, allow_one_eviction).await
}

async fn set_budget(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    allow_one_eviction: bool,
) -> Result<Option<Readiness>, Error> {
    // Kubernetes counts pods whose brokers never joined as unavailable. Add them to
    // `maxUnavailable` so that they do not use up the one allowed eviction.
    let (desired_slots, _) = observed.split_slots_at(members::desired_count(cluster, observed));
    let is_pending = |slot: &&Slot| {
        observed
            .quorum
            .as_ref()
            .is_some_and(|quorum| slot.is_pending_capacity(quorum))
    };
    let max_unavailable = if allow_one_eviction {
        1 + desired_slots.iter().filter(is_pending).count() as i32
    } else {
        0
    };
    let budget = serde_json::to_value(build::disruption_budget(cluster, max_unavailable))?;
    Ok(children::ensure(context, cluster, &budget).await?.err())
}
