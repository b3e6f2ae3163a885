//! A drain leaves a broker without a node, because its volume cannot follow.

use std::path::Path;

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Drain, Kubernetes, NAMESPACE, shell};

use super::fixture::{COPIES, Fixture};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with several nodes, and `cargo xtask image`"]
async fn the_status_names_a_cordoned_node_and_its_remedy_works() {
    let kube = Kubernetes::start().await;
    let fixture = Fixture::start(&kube, "cordoned", "").await;
    let drained = fixture.brokers_apart_from_operator().await.remove(0);
    Drain::start(&drained.node).finish().await;
    fixture.log("drained");
    let message = kube
        .await_not_ready::<Cluster>(NAMESPACE, "cordoned", Reason::Unschedulable)
        .await;
    fixture.log(&message);
    let mut commands = message.split('`').skip(1).step_by(2);
    let remedy = commands.find(|command| command.starts_with("kubectl uncordon "));
    let remedy = remedy.unwrap_or_else(|| panic!("no remedy for the cordon in: {message}"));
    fixture.await_writes().await;

    shell(Path::new("."), remedy).expect_success();
    fixture.await_healthy(COPIES).await;
    assert!(fixture.has_claim(&drained).await);
    fixture.finish().await;
}
