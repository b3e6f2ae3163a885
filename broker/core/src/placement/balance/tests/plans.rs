//! Single plans for chosen clusters.

use super::*;
use crate::placement::Operation;

#[test]
fn five_brokers_with_skewed_topics_end_near_the_mean() {
    let mut cluster = skewed_cluster();
    let before = cluster.disk_bytes();
    assert!(deviation(&before) > 0.7);
    assert_eq!(cluster.imbalance().unwrap().obstacle, None);
    let cost = cluster.rebalance();
    let after = cluster.disk_bytes();
    assert!(deviation(&after) <= 0.05, "{after:?}");
    assert!(cost.bytes_to_copy <= excess(&before) * 11 / 10, "{cost:?}");
    let usages = cost.brokers.iter();
    let predicted = usages.map(|it| (it.before.disk_bytes, it.after.disk_bytes));
    assert_eq!(predicted.unzip::<_, _, Vec<_>, Vec<_>>(), (before, after));
    assert_eq!(cluster.imbalance(), None);
}

#[test]
fn a_second_request_during_the_moves_adds_none() {
    let mut cluster = skewed_cluster();
    cluster.start_rebalance();
    assert_eq!(cluster.plan().commands, []);
}

#[test]
fn a_larger_disk_gets_more_bytes() {
    let mut cluster = Cluster::new(2);
    cluster.set_capacity(1, 100 * GIB);
    cluster.set_capacity(2, 300 * GIB);
    cluster.add(4, &[1], 10 * GIB);
    cluster.add(4, &[2], 10 * GIB);
    cluster.rebalance();
    assert_eq!(cluster.disk_bytes(), [20 * GIB, 60 * GIB]);
}

#[test]
fn replicas_are_swapped_if_no_single_move_helps() {
    let mut cluster = Cluster::new(2);
    cluster.add(2, &[1], 10 * GIB);
    cluster.add(2, &[2], 7 * GIB);
    assert_eq!(cluster.rebalance().bytes_to_copy, 17 * GIB);
    assert_eq!(cluster.disk_bytes(), [17 * GIB; 2]);
}

#[test]
fn an_imbalance_below_the_threshold_stays() {
    let mut cluster = Cluster::new(2);
    cluster.add(109, &[1], GIB);
    cluster.add(91, &[2], GIB);
    assert_eq!(cluster.plan().commands, []);
    cluster.add(3, &[1], GIB);
    cluster.rebalance();
    assert_eq!(cluster.disk_bytes(), [106 * GIB, 97 * GIB]);
}

#[test]
fn empty_partitions_spread_by_count_beside_large_ones() {
    let mut cluster = Cluster::new(3);
    cluster.add(1, &[1], 100 * GIB);
    cluster.add(30, &[2, 3], 0);
    assert_eq!(cluster.rebalance().bytes_to_copy, 0);
    let empty_counts = cluster.usage(|load, _| u64::from(load.size_bytes == 0));
    assert_eq!(empty_counts, [20; 3]);
    let leader_counts = cluster.usage(|_, leads| leads.into());
    assert!(leader_counts.iter().all(|it| (10..=11).contains(it)));
}

#[test]
fn leaders_follow_traffic_and_elections_agree() {
    let mut cluster = Cluster::new(3);
    cluster.add_topic(vec![(ids(&[1, 2, 3]), GIB, 10 * MIB); 3]);
    cluster.add(3, &[2, 3, 1], GIB);
    cluster.add(3, &[3, 1, 2], GIB);
    assert_eq!(cluster.rebalance().bytes_to_copy, 0);
    assert_eq!(cluster.traffic(), [10 * MIB; 3]);
    let elections = Operation::ElectPreferredLeaders.plan(&cluster.image, &Default::default());
    assert_eq!(elections.unwrap().commands, []);
}

fn assert_stuck(cluster: &Cluster, obstacle: Obstacle) {
    let cost = Cost::of(&cluster.plan().plan, &cluster.image, &cluster.loads());
    assert_eq!(cost.bytes_to_copy, 0);
    assert_eq!(cluster.imbalance().unwrap().obstacle, Some(obstacle));
}

#[test]
fn moves_leave_a_fifth_of_a_tenants_storage_quota_unused() {
    let mut cluster = Cluster::new(2);
    let tenants = [cluster.add(20, &[1], GIB), cluster.add(2, &[2], GIB)];
    cluster.policy.storage_quotas = vec![StorageQuota {
        bytes: 10 * GIB,
        topics: tenants.iter().map(|it| TopicId(it[0].topic)).collect(),
    }];
    cluster.rebalance();
    assert_eq!(cluster.disk_bytes(), [14 * GIB, 8 * GIB]);
    assert_stuck(&cluster, Obstacle::Quota);
}

#[test]
fn a_partition_that_would_only_move_the_problem_stays() {
    let mut cluster = Cluster::new(2);
    cluster.add(2, &[1], 50 * GIB);
    cluster.add(1, &[2], 49 * GIB);
    assert_stuck(&cluster, Obstacle::Size);
}

#[test]
fn the_only_broker_of_a_rack_keeps_its_replicas_and_the_others_share_theirs() {
    let mut cluster = Cluster::with_racks(&["a", "a", "b", "b", "c"]);
    cluster.add(20, &[1, 3, 5], GIB);
    cluster.rebalance();
    assert_eq!(
        cluster.disk_bytes(),
        [10, 10, 10, 10, 20].map(|it| it * GIB)
    );
    assert_stuck(&cluster, Obstacle::Placement);
}

#[test]
fn a_replica_leaves_a_shared_rack_only_for_a_disk_with_space() {
    let mut cluster = Cluster::with_racks(&["a", "a", "b"]);
    let key = cluster.add(1, &[1, 2], 10 * GIB)[0];
    cluster.set_capacity(3, 11 * GIB);
    assert_eq!(cluster.rebalance().bytes_to_copy, 0);
    cluster.set_capacity(3, 12 * GIB);
    cluster.rebalance();
    assert!(cluster.replicas(key).contains(&BrokerId(3)));
}

#[test]
fn no_move_takes_the_last_tenth_of_a_disk_even_with_moves_in_progress() {
    let mut cluster = Cluster::new(2);
    cluster.set_capacity(1, 100 * GIB);
    cluster.set_capacity(2, 100 * GIB);
    cluster.policy.threshold_percent = 1;
    cluster.add(100, &[1], GIB);
    cluster.add(1, &[2], 86 * GIB);
    assert_eq!(cluster.start_rebalance().bytes_to_copy, 3 * GIB);
    assert_eq!(cluster.plan().commands, []);
    cluster.complete_moves();
    assert_stuck(&cluster, Obstacle::Space);
}

#[test]
fn a_pinned_topic_stays_and_a_lagging_partition_waits() {
    let mut cluster = Cluster::new(3);
    cluster.add(3, &[1], 10 * GIB);
    cluster.policy.pinned_topics.insert(topic_id(1));
    let key = cluster.add(1, &[1, 2], 10 * GIB)[0];
    cluster.set_isr(key, &ids(&[1]));
    assert_stuck(&cluster, Obstacle::Immovable);
    cluster.set_isr(key, &ids(&[1, 2]));
    cluster.rebalance();
    assert_eq!(cluster.disk_bytes(), [30 * GIB, 10 * GIB, 10 * GIB]);
}

#[test]
fn a_partition_that_no_broker_reports_is_not_taken_for_empty() {
    let mut cluster = Cluster::new(2);
    let key = cluster.add(1, &[2], GIB)[0];
    let mut reports = cluster.reports();
    reports.get_mut(&BrokerId(2)).unwrap().replicas.remove(&key);
    let error = Loads::new(&cluster.image, &reports, cluster.now()).unwrap_err();
    assert_eq!(error.broker, BrokerId(2));
}

/// The racks of unequal size keep most pairs of brokers apart, which is the slowest case.
#[test]
fn ten_thousand_partitions_spread_over_new_brokers() {
    let racks = ["a", "b", "c", "a", "b", "a", "a", "b", "b", "a"];
    let mut cluster = Cluster::with_racks(&racks);
    let partition = |index: u64| {
        let size_bytes = (index * 7_919 % 200).saturating_sub(20) * MIB / 2;
        (ids(&[1, 2, 3]), size_bytes, index % 10 * 100_000)
    };
    cluster.add_topic((0..10_000).map(partition).collect());
    let planned = cluster.plan();
    let cost = Cost::of(&planned.plan, &cluster.image, &cluster.loads());
    let total = cost.brokers[2].before.disk_bytes;
    let mean = total * 3 / 10;
    for (rack, broker_count) in [("a", 5), ("b", 4)] {
        let brokers = cost.brokers.iter().zip(racks).filter(|it| it.1 == rack);
        for (broker, _) in brokers {
            let distance = broker.after.disk_bytes.abs_diff(total / broker_count);
            assert!(distance <= mean / 20, "{broker:?}");
        }
    }
    assert!(cost.bytes_to_copy <= total * (80 + 75) / 100 * 21 / 20);
}
