//! One edit moves a broker to another machine, and no partition has fewer copies meanwhile.

use std::collections::BTreeMap;

use headwater_client::types::Partition;
use headwater_crds::{Cluster, STALLED, condition};
use headwater_e2e::kubernetes::{HasConditions as _, Kubernetes, NAMESPACE, kubectl};
use serde_json::json;

use super::fixture::{COPIES, Fixture, Placed, WAIT};

/// The pool that [`move_by_selector`] selects.
pub(super) const NEW_POOL: &str = "new";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn a_node_selector_moves_a_broker_whose_volume_cannot_follow() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::start(&kube, "selected", "").await;
    let moved = fixture.brokers().await.remove(1);
    move_by_selector(&fixture, &moved).await;
    fixture.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn a_node_selector_that_no_node_matches_stops_no_broker() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::start(&kube, "refused", "").await;
    let pods = fixture.cluster.pod_uids().await;
    let selector = fixture.nodes.set_pool("empty", &[]);
    fixture.cluster.patch(select(&selector)).await;
    let is_stalled = async || {
        let cluster: Cluster = kube.get(NAMESPACE, "refused").await;
        assert_eq!(fixture.cluster.pod_uids().await[..COPIES], pods);
        let stalled = condition(cluster.conditions(), STALLED)?;
        (stalled.status == "True").then(|| stalled.message.clone())
    };
    let message = WAIT.until("the Cluster is stalled", is_stalled).await;
    fixture.log(&message);
    assert!(
        selector.keys().all(|key| message.contains(key)),
        "{message}"
    );
    fixture.await_writes().await;

    fixture.cluster.patch(json!({"pod": null})).await;
    fixture.await_healthy(COPIES).await;
    assert_eq!(fixture.cluster.pod_uids().await[..COPIES], pods);
    fixture.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn an_annotation_replaces_one_broker_and_restarts_no_other() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::start(&kube, "annotated", "").await;
    let replaced = fixture.brokers().await.remove(0);
    let before = fixture.cluster.pod_uids().await;
    let annotation = "headwater.dev/replace=true";
    kubectl(&[
        "annotate",
        "pod",
        "-n",
        NAMESPACE,
        &replaced.pod,
        annotation,
    ])
    .expect_success();
    await_move(&fixture, &replaced, &before[0]).await;
    assert_eq!(fixture.cluster.pod_uids().await[1..COPIES], before[1..]);
    fixture.finish().await;
}

/// Selects all nodes except that of `moved`, and waits until the move has ended.
pub(super) async fn move_by_selector(fixture: &Fixture<'_>, moved: &Placed) {
    let mut others = fixture.nodes.names();
    others.retain(|node| *node != moved.node);
    let selector = fixture.nodes.set_pool(NEW_POOL, &others);
    let pod_uid = fixture.running_pod(moved).await.unwrap();
    fixture.cluster.patch(select(&selector)).await;
    fixture.log(&format!("the selector excludes node {}", moved.node));
    let brokers = await_move(fixture, moved, &pod_uid).await;
    assert!(
        brokers.iter().all(|it| it.node != moved.node),
        "{brokers:#?}"
    );
}

/// Asserts that the broker's pod stops only after others have all its replicas.
async fn await_move(fixture: &Fixture<'_>, moved: &Placed, pod_uid: &str) -> Vec<Placed> {
    let is_stopping = async || {
        let running = fixture.running_pod(moved).await;
        (running.as_deref() != Some(pod_uid)).then_some(())
    };
    WAIT.until("the pod stops", is_stopping).await;
    fixture.log(&format!("{} stops", moved.pod));
    let list = async || fixture.partitions().await;
    let partitions = WAIT.until("the partitions are listed", list).await;
    // A replica leaves only once its successor is in sync. The ISR may have shrunk since, because
    // the edit also restarts the brokers that stay.
    let has_moved =
        |it: &Partition| !it.replicas.contains(&moved.id) && it.replicas.len() >= COPIES;
    assert!(partitions.iter().all(has_moved), "{partitions:#?}");
    let brokers = fixture.await_healthy(COPIES).await;
    assert!(brokers.iter().all(|it| it.id != moved.id), "{brokers:#?}");
    brokers
}

fn select(selector: &BTreeMap<String, String>) -> serde_json::Value {
    json!({"pod": {"nodeSelector": selector}})
}
