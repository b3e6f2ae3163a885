//! Requests that identify topics by id.

use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{ApiKey, FetchRequest, ProduceRequest};
use tokio::io::{AsyncRead, AsyncWrite};
use uuid::Uuid;

use super::Client;
use crate::batch;

/// The results of Produce and Fetch for partition 0.
#[derive(Debug, PartialEq)]
pub struct Results {
    pub error_codes: [i16; 2],
    pub high_watermark: i64,
}

/// Produces a record and fetches it.
pub async fn use_topic_id(
    kafka: &mut Client<impl AsyncRead + AsyncWrite + Unpin>,
    id: Uuid,
) -> Results {
    let records = Some(batch(&["a"]).bytes().clone());
    let topic = TopicProduceData::default()
        .with_topic_id(id)
        .with_partition_data(vec![PartitionProduceData::default().with_records(records)]);
    let request = ProduceRequest::default()
        .with_acks(-1)
        .with_topic_data(vec![topic]);
    let produced = kafka.call(13, &request).await.responses.remove(0);

    let topic = FetchTopic::default()
        .with_topic_id(id)
        .with_partitions(vec![FetchPartition::default()]);
    let request = FetchRequest::default().with_topics(vec![topic]);
    let fetched = kafka.call(18, &request).await.responses.remove(0);

    let ids = [produced.topic_id, fetched.topic_id];
    assert_eq!(ids, [id; 2]);
    Results {
        error_codes: [
            produced.partition_responses[0].error_code,
            fetched.partitions[0].error_code,
        ],
        high_watermark: fetched.partitions[0].high_watermark,
    }
}

/// Commits offset 0 of partition 0 for the group `z`, and fetches it. Returns both error codes.
pub async fn use_topic_id_for_offsets(
    kafka: &mut Client<impl AsyncRead + AsyncWrite + Unpin>,
    id: Uuid,
) -> [i16; 2] {
    const VERSION: i16 = 10;
    const MINUS_ONE: &[u8] = &[0xff; 4];
    let group: &[u8] = b"\x02z";
    let partition = [&[2], id.as_bytes().as_slice(), &[2, 0, 0, 0, 0]].concat();
    // The generation, an empty member id and no instance id; then the offset and its leader epoch.
    let commit = [
        group,
        MINUS_ONE,
        &[1, 0],
        &partition,
        &[0; 8],
        MINUS_ONE,
        &[0; 4],
    ]
    .concat();
    // One group, with no member id and no epoch.
    let fetch = [&[2], group, &[0], MINUS_ONE, &partition, &[0; 4]].concat();
    let committed = kafka
        .call_with_body(ApiKey::OffsetCommit, VERSION, &commit)
        .await;
    let fetched = kafka
        .call_with_body(ApiKey::OffsetFetch, VERSION, &fetch)
        .await;
    // After the partition's code come empty tagged fields, and in OffsetFetch the group's code.
    [(committed, 3), (fetched, 6)].map(|(response, trailing)| {
        let code = &response[response.len() - trailing - 2..];
        i16::from_be_bytes([code[0], code[1]])
    })
}
