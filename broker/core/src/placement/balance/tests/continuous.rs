//! The balancer's delay, rounds and pauses.

use super::*;
use crate::metadata::{AdminState, MoveReplicas, ReplicaMove};

fn assert_paused(cluster: &mut Cluster, pause: Pause) {
    let mut balancer = eager_balancer();
    assert_eq!(cluster.tick(&mut balancer), None);
    assert_eq!(balancer.status(), BalancerStatus::Paused(pause));
}

#[test]
fn rounds_stay_within_their_budget_and_copy_little_in_total() {
    let mut cluster = skewed_cluster();
    let before = cluster.disk_bytes();
    let mut balancer = Balancer::new(BalancerConfig {
        bytes_max: 25 * GIB,
        ..BalancerConfig::default()
    });
    let rounds = cluster.converge(&mut balancer);
    let copied: Vec<u64> = rounds.iter().map(|it| it.bytes_to_copy).collect();
    assert!(copied.iter().all(|it| *it <= 25 * GIB), "{copied:?}");
    assert!(copied.iter().sum::<u64>() <= excess(&before) * 11 / 10);
    assert!(deviation(&cluster.disk_bytes()) <= 0.05);
    assert_eq!(balancer.status(), BalancerStatus::Balanced);
    assert_eq!(cluster.plan().commands, []);
}

#[test]
fn a_partition_larger_than_the_budget_moves_alone() {
    let mut cluster = Cluster::new(2);
    cluster.add(4, &[1], 50 * GIB);
    let rounds = cluster.converge(&mut eager_balancer());
    let copied: Vec<u64> = rounds.iter().map(|it| it.bytes_to_copy).collect();
    assert_eq!(copied, [50 * GIB; 2]);
}

#[test]
fn the_next_round_waits_for_the_last_and_a_lost_round_is_planned_again() {
    let mut cluster = skewed_cluster();
    let mut balancer = eager_balancer();
    let lost = cluster.tick(&mut balancer).unwrap();
    assert_eq!(cluster.tick(&mut balancer).as_ref(), Some(&lost));
    cluster.apply(lost);
    assert_eq!(cluster.tick(&mut balancer), None);
    assert_eq!(balancer.status(), BalancerStatus::Moving);
    // A successor cannot tell these moves from an administrator's.
    assert_paused(&mut cluster, Pause::OtherMoves);
}

#[test]
fn the_delay_restarts_when_the_imbalance_ends_or_a_pause_begins() {
    let mut cluster = Cluster::new(2);
    let keys = cluster.add(2, &[1], GIB);
    cluster.add(2, &[2], GIB);
    let set_sizes = |cluster: &mut Cluster, size_bytes| {
        for key in &keys {
            cluster.partitions.get_mut(key).unwrap().size_bytes = size_bytes;
        }
    };
    let mut balancer = Balancer::new(BalancerConfig::default());
    let observe = |cluster: &mut Cluster, balancer: &mut Balancer| {
        for _ in 0..BalancerConfig::default().delay_ms / TICK_MS {
            assert_eq!(cluster.tick(balancer), None);
            assert_eq!(balancer.status(), BalancerStatus::Observing);
        }
    };
    set_sizes(&mut cluster, 5 * GIB);
    observe(&mut cluster, &mut balancer);
    set_sizes(&mut cluster, GIB);
    assert_eq!(cluster.tick(&mut balancer), None);
    set_sizes(&mut cluster, 5 * GIB);
    observe(&mut cluster, &mut balancer);
    let none = LoadReports::new();
    cluster.tick_with(&mut balancer, &none);
    observe(&mut cluster, &mut balancer);
    assert!(cluster.tick(&mut balancer).is_some());
}

#[test]
fn failures_and_maintenance_pause_the_balancer() {
    let image = skewed_cluster().image;
    let broker = BrokerId(4);
    let set_admin_state = |admin_state| Command::SetAdminState {
        broker,
        admin_state,
    };
    for command in [
        Command::FenceBroker(peer(&image, 4)),
        set_admin_state(AdminState::Drained),
        set_admin_state(AdminState::Leaving),
        Command::TakeDisruptionToken { broker, time_ms: 0 },
        Command::SetImpairment {
            broker: peer(&image, 4),
            impairment: Some(Impairment::DiskStalled),
        },
    ] {
        let mut cluster = skewed_cluster();
        cluster.apply(command);
        assert_paused(&mut cluster, Pause::BrokerUnavailable(broker));
    }

    let mut cluster = skewed_cluster();
    cluster.add_broker("", "0.2.0");
    assert_paused(&mut cluster, Pause::Upgrading);

    let mut cluster = skewed_cluster();
    let moves = vec![ReplicaMove {
        partition: cluster.add(1, &[1], 0)[0],
        replicas: ids(&[2]),
    }];
    cluster.apply(Command::MoveReplicas(MoveReplicas { moves }));
    assert_paused(&mut cluster, Pause::OtherMoves);
}

#[test]
fn a_missing_or_stale_report_pauses_the_balancer() {
    let mut cluster = skewed_cluster();
    let broker = BrokerId(5);
    cluster.now_ms = 61_000;
    let mut missing = cluster.reports();
    let mut stale = cluster.reports();
    missing.remove(&broker);
    stale.get_mut(&broker).unwrap().requested_ms = 0;
    for reports in [missing, stale] {
        let mut balancer = eager_balancer();
        let command = cluster.tick_with(&mut balancer, &reports);
        let paused = BalancerStatus::Paused(Pause::LoadUnknown(broker));
        assert_eq!((command, balancer.status()), (None, paused));
    }
}

#[test]
fn a_dead_broker_without_replicas_neither_pauses_nor_gets_any() {
    let mut cluster = skewed_cluster();
    cluster.add_broker("", "0.0.1");
    cluster.apply(Command::FenceBroker(peer(&cluster.image, 6)));
    cluster.converge(&mut eager_balancer());
    let disk_bytes = cluster.disk_bytes();
    assert!(deviation(&disk_bytes[..5]) <= 0.05 && disk_bytes[5] == 0);
}

#[test]
fn a_full_disk_is_relieved_although_its_replicas_are_out_of_sync() {
    let mut cluster = Cluster::new(4);
    let keys = cluster.add(10, &[2, 3, 1], 10 * GIB);
    cluster.set_capacity(1, 100 * GIB);
    cluster.impair(1, Impairment::DiskFull);
    assert_eq!(cluster.image.partition(keys[0]).unwrap().isr, ids(&[2, 3]));
    cluster.converge(&mut eager_balancer());
    assert!(cluster.disk_bytes()[0] <= 10 * GIB);
}

#[test]
fn leaders_stay_when_the_traffic_stops() {
    let mut cluster = Cluster::new(2);
    cluster.add_topic(vec![(ids(&[1, 2]), GIB, 8 * MIB)]);
    cluster.add_topic(vec![(ids(&[1, 2]), GIB, MIB); 8]);
    let mut balancer = eager_balancer();
    cluster.converge(&mut balancer);
    assert_eq!(cluster.traffic(), [8 * MIB; 2]);
    for load in cluster.partitions.values_mut() {
        load.leader_bytes_per_second = 0;
    }
    assert_eq!(cluster.converge(&mut balancer), []);
}

#[test]
fn a_move_to_a_disk_that_has_filled_up_is_cancelled() {
    let mut cluster = Cluster::new(2);
    let mut balancer = eager_balancer();
    let keys = cluster.add(4, &[1], GIB);
    let round = cluster.tick(&mut balancer).unwrap();
    cluster.apply(round);
    cluster.impair(2, Impairment::DiskFull);
    let cancellation = cluster.tick(&mut balancer).unwrap();
    cluster.apply(cancellation);
    assert!(keys.iter().all(|key| cluster.replicas(*key) == ids(&[1])));
    assert_eq!(cluster.tick(&mut balancer), None);
}

#[test]
fn a_round_that_an_administrator_has_stopped_restarts_the_delay() {
    let mut cluster = Cluster::new(2);
    cluster.add(4, &[1], GIB);
    let mut balancer = Balancer::new(BalancerConfig::default());
    let round = (0..100).find_map(|_| cluster.tick(&mut balancer));
    let Some(Command::MoveReplicas(mut round)) = round else {
        panic!("no round starts");
    };
    cluster.apply(Command::MoveReplicas(round.clone()));
    round.moves.iter_mut().for_each(|it| it.replicas.clear());
    cluster.apply(Command::MoveReplicas(round));
    assert_eq!(cluster.tick(&mut balancer), None);
    assert_eq!(balancer.status(), BalancerStatus::Observing);
}
