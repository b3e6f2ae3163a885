//! The status stays true when the operator's own node dies.

use std::time::{Duration, Instant};

use headwater_e2e::kubernetes::{Kubernetes, NodeFault};
use headwater_wait::Wait;

use super::fixture::{COPIES, Fixture, operator_node};

/// The time within which the chart's defaults promise a successor.
const FAILOVER_MAX: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn a_successor_reports_the_broker_that_has_died_with_the_operator_within_a_minute() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::beside_operator(&kube, "succeeded").await;
    let (dead, _) = fixture.broker_beside_operator().await;
    let died_at = Instant::now();
    fixture.fail(&dead, NodeFault::Dead).await;
    let time_left = FAILOVER_MAX.saturating_sub(died_at.elapsed());
    let wait = Wait::up_to(time_left).every_ms(200);
    fixture.await_reported_down(wait).await;
    assert_ne!(operator_node(&kube).await, dead.node);

    fixture.nodes.restore(&dead.node).await;
    fixture.await_healthy(COPIES).await;
    fixture.finish().await;
}
