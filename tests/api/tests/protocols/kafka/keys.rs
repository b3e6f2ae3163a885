//! A compacted topic accepts only records with a key.

use headwater_api_tests::kafka::produce_responses;
use headwater_api_tests::produce::stream;
use headwater_proto::v1;
use kafka_protocol::messages::ProduceRequest;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};

use super::batches::{INVALID_RECORD, NO_VALIDATION, produce_grpc};
use super::topic_settings::update;
use super::*;
use crate::reason;

const KEY: Option<&str> = Some("k");

async fn start_compacted(settings: &[(&str, &str)]) -> (Harness, Client) {
    let (mut harness, kafka) = start(settings).await;
    let config = v1::TopicConfig {
        cleanup_policy: Some(v1::CleanupPolicy::Compact.into()),
        ..Default::default()
    };
    harness.create_with("t", 2, config).await.unwrap();
    (harness, kafka)
}

pub(super) fn encode(mut builder: BatchBuilder, keys: &[Option<&'static str>]) -> Bytes {
    for key in keys {
        let record = Record {
            key: key.map(Bytes::from),
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap().bytes().clone()
}

fn plain(keys: &[Option<&'static str>]) -> Vec<v1::Record> {
    let record = |key: &Option<&'static str>| v1::Record {
        key: key.map(Bytes::from),
        ..Default::default()
    };
    keys.iter().map(record).collect()
}

#[tokio::test]
async fn a_record_without_a_key_is_rejected_in_every_form_even_without_validation() {
    let keys = [KEY, None, Some(""), None];
    for settings in [&[][..], &[NO_VALIDATION]] {
        let (mut harness, mut kafka) = start_compacted(settings).await;
        for codec in [Compression::None, Compression::Zstd] {
            let batch = encode(BatchBuilder::new(codec), &keys);
            let sent = std::slice::from_ref(&batch);
            let response = produce_responses(&mut kafka, "t", sent).await.remove(0);
            assert_eq!(response.error_code, INVALID_RECORD);
            let indexes = response.record_errors.iter().map(|it| it.batch_index);
            assert_eq!(indexes.collect::<Vec<_>>(), [1, 3]);
            let unary = produce_grpc(&mut harness, batch.clone()).await;
            assert_eq!(unary.unwrap_err(), "KEY_REQUIRED");
            let records = plain(&keys);
            let forms = vec![
                message!(ProduceStreamBatch { batch }),
                message!(ProduceStreamBatch { records }),
            ];
            let rejected = (0, Err("KEY_REQUIRED".to_owned()));
            assert_eq!(
                stream(&mut harness, forms).await,
                [rejected.clone(), rejected]
            );
        }
        let records = plain(&keys);
        let request = message!(ProduceRequest {
            topic: "t",
            records
        });
        let status = harness.producer.produce(request).await.unwrap_err();
        assert_eq!(reason(&status), "KEY_REQUIRED");
        assert_eq!(
            status.message(),
            "topic default/t is compacted, but record 1 has no key: give every record a key, or \
             set the topic's cleanup_policy to delete"
        );
        assert_eq!(fetch(&mut kafka, "t", 0, 0).await.0, 0);
        assert_eq!(harness.values("t", 1).await, [""; 0]);
    }
}

#[tokio::test]
async fn an_empty_key_is_a_key_and_the_check_ends_with_the_policy() {
    let (mut harness, mut kafka) = start_compacted(&[]).await;
    let batch = |key| encode(BatchBuilder::new(Compression::Lz4), &[key]);
    assert_eq!(produce(&mut kafka, "t", &[batch(Some(""))]).await, [(0, 0)]);
    let records = plain(&[Some("")]);
    let acks = stream(&mut harness, vec![message!(ProduceStreamBatch { records })]).await;
    assert_eq!(acks, [(0, Ok(1))]);
    update(
        &mut harness,
        v1::TopicConfig::default(),
        &["config.cleanup_policy"],
    )
    .await;
    assert_eq!(produce(&mut kafka, "t", &[batch(None)]).await, [(0, 2)]);
}

#[tokio::test]
async fn a_rejected_batch_uses_no_sequence_numbers() {
    const NOT_ENOUGH_REPLICAS: i16 = 19;
    let (_harness, mut kafka) = start_compacted(&[]).await;
    let mut send = async |batches: &[(i64, i16, i32, Option<&'static str>)]| {
        let encode = |&(id, epoch, base_sequence, key)| {
            let producer = ProducerIdentity {
                id,
                epoch,
                base_sequence,
            };
            encode(
                BatchBuilder::new(Compression::None).producer(producer),
                &[key],
            )
        };
        let batches: Vec<_> = batches.iter().map(encode).collect();
        produce(&mut kafka, "t", &batches).await
    };
    let stored = send(&[(7, 0, 0, KEY), (7, 0, 1, None), (7, 0, 2, KEY)]).await;
    assert_eq!(stored, [(0, 0), (INVALID_RECORD, -1), (OUT_OF_ORDER, -1)]);
    // Clients then renumber their batches, or start a new epoch.
    assert_eq!(
        send(&[(7, 0, 1, KEY), (7, 1, 0, KEY)]).await,
        [(0, 1), (0, 2)]
    );

    // After a rejected first batch, the second is stored at once or when it is resent.
    let stored = send(&[(8, 0, 0, None), (8, 0, 1, KEY)]).await;
    assert_eq!(stored[0], (INVALID_RECORD, -1));
    assert!(
        matches!(stored[1], (0, 3) | (NOT_ENOUGH_REPLICAS, -1)),
        "{stored:?}"
    );
    assert_eq!(send(&[(8, 0, 1, KEY)]).await, [(0, 3)]);
}

#[tokio::test]
async fn one_response_lists_at_most_10000_records() {
    let (_harness, mut kafka) = start_compacted(&[]).await;
    let batch = encode(BatchBuilder::new(Compression::Zstd), &vec![None; 40_000]);
    let part = |index| {
        let part = PartitionProduceData::default().with_index(index);
        part.with_records(Some(batch.clone()))
    };
    let topic = TopicProduceData::default()
        .with_name(topic_name("t"))
        .with_partition_data(vec![part(0), part(1)]);
    let request = ProduceRequest::default().with_acks(-1);
    let response = kafka.call(12, &request.with_topic_data(vec![topic])).await;
    let parts = response.responses[0].partition_responses.iter();
    let listed: Vec<_> = parts
        .map(|it| (it.error_code, it.record_errors.len()))
        .collect();
    assert_eq!(listed, [(INVALID_RECORD, 10_000), (INVALID_RECORD, 0)]);
}
