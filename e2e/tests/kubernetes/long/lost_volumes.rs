//! Lost volumes that the cluster cannot replace on its own.

use std::time::Instant;

use headwater_crds::{Cluster, RECOVER_QUORUM_ANNOTATION, Reason, Topic};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, expect_intact, produce, topic};
use serde_json::json;

use crate::multi_broker::{MultiBroker, PARTITIONS};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn two_lost_volumes_are_recovered_from_the_third_with_every_record() {
    let kube = Kubernetes::start().await;
    let fixture = MultiBroker::start(&kube, "two", "replicas: 3").await;
    let forward = kube.forward("two").await;
    let mut history = produce(&forward.client().await, &fixture.topic(), PARTITIONS, 6_000).await;
    fixture.kill(&[0, 1], true);
    kube.await_not_ready_with_message::<Cluster>(
        NAMESPACE,
        "two",
        Reason::QuorumLost,
        RECOVER_QUORUM_ANNOTATION,
    )
    .await;
    kube.await_not_ready::<Topic>(NAMESPACE, "two", Reason::ClusterNotReady)
        .await;
    kube.await_event::<Cluster>(NAMESPACE, "two", "QuorumLost")
        .await;

    // After a restart, the survivor never gets to serve.
    let before = fixture.pod_uids().await;
    fixture.kill(&[2], false);
    kube.eventually("the survivor has a new pod", async || {
        fixture
            .pod_uids()
            .await
            .get(2)
            .filter(|it| **it != before[2])
            .map(drop)
    })
    .await;
    let offered = async || kube.get::<Cluster>(NAMESPACE, "two").await.status?.recovery;
    let start = Instant::now();
    kube.eventually("the confirmed recovery starts", async || {
        // The plan leaves the status as soon as the recovery starts.
        if let Some(plan) = offered().await {
            assert_eq!(
                (plan.survivor.as_str(), plan.incomplete_partitions),
                ("two-2", 0),
                "{plan:#?}"
            );
            kube.patch::<Cluster>(
                NAMESPACE,
                "two",
                json!({"metadata": {"annotations": {RECOVER_QUORUM_ANNOTATION: plan.id}}}),
            )
            .await;
        }
        kube.events::<Cluster>(NAMESPACE, "two", "QuorumRecovering")
            .await
            .pop()
    })
    .await;
    kube.await_ready::<Cluster>(NAMESPACE, "two").await;
    eprintln!("recovered after {:.1?}", start.elapsed());
    fixture.await_all_in_sync().await;
    let client = forward.client().await;
    history.expect_gaps();
    history.merge(produce(&client, &fixture.topic(), PARTITIONS, 600).await);

    // The new brokers have complete copies.
    fixture.lose_volume(2).await;
    expect_intact(&forward.client().await, &fixture.topic(), &history).await;
    fixture.discard().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_topic_with_one_replica_holds_up_only_itself() {
    let kube = Kubernetes::start().await;
    let fixture = MultiBroker::start(&kube, "single", "replicas: 3").await;
    let scratch = topic(
        "scratch",
        "{clusterRef: {name: single}, partitions: 3, replicationFactor: 1}",
    );
    kube.apply(NAMESPACE, &scratch).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "scratch").await;
    let forward = kube.forward("single").await;
    let client = forward.client().await;
    let load = fixture.start_load(&client);
    let lost = fixture.brokers().await[2].broker_id.unwrap();
    fixture.kill(&[2], true);
    kube.await_not_ready_with_message::<Cluster>(
        NAMESPACE,
        "single",
        Reason::StorageLost,
        "headwater/scratch; all other",
    )
    .await;
    kube.eventually("the other topic has three replicas again", async || {
        let partitions = client
            .admin()
            .list_partitions(&fixture.topic())
            .await
            .ok()?;
        let mut in_sync = partitions.iter().map(|it| &it.in_sync_replicas);
        in_sync
            .all(|ids| ids.len() == 3 && !ids.contains(&lost))
            .then_some(())
    })
    .await;
    kube.await_not_ready::<Topic>(NAMESPACE, "scratch", Reason::PartitionsNotInSync)
        .await;

    let accepted = headwater_e2e::headwater(
        &forward.endpoint(),
        &[
            "broker",
            "replace",
            &lost.to_string(),
            "--accept-loss",
            "--yes",
        ],
    );
    assert!(accepted.status.success(), "{accepted:?}");
    kube.await_ready::<Cluster>(NAMESPACE, "single").await;
    kube.await_ready::<Topic>(NAMESPACE, "scratch").await;
    fixture.finish_load(&client, load).await;
    fixture.discard().await;
}
