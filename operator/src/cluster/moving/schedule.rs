//! Predicts whether the scheduler finds a node for a broker.
//!
//! Only the Cluster's own pods are known. So a refusal is certain, but other pods may still use up the
//! resources of a node that is predicted to fit.

use std::collections::{BTreeMap, BTreeSet};

use headwater_crds::Cluster;
use k8s_openapi::api::core::v1::{NodeSelector, PodSpec, TopologySpreadConstraint};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::{Selector, SelectorExt as _};

use super::constraints::Constraints;
use crate::cluster::build;
use crate::cluster::dereference::ObservedState;
use crate::cluster::nodes::{self, Lookup, Misfit, NodeInfo, Nodes};
use crate::cluster::slot::Slot;

/// Maximum number of causes in a message. Each taint is a cause of its own.
const CAUSES_MAX: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cluster) enum Horizon {
    Now,
    /// Once the nodes that are cordoned or not ready are back.
    Eventually,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// The text says what excludes each node.
    NoNode(String),
    /// The text says why the Nodes or the volume cannot be read.
    Unknown(String),
}

/// Checks that a slot's pod could be recreated with `constraints` and with the volume that it has.
pub(super) fn follows(
    cluster: &Cluster,
    observed: &ObservedState,
    slot: &Slot,
    constraints: &Constraints,
    horizon: Horizon,
) -> Result<(), Obstacle> {
    let scheduler = Scheduler::new(cluster, observed).map_err(Obstacle::Unknown)?;
    let constraints = constraints.admitted_like(slot);
    let filter = scheduler.filter(&slot.name, &constraints, horizon);
    // The pod already has the volume on its current node. So that node can be checked even if the
    // operator may not read the PersistentVolume.
    let own = scheduler.brokers.get(slot.name.as_str());
    if own.is_some_and(|node| filter.check(node, slot.volume_affinity()).is_ok()) {
        return Ok(());
    }
    if let Lookup::Unknown(why) = &slot.volume {
        return Err(Obstacle::Unknown(why.clone()));
    }
    let chosen = filter.choose(slot.volume_affinity());
    chosen.map(drop).map_err(Obstacle::NoNode)
}

/// Returns whether `spec.pod` allows a node with the rack label outside `rack`.
pub(in crate::cluster) fn allows_other_rack(cluster: &Cluster, nodes: &Nodes, rack: &str) -> bool {
    let mut pod = Constraints::of_spec(&cluster.spec).to_pod();
    // Ignore resource requests: another rack counts even if its nodes are too small for a broker.
    pod.containers.clear();
    nodes.values().any(|node| {
        let label = node.labels.get(cluster.spec.rack_label());
        let misfit = nodes::admits(node, &pod, None).err();
        label.is_some_and(|it| it != rack) && misfit.is_none_or(|it| it.is_temporary())
    })
}

/// The nodes, and the brokers on them.
pub(super) struct Scheduler<'a> {
    nodes: &'a Nodes,
    /// The node of each scheduled pod, by the pod's name.
    brokers: BTreeMap<&'a str, &'a NodeInfo>,
    pod_labels: BTreeMap<String, String>,
}

impl<'a> Scheduler<'a> {
    /// The error says why the Nodes cannot be read.
    pub(super) fn new(cluster: &Cluster, observed: &'a ObservedState) -> Result<Self, String> {
        let nodes = match &observed.nodes {
            Lookup::Found(nodes) => &**nodes,
            Lookup::Unknown(why) => return Err(why.clone()),
            Lookup::Absent => return Err("the API server has no Nodes".to_owned()),
        };
        let placed = |slot: &'a Slot| Some((&*slot.name, &**nodes.get(slot.node_name()?)?));
        Ok(Scheduler {
            nodes,
            brokers: observed.slots.iter().filter_map(placed).collect(),
            pod_labels: build::pod_labels(cluster),
        })
    }

    /// Puts a pod on a node that can take it now, so that it counts for the next pods.
    pub(super) fn assign(
        &mut self,
        pod: &'a str,
        constraints: &Constraints,
        volume: Option<&NodeSelector>,
    ) -> Result<(), String> {
        let node = self.filter(pod, constraints, Horizon::Now).choose(volume)?;
        self.brokers.insert(pod, node);
        Ok(())
    }

    /// Returns the names of the nodes that could take a pod now, if they had no other broker.
    pub(super) fn nodes_admitting(&self, constraints: &Constraints) -> BTreeSet<&'a String> {
        let pod = constraints.to_pod();
        let nodes = self.nodes.values();
        let admitting = nodes.filter(|node| nodes::admits(node, &pod, None).is_ok());
        admitting.map(|node| &node.name).collect()
    }

    fn selects_brokers(&self, selector: Option<&LabelSelector>) -> bool {
        let selector = selector.and_then(|it| Selector::try_from(it.clone()).ok());
        selector.is_some_and(|it| it.matches(&self.pod_labels))
    }

    fn filter(&self, name: &str, constraints: &Constraints, horizon: Horizon) -> Filter<'a> {
        let others = self.brokers.iter().filter(|(pod, _)| **pod != name);
        let peers: Vec<&NodeInfo> = others.map(|(_, node)| *node).collect();
        let pod = constraints.to_pod();
        let terms = constraints.anti_affinity.iter();
        let terms = terms.filter(|term| self.selects_brokers(term.label_selector.as_ref()));
        let spreads = constraints.spread.iter();
        let spreads = spreads.filter(|it| self.selects_brokers(it.label_selector.as_ref()));
        Filter {
            exclusive_keys: terms.map(|term| term.topology_key.clone()).collect(),
            spreads: spreads
                .map(|it| Spread::new(it, &pod, self.nodes, &peers))
                .collect(),
            nodes: self.nodes,
            pod,
            peers,
            horizon,
        }
    }
}

/// The checks for one pod.
struct Filter<'a> {
    nodes: &'a Nodes,
    pod: PodSpec,
    /// The nodes of the other brokers.
    peers: Vec<&'a NodeInfo>,
    /// The topology keys of the required anti-affinity between brokers.
    exclusive_keys: Vec<String>,
    spreads: Vec<Spread<'a>>,
    horizon: Horizon,
}

impl<'a> Filter<'a> {
    /// The error completes a sentence that starts with the node.
    fn check(&self, node: &NodeInfo, volume: Option<&NodeSelector>) -> Result<(), String> {
        if let Err(misfit) = nodes::admits(node, &self.pod, volume)
            && (self.horizon == Horizon::Now || !misfit.is_temporary())
        {
            return Err(misfit.to_string());
        }
        let is_taken = |key: &&String| {
            let domain = node.labels.get(*key);
            domain.is_some() && self.peers.iter().any(|it| it.labels.get(*key) == domain)
        };
        if let Some(key) = self.exclusive_keys.iter().find(is_taken) {
            return Err(format!(
                "shares its {key} with another broker, which the required anti-affinity forbids"
            ));
        }
        match self.spreads.iter().find(|it| !it.allows(node)) {
            Some(spread) => Err(format!(
                "would violate the required spread over {}",
                spread.key
            )),
            None => Ok(()),
        }
    }

    /// Returns a fitting node with the fewest brokers, or what excludes the nodes.
    fn choose(&self, volume: Option<&NodeSelector>) -> Result<&'a NodeInfo, String> {
        let mountable = self.nodes.values().map(|node| &**node);
        let mountable = mountable.filter(|node| volume.is_none_or(|it| nodes::matches(node, it)));
        let mut excluded: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        let fitting = mountable.filter(|node| match self.check(node, None) {
            Ok(()) => true,
            Err(cause) => {
                excluded.entry(cause).or_default().push(&node.name);
                false
            }
        });
        let load = |node: &&NodeInfo| self.peers.iter().filter(|it| it.name == node.name).count();
        let chosen = fitting.min_by_key(load);
        chosen.ok_or_else(|| summarize(&excluded))
    }
}

/// Names one node for each cause.
fn summarize(excluded: &BTreeMap<String, Vec<&str>>) -> String {
    let describe = |(cause, nodes): (&String, &Vec<&str>)| {
        let first = nodes.first().copied().unwrap_or_default();
        match nodes.len() - 1 {
            0 => format!("node {first} {cause}"),
            more => format!("node {first} (and {more} more) {cause}"),
        }
    };
    let mut causes: Vec<String> = excluded.iter().take(CAUSES_MAX).map(describe).collect();
    if excluded.len() > CAUSES_MAX {
        causes.push(format!("and {} more causes", excluded.len() - CAUSES_MAX));
    }
    if causes.is_empty() {
        return "none can mount its volume".to_owned();
    }
    causes.join("; ")
}

/// A `DoNotSchedule` constraint, with the brokers in each of its domains.
struct Spread<'a> {
    key: String,
    counts: BTreeMap<&'a String, i32>,
    /// A domain may take the pod if it has fewer brokers than this.
    limit: i32,
}

impl<'a> Spread<'a> {
    fn new(
        constraint: &TopologySpreadConstraint,
        pod: &PodSpec,
        nodes: &'a Nodes,
        peers: &[&NodeInfo],
    ) -> Spread<'a> {
        let honors_affinity = constraint.node_affinity_policy.as_deref() != Some("Ignore");
        let honors_taints = constraint.node_taints_policy.as_deref() == Some("Honor");
        let is_eligible = |node: &NodeInfo| match nodes::admits(node, pod, None) {
            Err(Misfit::Selector { .. } | Misfit::Affinity) => !honors_affinity,
            Err(Misfit::Taint(_) | Misfit::NotReady | Misfit::Cordoned) => !honors_taints,
            _ => true,
        };
        let mut counts = BTreeMap::new();
        for node in nodes.values().filter(|node| is_eligible(node)) {
            if let Some(domain) = node.labels.get(&constraint.topology_key) {
                let brokers = peers.iter().filter(|it| it.name == node.name).count();
                *counts.entry(domain).or_default() += brokers as i32;
            }
        }
        let has_enough_domains = counts.len() as i32 >= constraint.min_domains.unwrap_or(1);
        let fewest = counts.values().min().filter(|_| has_enough_domains);
        Spread {
            key: constraint.topology_key.clone(),
            limit: constraint.max_skew.saturating_add(*fewest.unwrap_or(&0)),
            counts,
        }
    }

    fn allows(&self, node: &NodeInfo) -> bool {
        let domain = node.labels.get(&self.key);
        domain.is_some_and(|it| *self.counts.get(it).unwrap_or(&0) < self.limit)
    }
}
