//! Idempotent producers that a partition does not know, and large numbers of producers.

use headwater_api_tests::fixtures::fixture;
use headwater_api_tests::tier::WAIT;
use headwater_core::metadata::KAFKA_LEVEL;
use headwater_proto::v1;
use headwater_wait::{Wait, observe};
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{InitProducerIdRequest, ProduceRequest};

use super::raw::{RawBatch, record};
use super::*;
use crate::{cluster, proxy};

const CORRUPT_MESSAGE: i16 = 2;
const NOT_ENOUGH_REPLICAS: i16 = 19;

fn idempotent_batch(id: i64, sequence: i32) -> Bytes {
    RawBatch::of(&[record(0, 0)])
        .with(|it| it.producer = (id, sequence))
        .bytes()
}

async fn init_producer(kafka: &mut Client) -> i64 {
    let request = InitProducerIdRequest::default().with_transactional_id(None);
    let response = kafka.call(4, &request).await;
    assert_eq!(response.error_code, 0);
    response.producer_id.0
}

async fn recreate(harness: &mut Harness, topic: &str) {
    let request = message!(DeleteTopicRequest { name: topic });
    harness.topics.delete_topic(request).await.unwrap();
    harness.create(topic, 1).await;
}

#[tokio::test]
async fn producers_survive_a_recreated_topic() {
    let (mut harness, mut kafka) = start(&[]).await;
    let older = init_producer(&mut kafka).await;
    harness.create("t", 1).await;
    let younger = init_producer(&mut kafka).await;
    let first = [idempotent_batch(older, 0), idempotent_batch(younger, 0)];
    assert_eq!(produce(&mut kafka, "t", &first).await, [(0, 0), (0, 1)]);
    recreate(&mut harness, "t").await;
    let sent = [1, 2, 1, 4].map(|sequence| idempotent_batch(older, sequence));
    let stored = produce(&mut kafka, "t", &sent).await;
    assert_eq!(stored, [(0, 0), (0, 1), (0, 0), (OUT_OF_ORDER, -1)]);
    let mut reconnected = Client::connect(&harness).await;
    let stored = produce(&mut reconnected, "t", &[idempotent_batch(younger, 1)]).await;
    assert_eq!(stored, [(0, 2)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn producers_with_ids_from_different_brokers_survive_a_recreated_topic() {
    let mut brokers = proxy::three_brokers().await;
    let mut producers = Vec::new();
    for (offset, harness) in (0..).zip(&brokers) {
        let mut kafka = Client::connect(harness).await;
        let id = init_producer(&mut kafka).await;
        assert_eq!(
            produce(&mut kafka, "t0", &[idempotent_batch(id, 0)]).await,
            [(0, offset)]
        );
        producers.push((kafka, id));
    }
    recreate(&mut brokers[0], "t0").await;
    let revision = brokers[0].broker.image().revision();
    for harness in &brokers {
        Wait::seconds(60)
            .until("the recreated topic", async || {
                harness.broker.image().revision() >= revision
            })
            .await;
        cluster::wait_for_partitions(harness, "t0", |partition| partition.isr.len() == 3).await;
        harness.broker.metadata().wait_reconciled().await;
    }
    for (offset, (kafka, id)) in (0..).zip(&mut producers) {
        assert_eq!(
            produce(kafka, "t0", &[idempotent_batch(*id, 1)]).await,
            [(0, offset)]
        );
    }
}

/// This differs from Kafka, which stores the second batch and then rejects the first permanently.
#[tokio::test]
async fn a_batch_does_not_overtake_a_rejected_one_in_a_new_topic() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    for (id, first) in [(1, 0), (2, 40)] {
        let mut damaged = idempotent_batch(id, first).to_vec();
        *damaged.last_mut().unwrap() ^= 1;
        let sent = [damaged.into(), idempotent_batch(id, first + 1)];
        let stored = produce(&mut kafka, "t", &sent).await;
        assert_eq!(stored, [(CORRUPT_MESSAGE, -1), (NOT_ENOUGH_REPLICAS, -1)]);
        let late = produce(&mut kafka, "t", &[idempotent_batch(id, first + 2)]).await;
        assert_eq!(late, [(NOT_ENOUGH_REPLICAS, -1)]);
        let sent = [0, 1, 2].map(|n| idempotent_batch(id, first + n));
        let stored = produce(&mut kafka, "t", &sent).await;
        assert_eq!(stored, [0, 1, 2].map(|n| (0, 3 * (id - 1) + n)));
    }
}

/// This differs from Kafka, which accepts the first attempt even though a former leader may have
/// rejected an earlier batch of the producer.
#[tokio::test]
async fn after_a_leader_change_an_unknown_producer_resumes_with_its_retry() {
    let (mut harness, _) = start(&[]).await;
    harness.create("t", 1).await;
    let harness = harness.restart(&[LISTEN]).await;
    let mut kafka = Client::connect(&harness).await;
    let sent = [idempotent_batch(1, 7), idempotent_batch(1, 8)];
    assert_eq!(
        produce(&mut kafka, "t", &sent).await,
        [(NOT_ENOUGH_REPLICAS, -1); 2]
    );
    assert_eq!(produce(&mut kafka, "t", &sent).await, [(0, 0), (0, 1)]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs CPU time for 100,000 producers"]
async fn exhaustive_a_hundred_thousand_producers_write_and_the_first_keeps_its_deduplication() {
    const PRODUCERS: i64 = 100_000;
    const IN_FLIGHT: i64 = 1_000;
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    for first in (0..PRODUCERS).step_by(IN_FLIGHT as usize) {
        let ids = first..first + IN_FLIGHT;
        let sent: Vec<_> = ids.clone().map(|id| idempotent_batch(id, 0)).collect();
        let expected: Vec<_> = ids.map(|offset| (0, offset)).collect();
        assert_eq!(produce(&mut kafka, "t", &sent).await, expected);
    }
    let harness = harness.restart(&[LISTEN]).await;
    let mut kafka = Client::connect(&harness).await;
    let stored = produce(
        &mut kafka,
        "t",
        &[idempotent_batch(0, 0), idempotent_batch(0, 1)],
    )
    .await;
    assert_eq!(stored, [(0, 0), (0, PRODUCERS)]);
}

#[tokio::test]
async fn an_upgraded_cluster_raises_its_feature_level_for_the_1001st_producer() {
    let settings = [LISTEN, ("form", "false")];
    let mut harness = Harness::start_on(fixture("data-0.1-level-3"), &settings).await;
    harness.create("new", 1).await;
    let mut kafka = Client::connect(&harness).await;
    let sent: Vec<_> = (0..1_000).map(|id| idempotent_batch(id, 0)).collect();
    assert_eq!(produce(&mut kafka, "new", &sent).await[999], (0, 999));
    assert!(harness.broker.image().feature_level() < KAFKA_LEVEL);
    let one_more = [idempotent_batch(1_000, 0)];
    WAIT.until("the retry is stored", async || {
        let stored = produce(&mut kafka, "new", &one_more).await;
        observe(stored, |stored| stored[0] == (0, 1_000))
    })
    .await;
    assert_eq!(harness.broker.image().feature_level(), KAFKA_LEVEL);
}

/// The topic is recreated, and the client learns its new id between two batches.
#[tokio::test]
async fn a_batch_does_not_overtake_one_that_was_sent_to_the_deleted_topics_id() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let old_id = metadata(&mut kafka, None).await.topics[0].topic_id;
    recreate(&mut harness, "t").await;
    let new_id = metadata(&mut kafka, None).await.topics[0].topic_id;
    let mut send = async |topic_id, sequence| {
        let partition = PartitionProduceData::default();
        let partition = partition.with_records(Some(idempotent_batch(1, sequence)));
        let topic = TopicProduceData::default()
            .with_topic_id(topic_id)
            .with_partition_data(vec![partition]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_topic_data(vec![topic]);
        let response = &kafka.call(13, &request).await.responses[0].partition_responses[0];
        (response.error_code, response.base_offset)
    };
    assert_eq!(send(old_id, 2).await, (UNKNOWN_TOPIC_ID, -1));
    assert_eq!(send(new_id, 3).await, (NOT_ENOUGH_REPLICAS, -1));
    assert_eq!(send(new_id, 2).await, (0, 0));
    assert_eq!(send(new_id, 3).await, (0, 1));
}
