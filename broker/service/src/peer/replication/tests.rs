//! Tests replication between several brokers that run in one process and are connected by sockets.
//! Each test builds the metadata images itself instead of running a quorum.

mod node;

use headwater_core::ids::{BrokerEpoch, PartitionIdx};
use headwater_core::metadata::{
    Command, Image, ReplicaHealth, ReportReplicas, TopicConfig, UpdateTopic,
};
use headwater_core::replica::{Acks, LogMatch, Peer, Rejection};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use uuid::Uuid;

use self::node::{Nodes, TOPIC, cluster_image, peer};
use crate::runtime::limits::MESSAGE_BYTES_MAX;
use crate::storage::partition::published::PublishedState;

fn key(index: u32) -> PartitionKey {
    TOPIC.partition(PartitionIdx(index))
}

#[test]
fn a_follower_copies_its_leaders_log_byte_for_byte() {
    let mut image = cluster_image(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    // Small batches, and one that needs its own frame.
    for bytes in [10, 1_000, 200_000, 1] {
        let append = leader.append(key(0), Acks::All, bytes);
        nodes.run_with_quorum(&mut image, append).unwrap();
    }
    let end = Offset::new(4);
    nodes.run(follower.wait_until(key(0), |published| published.view.end() == end));
    assert_eq!(follower.log_bytes(key(0)), leader.log_bytes(key(0)));
    nodes.run(follower.wait_until(key(0), |published| published.high_watermark == end));
    let appended_ms = |published: &PublishedState| published.view.latest_append_ms(end);
    assert_eq!(
        appended_ms(&follower.published(key(0))),
        appended_ms(&leader.published(key(0)))
    );
    let rejected = nodes.run(follower.append(key(0), Acks::All, 1));
    assert_eq!(rejected, Err(Rejection::NotLeader));
}

#[test]
fn the_largest_batches_of_several_leaders_are_replicated_with_little_follower_memory() {
    let mut image = cluster_image(3, 3, 3);
    let update = UpdateTopic {
        id: TOPIC,
        expected_revision: image.topic_by_id(TOPIC).unwrap().revision,
        partition_count: None,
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
    let appends = futures::future::try_join_all(appends);
    nodes.run_with_quorum(&mut image, appends).unwrap();
}

#[test]
fn acks_all_waits_for_the_follower_and_a_broken_connection_is_reopened() {
    let mut image = cluster_image(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    let append = leader.append(key(0), Acks::All, 10);
    nodes.run_with_quorum(&mut image, append).unwrap();
    leader.proxy.stall();
    leader.proxy.disconnect_all();
    nodes.run(async {
        let acks_all = leader.append(key(0), Acks::All, 10);
        tokio::pin!(acks_all);
        let acks_leader = leader.append(key(0), Acks::Leader, 10);
        tokio::select! {
            biased;
            _ = &mut acks_all => panic!("the follower has not stored it"),
            acks_leader = acks_leader => drop(acks_leader.unwrap()),
        }
        assert_eq!(leader.published(key(0)).high_watermark, Offset::new(1));
        leader.proxy.resume();
        acks_all.await.unwrap();
    });
    assert_eq!(follower.log_bytes(key(0)), leader.log_bytes(key(0)));
}

#[test]
fn a_deposed_leaders_divergent_records_are_truncated() {
    let mut image = cluster_image(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (deposed, leader) = nodes.leader_and_follower(key(0));
    for _ in 0..3 {
        let append = deposed.append(key(0), Acks::All, 10);
        nodes.run_with_quorum(&mut image, append).unwrap();
    }
    deposed.proxy.stall();
    deposed.proxy.disconnect_all();
    for _ in 0..4 {
        nodes.run(deposed.append(key(0), Acks::Leader, 20)).unwrap();
    }
    // The old leader is partitioned from the quorum in both directions.
    let fenced = peer(&image, deposed.id);
    image.apply(&Command::FenceBroker(fenced)).unwrap();
    leader.reconcile(&image);
    for _ in 0..2 {
        let append = leader.append(key(0), Acks::All, 30);
        nodes.run_with_quorum(&mut image, append).unwrap();
    }
    image.apply(&Command::UnfenceBroker(fenced)).unwrap();
    nodes.reconcile(&image);
    nodes.bring_in_sync(&mut image, key(0));
    nodes.run(leader.append(key(0), Acks::All, 40)).unwrap();
    assert_eq!(leader.published(key(0)).view.end(), Offset::new(6));
    assert_eq!(deposed.log_bytes(key(0)), leader.log_bytes(key(0)));
}

#[test]
fn a_removed_replica_leaves_no_files_and_a_new_one_starts_at_the_leaders_local_start() {
    let mut image = cluster_image(2, 2, 2);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    for _ in 0..3 {
        let append = leader.append(key(0), Acks::All, 10);
        nodes.run_with_quorum(&mut image, append).unwrap();
    }
    set_replication_factor(&mut image, 1);
    for (broker, key) in [(leader.peer, key(0)), (follower.peer, key(1))] {
        let conditions = vec![(key, ReplicaHealth::Healthy)];
        let report = ReportReplicas { broker, conditions };
        image.apply(&Command::ReportReplicas(report)).unwrap();
    }
    nodes.reconcile(&image);
    assert!(
        follower.has_files(key(0)),
        "the files are kept until the leader has confirmed the records"
    );
    while follower.handle(key(0)).is_some() {
        nodes.run(follower.wait_until(key(0), |published| {
            published.log_match == LogMatch::Confirmed
        }));
        follower.dispose();
    }
    assert!(!follower.has_files(key(0)));
    assert!(
        follower.handle(key(1)).is_some(),
        "the broker leads partition 1 and keeps it"
    );

    let append = leader.append(key(0), Acks::All, 20);
    nodes.run_with_quorum(&mut image, append).unwrap();
    let handle = leader.handle(key(0)).unwrap();
    let deletion = handle.delete_records(None);
    nodes.run_with_quorum(&mut image, deletion).unwrap();
    nodes.run(leader.append(key(0), Acks::All, 30)).unwrap();
    set_replication_factor(&mut image, 2);
    nodes.reconcile(&image);
    nodes.bring_in_sync(&mut image, key(0));
    assert_eq!(follower.log_bytes(key(0)), leader.log_bytes(key(0)));
    assert_eq!(follower.published(key(0)).view.log_start(), Offset::new(4));
}

/// Sets the topic's replication factor.
fn set_replication_factor(image: &mut Image, replication_factor: u32) {
    let update = UpdateTopic {
        id: TOPIC,
        expected_revision: image.topic_by_id(TOPIC).unwrap().revision,
        partition_count: None,
        replication_factor: Some(replication_factor),
        assignments: Vec::new(),
        config: TopicConfig::default(),
    };
    image.apply(&Command::UpdateTopic(update)).unwrap();
}

#[test]
fn a_thousand_idle_partitions_cost_no_messages() {
    let mut image = cluster_image(2, 2, 1_000);
    let nodes = Nodes::start(&image, 2);
    let (leader, _) = nodes.leader_and_follower(key(0));
    // Repeat until the initial fetches of all partitions have been sent and the traffic drops. The
    // loop would never end if every message included every partition.
    let mut transferred_bytes = u64::MAX;
    while 10_000 < transferred_bytes {
        let before = leader.proxy.forwarded_bytes();
        for _ in 0..10 {
            let append = leader.append(key(0), Acks::All, 1);
            nodes.run_with_quorum(&mut image, append).unwrap();
        }
        transferred_bytes = leader.proxy.forwarded_bytes() - before;
    }
}

#[test]
fn brokers_of_other_clusters_and_of_earlier_registrations_are_rejected() {
    let image = cluster_image(2, 2, 1);
    let nodes = Nodes::start(&image, 2);
    let (leader, follower) = nodes.leader_and_follower(key(0));
    let current = follower.peer;
    let stale = Peer {
        epoch: BrokerEpoch(current.epoch.0 - 1),
        ..current
    };
    for (cluster, peer, reason) in [
        (
            Uuid::from_u128(9).to_string(),
            current,
            "belongs to cluster",
        ),
        (node::CLUSTER.to_string(), stale, "current registration"),
    ] {
        let rejected = nodes.run(leader.open_stream(cluster, peer)).unwrap_err();
        assert!(rejected.message().contains(reason), "{rejected}");
    }
}
