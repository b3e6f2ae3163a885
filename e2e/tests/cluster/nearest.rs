//! Consumers with a rack read from the broker there, and from the leaders while it is cut off,
//! frozen or dead.

use std::process::Command;
use std::time::Duration;

use headwater_client::{
    Client, ClientConfig, Consumer, Position, Producer, ProducerConfig, ProducerRecord,
};
use headwater_e2e::{Broker, BrokerOptions, Process, Tool, require, start_cluster};
use headwater_proto::v1;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_wait::observe;
use tempfile::NamedTempFile;
use tokio::time::timeout;

use crate::fixture::wait_until_live;
use crate::harness::WAIT;
use crate::isolation::{PARTITIONS, create_topic, kcat, start, wait_until_third_is_deposed};
use crate::quorum::await_voters;

const TIMEOUT: Duration = Duration::from_secs(60);
const FOLLOWER_BYTES: &str = "headwater_follower_fetched_bytes_total";

/// Returns the bytes that the brokers outside the consumer's rack have served.
fn remote_bytes(brokers: &[Broker]) -> f64 {
    let remote = brokers[..2].iter();
    remote
        .map(|it| it.metric("headwater_fetched_bytes_total"))
        .sum()
}

fn in_rack(rack: &str) -> BrokerOptions {
    BrokerOptions {
        settings: vec![format!("rack={rack}")],
        ..BrokerOptions::default()
    }
}

/// Appends one record to each partition.
async fn produce(producer: &Producer, value: u64) {
    for partition in 0..PARTITIONS {
        let record = ProducerRecord::new("t", value.to_string()).partition(partition);
        producer.send(record).await.unwrap().await.unwrap();
    }
}

struct Rounds {
    producer: Producer,
    consumer: Consumer,
    next_offset: u64,
}

impl Rounds {
    /// Asserts that the consumer gets one new record of each partition, and nothing else.
    async fn run(&mut self) {
        produce(&self.producer, self.next_offset).await;
        let mut read = Vec::new();
        while read.len() < PARTITIONS as usize {
            let batch = timeout(TIMEOUT, self.consumer.next_batch()).await.unwrap();
            let records = batch.unwrap().unwrap().records;
            read.extend(records.iter().map(|it| (it.partition, it.offset)));
        }
        read.sort_unstable();
        let expected = (0..PARTITIONS).map(|partition| (partition, self.next_offset));
        assert_eq!(read, Vec::from_iter(expected));
        self.next_offset += 1;
    }

    async fn run_until_nearest_serves_all(&mut self, brokers: &[Broker]) {
        WAIT.until("only the nearest broker serves", async || {
            let before = remote_bytes(brokers);
            self.run().await;
            observe(remote_bytes(brokers), |after| *after == before)
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux for 127.0.0.2")]
async fn the_sdk_leaves_a_failed_follower_and_returns_to_it() {
    let (mut brokers, network) = start().await;
    let config = ClientConfig::new(brokers[0].endpoint()).rack("zone-3");
    let client = Client::connect(config).await.unwrap();
    create_topic(&client).await;
    let consumer = client.consumer().topic("t", Position::Earliest);
    let consumer = consumer.refresh_interval(Duration::from_secs(1));
    let mut rounds = Rounds {
        producer: client.producer(ProducerConfig::new()).unwrap(),
        consumer: consumer.build().await.unwrap(),
        next_offset: 0,
    };
    rounds.run_until_nearest_serves_all(&brokers).await;
    assert!(brokers[2].metric(FOLLOWER_BYTES) > 0.0);

    network.peers.stall();
    WAIT.until("the leaders serve", async || {
        let before = remote_bytes(&brokers);
        rounds.run().await;
        remote_bytes(&brokers) > before
    })
    .await;
    network.peers.resume();
    rounds.run_until_nearest_serves_all(&brokers).await;

    brokers[2].pause();
    rounds.run().await;
    brokers[2].resume();
    rounds.run_until_nearest_serves_all(&brokers).await;

    brokers[2].kill();
    rounds.run().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_joins_while_its_rack_is_down_moves_there_later() {
    let (mut brokers, _secret) = start_cluster(["far", "far", "near"].map(in_rack));
    await_voters(&brokers[0], &[1, 2, 3]).await;
    let config = ClientConfig::new(brokers[0].endpoint()).rack("near");
    let client = Client::connect(config).await.unwrap();
    create_topic(&client).await;
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let join = |group| client.group(group).topic("t").start(Position::Earliest);
    // The groups' topic is created with the first group, and needs all brokers for its replicas.
    let first = join("first").build().await.unwrap();
    first.close().await.unwrap();
    brokers[2].stop();
    let mut member = join("g").build().await.unwrap();
    let mut round = async || {
        produce(&producer, 0).await;
        let mut count = 0;
        while count < PARTITIONS as usize {
            let batch = timeout(TIMEOUT, member.next_batch()).await.unwrap();
            count += batch.unwrap().records.len();
        }
    };
    round().await;

    brokers[2].restart();
    WAIT.until("only the nearest broker serves", async || {
        let before = remote_bytes(&brokers);
        round().await;
        observe(remote_bytes(&brokers), |after| *after == before)
    })
    .await;
}

/// Fetches partition 0 through one broker, as the SDKs for other languages do.
async fn fetch_through(broker: &Broker, offset: i64) -> v1::PartitionData {
    let mut request = tonic::Request::new(v1::FetchRequest {
        partitions: vec![v1::FetchPartition {
            topic: "t".to_owned(),
            position: Some(v1::Position {
                position: Some(v1::position::Position::Offset(offset)),
            }),
            ..Default::default()
        }],
        min_bytes: 1,
        max_wait_ms: 1_000,
        ..Default::default()
    });
    request
        .metadata_mut()
        .insert("headwater-rack", "near".parse().unwrap());
    let mut service = ConsumerServiceClient::connect(format!("http://{}", broker.endpoint()))
        .await
        .unwrap();
    service
        .fetch(request)
        .await
        .unwrap()
        .into_inner()
        .partitions
        .remove(0)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_broker_reads_from_the_follower_in_its_rack_and_leaves_errors_to_the_leader() {
    let (brokers, _secret) = start_cluster(["far", "near", "near"].map(in_rack));
    wait_until_live(&brokers[0], 3);
    brokers[0].run("topic create t --partitions 1 -r 2");
    brokers[0].run("cluster move t 0 --to 1,2 --yes --wait");
    let client = brokers[0].client().await;
    let producer = client.producer(ProducerConfig::new()).unwrap();
    producer
        .send(ProducerRecord::new("t", "tea"))
        .await
        .unwrap()
        .await
        .unwrap();

    // The second broker is the follower, and the third has no replica.
    for through in &brokers[1..] {
        WAIT.until("the follower serves", async || {
            let before = brokers[1].metric(FOLLOWER_BYTES);
            let fetched = fetch_through(through, 0).await;
            fetched.records.len() == 1 && brokers[1].metric(FOLLOWER_BYTES) > before
        })
        .await;
        let error = fetch_through(through, 5).await.error.unwrap();
        assert_eq!(error.reason, "OFFSET_OUT_OF_RANGE");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs kcat"]
async fn kcat_reads_from_the_follower_until_it_is_cut_off() {
    require(&[Tool::Kcat]);
    let (brokers, network) = start().await;
    let client = brokers[0].client().await;
    create_topic(&client).await;
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let (_, port) = brokers[0].setting("listen.kafka").rsplit_once(':').unwrap();
    let start_kcat = || {
        let [output, log] = [(); 2].map(|()| NamedTempFile::new().unwrap());
        let mut command = kcat(port.parse().unwrap());
        command.args(["-Xclient.rack=zone-3", "-dfetch", "-f", "%s %p\n"]);
        command
            .stdout(output.reopen().unwrap())
            .stderr(log.reopen().unwrap());
        (Process::start(&mut command).unwrap(), output, log)
    };
    let mut expected = Vec::new();
    let mut round = async |value, output: &NamedTempFile| {
        produce(&producer, value).await;
        expected.extend((0..PARTITIONS).map(|partition| format!("{value} {partition}")));
        WAIT.until("kcat prints each record once", async || {
            let printed = std::fs::read_to_string(output.path()).unwrap();
            let mut lines: Vec<String> = printed.lines().map(str::to_owned).collect();
            lines.sort_unstable();
            observe(lines, |lines| *lines == expected)
        })
        .await;
    };
    let (_kcat, output, log) = start_kcat();
    round(0, &output).await;
    let follower_bytes = brokers[2].metric(FOLLOWER_BYTES);
    assert!(follower_bytes > 0.0);
    network.peers.stall();
    wait_until_third_is_deposed(&brokers).await;
    WAIT.until("the follower rejects the running kcat", async || {
        let log = std::fs::read_to_string(log.path()).unwrap();
        log.lines()
            .any(|line| line.contains("/3:") && line.contains("Not leader for partition"))
    })
    .await;
    if kcat_stays_on_a_failed_follower() {
        let (_restarted, output, _log) = start_kcat();
        round(1, &output).await;
    } else {
        round(1, &output).await;
    }
    assert!(brokers[2].metric(FOLLOWER_BYTES) <= follower_bytes);
}

/// Whether kcat uses librdkafka 2.0 or older. Those versions keep fetching from a follower that has
/// responded with `NOT_LEADER_OR_FOLLOWER`, instead of returning to the leader.
fn kcat_stays_on_a_failed_follower() -> bool {
    let version = Command::new("kcat").arg("-V").output().unwrap().stdout;
    let version = String::from_utf8(version).unwrap();
    version.contains("librdkafka 1.") || version.contains("librdkafka 2.0.")
}
