//! Tests replicas of several brokers in one process, connected by sockets. Each test builds the
//! images itself instead of running a quorum.

mod node;
mod relay;

use headwater_core::ids::{BrokerEpoch, PartitionIdx};
use headwater_core::metadata::{Command, Image, TopicConfig, UpdateTopic};
use headwater_core::replica::{Acks, LogMatch, Peer, Rejection};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use uuid::Uuid;

use self::node::{Nodes, TOPIC, cluster, peer};
use crate::limits::MESSAGE_BYTES_MAX;
use crate::partition::shown::Published;

fn key(index: u32) -> PartitionKey {
    TOPIC.partition(PartitionIdx(index))
}

#[test]
fn a_follower_takes_over_its_leaders_log_byte_for_byte() {
    let image = cluster(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    // Small batches, and one that needs its own frame.
    for bytes in [10, 1_000, 200_000, 1] {
        let stored = nodes.run(leader.append(key(0), Acks::All, bytes));
        stored.unwrap();
    }
    let end = Offset::new(4);
    nodes.run(follower.until(key(0), |shown| shown.view.end() == end));
    assert_eq!(follower.bytes(key(0)), leader.bytes(key(0)));
    nodes.run(follower.until(key(0), |shown| shown.high_watermark == end));
    let appended_ms = |shown: &Published| shown.view.latest_append_ms(end);
    assert_eq!(
        appended_ms(&follower.shown(key(0))),
        appended_ms(&leader.shown(key(0)))
    );
    let refused = nodes.run(follower.append(key(0), Acks::All, 1));
    assert_eq!(refused, Err(Rejection::NotLeader));
}

#[test]
fn the_largest_batches_of_several_leaders_pass_through_a_small_share() {
    let mut image = cluster(3, 3, 3);
    let update = UpdateTopic {
        id: TOPIC,
        expected_revision: image.topic_by_id(TOPIC).unwrap().revision,
        partitions: None,
        replication_factor: None,
        assignments: Vec::new(),
        config: TopicConfig {
            message_bytes_max: Some(MESSAGE_BYTES_MAX as _),
            ..TopicConfig::default()
        },
    };
    image.apply(&Command::UpdateTopic(update)).unwrap();
    let nodes = Nodes::start(&image, 3);
    let appends = (0..3).map(|index| {
        let (leader, _) = nodes.leader_and_follower(key(index));
        leader.append(key(index), Acks::All, MESSAGE_BYTES_MAX as usize - 1_024)
    });
    nodes.run(futures::future::try_join_all(appends)).unwrap();
}

#[test]
fn an_append_to_all_waits_for_the_follower_and_a_broken_connection_is_made_again() {
    let image = cluster(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    nodes.run(leader.append(key(0), Acks::All, 10)).unwrap();
    leader.relay.cut();
    leader.relay.close();
    nodes.run(async {
        let waits = leader.append(key(0), Acks::All, 10);
        tokio::pin!(waits);
        let alone = leader.append(key(0), Acks::Leader, 10);
        tokio::select! {
            biased;
            _ = &mut waits => panic!("the follower has not stored it"),
            alone = alone => drop(alone.unwrap()),
        }
        assert_eq!(leader.shown(key(0)).high_watermark, Offset::new(1));
        leader.relay.open();
        waits.await.unwrap();
    });
    assert_eq!(follower.bytes(key(0)), leader.bytes(key(0)));
}

#[test]
fn what_a_deposed_leader_has_beyond_the_new_one_is_cut() {
    let mut image = cluster(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (deposed, leader) = nodes.leader_and_follower(key(0));
    for _ in 0..3 {
        nodes.run(deposed.append(key(0), Acks::All, 10)).unwrap();
    }
    deposed.relay.cut();
    deposed.relay.close();
    for _ in 0..4 {
        nodes.run(deposed.append(key(0), Acks::Leader, 20)).unwrap();
    }
    // The old leader is cut off from the quorum in both directions.
    let gone = peer(&image, deposed.id);
    image.apply(&Command::FenceBroker(gone)).unwrap();
    leader.carry_out(&image);
    for _ in 0..2 {
        nodes.run(leader.append(key(0), Acks::All, 30)).unwrap();
    }
    image.apply(&Command::UnfenceBroker(gone)).unwrap();
    nodes.carry_out(&image);
    nodes.bring_in_sync(&mut image, key(0));
    nodes.run(leader.append(key(0), Acks::All, 40)).unwrap();
    assert_eq!(leader.shown(key(0)).view.end(), Offset::new(6));
    assert_eq!(deposed.bytes(key(0)), leader.bytes(key(0)));
}

#[test]
fn a_replica_that_is_taken_away_leaves_nothing_and_one_that_is_new_begins_where_the_leaders_disk_does()
 {
    let mut image = cluster(2, 2, 2);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    for _ in 0..3 {
        nodes.run(leader.append(key(0), Acks::All, 10)).unwrap();
    }
    replicate(&mut image, 1);
    nodes.carry_out(&image);
    assert!(follower.has_files(key(0)), "until the leader has confirmed");
    while follower.handle(key(0)).is_some() {
        nodes.run(follower.until(key(0), |shown| shown.agreement == LogMatch::Confirmed));
        follower.dispose();
    }
    assert!(!follower.has_files(key(0)));
    assert!(follower.handle(key(1)).is_some(), "it leads that one");

    nodes.run(leader.append(key(0), Acks::All, 20)).unwrap();
    let handle = leader.handle(key(0)).unwrap();
    nodes.run(handle.delete_records(None)).unwrap();
    nodes.run(leader.append(key(0), Acks::All, 30)).unwrap();
    replicate(&mut image, 2);
    nodes.carry_out(&image);
    nodes.bring_in_sync(&mut image, key(0));
    assert_eq!(follower.bytes(key(0)), leader.bytes(key(0)));
    assert_eq!(follower.shown(key(0)).view.log_start(), Offset::new(4));
}

/// Sets the topic's replication factor.
fn replicate(image: &mut Image, replicas: u32) {
    let update = UpdateTopic {
        id: TOPIC,
        expected_revision: image.topic_by_id(TOPIC).unwrap().revision,
        partitions: None,
        replication_factor: Some(replicas),
        assignments: Vec::new(),
        config: TopicConfig::default(),
    };
    image.apply(&Command::UpdateTopic(update)).unwrap();
}

#[test]
fn a_thousand_idle_partitions_cost_no_messages() {
    let image = cluster(2, 2, 1_000);
    let nodes = Nodes::start(&image, 2);
    let (leader, _) = nodes.leader_and_follower(key(0));
    // Repeat until all initial fetches are sent. The traffic would never get this low if every
    // partition were part of each message.
    let mut passed = u64::MAX;
    while 10_000 < passed {
        let before = leader.relay.bytes();
        for _ in 0..10 {
            nodes.run(leader.append(key(0), Acks::All, 1)).unwrap();
        }
        passed = leader.relay.bytes() - before;
    }
}

#[test]
fn brokers_of_other_clusters_and_of_earlier_registrations_are_refused() {
    let image = cluster(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    let own = follower.peer;
    let stale = Peer {
        epoch: BrokerEpoch(own.epoch.0 - 1),
        ..own
    };
    for (cluster, peer, reason) in [
        (Uuid::from_u128(9).to_string(), own, "belongs to cluster"),
        (node::CLUSTER.to_string(), stale, "current registration"),
    ] {
        let refused = nodes.run(leader.say_hello(cluster, peer)).unwrap_err();
        assert!(refused.message().contains(reason), "{refused}");
    }
}
