//! Many Topics on three brokers.

use headwater_e2e::kubernetes::Kubernetes;

use crate::footprint::{apply_many_topics, wait_until_idle};
use crate::multi_broker::MultiBroker;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_thousand_topics_become_ready_and_the_operator_goes_idle() {
    let kube = Kubernetes::start().await;
    let fixture = MultiBroker::start(&kube, "thousand", "replicas: 3").await;
    let (applied, ready) = apply_many_topics(&kube, "thousand", 1_000).await;
    wait_until_idle(&kube).await;
    let memory = kube.operator_memory_bytes().await >> 20;
    eprintln!(
        "1,000 Topics: applied after {applied:.1?}, all Ready after {ready:.1?}; the operator has {memory} MiB"
    );
    fixture.discard().await;
}
