//! An upgrade while each client can reach only one broker, so that every broker forwards requests
//! to every other.
//!
//! Clients retry while a leader or coordinator moves. Any other error fails the test, and so does a
//! client that makes no progress.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use headwater_client::types::TopicConfig;
use headwater_client::{Client, GroupEvent, Position, ProducerConfig, ProducerRecord};
use headwater_e2e::{BrokerOptions, History, Program, free_port, read_all};
use headwater_record::partition_for_key;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::classic_member::ClassicMember;
use super::{common_feature_level, feature_levels, finalize};
use crate::admin::fleet::{Fleet, TIMEOUT, WAIT, topic};

pub(super) const TOPIC: &str = "forwarded";
/// Number of brokers. The topic has as many partitions, and each broker leads one.
const BROKERS: u32 = 3;
const GROUPS_TOPIC_PARTITIONS: u32 = 16;
/// Rounds that each client completes after each step.
const ROUNDS: usize = 5;
const ROUND_PAUSE: Duration = Duration::from_millis(200);
/// Substrings of the messages that old and current brokers log for a request that they cannot
/// decode.
const DECODE_FAILURES: [&str; 2] = ["malformed", "cannot decode"];

pub(super) async fn upgrade(released: PathBuf) {
    // The first call builds the program, which must not happen while a broker is down.
    Program::Broker.path();
    let kafka_ports = [(); BROKERS as usize].map(|()| free_port());
    let options = kafka_ports.map(|port| BrokerOptions {
        settings: vec![
            // Nothing listens at the advertised port, so gRPC clients stay with their first broker.
            format!("listen.advertised=127.0.0.1:{}", free_port()),
            format!("listen.kafka=127.0.0.1:{port}"),
            "listen.kafka_brokers=one".to_owned(),
        ],
        program: Some(released.clone()),
        ..BrokerOptions::default()
    });
    let mut fleet = Fleet::start_with(options.into(), None).await;
    let admin = fleet.broker(1).client().await.admin();
    admin
        .create_topic(TOPIC, BROKERS as _, TopicConfig::default(), false)
        .await
        .unwrap();
    fleet
        .wait_until_settled(|metadata| !metadata.topics.is_empty())
        .await;

    let mut clients = Clients::default();
    for ((id, broker), kafka_port) in fleet.brokers.iter().zip(kafka_ports) {
        let (client, id) = (broker.client().await, *id);
        clients.spawn(format!("producer-{id}"), |rounds| {
            produce(client, id, rounds)
        });
        for group in group_per_coordinator(&format!("native-{id}")) {
            let client = broker.client().await;
            clients.spawn(group.clone(), |rounds| consume(client, group, rounds));
        }
        for group in group_per_coordinator(&format!("classic-{id}")) {
            clients.spawn(group.clone(), |rounds| rebalance(kafka_port, group, rounds));
        }
    }
    clients.wait_for_progress().await;

    let released_level = common_feature_level(&fleet).await;
    for (id, program) in [
        (1, None),
        (2, None),
        (1, Some(released)),
        (3, None),
        (1, None),
    ] {
        eprintln!("broker {id} restarts as {program:?}");
        assert_eq!(feature_levels(&fleet).await, [released_level; 3]);
        let broker = fleet.broker(id);
        let ended = broker.stop();
        assert!(ended.success(), "{ended}");
        broker.options_mut().program = program;
        broker.restart();
        spread_leaders(&fleet).await;
        clients.wait_for_progress().await;
    }
    finalize(&fleet, released_level).await;
    clients.wait_for_progress().await;

    let history = clients.stop().await;
    let read = read_all(&fleet.broker(1).client().await, TOPIC).await;
    assert_eq!(history.violations(&read), [""; 0]);
    assert_eq!(history.acked_count(), read.len());
    for (id, broker) in &fleet.brokers {
        for line in broker.log().lines() {
            let is_failure = DECODE_FAILURES.iter().any(|text| line.contains(text));
            assert!(!is_failure, "broker {id}: {line}");
        }
    }
    eprintln!("{} records intact", read.len());
}

/// Returns one group name for each of the first `BROKERS` partitions of the groups topic. Those
/// partitions have different preferred leaders, so each broker coordinates one of the groups.
fn group_per_coordinator(prefix: &str) -> Vec<String> {
    let name_in = |partition| {
        (0..)
            .map(|number| format!("{prefix}-{number}"))
            .find(|name| {
                let key = format!("default/{name}");
                partition_for_key(key.as_bytes(), GROUPS_TOPIC_PARTITIONS) == partition
            })
    };
    (0..BROKERS).filter_map(name_in).collect()
}

/// Waits until every broker leads a partition and coordinates groups. A restarted broker would otherwise receive no requests.
async fn spread_leaders(fleet: &Fleet) {
    fleet.wait_until_settled(|_| true).await;
    let admin = fleet.brokers[&1].client().await.admin();
    WAIT.until("every broker is a leader and a coordinator", async || {
        let failed = |error: headwater_client::Error| error.to_string();
        admin.rebalance_partitions(false).await.map_err(failed)?;
        let metadata = fleet.wait_until_settled(|_| true).await;
        let partitions = &topic(&metadata, &format!("default/{TOPIC}")).partitions;
        for (id, broker) in &fleet.brokers {
            let metrics = broker.http_get("/metrics").unwrap_or_default();
            let groups = metrics
                .lines()
                .find_map(|line| line.strip_prefix("headwater_groups "));
            if groups.is_none_or(|count| count == "0")
                || partitions.iter().all(|it| it.leader != *id)
            {
                return Err(format!("broker {id} has {groups:?} groups; {partitions:?}"));
            }
        }
        Ok(())
    })
    .await;
}

#[derive(Default)]
struct Clients {
    /// Each task returns the records that it has produced.
    tasks: Vec<(String, Arc<AtomicUsize>, JoinHandle<History>)>,
    stopping: watch::Sender<bool>,
}

/// The handle through which a client task reports completed rounds to the test and learns when to
/// stop.
struct RoundTracker {
    completed: Arc<AtomicUsize>,
    stopping: watch::Receiver<bool>,
}

impl RoundTracker {
    /// Counts a round, and returns whether another one follows.
    async fn complete(&self) -> bool {
        self.completed.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(ROUND_PAUSE).await;
        !*self.stopping.borrow()
    }
}

impl Clients {
    fn spawn<F>(&mut self, name: String, client: impl FnOnce(RoundTracker) -> F)
    where
        F: Future<Output = History> + Send + 'static,
    {
        let completed = Arc::<AtomicUsize>::default();
        let rounds = RoundTracker {
            completed: completed.clone(),
            stopping: self.stopping.subscribe(),
        };
        self.tasks
            .push((name, completed, tokio::spawn(client(rounds))));
    }

    async fn wait_for_progress(&self) {
        let count = |completed: &AtomicUsize| completed.load(Ordering::Relaxed);
        let goals: Vec<_> = self
            .tasks
            .iter()
            .map(|(_, completed, _)| count(completed) + ROUNDS)
            .collect();
        for ((name, completed, task), goal) in self.tasks.iter().zip(goals) {
            WAIT.until(&format!("{name} makes progress"), async || {
                assert!(!task.is_finished(), "{name} has failed");
                count(completed) >= goal
            })
            .await;
        }
    }

    async fn stop(self) -> History {
        self.stopping.send_replace(true);
        let mut history = History::default();
        for (name, _, task) in self.tasks {
            let ended = tokio::time::timeout(TIMEOUT, task).await;
            history.merge(ended.expect(&name).expect(&name));
        }
        history
    }
}

/// Produces in rounds; each round writes one record to each partition.
async fn produce(client: Client, broker: i32, rounds: RoundTracker) -> History {
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let mut history = History::default();
    loop {
        for partition in 0..BROKERS {
            let value = Bytes::from(format!("{broker}-{}", history.acked_count()));
            let record = ProducerRecord::new(TOPIC, value.clone()).partition(partition);
            let stored = producer.send(record).await.unwrap().await.unwrap();
            history.record_acked(partition, stored.offset.unwrap(), value);
        }
        if !rounds.complete().await {
            return history;
        }
    }
}

/// Consumes in rounds; each round reads a batch and commits. The member must keep its partitions,
/// and receive each record once.
async fn consume(client: Client, group: String, mut rounds: RoundTracker) -> History {
    let builder = client
        .group(group.clone())
        .topic(TOPIC)
        .start(Position::Earliest);
    let mut consumer = builder.session_timeout(TIMEOUT).build().await.unwrap();
    let mut next_offsets = [0; BROKERS as usize];
    loop {
        let event = tokio::select! {
            event = consumer.next_event() => event.unwrap(),
            _ = rounds.stopping.wait_for(|stopping| *stopping) => break,
        };
        match event {
            GroupEvent::Assigned(_) => {}
            GroupEvent::Batch(batch) => {
                for record in batch.records {
                    let next = &mut next_offsets[record.partition as usize];
                    assert_eq!(record.offset, *next, "{group}/{}", record.partition);
                    *next += 1;
                }
                consumer.commit().await.unwrap();
                rounds.complete().await;
            }
            other => panic!("{group}: {other:?}"),
        }
    }
    consumer.close().await.unwrap();
    History::default()
}

/// Rebalances in rounds; each round takes a classic group through one generation.
async fn rebalance(port: u16, group: String, rounds: RoundTracker) -> History {
    let mut member = ClassicMember::new(port, group);
    loop {
        while let Err(error) = member.run_generation().await {
            eprintln!("    retrying: {error}");
            tokio::time::sleep(ROUND_PAUSE).await;
        }
        if !rounds.complete().await {
            return History::default();
        }
    }
}
