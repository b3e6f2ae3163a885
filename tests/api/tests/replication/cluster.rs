//! Clusters that start, grow, and recover from failures.

use std::time::Duration;

use futures::future::join_all;
use headwater_api_tests::cluster::{
    broker_id, empty_dir, join, start, start_one, start_with, values, wait_for_partitions,
};
use headwater_api_tests::fixtures::{fixture, flights};
use headwater_api_tests::gaps::simulate_power_failure;
use headwater_broker::runtime::findings::{Finding, FindingReason};
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Command, Partition, SAFETY_LEVEL};
use headwater_log::{crc32c, crc32c_append};
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_wait::{Wait, observe};

use super::*;

/// Also turns retention off. The fixtures are older than the default retention, and only the
/// broker that opens one pauses retention, so a new leader would delete their records.
async fn raise_replication_factor(harness: &mut Harness, topic: &str) {
    let update = v1::UpdateTopicRequest {
        topic: Some(v1::Topic {
            name: topic.to_owned(),
            replication_factor: 3,
            config: Some(v1::TopicConfig {
                retention_ms: Some(-1),
                ..v1::TopicConfig::default()
            }),
            ..v1::Topic::default()
        }),
        update_mask: Some(prost_types::FieldMask {
            paths: ["replication_factor", "config.retention_ms"]
                .map(String::from)
                .into(),
        }),
        ..v1::UpdateTopicRequest::default()
    };
    harness.topics.update_topic(update).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_topic_of_an_old_broker_grows_to_three_replicas_and_outlives_it() {
    for old in ["data-0.1", "data-0.1-level-3"] {
        let mut brokers = start(vec![fixture(old), empty_dir(), empty_dir()]).await;
        raise_replication_factor(&mut brokers[0], "kept").await;
        wait_for_partitions(&brokers[0], "kept", |partition| partition.isr.len() == 3).await;
        let first = brokers.remove(0);
        let stopped_id = broker_id(&first);
        first.broker.stop().await.unwrap();
        let has_new_leader =
            |partition: &Partition| partition.leader.is_some_and(|leader| leader != stopped_id);
        wait_for_partitions(&brokers[0], "kept", has_new_leader).await;
        let mut expected = flights(40);
        expected.sort();
        assert_eq!(values(&mut brokers, "kept", 2).await, expected, "{old}");
        // Two brokers are still a quorum, so topics can be created.
        brokers[0].create("after", 1).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_from_an_old_release_gets_more_replicas_only_with_a_shared_tier() {
    let mut private = start_with(
        vec![fixture("data-0.1-level-2"), empty_dir()],
        &[("tier.url", "fs:")],
    )
    .await;
    let decommission = v1::DecommissionBrokerRequest {
        broker_id: 1,
        validate_only: false,
    };
    let rejected = private[0]
        .cluster
        .decommission_broker(decommission)
        .await
        .unwrap_err();
    assert!(
        rejected.message().contains("not all brokers reach"),
        "{rejected}"
    );

    let (old, shared) = (fixture("data-0.1-level-2"), empty_dir());
    std::fs::rename(old.path().join("tier"), shared.path()).unwrap();
    let url = format!("fs://{}", shared.path().display());
    let mut brokers = start_with(vec![old, empty_dir(), empty_dir()], &[("tier.url", &url)]).await;
    raise_replication_factor(&mut brokers[0], "kept").await;
    wait_for_partitions(&brokers[0], "kept", |partition| partition.isr.len() == 3).await;
    let first = brokers.remove(0);
    let stopped_id = broker_id(&first);
    first.broker.stop().await.unwrap();
    for broker in &brokers {
        wait_for_partitions(broker, "kept", |partition| {
            partition.leader.is_some_and(|leader| leader != stopped_id)
        })
        .await;
    }
    let mut expected = flights(640);
    expected.extend(["sale 5".to_owned(), "sale 5".to_owned()]);
    expected.sort();
    assert_eq!(values(&mut brokers, "kept", 2).await, expected);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_cluster_of_level_4_recovers_at_other_addresses() {
    recover_fixture("data-0.1-level-4").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_cluster_of_level_5_recovers_with_its_racks() {
    let image = recover_fixture("data-0.1-level-5").await[0].broker.image();
    let racks: Vec<&str> = image.brokers().map(|broker| &*broker.rack).collect();
    assert_eq!(
        (racks, image.disruption_token()),
        (vec!["zone-1", "zone-2", "zone-3"], None)
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_cluster_of_level_6_brings_its_offline_replica_back() {
    recover_fixture("data-0.1-level-6").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_cluster_of_level_7_recovers_after_a_move_and_a_drain() {
    let image = recover_fixture("data-0.1-level-7").await[0].broker.image();
    assert!(image.feature_level() >= SAFETY_LEVEL);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_cluster_of_level_8_recovers_with_its_kafka_values() {
    let brokers = recover_fixture("data-0.1-level-8").await;
    let (broker, image) = (brokers[0].broker.facade(), brokers[0].broker.image());
    let topic = |name: &str| image.topic(&broker.topic_name("topic", name).unwrap());
    let values: Vec<_> = topic("kept").unwrap().config.kafka.iter().collect();
    let expected = [
        ("cleanup.policy", "delete,compact"),
        ("compression.type", "lz4"),
        ("min.insync.replicas", "2"),
        ("retention.ms", "9223372036854775807"),
    ];
    assert_eq!(values, expected);
    assert!(topic(&"n".repeat(249)).is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_cluster_of_level_9_replays_its_outcomes_without_diverging() {
    for harness in recover_fixture("data-0.1-level-9").await {
        let image = harness.broker.image();
        let names: Vec<&str> = image.topics().map(|topic| topic.name.name()).collect();
        assert_eq!(names, ["kept", "moved"]);
        assert_eq!(
            image.topics().last().unwrap().partitions[0].replicas.len(),
            1
        );
        assert_eq!(harness.broker.metadata().quorum().divergence, None);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_with_diverged_metadata_reports_it_and_takes_the_leaders() {
    let dirs = ["1", "2", "3"].map(|broker| fixture(&format!("data-0.1-level-9/{broker}")));
    edit_snapshot(dirs[2].path(), b"default/kept", b"default/lost");
    let brokers = start(dirs.into()).await;
    let finding = wait_for_finding(&brokers[2], FindingReason::MetadataDiverged).await;
    assert!(
        finding.message.ends_with("snapshot has replaced it"),
        "{finding:?}"
    );
    wait_for_partitions(&brokers[2], "kept", |partition| partition.isr.len() == 3).await;

    // The finding's remedy is a restart. Check that it ends the divergence.
    let brokers = start(crate::repair::stop(brokers).await).await;
    assert_eq!(brokers[2].broker.metadata().quorum().divergence, None);
}

/// Replaces bytes in the first frame of the metadata log, and corrects the frame's checksum.
fn edit_snapshot(dir: &Path, old: &[u8], new: &[u8]) {
    const FRAME_START: usize = 24;
    let path = dir.join("metadata/log");
    let mut log = std::fs::read(&path).unwrap();
    let (header, rest) = log[FRAME_START..].split_at_mut(8);
    let len = u32::from_le_bytes(header[..4].try_into().unwrap());
    let covered = &mut rest[..8 + len as usize];
    let position = covered.windows(old.len()).position(|it| it == old);
    covered[position.unwrap()..][..new.len()].copy_from_slice(new);
    let crc = crc32c_append(crc32c(&header[..4]), covered);
    header[4..].copy_from_slice(&crc.to_le_bytes());
    std::fs::write(path, log).unwrap();
}

/// Starts the three brokers of a fixture, and checks their records and their group.
async fn recover_fixture(cluster: &str) -> Vec<Harness> {
    let dirs = ["1", "2", "3"].map(|broker| fixture(&format!("{cluster}/{broker}")));
    let mut brokers = start(dirs.into()).await;
    wait_for_partitions(&brokers[0], "kept", |partition| partition.isr.len() == 3).await;
    let mut expected = flights(40);
    expected.sort();
    assert_eq!(values(&mut brokers, "kept", 2).await, expected);
    let groups = headwater_core::names::GroupKey::new("default", "native").unwrap();
    let coordinator = groups.partition(headwater_core::limits::GROUPS_TOPIC_PARTITIONS);
    let leader = brokers[0].broker.facade().coordinator(coordinator);
    let coordinator = brokers
        .iter()
        .find(|broker| Some(broker_id(broker)) == leader)
        .unwrap();
    let mut groups = GroupServiceClient::new(coordinator.channel.clone());
    let requested = v1::GetGroupRequest {
        namespace: "default".to_owned(),
        group: "native".to_owned(),
    };
    let found = groups.get_group(requested).await.unwrap().into_inner();
    let lags: Vec<_> = found.partitions.iter().map(|entry| entry.lag).collect();
    assert_eq!(lags, [Some(0), Some(0)], "{found:?}");
    brokers
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_a_power_failure_a_replicated_topic_recovers_automatically() {
    let mut brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    let replicated = v1::TopicConfig {
        durability: Some(v1::Durability::Replicated.into()),
        ..v1::TopicConfig::default()
    };
    let created = brokers[0].create_with("quick", 1, replicated).await;
    assert_eq!(created.unwrap().replication_factor, 3);
    wait_for_partitions(&brokers[0], "quick", |partition| partition.isr.len() == 3).await;
    let leader = brokers[0].broker.facade().image();
    let leader = leader.topics().next().unwrap().partitions[0].leader;
    brokers
        .iter_mut()
        .find(|broker| Some(broker_id(broker)) == leader)
        .unwrap()
        .produce("quick", 0, &["a", "b", "c"])
        .await;

    let stopped = brokers
        .into_iter()
        .map(|Harness { dir, broker, .. }| async {
            let id = broker.facade().id();
            broker.stop().await.unwrap();
            simulate_power_failure(dir.path(), id, 0);
            dir
        });
    let mut brokers = start(join_all(stopped).await).await;
    wait_for_partitions(&brokers[0], "quick", |partition| partition.isr.len() == 3).await;
    assert_eq!(values(&mut brokers, "quick", 1).await, ["a", "b", "c"]);
    let mut findings = brokers
        .iter()
        .flat_map(|harness| harness.broker.facade().all_findings());
    let is_data_loss = |finding: Finding| finding.reason == FindingReason::DataLossPossible;
    assert!(findings.any(is_data_loss));
}

/// Waits until exactly these brokers are the voters.
pub(super) async fn wait_for_voters(harness: &Harness, brokers: [u32; 3]) {
    Wait::seconds(60)
        .every_ms(20)
        .until(&format!("the voters are {brokers:?}"), async || {
            observe(harness.broker.metadata().quorum().voters, |voters| {
                voters.outgoing.is_empty() && voters.current == brokers.map(BrokerId).into()
            })
        })
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voters_are_spread_over_racks() {
    let brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    wait_for_voters(&brokers[0], [1, 2, 3]).await;
    let _fourth = join(
        &brokers[0].broker.internal_address().unwrap().to_string(),
        "fourth",
    )
    .await;
    let metadata = brokers[0].broker.metadata();
    for (broker, rack) in [(2, "a"), (3, "a"), (1, "b"), (4, "c")] {
        let (broker, rack) = (BrokerId(broker), rack.to_owned());
        metadata
            .propose(Command::SetRack { broker, rack })
            .await
            .unwrap();
    }
    tokio::select! {
        () = wait_for_voters(&brokers[0], [1, 2, 4]) => {}
        () = wait_for_voters(&brokers[0], [1, 3, 4]) => {}
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_from_before_the_cluster_grew_does_not_run_alone() {
    let mut brokers = start(vec![fixture("data-0.1"), empty_dir(), empty_dir()]).await;
    wait_for_voters(&brokers[1], [1, 2, 3]).await;
    let first = brokers.remove(0);
    let address = first.broker.internal_address().unwrap().to_string();
    first.broker.stop().await.unwrap();
    let restored = start_one(
        fixture("data-0.1"),
        "broker-0",
        ("false", &address, "none"),
        &[],
    )
    .await;
    let mut failure = restored.broker.failure();
    let failed = tokio::time::timeout(Duration::from_secs(60), failure.wait_for(Option::is_some));
    let reason = failed.await.unwrap().unwrap().clone().unwrap();
    assert!(reason.contains("from before they joined"), "{reason}");
}

/// Waits until a broker has a finding.
async fn wait_for_finding(harness: &Harness, reason: FindingReason) -> Finding {
    let finding = Wait::seconds(180)
        .every_ms(20)
        .until(&format!("the finding {reason:?}"), async || {
            harness
                .broker
                .facade()
                .all_findings()
                .into_iter()
                .find(|finding| finding.reason == reason)
        })
        .await;
    assert_ne!(finding.remedy, "");
    finding
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_stopped_broker_is_reported_in_the_findings() {
    let mut brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    wait_for_voters(&brokers[0], [1, 2, 3]).await;
    let strict = v1::TopicConfig {
        min_in_sync_replicas: Some(3),
        ..v1::TopicConfig::default()
    };
    brokers[0].create_with("strict", 1, strict).await.unwrap();
    brokers[0].create("usual", 1).await;
    brokers[0].create_replicated("lone", 3, 1).await;

    brokers.remove(2).broker.stop().await.unwrap();
    for (reason, subject) in [
        (FindingReason::BrokerFenced, "broker-2"),
        (FindingReason::NoLeader, "default/lone"),
        (FindingReason::TooFewInSync, "default/strict"),
        (FindingReason::ReplicasBehind, "default/usual"),
    ] {
        assert_eq!(wait_for_finding(&brokers[0], reason).await.subject, subject);
    }
    brokers.remove(1).broker.stop().await.unwrap();
    // The outcome of the allocation is unknown. The producer still gets a retryable error, because
    // allocating a second producer id is harmless.
    let rejected = brokers[0]
        .producer
        .init_producer(v1::InitProducerRequest::default())
        .await;
    assert_eq!(reason(&rejected.unwrap_err()), "QUORUM_LOST");
    wait_for_finding(&brokers[0], FindingReason::QuorumLost).await;
}
