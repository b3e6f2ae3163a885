//! Tests that omitting a field from a resource never causes records to be deleted.

use headwater_crds::{Cluster, Reason, Topic};
use headwater_e2e::kubernetes::{HasConditions, Kubernetes, NAMESPACE, cluster, produce, topic};
use headwater_e2e::{headwater, read_all};
use k8s_openapi::api::core::v1::Pod;

/// Applies a resource that omits a field. Expects its first status to report the field as required,
/// and to suggest `value`.
async fn expect_required<K: HasConditions>(
    kube: &Kubernetes,
    name: &str,
    manifest: &str,
    value: &str,
) {
    kube.apply(NAMESPACE, manifest).await.unwrap();
    let has_status = |object: &K| object.ready_condition().is_some();
    let object = kube
        .await_condition(NAMESPACE, name, "has a status", has_status)
        .await;
    let ready = object.ready_condition().unwrap();
    assert_eq!(ready.reason, Reason::FieldRequired.as_str(), "{ready:?}");
    assert!(
        ready
            .message
            .contains(&format!("set it to {value} to keep")),
        "{ready:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn an_adopted_or_edited_topic_keeps_its_records() {
    let kube = Kubernetes::start_shared().await;
    let spec = "{storage: {size: 1Gi}, topicDefaults: {retention: {time: 1s}}, config: {storage.retention_check_interval: 200ms}}";
    kube.start_cluster("brief", spec).await;
    let forward = kube.forward("brief").await;
    let client = forward.client().await;
    let run = |arguments: &[&str]| {
        let output = headwater(&forward.endpoint(), arguments);
        assert!(output.status.success(), "{output:?}");
    };
    let keys = tempfile::NamedTempFile::new().unwrap();
    let lines: Vec<String> = (0..100).map(|key| format!("{key}=value")).collect();
    std::fs::write(keys.path(), lines.join("\n")).unwrap();
    run(&["topic", "create", "expiring", "--partitions", "1"]);
    for (name, flag, value, field) in [
        (
            "compacted",
            "--cleanup-policy",
            "compact",
            "cleanupPolicy: compact",
        ),
        (
            "eternal",
            "--retention",
            "forever",
            "retention: {time: forever}",
        ),
    ] {
        run(&["topic", "create", name, "--partitions", "1", flag, value]);
        run(&[
            "produce",
            name,
            "--key-separator",
            "=",
            "--file",
            keys.path().to_str().unwrap(),
        ]);
        let manifest =
            |fields: &str| topic(name, &format!("{{clusterRef: {{name: brief}}, {fields}}}"));
        expect_required::<Topic>(&kube, name, &manifest(""), value).await;
        kube.apply(NAMESPACE, &manifest(field)).await.unwrap();
        kube.await_ready::<Topic>(NAMESPACE, name).await;
        expect_required::<Topic>(&kube, name, &manifest(""), value).await;

        produce(&client, "expiring", 1, 1).await;
        let has_expired = async || {
            let output = headwater(&forward.endpoint(), &["consume", "expiring"]);
            (output.status.success() && output.stdout.is_empty()).then_some(())
        };
        kube.eventually("retention deletes a younger record", has_expired)
            .await;
        assert_eq!(read_all(&client, name).await.len(), 100);
        kube.delete::<Topic>(NAMESPACE, name).await;
    }
    kube.discard_cluster("brief").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn an_edited_or_recreated_cluster_keeps_its_default_retention() {
    let kube = Kubernetes::start_shared().await;
    let spec = "{storage: {size: 1Gi}, topicDefaults: {retention: {time: forever}}}";
    kube.start_cluster("lasting", spec).await;
    let omitted = cluster("lasting", "{storage: {size: 1Gi}}");
    expect_required::<Cluster>(&kube, "lasting", &omitted, "forever").await;
    kube.delete::<Cluster>(NAMESPACE, "lasting").await;
    kube.await_deleted::<Pod>(NAMESPACE, "lasting-0").await;
    expect_required::<Cluster>(&kube, "lasting", &omitted, "forever").await;
    kube.start_cluster("lasting", spec).await;
    kube.discard_cluster("lasting").await;
}
