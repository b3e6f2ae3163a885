//! A low limit of open files slows a broker, but never stops it or loses a record.

use std::process::Command;

use bytes::Bytes;
use headwater_client::types::{Durability, TopicConfig};
use headwater_client::{Client, ProducerConfig, ProducerRecord};
use headwater_e2e::{Broker, BrokerOptions, History, read_all, start_cluster};
use headwater_wait::{Wait, observe};

const FINDING: &str = "OPEN_FILES_SHORT";

/// Returns a wrapper that sets the soft and the hard limit.
fn limited_to(soft: u32, hard: u32) -> Vec<String> {
    vec!["prlimit".to_owned(), format!("--nofile={soft}:{hard}")]
}

fn start_with_limit(limit: u32) -> Broker {
    Broker::start_with(BrokerOptions {
        wrapper: limited_to(limit, limit),
        ..BrokerOptions::default()
    })
}

async fn create_topic(client: &Client, name: &str, partitions: u32, durability: Durability) {
    let config = TopicConfig {
        durability: Some(durability.into()),
        ..TopicConfig::default()
    };
    let admin = client.admin();
    let created = admin.create_topic(name, partitions, config, false).await;
    created.unwrap();
}

/// Sends one record to each partition, and waits until all are acknowledged.
async fn write_to_all(client: &Client, topic: &str, partitions: u32, round: u32) -> History {
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let mut deliveries = Vec::new();
    for partition in 0..partitions {
        let value = Bytes::from(format!("{round}-{partition}"));
        let record = ProducerRecord::new(topic, value.clone()).partition(partition);
        deliveries.push((value, producer.send(record).await.unwrap()));
    }
    let mut history = History::default();
    for (value, delivery) in deliveries {
        let stored = delivery.await.unwrap();
        history.record_acked(stored.partition, stored.offset.unwrap(), value);
    }
    history
}

async fn assert_nothing_is_lost(client: &Client, topic: &str, history: &History) {
    assert_eq!(history.violations(&read_all(client, topic).await), [""; 0]);
}

/// Returns the finding's message. Panics if the broker reports a problem with its storage.
async fn finding(client: &Client) -> Option<String> {
    let findings = client.admin().health().await.unwrap().findings;
    for finding in &findings {
        let reasons = ["STORAGE_FAILED", "PARTITION_OFFLINE", "DATA_LOSS"];
        assert!(!reasons.contains(&&*finding.reason), "{finding:?}");
    }
    let found = findings.into_iter().find(|it| it.reason == FINDING);
    found.map(|it| it.message)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs prlimit"]
async fn a_topic_with_more_partitions_than_open_files_is_stored_and_survives_a_kill() {
    for (limit, partitions, durability) in [
        (256, 300, Durability::Fsync),
        (1_024, 1_100, Durability::Replicated),
    ] {
        let mut broker = start_with_limit(limit);
        let client = broker.client().await;
        assert_eq!(finding(&client).await, None);
        create_topic(&client, "wide", partitions, durability).await;
        let mut history = write_to_all(&client, "wide", partitions, 0).await;
        history.merge(write_to_all(&client, "wide", partitions, 1).await);

        broker.kill();
        broker.restart();
        history.merge(write_to_all(&client, "wide", partitions, 2).await);
        assert_nothing_is_lost(&client, "wide", &history).await;
        client.admin().delete_topic("wide", None).await.unwrap();
        assert!(broker.stop().success());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs prlimit"]
async fn a_higher_hard_limit_ends_the_finding() {
    const PARTITIONS: u32 = 300;
    let mut broker = start_with_limit(256);
    let client = broker.client().await;
    create_topic(&client, "wide", PARTITIONS, Durability::Replicated).await;
    write_to_all(&client, "wide", PARTITIONS, 0).await;
    let message = finding(&client).await.unwrap();
    assert!(message.contains("open files is 256"), "{message}");

    broker.stop();
    broker.options_mut().wrapper = limited_to(256, 4_096);
    broker.restart();
    write_to_all(&client, "wide", PARTITIONS, 1).await;
    assert_eq!(finding(&client).await, None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs prlimit"]
async fn a_journal_that_was_written_under_a_high_limit_is_replayed_under_a_low_one() {
    const PARTITIONS: u32 = 300;
    let mut broker = start_with_limit(8_192);
    let client = broker.client().await;
    create_topic(&client, "wide", PARTITIONS, Durability::Fsync).await;
    // The first write to a segment bypasses the journal.
    let mut history = write_to_all(&client, "wide", PARTITIONS, 0).await;
    history.merge(write_to_all(&client, "wide", PARTITIONS, 1).await);

    broker.kill();
    broker.options_mut().wrapper = limited_to(128, 128);
    broker.restart();
    assert!(broker.log().contains("replayed the journal"));
    assert_nothing_is_lost(&client, "wide", &history).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs prlimit"]
async fn a_write_waits_while_the_system_refuses_every_descriptor() {
    let broker = start_with_limit(1_024);
    let client = broker.client().await;
    create_topic(&client, "orders", 2, Durability::Fsync).await;
    let append = async |partition| {
        let records = vec![headwater_client::Record::default()];
        client.append("orders", partition, Some(0), records).await
    };
    append(0).await.unwrap();
    let set_soft_limit = |soft: u32| {
        let mut prlimit = Command::new("prlimit");
        prlimit.arg(format!("--pid={}", broker.pid()));
        prlimit.arg(format!("--nofile={soft}:"));
        assert!(prlimit.status().unwrap().success());
    };

    set_soft_limit(3);
    let restore = async {
        let is_refused = async || {
            observe(finding(&client).await, |it| {
                it.as_ref().is_some_and(|it| it.contains("has refused"))
            })
        };
        Wait::seconds(20).until(FINDING, is_refused).await;
        set_soft_limit(1_024);
    };
    let (appended, ()) = tokio::join!(append(1), restore);
    appended.unwrap();
    assert_eq!(read_all(&client, "orders").await.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs prlimit"]
async fn three_brokers_replicate_more_partitions_than_they_have_open_files() {
    const PARTITIONS: u32 = 300;
    let options = BrokerOptions {
        wrapper: limited_to(256, 256),
        ..BrokerOptions::default()
    };
    let (mut brokers, _secret) = start_cluster(vec![options; 3]);
    brokers[0].run(&format!(
        "topic create wide --partitions {PARTITIONS} --replication-factor 3"
    ));
    let client = brokers[0].client().await;
    let mut history = write_to_all(&client, "wide", PARTITIONS, 0).await;

    brokers[1].kill();
    brokers[1].restart();
    history.merge(write_to_all(&client, "wide", PARTITIONS, 1).await);
    assert_nothing_is_lost(&client, "wide", &history).await;
    for broker in &mut brokers {
        assert!(broker.stop().success());
    }
}

mod long {
    use std::collections::VecDeque;
    use std::time::Instant;

    use headwater_client::{ClientConfig, Credentials};
    use headwater_e2e::{AuthenticatedCluster, Load, headwater};
    use tokio::io::AsyncReadExt as _;
    use tokio::net::{TcpSocket, TcpStream};

    use super::*;

    const PARTITIONS: u32 = 10_000;
    const CONNECTION_ATTEMPTS: u32 = 5_000;
    const HELD_CONNECTIONS_MAX: usize = 200;
    const PASSWORD: &str = "a password for this test";

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs prlimit, and time for 10,000 partitions"]
    async fn many_partitions_and_connections_fit_into_256_files() {
        overload_and_kill(256).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs prlimit, and time for 10,000 partitions"]
    async fn many_partitions_and_connections_fit_into_1024_files() {
        overload_and_kill(1_024).await;
    }

    async fn overload_and_kill(limit: u32) {
        let settings = vec![format!("limits.partitions_max={}", PARTITIONS + 100)];
        let mut cluster = AuthenticatedCluster::start([settings]);
        cluster.create_user("admin", PASSWORD, "--role admin --all");
        cluster.create_user("shop", PASSWORD, "--role view --topic shop");
        let ca_file = cluster.path("tls/ca.crt");
        let password_file = cluster.path("admin.password");
        let broker = &mut cluster.brokers[0];
        broker.stop();
        broker.options_mut().wrapper = limited_to(limit, limit);
        broker.restart();
        let endpoint = broker.endpoint();
        let config = ClientConfig::new(&endpoint).ca_file(&ca_file);
        let config_of = |user| {
            let credentials = Credentials::password(user, PASSWORD);
            config.clone().credentials(credentials)
        };
        let client = Client::connect(config_of("admin")).await.unwrap();
        create_topic(&client, "wide", PARTITIONS, Durability::Fsync).await;

        // Each run of the command opens a new connection to the client listener, and logs in.
        let administer = move || {
            let login = ["--user", "admin", "--password-file", &password_file];
            let command = ["--ca-file", &ca_file, "broker", "list"];
            let output = headwater(&endpoint, &[login, command].concat());
            assert!(output.status.success(), "{output:?}");
        };
        let mut history = History::default();
        for round in 0..2 {
            let _tenant = take_all_connections(broker, config_of("shop"), limit / 2).await;
            let message = finding(&client).await.unwrap();
            assert!(message.contains("clients have used all"), "{message}");

            let started = Instant::now();
            let flood = tokio::spawn(attempt_connections(broker.endpoint()));
            let writer = client.clone();
            let writes = tokio::spawn(async move {
                write_to_all(&writer, "wide", PARTITIONS, 100 + round).await
            });
            let mut login_count = 0;
            while !(flood.is_finished() && writes.is_finished()) {
                tokio::task::block_in_place(&administer);
                login_count += 1;
            }
            history.merge(writes.await.unwrap());
            let _held = flood.await.unwrap();
            let message = finding(&client).await.unwrap();
            eprintln!("{:?}, {login_count} logins: {message}", started.elapsed());

            if round == 0 {
                // Kill the broker while it has unsynced records.
                let appended = || broker.metric("headwater_produced_records_total");
                let before = appended();
                let load = Load::start(&client, "wide", PARTITIONS, 1);
                let is_busy = async || appended() > before + 3_000.0;
                Wait::seconds(120).until("more records", is_busy).await;
                broker.kill();
                broker.restart();
                eprintln!("the restart took {:?}", broker.startup_time());
                history.merge(load.finish().await);
            }
        }
        assert_nothing_is_lost(&client, "wide", &history).await;
        eprintln!("{} acknowledged records were read", history.acked_count());
    }

    /// Connects clients of one tenant until the broker has `connections_max` connections.
    async fn take_all_connections(
        broker: &Broker,
        config: ClientConfig,
        connections_max: u32,
    ) -> Vec<Client> {
        let mut clients = Vec::new();
        while broker.metric("headwater_connections") < f64::from(connections_max) {
            let client = Client::connect(config.clone()).await.unwrap();
            client.admin().list_topics(None).await.unwrap();
            clients.push(client);
        }
        clients
    }

    /// Opens connections that never log in, and returns the newest. They come from an address of
    /// their own, because the broker tells clients apart only by address until they have logged in.
    async fn attempt_connections(endpoint: String) -> VecDeque<TcpStream> {
        let mut newest = VecDeque::new();
        for _ in 0..CONNECTION_ATTEMPTS {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
            newest.push_back(socket.connect(endpoint.parse().unwrap()).await.unwrap());
            // The test has a limit of open files too. The broker closes the older ones anyway.
            if newest.len() > HELD_CONNECTIONS_MAX {
                let mut oldest = newest.pop_front().unwrap();
                drop(oldest.read(&mut [0]).await);
            }
        }
        newest
    }
}
