//! The quorum survives the removal of its leader, and a voter that cannot compact its log stops.

use std::time::Duration;

use headwater_e2e::{Broker, BrokerOptions, free_port, headwater, relay, start_cluster};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::fixture::{WAIT, run};
use crate::quorum::{await_voters, set};

/// Delay that the relay adds to each request. It gives the test time to drop the link before a
/// message arrives.
const DELAY: Duration = Duration::from_millis(200);

/// Relays from a port on 127.0.0.2 to `target` and delays requests. Drops them while `is_open` is
/// false.
async fn slow_relay(port: u16, target: String, is_open: watch::Receiver<bool>) {
    let listener = TcpListener::bind(("127.0.0.2", port)).await.unwrap();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let (target, is_open) = (target.clone(), is_open.clone());
            tokio::spawn(async move {
                let mut server = TcpStream::connect(target).await.ok()?;
                let ((mut requests, mut to_client), (mut responses, mut to_server)) =
                    (client.split(), server.split());
                let forward = async {
                    let mut buffer = vec![0; 1 << 16];
                    while let Ok(count @ 1..) = requests.read(&mut buffer).await {
                        tokio::time::sleep(DELAY).await;
                        if !*is_open.borrow()
                            || to_server.write_all(&buffer[..count]).await.is_err()
                        {
                            break;
                        }
                    }
                };
                tokio::select! {
                    () = forward => Some(()),
                    _ = tokio::io::copy(&mut responses, &mut to_client) => None,
                }
            });
        }
    });
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_leader_is_elected_after_the_last_voter_missed_the_removal_of_the_others() {
    let (mut brokers, _secret) = start_cluster([BrokerOptions::default()]);
    let mut joining = brokers[0].options().clone();
    let first = joining
        .settings
        .iter()
        .find_map(|it| it.strip_prefix("listen.internal="));
    joining.join = first.map(str::to_owned);
    let links = [2, 3].map(|id| (id, watch::Sender::new(true)));
    let always_open = watch::Sender::new(true);
    for (id, link) in &links {
        let (mut options, port, client) = (joining.clone(), free_port(), free_port());
        let internal = format!("127.0.0.1:{port}");
        set(&mut options, "node_name", &format!("broker-{id}"));
        set(&mut options, "listen.internal", &internal);
        set(
            &mut options,
            "listen.advertised",
            &format!("127.0.0.2:{client}"),
        );
        slow_relay(port, internal, link.subscribe()).await;
        let broker = Broker::start_with(options);
        relay(client, broker.endpoint(), always_open.subscribe()).await;
        brokers.push(broker);
    }
    await_voters(&brokers[0], &[1, 2, 3]).await;

    let endpoint = brokers[0].endpoint();
    std::thread::spawn(move || headwater(&endpoint, &["broker", "decommission", "1", "--yes"]));
    // The leader logs the joint configuration, then the final one, and then that it stepped down.
    let config_change_count = |id: i32| {
        let voters = format!("voters={{BrokerId({id})}}");
        brokers[0].log().matches(&voters).count()
    };
    let find_last = async || links.iter().find(|(id, _)| config_change_count(*id) >= 2);
    let (last, link) = WAIT.every_ms(5).until("one voter remains", find_last).await;
    link.send_replace(false);
    WAIT.until("the leader steps down", async || {
        config_change_count(*last) >= 3
    })
    .await;
    link.send_replace(true);

    let voter = &brokers[*last as usize - 1];
    await_voters(voter, &[*last]).await;
    run(voter, "topic create t --partitions 1");
}

mod long {
    use headwater_proto::v1::InitProducerRequest;
    use headwater_proto::v1::producer_service_client::ProducerServiceClient;

    use crate::fixture::start;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs three broker processes, and time to write 8 MiB of metadata"]
    async fn a_broker_that_cannot_compact_its_metadata_log_exits() {
        let (mut brokers, _secret) = start(3, &[]);
        let metadata = brokers[1].data_dir().join("metadata");
        std::fs::create_dir(metadata.join("log.new")).unwrap();
        let endpoint = format!("http://{}", brokers[0].endpoint());
        let service = ProducerServiceClient::connect(endpoint).await.unwrap();
        // Register 10 MB of producer names, so that the metadata log needs compaction.
        for _ in 0..250 {
            let init = |number: u32| {
                let (mut service, producer_name) = (service.clone(), format!("{number:0200}"));
                async move {
                    service
                        .init_producer(InitProducerRequest { producer_name })
                        .await
                }
            };
            futures::future::join_all((0..200).map(init)).await;
        }
        assert_eq!(brokers[1].wait_for_exit().code(), Some(1));
        let log = brokers[1].log();
        assert!(
            log.contains("log.new") && !log.contains("panicked"),
            "{log}"
        );
    }
}
