//! A client that reaches three brokers through one address, as behind a load balancer.

use std::io;
use std::net::Ipv4Addr;

use headwater_e2e::{AuthenticatedCluster, Proxy, free_port};
use tokio::io::copy_bidirectional;
use tokio::net::TcpStream;

use crate::client::KafkaClient;
use crate::fixture::{PARTITIONS, TOPIC};
use crate::login::{PASSWORD, USER, allow_write_and_read, sasl, write_and_read};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn java_writes_and_reads_through_one_address_before_and_after_a_broker_is_killed() {
    let address = format!("127.0.0.1:{}", free_port());
    let ports = [(); 3].map(|()| free_port());
    let mut cluster = AuthenticatedCluster::start(ports.map(|port| {
        vec![
            format!("listen.external=127.0.0.1:{port}"),
            format!("listen.external_advertised={address}"),
            "groups.first_rebalance_delay=0s".to_owned(),
        ]
    }));
    let mut preferred = ports;
    let _load_balancer = Proxy::start_with(&address, move |client| {
        let connection = balance(client, preferred);
        preferred.rotate_left(1);
        connection
    });
    cluster.administer(&format!("topic create {TOPIC} --partitions {PARTITIONS}"));
    allow_write_and_read(&cluster, USER);
    cluster.create_user(USER, PASSWORD, "");
    let (client, login) = (
        KafkaClient::named("java"),
        sasl(&cluster, "SCRAM-SHA-512", PASSWORD),
    );

    write_and_read(&client, &address, &login, 0).await;
    for broker in &cluster.brokers {
        let log = broker.log();
        assert!(
            log.contains(r#""action":"SCRAM-SHA-512","allowed":true"#),
            "{log}"
        );
    }
    cluster.brokers[0].kill();
    write_and_read(&client, &address, &login, 1).await;
}

/// Passes a connection to the first of the ports that accepts it.
async fn balance(mut client: TcpStream, ports: [u16; 3]) -> io::Result<()> {
    for port in ports {
        if let Ok(mut broker) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await {
            return copy_bidirectional(&mut client, &mut broker).await.map(drop);
        }
    }
    Ok(())
}
