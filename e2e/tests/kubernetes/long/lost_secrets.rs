//! The operator's Secrets are deleted by accident.

use std::path::Path;

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, cluster, shell};
use k8s_openapi::api::core::v1::Secret;
use serde_json::json;

const SECURED: &str = "{storage: {size: 1Gi}, security: {}}";

/// Deletes a Secret, and triggers a reconciliation. The operator would notice the deletion by
/// itself, but only after up to a minute.
async fn lose_secret(kube: &Kubernetes, cluster: &str, suffix: &str) {
    kube.delete::<Secret>(NAMESPACE, &format!("{cluster}-{suffix}"))
        .await;
    kube.patch::<Cluster>(
        NAMESPACE,
        cluster,
        json!({"metadata": {"labels": {"lost": suffix}}}),
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_lost_ca_is_replaced_only_by_the_two_printed_commands() {
    let kube = Kubernetes::start_shared().await;
    let ca = kube
        .start_cluster("keyless", SECURED)
        .await
        .status
        .unwrap()
        .ca
        .unwrap();
    let mounted = async |key: &str| {
        let secret: Secret = kube.get(NAMESPACE, "keyless-internal-tls").await;
        String::from_utf8(secret.data.unwrap().remove(key).unwrap().0).unwrap()
    };
    let certificate = mounted("tls.crt").await;
    lose_secret(&kube, "keyless", "internal-ca").await;
    for (step, ca_count) in [("replace-ca", 1), ("activate-ca", 2)] {
        let message = kube
            .await_not_ready_with_message::<Cluster>(NAMESPACE, "keyless", Reason::CaMissing, step)
            .await;
        let trusted = mounted("ca.crt").await;
        assert!(trusted.contains(&ca));
        assert_eq!(trusted.matches("BEGIN").count(), ca_count);
        assert_eq!(mounted("tls.crt").await, certificate);
        shell(Path::new("."), message.split('`').nth(1).unwrap()).expect_success();
    }
    kube.await_ready::<Cluster>(NAMESPACE, "keyless").await;
    let is_reissued = async || (mounted("tls.crt").await != certificate).then_some(());
    kube.eventually("the new CA signs", is_reissued).await;
    kube.discard_cluster("keyless").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_recreated_cluster_waits_for_the_ca_of_its_claims() {
    let kube = Kubernetes::start_shared().await;
    let ca = kube
        .start_cluster("pruned", SECURED)
        .await
        .status
        .unwrap()
        .ca;
    let backup: Secret = kube.get(NAMESPACE, "pruned-internal-ca").await;
    kube.delete::<Cluster>(NAMESPACE, "pruned").await;
    kube.await_deleted::<Secret>(NAMESPACE, "pruned-internal-tls")
        .await;
    kube.delete::<Secret>(NAMESPACE, "pruned-internal-ca").await;
    kube.apply(NAMESPACE, &cluster("pruned", SECURED))
        .await
        .unwrap();
    kube.await_not_ready::<Cluster>(NAMESPACE, "pruned", Reason::CaMissing)
        .await;

    let mut backup = json!(backup);
    backup["metadata"] = json!({"name": "pruned-internal-ca"});
    kube.apply(NAMESPACE, &backup.to_string()).await.unwrap();
    let ready: Cluster = kube.await_ready(NAMESPACE, "pruned").await;
    assert_eq!(ready.status.unwrap().ca, ca);
    kube.discard_cluster("pruned").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_lost_internal_secret_is_named_until_the_pods_have_the_new_one() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("secretless", "{replicas: 3, storage: {size: 1Gi}}")
        .await;
    let id = kube.cluster_id("secretless").await;
    lose_secret(&kube, "secretless", "internal").await;
    kube.await_not_ready_with_message::<Cluster>(
        NAMESPACE,
        "secretless",
        Reason::SecretChanged,
        "secretless-internal",
    )
    .await;
    assert_eq!(kube.cluster_id("secretless").await, id);
    kube.discard_cluster("secretless").await;
}
