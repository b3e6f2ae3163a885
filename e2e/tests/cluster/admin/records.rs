//! The test's topics and all records acknowledged in them.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use headwater_client::types::Topic;
use headwater_client::{Client, ProducerConfig, ProducerRecord};
use headwater_e2e::{History, read_all};
use tokio::sync::oneshot;

use super::fleet::{Fleet, TIMEOUT};

/// The topic that receives records during every operation.
pub(crate) const BUSY_TOPIC: &str = "default/busy";
/// These topics receive records only from [`Records::append`].
pub(crate) const IDLE_TOPICS: [&str; 2] = ["default/idle-pair", "default/idle-triple"];
/// Name, partitions and initial replication factor.
pub(crate) const TOPICS: [(&str, u32, i32); 3] = [
    (BUSY_TOPIC, 2, 3),
    (IDLE_TOPICS[0], 1, 2),
    (IDLE_TOPICS[1], 1, 3),
];
/// Number of records initially written to each idle topic: enough that a new replica needs several
/// fetches.
pub(crate) const INITIAL_RECORDS: usize = 1_000;
const PADDING_BYTES: usize = 1_000;
/// Delay between records of the load, so that the log stays small enough to read after each step.
const LOAD_PAUSE: Duration = Duration::from_millis(20);

#[derive(Default)]
pub(crate) struct Records {
    histories: BTreeMap<&'static str, History>,
    /// Number of producers so far, used to make their values unique.
    producer_count: usize,
}

impl Records {
    /// Creates the topics and fills the idle ones.
    pub(crate) async fn create(fleet: &Fleet) -> Records {
        let client = fleet.client().await;
        for (name, partitions, replication_factor) in TOPICS {
            let topic = Topic {
                name: name.to_owned(),
                partitions: partitions as i32,
                replication_factor,
                ..Topic::default()
            };
            client.admin().create_topic_as(topic, false).await.unwrap();
        }
        fleet
            .wait_until_settled(|metadata| metadata.topics.len() == TOPICS.len())
            .await;
        let mut records = Records::default();
        for topic in IDLE_TOPICS {
            records.append(&client, topic, INITIAL_RECORDS).await;
        }
        records
    }

    pub(crate) async fn append(&mut self, client: &Client, topic: &'static str, count: usize) {
        self.producer_count += 1;
        let has_more = move |sent| sent < count;
        let history = produce(
            client.clone(),
            topic,
            self.producer_count,
            Duration::ZERO,
            has_more,
        );
        self.histories
            .entry(topic)
            .or_default()
            .merge(history.await);
    }

    /// Writes to the busy topic while `work` runs, and at least once to each partition.
    pub(crate) async fn under_load(
        &mut self,
        client: &Client,
        work: impl AsyncFnOnce(&mut Records),
    ) {
        self.producer_count += 1;
        let (running, stopped) = oneshot::channel::<()>();
        let has_more = move |sent| sent < partition_count(BUSY_TOPIC) || !running.is_closed();
        let load = tokio::spawn(produce(
            client.clone(),
            BUSY_TOPIC,
            self.producer_count,
            LOAD_PAUSE,
            has_more,
        ));
        work(self).await;
        drop(stopped);
        self.histories
            .entry(BUSY_TOPIC)
            .or_default()
            .merge(load.await.unwrap());
    }

    /// Reads all topics from the start. Returns the number of acknowledged records.
    pub(crate) async fn verify(&self, client: &Client) -> usize {
        for (topic, history) in &self.histories {
            let read = tokio::time::timeout(TIMEOUT, read_all(client, topic)).await;
            let read = read.unwrap_or_else(|_| panic!("{topic} is not read within {TIMEOUT:?}"));
            let violations = history.violations(&read);
            assert!(
                violations.is_empty(),
                "{topic}: {} records acknowledged, {} read, {} faults: {:#?}",
                history.acked_count(),
                read.len(),
                violations.len(),
                &violations[..violations.len().min(5)]
            );
        }
        self.histories.values().map(History::acked_count).sum()
    }
}

fn partition_count(topic: &str) -> usize {
    TOPICS.iter().find(|(name, ..)| *name == topic).unwrap().1 as usize
}

/// Writes round-robin to all partitions with `acks=all`. No record may fail.
async fn produce(
    client: Client,
    topic: &'static str,
    producer_number: usize,
    pause: Duration,
    has_more: impl Fn(usize) -> bool,
) -> History {
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let mut deliveries = Vec::new();
    while has_more(deliveries.len()) {
        let value = Bytes::from(format!("{producer_number}-{}", deliveries.len()));
        let record = ProducerRecord::new(topic, value.clone())
            .partition((deliveries.len() % partition_count(topic)) as u32)
            .header("filling", vec![b'x'; PADDING_BYTES]);
        deliveries.push((value, producer.send(record).await.unwrap()));
        if !pause.is_zero() {
            tokio::time::sleep(pause).await;
        }
    }
    let mut history = History::default();
    for (value, delivery) in deliveries {
        let stored = delivery
            .await
            .unwrap_or_else(|error| panic!("{value:?} for {topic} failed: {error}"));
        history.record_acked(stored.partition, stored.offset.unwrap(), value);
    }
    history
}
