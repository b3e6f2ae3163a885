//! Requests that identify topics by id. The test client lacks version 10 of the offset APIs, which
//! `e2e/tests/kafka_protocol` compares with Kafka.

use headwater_proto::v1;
use kafka_protocol::messages::ProduceRequest;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use tokio::io::{AsyncRead, AsyncWrite};

use super::*;

/// The results of Produce and Fetch for partition 0.
#[derive(Debug, PartialEq)]
pub(in super::super) struct Results {
    pub(in super::super) error_codes: [i16; 2],
    high_watermark: i64,
}

/// Produces a record and fetches it.
pub(in super::super) async fn use_topic_id(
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

#[tokio::test]
async fn the_id_of_a_deleted_topic_does_not_reach_a_new_topic_of_the_same_name() {
    let served = Results {
        error_codes: [0; 2],
        high_watermark: 1,
    };
    let unknown = Results {
        error_codes: [UNKNOWN_TOPIC_ID; 2],
        high_watermark: -1,
    };
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let old_id = metadata(&mut kafka, None).await.topics[0].topic_id;
    assert_eq!(use_topic_id(&mut kafka, old_id).await, served);

    let request = v1::DeleteTopicRequest {
        name: "t".into(),
        topic_id: old_id.to_string(),
    };
    harness.topics.delete_topic(request).await.unwrap();
    harness.create("t", 1).await;
    assert_eq!(use_topic_id(&mut kafka, old_id).await, unknown);
    let new_id = metadata(&mut kafka, None).await.topics[0].topic_id;
    assert_eq!(use_topic_id(&mut kafka, new_id).await, served);
}
