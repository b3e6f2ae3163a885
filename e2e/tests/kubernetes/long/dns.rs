//! Brokers find each other while DNS has outdated addresses.

use std::time::{Duration, Instant};

use futures::FutureExt as _;
use futures::future::FusedFuture as _;
use headwater_crds::Cluster;
use headwater_e2e::kubernetes::{
    AdmissionPolicy, HasConditions as _, Kubernetes, NAMESPACE, expect_intact, kubectl, produce,
};

use crate::multi_broker::{MultiBroker, PARTITIONS};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn two_killed_pods_rejoin_although_dns_never_learns_their_addresses() {
    let kube = Kubernetes::start().await;
    let fixture = MultiBroker::start(&kube, "cached", "replicas: 3").await;
    let forward = kube.forward("cached").await;
    let client = forward.client().await;
    let mut history = produce(&client, &fixture.topic(), PARTITIONS, 60).await;
    let mut kill_two = async |label: &str| {
        let (start, mut longest) = (Instant::now(), Duration::ZERO);
        let old_pods = fixture.pod_uids().await.split_off(1);
        fixture.kill(&[1, 2], false);
        let has_rejoined = async {
            let is_new =
                |uids: Vec<String>| uids.len() == 3 && !uids.iter().any(|it| old_pods.contains(it));
            kube.eventually("the pods are replaced", async || {
                is_new(fixture.pod_uids().await).then_some(())
            })
            .await;
            kube.await_condition(NAMESPACE, "cached", "misses its pods", |it: &Cluster| {
                !it.is_ready()
            })
            .await;
            kube.await_ready::<Cluster>(NAMESPACE, "cached").await;
        };
        let mut has_rejoined = std::pin::pin!(has_rejoined.fuse());
        while !has_rejoined.is_terminated() {
            let (topic, sent) = (fixture.topic(), Instant::now());
            let mut round = std::pin::pin!(produce(&client, &topic, PARTITIONS, PARTITIONS).fuse());
            history.merge(
                futures::select! { () = has_rejoined => round.await, acked = round => acked },
            );
            longest = longest.max(sent.elapsed());
        }
        eprintln!(
            "{label}: Ready after {:.1?}, longest wait for an acknowledgement {longest:.1?}",
            start.elapsed()
        );
    };
    kill_two("current DNS").await;

    let frozen = AdmissionPolicy::freeze_dns("cached-brokers");
    let probe = [
        "annotate",
        "-n",
        NAMESPACE,
        "endpointslices",
        "-l",
        "kubernetes.io/service-name=cached-brokers",
        "--dry-run=server",
        "a=b",
    ];
    kube.eventually("the policy is in force", async || {
        (!kubectl(&probe).succeeded()).then_some(())
    })
    .await;
    kill_two("frozen DNS").await;
    drop(frozen);
    expect_intact(&client, &fixture.topic(), &history).await;
    fixture.discard().await;
}
