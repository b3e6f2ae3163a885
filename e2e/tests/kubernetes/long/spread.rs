//! The real scheduler places brokers on fake Nodes that have no kubelet. A taint keeps other pods
//! off them.

use std::collections::BTreeSet;

use headwater_crds::Cluster;
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, cluster, kubectl};
use k8s_openapi::api::core::v1::Node;
use kube::api::PostParams;
use serde_json::json;

const POOL_LABEL: &str = "example.com/pool";

/// On drop, deletes a pool's Nodes and their pods, even after a failure.
struct NodePoolGuard(&'static str);

impl Drop for NodePoolGuard {
    fn drop(&mut self) {
        kubectl(&[
            "delete",
            "nodes",
            &format!("--selector={POOL_LABEL}={}", self.0),
        ]);
        let pods = format!("--selector=app.kubernetes.io/instance={}", self.0);
        kubectl(&["delete", "pods", "-n", NAMESPACE, "--force", &pods]);
    }
}

/// Schedules three brokers on nodes given by zone and memory. Returns the number of nodes used and
/// the reasons of the findings.
async fn schedule(
    kube: &Kubernetes,
    name: &'static str,
    nodes: &[(Option<&str>, &str)],
) -> (usize, Vec<String>) {
    let _pool = NodePoolGuard(name);
    for (number, (zone, memory)) in nodes.iter().enumerate() {
        let host = format!("{name}-node-{number}");
        let mut labels = json!({POOL_LABEL: name, "kubernetes.io/hostname": host});
        if let Some(zone) = zone {
            labels["topology.kubernetes.io/zone"] = json!(zone);
        }
        let capacity = json!({"cpu": "64", "memory": memory, "pods": "100"});
        let node = json!({
            "metadata": {"name": host, "labels": labels},
            "spec": {"taints": [{"key": POOL_LABEL, "effect": "NoSchedule"}]},
            "status": {"capacity": capacity, "allocatable": capacity},
        });
        let node: Node = serde_json::from_value(node).unwrap();
        let nodes = kube.cluster_api::<Node>();
        nodes.create(&PostParams::default(), &node).await.unwrap();
    }
    let pod = json!({"nodeSelector": {POOL_LABEL: name}, "tolerations": [{"operator": "Exists"}]});
    let spec = json!({"replicas": 3, "storage": {"size": "1Gi"}, "pod": pod});
    let declared = cluster(name, &spec.to_string());
    kube.apply(NAMESPACE, &declared).await.unwrap();
    let is_placed = |cluster: &Cluster| {
        let brokers = cluster.status.iter().flat_map(|status| &status.brokers);
        brokers.filter(|broker| broker.node.is_some()).count() == 3
    };
    let placed = kube.await_condition(NAMESPACE, name, "is placed", is_placed);
    let status = placed.await.status.unwrap();
    kube.discard_cluster(name).await;
    let used: BTreeSet<_> = status.brokers.iter().map(|broker| &broker.node).collect();
    let reasons = status.findings.into_iter().map(|finding| finding.reason);
    (used.len(), reasons.collect())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and volumes without node affinity"]
async fn brokers_spread_over_nodes_and_a_shared_node_or_zone_is_reported() {
    let kube = Kubernetes::start().await;
    let check = async |name, nodes: &[_], used: usize, findings: &[&str]| {
        let placed = schedule(&kube, name, nodes).await;
        assert!(
            placed.0 == used && placed.1 == findings,
            "{name}: {placed:?}"
        );
    };
    // The first node is much larger, so scheduling by resources alone would put all pods on it.
    let three_nodes = |zones: [Option<&'static str>; 3]| -> Vec<_> {
        zones.into_iter().zip(["1Ti", "1Gi", "1Gi"]).collect()
    };
    check("no-zones", &three_nodes([None; 3]), 3, &[]).await;
    check(
        "three-zones",
        &three_nodes(["a", "b", "c"].map(Some)),
        3,
        &[],
    )
    .await;
    let mut one_zone = three_nodes([Some("a"); 3]);
    check("one-zone", &one_zone, 3, &[]).await;
    one_zone.push((Some("b"), "1Mi"));
    check("full-zone", &one_zone, 3, &["MAJORITY_IN_ONE_ZONE"]).await;
    check(
        "two-nodes",
        &[(None, "1Ti"); 2],
        2,
        &["MAJORITY_ON_ONE_NODE"],
    )
    .await;
}
