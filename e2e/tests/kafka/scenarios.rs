//! Scenarios that every client must pass. Each has its own broker.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use headwater_client::types::TopicConfig;
use headwater_client::{Client, Position, ProducerConfig, ProducerRecord};
use headwater_e2e::free_port;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::client::{ConsumedRecord, Delivery, KafkaClient, TIMEOUT};
use crate::fixture::{self, Fixture, PARTITIONS, TOPIC, sorted};
use crate::proxy::{Fault, KafkaProxy};
pub(crate) use crate::share_groups::a_share_group_delivers_a_released_record_again;

const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];

pub(crate) async fn records_round_trip(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    let mut sent = Vec::new();
    for (codec, start) in CODECS.iter().zip((0..).step_by(10)) {
        let mut records = client.records(start..start + 10);
        // Some clients skip compression unless it saves space.
        records[0].value = Some("schön ".repeat(500));
        records[1].value = None;
        let headers = [("codec", *codec), ("city", "Zürich")];
        records[2].headers = headers
            .map(|(name, value)| (name.into(), value.into()))
            .into();
        sent.extend(fixture.produce(client, codec, &records).await);
    }
    let codecs = CODECS.iter().map(|codec| (*codec).to_owned());
    assert_eq!(compressions(&fixture.client).await, codecs.collect());
    // Look up two timestamps: that of the first record, and one in the middle of a batch.
    for since in [sent[0].timestamp, sent[sent.len() / 2 + 3].timestamp] {
        let sent = sorted(sent.clone());
        let partitions = sent.chunk_by(|one, next| one.partition == next.partition);
        let later = partitions.flat_map(|records| {
            let earlier = records.iter().take_while(|record| record.timestamp < since);
            &records[earlier.count()..]
        });
        let expected: Vec<ConsumedRecord> = later.cloned().collect();
        let (count, since) = (expected.len().to_string(), since.to_string());
        let args = ["read", TOPIC, &count, &since];
        let read = client.run(&fixture.bootstrap, &args).await;
        assert_eq!(sorted(read), expected);
    }
}

/// Returns the compression codecs of the topic's batches.
async fn compressions(client: &Client) -> BTreeSet<String> {
    let consumer = client.consumer().topic(TOPIC, Position::Earliest);
    let mut consumer = consumer.until_latest(true).build().await.unwrap();
    let mut found = BTreeSet::new();
    while let Some(raw) = consumer.next_raw().await.unwrap() {
        let headers = raw.batches.iter().map(|batch| batch.header());
        found.extend(headers.map(|header| header.compression().to_string()));
    }
    found
}

pub(crate) async fn a_one_mebibyte_record_round_trips(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    let mut records = client.records(0..3);
    records[1].value = Some("x".repeat(1 << 20));
    let sent = fixture.produce(client, "none", &records).await;
    let args = ["read", TOPIC, "3", "0"];
    let read = client.run(&fixture.bootstrap, &args).await;
    assert!(sorted(read) == sorted(sent), "what is read differs");
}

pub(crate) async fn a_record_over_the_limit_is_rejected(client: &KafkaClient) {
    const STRICT: &str = "strict";
    let fixture = Fixture::new().await;
    let (admin, limits) = (fixture.client.admin(), TopicConfig::default());
    admin
        .create_topic(STRICT, PARTITIONS, limits, false)
        .await
        .unwrap();
    let mut records = client.records(0..1);
    // Larger than the topic's default limit, but within the clients' limits.
    records[0].value = Some("x".repeat(3 << 19));
    let mut step = client.start(&fixture.bootstrap, &["produce", STRICT, "none"]);
    step.send(&records);
    match &step.finish().await[..] {
        [Delivery::Refused { key, error }] => {
            assert_eq!(*key, records[0].key);
            assert!(error.to_lowercase().contains("large"), "{error}");
        }
        responses => panic!("it should have been rejected: {responses:?}"),
    }
}

pub(crate) async fn a_group_resumes_at_its_committed_offsets(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    let records = client.records(0..100);
    let sent = fixture.produce(client, "none", &records).await;
    let mut read: Vec<ConsumedRecord> = Vec::new();
    for (count, committed) in [("30", 30), ("70", 100)] {
        let args = ["group", TOPIC, count, "billing"];
        read.extend(
            client
                .run::<ConsumedRecord>(&fixture.bootstrap, &args)
                .await,
        );
        let offsets = fixture
            .client
            .admin()
            .group_offsets("billing")
            .await
            .unwrap();
        assert_eq!(offsets.iter().map(|it| it.offset).sum::<i64>(), committed);
    }
    assert_eq!(sorted(read), sorted(sent));
}

pub(crate) async fn a_leaving_members_partitions_are_reassigned(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    let producer = fixture.client.producer(ProducerConfig::new()).unwrap();
    let mut traffic = JoinSet::new();
    traffic.spawn(async move {
        for partition in (0..PARTITIONS).cycle() {
            let record = ProducerRecord::new(TOPIC, "x").key("x");
            producer
                .send(record.partition(partition))
                .await
                .unwrap()
                .await
                .unwrap();
            // Slow enough for a client that commits every record to keep up.
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    });
    let group = |count| client.start(&fixture.bootstrap, &["group", TOPIC, count, "crew"]);
    let mut survivor = group("1000000000");
    survivor
        .next::<ConsumedRecord>()
        .await
        .expect("it reads alone");
    assert_eq!(group("1").finish::<ConsumedRecord>().await.len(), 1);
    // The remaining member resumes both partitions, including the one that was revoked from it.
    let partitions = fixture.client.admin().list_partitions(TOPIC).await.unwrap();
    let mut ends: BTreeMap<_, _> = partitions
        .iter()
        .map(|it| (it.partition as u32, it.high_watermark as u64))
        .collect();
    let deadline = Instant::now() + TIMEOUT;
    while !ends.is_empty() {
        assert!(Instant::now() < deadline, "it does not reach {ends:?}");
        let read: ConsumedRecord = survivor.next().await.expect("it keeps reading");
        ends.retain(|partition, end| *partition != read.partition || read.offset < *end);
    }
}

pub(crate) async fn topics_can_be_administered(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    let week_ms = "604800000";
    let expected = [
        json!({"partitions": 2, "max.message.bytes": "2000000", "retention.ms": week_ms}),
        json!({"partitions": 4, "max.message.bytes": "2000000", "retention.ms": "3600000"}),
        json!({"exists": false}),
    ];
    // A client that knows several brokers may query one that has not yet applied the client's
    // change, so allow several attempts.
    let attempts = if fixture::advertises_all_brokers() {
        10
    } else {
        1
    };
    let mut output: Vec<Value> = Vec::new();
    for attempt in 0..attempts {
        let topic = format!("invoices-{attempt}");
        output = client.run(&fixture.bootstrap, &["admin", &topic]).await;
        if output == expected {
            break;
        }
    }
    assert_eq!(output, expected);
}

pub(crate) async fn a_killed_broker_loses_nothing(client: &KafkaClient) {
    let mut fixture = Fixture::new().await;
    let (first, records) = (client.records(0..100), client.records(100..3_000));
    let mut sent = fixture.produce(client, "none", &first).await;
    let mut reader = client.start(&fixture.bootstrap, &["read", TOPIC, "3000", "0"]);
    // Some clients do not retry the lookup of their first offsets, so the kill waits for the first record.
    let mut read: Vec<ConsumedRecord> = vec![reader.next().await.expect("it reads")];

    let consumer = fixture.client.consumer().topic(TOPIC, Position::Latest);
    let mut arrivals = consumer.build().await.unwrap();
    let mut step = client.start(&fixture.bootstrap, &["produce", TOPIC, "none"]);
    let (before, after) = records.split_at(2_600);
    step.send(before);
    arrivals.next_batch().await.unwrap();
    fixture.broker.kill();
    // A client may stop reading its input while the broker is down. Send from another thread, so
    // that a full pipe does not block the restart.
    std::thread::scope(|scope| {
        scope.spawn(|| step.send(after));
        fixture.broker.restart();
    });

    sent.extend(fixture.assert_stored(&records, step.finish().await).await);
    let stored = fixture.read_all().await;
    if client.is_idempotent {
        assert_eq!(stored.len(), sent.len(), "one copy of each");
        for partition in 0..PARTITIONS {
            let records = sent.iter().filter(|record| record.partition == partition);
            assert!(
                records.is_sorted_by_key(|record| record.offset),
                "{partition} is out of order"
            );
        }
    }
    read.extend(reader.finish().await);
    assert_eq!(read.len(), sent.len());
    for partition in 0..PARTITIONS {
        let [read, stored] = [&read, &stored].map(|records| {
            records
                .iter()
                .filter(|it| it.partition == partition)
                .collect::<Vec<_>>()
        });
        assert!(stored.starts_with(&read), "{partition} is read differently");
    }
}

/// After the topic is recreated, the producer continues its sequence numbers in a partition that
/// has no state for it.
pub(crate) async fn a_producer_survives_a_recreated_topic(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    let mut step = client.start(&fixture.bootstrap, &["produce", TOPIC, "none"]);
    let (before, after) = (client.records(0..4), client.records(4..10));
    step.send(&before);
    fixture
        .assert_stored(&before, step.take(before.len()).await)
        .await;

    let admin = fixture.client.admin();
    admin.delete_topic(TOPIC, None).await.unwrap();
    admin
        .create_topic(TOPIC, PARTITIONS, TopicConfig::default(), false)
        .await
        .unwrap();
    step.send(&after);
    let sent = fixture.assert_stored(&after, step.finish().await).await;
    assert_eq!(sorted(fixture.read_all().await), sorted(sent));
}

pub(crate) async fn a_lost_response_causes_no_duplicate(client: &KafkaClient) {
    let (port, broker_port) = (free_port(), free_port());
    let settings = vec![
        format!("listen.kafka=127.0.0.1:{broker_port}"),
        format!("listen.kafka_advertised=127.0.0.1:{port}"),
    ];
    let fixture = Fixture::single_broker(port, settings).await;
    let proxy = KafkaProxy::start(port, broker_port, Fault::DropProduceResponse);
    let mut records = client.records(0..10);
    // A client that sets timestamps itself may set new ones on a retry.
    records
        .iter_mut()
        .for_each(|record| record.timestamp = None);
    let sent = fixture.produce(client, "none", &records).await;
    assert!(proxy.is_triggered());
    assert_eq!(fixture.read_all().await.len(), sent.len());
}
