//! Describes why a pod has no node.
//!
//! The scheduler's message only counts the nodes that each of its checks has rejected, including
//! nodes that could never mount the volume. So the cause is derived from the nodes that the volume
//! allows. The message is used for the checks that depend on other pods.

use std::sync::Arc;

use headwater_crds::Reason;
use k8s_openapi::api::core::v1::{NodeSelector, Pod, PodSpec};
use kube::ResourceExt as _;

use super::{Problem, claim, node, quote};
use crate::cluster::nodes::{self, Lookup, Misfit, NodeInfo};
use crate::cluster::slot::Slot;

/// Maximum number of nodes that a message names.
const NAMES_MAX: usize = 3;

/// A part of the scheduler's message, the cause that it stands for, and the remedy. The scheduler
/// checks resources before the volume's affinity, so they may be short only on unrelated nodes, and
/// come last here.
const SCHEDULER_CAUSES: [(&str, &str, &str); 9] = [
    (
        "anti-affinity",
        "pod anti-affinity excludes",
        "Move the conflicting pod, or relax the anti-affinity in spec.pod.affinity",
    ),
    (
        "pod affinity",
        "pod affinity excludes",
        "Relax the pod affinity in spec.pod.affinity",
    ),
    (
        "topology spread constraints",
        "a spread constraint excludes",
        "Provide a labelled node in each domain, or relax spec.pod.topologySpreadConstraints",
    ),
    (
        "available persistent volumes",
        "no PersistentVolume is available on",
        "Create one, or change spec.storage",
    ),
    (
        "enough free storage",
        "too little storage is free on",
        "Add storage, or change spec.storage",
    ),
    (
        "max volume count",
        "no more volumes can be attached to",
        "Move other pods with volumes away",
    ),
    (
        "Insufficient memory",
        "too little memory is free on",
        FREE_RESOURCES,
    ),
    (
        "Insufficient cpu",
        "too little CPU is free on",
        FREE_RESOURCES,
    ),
    (
        "Too many pods",
        "no more pods fit on",
        "Move other pods away",
    ),
];
const FREE_RESOURCES: &str = "Move other pods away, lower spec.resources, or let the broker preempt \
                              them with spec.pod.priorityClassName";

pub(super) fn problem(slot: &Slot, pod: &Pod) -> Option<Problem> {
    if slot.node_name().is_some() {
        return None;
    }
    let condition = slot.unschedulable();
    let message = condition.and_then(|it| it.message.as_deref());
    // The rest explains why preempting other pods would not help.
    let verdict = message.and_then(|it| it.split(" preemption: ").next());
    let verdict = quote(verdict.unwrap_or_default());
    let cause = gate(pod)
        .or_else(|| claim::unbound(slot, &verdict))
        .or_else(|| condition.map(|_| explain(slot, pod, &verdict)))?;
    let message = format!("pod {} cannot be scheduled: {cause}", slot.name);
    Some(Problem::fault(Reason::Unschedulable, message))
}

fn gate(pod: &Pod) -> Option<String> {
    let gate = &pod.spec.as_ref()?.scheduling_gates.as_ref()?.first()?.name;
    let name = pod.name_any();
    let namespace = pod.namespace().unwrap_or_default();
    Some(format!(
        "it has the scheduling gate {gate}. Check the controller that added it, or run \
         `kubectl patch pod {name} -n {namespace} -p '{{\"spec\":{{\"schedulingGates\":null}}}}'`"
    ))
}

fn explain(slot: &Slot, pod: &Pod, verdict: &str) -> String {
    let status = pod.status.as_ref();
    if let Some(node) = status.and_then(|it| it.nominated_node_name.as_ref()) {
        return format!("it waits for preempted pods to leave node {node}");
    }
    let all = match (&slot.nodes, &slot.volume) {
        (Lookup::Unknown(why), _) | (_, Lookup::Unknown(why)) => {
            return claim::stranded(slot).unwrap_or_else(|| {
                format!("{verdict}. No node can be named, because {why}. {FALLBACK}")
            });
        }
        (nodes, _) => nodes.found().into_iter().flat_map(|nodes| nodes.values()),
    };
    let affinity = slot.volume_affinity();
    let is_allowed = |node: &&NodeInfo| affinity.is_none_or(|it| nodes::matches(node, it));
    let allowed: Vec<&NodeInfo> = all.map(Arc::as_ref).filter(is_allowed).collect();
    if let (Some(affinity), []) = (affinity, allowed.as_slice()) {
        return claim::stranded(slot).unwrap_or_else(|| {
            format!(
                "its volume is bound to {}, but no such node exists. Add a node that can mount it",
                domain(affinity)
            )
        });
    }
    let default_spec = PodSpec::default();
    let spec = pod.spec.as_ref().unwrap_or(&default_spec);
    explain_among(&allowed, spec, affinity, verdict)
}

const FALLBACK: &str = "Compare spec.pod, spec.resources and spec.storage with the nodes";

/// Explains why none of the nodes that the volume allows takes the pod.
fn explain_among(
    allowed: &[&NodeInfo],
    spec: &PodSpec,
    affinity: Option<&NodeSelector>,
    verdict: &str,
) -> String {
    let mut fitting = Vec::new();
    let mut misfits = Vec::new();
    for node in allowed {
        match nodes::admits(node, spec, affinity) {
            Ok(()) => fitting.push(*node),
            Err(misfit) => misfits.push((*node, misfit)),
        }
    }
    let closest = misfits.iter().min_by_key(|(_, misfit)| effort(misfit));
    let has_one_node = allowed.len() == 1 && affinity.is_some_and(|it| zones(it).is_none());
    let binding = affinity.map(|affinity| match allowed {
        [node] if has_one_node => format!("its volume is bound to node {}", node.name),
        _ => format!("its volume is bound to {}", domain(affinity)),
    });
    if let (Some((node, misfit)), []) = (closest, fitting.as_slice()) {
        let (state, remedy) = describe_misfit(node, misfit);
        let name = &node.name;
        return match (binding, misfit) {
            (Some(binding), _) if has_one_node => format!("{binding}, which {state}. {remedy}"),
            (Some(binding), _) => format!(
                "{binding}, where no node is usable: node {name} {state}. {remedy}. A new node there also helps"
            ),
            (None, Misfit::Selector { key, value }) => format!(
                "no node matches spec.pod.nodeSelector; for example, node {name} lacks the label \
                 {key}={value}. Correct the selector, or add or label a node"
            ),
            (None, _) => {
                format!("no node is usable: node {name} {state}. {remedy}. A new node also helps")
            }
        };
    }
    let binding = binding.map(|it| format!("{it}, and ")).unwrap_or_default();
    let mut causes = SCHEDULER_CAUSES.iter();
    let Some((_, cause, remedy)) = causes.find(|(words, ..)| verdict.contains(words)) else {
        return format!("{binding}the scheduler reports: {verdict}. {FALLBACK}");
    };
    let alternative = match closest.filter(|(_, misfit)| misfit.is_temporary()) {
        Some((node, misfit)) => {
            let (state, remedy) = describe_misfit(node, misfit);
            format!(". Node {} may also fit, but {state}. {remedy}", node.name)
        }
        None if has_one_node => String::new(),
        None => ". A new node may also help".to_owned(),
    };
    let names = names(&fitting);
    format!("{binding}{cause} {names} ({verdict}). {remedy}{alternative}")
}

/// Orders misfits by how little must change for the node to take the pod. A lasting taint often marks
/// a node that is reserved for something else, such as the control plane.
fn effort(misfit: &Misfit) -> u8 {
    match misfit {
        Misfit::Cordoned => 0,
        Misfit::NotReady => 1,
        Misfit::Taint(_) if misfit.is_temporary() => 2,
        Misfit::TooSmall { .. } => 3,
        Misfit::Taint(_) => 4,
        Misfit::Affinity => 5,
        Misfit::Selector { .. } | Misfit::Volume => 6,
    }
}

/// Returns a predicate about the node, and the remedy. The API server restricts names, labels and
/// taints to characters that are safe in a shell.
fn describe_misfit(node: &NodeInfo, misfit: &Misfit) -> (String, String) {
    let name = &node.name;
    let remedy = match misfit {
        Misfit::Cordoned => format!("When its maintenance is over, run `kubectl uncordon {name}`"),
        Misfit::NotReady => return node::outage(node, &node.not_ready.clone().unwrap_or_default()),
        Misfit::Taint(_) if misfit.is_temporary() => match node::pressure(node) {
            Some(pressure) => return pressure,
            None => "Wait for the controller that set the taint to remove it".to_owned(),
        },
        Misfit::Taint(taint) => format!(
            "Tolerate it in spec.pod.tolerations, or run `kubectl taint node {name} {}:{}-`",
            taint.key, taint.effect
        ),
        Misfit::TooSmall { .. } => "Lower spec.resources".to_owned(),
        Misfit::Selector { key, value } => format!(
            "Correct spec.pod.nodeSelector, or run `kubectl label node {name} {key}={value} --overwrite`"
        ),
        Misfit::Affinity | Misfit::Volume => "Correct spec.pod.affinity".to_owned(),
    };
    (misfit.to_string(), remedy)
}

fn names(nodes: &[&NodeInfo]) -> String {
    let shown: Vec<&str> = nodes.iter().take(NAMES_MAX).map(|it| &*it.name).collect();
    let shown = shown.join(", ");
    match nodes.len() {
        0 => "all nodes".to_owned(),
        1 => format!("node {shown}"),
        2..=NAMES_MAX => format!("nodes {shown}"),
        count => format!("nodes {shown} and {} more", count - NAMES_MAX),
    }
}

/// Returns each key and value by which a volume's affinity selects nodes.
fn labels(affinity: &NodeSelector) -> impl Iterator<Item = (&String, &String)> {
    let terms = affinity.node_selector_terms.iter();
    let requirements = terms.flat_map(|it| it.match_expressions.iter().chain(&it.match_fields));
    let requirements = requirements.flatten().filter(|it| it.operator == "In");
    requirements.flat_map(|it| it.values.iter().flatten().map(|value| (&it.key, value)))
}

/// Returns the zones of a volume that any node of these zones can mount. CSI drivers have their own
/// keys, such as `topology.ebs.csi.aws.com/zone`.
fn zones(affinity: &NodeSelector) -> Option<String> {
    let labels = labels(affinity).filter(|(key, _)| !key.ends_with("region"));
    let zones = labels.map(|(key, zone)| key.ends_with("zone").then_some(zone.as_str()));
    let zones: Vec<&str> = zones.collect::<Option<_>>()?;
    (!zones.is_empty()).then(|| zones.join(" or "))
}

/// Names the nodes that can mount a volume.
pub(super) fn domain(affinity: &NodeSelector) -> String {
    if let Some(zones) = zones(affinity) {
        return format!("zone {zones}");
    }
    let labels: Vec<String> = labels(affinity).map(|(k, v)| format!("{k}={v}")).collect();
    if labels.is_empty() {
        return "the nodes that its affinity selects".to_owned();
    }
    format!("nodes with {}", quote(&labels.join(", ")))
}
