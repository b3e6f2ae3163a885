//! The pod template during a move.
//!
//! A StatefulSet has one template, but the brokers of a move need different ones. A template matters
//! only when a pod is created. So the StatefulSet holds the spec's, except while a pod that needs
//! another is waiting for its creation.

use headwater_crds::{Cluster, REPLACE_ANNOTATION};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PodSpec, TopologySpreadConstraint};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use kube::ResourceExt as _;

use super::constraints::{Constraints, is_hard};
use super::schedule::{self, Horizon, Obstacle};
use super::{has_other_constraints, record, report};
use crate::cluster::build::POD_NAME_LABEL;
use crate::cluster::claims;
use crate::cluster::dereference::ObservedState;
use crate::cluster::slot::Slot;

/// A temporary deviation of the template from the spec.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::cluster) enum Override {
    /// This pod was deleted before its broker has moved. It can return only with its last constraints.
    Return {
        pod: String,
        constraints: Box<Constraints>,
    },
    /// A pod is about to get a new volume, which pins it to a node or zone. These pods will leave, so
    /// they must not push it into the zone of a broker that stays.
    IgnoreLeaving(Vec<String>),
}

impl Override {
    pub(in crate::cluster) fn plan(
        cluster: &Cluster,
        observed: &ObservedState,
    ) -> Option<Override> {
        let returning = observed.slots.iter().find_map(|slot| {
            let last = return_constraints(cluster, observed, slot)?;
            (!last.are_used_by(slot)).then(|| Override::Return {
                pod: slot.name.clone(),
                constraints: Box::new(last),
            })
        });
        returning.or_else(|| {
            let (staying, surplus) = observed.split_slots_at(cluster.replicas());
            let leaving = surplus.iter().filter(|slot| slot.node_name().is_some());
            let leaving: Vec<String> = leaving.map(|slot| slot.name.clone()).collect();
            let awaits_volume = |slot: &Slot| {
                slot.is_claim_terminating()
                    || slot.claim.as_ref().is_none_or(claims::is_unprovisioned)
            };
            (!leaving.is_empty() && staying.iter().any(awaits_volume))
                .then_some(Override::IgnoreLeaving(leaving))
        })
    }

    pub(in crate::cluster) fn apply_to(&self, set: &mut StatefulSet) {
        let Some(pod) = set.spec.as_mut().and_then(|it| it.template.spec.as_mut()) else {
            return;
        };
        match self {
            Override::Return { constraints, .. } => constraints.apply_to(pod),
            Override::IgnoreLeaving(pods) => ignore_in_preferences(pod, pods),
        }
    }

    /// Whether a pod may be recreated from this template. It makes all pods look outdated, though it
    /// is meant for one. A pod that is down loses nothing by a change of preferences.
    pub(in crate::cluster) fn allows_restart(&self, slot: &Slot, is_down: bool) -> bool {
        match self {
            Override::Return { pod, .. } => *pod == slot.name,
            Override::IgnoreLeaving(_) => is_down,
        }
    }
}

/// Returns the last constraints of a slot without a scheduled pod, if only they let it return.
fn return_constraints(
    cluster: &Cluster,
    observed: &ObservedState,
    slot: &Slot,
) -> Option<Constraints> {
    let has_left = observed
        .quorum
        .as_ref()
        .is_some_and(|it| slot.is_retired(it));
    if slot.node_name().is_some() || slot.is_claim_terminating() || has_left {
        return None;
    }
    let last = record::last_constraints(slot)?;
    let follows = |it| schedule::follows(cluster, observed, slot, it, Horizon::Eventually);
    let desired = Constraints::of_spec(&cluster.spec);
    let needs_last = match follows(&desired) {
        Ok(()) => false,
        Err(Obstacle::NoNode(_)) => follows(&last).is_ok(),
        Err(Obstacle::Unknown(_)) => has_other_constraints(&cluster.spec, slot),
    };
    needs_last.then_some(last)
}

/// Makes the preferred spread and anti-affinity disregard `pods`. A required spread stays as it is, and
/// gets a preferred twin.
fn ignore_in_preferences(pod: &mut PodSpec, pods: &[String]) {
    let ignore = |selector: &mut LabelSelector| {
        let expressions = selector.match_expressions.get_or_insert_default();
        expressions.push(LabelSelectorRequirement {
            key: POD_NAME_LABEL.to_owned(),
            operator: "NotIn".to_owned(),
            values: Some(pods.to_vec()),
        });
    };
    if let Some(spread) = &mut pod.topology_spread_constraints {
        for hard in spread.clone().into_iter().filter(is_hard) {
            let is_twin = |it: &TopologySpreadConstraint| {
                !is_hard(it) && it.topology_key == hard.topology_key
            };
            if !spread.iter().any(is_twin) {
                spread.push(TopologySpreadConstraint {
                    when_unsatisfiable: "ScheduleAnyway".to_owned(),
                    min_domains: None,
                    ..hard
                });
            }
        }
        let soft = spread.iter_mut().filter(|it| !is_hard(it));
        soft.flat_map(|it| &mut it.label_selector).for_each(ignore);
    }
    let anti_affinity = pod
        .affinity
        .iter_mut()
        .flat_map(|it| &mut it.pod_anti_affinity);
    anti_affinity
        .flat_map(|it| &mut it.preferred_during_scheduling_ignored_during_execution)
        .flatten()
        .flat_map(|it| &mut it.pod_affinity_term.label_selector)
        .for_each(ignore);
}

/// Returns why a slot's pod must not be evicted for the template of `set`: its successor would not be
/// scheduled. Without a view of the nodes, a pod restarts only if the template selects the same ones.
pub(in crate::cluster) fn restart_obstacle(
    cluster: &Cluster,
    set: &StatefulSet,
    observed: &ObservedState,
    slot: &Slot,
    horizon: Horizon,
) -> Option<String> {
    let template = Constraints::of_set(set)?;
    if slot.node_name().is_none() {
        // A pod that waits for a node loses nothing, unless it waits with its last constraints.
        return_constraints(cluster, observed, slot).filter(|last| last.are_used_by(slot))?;
    }
    match schedule::follows(cluster, observed, slot, &template, horizon).err()? {
        Obstacle::NoNode(why) => Some(format!(
            "no node could take it again: {why}. Make such a node usable, undo the change, or move the \
             broker with `kubectl annotate pod {} -n {} {REPLACE_ANNOTATION}=true`",
            slot.name,
            cluster.namespace().unwrap_or_default()
        )),
        Obstacle::Unknown(why) => record::last_constraints(slot)
            .is_some_and(|last| !last.selects_same_nodes(&template))
            .then(|| report::unknown(&slot.name, &why)),
    }
}
