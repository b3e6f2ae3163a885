//! A replica with a damaged disk loses no records while other replicas are intact.

use std::fs;
use std::os::unix::fs::FileExt as _;

use futures::future::join_all;
use headwater_api_tests::cluster::{broker_id, empty_dir, start, wait_for_partitions};
use headwater_api_tests::cluster::{has_finding, segment, topic};
use headwater_api_tests::fixtures::{copy, fixture};
use headwater_api_tests::gaps::simulate_power_failure;
use headwater_broker::runtime::findings::FindingReason;
use headwater_core::metadata::{Partition, REPAIR_LEVEL};
use headwater_log::{Journal, OsDisk};
use headwater_wait::Wait;

use super::cluster::wait_for_voters;
use super::*;

const VALUES: [&str; 3] = ["first", "second", "third"];

/// Creates topic `t` with one batch for each of `VALUES`. Returns its leader's index in `brokers`.
async fn create_and_fill_topic(brokers: &mut [Harness]) -> usize {
    brokers[0].create("t", 1).await;
    wait_for_full_isr(brokers).await;
    for value in VALUES {
        brokers[0].produce("t", 0, &[value]).await;
    }
    let leader = partition(&brokers[0]).leader;
    brokers
        .iter()
        .position(|broker| Some(broker_id(broker)) == leader)
        .unwrap()
}

pub(super) async fn wait_for_full_isr(brokers: &[Harness]) {
    for broker in brokers {
        wait_for_partitions(broker, "t", |partition| partition.isr.len() == 3).await;
    }
}

pub(super) fn partition(harness: &Harness) -> Partition {
    topic(harness).partitions[0].clone()
}

/// Corrupts one byte of the second value. Returns whether the file contains it.
pub(super) fn damage(path: &Path) -> bool {
    let bytes = fs::read(path).unwrap();
    let at = bytes.windows(6).rposition(|window| window == b"second");
    let file = fs::OpenOptions::new().write(true).open(path).unwrap();
    at.is_some_and(|at| file.write_all_at(b"x", at as u64).is_ok())
}

/// Stops all brokers and returns their data directories.
pub(super) async fn stop(brokers: Vec<Harness>) -> Vec<TempDir> {
    let stopped = brokers
        .into_iter()
        .map(|Harness { dir, broker, .. }| async {
            broker.stop().await.unwrap();
            dir
        });
    join_all(stopped).await
}

/// The cluster starts below the feature level that repairs need.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_finds_damage_steps_down_and_is_rebuilt() {
    let dirs = ["1", "2", "3"].map(|broker| fixture(&format!("data-0.1-level-5/{broker}")));
    let mut brokers = start(dirs.into()).await;
    let leader = create_and_fill_topic(&mut brokers).await;
    let (path, before) = (segment(&brokers[leader]), partition(&brokers[leader]));
    let intact = fs::read(&path).unwrap();
    assert!(damage(&path));

    let rejected = brokers[leader].fetch("t", 0, offset(1)).await.unwrap();
    assert_eq!(
        rejected.error.unwrap().reason,
        "PARTITION_OFFLINE",
        "a reader must not skip the range"
    );
    let is_repaired = |now: &Partition| now.leader != before.leader && now.isr.len() == 3;
    for broker in &brokers {
        wait_for_partitions(broker, "t", is_repaired).await;
    }
    assert_eq!(fs::read(&path).unwrap(), intact);
    assert!(brokers[leader].broker.image().feature_level() >= REPAIR_LEVEL);
    assert!(has_finding(&brokers[leader], FindingReason::ReplicaRebuilt));
    assert!(!has_finding(&brokers[leader], FindingReason::DataLoss));
    assert_eq!(brokers[leader].values("t", 0).await, VALUES);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_log_does_not_open_steps_down_and_returns_after_a_restart() {
    let mut brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    // A regular file at the path of the topics directory prevents the topic's files from being
    // created.
    let topics = brokers[0].dir.path().join("topics");
    drop(fs::remove_dir(&topics));
    fs::write(&topics, "").unwrap();
    brokers[1].create("t", 1).await;
    let broken = broker_id(&brokers[0]);
    assert_eq!(
        partition(&brokers[1]).replicas[0],
        broken,
        "it is the preferred leader"
    );
    for broker in &brokers {
        wait_for_partitions(broker, "t", |partition| partition.offline == [broken]).await;
        broker.broker.metadata().wait_reconciled().await;
    }
    brokers[1].produce("t", 0, &VALUES).await;

    let dirs = stop(brokers).await;
    fs::remove_file(&topics).unwrap();
    let mut brokers = start(dirs).await;
    wait_for_full_isr(&brokers).await;
    assert_eq!(brokers[0].values("t", 0).await, VALUES);
}

/// If the replica were elected with a shortened log, the other replica would truncate its own log
/// to match.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_is_not_elected_after_a_power_failure_that_damaged_its_journal() {
    let mut brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    wait_for_voters(&brokers[0], [1, 2, 3]).await;
    brokers[0].create_replicated("t", 1, 2).await;
    let (leader, follower) = (broker_id(&brokers[0]), broker_id(&brokers[2]));
    let moved = message!(MovePartitionRequest {
        topic: "t",
        replicas: [leader.0 as i32, follower.0 as i32]
    });
    brokers[0].cluster.move_partition(moved).await.unwrap();
    wait_for_partitions(&brokers[0], "t", |partition| {
        partition.replicas == [leader, follower] && partition.moving_to.is_empty()
    })
    .await;
    brokers.remove(2).broker.stop().await.unwrap();
    wait_for_partitions(&brokers[0], "t", |partition| partition.isr == [leader]).await;

    // Retry until the damaged frame is still needed. If a journal checkpoint runs before the
    // directory is copied, the frame is obsolete and its damage has no effect.
    let crash = async || {
        for value in VALUES {
            brokers[0].produce("t", 0, &[value]).await;
        }
        let crash_copies = [0, 1].map(|number| {
            let image = empty_dir();
            copy(brokers[number].dir.path(), image.path());
            simulate_power_failure(image.path(), broker_id(&brokers[number]), 0);
            image
        });
        for journal in fs::read_dir(crash_copies[0].path().join("journal")).unwrap() {
            damage(&journal.unwrap().path());
        }
        let disk = OsDisk::open(crash_copies[0].path()).unwrap();
        Journal::has_lost_frames(&disk)
            .unwrap()
            .then_some(crash_copies)
    };
    let crash_copies = Wait::seconds(60)
        .until("a needed frame is damaged", crash)
        .await;
    stop(brokers).await;

    let brokers = start(crash_copies.into()).await;
    assert!(has_finding(&brokers[0], FindingReason::JournalDamaged));
    assert_eq!(partition(&brokers[0]).leader, None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_was_rebuilt_under_load_leads_again() {
    let mut brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    let leader = create_and_fill_topic(&mut brokers).await;
    let before = partition(&brokers[leader]);
    let writers: Vec<_> = (0..4)
        .map(|_| {
            let mut producer = brokers[leader].producer.clone();
            let request = message!(ProduceRequest {
                topic: "t",
                records: [record("more")]
            });
            tokio::spawn(async move {
                loop {
                    drop(producer.produce(request.clone()).await);
                }
            })
        })
        .collect();
    assert!(damage(&segment(&brokers[leader])));
    brokers[leader].fetch("t", 0, offset(1)).await.unwrap();
    wait_for_partitions(&brokers[leader], "t", |now| {
        now.leader != before.leader && now.isr.len() == 3
    })
    .await;
    writers.iter().for_each(|writer| writer.abort());

    let replicas: Vec<i32> = before.replicas.iter().map(|id| id.0 as i32).collect();
    let move_back = message!(MovePartitionRequest {
        topic: "t",
        replicas
    });
    brokers[leader]
        .cluster
        .move_partition(move_back)
        .await
        .unwrap();
    wait_for_partitions(&brokers[leader], "t", |now| now.leader == before.leader).await;
    brokers[leader].broker.metadata().wait_reconciled().await;
    brokers[leader].produce("t", 0, &["last"]).await;
    assert_eq!(
        partition(&brokers[leader]).isr.len(),
        3,
        "a follower got no response"
    );
    assert_eq!(brokers[leader].values("t", 0).await[..3], VALUES);
}
