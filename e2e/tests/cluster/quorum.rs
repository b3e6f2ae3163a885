//! The metadata quorum under faults.

use headwater_e2e::{Broker, BrokerOptions, free_port};

use crate::stage::{Cluster, WAIT};

pub(crate) async fn await_voters(broker: &Broker, voters: &[i32]) {
    let admin = broker.client().await.admin();
    WAIT.until(&format!("the voters are {voters:?}"), async || {
        let quorum = admin.quorum().await;
        quorum.is_ok_and(|quorum| quorum.voters == voters && quorum.former_voters.is_empty())
    })
    .await;
}

pub(crate) fn set(options: &mut BrokerOptions, key: &str, value: &str) {
    let prefix = format!("{key}=");
    options.settings.retain(|it| !it.starts_with(&prefix));
    options.settings.push(format!("{prefix}{value}"));
}

fn change_internal_port(broker: &mut Broker) {
    let address = format!("127.0.0.1:{}", free_port());
    set(broker.options_mut(), "listen.internal", &address);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_stopping_leader_transfers_the_quorum_and_returns_on_another_port() {
    let mut cluster = Cluster::start(3).await;
    await_voters(&cluster.brokers[&1], &[1, 2, 3]).await;
    let id = cluster.quorum_leader().await;
    let leader = cluster.brokers.get_mut(&id).unwrap();
    assert!(leader.stop().success());
    let log = leader.log();
    let (_, stopping) = log.split_once("stopping").unwrap();
    assert!(stopping.contains("the quorum state has changed"), "{log}");
    change_internal_port(leader);
    leader.restart();
    cluster.whole().await;

    // Broker 1 has no `join` setting, and its snapshot names no other broker.
    for broker in cluster.brokers.values_mut() {
        broker.kill();
    }
    change_internal_port(cluster.brokers.get_mut(&1).unwrap());
    std::thread::scope(|scope| {
        for broker in cluster.brokers.values_mut() {
            scope.spawn(|| broker.restart());
        }
    });
    cluster.whole().await;
}
