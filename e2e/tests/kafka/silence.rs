//! Clients leave a broker that stops responding and closes no connection, as a dead machine does.
//! They get the timeouts that the operator puts into a User's Secret.
#![allow(clippy::print_stderr, reason = "the tests print the delays")]

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use headwater_wait::observe;
use serde_json::{Value, json};

use crate::client::{ClientProcess, ConsumedRecord, Delivery, KafkaClient};
use crate::cluster::{Cluster, GROUP, WAIT};
use crate::fixture::{PARTITIONS, TOPIC};

const TIMEOUTS: &str = include_str!("../../../operator/src/user/timeouts.json");
/// Below the default request timeout of most clients, 30 s, which must not be what ends the wait.
const RECOVERY_MAX: Duration = Duration::from_secs(29);
/// A client may pick the frozen broker again to ask for metadata, at the cost of another timeout. With
/// its default timeouts, even its best delay exceeds [`RECOVERY_MAX`].
const FREEZES_MAX: usize = 3;
/// The test sends an expired record again, so without this limit it would never end if the record
/// always expired. [`RECOVERY_MAX`] judges the delay.
const RESEND_TIME_MAX: Duration = Duration::from_secs(60);
/// Longer than each of the timeouts.
const IDLE_TIME: Duration = Duration::from_secs(15);

/// Set this variable to measure the clients' own timeouts. No limit applies then.
fn has_default_timeouts() -> bool {
    std::env::var_os("DEFAULT_TIMEOUTS").is_some()
}

/// Starts a step with the timeouts of a `producer` or a `consumer`.
fn start(client: &'static str, role: &str, cluster: &Cluster, args: &[&str]) -> ClientProcess {
    let library = match client {
        "sarama-1.38" => "sarama",
        other => other,
    };
    let timeouts = &serde_json::from_str::<Value>(TIMEOUTS).unwrap()[library][role];
    assert!(timeouts.is_object(), "no timeouts for {library}");
    let variable = (!has_default_timeouts()).then(|| ("CLIENT_TIMEOUTS", timeouts.to_string()));
    let client = KafkaClient::named(client);
    client.start_with(&Vec::from_iter(variable), &cluster.bootstrap, args)
}

/// Prints the delay, and returns whether it is within the limit.
fn is_in_time(what: &str, frozen_at: Instant) -> bool {
    let delay = frozen_at.elapsed();
    eprintln!("{what} after {delay:.1?}");
    delay < RECOVERY_MAX || has_default_timeouts()
}

/// Makes a broker the leader of all partitions.
async fn lead(cluster: &Cluster, id: i32) {
    cluster.wait_until_in_sync().await;
    let [second, third] = [0, 1].map(|step| (id + step) % 3 + 1);
    for partition in 0..PARTITIONS {
        cluster.brokers[0].run(&format!(
            "cluster move {TOPIC} {partition} --to {id},{second},{third} --yes --wait"
        ));
    }
    WAIT.until(&format!("broker {id} leads"), async || {
        let partitions = cluster.client.admin().list_partitions(TOPIC).await;
        observe(partitions.map_err(|error| error.to_string())?, |all| {
            all.iter().all(|it| it.leader == id)
        })
    })
    .await;
}

/// A producer and a group member of one client.
struct Application {
    client: &'static str,
    producer: ClientProcess,
    member: ClientProcess,
    sent: u32,
}

impl Application {
    fn start(client: &'static str, cluster: &Cluster) -> Application {
        Application {
            client,
            producer: start(client, "producer", cluster, &["produce", TOPIC, "none"]),
            member: start(client, "consumer", cluster, &["follow", TOPIC, GROUP]),
            sent: 0,
        }
    }

    /// Stores a record in each partition, and returns their keys.
    async fn produce(&mut self) -> BTreeSet<String> {
        let client = KafkaClient {
            supports_timestamps: false,
            ..KafkaClient::named(self.client)
        };
        let records = client.records(self.sent..self.sent + PARTITIONS);
        self.sent += PARTITIONS;
        self.producer.send(&records);
        let sent_at = Instant::now();
        let mut stored = BTreeSet::new();
        while stored.len() < records.len() {
            match self.producer.take(1).await.remove(0) {
                Delivery::Stored { key, .. } => assert!(stored.insert(key), "reported twice"),
                Delivery::Refused { key, error } => {
                    let may_resend = sent_at.elapsed() < RESEND_TIME_MAX;
                    assert!(self.has_expired_in_queue(&error) && may_resend, "{error}");
                    eprintln!("{} sends {key} again", self.client);
                    let index = records.iter().position(|it| it.key == key).unwrap();
                    self.producer.send(&records[index..=index]);
                }
            }
        }
        stored
    }

    /// kafka-python 2.0 also applies its request timeout to the records in its queue. One that waits
    /// behind a request to a frozen broker therefore fails, and the application must send it again.
    fn has_expired_in_queue(&self, error: &str) -> bool {
        self.client == "kafka-python-2.0" && error.contains("record(s) expired")
    }

    /// Earlier records may be delivered again, if a commit was lost with the coordinator.
    async fn consume(&mut self, mut keys: BTreeSet<String>) {
        while !keys.is_empty() {
            keys.remove(&self.member.take::<ConsumedRecord>(1).await[0].key);
        }
    }

    async fn exchange(&mut self) {
        let keys = self.produce().await;
        self.consume(keys).await;
    }
}

/// Freezes the leader of all partitions, which is also the group's coordinator or is not.
async fn leaves_a_frozen_leader(client: &'static str, is_coordinator: bool) {
    let cluster = Cluster::start().await;
    let mut running = None;
    for _ in 0..FREEZES_MAX {
        cluster.wait_until_in_sync().await;
        let coordinator = cluster.coordinator(GROUP).await;
        let (id, role) = if is_coordinator {
            (coordinator, "coordinator")
        } else {
            (coordinator % 3 + 1, "leader")
        };
        lead(&cluster, id).await;
        let application = running.get_or_insert_with(|| Application::start(client, &cluster));
        application.exchange().await;
        cluster.brokers[id as usize - 1].pause();
        let frozen_at = Instant::now();
        let keys = application.produce().await;
        let has_produced = is_in_time(&format!("{client} produces without its {role}"), frozen_at);
        application.consume(keys).await;
        let has_consumed = is_in_time(&format!("{client} consumes without its {role}"), frozen_at);
        cluster.brokers[id as usize - 1].resume();
        application.exchange().await;
        if has_produced && has_consumed {
            return;
        }
    }
    panic!("{client} was late after each of {FREEZES_MAX} freezes");
}

async fn run(job: &mut ClientProcess, command: &str) {
    job.send_line(command);
    let done = json!({"done": command.split(' ').next()});
    assert_eq!(job.take::<Value>(1).await, [done]);
}

/// Freezes each broker in the middle of a transaction, so one of them is its coordinator.
async fn commits_beside_a_frozen_broker(client: &'static str) {
    let cluster = Cluster::start().await;
    let mut job = start(client, "producer", &cluster, &["transact", TOPIC]);
    let mut keys = Vec::new();
    let mut was_in_time = false;
    for (id, broker) in (1..).zip(&cluster.brokers) {
        lead(&cluster, id).await;
        run(&mut job, "begin").await;
        run(&mut job, &format!("send before-{id}")).await;
        broker.pause();
        let frozen_at = Instant::now();
        run(&mut job, &format!("send after-{id}")).await;
        run(&mut job, "commit").await;
        was_in_time |= is_in_time(&format!("{client} commits"), frozen_at);
        broker.resume();
        keys.extend([format!("before-{id}"), format!("after-{id}")]);
    }
    assert!(was_in_time, "{client} was late after each freeze");
    // The last records show that nothing was stored twice before them.
    cluster.produce(PARTITIONS, 1).await;
    keys.extend((0..PARTITIONS).map(|_| "x".to_owned()));
    let reader = KafkaClient::named("librdkafka").with(&[("ISOLATION_LEVEL", "read_committed")]);
    let args = ["read", TOPIC, &keys.len().to_string(), "0"];
    let read: Vec<ConsumedRecord> = reader.run(&cluster.bootstrap, &args).await;
    let mut read: Vec<String> = read.into_iter().map(|it| it.key).collect();
    read.sort();
    keys.sort();
    assert_eq!(read, keys);
}

fn assert_no_timeout(member: &ClientProcess) {
    let log = member.log().to_lowercase();
    let signs = ["timed out", "timedout", "i/o timeout", "timeout error"];
    assert!(!signs.iter().any(|sign| log.contains(sign)), "{log}");
}

/// An idle member's fetches wait for records. The join of its successor waits until the session of
/// the killed member has expired.
async fn waits_for_records_and_for_a_rebalance(client: &'static str) {
    let cluster = Cluster::start().await;
    let mut application = Application::start(client, &cluster);
    application.exchange().await;
    let epoch = cluster.wait_until_stable(1).await.epoch;
    tokio::time::sleep(IDLE_TIME).await;
    application.exchange().await;
    assert_eq!(cluster.wait_until_stable(1).await.epoch, epoch);
    assert_no_timeout(&application.member);

    application.member = start(client, "consumer", &cluster, &["follow", TOPIC, GROUP]);
    application.exchange().await;
    cluster.wait_until_stable(1).await;
    assert_no_timeout(&application.member);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn the_clients_of_the_properties_files_leave_a_frozen_broker() {
    for client in ["java", "librdkafka"] {
        leaves_a_frozen_leader(client, true).await;
    }
}

mod long {
    macro_rules! matrix {
        ($($module:ident: $client:literal $($case:ident)*;)*) => {$(
            mod $module {
                use super::super::*;

                matrix!(@test leaves_a_leader: leaves_a_frozen_leader($client, false));
                matrix!(@test waits: waits_for_records_and_for_a_rebalance($client));
                $(matrix!(@$case $client);)*
            }
        )*};
        (@coordinator $client:literal) => {
            matrix!(@test leaves_a_coordinator: leaves_a_frozen_leader($client, true));
        };
        (@transactions $client:literal) => {
            matrix!(@test commits: commits_beside_a_frozen_broker($client));
        };
        (@test $name:ident: $scenario:expr) => {
            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs the clients that e2e/clients/kafka/install installs"]
            async fn $name() {
                $scenario.await;
            }
        };
    }

    // kcat uses librdkafka. It is left out, because it reports deliveries only when its input ends.
    // `docs/reference/client-timeouts.md` explains the cases that sarama and kafka-python lack.
    matrix! {
        aiokafka_client: "aiokafka" coordinator transactions;
        franz_go_client: "franz-go" coordinator transactions;
        java_client: "java" coordinator transactions;
        kafka_go_client: "kafka-go" coordinator;
        kafka_python_client: "kafka-python" coordinator;
        kafka_python_2_0_client: "kafka-python-2.0" coordinator;
        kafkajs_client: "kafkajs" coordinator transactions;
        librdkafka_client: "librdkafka" coordinator transactions;
        sarama_client: "sarama" transactions;
        sarama_1_38_client: "sarama-1.38" coordinator;
    }
}
