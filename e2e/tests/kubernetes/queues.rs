//! `spec.queue` of a ConsumerGroup.

use headwater_crds::{ConsumerGroup, Reason, Topic};
use headwater_e2e::headwater;
use headwater_e2e::kubernetes::{
    Kubernetes, NAMESPACE, SHARED_CLUSTER, consumer_group, produce, topic,
};
use headwater_wait::{Wait, observe};

const NAME: &str = "emails";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_queue_waits_for_its_topic_is_repaired_and_outlives_its_resource() {
    let kube = Kubernetes::start_shared().await;
    kube.ensure_shared_cluster().await;
    let reference = format!("clusterRef: {{name: {SHARED_CLUSTER}}}");
    let manifest = |topic: &str| {
        consumer_group(
            NAME,
            &format!("{{{reference}, queue: {{topics: [{topic}], deliveryLimit: 3}}}}"),
        )
    };
    let rejected = kube
        .apply(NAMESPACE, &manifest("bank/payments"))
        .await
        .unwrap_err();
    assert!(
        format!("{rejected:?}").contains("spec.queue.topics"),
        "{rejected:?}"
    );
    kube.apply(NAMESPACE, &manifest(NAME)).await.unwrap();
    kube.await_not_ready::<ConsumerGroup>(NAMESPACE, NAME, Reason::TopicNotFound)
        .await;
    let spec = format!("{{{reference}, partitions: 2, deletionPolicy: Delete}}");
    kube.apply(NAMESPACE, &topic(NAME, &spec)).await.unwrap();
    kube.await_ready::<ConsumerGroup>(NAMESPACE, NAME).await;

    let forward = kube.forward(SHARED_CLUSTER).await;
    let client = forward.client().await;
    let admin = client.admin();
    let declared = admin.get_queue(NAME).await.unwrap().settings;
    assert_eq!(declared.delivery_limit, Some(3));
    produce(&client, NAME, 2, 10).await;
    let edit = [
        "queue",
        "edit",
        NAME,
        "--delivery-limit",
        "9",
        "--backoff",
        "1m",
    ];
    let output = headwater(&forward.endpoint(), &edit);
    assert!(output.status.success(), "{output:?}");
    let repaired = async || {
        observe(admin.get_queue(NAME).await.unwrap().settings, |it| {
            *it == declared
        })
    };
    Wait::seconds(60)
        .every_ms(500)
        .until("the edit is reverted", repaired)
        .await;
    let has_backlog = |group: &ConsumerGroup| {
        let status = group.status.clone().unwrap_or_default();
        (status.lag_records, status.queue.and_then(|it| it.backlog)) == (Some(10), Some(10))
    };
    kube.await_condition(NAMESPACE, NAME, "has a backlog of 10", has_backlog)
        .await;

    kube.delete::<ConsumerGroup>(NAMESPACE, NAME).await;
    let kept = admin.get_queue(NAME).await.unwrap();
    assert_eq!((kept.backlog, &kept.settings), (Some(10), &declared));
    admin.delete_queue(NAME).await.unwrap();
    admin
        .delete_topic(&format!("{NAME}.dlq"), None)
        .await
        .unwrap();
    kube.delete::<Topic>(NAMESPACE, NAME).await;
}
