//! The quorum survives the removal of its leader, and a voter that cannot compact its log stops.

use std::io;
use std::time::Duration;

use headwater_e2e::{Broker, BrokerOptions, Proxy, free_port, headwater, start_cluster};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::fixture::{WAIT, run};
use crate::quorum::{await_voters, set};

/// Delay that the proxy adds to each request. It gives the test time to stall the proxy before a
/// message arrives.
const DELAY: Duration = Duration::from_millis(200);

async fn forward_slowly(mut client: TcpStream, port: u16) -> io::Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", port)).await?;
    let (mut requests, mut to_client) = client.split();
    let (mut responses, mut to_server) = server.split();
    let forward_requests = async {
        let mut buffer = vec![0; 1 << 16];
        while let count @ 1.. = requests.read(&mut buffer).await? {
            tokio::time::sleep(DELAY).await;
            to_server.write_all(&buffer[..count]).await?;
        }
        Ok(())
    };
    tokio::select! {
        result = forward_requests => result,
        result = tokio::io::copy(&mut responses, &mut to_client) => result.map(drop),
    }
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
    let mut links = Vec::new();
    let mut client_proxies = Vec::new();
    for id in [2, 3] {
        let (mut options, port, client) = (joining.clone(), free_port(), free_port());
        let internal = format!("127.0.0.1:{port}");
        set(&mut options, "node_name", &format!("broker-{id}"));
        set(&mut options, "listen.internal", &internal);
        set(
            &mut options,
            "listen.advertised",
            &format!("127.0.0.2:{client}"),
        );
        let link = Proxy::start_with(("127.0.0.2", port), move |peer| forward_slowly(peer, port));
        links.push((id, link));
        let broker = Broker::start_with(options);
        client_proxies.push(Proxy::start_on(("127.0.0.2", client), broker.endpoint()));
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
    link.stall();
    WAIT.until("the leader steps down", async || {
        config_change_count(*last) >= 3
    })
    .await;
    link.resume();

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
