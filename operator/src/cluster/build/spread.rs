//! The default spread of brokers over racks and nodes.

use k8s_openapi::api::core::v1::{
    Affinity, PodAffinityTerm, PodSpec, TopologySpreadConstraint, WeightedPodAffinityTerm,
};

use super::{HOSTNAME_LABEL, ZONE_LABEL};

/// Returns the default constraints. They are soft, so that a cluster can start on a single node.
pub(super) fn constraints(cluster: &str, rack_label: &str) -> Vec<TopologySpreadConstraint> {
    // The API server rejects two constraints with the same key.
    let rack_label = Some(rack_label).filter(|it| *it != HOSTNAME_LABEL);
    rack_label
        .into_iter()
        .chain([HOSTNAME_LABEL])
        .map(|key| TopologySpreadConstraint {
            max_skew: 1,
            topology_key: key.to_owned(),
            when_unsatisfiable: "ScheduleAnyway".to_owned(),
            label_selector: Some(super::label_selector(cluster)),
            ..TopologySpreadConstraint::default()
        })
        .collect()
}

/// Adds a preferred anti-affinity that spreads the brokers over separate nodes. It is needed in
/// addition to [`constraints`], because the scheduler ignores all of those constraints on a node
/// without the rack label.
pub(super) fn with_anti_affinity(affinity: Option<Affinity>, cluster: &str) -> Affinity {
    let mut affinity = affinity.unwrap_or_default();
    let anti_affinity = affinity.pod_anti_affinity.get_or_insert_default();
    let preferred = &mut anti_affinity.preferred_during_scheduling_ignored_during_execution;
    preferred
        .get_or_insert_default()
        .push(separate_nodes_term(cluster));
    affinity
}

fn separate_nodes_term(cluster: &str) -> WeightedPodAffinityTerm {
    WeightedPodAffinityTerm {
        weight: 100,
        pod_affinity_term: PodAffinityTerm {
            label_selector: Some(super::label_selector(cluster)),
            topology_key: HOSTNAME_LABEL.to_owned(),
            ..PodAffinityTerm::default()
        },
    }
}

/// Returns whether this pod spec was written by an operator version that did not add the
/// anti-affinity yet. Such a spec has the default topology spread constraints but not the
/// anti-affinity term.
pub(in crate::cluster) fn predates_anti_affinity(pod: &PodSpec, cluster: &str) -> bool {
    let affinity = pod.affinity.iter();
    let mut preferred = affinity
        .flat_map(|affinity| &affinity.pod_anti_affinity)
        .flat_map(|anti| &anti.preferred_during_scheduling_ignored_during_execution)
        .flatten();
    pod.topology_spread_constraints == Some(constraints(cluster, ZONE_LABEL))
        && !preferred.any(|term| *term == separate_nodes_term(cluster))
}
