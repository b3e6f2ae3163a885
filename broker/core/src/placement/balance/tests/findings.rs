//! The finding `DISK_IMBALANCE`, and the disk use that a plan shows.

use super::*;
use crate::health::imbalance_finding;
use crate::metadata::AdminState;

/// Broker 1 holds 60 GiB, and broker 2 nothing. Each has 100 GiB.
fn lopsided_cluster(partition_count: usize) -> Cluster {
    let mut cluster = Cluster::new(2);
    cluster.set_capacity(1, 100 * GIB);
    cluster.set_capacity(2, 100 * GIB);
    cluster.add(partition_count, &[1], 60 * GIB / partition_count as u64);
    cluster
}

fn message(cluster: &Cluster, balancer: Option<BalancerStatus>) -> String {
    let finding = imbalance_finding(&cluster.image, &cluster.loads(), &cluster.policy, balancer);
    finding.map(|it| it.message).unwrap_or_default()
}

#[test]
fn only_a_half_full_disk_is_reported() {
    let mut cluster = lopsided_cluster(6);
    assert_eq!(
        message(&cluster, None),
        "its replicas use 60% of its disk, which is 100% more than the mean. Automatic balancing is off"
    );
    cluster.set_capacity(1, 121 * GIB);
    assert_eq!(message(&cluster, None), "");
}

#[test]
fn automatic_balancing_is_reported_only_if_it_cannot_help() {
    let cluster = lopsided_cluster(6);
    assert_eq!(message(&cluster, Some(BalancerStatus::Observing)), "");
    assert_eq!(message(&cluster, Some(BalancerStatus::Moving)), "");
    let paused = BalancerStatus::Paused(Pause::BrokerUnavailable(BrokerId(3)));
    assert!(message(&cluster, Some(paused)).contains("is paused, because broker 3"));
    for balancer in [None, Some(BalancerStatus::Constrained)] {
        let message = message(&lopsided_cluster(1), balancer);
        assert!(message.ends_with(&Obstacle::Size.to_string()), "{message}");
    }
}

#[test]
fn neither_a_drain_nor_an_unfinished_move_hides_a_full_disk() {
    let mut drained = lopsided_cluster(6);
    let mut moving = lopsided_cluster(6);
    drained.apply(Command::SetAdminState {
        broker: BrokerId(1),
        admin_state: AdminState::Drained,
    });
    assert!(message(&drained, None).ends_with("a drained broker"));

    moving.start_rebalance();
    moving.apply(Command::FenceBroker(peer(&moving.image, 2)));
    moving.add_broker("", "0.1.0");
    assert!(message(&moving, None).ends_with("have not finished"));
    let cost = Cost::of(&Default::default(), &moving.image, &moving.loads());
    let before = cost.brokers[0].before;
    let after = cost.brokers[0].after;
    assert_eq!((before.disk_bytes, after.disk_bytes), (60 * GIB, 30 * GIB));
}

#[test]
fn a_replica_that_has_dropped_its_tiered_segments_counts_with_its_own_size() {
    let mut cluster = Cluster::new(2);
    let key = cluster.add(1, &[1, 2], 60 * GIB)[0];
    let mut reports = cluster.reports();
    let report = reports.get_mut(&BrokerId(2)).unwrap();
    report.replicas.get_mut(&key).unwrap().size_bytes = GIB;
    report.free_bytes = 9 * GIB;
    let loads = Loads::new(&cluster.image, &reports, cluster.now()).unwrap();
    assert_eq!(loads.fullest_disk().unwrap().used_percent, 10);
    let cost = Cost::of(&Default::default(), &cluster.image, &loads).brokers[1];
    assert_eq!((cost.before.disk_bytes, cost.after.disk_bytes), (GIB, GIB));
}
