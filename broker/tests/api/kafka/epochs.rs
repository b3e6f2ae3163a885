//! Consumers validate their positions with `OffsetForLeaderEpoch`. An undefined result makes them
//! reset their position and skip records.

use kafka_protocol::messages::OffsetForLeaderEpochRequest;
use kafka_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderPartition, OffsetForLeaderTopic,
};

use super::*;

/// Returns the results for epochs 0 to 4.
async fn epoch_ends(harness: &Harness) -> Vec<(i32, i64)> {
    let partitions =
        (0..5).map(|epoch| OffsetForLeaderPartition::default().with_leader_epoch(epoch));
    let topic = OffsetForLeaderTopic::default()
        .with_topic(topic_name("t"))
        .with_partitions(partitions.collect());
    let request = OffsetForLeaderEpochRequest::default().with_topics(vec![topic]);
    let response = Client::connect(harness).await.call(4, &request).await;
    response.topics[0]
        .partitions
        .iter()
        .map(|end| (end.leader_epoch, end.end_offset))
        .collect()
}

#[tokio::test]
async fn every_started_epoch_has_an_end_even_without_records() {
    const UNDEFINED: (i32, i64) = (-1, -1);
    let (mut harness, _) = start(&[]).await;
    harness.create("t", 1).await;
    assert_eq!(epoch_ends(&harness).await[..2], [(0, 0), UNDEFINED]);
    // Each restart starts a new epoch.
    let mut harness = harness.restart(&[LISTEN]).await;
    harness.produce("t", 0, &["a", "b"]).await;
    let harness = harness.restart(&[LISTEN]).await.restart(&[LISTEN]).await;
    assert_eq!(
        epoch_ends(&harness).await,
        [(0, 0), (1, 2), (1, 2), (3, 2), UNDEFINED]
    );
}
