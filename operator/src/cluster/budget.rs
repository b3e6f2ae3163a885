//! Pure decision of which evictions the PodDisruptionBudget admits.
//!
//! A budget keeps its value while the operator is down, and Kubernetes counts a dead node's pods as
//! ready for almost a minute. So the budget is closed unless a drain is waiting for it.

use headwater_crds::{Cluster, DisruptionBudget};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::dereference::ObservedState;
use super::nodes::NodeInfo;
use super::slot::Slot;
use super::{members, observe};

/// The taints that autoscalers put on a node in place of a cordon, before they drain it.
const DELETION_TAINTS: [&str; 3] = [
    "ToBeDeletedByClusterAutoscaler",
    "karpenter.sh/disrupted",
    "karpenter.sh/disruption",
];

/// The ready pods that may be evicted. A pod that is not ready may always be evicted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Budget {
    #[default]
    Closed,
    /// The budget's selector leaves out the pod with this name.
    Only(String),
    /// Whichever pod is first. Kubernetes counts pods whose brokers never joined as unavailable, so
    /// `max_unavailable` is one more than their number.
    AnyOne { max_unavailable: i32 },
}

impl Budget {
    /// The inverse of [`super::build::disruption_budget`].
    pub(super) fn of(object: &PodDisruptionBudget) -> Budget {
        let spec = object.spec.clone().unwrap_or_default();
        let expressions = spec.selector.and_then(|it| it.match_expressions);
        let left_out = expressions.and_then(|mut all| all.pop()?.values?.pop());
        match (spec.max_unavailable, left_out) {
            (Some(IntOrString::Int(max_unavailable @ 1..)), _) => {
                Budget::AnyOne { max_unavailable }
            }
            (_, Some(pod)) => Budget::Only(pod),
            (_, None) => Budget::Closed,
        }
    }

    /// Whether the budget admits two evictions once its pending pods are gone.
    pub(super) fn allows_for_pending_pods(&self) -> bool {
        matches!(
            self,
            Budget::AnyOne {
                max_unavailable: 2..
            }
        )
    }

    /// Whether an observation that was made under this budget justifies `next`. An open budget may
    /// have admitted an eviction since the observation, so another opening needs a new one.
    pub(super) fn may_become(&self, next: &Budget) -> bool {
        self == next || *self == Budget::Closed || *next == Budget::Closed
    }
}

/// The quorum's answer on which an open budget depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Consent {
    NotNeeded,
    /// The disruption token for the broker with this id.
    Token(i32),
    /// Any broker would get the token.
    AnyBroker,
}

/// Returns the budget for the StatefulSet's `slots`, while the operator itself evicts no pod.
pub(super) fn plan(
    cluster: &Cluster,
    slots: &[Slot],
    observed: &ObservedState,
) -> (Budget, Consent) {
    let closed = (Budget::Closed, Consent::NotNeeded);
    // The cluster does not depend on a pod whose broker has left or never joined.
    let has_member = |slot: &Slot| {
        let quorum = observed.quorum.as_ref();
        quorum.is_none_or(|quorum| slot.members(quorum).next().is_some())
    };
    if slots
        .iter()
        .any(|it| it.is_claim_terminating() && has_member(it))
    {
        return closed;
    }
    // A single broker has no peers to wait for, and must not block its node's drain forever.
    if slots.len() == 1 {
        return (Budget::AnyOne { max_unavailable: 1 }, Consent::NotNeeded);
    }
    let Some(quorum) = &observed.quorum else {
        return closed;
    };
    let (pending, needed): (Vec<&Slot>, Vec<&Slot>) = slots
        .iter()
        .partition(|slot| slot.is_pending_capacity(quorum));
    let is_serving = |slot: &Slot| {
        observe::blocker(slot).is_none() && !slot.broker.iter().any(|it| it.dns_is_stale)
    };
    let draining: Vec<&Slot> = slots.iter().filter(|slot| awaits_drain(slot)).collect();
    // The budget can name one pod only if the operator knows which node is being drained. It does
    // not know that if several are cordoned, or if it cannot read the Nodes.
    let is_pod_unknown = cluster.spec.disruption_budget == Some(DisruptionBudget::Open)
        || draining.len() > 1
        || slots.iter().any(|slot| slot.node.is_forbidden());
    if is_pod_unknown && needed.iter().all(|slot| is_serving(slot)) {
        let max_unavailable = 1 + pending.len() as i32;
        // `max_unavailable` includes one for each pending pod. If the StatefulSet is about to drop that
        // pod, the budget would then admit the eviction of two brokers.
        let is_shrinking = members::required_pod_count(cluster, observed) < slots.len() as i32;
        return if quorum.any_may_stop && (pending.is_empty() || !is_shrinking) {
            (Budget::AnyOne { max_unavailable }, Consent::AnyBroker)
        } else {
            closed
        };
    }
    let others_are_serving = |next: &&Slot| {
        let mut others = slots
            .iter()
            .filter(|it| it.name != next.name && has_member(it));
        others.all(is_serving)
    };
    let next = draining.into_iter().find(others_are_serving);
    next.and_then(|slot| {
        let token = Consent::Token(slot.member(quorum)?.broker_id);
        Some((Budget::Only(slot.name.clone()), token))
    })
    .unwrap_or(closed)
}

/// Whether the pod's node is marked for a drain, which the budget can block.
pub(super) fn awaits_drain(slot: &Slot) -> bool {
    let is_marked = |node: &NodeInfo| {
        let mut taints = node.taints.iter();
        node.is_cordoned || taints.any(|taint| DELETION_TAINTS.contains(&taint.key.as_str()))
    };
    slot.is_ready()
        && !slot.is_pod_terminating()
        && slot.node.found().is_some_and(|node| is_marked(node))
}
