//! Brokers and their volumes.

use headwater_crds::{BrokerStatus, Cluster, NodeState};
use k8s_openapi::api::core::v1::{ContainerStatus, PersistentVolumeClaim, Pod};
use kube::ResourceExt as _;
use serde::Serialize;

use crate::kubernetes::brokers::{INSTANCE_LABEL, is_ready, state};

/// A broker's pod, combined with its entry in the Cluster status.
#[derive(Debug, Serialize)]
pub(super) struct BrokerView {
    pub(super) pod: String,
    pub(super) state: String,
    pub(super) ready: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) broker_id: Option<i32>,
    pub(super) restarts: i32,
    /// The pod's node. If it has none, the node on which the broker last ran.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) node: Option<String>,
    /// The state of that node according to the operator. `None` if its status is stale.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) node_state: Option<NodeState>,
    /// The operator's cause and remedy. `None` if its status is stale.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) problem: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) version: Option<String>,
    /// Messages from Kubernetes about a pod that is not ready or has restarted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) remarks: Vec<String>,
    /// `None` if the pod is missing.
    #[serde(skip)]
    pub(super) resource: Option<Pod>,
}

#[derive(Debug, Serialize)]
pub(super) struct ClaimView {
    pub(super) claim: String,
    pub(super) state: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) asked: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) capacity: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) class: Option<String>,
    /// The pod that mounts the claim.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) pod: Option<String>,
}

/// Whether an object is in the Cluster's namespace and has the Cluster's instance label.
pub(super) fn belongs_to<K: kube::Resource>(object: &K, cluster: &Cluster) -> bool {
    let labels = object.meta().labels.as_ref();
    let instance = labels.and_then(|labels| labels.get(INSTANCE_LABEL));
    object.meta().namespace == cluster.metadata.namespace
        && instance.is_some_and(|instance| *instance == cluster.name_any())
}

/// Returns one view per pod, plus one for each broker in the status that has no pod.
pub(super) fn brokers(cluster: &Cluster, pods: &[&Pod], is_stale: bool) -> Vec<BrokerView> {
    let broker_statuses: Vec<&BrokerStatus> = cluster
        .status
        .iter()
        .flat_map(|status| &status.brokers)
        .collect();
    let status_of = |name: &str| {
        broker_statuses
            .iter()
            .find(|broker| broker.pod == name)
            .copied()
    };
    let mut views: Vec<_> = pods
        .iter()
        .map(|pod| view(pod, status_of(&pod.name_any())))
        .collect();
    for broker in &broker_statuses {
        if !views.iter().any(|view| view.pod == broker.pod) {
            views.push(BrokerView {
                pod: broker.pod.clone(),
                state: "missing".to_owned(),
                ready: false,
                broker_id: broker.broker_id,
                restarts: 0,
                node: None,
                node_state: None,
                problem: None,
                version: broker.version.clone(),
                remarks: Vec::new(),
                resource: None,
            });
        }
    }
    for view in &mut views {
        let Some(broker) = status_of(&view.pod) else {
            continue;
        };
        view.node = view.node.take().or_else(|| broker.node.clone());
        // The status describes another node until the operator has seen the pod move.
        if !is_stale && view.node == broker.node {
            view.node_state = broker.node_state;
            view.problem.clone_from(&broker.problem);
        }
    }
    views.sort_by(|a, b| (a.pod.len(), &a.pod).cmp(&(b.pod.len(), &b.pod)));
    views
}

fn view(pod: &Pod, broker: Option<&BrokerStatus>) -> BrokerView {
    let containers = containers(pod);
    BrokerView {
        pod: pod.name_any(),
        state: state(pod),
        ready: is_ready(pod),
        broker_id: broker.and_then(|broker| broker.broker_id),
        restarts: containers
            .iter()
            .map(|container| container.restart_count)
            .sum(),
        node: pod.spec.as_ref().and_then(|spec| spec.node_name.clone()),
        node_state: None,
        problem: None,
        version: broker.and_then(|broker| broker.version.clone()),
        remarks: remarks(pod, &containers),
        resource: Some(pod.clone()),
    }
}

fn containers(pod: &Pod) -> Vec<&ContainerStatus> {
    let Some(status) = &pod.status else {
        return Vec::new();
    };
    let all = [&status.init_container_statuses, &status.container_statuses];
    all.into_iter().flatten().flatten().collect()
}

fn remarks(pod: &Pod, containers: &[&ContainerStatus]) -> Vec<String> {
    let mut remarks = Vec::new();
    let status = pod.status.as_ref();
    let unscheduled = status
        .iter()
        .flat_map(|status| status.conditions.iter().flatten())
        .filter(|condition| condition.type_ == "PodScheduled" && condition.status == "False");
    remarks.extend(unscheduled.filter_map(|condition| condition.message.clone()));
    remarks.extend(status.and_then(|status| status.message.clone()));
    for container in containers {
        let waiting = container
            .state
            .as_ref()
            .and_then(|state| state.waiting.as_ref());
        if let Some(message) = waiting.and_then(|waiting| waiting.message.clone()) {
            remarks.push(message);
        }
        let last = container
            .last_state
            .as_ref()
            .and_then(|state| state.terminated.as_ref());
        if let Some(last) = last {
            let reason = last.reason.as_deref().unwrap_or("an unknown reason");
            let mut remark = format!(
                "container {} ended before: {reason}, exit code {}",
                container.name, last.exit_code
            );
            if let Some(message) = &last.message {
                remark.push_str(&format!(", {message}"));
            }
            remarks.push(remark);
        }
    }
    remarks
}

/// Returns the claims that have the Cluster's instance label, are named in its status, or are used
/// by its pods.
pub(super) fn claims(
    cluster: &Cluster,
    pods: &[&Pod],
    claims: &[PersistentVolumeClaim],
) -> Vec<ClaimView> {
    let claims_in_status: Vec<&str> = cluster
        .status
        .iter()
        .flat_map(|status| &status.brokers)
        .filter_map(|broker| broker.claim.as_deref())
        .collect();
    let in_namespace = claims
        .iter()
        .filter(|claim| claim.metadata.namespace == cluster.metadata.namespace);
    let mut views: Vec<_> = in_namespace
        .filter_map(|claim| {
            let name = claim.name_any();
            let user = pods.iter().find(|pod| uses(pod, &name));
            let is_cluster_claim = belongs_to(claim, cluster)
                || claims_in_status.contains(&name.as_str())
                || user.is_some();
            is_cluster_claim.then(|| claim_view(claim, user.map(|pod| pod.name_any())))
        })
        .collect();
    views.sort_by(|a, b| (a.claim.len(), &a.claim).cmp(&(b.claim.len(), &b.claim)));
    views
}

fn uses(pod: &Pod, claim: &str) -> bool {
    pod.spec
        .iter()
        .flat_map(|spec| spec.volumes.iter().flatten())
        .filter_map(|volume| volume.persistent_volume_claim.as_ref())
        .any(|source| source.claim_name == claim)
}

fn claim_view(claim: &PersistentVolumeClaim, pod: Option<String>) -> ClaimView {
    let spec = claim.spec.as_ref();
    let status = claim.status.as_ref();
    let requests = spec
        .and_then(|spec| spec.resources.as_ref())
        .and_then(|resources| resources.requests.as_ref());
    let capacity = status.and_then(|status| status.capacity.as_ref());
    let is_deleting = claim.metadata.deletion_timestamp.is_some();
    let phase = status.and_then(|status| status.phase.clone());
    ClaimView {
        claim: claim.name_any(),
        state: if is_deleting {
            "terminating".to_owned()
        } else {
            phase.unwrap_or_else(|| "unknown".to_owned())
        },
        asked: requests
            .and_then(|sizes| sizes.get("storage"))
            .map(|size| size.0.clone()),
        capacity: capacity
            .and_then(|sizes| sizes.get("storage"))
            .map(|size| size.0.clone()),
        class: spec.and_then(|spec| spec.storage_class_name.clone()),
        pod,
    }
}
