//! A rejected edit leaves the last valid spec in effect, even across an operator restart.

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, uid};
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod};
use serde_json::json;

use crate::multi_broker::MultiBroker;

const NAME: &str = "rejected";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_lost_volume_is_replaced_while_an_edit_is_rejected() {
    let kube = Kubernetes::start().await;
    let fixture = MultiBroker::start(&kube, NAME, "replicas: 3").await;
    let forward = kube.forward(NAME).await;
    let client = forward.client().await;
    let load = fixture.start_load(&client);
    let configuration: ConfigMap = kube.get(NAMESPACE, NAME).await;
    let first_pod_uid = uid(&kube.get::<Pod>(NAMESPACE, "rejected-0").await);

    let memory = json!({"resources": {"limits": {"memory": "128Mi"}}});
    // Only the API server validates label syntax.
    let label = json!({"resources": null, "pod": {"labels": {"not a key": "x"}}});
    let tier = json!({"backend": "s3", "bucket": "records", "endpoint": "http://127.0.0.1:9", "credentialsSecret": {"name": "absent"}});
    for (mut edit, reason) in [
        (memory, Reason::InvalidConfiguration),
        (label, Reason::InvalidSpec),
        (
            json!({"pod": null, "tier": tier}),
            Reason::TierCredentialsMissing,
        ),
    ] {
        // Add changes that would be valid on their own. They must not be applied either.
        edit["replicas"] = json!(4);
        edit["config"] = json!({"limits.connections_max": 500});
        fixture.patch(edit).await;
        kube.await_not_ready::<Cluster>(NAMESPACE, NAME, reason)
            .await;
        if reason == Reason::InvalidConfiguration {
            kube.kill_operator().await;
        }
        kube.delete::<ConfigMap>(NAMESPACE, NAME).await;
        let lost = fixture.brokers().await.swap_remove(2);
        kube.delete::<PersistentVolumeClaim>(NAMESPACE, "data-rejected-2")
            .await;
        kube.delete::<Pod>(NAMESPACE, &lost.pod).await;
        kube.eventually("a new broker has all replicas", async || {
            let partitions = client
                .admin()
                .list_partitions(&fixture.topic())
                .await
                .ok()?;
            let mut in_sync = partitions.iter().map(|it| &it.in_sync_replicas);
            let new = fixture.brokers().await.get(2)?.broker_id;
            let new = new.filter(|new| Some(*new) > lost.broker_id)?;
            let is_synced = in_sync.all(|ids| ids.len() == 3 && ids.contains(&new));
            let has_left = client.admin().brokers().await.ok()?.len() == 3;
            (is_synced && has_left).then_some(())
        })
        .await;
        let message = kube
            .await_not_ready::<Cluster>(NAMESPACE, NAME, reason)
            .await;
        eprintln!("{}: {message}", reason.as_str());
        let recreated: ConfigMap = kube.get(NAMESPACE, NAME).await;
        assert_eq!(recreated.data, configuration.data);
        assert_eq!(fixture.pod_uids().await.len(), 3);
    }

    fixture
        .patch_and_await_ready(json!({"replicas": 3, "config": null, "tier": null}))
        .await;
    assert!(fixture.pod_uids().await.contains(&first_pod_uid));
    fixture.finish_load(&client, load).await;
    fixture.discard().await;
}
