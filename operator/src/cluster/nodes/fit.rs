//! Pure functions that repeat those checks of the scheduler that depend on one node alone.

use std::fmt;

use k8s_openapi::api::core::v1::{
    NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, PodSpec, Taint, Toleration,
};

use super::NodeInfo;
use crate::cluster::claims::amount;

/// The taint that corresponds to a cordon. A pod that tolerates it ignores the cordon.
const UNSCHEDULABLE_TAINT: &str = "node.kubernetes.io/unschedulable";
/// Prefixes of the taints with which Kubernetes and autoscalers mark a node's state. No pod should
/// tolerate them.
const STATE_TAINTS: [&str; 6] = [
    "node.kubernetes.io/",
    "node.cloudprovider.kubernetes.io/",
    "node.cilium.io/agent-not-ready",
    "ToBeDeletedByClusterAutoscaler",
    "karpenter.sh/disrupt",
    "karpenter.sh/unregistered",
];

/// The reason why a node does not admit a pod.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::cluster) enum Misfit {
    /// The volume's node affinity excludes the node.
    Volume,
    /// The node lacks a label of the pod's `nodeSelector`.
    Selector {
        key: String,
        value: String,
    },
    /// The pod's required node affinity excludes the node.
    Affinity,
    /// The pod requests more than the node would have without any other pod.
    TooSmall {
        resource: String,
    },
    Taint(Taint),
    NotReady,
    Cordoned,
}

impl Misfit {
    /// Returns whether this is a state of the node, rather than a conflict with the pod's spec.
    pub(in crate::cluster) fn is_temporary(&self) -> bool {
        match self {
            Misfit::NotReady | Misfit::Cordoned => true,
            Misfit::Taint(taint) => marks_state(taint),
            Misfit::Volume
            | Misfit::Selector { .. }
            | Misfit::Affinity
            | Misfit::TooSmall { .. } => false,
        }
    }
}

/// Completes a sentence that starts with the node.
impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Misfit::Volume => f.write_str("cannot mount the volume"),
            Misfit::Selector { key, value } => write!(f, "lacks the label {key}={value}"),
            Misfit::Affinity => f.write_str("does not match the required node affinity"),
            Misfit::TooSmall { resource } => write!(f, "has less {resource} than the pod requests"),
            Misfit::Taint(taint) => match taint.value.as_deref().unwrap_or_default() {
                "" => write!(f, "has the taint {}:{}", taint.key, taint.effect),
                value => write!(f, "has the taint {}={value}:{}", taint.key, taint.effect),
            },
            Misfit::NotReady => f.write_str("is not ready"),
            Misfit::Cordoned => f.write_str("is cordoned"),
        }
    }
}

/// Checks whether `node` admits a pod whose volume has the node affinity `volume`. A lasting misfit
/// is reported before a temporary one.
///
/// Success is no promise that the pod is scheduled. Anti-affinity, spread constraints and free
/// resources depend on other pods, which the operator cannot read.
pub(in crate::cluster) fn admits(
    node: &NodeInfo,
    pod: &PodSpec,
    volume: Option<&NodeSelector>,
) -> Result<(), Misfit> {
    if volume.is_some_and(|affinity| !matches(node, affinity)) {
        return Err(Misfit::Volume);
    }
    let mut labels = pod.node_selector.iter().flatten();
    if let Some((key, value)) = labels.find(|(key, value)| node.labels.get(*key) != Some(value)) {
        let key = key.clone();
        let value = value.clone();
        return Err(Misfit::Selector { key, value });
    }
    if required_affinity(pod).is_some_and(|affinity| !matches(node, affinity)) {
        return Err(Misfit::Affinity);
    }
    if let Some(resource) = exceeded_resource(node, pod) {
        let resource = resource.clone();
        return Err(Misfit::TooSmall { resource });
    }
    let is_tolerated = |taint: &Taint| {
        let mut tolerations = pod.tolerations.iter().flatten();
        taint.effect == "PreferNoSchedule" || tolerations.any(|it| tolerates(it, taint))
    };
    let untolerated = node.taints.iter().filter(|taint| !is_tolerated(taint));
    let cordon = Taint {
        key: UNSCHEDULABLE_TAINT.to_owned(),
        effect: "NoSchedule".to_owned(),
        ..Taint::default()
    };
    match untolerated.min_by_key(|taint| marks_state(taint)) {
        Some(taint) if !marks_state(taint) => Err(Misfit::Taint(taint.clone())),
        _ if !node.is_ready() => Err(Misfit::NotReady),
        _ if node.is_cordoned && !is_tolerated(&cordon) => Err(Misfit::Cordoned),
        Some(taint) => Err(Misfit::Taint(taint.clone())),
        None => Ok(()),
    }
}

/// Returns whether a node matches any of the selector's terms.
pub(in crate::cluster) fn matches(node: &NodeInfo, selector: &NodeSelector) -> bool {
    let mut terms = selector.node_selector_terms.iter();
    terms.any(|term| matches_term(node, term))
}

/// As in Kubernetes, a term without requirements matches no node.
fn matches_term(node: &NodeInfo, term: &NodeSelectorTerm) -> bool {
    let labels = term.match_expressions.iter().flatten();
    let labels = labels.map(|it| satisfies(node.labels.get(&it.key), it));
    let fields = term.match_fields.iter().flatten();
    let fields = fields.map(|it| it.key == "metadata.name" && satisfies(Some(&node.name), it));
    let mut results = labels.chain(fields).peekable();
    results.peek().is_some() && results.all(|is_satisfied| is_satisfied)
}

fn satisfies(value: Option<&String>, requirement: &NodeSelectorRequirement) -> bool {
    let values = requirement.values.as_deref().unwrap_or_default();
    let is_listed = value.is_some_and(|value| values.contains(value));
    let number = |text: Option<&String>| text?.parse::<i64>().ok();
    let numbers = number(value).zip(number(values.first()));
    match requirement.operator.as_str() {
        "In" => is_listed,
        "NotIn" => !is_listed,
        "Exists" => value.is_some(),
        "DoesNotExist" => value.is_none(),
        "Gt" => numbers.is_some_and(|(value, bound)| value > bound),
        "Lt" => numbers.is_some_and(|(value, bound)| value < bound),
        _ => false,
    }
}

fn required_affinity(pod: &PodSpec) -> Option<&NodeSelector> {
    let affinity = pod.affinity.as_ref()?.node_affinity.as_ref()?;
    affinity
        .required_during_scheduling_ignored_during_execution
        .as_ref()
}

/// Returns a resource of which the pod's containers request more than the node has in total. A
/// container without a request gets its limit, as the API server defaults it.
fn exceeded_resource<'a>(node: &'a NodeInfo, pod: &PodSpec) -> Option<&'a String> {
    let requested = |resource: &String| -> f64 {
        let containers = pod.containers.iter().filter_map(|it| it.resources.as_ref());
        let quantities = containers.filter_map(|it| {
            let mut lists = it.requests.iter().chain(&it.limits);
            lists.find_map(|list| list.get(resource))
        });
        quantities.filter_map(|it| amount(&it.0)).sum()
    };
    let (resource, _) = node.allocatable.iter().find(|(resource, total)| {
        amount(&total.0).is_some_and(|total| requested(resource) > total)
    })?;
    Some(resource)
}

fn tolerates(toleration: &Toleration, taint: &Taint) -> bool {
    let is_unset_or = |field: &Option<String>, expected: &str| {
        field
            .as_ref()
            .is_none_or(|it| it.is_empty() || it == expected)
    };
    let has_value = toleration.operator.as_deref() == Some("Exists")
        || toleration.value.as_deref().unwrap_or_default()
            == taint.value.as_deref().unwrap_or_default();
    is_unset_or(&toleration.key, &taint.key)
        && is_unset_or(&toleration.effect, &taint.effect)
        && has_value
}

fn marks_state(taint: &Taint) -> bool {
    STATE_TAINTS.iter().any(|it| taint.key.starts_with(it))
}
