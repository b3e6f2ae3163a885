//! A mistake in an immutable field is corrected by applying the Cluster again.

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, cluster, uid};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};

const VALID_SPEC: &str = "{storage: {size: 1Gi}}";

/// A Cluster spec with a misconfigured tier: nothing listens at that address.
fn spec_with_unreachable_tier(secret: &str) -> String {
    format!(
        "{{storage: {{size: 1Gi}}, tier: {{backend: s3, bucket: recrods, endpoint: \"http://127.0.0.1:9\", \
         credentialsSecret: {{name: {secret}}}}}}}"
    )
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn immutable_field_that_never_took_effect_can_be_corrected() {
    let kube = Kubernetes::start_shared().await;
    let apply = async |spec: &str| {
        kube.apply(NAMESPACE, &cluster("corrected", spec))
            .await
            .unwrap();
    };
    // A nonexistent storage class: the claim never gets a volume.
    apply("{storage: {size: 2Gi, className: e2e-misspelt}}").await;
    let reason = Reason::Unschedulable;
    kube.await_not_ready::<Cluster>(NAMESPACE, "corrected", reason)
        .await;
    kube.start_cluster("corrected", VALID_SPEC).await;
    let claim: PersistentVolumeClaim = kube.get(NAMESPACE, "data-corrected-0").await;
    let class = claim.spec.unwrap().storage_class_name.unwrap();

    // A move to a nonexistent class waits, and ends when the class of the volume is named.
    let broker_uid = uid(&kube.broker("corrected").await);
    let of_class = |class: &str| format!("{{storage: {{size: 1Gi, className: {class}}}}}");
    apply(&of_class("e2e-other")).await;
    let reason = Reason::MoveBlocked;
    let cause = "e2e-other";
    kube.await_not_ready_with_message::<Cluster>(NAMESPACE, "corrected", reason, cause)
        .await;
    kube.start_cluster("corrected", &of_class(&class)).await;

    // A tier without its Secret.
    apply(&spec_with_unreachable_tier("no-key")).await;
    let reason = Reason::TierCredentialsMissing;
    kube.await_not_ready::<Cluster>(NAMESPACE, "corrected", reason)
        .await;
    kube.start_cluster("corrected", VALID_SPEC).await;
    let after = uid(&kube.broker("corrected").await);
    assert_eq!(after, broker_uid, "the broker was restarted unnecessarily");

    // A tier that the broker has started with can still be removed, as long as its object store has
    // never responded.
    let secret = "{apiVersion: v1, kind: Secret, metadata: {name: some-key}, stringData: {access_key_id: a, \
                  secret_access_key: b}}";
    kube.apply(NAMESPACE, secret).await.unwrap();
    apply(&spec_with_unreachable_tier("some-key")).await;
    kube.await_replaced("corrected", &broker_uid).await;
    let served = kube.await_ready::<Cluster>(NAMESPACE, "corrected").await;
    assert_eq!(served.status.unwrap().tier, None);
    let broker_uid = uid(&kube.broker("corrected").await);
    apply(VALID_SPEC).await;
    kube.await_replaced("corrected", &broker_uid).await;
    kube.await_ready::<Cluster>(NAMESPACE, "corrected").await;
    kube.discard_cluster("corrected").await;
    kube.delete::<Secret>(NAMESPACE, "some-key").await;
}
