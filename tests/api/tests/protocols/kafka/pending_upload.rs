//! `ListOffsets` 11 finds the first offset that is not yet in the tier (KIP-1023).

use bytes::BytesMut;
use headwater_api_tests::tier::{FS, small_segments};
use headwater_proto::v1;
use kafka_protocol::messages::{ApiKey, ListOffsetsResponse};
use kafka_protocol::protocol::{Decodable as _, Encodable as _};

use super::*;

const EARLIEST_PENDING_UPLOAD: i64 = -6;
const NO_OFFSET: i64 = -1;

async fn pending_upload(kafka: &mut Client, topic: &str) -> i64 {
    let partition = ListOffsetsPartition::default().with_timestamp(EARLIEST_PENDING_UPLOAD);
    let topic = ListOffsetsTopic::default()
        .with_name(topic_name(topic))
        .with_partitions(vec![partition]);
    // The `kafka-protocol` crate ends at version 10, which has the same fields.
    let mut body = BytesMut::new();
    let request = ListOffsetsRequest::default().with_topics(vec![topic]);
    request.encode(&mut body, 10).unwrap();
    let mut body = kafka.call_with_body(ApiKey::ListOffsets, 11, &body).await;
    let response = ListOffsetsResponse::decode(&mut body, 10).unwrap();
    let partition = &response.topics[0].partitions[0];
    assert_eq!(partition.error_code, 0);
    partition.offset
}

async fn delete_before(harness: &mut Harness, before_offset: i64) {
    let request = v1::DeleteRecordsRequest {
        topic: "t".to_owned(),
        partitions: vec![v1::DeleteRecordsPartition {
            partition: 0,
            before_offset,
        }],
    };
    harness.topics.delete_records(request).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_offset_is_the_tiers_end_or_a_later_log_start() {
    let (mut harness, mut kafka) = start(&FS).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.produce("t", 0, &["a", "b"]).await;
    delete_before(&mut harness, 1).await;
    assert_eq!(pending_upload(&mut kafka, "t").await, 1);

    harness.fill("t", 0, 0..300).await;
    let tier_end = harness.settle("t").await[0].tier_end_offset.unwrap();
    assert!((2..302).contains(&tier_end), "{tier_end}");
    assert_eq!(pending_upload(&mut kafka, "t").await, tier_end);
    delete_before(&mut harness, tier_end + 1).await;
    assert_eq!(pending_upload(&mut kafka, "t").await, tier_end + 1);

    let local = v1::TopicConfig {
        tiering: Some(false),
        ..Default::default()
    };
    harness.create_with("local", 1, local).await.unwrap();
    assert_eq!(pending_upload(&mut kafka, "local").await, NO_OFFSET);
}
