//! The lifecycle of a Cluster resource. Its data is kept unless deletion is requested.

use headwater_crds::{Cluster, Reason, Topic};
use headwater_e2e::History;
use headwater_e2e::kubernetes::{
    Expansion, HasConditions as _, Kubernetes, NAMESPACE, cluster, expect_intact, produce, topic,
    uid,
};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Secret, Service};
use kube::ResourceExt as _;
use serde_json::json;

const PARTITIONS: u32 = 2;

/// Starts a Cluster with a Topic of the same name, and produces records to it.
async fn start_cluster_with_records(kube: &Kubernetes, name: &str, spec: &str) -> History {
    kube.start_cluster(name, spec).await;
    let topic_spec = format!("{{clusterRef: {{name: {name}}}, partitions: {PARTITIONS}}}");
    kube.apply(NAMESPACE, &topic(name, &topic_spec))
        .await
        .unwrap();
    kube.await_ready::<Topic>(NAMESPACE, name).await;
    let forward = kube.forward(name).await;
    produce(&forward.client().await, &full_name(name), PARTITIONS, 1_000).await
}

async fn assert_intact(kube: &Kubernetes, name: &str, history: &History) {
    let forward = kube.forward(name).await;
    expect_intact(&forward.client().await, &full_name(name), history).await;
}

/// Triggers a reconciliation and waits for its end. The trigger is a change of a field that does
/// not affect the pods.
async fn reconcile_again(kube: &Kubernetes, name: &str) {
    let before: Cluster = kube.get(NAMESPACE, name).await;
    let seconds = before.spec.replace_after_seconds.unwrap_or(900) + 1;
    let patch = json!({"spec": {"replaceAfterSeconds": seconds}});
    kube.patch::<Cluster>(NAMESPACE, name, patch).await;
    let is_reconciled = |cluster: &Cluster| cluster.ready_condition().is_some();
    kube.await_condition(NAMESPACE, name, "is reconciled", is_reconciled)
        .await;
}

async fn assert_not_restarted(kube: &Kubernetes, name: &str, before: &Pod) {
    reconcile_again(kube, name).await;
    let pod = kube.broker(name).await;
    assert_eq!(pod.uid(), before.uid(), "the broker was restarted");
    assert_eq!(pod.metadata.deletion_timestamp, None);
}

async fn discard(kube: &Kubernetes, name: &str) {
    kube.delete::<Topic>(NAMESPACE, name).await;
    kube.discard_cluster(name).await;
}

fn full_name(name: &str) -> String {
    format!("{NAMESPACE}/{name}")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_cluster_deleted_and_applied_again_is_the_same_with_the_same_data() {
    let kube = Kubernetes::start_shared().await;
    let spec = "{storage: {size: 1Gi}}";
    let history = start_cluster_with_records(&kube, "again", spec).await;
    let id = kube.cluster_id("again").await;
    let claim: PersistentVolumeClaim = kube.get(NAMESPACE, "data-again-0").await;
    let resource: Cluster = kube.get(NAMESPACE, "again").await;
    assert!(
        resource.finalizers().is_empty(),
        "{:?}",
        resource.finalizers()
    );

    kube.delete::<Cluster>(NAMESPACE, "again").await;
    kube.await_deleted::<Pod>(NAMESPACE, "again-0").await;
    kube.await_deleted::<StatefulSet>(NAMESPACE, "again").await;
    kube.await_deleted::<Service>(NAMESPACE, "again").await;
    kube.await_deleted::<ConfigMap>(NAMESPACE, "again").await;
    let message = kube
        .await_not_ready::<Topic>(NAMESPACE, "again", Reason::ClusterNotFound)
        .await;
    assert!(message.contains("create it"), "{message}");
    let kept: PersistentVolumeClaim = kube.get(NAMESPACE, "data-again-0").await;
    assert_eq!(uid(&kept), uid(&claim));
    assert!(kept.metadata.deletion_timestamp.is_none());
    assert_eq!(kube.secret("again").await["clusterId"], id);

    kube.start_cluster("again", spec).await;
    assert_eq!(kube.cluster_id("again").await, id);
    kube.await_ready::<Topic>(NAMESPACE, "again").await;
    assert_intact(&kube, "again", &history).await;
    discard(&kube, "again").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_cluster_with_policy_delete_leaves_neither_claim_nor_secret() {
    let kube = Kubernetes::start_shared().await;
    let spec = "{storage: {size: 1Gi}, deletionPolicy: Delete}";
    start_cluster_with_records(&kube, "dropped", spec).await;
    let resource: Cluster = kube.get(NAMESPACE, "dropped").await;
    assert_eq!(resource.finalizers(), [headwater_crds::CLUSTER_FINALIZER]);

    kube.delete::<Cluster>(NAMESPACE, "dropped").await;
    kube.await_deleted::<Cluster>(NAMESPACE, "dropped").await;
    kube.await_deleted::<Pod>(NAMESPACE, "dropped-0").await;
    kube.await_deleted::<PersistentVolumeClaim>(NAMESPACE, "data-dropped-0")
        .await;
    kube.await_deleted::<Secret>(NAMESPACE, "dropped-internal")
        .await;
    kube.delete::<Topic>(NAMESPACE, "dropped").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_changed_configuration_restarts_the_broker_once_and_announces_it() {
    let kube = Kubernetes::start_shared().await;
    let history = start_cluster_with_records(&kube, "changed", "{storage: {size: 1Gi}}").await;
    let before = kube.broker("changed").await;
    let spec = "{storage: {size: 1Gi}, config: {limits.connections_max: 500}, pod: {labels: \
                {team: orders}, annotations: {example.com/note: kept}, tolerations: [{key: \
                example.com/brokers, operator: Exists}], terminationGracePeriodSeconds: 45, \
                nodeSelector: {kubernetes.io/os: linux}, serviceAccountAnnotations: \
                {example.com/identity: orders}}, resources: {requests: {cpu: 50m}, limits: \
                {memory: 384Mi}}}";
    kube.apply(NAMESPACE, &cluster("changed", spec))
        .await
        .unwrap();
    let after = kube.await_replaced("changed", &uid(&before)).await;
    kube.await_ready::<Cluster>(NAMESPACE, "changed").await;
    kube.await_event::<Cluster>(NAMESPACE, "changed", "BrokerRestarting")
        .await;

    let spec = after.spec.as_ref().unwrap();
    assert_eq!(after.labels()["team"], "orders");
    assert_eq!(after.annotations()["example.com/note"], "kept");
    let tolerations = spec.tolerations.iter().flatten();
    let mut keys = tolerations.filter_map(|toleration| toleration.key.as_deref());
    assert!(keys.any(|key| key == "example.com/brokers"));
    assert_eq!(spec.termination_grace_period_seconds, Some(45));
    assert_eq!(
        spec.node_selector.as_ref().unwrap()["kubernetes.io/os"],
        "linux"
    );
    let resources = spec.containers[0].resources.as_ref().unwrap();
    assert_eq!(resources.requests.as_ref().unwrap()["cpu"].0, "50m");
    assert_eq!(resources.requests.as_ref().unwrap()["memory"].0, "384Mi");
    assert_eq!(resources.limits.as_ref().unwrap()["memory"].0, "384Mi");
    let configuration: ConfigMap = kube.get(NAMESPACE, "changed").await;
    let file = &configuration.data.unwrap()["broker.yaml"];
    assert!(file.contains("limits.connections_max: '500'"), "{file}");

    // Exactly one restart.
    assert_not_restarted(&kube, "changed", &after).await;
    let events = kube
        .events::<Cluster>(NAMESPACE, "changed", "BrokerRestarting")
        .await;
    assert_eq!(events.len(), 1, "{events:?}");
    assert_intact(&kube, "changed", &history).await;
    discard(&kube, "changed").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn paused_cluster_is_unchanged_until_resumed() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("paused", "{storage: {size: 1Gi}}").await;
    let before = kube.broker("paused").await;
    let spec = |paused: bool| {
        let change = "config: {limits.connections_max: 400}";
        cluster(
            "paused",
            &format!("{{storage: {{size: 1Gi}}, paused: {paused}, {change}}}"),
        )
    };
    kube.apply(NAMESPACE, &spec(true)).await.unwrap();
    let message = kube
        .await_not_ready::<Cluster>(NAMESPACE, "paused", Reason::Paused)
        .await;
    assert!(message.contains("set spec.paused to false"), "{message}");
    assert_not_restarted(&kube, "paused", &before).await;
    kube.apply(NAMESPACE, &spec(false)).await.unwrap();
    kube.await_replaced("paused", &uid(&before)).await;
    kube.await_ready::<Cluster>(NAMESPACE, "paused").await;
    kube.discard_cluster("paused").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn larger_size_grows_the_claim_without_a_restart() {
    let kube = Kubernetes::start_shared().await;
    kube.create_storage_class("e2e-grows", Expansion::Allowed)
        .await;
    let sized = |size: &str| format!("{{storage: {{size: {size}, className: e2e-grows}}}}");
    let history = start_cluster_with_records(&kube, "grown", &sized("1Gi")).await;
    let before = kube.broker("grown").await;

    kube.apply(NAMESPACE, &cluster("grown", &sized("2Gi")))
        .await
        .unwrap();
    let is_expanding = |cluster: &Cluster| {
        cluster.ready_condition().is_some_and(|ready| {
            let message = "claim data-grown-0 is being expanded from 1Gi to 2Gi";
            ready.reason == Reason::ResizingClaim.as_str() && ready.message.contains(message)
        })
    };
    kube.await_condition(
        NAMESPACE,
        "grown",
        "reports that its claim is being expanded",
        is_expanding,
    )
    .await;
    let requests_2gi = |claim: &PersistentVolumeClaim| {
        let resources = claim.spec.as_ref().unwrap().resources.as_ref().unwrap();
        resources.requests.as_ref().unwrap()["storage"].0 == "2Gi"
    };
    kube.await_condition(NAMESPACE, "data-grown-0", "requests 2Gi", requests_2gi)
        .await;
    kube.resize_to_request("data-grown-0").await;
    kube.await_ready::<Cluster>(NAMESPACE, "grown").await;
    kube.await_event::<Cluster>(NAMESPACE, "grown", "ClaimGrown")
        .await;
    let template_requests_2gi = |set: &StatefulSet| {
        let templates = set
            .spec
            .as_ref()
            .unwrap()
            .volume_claim_templates
            .as_ref()
            .unwrap();
        let resources = templates[0]
            .spec
            .as_ref()
            .unwrap()
            .resources
            .as_ref()
            .unwrap();
        resources.requests.as_ref().unwrap()["storage"].0 == "2Gi"
    };
    kube.await_condition(
        NAMESPACE,
        "grown",
        "makes claims of 2Gi",
        template_requests_2gi,
    )
    .await;
    assert_not_restarted(&kube, "grown", &before).await;
    assert_intact(&kube, "grown", &history).await;

    // Reapplying the old size keeps the larger volume and still applies the other changes.
    let change = "config: {limits.connections_max: 300}";
    let old = format!("{{storage: {{size: 1Gi, className: e2e-grows}}, {change}}}");
    kube.apply(NAMESPACE, &cluster("grown", &old))
        .await
        .unwrap();
    kube.await_replaced("grown", &uid(&before)).await;
    let ready: Cluster = kube.await_ready(NAMESPACE, "grown").await;
    let message = &ready.ready_condition().unwrap().message;
    assert!(
        message.contains("claim data-grown-0 keeps its 2Gi"),
        "{message}"
    );
    assert_intact(&kube, "grown", &history).await;
    discard(&kube, "grown").await;
    kube.delete_storage_class("e2e-grows").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn non_expandable_storage_class_is_reported_and_blocks_nothing_else() {
    let kube = Kubernetes::start_shared().await;
    kube.create_storage_class("e2e-fixed", Expansion::Rejected)
        .await;
    let spec = |size: &str, more: &str| {
        let storage = format!("storage: {{size: {size}, className: e2e-fixed}}");
        cluster("fixed", &format!("{{{storage}{more}}}"))
    };
    kube.apply(NAMESPACE, &spec("1Gi", "")).await.unwrap();
    kube.await_ready::<Cluster>(NAMESPACE, "fixed").await;
    let before = kube.broker("fixed").await;
    kube.apply(NAMESPACE, &spec("2Gi", "")).await.unwrap();
    let reason = Reason::ClaimNotResizable;
    let message = kube
        .await_not_ready::<Cluster>(NAMESPACE, "fixed", reason)
        .await;
    for part in [
        "data-fixed-0",
        "e2e-fixed",
        "2Gi",
        "set spec.storage.size back to 1Gi",
        "allowVolumeExpansion",
    ] {
        assert!(message.contains(part), "{message} lacks {part}");
    }
    assert_eq!(kube.broker("fixed").await.uid(), before.uid());

    // Topics can still be created, and other changes are still applied.
    let topic_spec = "{clusterRef: {name: fixed}}";
    kube.apply(NAMESPACE, &topic("fixed", topic_spec))
        .await
        .unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "fixed").await;
    let change = ", config: {limits.connections_max: 300}";
    kube.apply(NAMESPACE, &spec("2Gi", change)).await.unwrap();
    kube.await_replaced("fixed", &uid(&before)).await;
    kube.await_not_ready::<Cluster>(NAMESPACE, "fixed", reason)
        .await;
    // The size can be reverted.
    kube.apply(NAMESPACE, &spec("1Gi", change)).await.unwrap();
    kube.await_ready::<Cluster>(NAMESPACE, "fixed").await;
    discard(&kube, "fixed").await;
    kube.delete_storage_class("e2e-fixed").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn lost_disk_is_reported_and_never_forms_a_new_cluster() {
    let kube = Kubernetes::start_shared().await;
    start_cluster_with_records(&kube, "lost", "{storage: {size: 1Gi}}").await;
    let id = kube.cluster_id("lost").await;
    let claim: PersistentVolumeClaim = kube.get(NAMESPACE, "data-lost-0").await;
    kube.delete::<PersistentVolumeClaim>(NAMESPACE, "data-lost-0")
        .await;
    kube.delete::<Pod>(NAMESPACE, "lost-0").await;
    let is_replaced = |found: &PersistentVolumeClaim| found.uid() != claim.uid();
    kube.await_condition(NAMESPACE, "data-lost-0", "is replaced", is_replaced)
        .await;
    let message = kube
        .await_not_ready::<Cluster>(NAMESPACE, "lost", Reason::StorageLost)
        .await;
    for part in [&id, "data-lost-0", "lost-internal"] {
        assert!(message.contains(part), "{message} lacks {part}");
    }
    reconcile_again(&kube, "lost").await;
    kube.await_not_ready::<Cluster>(NAMESPACE, "lost", Reason::StorageLost)
        .await;
    let secret = kube.secret("lost").await;
    assert_eq!(
        (&secret["clusterId"], secret["formed"].as_str()),
        (&id, "true")
    );

    // The remedy in the message works.
    kube.delete::<Secret>(NAMESPACE, "lost-internal").await;
    let is_formed_again = async || {
        let found: Option<Secret> = kube.find(NAMESPACE, "lost-internal").await;
        found?.data?.contains_key("formed").then_some(())
    };
    kube.eventually("a new cluster is formed", is_formed_again)
        .await;
    kube.await_ready::<Cluster>(NAMESPACE, "lost").await;
    assert_ne!(kube.cluster_id("lost").await, id);
    discard(&kube, "lost").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_boolean_setting_needs_no_quotes() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster(
        "unquoted",
        "{storage: {size: 1Gi}, config: {topics.auto_create: true}}",
    )
    .await;
    let map: k8s_openapi::api::core::v1::ConfigMap = kube.get(NAMESPACE, "unquoted").await;
    let files = map.data.unwrap();
    assert!(
        files
            .values()
            .any(|file| file.contains("topics.auto_create: 'true'")),
        "{files:?}"
    );
    kube.discard_cluster("unquoted").await;
}
