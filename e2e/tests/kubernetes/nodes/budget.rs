//! A drain that follows the failure of another node waits until that node is back.

use headwater_e2e::kubernetes::{Drain, Kubernetes, NodeFault};

use super::fixture::{COPIES, Fixture, Placed, WAIT};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn a_drain_just_after_the_death_of_another_node_waits() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::start(&kube, "drained", "").await;
    let brokers = fixture.brokers_apart_from_operator().await;
    drain_during_fault(&fixture, &brokers[0], NodeFault::Dead, &brokers[1]).await;
    fixture.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn a_drain_waits_although_the_operator_has_died_with_the_other_node() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::beside_operator(&kube, "unattended").await;
    let (dead, drained) = fixture.broker_beside_operator().await;
    drain_during_fault(&fixture, &dead, NodeFault::Dead, &drained).await;
    fixture.finish().await;
}

/// Starts a drain as soon as `victim` is fenced. Asserts that it is refused until the fault ends,
/// and then succeeds.
pub(super) async fn drain_during_fault(
    fixture: &Fixture<'_>,
    victim: &Placed,
    fault: NodeFault,
    drained: &Placed,
) {
    let pod_uid = fixture.running_pod(drained).await;
    fixture.fail(victim, fault).await;
    let drain = Drain::start(&drained.node);
    let await_refusal = async || {
        let before = drain.refusals(&drained.pod);
        let is_refused = async || {
            let running = fixture.running_pod(drained).await;
            assert_eq!(running, pod_uid, "the drain has evicted {}", drained.pod);
            drain.refusals(&drained.pod) > before
        };
        WAIT.until("an eviction is refused", is_refused).await;
        fixture.log(&format!("the eviction of {} is refused", drained.pod));
    };
    await_refusal().await;
    // The next refusal follows a decision of an operator that knows of the cordon and of the fault.
    fixture.await_reported_down(WAIT).await;
    await_refusal().await;
    fixture.await_writes().await;
    assert_eq!(fixture.running_pod(drained).await, pod_uid);

    fixture.nodes.restore(&victim.node).await;
    drain.finish().await;
    fixture.log(&format!("node {} is drained", drained.node));
    fixture.nodes.uncordon(&drained.node);
    fixture.await_healthy(COPIES).await;
}
