//! A node is deleted together with its local volume.

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, kubectl};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use serde_json::json;

use crate::several::Several;

/// The test keeps its only node. It binds the volume to a node that does not exist, and says that the pod ran there.
#[tokio::test(flavor = "multi_thread")]
async fn a_broker_whose_volume_no_node_reaches_is_replaced() {
    let Some(kube) = Kubernetes::share(", and volumes without node affinity").await else {
        return;
    };
    let three = Several::start(&kube, "stranded", "replicas: 3").await;
    let forward = kube.forward("stranded").await;
    let client = forward.client().await;
    let load = three.load(&client);
    let lost = three.brokers().await.swap_remove(1);

    let claim: PersistentVolumeClaim = kube.get(NAMESPACE, "data-stranded-1").await;
    let volume = claim.spec.unwrap().volume_name.unwrap();
    let term = json!({"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["gone"]}]});
    let affinity = json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}});
    kubectl(&[
        "patch",
        "persistentvolume",
        &volume,
        "--patch",
        &affinity.to_string(),
    ])
    .text();
    kube.delete::<Pod>(NAMESPACE, &lost.pod).await;
    three.ask(json!({"replaceAfterSeconds": 0})).await;
    kube.not_ready::<Cluster>(NAMESPACE, "stranded", Reason::Unschedulable)
        .await;

    let ran_there =
        r#"--patch=[{"op": "replace", "path": "/status/brokers/1/node", "value": "gone"}]"#;
    // The operator may write an older status over it.
    kube.eventually("the node is taken for lost", async || {
        kubectl(&[
            "patch",
            "hwc/stranded",
            "-n",
            NAMESPACE,
            "--subresource=status",
            "--type=json",
            ran_there,
        ]);
        kube.events::<Cluster>(NAMESPACE, "stranded", "NodeLost")
            .await
            .pop()
    })
    .await;
    three.replaced(&lost).await;
    three.finish(&client, load).await;
    three.discard().await;
}
