//! Evictions: the operator's own under a token of the quorum, and those of others under the PodDisruptionBudget.

use headwater_crds::{Cluster, Reason, Verdict};
use headwater_proto::internal::v1::change_members_request::Change;
use kube::ResourceExt as _;

use super::dereference::Found;
use super::restart::{self, Eviction};
use super::slot::Slot;
use super::{Error, build, children, observe};
use crate::apply::{self, Whose};
use crate::context::Context;
use crate::events;

/// Evicts a pod if the quorum allows it.
pub(super) async fn evict(
    context: &Context,
    cluster: &Cluster,
    found: &Found,
    eviction: &Eviction,
) -> Result<Verdict, Error> {
    let Eviction {
        pod,
        uid,
        change,
        token_for,
    } = eviction;
    let restarting = |message| {
        Ok(Verdict::Reconciling {
            reason: Reason::Restarting,
            message,
        })
    };
    if let Some(broker) = *token_for {
        let at = found
            .serving
            .first()
            .expect("a broker has named the members");
        if let Err(error) = context
            .brokers
            .change_members(at, Change::TakeToken(broker))
            .await
        {
            return restarting(format!("pod {pod} waits for its restart: {error}"));
        }
    }
    // The budget counts for the operator too, unless the pod is not ready.
    if found
        .slots
        .iter()
        .any(|slot| slot.name == *pod && slot.is_ready())
        && let Some(verdict) = set_budget(context, cluster, found, true).await?
    {
        return Ok(verdict);
    }
    let namespace = cluster.namespace().unwrap_or_default();
    match apply::evict(&context.client, &namespace, pod, uid).await {
        Ok(()) => {
            let note = format!("pod {pod} is evicted and made again for {change}");
            events::normal(context, cluster, "BrokerRestarting", note.clone()).await;
            restarting(note)
        }
        // Another pod by now: the next look tells.
        Err(kube::Error::Api(refusal)) if matches!(refusal.code, 404 | 409) => {
            restarting(format!("pod {pod} is being replaced"))
        }
        // 500: more than one disruption budget covers the pod.
        Err(kube::Error::Api(refusal)) if matches!(refusal.code, 429 | 500) => {
            Ok(Verdict::Reconciling {
                reason: Reason::EvictionRefused,
                message: format!(
                    "pod {pod} must be made again for a change, and its eviction is refused: {}; the \
                 operator tries again, and `kubectl get poddisruptionbudgets` shows who refuses",
                    refusal.message
                ),
            })
        }
        Err(error) => Err(error.into()),
    }
}

/// Ends a reconciliation that came to `reason`: returns a token that is not needed, and lets others evict what the quorum
/// would allow. A verdict says why the budget cannot be written.
pub(super) async fn guard(
    context: &Context,
    cluster: &Cluster,
    found: &Found,
    reason: Reason,
) -> Result<Option<Verdict>, Error> {
    let set = found.stateful_set.as_ref();
    let Some(set) = set.filter(|set| apply::whose(*set, cluster) == Whose::Ours) else {
        return Ok(None);
    };
    // The eviction is tried again, with the same token and the same budget.
    if reason == Reason::EvictionRefused {
        return Ok(None);
    }
    let slots = restart::slots_of(set, found);
    let is_stopping = reason == Reason::Restarting || slots.iter().any(Slot::is_pod_terminating);
    let quorum = found.quorum.as_ref().filter(|_| !is_stopping);
    if let Some((holder, at)) = quorum
        .and_then(|quorum| quorum.token_holder)
        .zip(found.serving.first())
        && let Err(error) = context
            .brokers
            .change_members(at, Change::ReturnToken(holder))
            .await
    {
        return Ok(Some(Verdict::error(&error)));
    }
    let serves =
        |slot: &Slot, quorum| slot.waits_for_room(quorum) || observe::obstacle(slot).is_none();
    let is_safe = quorum
        .is_some_and(|quorum| quorum.any_may_stop && slots.iter().all(|slot| serves(slot, quorum)));
    // A single broker has nobody to wait for, and must not block the drain of its node for ever.
    let allows_one = (is_safe || slots.len() == 1) && !slots.iter().any(Slot::is_claim_terminating);
    set_budget(context, cluster, found, allows_one).await
}

async fn set_budget(
    context: &Context,
    cluster: &Cluster,
    found: &Found,
    allows_one: bool,
) -> Result<Option<Verdict>, Error> {
    // Kubernetes counts pods that never joined as unavailable.
    let (wanted, _) = found.split(cluster.spec.replicas);
    let waits = |slot: &&Slot| {
        found
            .quorum
            .as_ref()
            .is_some_and(|quorum| slot.waits_for_room(quorum))
    };
    let unavailable = match allows_one {
        true => 1 + wanted.iter().filter(waits).count() as i32,
        false => 0,
    };
    let budget = serde_json::to_value(build::disruption_budget(cluster, unavailable))?;
    Ok(children::ensure(context, cluster, &budget).await?.err())
}
