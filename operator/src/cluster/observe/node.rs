//! Describes the state of a broker's node, and what brings the node back into service.

use headwater_crds::{NodeState, Reason};

use super::Problem;
use crate::cluster::nodes::{Lookup, NodeInfo, NotReady};
use crate::cluster::slot::Slot;

/// Returns the state of the node on which the slot's pod runs or last ran.
pub(in crate::cluster) fn node_state(slot: &Slot) -> Option<NodeState> {
    slot.node_name().or(slot.last_status.node.as_ref())?;
    Some(match &slot.node {
        Lookup::Unknown(_) => NodeState::Unknown,
        Lookup::Absent => NodeState::Deleted,
        Lookup::Found(node) => match &node.not_ready {
            Some(not_ready) if not_ready.is_unreachable => NodeState::Unreachable,
            Some(_) => NodeState::NotReady,
            None if node.is_cordoned => NodeState::Cordoned,
            None => NodeState::Ready,
        },
    })
}

/// Reports a pod on a node that is down or deleted. Only the kubelet updates a pod's status, so such
/// a pod may still look ready, starting or stopping.
pub(super) fn problem(slot: &Slot) -> Option<Problem> {
    let pod = &slot.name;
    let name = slot.node_name()?;
    let message = match &slot.node {
        Lookup::Unknown(_) => return None,
        Lookup::Absent => format!(
            "pod {pod} is on node {name}, which was deleted. Kubernetes replaces the pod in about a minute"
        ),
        Lookup::Found(node) => {
            let (state, remedy) = outage(node, node.not_ready.as_ref()?);
            let verb = if slot.is_pod_terminating() {
                "cannot stop"
            } else {
                "is"
            };
            format!("pod {pod} {verb} on node {name}, which {state}. {remedy}")
        }
    };
    Some(Problem::fault(Reason::BrokerNotReady, message))
}

/// Returns a predicate about a node that is not ready, and the remedy.
pub(super) fn outage(node: &NodeInfo, not_ready: &NotReady) -> (String, String) {
    let name = &node.name;
    let (state, repair) = if not_ready.is_unreachable {
        ("unreachable", "Start the node or repair its network")
    } else {
        ("not ready", "Repair its kubelet or container runtime")
    };
    let state = match not_ready.since {
        Some(since) => format!("has been {state} since {since}"),
        None => format!("is {state}"),
    };
    let remedy = format!("{repair}. Only if it is lost for good, run `kubectl delete node {name}`");
    (state, remedy)
}

/// Returns a predicate about a node that is under pressure, and the remedy.
pub(super) fn pressure(node: &NodeInfo) -> Option<(String, String)> {
    let condition = node.pressures.first()?;
    let remedy = match condition.as_str() {
        "DiskPressure" => "Free disk space on that node",
        "MemoryPressure" => "Free memory on that node",
        "PIDPressure" => "Stop processes on that node",
        _ => "Repair the network plugin of that node",
    };
    Some((format!("reports {condition}"), remedy.to_owned()))
}
