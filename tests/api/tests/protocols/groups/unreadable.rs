//! Assigned partitions that cannot be read: their start is unknown, their leader is gone, or their
//! topic is deleted.

use headwater_api_tests::cluster::{empty_dir, segment, start_one, wait_for_partitions};
use headwater_proto::v1::consume_response::Message;

use super::*;

/// A member of `billing` that needs no heartbeats.
async fn join(harness: &Harness, topics: &[&str], start: v1::Position) -> Member {
    let open = v1::ConsumeOpen {
        member_id: "m".to_owned(),
        session_timeout_ms: 300_000,
        start: Some(start),
        ..open("billing", topics)
    };
    Member::join(harness, open).await.unwrap()
}

async fn next_message(member: &mut Member) -> Message {
    member.receive().await.unwrap().unwrap()
}

#[tokio::test]
async fn a_failed_lookup_announces_the_requested_start_and_not_offset_0() {
    let mut harness = Harness::start().await;
    let config = v1::TopicConfig {
        cleanup_policy: Some(v1::CleanupPolicy::Compact.into()),
        ..v1::TopicConfig::default()
    };
    harness.create_with("t", 1, config).await.unwrap();
    let records = [v1::Record {
        key: Some("k".into()),
        ..record("v")
    }];
    let request = message!(ProduceRequest {
        topic: "t",
        records
    });
    harness.producer.produce(request).await.unwrap();
    // Empty the segment file, so that reading it fails. In a compacted topic some offsets have no
    // record, so the broker must read this file to find the last record.
    std::fs::write(segment(&harness), []).unwrap();

    let last = position(v1::position::Position::LastN(1));
    for (start, announced) in [(offset(99), (99, None)), (last, (-1, Some(last)))] {
        let mut member = join(&harness, &["t"], start).await;
        let Message::Assignment(assignment) = next_message(&mut member).await else {
            panic!("the assignment does not come first");
        };
        let partition = &assignment.partitions[0];
        assert_eq!((partition.next_offset, partition.start), announced);
        let Message::Data(data) = next_message(&mut member).await else {
            panic!("no error follows the assignment");
        };
        assert!(data.error.is_some(), "{data:?}");
        assert_eq!(data.next_offset, announced.0);
        member.leave().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_is_told_to_reconnect_once_its_leaderless_partition_is_back() {
    let mut brokers = cluster::start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    brokers[0]
        .broker
        .facade()
        .place_coordinators()
        .await
        .unwrap();
    brokers[0].create_replicated("t", 3, 1).await;
    for partition in 0..3 {
        brokers[0].produce("t", partition, &["x"]).await;
    }
    let Harness { dir, broker, .. } = brokers.pop().unwrap();
    let stopped = Some(broker.facade().id());
    broker.stop().await.unwrap();
    wait_for_partitions(&brokers[0], "t", |it| it.leader != stopped).await;
    let mut member = join(&brokers[0], &["t"], earliest()).await;
    member.wait_for_values(2).await;
    assert_eq!(member.positions.values().filter(|it| **it < 0).count(), 1);

    let first = brokers[0].broker.internal_address().unwrap().to_string();
    let _restarted = start_one(dir, "broker-2", ("false", "127.0.0.1:0", &first), &[]).await;
    let draining =
        async { while !matches!(next_message(&mut member).await, Message::Draining(_)) {} };
    let asked = timeout(Duration::from_secs(60), draining).await;
    asked.expect("the broker asks the member to reconnect");
    let mut member = join(&brokers[0], &["t"], earliest()).await;
    member.wait_for_values(3).await;
}

#[tokio::test]
async fn a_pause_that_names_a_deleted_topic_applies_to_the_others() {
    let mut harness = Harness::start().await;
    let topics = ["deleted", "paused", "read"];
    for topic in topics {
        harness.create(topic, 1).await;
    }
    let mut member = join(&harness, &topics, earliest()).await;
    member.receive_until(|it| it.positions.len() == 3).await;
    let request = message!(DeleteTopicRequest { name: "deleted" });
    harness.topics.delete_topic(request).await.unwrap();

    let partitions = vec![
        message!(TopicPartitions {
            topic: "deleted",
            partitions: [0]
        }),
        message!(TopicPartitions { topic: "paused" }),
    ];
    member.send(ClientMessage::Pause(v1::ConsumePause { partitions }));
    // The broker handles a stream's messages in order. So the response to this commit shows that
    // the broker has handled the pause.
    member.commit().await;
    for topic in ["paused", "read"] {
        harness.produce(topic, 0, &[topic]).await;
    }
    member.wait_for_values(1).await;
    member.send(ClientMessage::Pause(v1::ConsumePause::default()));
    member.wait_for_values(2).await;
    assert_eq!(member.values, ["read", "paused"]);
}
