//! One broker with a tier grows to five and shrinks to one again.

use headwater_crds::Topic;
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, expect_intact, produce};
use k8s_openapi::api::core::v1::Secret;
use serde_json::json;

use crate::multi_broker::{MultiBroker, PARTITIONS};
use crate::tier::FAST_TIERING_SPEC;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn a_tiered_topic_follows_its_cluster_from_one_broker_to_five_and_back() {
    let kube = Kubernetes::start().await;
    let storage = kube.start_object_storage().await;
    kube.apply(NAMESPACE, &storage.secret("growth-key"))
        .await
        .unwrap();
    let spec = format!(
        "{FAST_TIERING_SPEC}, tier: {}",
        storage.tier("e2e/growth", "growth-key")
    );
    let growth = MultiBroker::start(&kube, "growth", &spec).await;
    growth
        .patch_topic_and_await_ready(json!({"localRetention": {"size": "0"}}))
        .await;
    let forward = kube.forward("growth").await;
    let client = forward.client().await;
    let tiered = produce(&client, &growth.topic(), PARTITIONS, 60_000).await;
    kube.eventually("records are in the tier alone", async || {
        let partitions = client
            .admin()
            .tier_status(&[&growth.topic()])
            .await
            .ok()?
            .partitions;
        partitions
            .iter()
            .all(|partition| partition.local_start_offset > 0)
            .then_some(())
    })
    .await;
    let load = growth.start_load(&client);

    let first = growth.pod_uids().await.remove(0);
    growth.scale(&client, 3).await;
    let recommends = |topic: &Topic| {
        let plan = topic
            .status
            .as_ref()
            .and_then(|status| status.plan.as_ref());
        plan.is_some_and(|plan| (plan.to, plan.requested) == (3, false) && plan.bytes > 0)
    };
    kube.await_condition(NAMESPACE, "growth", "recommends three replicas", recommends)
        .await;
    let grown = growth
        .patch_topic_and_await_ready(json!({"replicationFactor": 3, "minInSyncReplicas": 2}))
        .await;
    let status = grown.status.unwrap();
    assert_eq!(
        (status.plan, status.effective.unwrap().min_in_sync_replicas),
        (None, 2)
    );
    growth.scale(&client, 5).await;
    assert_eq!(client.admin().quorum().await.unwrap().voters.len(), 5);
    assert_eq!(
        growth.pod_uids().await[0],
        first,
        "growth restarted a broker"
    );
    growth.scale(&client, 3).await;

    // Replace the first broker's volume, then scale in to that broker. It can serve all records
    // only if it has recovered them from its peers and the tier.
    growth.lose_volume(0).await;
    growth
        .patch_topic_and_await_ready(json!({"replicationFactor": 1, "minInSyncReplicas": null}))
        .await;
    growth.scale(&client, 1).await;
    growth.finish_load(&client, load).await;
    expect_intact(&client, &growth.topic(), &tiered).await;
    growth.discard().await;
    kube.discard_object_storage().await;
    kube.delete::<Secret>(NAMESPACE, "growth-key").await;
}
