//! Consumers validate their positions with `OffsetForLeaderEpoch`. An undefined result makes them
//! reset their position and skip records.

use headwater_api_tests::cluster::{broker_id, empty_dir, wait_for_partitions};
use headwater_api_tests::tier::small_segments;
use headwater_proto::v1;
use kafka_protocol::messages::OffsetForLeaderEpochRequest;
use kafka_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderPartition, OffsetForLeaderTopic,
};

use super::*;
use crate::cluster::{self};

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

/// Moves the only replica of `t` to `broker`, and returns the partition's new leader epoch.
async fn move_to(broker: &mut Harness) -> usize {
    let id = broker_id(broker);
    wait_for_partitions(broker, "t", |it| it.leader.is_some()).await;
    let request = message!(MovePartitionRequest {
        topic: "t",
        replicas: [id.0 as i32]
    });
    broker.cluster.move_partition(request).await.unwrap();
    wait_for_partitions(broker, "t", |it| {
        it.replicas == [id] && it.leader == Some(id)
    })
    .await;
    cluster::values(std::slice::from_mut(broker), "t", 1).await;
    let image = broker.broker.image();
    let name = broker.broker.facade().topic_name("topic", "t").unwrap();
    image.topic(&name).unwrap().partitions[0].leader_epoch.0 as usize
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_moved_replica_finds_the_end_of_a_tiered_epoch() {
    let bucket = empty_dir();
    let url = format!("fs://{}", bucket.path().display());
    let settings = [
        ("tier.url", &*url),
        ("tier.commit_interval", "250ms"),
        ("storage.retention_check_interval", "200ms"),
    ];
    let mut brokers =
        cluster::start_with(vec![empty_dir(), empty_dir(), empty_dir()], &settings).await;
    let topic = v1::Topic {
        name: "t".to_owned(),
        partitions: 1,
        replication_factor: 1,
        config: Some(small_segments()),
        ..Default::default()
    };
    brokers[0]
        .topics
        .create_topic(message!(CreateTopicRequest { topic }))
        .await
        .unwrap();

    let first = move_to(&mut brokers[0]).await;
    brokers[0].produce("t", 0, &["a", "b"]).await;
    move_to(&mut brokers[1]).await;
    for _ in 0..4 {
        brokers[1].produce("t", 0, &[&"x".repeat(40_000)]).await;
    }
    assert!(brokers[1].settle("t").await[0].local_start_offset > 2);
    move_to(&mut brokers[2]).await;
    assert_eq!(epoch_ends(&brokers[2]).await[first], (first as i32, 2));
}
