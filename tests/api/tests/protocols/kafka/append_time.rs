//! `message.timestamp.type=LogAppendTime`.

use headwater_api_tests::kafka::produce_responses;
use headwater_proto::v1;
use headwater_wait::Wait;

use super::admin::{create, topic_with_assignments, with_config};
use super::batches::{INVALID_TIMESTAMP, NO_VALIDATION, produce_grpc};
use super::raw::{APPEND_TIME, RawBatch, TIME_MS, record};
use super::several_brokers::three_brokers;
use super::timestamps::list_offset;
use super::topic_settings::update;
use super::*;
use crate::earliest;

const WAIT: Wait = Wait::seconds(30);

async fn create_on_broker_1(kafka: &mut Client) {
    let topic = topic_with_assignments("t", &[(0, &[1])]);
    let topic = with_config(topic, "message.timestamp.type", Some("LogAppendTime"));
    assert_eq!(create(kafka, topic).await, None);
}

/// An old record, and one that is centuries ahead.
fn idempotent_batch() -> Bytes {
    let raw = RawBatch::of(&[record(0, 0), record(1, 10 * TIME_MS)]);
    raw.with(|it| it.producer = (7, 0)).zstd().bytes()
}

/// Returns the error code, the base offset and the log append time.
async fn send(kafka: &mut Client, batch: Bytes) -> (i16, i64, i64) {
    let it = produce_responses(kafka, "t", &[batch]).await.remove(0);
    (it.error_code, it.base_offset, it.log_append_time_ms)
}

async fn timestamps(harness: &mut Harness) -> Vec<i64> {
    let data = harness.fetch("t", 0, earliest()).await.unwrap();
    data.records.iter().flat_map(|it| it.timestamp_ms).collect()
}

fn now_ms() -> i64 {
    std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64
}

#[tokio::test]
async fn producers_consumers_and_lookups_see_the_append_time() {
    let (mut harness, mut kafka) = start(&[]).await;
    create_on_broker_1(&mut kafka).await;
    let before_ms = now_ms();
    let (code, _, first_ms) = send(&mut kafka, idempotent_batch()).await;
    assert_eq!(code, 0);
    assert!((before_ms..=now_ms()).contains(&first_ms), "{first_ms}");
    WAIT.until_blocking("the clock advances", || now_ms() > first_ms);
    let records = vec![message!(Record { timestamp_ms: 5 })];
    let request = message!(ProduceRequest {
        topic: "t",
        records
    });
    let response = harness.producer.produce(request).await.unwrap();
    let second_ms = response.into_inner().acks[0].append_time_ms;
    let expected = [first_ms, first_ms, second_ms];
    assert_eq!(timestamps(&mut harness).await, expected);

    let (_, mut bytes) = fetch(&mut kafka, "t", 0, 0).await;
    let info = kafka_protocol::records::RecordBatchDecoder::decode_batch_info(&mut bytes).unwrap();
    let types: Vec<_> = info.iter().map(|it| it.timestamp_type).collect();
    assert_eq!(
        types,
        [kafka_protocol::records::TimestampType::LogAppend; 2]
    );

    update(
        &mut harness,
        v1::TopicConfig::default(),
        &["config.timestamp_type"],
    )
    .await;
    let mut harness = harness.restart(&[LISTEN]).await;
    let mut kafka = Client::connect(&harness).await;
    for (requested, found) in [
        (TIME_MS, (0, first_ms)),
        (first_ms + 1, (2, second_ms)),
        (-3, (2, second_ms)),
        (second_ms + 1, (-1, -1)),
    ] {
        assert_eq!(list_offset(&mut kafka, "t", requested).await, found);
    }
    assert_eq!(send(&mut kafka, idempotent_batch()).await, (0, 0, first_ms));
    let retried = produce_grpc(&mut harness, idempotent_batch()).await;
    assert_eq!(retried, Ok((0, true)));
    let plain = RawBatch::of(&[record(0, 0)]).bytes();
    assert_eq!(send(&mut kafka, plain).await, (0, 3, -1));
    assert_eq!(timestamps(&mut harness).await[3], TIME_MS);
}

#[tokio::test]
async fn a_client_cannot_set_the_append_time() {
    let forged = RawBatch::of(&[record(0, 0)])
        .with(|it| (it.attributes, it.max_ms) = (APPEND_TIME, TIME_MS + 99))
        .bytes();
    for settings in [&[][..], &[NO_VALIDATION]] {
        let (mut harness, mut kafka) = start(settings).await;
        create_on_broker_1(&mut kafka).await;
        let before_ms = now_ms();
        let rejected = send(&mut kafka, forged.clone()).await;
        assert_eq!(rejected, (INVALID_TIMESTAMP, -1, -1));
        produce_grpc(&mut harness, forged.clone()).await.unwrap();
        update(
            &mut harness,
            v1::TopicConfig::default(),
            &["config.timestamp_type"],
        )
        .await;
        produce_grpc(&mut harness, forged.clone()).await.unwrap();
        assert_eq!(send(&mut kafka, forged.clone()).await, (0, 2, -1));
        let stored = timestamps(&mut harness).await;
        assert!(stored[0] >= before_ms);
        assert_eq!(stored[1..], [TIME_MS; 2]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_forwarded_batch_and_its_retry_get_the_leaders_append_time() {
    let (mut brokers, [mut leader, mut other, _]) = three_brokers("one").await;
    create_on_broker_1(&mut leader).await;
    let attempt = async || {
        let (code, _, append_time_ms) = send(&mut other, idempotent_batch()).await;
        (code == 0).then_some(append_time_ms)
    };
    let time_ms = WAIT.until("the batch is stored", attempt).await;
    assert_eq!(timestamps(&mut brokers[0]).await, [time_ms; 2]);
    for kafka in [&mut leader, &mut other] {
        assert_eq!(send(kafka, idempotent_batch()).await, (0, 0, time_ms));
    }
}
