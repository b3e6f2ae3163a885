//! A node stays away. Its broker's replicas are copied, and its volume is not deleted early.

use std::time::{Duration, Instant};

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Drain, Kubernetes, NAMESPACE, NodeFault};
use serde_json::json;

use super::fixture::{COPIES, Fixture};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn an_added_broker_gets_the_replicas_of_a_dead_node_whose_volume_is_kept() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::start(&kube, "repaired", "").await;
    let dead = fixture.brokers_apart_from_operator().await.remove(0);
    fixture.fail(&dead, NodeFault::Dead).await;
    fixture.cluster.patch(json!({"replicas": COPIES + 1})).await;
    fixture.await_copied_from(&dead).await;
    fixture.await_message(&format!("node {}", dead.node)).await;
    assert!(fixture.has_claim(&dead).await);

    fixture.nodes.restore(&dead.node).await;
    let brokers = fixture.await_healthy(COPIES + 1).await;
    assert!(brokers.iter().any(|broker| broker.id == dead.id));
    assert!(fixture.has_claim(&dead).await);
    fixture.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn the_wait_for_a_volume_starts_at_the_deletion_of_its_node_and_not_at_the_drain() {
    const REPLACE_AFTER: Duration = Duration::from_secs(30);
    /// The status stores times in whole seconds.
    const ROUNDING: Duration = Duration::from_secs(1);
    let kube = Kubernetes::start().await;
    let spec = format!("replaceAfterSeconds: {}", REPLACE_AFTER.as_secs());
    let fixture = Fixture::start(&kube, "timed", &spec).await;
    let drained = fixture.brokers_apart_from_operator().await.remove(0);
    Drain::start(&drained.node).finish().await;
    kube.await_not_ready::<Cluster>(NAMESPACE, "timed", Reason::Unschedulable)
        .await;
    // The fault is a maintenance that lasts longer than the wait.
    tokio::time::sleep(REPLACE_AFTER).await;
    assert!(fixture.has_claim(&drained).await);

    let deleted_at = Instant::now();
    fixture.nodes.remove(&drained.node);
    fixture.log("the Node is deleted");
    let is_deleted = async || (!fixture.has_claim(&drained).await).then_some(());
    kube.eventually("the claim is deleted", is_deleted).await;
    let waited = deleted_at.elapsed();
    fixture.log("the claim is deleted");
    assert!(
        waited + ROUNDING >= REPLACE_AFTER,
        "after only {waited:.1?}"
    );
    let brokers = fixture.await_healthy(COPIES).await;
    assert!(brokers.iter().all(|broker| broker.id != drained.id));
    fixture.finish().await;
}
