//! A node is deleted. Its local volume is abandoned, but a zonal one is kept.

use headwater_crds::{BrokerStatus, Cluster, Reason};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, kubectl};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use serde_json::json;

use crate::multi_broker::MultiBroker;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and volumes without node affinity"]
async fn a_broker_whose_volume_was_bound_to_the_host_name_is_replaced() {
    assert_broker_is_replaced("stranded", "kubernetes.io/hostname").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and volumes without node affinity"]
async fn a_broker_whose_volume_was_bound_by_a_csi_drivers_key_is_replaced() {
    assert_broker_is_replaced("stranded-csi", "topology.topolvm.io/node").await;
}

async fn assert_broker_is_replaced(name: &'static str, key: &str) {
    let kube = Kubernetes::start_shared().await;
    let fixture = MultiBroker::start(&kube, name, "replicas: 3").await;
    let forward = kube.forward(name).await;
    let client = forward.client().await;
    let load = fixture.start_load(&client);
    let (lost, event) = simulate_lost_node(&fixture, key, "gone").await;
    assert_eq!(event, "Warning NodeLost");
    fixture.await_replacement(&lost).await;
    fixture.finish_load(&client, load).await;
    fixture.discard().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and volumes without node affinity"]
async fn a_volume_in_a_zone_without_nodes_is_kept() {
    let kube = Kubernetes::start_shared().await;
    let fixture = MultiBroker::start(&kube, "zonal", "replicas: 3").await;
    let (stranded, event) =
        simulate_lost_node(&fixture, "topology.kubernetes.io/zone", "empty").await;
    assert_eq!(event, "Warning VolumeKept");
    // Once a spare broker has all replicas, the operator would abandon a local volume.
    for words in ["all its replicas have been copied", "is kept"] {
        kube.await_not_ready_with_message::<Cluster>(
            NAMESPACE,
            "zonal",
            Reason::Unschedulable,
            words,
        )
        .await;
    }
    let claim: PersistentVolumeClaim = kube.get(NAMESPACE, "data-zonal-1").await;
    assert_eq!(claim.metadata.uid, stranded.claim_uid);
    assert_eq!(claim.metadata.deletion_timestamp, None);
    fixture.discard().await;
}

/// Simulates a lost node without deleting one, because the test cluster has only one. Binds a
/// broker's volume to a label that no node has, and patches the status to say that its pod last ran
/// on a nonexistent node named `gone`. Returns the broker's status, and the type and reason of the
/// operator's event.
async fn simulate_lost_node(
    fixture: &MultiBroker<'_>,
    key: &str,
    value: &str,
) -> (BrokerStatus, String) {
    let MultiBroker { kube, name } = fixture;
    let lost = fixture.brokers().await.swap_remove(1);
    let claim: PersistentVolumeClaim = kube.get(NAMESPACE, lost.claim.as_ref().unwrap()).await;
    let volume = claim.spec.unwrap().volume_name.unwrap();
    let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]});
    let affinity = json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}});
    kubectl(&[
        "patch",
        "persistentvolume",
        &volume,
        "--patch",
        &affinity.to_string(),
    ])
    .expect_success();
    kube.delete::<Pod>(NAMESPACE, &lost.pod).await;
    fixture.patch(json!({"replaceAfterSeconds": 0})).await;
    kube.await_not_ready::<Cluster>(NAMESPACE, name, Reason::Unschedulable)
        .await;

    let node_patch = json!([
        {"op": "test", "path": "/status/brokers/1/claimUid", "value": lost.claim_uid},
        {"op": "replace", "path": "/status/brokers/1/node", "value": "gone"},
    ]);
    let patch = format!(
        "patch hwc/{name} -n {NAMESPACE} --subresource=status --type=json --patch={node_patch}"
    );
    let of_cluster = format!("--field-selector=involvedObject.name={name}");
    let output = r#"-o=jsonpath={range .items[*]}{.type} {.reason}{"\n"}{end}"#;
    // Patch the status repeatedly, because the operator may overwrite the patch with an older
    // status.
    let event = kube.eventually("the operator decides about the volume", async || {
        kubectl(&patch.split(' ').collect::<Vec<_>>());
        let events =
            kubectl(&["get", "events", "-n", NAMESPACE, &of_cluster, output]).expect_success();
        let is_decision = |line: &&str| line.ends_with("NodeLost") || line.ends_with("VolumeKept");
        events.lines().find(is_decision).map(str::to_owned)
    });
    (lost, event.await)
}
