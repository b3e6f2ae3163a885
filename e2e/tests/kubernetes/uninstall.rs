//! The operator can be uninstalled and reinstalled without losing data or blocking deletions.

use std::time::Instant;

use headwater_crds::{Cluster, Topic};
use headwater_e2e::kubernetes::{
    Kubernetes, NAMESPACE, SHARED_CLUSTER, cluster, expect_intact, headwater, kubectl, produce,
    topic, uid,
};
use kube::ResourceExt as _;

const PARTITIONS: u32 = 2;

fn shared_cluster_topic(name: &str, extra_fields: &str) -> String {
    let reference = format!("{{name: {SHARED_CLUSTER}, namespace: {NAMESPACE}}}");
    topic(name, &format!("{{clusterRef: {reference}{extra_fields}}}"))
}

/// Makes the shared Cluster accept Topics from `namespace` as well as its own.
async fn share_with(kube: &Kubernetes, namespace: &str) {
    let namespaces = format!("[{NAMESPACE}, {namespace}]");
    let spec = format!("{{storage: {{size: 1Gi}}, topicNamespaces: {namespaces}}}");
    kube.apply(NAMESPACE, &cluster(SHARED_CLUSTER, &spec))
        .await
        .unwrap();
    kube.await_ready::<Cluster>(NAMESPACE, SHARED_CLUSTER).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn reinstalling_the_operator_loses_nothing_and_blocks_no_deletion() {
    let kube = Kubernetes::start().await;
    let spec = "{storage: {size: 1Gi}, topicNamespaces: [\"*\"]}";
    let resource = kube.start_cluster(SHARED_CLUSTER, spec).await;
    let name = format!("{NAMESPACE}/survives");
    let survives = shared_cluster_topic("survives", &format!(", partitions: {PARTITIONS}"));
    kube.apply(NAMESPACE, &survives).await.unwrap();
    let dropped = shared_cluster_topic("dropped-later", ", deletionPolicy: Delete");
    kube.apply(NAMESPACE, &dropped).await.unwrap();
    let before: Topic = kube.await_ready(NAMESPACE, "survives").await;
    kube.await_ready::<Topic>(NAMESPACE, "dropped-later").await;
    let pod = kube.broker(SHARED_CLUSTER).await;
    let forward = kube.forward(SHARED_CLUSTER).await;
    let client = forward.client().await;
    let mut history = produce(&client, &name, PARTITIONS, 500).await;

    let namespace = kube
        .with_namespace("left", async |namespace: &str| {
            for number in 0..3 {
                let kept = shared_cluster_topic(&format!("kept-{number}"), "");
                kube.apply(namespace, &kept).await.unwrap();
                kube.await_ready::<Topic>(namespace, &format!("kept-{number}"))
                    .await;
            }
            kube.uninstall(&[]).await;
            let start = Instant::now();
            kube.delete_namespace(namespace).await;
            let took = start.elapsed();
            eprintln!("a namespace of Topics is gone without an operator after {took:?}");
            namespace.to_owned()
        })
        .await;
    assert_eq!(
        client
            .admin()
            .list_topics(Some(&namespace))
            .await
            .unwrap()
            .len(),
        3
    );

    // Brokers keep serving without an operator.
    history.merge(produce(&client, &name, PARTITIONS, 500).await);
    let kept: Cluster = kube.get(NAMESPACE, SHARED_CLUSTER).await;
    assert_eq!((kept.uid(), &kept.spec), (resource.uid(), &resource.spec));
    // Uninstalling removed the finalizer, so this deletion does not wait for the operator.
    let released: Topic = kube.get(NAMESPACE, "dropped-later").await;
    assert!(
        released.finalizers().is_empty(),
        "{:?}",
        released.finalizers()
    );
    kube.delete::<Topic>(NAMESPACE, "dropped-later").await;
    kube.await_deleted::<Topic>(NAMESPACE, "dropped-later")
        .await;
    client
        .admin()
        .get_topic(&format!("{NAMESPACE}/dropped-later"))
        .await
        .expect("the records stay");

    let start = Instant::now();
    kube.install();
    // This changes the spec: Topics from other namespaces are no longer accepted.
    kube.ensure_shared_cluster().await;
    eprintln!(
        "an operator that is installed again acts after {:?}",
        start.elapsed()
    );
    let after: Topic = kube.await_ready(NAMESPACE, "survives").await;
    assert_eq!(after.uid(), before.uid());
    let id = |topic: &Topic| topic.status.as_ref().unwrap().topic_id.clone();
    assert_eq!(id(&after), id(&before));
    assert_eq!(
        kube.broker(SHARED_CLUSTER).await.uid(),
        pod.uid(),
        "the broker was restarted"
    );
    expect_intact(&client, &name, &history).await;

    kube.delete::<Topic>(NAMESPACE, "survives").await;
    for topic in client.admin().list_topics(Some(&namespace)).await.unwrap() {
        client
            .admin()
            .delete_topic(&topic.name, None)
            .await
            .unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn unstick_unblocks_deletions_after_a_forced_uninstall() {
    let kube = Kubernetes::start().await;
    kube.ensure_shared_cluster().await;
    kube.with_namespace("stuck", async |stuck: &str| {
        share_with(&kube, stuck).await;
        kube.apply(
            stuck,
            &shared_cluster_topic("stuck", ", deletionPolicy: Delete"),
        )
        .await
        .unwrap();
        kube.await_ready::<Topic>(stuck, "stuck").await;
        kube.uninstall(&["--no-hooks"]).await;
        kubectl(&[
            "delete",
            "-n",
            stuck,
            "--wait=false",
            "topics.headwater.dev/stuck",
        ])
        .expect_success();
        let waiting: Topic = kube.get(stuck, "stuck").await;
        assert!(waiting.metadata.deletion_timestamp.is_some());
        assert_eq!(waiting.finalizers(), [headwater_crds::TOPIC_FINALIZER]);

        let home = tempfile::tempdir().unwrap();
        let unstick = |more: &str| headwater(home.path(), &["k8s", "unstick", "-n", stuck, more]);
        let output = unstick("--dry-run").expect_success();
        assert!(
            output.contains("stuck/stuck") || output.contains("/stuck,"),
            "{output}"
        );
        assert_eq!(uid(&kube.get::<Topic>(stuck, "stuck").await), uid(&waiting));
        unstick("--yes").expect_success();
        kube.await_deleted::<Topic>(stuck, "stuck").await;

        let forward = kube.forward(SHARED_CLUSTER).await;
        let admin = forward.client().await.admin();
        admin
            .get_topic(&format!("{stuck}/stuck"))
            .await
            .expect("the records stay");
        admin
            .delete_topic(&format!("{stuck}/stuck"), None)
            .await
            .unwrap();
    })
    .await;
    kube.install();
    kube.ensure_shared_cluster().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn deleting_a_namespace_deletes_its_topics_with_policy_delete() {
    let kube = Kubernetes::start().await;
    kube.ensure_shared_cluster().await;
    let name = kube
        .with_namespace("tidy", async |tidy: &str| {
            share_with(&kube, tidy).await;
            kube.apply(
                tidy,
                &shared_cluster_topic("gone", ", deletionPolicy: Delete"),
            )
            .await
            .unwrap();
            kube.await_ready::<Topic>(tidy, "gone").await;
            tidy.to_owned()
        })
        .await;
    let forward = kube.forward(SHARED_CLUSTER).await;
    let admin = forward.client().await.admin();
    assert_eq!(admin.list_topics(Some(&name)).await.unwrap(), []);
    kube.ensure_shared_cluster().await;
}
