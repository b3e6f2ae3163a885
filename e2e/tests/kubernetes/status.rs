//! Conditions and `headwater k8s status` while something is wrong.

use headwater_crds::{Cluster, Reason, Topic};
use headwater_e2e::kubernetes::{
    HasConditions as _, Kubernetes, NAMESPACE, SHARED_CLUSTER, cluster, headwater, kubectl, topic,
};
use k8s_openapi::api::core::v1::ResourceQuota;
use serde_json::json;

use crate::multi_broker::MultiBroker;

fn cli_status(cluster: &str) -> String {
    let home = tempfile::tempdir().unwrap();
    headwater(home.path(), &["k8s", "status", cluster, "-n", NAMESPACE]).stdout()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_topic_with_added_partitions_still_gets_its_other_fields() {
    let kube = Kubernetes::start_shared().await;
    kube.ensure_shared_cluster().await;
    let manifest = |days| {
        topic(
            "grown",
            &format!(
                "{{clusterRef: {{name: {SHARED_CLUSTER}}}, partitions: 6, retention: {{time: {days}d}}}}"
            ),
        )
    };
    kube.apply(NAMESPACE, &manifest(3)).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "grown").await;
    let forward = kube.forward(SHARED_CLUSTER).await;
    let grow = ["topic", "add-partitions", "grown", "--to", "8", "--yes"];
    let output = headwater_e2e::headwater(&forward.endpoint(), &grow);
    assert!(output.status.success(), "{output:?}");
    kube.apply(NAMESPACE, &manifest(30)).await.unwrap();
    let reason = Reason::PartitionsCannotShrink;
    kube.await_not_ready_with_message::<Topic>(
        NAMESPACE,
        "grown",
        reason,
        "set spec.partitions to 8",
    )
    .await;
    let status = kube.get::<Topic>(NAMESPACE, "grown").await.status.unwrap();
    assert_eq!(status.effective.unwrap().retention_time, "30d");
    kube.delete::<Topic>(NAMESPACE, "grown").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn the_status_follows_a_rollout_a_quota_a_lost_quorum_and_a_stopped_operator() {
    let kube = Kubernetes::start().await;
    let name = "honest";
    let fixture = MultiBroker::start(&kube, name, "replicas: 3").await;
    let status = cli_status(name);
    assert!(
        !status.contains("probe failed") && !status.contains("FailedScheduling"),
        "{status}"
    );

    // The same manifest without `replicas`, and with a change that restarts the brokers.
    let changed = cluster(
        name,
        "{storage: {size: 1Gi}, config: {limits.connections_max: 500}}",
    );
    kube.apply(NAMESPACE, &changed).await.unwrap();
    for progress in ["0 of 3", "1 of 3", "2 of 3"] {
        kube.await_not_ready_with_message::<Cluster>(NAMESPACE, name, Reason::Restarting, progress)
            .await;
    }
    let rolled: Cluster = kube.await_ready(NAMESPACE, name).await;
    assert_eq!(
        (rolled.spec.replicas, rolled.status.unwrap().ready_replicas),
        (None, 3)
    );

    let quota = "{apiVersion: v1, kind: ResourceQuota, metadata: {name: none}, spec: {scopes: [NotBestEffort], hard: {requests.memory: 1Mi}}}";
    kube.apply(NAMESPACE, quota).await.unwrap();
    kube.await_condition(NAMESPACE, "none", "is enforced", |it: &ResourceQuota| {
        it.status.as_ref().is_some_and(|it| it.used.is_some())
    })
    .await;
    fixture.kill(&[2], false);
    kube.await_not_ready_with_message::<Cluster>(
        NAMESPACE,
        name,
        Reason::PodRejected,
        "exceeded quota",
    )
    .await;
    let is_writable = |topic: &Topic| {
        topic.is_ready() && topic.status.as_ref().unwrap().in_sync_partitions == Some(0)
    };
    kube.await_condition(NAMESPACE, name, "is Ready with a broker down", is_writable)
        .await;
    let status = kube
        .eventually("the broker is reported", async || {
            Some(cli_status(name)).filter(|it| it.contains("BROKER_FENCED"))
        })
        .await;
    assert!(
        !status.contains("✓ healthy") && status.contains("Ready condition instead"),
        "{status}"
    );

    fixture.kill(&[1], false);
    kube.await_not_ready::<Cluster>(NAMESPACE, name, Reason::QuorumLost)
        .await;
    kube.await_not_ready::<Topic>(NAMESPACE, name, Reason::ClusterNotReady)
        .await;
    kube.delete::<ResourceQuota>(NAMESPACE, "none").await;
    // A change of the StatefulSet ends its controller's backoff.
    kubectl(&["annotate", "-n", NAMESPACE, "statefulset", name, "retry=1"]).expect_success();
    kube.await_ready::<Cluster>(NAMESPACE, name).await;
    fixture.await_all_in_sync().await;

    kube.upgrade(&["--set", "replicas=0"]).expect_success();
    let is_stale = |status: &String| {
        status
            .lines()
            .next()
            .is_some_and(|it| it.contains("StatusStale"))
    };
    kube.eventually("the first line says that the status is stale", async || {
        Some(cli_status(name)).filter(is_stale)
    })
    .await;
    kube.upgrade(&[]).expect_success();
    fixture.patch_and_await_ready(json!({"replicas": 3})).await;
    fixture.discard().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_topic_whose_kafka_name_is_taken_is_told_how_to_adopt_it() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("dotted", "{storage: {size: 1Gi}, topicNamespaces: ['*']}")
        .await;
    kube.with_namespace("dots", async |namespace: &str| {
        let (forward, kafka_name) = (kube.forward("dotted").await, format!("{namespace}.mine"));
        let created =
            headwater_e2e::headwater(&forward.endpoint(), &["topic", "create", &kafka_name]);
        assert!(created.status.success(), "{created:?}");
        let reference = format!("clusterRef: {{name: dotted, namespace: {NAMESPACE}}}");
        kube.apply(namespace, &topic("mine", &format!("{{{reference}}}")))
            .await
            .unwrap();
        let advice = format!("topicName: {kafka_name}");
        kube.await_not_ready_with_message::<Topic>(namespace, "mine", Reason::Refused, &advice)
            .await;
        kube.apply(
            NAMESPACE,
            &topic("adopting", &format!("{{{reference}, {advice}}}")),
        )
        .await
        .unwrap();
        kube.await_ready::<Topic>(NAMESPACE, "adopting").await;
        kube.delete::<Topic>(NAMESPACE, "adopting").await;
    })
    .await;
    kube.discard_cluster("dotted").await;
}
