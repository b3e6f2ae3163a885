//! Clusters in namespaces other than the operator's.

use std::time::Instant;

use headwater_crds::{CLUSTER_FINALIZER, Cluster};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, cluster};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;

const DELETE_POLICY_SPEC: &str = "{storage: {size: 1Gi}, deletionPolicy: Delete}";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn unmanaging_or_deleting_a_namespace_does_not_hang() {
    let kube = Kubernetes::start().await;
    kube.with_namespace("more", async |other: &str| {
        let with_other = format!("clusterNamespaces={{{NAMESPACE},{other}}}");
        let start_cluster = async |name: &str| {
            kube.upgrade(&["--set", &with_other]).expect_success();
            kube.apply(other, &cluster(name, DELETE_POLICY_SPEC))
                .await
                .unwrap();
            let ready: Cluster = kube.await_ready(other, name).await;
            assert_eq!(ready.finalizers(), [CLUSTER_FINALIZER]);
        };

        start_cluster("left").await;
        kube.upgrade(&[]).expect_success();
        kube.await_condition::<Cluster>(other, "left", "has no finalizer", |cluster| {
            cluster.finalizers().is_empty()
        })
        .await;
        kube.delete::<Cluster>(other, "left").await;
        kube.await_deleted::<Cluster>(other, "left").await;
        let claim = kube.find::<PersistentVolumeClaim>(other, "data-left-0");
        claim.await.expect("the claim stays");

        start_cluster("going").await;
        // This takes about a minute, because Kubernetes rechecks a terminating namespace only after
        // half of the pod's grace period.
        let start = Instant::now();
        kube.delete_namespace(other).await;
        let took = start.elapsed();
        eprintln!("a namespace with a Cluster of policy Delete is gone after {took:?}");
    })
    .await;
    kube.upgrade(&[]).expect_success();
}
