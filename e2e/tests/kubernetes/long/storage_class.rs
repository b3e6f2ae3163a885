//! An edit of `spec.storage.className` moves a loaded cluster to new volumes.

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Expansion, Kubernetes, NAMESPACE};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::json;

use crate::multi_broker::MultiBroker;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn each_broker_moves_to_the_new_class_and_no_record_is_lost() {
    let kube = Kubernetes::start().await;
    kube.create_storage_class("e2e-fast", Expansion::Allowed)
        .await;
    let fixture = MultiBroker::start(&kube, "moved", "replicas: 3").await;
    let forward = kube.forward("moved").await;
    let client = forward.client().await;
    let load = fixture.start_load(&client);
    fixture
        .patch(json!({"storage": {"className": "e2e-fast"}}))
        .await;
    for progress in ["0 of 3", "1 of 3", "2 of 3"] {
        kube.await_not_ready_with_message::<Cluster>(
            NAMESPACE,
            "moved",
            Reason::ChangingStorageClass,
            progress,
        )
        .await;
    }
    fixture.scale(&client, 3).await;
    for claim in kube
        .list_for_cluster::<PersistentVolumeClaim>("moved")
        .await
    {
        assert_eq!(
            claim.spec.unwrap().storage_class_name.as_deref(),
            Some("e2e-fast")
        );
    }
    fixture.finish_load(&client, load).await;
    fixture.discard().await;
    kube.delete_storage_class("e2e-fast").await;
}
