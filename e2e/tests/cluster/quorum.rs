//! The metadata quorum under faults.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use headwater_e2e::{Broker, BrokerOptions, free_port};

use crate::fixture::{run, start, wait_until_live};
use crate::harness::{Cluster, WAIT};
use crate::no_loss::{consume, produce, wait_for_isr};

/// Connections that the internal listener accepts in addition to those of registered brokers.
const INTERNAL_CONNECTIONS_MAX: usize = 256;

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

fn internal_address(broker: &Broker) -> &str {
    broker
        .options()
        .settings
        .iter()
        .find_map(|it| it.strip_prefix("listen.internal="))
        .unwrap()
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
    cluster.wait_healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs four broker processes, and is slow"]
async fn a_non_voter_copies_from_a_former_quorum_leader_on_its_new_port() {
    let (mut brokers, _secret) = start(4, &[]);
    await_voters(&brokers[0], &[1, 2, 3]).await;
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 1",
    );
    run(&brokers[0], "cluster move t 0 --to 1 --yes --wait");
    produce(&brokers[0], "one", 10, "");
    // Broker 4 learned broker 1's address from its quorum messages. Once broker 1 is no longer the
    // quorum leader, it sends none to broker 4, which must learn the new address another way.
    brokers[0].kill();
    wait_until_live(&brokers[3], 3);
    change_internal_port(&mut brokers[0]);
    let voters = [1, 2].map(|index| internal_address(&brokers[index]).to_owned());
    brokers[0].options_mut().join = Some(voters.join(","));
    brokers[0].restart();
    wait_until_live(&brokers[1], 4);
    run(&brokers[1], "cluster move t 0 --to 4 --yes");
    wait_for_isr(&brokers[1], &[4]);
    assert_eq!(consume(&brokers[3]).len(), 10);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn the_first_broker_returns_on_another_port_after_all_were_killed() {
    let mut cluster = Cluster::start(3).await;
    await_voters(&cluster.brokers[&1], &[1, 2, 3]).await;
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
    cluster.wait_healthy().await;
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn peers_do_not_use_up_the_connection_limit_of_the_internal_listener() {
    let (brokers, _secret) = start(3, &[]);
    let connect = |number| {
        let mut stream = TcpStream::connect(internal_address(&brokers[0])).unwrap();
        // Send HTTP/2's connection preface. The server responds with its settings if it accepts the
        // connection, and otherwise closes it.
        let accepted = stream
            .write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
            .and_then(|()| stream.read_exact(&mut [0; 9]));
        assert!(accepted.is_ok(), "connection {number}: {accepted:?}");
        stream
    };
    let _open: Vec<_> = (1..=INTERNAL_CONNECTIONS_MAX).map(connect).collect();
}
