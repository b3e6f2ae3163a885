//! Pod evictions, by the operator and by node drains. Each needs the quorum's consent, and passes
//! through the PodDisruptionBudget, which `budget.rs` decides.

use headwater_crds::{Cluster, Readiness, Reason};
use headwater_proto::internal::v1::change_members_request::Change;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::ResourceExt as _;
use kube::api::Api;

use super::budget::{self, Budget, Consent};
use super::dereference::ObservedState;
use super::outcome::Outcome;
use super::restart::{self, Eviction};
use super::slot::Slot;
use super::{Error, build, children};
use crate::apply::{self, Ownership};
use crate::brokers::BrokerError;
use crate::context::Context;
use crate::events;

/// Evicts a pod if the quorum allows it. This takes precedence over a drain.
pub(super) async fn evict(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    eviction: &Eviction,
) -> Result<Outcome, Error> {
    let readiness = try_evict(context, cluster, observed, eviction).await?;
    // A rejected eviction is retried. Closing the budget meanwhile would trigger the next
    // reconciliation at once, in an endless loop.
    let is_still_open =
        readiness.reason() == Reason::EvictionRefused && is_ready(observed, &eviction.pod);
    if !is_still_open {
        close_budget(context, cluster).await?;
    }
    Ok(Outcome {
        is_evicting: true,
        ..Outcome::from_readiness(readiness)
    })
}

async fn try_evict(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
    eviction: &Eviction,
) -> Result<Readiness, Error> {
    let Eviction {
        pod, uid, change, ..
    } = eviction;
    let restarting = |message| {
        Ok(Readiness::Reconciling {
            reason: Reason::Restarting,
            message,
        })
    };
    let waiting = |cause: String| restarting(format!("pod {pod} is waiting to restart: {cause}"));
    let opening = Budget::Only(pod.clone());
    let needs_opening = is_ready(observed, pod);
    if (needs_opening || eviction.token_broker_id.is_some())
        && !observed.budget.may_become(&opening)
    {
        return waiting("the disruption budget must close for other pods first".to_owned());
    }
    if let Some(broker) = eviction.token_broker_id {
        let token = async {
            return_unused_token(context, observed, Consent::Token(broker)).await?;
            change_members(context, observed, Change::TakeToken(broker)).await
        };
        if let Err(error) = token.await {
            return waiting(error.to_string());
        }
    }
    if needs_opening && let Some(readiness) = set_budget(context, cluster, &opening).await? {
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

fn is_ready(observed: &ObservedState, pod: &str) -> bool {
    let mut slots = observed.slots.iter();
    slots.any(|slot| slot.name == pod && slot.is_ready())
}

/// Last step of a reconciliation in which the operator evicts no pod. Opens the budget for a drain
/// if the quorum consents, and otherwise closes it. Returns a `Readiness` if a request fails in a
/// way that should be reported.
pub(super) async fn update_budget(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Result<Option<Readiness>, Error> {
    let set = observed.stateful_set.as_ref();
    let Some(set) = set.filter(|set| apply::ownership(*set, cluster) == Ownership::Ours) else {
        return Ok(None);
    };
    let slots = restart::slots_of(set, observed);
    let (planned, consent) = budget::plan(cluster, slots, observed);
    let may_open =
        observed.budget.may_become(&planned) && has_consent(context, observed, consent).await;
    let next = if may_open { planned } else { Budget::Closed };
    if let Some(readiness) = set_budget(context, cluster, &next).await? {
        return Ok(Some(readiness));
    }
    // The watch in `fencing.rs` may have seen a failure between the consent and the write, and then
    // found the budget still closed.
    if next != Budget::Closed && !has_consent(context, observed, consent).await {
        close_budget(context, cluster).await?;
    } else if let Budget::Only(pod) = &next
        && next != observed.budget
    {
        let note = format!("pod {pod} may be evicted, because its node is marked for a drain");
        events::normal(context, cluster, "DrainAllowed", note).await;
    }
    // A pod that is stopping keeps the token until its broker is fenced.
    if !slots.iter().any(Slot::is_pod_terminating)
        && let Err(error) = return_unused_token(context, observed, consent).await
    {
        return Ok(Some(Readiness::error(&error)));
    }
    Ok(None)
}

/// Asks the quorum now, because the observation can be many seconds old by this time. Takes the
/// token if `consent` needs it. No response is a refusal.
async fn has_consent(context: &Context, observed: &ObservedState, consent: Consent) -> bool {
    let members = async {
        let response = context.brokers.members(observed.serving.first()?).await;
        response.ok().filter(|it| it.quorum_leader.is_some())
    };
    match consent {
        Consent::NotNeeded => true,
        Consent::AnyBroker => members.await.is_some_and(|it| it.any_may_stop),
        // A cordon can last for days, so avoid a write to the metadata log for each check.
        Consent::Token(broker) => match members.await {
            Some(it) if it.token_holder == Some(broker) && it.holder_may_stop => true,
            Some(it) if it.token_holder.is_none_or(|holder| holder == broker) => {
                let token = change_members(context, observed, Change::TakeToken(broker));
                token.await.is_ok()
            }
            Some(_) | None => false,
        },
    }
}

/// Returns the token to the quorum, unless `needed` is that token. Its holder then leads again.
async fn return_unused_token(
    context: &Context,
    observed: &ObservedState,
    needed: Consent,
) -> Result<(), BrokerError> {
    let holder = observed.quorum.as_ref().and_then(|it| it.token_holder);
    match holder.filter(|holder| Consent::Token(*holder) != needed) {
        Some(holder) => change_members(context, observed, Change::ReturnToken(holder)).await,
        None => Ok(()),
    }
}

async fn change_members(
    context: &Context,
    observed: &ObservedState,
    change: Change,
) -> Result<(), BrokerError> {
    let no_broker = || BrokerError::Unreachable("no broker is serving".to_owned());
    let endpoint = observed.serving.first().ok_or_else(no_broker)?;
    context.brokers.change_members(endpoint, change).await
}

pub(super) async fn read_budget(context: &Context, cluster: &Cluster) -> kube::Result<Budget> {
    let namespace = cluster.namespace().unwrap_or_default();
    let budgets: Api<PodDisruptionBudget> = Api::namespaced(context.client.clone(), &namespace);
    let object = budgets.get_opt(&cluster.name_any()).await?;
    Ok(object.as_ref().map(Budget::of).unwrap_or_default())
}

/// Closes the budget if it exists and is open. This needs no observation, because it is always safe.
pub(super) async fn close_budget(context: &Context, cluster: &Cluster) -> Result<(), Error> {
    if read_budget(context, cluster).await? != Budget::Closed {
        set_budget(context, cluster, &Budget::Closed).await?;
    }
    Ok(())
}

async fn set_budget(
    context: &Context,
    cluster: &Cluster,
    budget: &Budget,
) -> Result<Option<Readiness>, Error> {
    let object = serde_json::to_value(build::disruption_budget(cluster, budget))?;
    Ok(children::ensure(context, cluster, &object).await?.err())
}
