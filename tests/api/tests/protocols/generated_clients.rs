//! The API as seen by clients generated from the proto files alone, with default options.

use prost::Message as _;
use tokio_stream::StreamExt as _;

use super::*;

direct_and_forwarded!(
    a_large_backlog_arrives_in_responses_that_every_client_accepts,
    a_recreated_topic_is_not_mistaken_for_the_old_one,
    a_partition_that_is_named_twice_is_rejected,
    oversized_requests_are_rejected_with_a_reason,
);

/// The default maximum message size of gRPC clients.
const CLIENT_BYTES_MAX: usize = 4 << 20;

fn fetch(topic: &str, offset: i64) -> v1::FetchRequest {
    v1::FetchRequest {
        partitions: vec![v1::FetchPartition {
            topic: topic.to_owned(),
            position: Some(position(v1::position::Position::Offset(offset))),
            ..v1::FetchPartition::default()
        }],
        ..v1::FetchRequest::default()
    }
}

fn batch_of(compression: Compression, records: usize, bytes: usize) -> Batch {
    let mut builder = BatchBuilder::new(compression);
    for _ in 0..records {
        let record = Record {
            value: Some(vec![7; bytes].into()),
            timestamp_ms: 1,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap()
}

async fn produce_batch(harness: &mut Harness, topic: &str, batch: Bytes) {
    let request = ProduceRequest {
        topic: topic.to_owned(),
        partition: Some(0),
        batch,
        ..ProduceRequest::default()
    };
    harness.producer.produce(request).await.unwrap();
}

async fn a_large_backlog_arrives_in_responses_that_every_client_accepts(mut harness: Harness) {
    harness.create("t", 1).await;
    // Decodes to 15 MiB.
    let zeros = batch_of(Compression::Zstd, 15, 1 << 20);
    produce_batch(&mut harness, "t", zeros.bytes().clone()).await;
    for _ in 0..8 {
        let plain = batch_of(Compression::None, 10, 90_000);
        produce_batch(&mut harness, "t", plain.bytes().clone()).await;
    }
    let mut next = 0;
    while next < 95 {
        let response = harness.consumer.fetch(fetch("t", next)).await.unwrap();
        let response = response.into_inner();
        assert!(response.encoded_len() < CLIENT_BYTES_MAX);
        let data = &response.partitions[0];
        assert_eq!(data.records[0].offset, next);
        assert_eq!(data.next_offset, next + data.records.len() as i64);
        next = data.next_offset;
    }
    let subscribe = v1::SubscribeRequest {
        subscriptions: vec![v1::Subscription {
            topic: "t".to_owned(),
            ..v1::Subscription::default()
        }],
        until_latest: true,
        ..v1::SubscribeRequest::default()
    };
    let messages = harness.consumer.subscribe(subscribe).await.unwrap();
    let messages: Vec<_> = messages.into_inner().collect().await;
    for message in &messages {
        assert!(message.as_ref().unwrap().encoded_len() < CLIENT_BYTES_MAX);
    }
}

#[tokio::test]
async fn undecodable_records_are_reported_exactly_and_can_be_skipped() {
    let mut harness = Harness::start_with(&[("produce.validate_batches", "false")]).await;
    harness.create("t", 1).await;
    harness.produce("t", 0, &["before"]).await;
    let intact = batch_of(Compression::Gzip, 50, 100);
    let mut damaged = intact.bytes().to_vec();
    // Corrupt the data after the batch header and the gzip header, and fix the checksum, as a
    // broken client would.
    damaged[61 + 12..].fill(0xff);
    let crc = crc32c::crc32c(&damaged[21..]);
    damaged[17..21].copy_from_slice(&crc.to_be_bytes());
    produce_batch(&mut harness, "t", damaged.into()).await;
    harness.produce("t", 0, &["after"]).await;
    let response = harness.consumer.fetch(fetch("t", 1)).await.unwrap();
    let error = response.into_inner().partitions.remove(0).error.unwrap();
    let detail = |name| error.metadata[name].as_str();
    assert_eq!(error.reason, "DATA_LOSS");
    assert_eq!((detail("from_offset"), detail("to_offset")), ("1", "51"));
    let mut subscribe = v1::SubscribeRequest {
        subscriptions: vec![v1::Subscription {
            topic: "t".to_owned(),
            ..v1::Subscription::default()
        }],
        until_latest: true,
        ..v1::SubscribeRequest::default()
    };
    let read = |harness: &Harness, subscribe: v1::SubscribeRequest| {
        let mut consumer = harness.consumer.clone();
        async move {
            let messages = consumer.subscribe(subscribe).await.unwrap();
            let messages: Vec<_> = messages.into_inner().collect().await;
            messages
                .into_iter()
                .map(|message| match message {
                    Ok(message) => match message.message {
                        Some(v1::subscribe_response::Message::Data(data)) => {
                            (data.records.len(), data.next_offset, data.error.is_some())
                        }
                        other => panic!("{other:?}"),
                    },
                    Err(status) => panic!("{}", reason(&status)),
                })
                .collect::<Vec<_>>()
        }
    };
    subscribe.skip_unreadable = true;
    let all = read(&harness, subscribe).await;
    assert_eq!(all, [(1, 1, false), (0, 51, true), (1, 52, false)]);
}

async fn a_recreated_topic_is_not_mistaken_for_the_old_one(mut harness: Harness) {
    harness.create("t", 1).await;
    harness.produce("t", 0, &["a", "b"]).await;
    let response = harness.consumer.fetch(fetch("t", 0)).await.unwrap();
    let old = response.into_inner().partitions.remove(0);
    assert_eq!(old.topic, "default/t");
    let subscribe = v1::SubscribeRequest {
        subscriptions: vec![v1::Subscription {
            topic: "t".to_owned(),
            ..v1::Subscription::default()
        }],
        ..v1::SubscribeRequest::default()
    };
    let messages = harness.consumer.subscribe(subscribe).await.unwrap();
    let mut messages = messages.into_inner();
    messages.next().await.unwrap().unwrap();
    let delete = v1::DeleteTopicRequest {
        name: "t".to_owned(),
        ..v1::DeleteTopicRequest::default()
    };
    harness.topics.delete_topic(delete).await.unwrap();
    let ended = messages.next().await.unwrap().unwrap_err();
    assert_eq!(reason(&ended), "TOPIC_NOT_FOUND");
    harness.create("t", 1).await;
    harness.produce("t", 0, &["c", "d", "e"]).await;
    let mut request = fetch("t", old.next_offset);
    request.partitions[0].topic_id = old.topic_id.clone();
    let response = harness.consumer.fetch(request).await.unwrap();
    let error = response.into_inner().partitions.remove(0).error.unwrap();
    assert_eq!(error.reason, "TOPIC_REPLACED");
    assert_ne!(error.metadata["topic_id"], old.topic_id);
}

async fn a_partition_that_is_named_twice_is_rejected(mut harness: Harness) {
    harness.create("t", 1).await;
    let entry = v1::PartitionPosition::default();
    let subscribe = v1::SubscribeRequest {
        subscriptions: vec![v1::Subscription {
            topic: "t".to_owned(),
            partitions: vec![entry, entry],
            ..v1::Subscription::default()
        }],
        ..v1::SubscribeRequest::default()
    };
    let status = harness.consumer.subscribe(subscribe).await.unwrap_err();
    assert_eq!(reason(&status), "INVALID_FIELD");
    assert!(status.message().contains("named twice"), "{status}");
}

async fn oversized_requests_are_rejected_with_a_reason(mut harness: Harness) {
    harness.create("t", 1).await;
    let large = ProduceRequest {
        topic: "t".to_owned(),
        batch: vec![0; 20 << 20].into(),
        ..ProduceRequest::default()
    };
    let status = harness.producer.produce(large).await.unwrap_err();
    assert_eq!(reason(&status), "REQUEST_TOO_LARGE");
    let large = v1::GetTopicRequest {
        name: "x".repeat(5 << 20),
    };
    let status = harness.topics.get_topic(large).await.unwrap_err();
    assert_eq!(reason(&status), "REQUEST_TOO_LARGE");
}
