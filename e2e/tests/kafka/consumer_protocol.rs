//! Members with `group.protocol=consumer` (KIP-848), on three brokers.

use std::ops::Range;
use std::process::Command;

use headwater_client::types::{GroupKind, TopicConfig};
use headwater_client::{ProducerConfig, ProducerRecord};
use headwater_e2e::{Program, kafka_clients, repository};
use headwater_wait::observe;
use serde::Deserialize;

use crate::client::{ClientProcess, KafkaClient};
use crate::cluster::{Cluster, GROUP, WAIT};
use crate::fixture::{PARTITIONS, TOPIC};

const PROTOCOL: (&str, &str) = ("GROUP_PROTOCOL", "consumer");
const JAVA: KafkaClient = KafkaClient::named("java").with(&[PROTOCOL]);
/// Records per partition in each round.
const ROUND: u64 = 10;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
struct Position {
    partition: u32,
    offset: u64,
}

fn positions(partitions: &[u32], offsets: Range<u64>) -> Vec<Position> {
    let of_partition = |&partition| {
        let offsets = offsets.clone();
        offsets.map(move |offset| Position { partition, offset })
    };
    partitions.iter().flat_map(of_partition).collect()
}

/// Produces rounds, and checks that the members deliver each record exactly once.
struct Rounds {
    cluster: Cluster,
    end: u64,
}

impl Rounds {
    async fn start() -> Rounds {
        let cluster = Cluster::start().await;
        Rounds { cluster, end: 0 }
    }

    async fn produce(&mut self) -> Range<u64> {
        self.cluster.produce(PARTITIONS, ROUND).await;
        self.end += ROUND;
        self.end - ROUND..self.end
    }

    /// Runs a round in which the members have equal shares, and waits for their commits.
    async fn run(&mut self, members: &mut [&mut ClientProcess]) {
        let offsets = self.produce().await;
        let share = ROUND as usize * PARTITIONS as usize / members.len();
        let mut read: Vec<Position> = Vec::new();
        for member in members {
            read.extend(member.take(share).await);
        }
        read.sort();
        assert_eq!(read, positions(&[0, 1], offsets));
        self.wait_until_committed().await;
    }

    async fn wait_until_committed(&self) {
        WAIT.until("all records are committed", async || {
            let offsets = self.cluster.committed_offsets().await;
            observe(offsets, |it| *it == [self.end; PARTITIONS as usize])
        })
        .await;
    }

    /// franz-go silently falls back to the classic protocol, so the kind is checked too.
    async fn wait_for(&self, members: i32, kind: GroupKind) {
        assert_eq!(self.cluster.wait_until_stable(members).await.kind(), kind);
    }

    fn start_grpc_member(&self) -> ClientProcess {
        let mut command = Command::new(Program::Cli.path());
        command.args(["--endpoint", &self.cluster.brokers[0].endpoint()]);
        command.args(["consume", TOPIC, "-g", GROUP, "-o", "json"]);
        ClientProcess::start("headwater consume".to_owned(), command)
    }

    /// Returns the table that `kafka-consumer-groups --describe` prints, with single spaces.
    fn describe(&self, options: &[&str]) -> Vec<String> {
        let output = Command::new(repository().join("e2e/clients/kafka/run"))
            .env("HEADWATER_KAFKA_CLIENTS", kafka_clients())
            .args(["kafka-consumer-groups", &self.cluster.bootstrap])
            .args(["--describe", "--group", GROUP])
            .args(options)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let table = String::from_utf8(output.stdout).unwrap();
        let rows = table.lines().filter(|it| it.starts_with(GROUP));
        rows.map(|it| Vec::from_iter(it.split_whitespace()).join(" "))
            .collect()
    }
}

/// A gRPC member takes a partition from the Kafka member, and returns it. `inspect` runs in between.
async fn shares_a_group_with_a_grpc_member(name: &'static str, inspect: fn(&Rounds)) {
    let mut rounds = Rounds::start().await;
    let client = KafkaClient::named(name).with(&[PROTOCOL]);
    let mut kafka = rounds.cluster.start_member(&client);
    rounds.run(&mut [&mut kafka]).await;
    rounds.wait_for(1, GroupKind::Consumer).await;

    let mut grpc = rounds.start_grpc_member();
    rounds.wait_for(2, GroupKind::Consumer).await;
    rounds.run(&mut [&mut kafka, &mut grpc]).await;
    inspect(&rounds);

    assert_eq!(grpc.stop::<Position>().await, []);
    rounds.run(&mut [&mut kafka]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn java_shares_a_group_with_a_grpc_member_and_kafkas_tool_describes_it() {
    shares_a_group_with_a_grpc_member("java", |rounds| {
        let (mut rows, end) = (rounds.describe(&[]), rounds.end);
        rows.sort();
        assert_eq!(rows.len(), PARTITIONS as usize, "{rows:?}");
        for (partition, row) in rows.iter().enumerate() {
            let start = format!("{GROUP} {TOPIC} {partition} {end} {end} 0 ");
            assert!(row.starts_with(&start), "{row}");
            assert!(row.contains(" /127.0.0.1 "), "it has no owner: {row}");
        }
        let state = rounds.describe(&["--state"]);
        assert!(state[0].ends_with(" uniform Stable 2"), "{state:?}");
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn librdkafka_shares_a_group_with_a_grpc_member() {
    shares_a_group_with_a_grpc_member("librdkafka", |_| ()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn franz_go_shares_a_group_with_a_grpc_member() {
    shares_a_group_with_a_grpc_member("franz-go", |_| ()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn a_pattern_matches_whole_names_and_later_topics() {
    let mut rounds = Rounds::start().await;
    let args = ["follow", "^orders(-[a-z]{2})?", GROUP];
    let mut member = JAVA.start(&rounds.cluster.bootstrap, &args);
    rounds.run(&mut [&mut member]).await;

    let client = &rounds.cluster.client;
    let (admin, producer) = (client.admin(), client.producer(ProducerConfig::new()));
    let producer = producer.unwrap();
    for topic in ["orders-archive", "orders-eu"] {
        let created = admin.create_topic(topic, 1, TopicConfig::default(), false);
        created.await.unwrap();
        let sent = producer.send(ProducerRecord::new(topic, "x").key(topic));
        sent.await.unwrap().await.unwrap();
    }
    let read: Vec<serde_json::Value> = member.take(1).await;
    assert_eq!(read[0]["key"], "orders-eu");
    let described = admin.get_group(GROUP).await.unwrap();
    assert_eq!(described.members[0].assigned.len(), 2, "{described:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn a_static_member_keeps_its_partition_across_a_restart() {
    let mut rounds = Rounds::start().await;
    // A stopped member keeps its partition only until its session expires, and on a busy machine a
    // JVM can take longer to start than the default session timeout of 45 s.
    let (setting, longest) = ("consumer.session.timeout.ms", "1800000");
    let args = ["configure-group", GROUP, setting, longest];
    JAVA.run::<()>(&rounds.cluster.bootstrap, &args).await;
    let client = JAVA.with(&[PROTOCOL, ("GROUP_INSTANCE_ID", "till-1")]);
    let mut other = rounds.start_grpc_member();
    let mut member = rounds.cluster.start_member(&client);
    rounds.wait_for(2, GroupKind::Consumer).await;
    rounds.run(&mut [&mut member, &mut other]).await;
    let mut duplicate = rounds.cluster.start_member(&client);
    duplicate.wait_for_error("UnreleasedInstanceId").await;

    assert_eq!(member.stop::<Position>().await, []);
    let offsets = rounds.produce().await;
    let read: Vec<Position> = other.take(ROUND as usize).await;
    let partition = read[0].partition;
    assert_eq!(read, positions(&[partition], offsets.clone()));
    let mut member = rounds.cluster.start_member(&client);
    let read: Vec<Position> = member.take(ROUND as usize).await;
    assert_eq!(read, positions(&[1 - partition], offsets));
    rounds.run(&mut [&mut member, &mut other]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn a_running_classic_group_migrates_one_member_at_a_time() {
    let mut rounds = Rounds::start().await;
    let classic = KafkaClient::named("java");
    let mut members = [(); 2].map(|()| rounds.cluster.start_member(&classic));
    rounds.wait_for(2, GroupKind::Classic).await;
    rounds.run(&mut members.each_mut()).await;

    let mut read: Vec<Position> = Vec::new();
    let mut migrated = Vec::new();
    for member in members {
        // Records arrive while the partitions move.
        migrated.push(rounds.cluster.start_member(&JAVA));
        WAIT.until("the new member has joined", async || {
            rounds.produce().await;
            let described = rounds.cluster.client.admin().get_group(GROUP).await;
            observe(described.unwrap().members, |members| members.len() == 3)
        })
        .await;
        read.extend(member.stop().await);
        rounds.produce().await;
        rounds.wait_for(2, GroupKind::Consumer).await;
        rounds.produce().await;
        rounds.wait_until_committed().await;
    }
    for member in migrated {
        read.extend(member.stop().await);
    }
    read.sort();
    assert_eq!(read, positions(&[0, 1], ROUND..rounds.end));
}

mod long {
    use super::*;
    use crate::failover;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs the clients that e2e/clients/kafka/install installs"]
    async fn each_member_survives_a_restart_of_each_broker() {
        for name in ["franz-go", "java", "librdkafka"] {
            let client = KafkaClient::named(name).with(&[PROTOCOL]);
            failover::a_member_survives_a_restart_of_each_broker(&client).await;
        }
    }
}
