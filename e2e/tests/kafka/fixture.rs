//! Brokers with a topic that a Kafka client uses and that Headwater's own client verifies.

use std::collections::BTreeMap;

use headwater_client::types::TopicConfig;
use headwater_client::{Client, ConsumerRecord};
use headwater_e2e::{Broker, BrokerOptions, free_port, read_all, start_cluster};
use tempfile::TempDir;

use crate::client::{ConsumedRecord, Delivery, InputRecord, KafkaClient};

pub(crate) const TOPIC: &str = "orders";
pub(crate) const PARTITIONS: u32 = 2;

/// Name of an environment variable. If it is set, all scenarios run against three brokers, with its
/// value as `listen.kafka_brokers`. With `one`, a client connects to only one of them.
const BROKERS_MODE_VAR: &str = "HEADWATER_KAFKA_BROKERS";

/// Returns whether all three brokers are advertised to clients.
pub(crate) fn advertises_all_brokers() -> bool {
    std::env::var(BROKERS_MODE_VAR).is_ok_and(|mode| mode == "all")
}

pub(crate) struct Fixture {
    pub(crate) broker: Broker,
    /// The other brokers of the cluster, and the directory with their secret.
    _others: Option<(Vec<Broker>, TempDir)>,
    /// The bootstrap address for Kafka clients.
    pub(crate) bootstrap: String,
    pub(crate) client: Client,
}

impl Fixture {
    pub(crate) async fn new() -> Fixture {
        let port = free_port();
        let listen = |port: u16| format!("listen.kafka=127.0.0.1:{port}");
        let Ok(mode) = std::env::var(BROKERS_MODE_VAR) else {
            return Fixture::single_broker(port, vec![listen(port)]).await;
        };
        let ports = [port, free_port(), free_port()];
        let options = |port| BrokerOptions {
            settings: vec![listen(port), format!("listen.kafka_brokers={mode}")],
            ..Default::default()
        };
        let (mut brokers, secret) = start_cluster(ports.map(options));
        let broker = brokers.remove(0);
        Fixture::with_topic(broker, Some((brokers, secret)), port).await
    }

    /// Starts a single broker with custom settings. Clients connect to `port`.
    pub(crate) async fn single_broker(port: u16, settings: Vec<String>) -> Fixture {
        let broker = Broker::start_with(BrokerOptions {
            settings,
            ..Default::default()
        });
        Fixture::with_topic(broker, None, port).await
    }

    async fn with_topic(
        broker: Broker,
        others: Option<(Vec<Broker>, TempDir)>,
        port: u16,
    ) -> Fixture {
        let client = broker.client().await;
        let config = TopicConfig {
            message_bytes_max: Some(2 << 20),
            ..Default::default()
        };
        let admin = client.admin();
        admin
            .create_topic(TOPIC, PARTITIONS, config, false)
            .await
            .unwrap();
        Fixture {
            broker,
            _others: others,
            bootstrap: format!("127.0.0.1:{port}"),
            client,
        }
    }

    /// Produces records with a client, and returns them as they must be read back.
    pub(crate) async fn produce(
        &self,
        client: &KafkaClient,
        codec: &str,
        input: &[InputRecord],
    ) -> Vec<ConsumedRecord> {
        let mut step = client.start(&self.bootstrap, &["produce", TOPIC, codec]);
        step.send(input);
        self.assert_stored(input, step.finish().await).await
    }

    /// Asserts that every record is stored at its acknowledged offset, and returns the records.
    pub(crate) async fn assert_stored(
        &self,
        input: &[InputRecord],
        responses: Vec<Delivery>,
    ) -> Vec<ConsumedRecord> {
        let mut all: BTreeMap<_, _> = self
            .read_all()
            .await
            .into_iter()
            .map(|record| ((record.partition, record.offset), record))
            .collect();
        let mut positions = BTreeMap::new();
        for response in responses {
            match response {
                Delivery::Refused { key, error } => panic!("{key} is rejected: {error}"),
                Delivery::Stored {
                    key,
                    partition,
                    offset,
                } => {
                    let other = positions.insert(key, (partition, offset));
                    assert_eq!(other, None, "one response per record");
                }
            }
        }
        input
            .iter()
            .map(|input| {
                let position = positions
                    .get(&input.key)
                    .unwrap_or_else(|| panic!("{} has no response", input.key));
                let Some(read) = all.remove(position) else {
                    panic!("{} is lost, or shares {position:?}", input.key);
                };
                let expected = ConsumedRecord {
                    partition: input.partition,
                    offset: read.offset,
                    timestamp: input.timestamp.unwrap_or(read.timestamp),
                    key: input.key.clone(),
                    value: input.value.clone(),
                    headers: input.headers.clone(),
                };
                assert!(read == expected, "{} is not as it was sent", input.key);
                read
            })
            .collect()
    }

    /// Reads all records of the topic with Headwater's own client.
    pub(crate) async fn read_all(&self) -> Vec<ConsumedRecord> {
        read_all(&self.client, TOPIC)
            .await
            .into_iter()
            .map(to_consumed)
            .collect()
    }
}

fn to_consumed(record: ConsumerRecord) -> ConsumedRecord {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    let headers = record.headers.iter().map(|header| {
        let value = header.value.as_deref().expect("all have values");
        (header.name.clone(), text(value))
    });
    ConsumedRecord {
        partition: record.partition,
        offset: record.offset,
        timestamp: record.timestamp_ms,
        key: text(&record.key.expect("all have keys")),
        value: record.value.as_deref().map(text),
        headers: headers.collect(),
    }
}

/// Sorts by partition and offset, because clients interleave partitions differently.
pub(crate) fn sorted(mut records: Vec<ConsumedRecord>) -> Vec<ConsumedRecord> {
    records.sort_by_key(|record| (record.partition, record.offset));
    records
}
