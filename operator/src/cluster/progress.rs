//! Pure functions that put the progress of a rollout, or of a move to another StorageClass, in front
//! of its current step.

use headwater_crds::{Cluster, Readiness, Reason, ready_reason};
use k8s_openapi::api::apps::v1::StatefulSet;

use super::dereference::ObservedState;
use super::{observe, restart, storage_class};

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
    let outdated_count = storage_class::outdated_slots(cluster, observed).len() as i32;
    if let (1.., Some(class)) = (outdated_count, &cluster.spec.storage.class_name) {
        let is_routine = is_routine
            || matches!(
                reason,
                Reason::Scaling | Reason::Replacing | Reason::Forming
            );
        let (total, moved) = (cluster.replicas(), cluster.replicas() - outdated_count);
        return Readiness::Reconciling {
            reason: if is_routine {
                Reason::ChangingStorageClass
            } else {
                *reason
            },
            message: format!(
                "{moved} of {total} brokers have moved to class {class}, which needs one spare pod; {message}"
            ),
        };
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
