//! Tests of losing a cluster several times, and each time applying the same manifest again, as a
//! user who keeps it in Git would.

use headwater_crds::{Cluster, ClusterStatus, Reason, Topic};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, produce, topic};
use headwater_e2e::read_all;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use serde_json::{Value, json};

use super::guide::{Guide, await_tiered, example};

struct Shop {
    kube: Kubernetes,
    cluster: Value,
}

impl Shop {
    async fn new(prefix: &str) -> Shop {
        let kube = Kubernetes::start().await;
        let storage = kube.start_object_storage().await;
        kube.apply(NAMESPACE, &storage.secret("tier-key"))
            .await
            .unwrap();
        let mut cluster = example(&storage, prefix, 10);
        cluster["spec"]["replicas"] = json!(1);
        cluster["spec"].as_object_mut().unwrap().remove("security");
        Shop { kube, cluster }
    }

    /// Destroys and restores the cluster. Checks that it has `count` records, and then produces 100
    /// more.
    async fn replace(&self, restore_from: Option<&Value>, count: usize) -> ClusterStatus {
        let kube = &self.kube;
        let guide = Guide::new(NAMESPACE);
        let mut cluster = self.cluster.clone();
        if let Some(restore_from) = restore_from {
            cluster["spec"]["restoreFrom"] = restore_from.clone();
        }
        kube.delete::<Topic>(NAMESPACE, "sales").await;
        guide.save_manifest(&format!(
            "---\n{cluster}\n{}",
            topic("sales", "{clusterRef: {name: shop}}")
        ));
        guide.run("Replace a running cluster");
        kube.await_ready::<Topic>(NAMESPACE, "sales").await;
        let forward = kube.forward("shop").await;
        let client = forward.client().await;
        assert_eq!(read_all(&client, "sales").await.len(), count);
        produce(&client, "sales", 1, 100).await;
        await_tiered(kube, &client, "sales").await;
        kube.get::<Cluster>(NAMESPACE, "shop").await.status.unwrap()
    }

    async fn lose_cluster(&self) {
        self.kube.discard_cluster("shop").await;
        self.kube
            .await_deleted::<PersistentVolumeClaim>(NAMESPACE, "data-shop-0")
            .await;
    }

    async fn discard(self) {
        self.lose_cluster().await;
        self.kube.delete::<Topic>(NAMESPACE, "sales").await;
        self.kube.delete::<Secret>(NAMESPACE, "tier-key").await;
        self.kube.discard_object_storage().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn a_recreated_cluster_is_never_empty_and_an_ignored_restore_is_never_ready() {
    let shop = Shop::new("e2e/recreated").await;
    let kube = &shop.kube;
    shop.replace(None, 0).await;
    shop.replace(None, 100).await;
    let is_holding = |cluster: &Cluster| {
        let mut findings = cluster.status.iter().flat_map(|status| &status.findings);
        findings.any(|finding| finding.reason == "TIER_HOLDING")
    };
    kube.await_condition(NAMESPACE, "shop", "reports its hold", is_holding)
        .await;
    kube.patch::<Cluster>(
        NAMESPACE,
        "shop",
        json!({"spec": {"restoreFrom": {"adopt": true}}}),
    )
    .await;
    kube.await_not_ready::<Cluster>(NAMESPACE, "shop", Reason::RestoreIgnored)
        .await;

    kube.delete::<Deployment>(NAMESPACE, "versitygw").await;
    shop.lose_cluster().await;
    kube.apply(NAMESPACE, &shop.cluster.to_string())
        .await
        .unwrap();
    kube.await_not_ready::<Cluster>(NAMESPACE, "shop", Reason::RestoreFailed)
        .await;
    assert!(!kube.secret("shop").await.contains_key("formed"));
    shop.discard().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn a_cluster_id_and_a_time_apply_once_and_a_drill_is_no_successor() {
    let shop = Shop::new("e2e/successors").await;
    let first = shop.replace(None, 0).await.cluster_id;
    let from_first = json!({"clusterId": first, "time": jiff::Timestamp::now().to_string()});
    shop.replace(Some(&from_first), 100).await;
    let third = shop.replace(Some(&from_first), 200).await.cluster_id;
    shop.replace(Some(&json!({"drill": true})), 300).await;
    let restored = shop.replace(None, 300).await.restore.unwrap();
    assert_eq!(Some(restored.cluster_id), third);
    shop.discard().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn a_cluster_that_is_older_than_its_tier_is_found_by_its_name() {
    let shop = Shop::new("e2e/named-later").await;
    let kube = &shop.kube;
    kube.start_cluster("shop", "{storage: {size: 1Gi}}").await;
    let sales = topic("sales", "{clusterRef: {name: shop}}");
    kube.apply(NAMESPACE, &sales).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "sales").await;
    kube.start_cluster("shop", &shop.cluster["spec"].to_string())
        .await;
    let forward = kube.forward("shop").await;
    let client = forward.client().await;
    produce(&client, "sales", 1, 100).await;
    await_tiered(kube, &client, "sales").await;
    kube.patch::<Cluster>(NAMESPACE, "shop", json!({"spec": {"restoreFrom": {}}}))
        .await;
    kube.await_not_ready::<Cluster>(NAMESPACE, "shop", Reason::RestoreIgnored)
        .await;
    shop.replace(None, 100).await;
    shop.discard().await;
}
