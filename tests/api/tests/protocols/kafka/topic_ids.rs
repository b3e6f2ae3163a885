//! Requests that identify topics by id.

use headwater_api_tests::kafka::{Results, use_topic_id};
use headwater_proto::v1;

use super::*;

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
