//! gRPC's `next_offset` never skips undelivered records, whatever Kafka clients have stored.

use headwater_proto::v1;
use headwater_proto::v1::subscribe_response::Message;

use super::batches::NO_VALIDATION;
use super::raw::{GZIP, RawBatch, record, record_with, varint};
use super::*;
use crate::{offset, proxy};

fn offsets(data: &v1::PartitionData) -> (Vec<i64>, i64) {
    let offsets = data.records.iter().map(|record| record.offset);
    (offsets.collect(), data.next_offset)
}

#[tokio::test]
async fn an_undecodable_batch_is_reported_and_later_records_are_not_skipped() {
    let (mut harness, mut kafka) = start(&[NO_VALIDATION]).await;
    harness.create("t", 1).await;
    let valid = RawBatch::of(&[record(0, 0)]);
    let garbage = valid.clone().with(|it| it.attributes = GZIP);
    let half = RawBatch::of(&[record(0, 0), record(0, 0)]);
    let sent = [&valid, &garbage, &half, &valid].map(RawBatch::bytes);
    produce(&mut kafka, "t", &sent).await;
    for (from, delivered, lost_end) in [
        (0, vec![0], None),
        (1, vec![], Some("2")),
        (2, vec![2], None),
        (3, vec![], Some("4")),
        (4, vec![4], None),
    ] {
        let data = harness.fetch("t", 0, offset(from)).await.unwrap();
        let next_offset = from + delivered.len() as i64;
        assert_eq!(offsets(&data), (delivered, next_offset));
        let reported_end = data
            .error
            .as_ref()
            .map(|error| &*error.metadata["to_offset"]);
        assert_eq!(reported_end, lost_end);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_forwards_records_that_it_would_not_accept_as_plain_records() {
    let mut brokers = proxy::three_brokers().await;
    let headers = [
        varint(1_001),
        [varint(0), varint(-1)].concat().repeat(1_001),
    ];
    let many_headers = RawBatch::of(&[record_with(0, 0, b"v", &headers.concat())]);
    let no_time = RawBatch::of(&[record(0, 0)]).with(|it| (it.base_ms, it.max_ms) = (-1, -1));
    let mut kafka = Client::connect(&brokers[0]).await;
    produce(&mut kafka, "t0", &[many_headers.bytes(), no_time.bytes()]).await;
    for harness in &mut brokers {
        let data = harness.fetch("t0", 0, offset(0)).await.unwrap();
        assert_eq!(offsets(&data), (vec![0, 1], 2));
    }
}

#[tokio::test]
async fn a_subscription_until_latest_does_not_skip_later_records() {
    const BACKLOG: i64 = 40;
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    // The backlog exceeds the transport's buffers, so the broker reads its end after the later records have arrived.
    let large = RawBatch::of(&[record_with(0, 0, &vec![0; 700_000], &[0])]).bytes();
    produce(&mut kafka, "t", &vec![large; BACKLOG as usize]).await;
    let subscriptions = vec![message!(Subscription { topic: "t" })];
    let request = message!(SubscribeRequest {
        subscriptions,
        until_latest: true
    });
    let mut stream = harness
        .consumer
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    harness.produce("t", 0, &["later"]).await;
    let mut next_offset = 0;
    while let Some(response) = stream.message().await.unwrap() {
        if let Some(Message::Data(data)) = response.message {
            assert_eq!(offsets(&data), (vec![next_offset], next_offset + 1));
            next_offset += 1;
        }
    }
    assert_eq!(next_offset, BACKLOG);
}
