//! The parts of a pod's spec that decide whether a node can take it.

use std::collections::BTreeMap;

use headwater_crds::{ClusterSpec, Quantity};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    Container, NodeSelector, PodAffinityTerm, PodSpec, ResourceRequirements, Toleration,
    TopologySpreadConstraint,
};
use k8s_openapi::apimachinery::pkg::api::resource;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::record;
use crate::apply;
use crate::cluster::build::BROKER_CONTAINER;
use crate::cluster::slot::Slot;

/// The hard scheduling constraints of a broker. Preferences exclude no node, and are left out.
///
/// The JSON form is stored on each claim, so only add to it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(in crate::cluster) struct Constraints {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    node_selector: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    node_affinity: Option<NodeSelector>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tolerations: Vec<Toleration>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) anti_affinity: Vec<PodAffinityTerm>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) spread: Vec<TopologySpreadConstraint>,
    #[serde(skip_serializing_if = "Option::is_none")]
    resources: Option<ResourceRequirements>,
}

pub(super) fn is_hard(constraint: &TopologySpreadConstraint) -> bool {
    constraint.when_unsatisfiable == "DoNotSchedule"
}

impl Constraints {
    pub(super) fn of_pod(pod: &PodSpec) -> Constraints {
        let affinity = pod.affinity.clone().unwrap_or_default();
        let spread = pod.topology_spread_constraints.iter().flatten();
        let mut tolerations = pod.tolerations.clone().unwrap_or_default();
        // The API server drops empty strings, so a spec and its pods would differ.
        for it in &mut tolerations {
            for field in [&mut it.key, &mut it.operator, &mut it.value, &mut it.effect] {
                field.take_if(|text| text.is_empty());
            }
        }
        let broker = pod.containers.iter().find(|it| it.name == BROKER_CONTAINER);
        Constraints {
            node_selector: pod.node_selector.clone().unwrap_or_default(),
            node_affinity: affinity
                .node_affinity
                .and_then(|it| it.required_during_scheduling_ignored_during_execution),
            tolerations,
            anti_affinity: affinity
                .pod_anti_affinity
                .and_then(|it| it.required_during_scheduling_ignored_during_execution)
                .unwrap_or_default(),
            spread: spread.filter(|it| is_hard(it)).cloned().collect(),
            resources: broker.and_then(|it| it.resources.clone()),
        }
    }

    pub(super) fn of_set(set: &StatefulSet) -> Option<Constraints> {
        let pod = set.spec.as_ref()?.template.spec.as_ref()?;
        Some(Constraints::of_pod(pod))
    }

    pub(super) fn of_spec(spec: &ClusterSpec) -> Constraints {
        let pod = spec.pod.clone().unwrap_or_default();
        let amounts = |amounts: &BTreeMap<String, Quantity>| {
            let pairs = amounts.iter();
            let pairs = pairs.map(|(key, it)| (key.clone(), resource::Quantity(it.0.clone())));
            Some(pairs.collect())
        };
        Constraints {
            resources: spec.resources.as_ref().map(|it| ResourceRequirements {
                requests: amounts(&it.requests),
                limits: amounts(&it.limits),
                claims: None,
            }),
            ..Constraints::of_pod(&PodSpec {
                node_selector: Some(pod.node_selector),
                tolerations: Some(pod.tolerations),
                affinity: pod.affinity,
                topology_spread_constraints: pod.topology_spread_constraints,
                ..PodSpec::default()
            })
        }
    }

    /// Compares all but the resources, which an edit changes without a wish for other machines.
    pub(super) fn selects_same_nodes(&self, other: &Constraints) -> bool {
        let [one, other] = [self, other].map(|it| {
            json!(Constraints {
                resources: None,
                ..it.clone()
            })
        });
        apply::is_subset(&one, &other) && apply::is_subset(&other, &one)
    }

    /// Whether a slot's pod was created with these constraints. Admission controllers add tolerations.
    pub(super) fn are_used_by(&self, slot: &Slot) -> bool {
        let pod = slot.pod.as_ref().and_then(|pod| pod.spec.as_ref());
        pod.map(Constraints::of_pod).is_some_and(|mut actual| {
            actual
                .tolerations
                .retain(|it| self.tolerations.contains(it));
            actual == *self
        })
    }

    /// Adds the tolerations that an admission controller gave to a slot's pod. It will give them to the
    /// next pod too.
    pub(super) fn admitted_like(&self, slot: &Slot) -> Constraints {
        let mut admitted = self.clone();
        let pod = slot.pod.as_ref().and_then(|pod| pod.spec.as_ref());
        if let Some((pod, last)) = pod.zip(record::last_constraints(slot)) {
            let actual = Constraints::of_pod(pod).tolerations.into_iter();
            let added = actual.filter(|it| !last.tolerations.contains(it));
            admitted.tolerations.extend(added);
        }
        admitted
    }

    pub(super) fn tolerating_all_taints(&self) -> Constraints {
        let any_taint = Toleration {
            operator: Some("Exists".to_owned()),
            ..Toleration::default()
        };
        Constraints {
            tolerations: vec![any_taint],
            ..self.clone()
        }
    }

    /// Replaces the hard constraints of a pod, and keeps its preferences.
    pub(super) fn apply_to(&self, pod: &mut PodSpec) {
        let own = self.clone();
        pod.node_selector = Some(own.node_selector).filter(|it| !it.is_empty());
        pod.tolerations = Some(own.tolerations).filter(|it| !it.is_empty());
        let affinity = pod.affinity.get_or_insert_default();
        let nodes = affinity.node_affinity.get_or_insert_default();
        nodes.required_during_scheduling_ignored_during_execution = own.node_affinity;
        let peers = affinity.pod_anti_affinity.get_or_insert_default();
        peers.required_during_scheduling_ignored_during_execution =
            Some(own.anti_affinity).filter(|it| !it.is_empty());
        let spread = pod.topology_spread_constraints.get_or_insert_default();
        spread.retain(|it| !is_hard(it));
        spread.extend(own.spread);
        if let Some(broker) = pod.containers.first_mut() {
            broker.resources = own.resources;
        }
    }

    pub(super) fn to_pod(&self) -> PodSpec {
        let mut pod = PodSpec {
            containers: vec![Container::default()],
            ..PodSpec::default()
        };
        self.apply_to(&mut pod);
        pod
    }
}
