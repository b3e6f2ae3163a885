//! A cluster is rebuilt with the same secret at the address of the old broker 1, while old brokers still run.

use headwater_client::types::TopicConfig;
use headwater_e2e::{Broker, BrokerOptions, free_port};

use crate::harness::{Cluster, WAIT};
use crate::quorum::{await_voters, set};

/// Starts a cluster, removes broker 1 and freezes brokers 2 and 3. Also returns the options of
/// broker 1.
async fn cluster_without_broker_1() -> (Cluster, BrokerOptions) {
    let mut old = Cluster::start(3).await;
    await_voters(&old.brokers[&2], &[1, 2, 3]).await;
    let first = old.brokers.remove(&1).unwrap();
    old.brokers.values().for_each(|broker| broker.pause());
    (old, first.options().clone())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs broker processes of two clusters, and is slow"]
async fn brokers_of_another_cluster_are_rejected() {
    let (old, options) = cluster_without_broker_1().await;
    let first = Broker::start_with(options);
    let mut options = old.brokers[&2].options().clone();
    let address = format!("127.0.0.1:{}", free_port());
    set(&mut options, "listen.internal", &address);
    let _second = Broker::start_with(options);
    let admin = first.client().await.admin();
    admin
        .create_topic("new", 1, TopicConfig::default(), false)
        .await
        .unwrap();
    let term = admin.quorum().await.unwrap().term;

    old.brokers.values().for_each(|broker| broker.resume());
    old.quorum_leader().await;
    WAIT.until("the old brokers are rejected", async || {
        let quorum = admin.quorum().await.unwrap();
        assert_eq!((quorum.leader, quorum.term), (1, term));
        first.log().contains("a broker of another cluster")
    })
    .await;
    admin.get_topic("new").await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs broker processes of two clusters, and is slow"]
async fn a_wiped_broker_that_forms_a_new_cluster_stops() {
    let (old, options) = cluster_without_broker_1().await;
    let mut wiped = Broker::start_with(options);
    old.brokers.values().for_each(|broker| broker.resume());
    assert_eq!(wiped.wait_for_exit().code(), Some(1));
    assert!(wiped.log().contains("headwater broker replace 1"));
}
