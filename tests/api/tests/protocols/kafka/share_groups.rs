//! Share sessions. `e2e/tests/kafka_protocol` compares single requests with Kafka.

use headwater_api_tests::kafka::{share_accept, share_fetch};
use headwater_proto::v1::DeliveryOutcome::Release;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::share_fetch_request::FetchPartition;
use uuid::Uuid;

use super::{Client, Harness, metadata, start};

async fn start_with_job() -> (Harness, Client, Uuid) {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("jobs", 1).await;
    harness.produce("jobs", 0, &["tea"]).await;
    harness
        .declare("jobs", &["jobs"], Default::default())
        .await
        .unwrap();
    let topic = metadata(&mut kafka, Some(&["jobs"])).await.topics[0].topic_id;
    (harness, kafka, topic)
}

/// Acquires a record of the group `jobs`, and returns its delivery count.
async fn acquire(kafka: &mut Client, member: &'static str, topic: Uuid) -> i16 {
    let response = kafka.call(1, &share_fetch("jobs", member, topic)).await;
    response.responses[0].partitions[0].acquired_records[0].delivery_count
}

async fn accept(kafka: &mut Client, member: &'static str, topic: Uuid) -> i16 {
    let response = kafka.call(1, &share_accept("jobs", member, topic)).await;
    response.responses[0].partitions[0].error_code
}

#[tokio::test]
async fn a_closed_connection_releases_its_records_before_their_locks_expire() {
    let (harness, mut first, topic) = start_with_job().await;
    assert_eq!(acquire(&mut first, "first", topic).await, 1);
    drop(first);
    assert_eq!(
        acquire(&mut Client::connect(&harness).await, "second", topic).await,
        2
    );
}

#[tokio::test]
async fn a_member_finishes_a_grpc_workers_record_only_after_acquiring_it() {
    let (harness, mut kafka, topic) = start_with_job().await;
    let held = harness.pull("jobs", 1).await;
    let response = kafka.call(1, &share_fetch("jobs", "\0owner", topic)).await;
    assert_eq!(response.error_code, ResponseError::InvalidRequest.code());
    kafka
        .call(1, &share_fetch("jobs", "member", topic).with_max_records(0))
        .await;
    assert_eq!(
        accept(&mut kafka, "member", topic).await,
        ResponseError::InvalidRecordState.code()
    );

    assert_eq!(harness.acknowledge("jobs", &held, Release).await, [""; 0]);
    assert_eq!(acquire(&mut kafka, "member", topic).await, 2);
    assert_eq!(accept(&mut kafka, "member", topic).await, 0);
    harness.await_backlog("jobs", 0).await;
}

#[tokio::test]
async fn a_session_that_outgrows_its_limit_is_closed() {
    let (_harness, mut kafka) = start(&[]).await;
    let mut codes = Vec::new();
    for (epoch, indexes) in [(0, 0..1), (1, 1..10_001), (2, 0..1)] {
        let mut request = share_fetch("jobs", "member", Uuid::max())
            .with_share_session_epoch(epoch)
            .with_max_wait_ms(0);
        request.topics[0].partitions = indexes
            .map(|it| FetchPartition::default().with_partition_index(it))
            .collect();
        codes.push(ResponseError::try_from_code(
            kafka.call(1, &request).await.error_code,
        ));
    }
    assert_eq!(
        codes,
        [
            None,
            Some(ResponseError::ShareSessionLimitReached),
            Some(ResponseError::ShareSessionNotFound)
        ]
    );
}
