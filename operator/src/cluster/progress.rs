//! Pure functions that put the progress of a rollout, or of a move, in front of its current step.

use headwater_crds::{Cluster, Readiness, Reason, ready_reason};
use k8s_openapi::api::apps::v1::StatefulSet;

use super::dereference::ObservedState;
use super::{moving, observe, restart};

pub(super) fn describe(
    cluster: &Cluster,
    set: &StatefulSet,
    observed: &ObservedState,
    step: Readiness,
) -> Readiness {
    let Readiness::Reconciling { reason, message } = &step else {
        return step;
    };
    let is_routine = matches!(
        reason,
        Reason::Restarting | Reason::BrokerNotReady | Reason::Replicating
    );
    if let Some(moving) = moving::describe(cluster, observed, *reason, message) {
        return moving;
    }
    let slots = restart::slots_of(set, observed);
    let previous = cluster
        .status
        .as_ref()
        .and_then(|it| ready_reason(&it.conditions));
    let is_rolling = previous == Some(Reason::Restarting.as_str())
        || slots
            .iter()
            .any(|slot| restart::is_updated(set, slot) == Some(false));
    if !is_rolling || !is_routine {
        return step;
    }
    let updated = slots
        .iter()
        .filter(|slot| restart::is_updated(set, slot) == Some(true));
    let serving_count = updated
        .filter(|slot| observe::blocker(slot).is_none())
        .count();
    Readiness::Reconciling {
        reason: Reason::Restarting,
        message: format!(
            "{serving_count} of {} brokers are updated; {message}",
            slots.len()
        ),
    }
}
