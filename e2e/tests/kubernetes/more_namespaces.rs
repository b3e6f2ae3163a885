//! Clusters in namespaces other than the operator's.

use std::time::Instant;

use headwater_crds::{CLUSTER_FINALIZER, Cluster};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, cluster};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;

const DELETE: &str = "{storage: {size: 1Gi}, deletionPolicy: Delete}";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_namespace_may_leave_the_operator_or_be_deleted_and_nothing_hangs() {
    let kube = Kubernetes::start().await;
    kube.with_namespace("more", async |more: &str| {
        let with_more = format!("clusterNamespaces={{{NAMESPACE},{more}}}");
        let start_cluster = async |name: &str| {
            kube.upgrade(&["--set", &with_more]).text();
            kube.apply(more, &cluster(name, DELETE)).await.unwrap();
            let ready: Cluster = kube.ready(more, name).await;
            assert_eq!(ready.finalizers(), [CLUSTER_FINALIZER]);
        };

        start_cluster("left").await;
        kube.upgrade(&[]).text();
        kube.await_condition::<Cluster>(more, "left", "has no finalizer", |cluster| {
            cluster.finalizers().is_empty()
        })
        .await;
        kube.delete::<Cluster>(more, "left").await;
        kube.await_gone::<Cluster>(more, "left").await;
        let claim = kube.find::<PersistentVolumeClaim>(more, "data-left-0");
        claim.await.expect("the claim stays");

        start_cluster("going").await;
        // Kubernetes rechecks after half the pod's grace period, which is one minute.
        let start = Instant::now();
        kube.delete_namespace(more).await;
        let took = start.elapsed();
        eprintln!("a namespace with a Cluster of policy Delete is gone after {took:?}");
    })
    .await;
    kube.upgrade(&[]).text();
}
