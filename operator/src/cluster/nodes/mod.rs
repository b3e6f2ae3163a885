//! The operator's view of Kubernetes Nodes and PersistentVolumes.

mod cache;
mod fit;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{
    Node, NodeCondition, NodeSelector, PersistentVolume, PersistentVolumeClaim, Taint,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::jiff::Timestamp;
use kube::api::{Api, ListParams};

pub(super) use self::cache::affected_clusters;
pub(crate) use self::cache::{NodeCache, watch_forever};
pub(super) use self::fit::{Misfit, admits, matches};
use crate::context::Context;

/// Nodes per response. It bounds the memory for complete Node objects, which are dropped once they
/// are reduced to a [`NodeInfo`].
const PAGE_SIZE: u32 = 100;
/// The conditions under which a kubelet evicts pods or accepts none.
const PRESSURES: [&str; 4] = [
    "DiskPressure",
    "MemoryPressure",
    "PIDPressure",
    "NetworkUnavailable",
];
/// The resources that a broker requests.
const RESOURCES: [&str; 2] = ["cpu", "memory"];

/// The start of the reason for a [`Lookup::Unknown`] that the API server has forbidden.
const FORBIDDEN: &str = "the operator lacks permission to";

/// All Nodes, by name.
pub(super) type Nodes = BTreeMap<String, Arc<NodeInfo>>;

/// The result of reading an object. Only `Absent` proves that it does not exist.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Lookup<T> {
    /// The object was not read. The text is a clause that says why.
    Unknown(String),
    Absent,
    Found(T),
}

impl<T> Default for Lookup<T> {
    fn default() -> Self {
        Lookup::Unknown("the operator has not read it".to_owned())
    }
}

impl<T> Lookup<T> {
    pub(super) fn found(&self) -> Option<&T> {
        match self {
            Lookup::Found(object) => Some(object),
            Lookup::Unknown(_) | Lookup::Absent => None,
        }
    }

    pub(super) fn is_absent(&self) -> bool {
        matches!(self, Lookup::Absent)
    }

    /// Whether the object is unknown for lack of permission, which no retry changes.
    pub(super) fn is_forbidden(&self) -> bool {
        matches!(self, Lookup::Unknown(why) if why.starts_with(FORBIDDEN))
    }

    /// Converts the response to `request`, which is a verb and a resource as in an RBAC rule.
    pub(super) fn from_response(request: &str, response: kube::Result<Option<T>>) -> Lookup<T> {
        Lookup::Unknown(match response {
            Ok(Some(object)) => return Lookup::Found(object),
            Ok(None) => return Lookup::Absent,
            Err(kube::Error::Api(status)) if status.code == 403 => {
                format!("{FORBIDDEN} {request}")
            }
            Err(kube::Error::Api(status)) => {
                format!("the operator failed to {request}: {}", status.message)
            }
            Err(error) => format!("the operator failed to {request}: {error}"),
        })
    }
}

/// The taints with which Kubernetes evicts the pods of a node that is down.
const OUTAGE_TAINTS: [&str; 2] = [
    "node.kubernetes.io/not-ready",
    "node.kubernetes.io/unreachable",
];

/// The parts of a Node that decide whether a broker can run on it. A heartbeat changes none of them.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct NodeInfo {
    pub(super) name: String,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) taints: Vec<Taint>,
    pub(super) is_cordoned: bool,
    /// `None` if the node is ready.
    pub(super) not_ready: Option<NotReady>,
    /// The conditions in [`PRESSURES`] that are true.
    pub(super) pressures: Vec<String>,
    /// The capacity for all pods together, for each of [`RESOURCES`].
    pub(super) allocatable: BTreeMap<String, Quantity>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct NotReady {
    /// `None` if the kubelet has never reported.
    pub(super) since: Option<Timestamp>,
    /// Whether the kubelet is silent, as opposed to reporting a problem.
    pub(super) is_unreachable: bool,
}

impl From<Node> for NodeInfo {
    fn from(node: Node) -> NodeInfo {
        let spec = node.spec.unwrap_or_default();
        let status = node.status.unwrap_or_default();
        let conditions = status.conditions.unwrap_or_default();
        let is_true = |condition: &&NodeCondition| condition.status == "True";
        let ready = conditions.iter().find(|it| it.type_ == "Ready");
        let taints = spec.taints.unwrap_or_default();
        // This taint outlasts an outage by some seconds, and can still evict the node's pods.
        let may_evict = taints.iter().any(|taint| {
            taint.effect == "NoExecute" && OUTAGE_TAINTS.contains(&taint.key.as_str())
        });
        let not_ready = (may_evict || ready.filter(is_true).is_none()).then(|| NotReady {
            since: ready.and_then(|it| Some(it.last_transition_time.as_ref()?.0)),
            is_unreachable: ready.is_some_and(|it| it.status == "Unknown"),
        });
        let active = conditions.iter().filter(is_true).map(|it| it.type_.clone());
        let mut allocatable = status.allocatable.unwrap_or_default();
        allocatable.retain(|resource, _| RESOURCES.contains(&resource.as_str()));
        NodeInfo {
            name: node.metadata.name.unwrap_or_default(),
            labels: node.metadata.labels.unwrap_or_default(),
            taints,
            is_cordoned: spec.unschedulable.unwrap_or_default(),
            not_ready,
            pressures: active
                .filter(|it| PRESSURES.contains(&it.as_str()))
                .collect(),
            allocatable,
        }
    }
}

impl NodeInfo {
    pub(super) fn is_ready(&self) -> bool {
        self.not_ready.is_none()
    }
}

/// The PersistentVolume that is bound to a claim.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct VolumeInfo {
    pub(super) name: String,
    /// `None` if any node can mount the volume.
    pub(super) affinity: Option<NodeSelector>,
}

/// Returns all Nodes: from the cache while its watch works, and otherwise from the API server.
pub(super) async fn list(context: &Context) -> Lookup<Arc<Nodes>> {
    if let Some(nodes) = context.nodes.snapshot() {
        return Lookup::Found(nodes);
    }
    let listed = list_in_pages(&Api::all(context.client.clone())).await;
    Lookup::from_response("list nodes", listed.map(|nodes| Some(Arc::new(nodes))))
}

async fn list_in_pages(api: &Api<Node>) -> kube::Result<Nodes> {
    let mut nodes = Nodes::new();
    let mut params = ListParams::default().limit(PAGE_SIZE);
    loop {
        let page = api.list(&params).await?;
        let reduced = page.items.into_iter().map(NodeInfo::from);
        nodes.extend(reduced.map(|node| (node.name.clone(), Arc::new(node))));
        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(nodes);
        }
    }
}

/// Looks up one Node. The cache may lag, and a deleted Node can lead to the deletion of a claim, so
/// only the API server can say that a Node is absent.
pub(super) async fn node(
    context: &Context,
    nodes: &Lookup<Arc<Nodes>>,
    name: &str,
) -> Lookup<Arc<NodeInfo>> {
    if let Some(node) = nodes.found().and_then(|nodes| nodes.get(name)) {
        return Lookup::Found(node.clone());
    }
    let response = Api::<Node>::all(context.client.clone()).get_opt(name).await;
    let reduce = |node: Node| Arc::new(NodeInfo::from(node));
    Lookup::from_response("get nodes", response.map(|node| node.map(reduce)))
}

/// Looks up the volume of a claim. It is absent if there is no claim, or the claim is not bound.
pub(super) async fn volume(
    context: &Context,
    claim: Option<&PersistentVolumeClaim>,
) -> Lookup<VolumeInfo> {
    let name = claim.and_then(|claim| claim.spec.as_ref()?.volume_name.as_ref());
    let Some(name) = name.filter(|name| !name.is_empty()) else {
        return Lookup::Absent;
    };
    let volumes: Api<PersistentVolume> = Api::all(context.client.clone());
    let reduce = |volume: PersistentVolume| VolumeInfo {
        name: name.clone(),
        affinity: volume.spec.and_then(|spec| spec.node_affinity?.required),
    };
    let response = volumes.get_opt(name).await;
    Lookup::from_response("get persistentvolumes", response.map(|it| it.map(reduce)))
}
