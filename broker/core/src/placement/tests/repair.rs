//! Repairs on whole images.

use headwater_log::PartitionKey;

use crate::ids::BrokerId;
use crate::metadata::testing::{cluster, create, peer};
use crate::metadata::{AdminState, Command, Image, ReplicaMove};
use crate::placement::{Cost, LoadReport, Loads, Operation, RepairProgress, ReplicaLoad};

fn ids(numbers: &[u32]) -> Vec<BrokerId> {
    numbers.iter().copied().map(BrokerId).collect()
}

/// A cluster with one topic for each list of replicas.
fn with_partitions(brokers: u32, partitions: &[&[u32]]) -> Image {
    let mut image = cluster(brokers);
    for (number, replicas) in (1..).zip(partitions) {
        let mut topic = create(&format!("t{number}"), number, 1);
        topic.assignments = vec![ids(replicas)];
        image.apply(&Command::CreateTopic(topic)).unwrap();
    }
    image
}

fn fence(image: &mut Image, broker: u32) {
    let broker = peer(image, broker);
    image.apply(&Command::FenceBroker(broker)).unwrap();
}

fn start(image: &mut Image, operation: Operation) {
    for command in operation.plan(image, &Default::default()).unwrap().commands {
        image.apply(&command).unwrap();
    }
}

fn start_move(image: &mut Image, partition: PartitionKey, target: &[u32]) {
    let replica_move = ReplicaMove {
        partition,
        replicas: ids(target),
    };
    start(image, Operation::Move(replica_move));
}

/// Repairs, checks that nothing is left to start, and returns each partition's target.
fn repair(image: &mut Image, brokers: &[u32]) -> Vec<Vec<u32>> {
    let operation = Operation::Repair(ids(brokers));
    start(image, operation.clone());
    let again = operation.plan(image, &Default::default()).unwrap();
    assert_eq!(again.commands, []);
    for broker in ids(brokers) {
        assert_eq!(RepairProgress::of(image, broker).movable, 0);
        assert_eq!(
            image.broker(broker).unwrap().admin_state,
            AdminState::Active
        );
    }
    let targets = image.all_partitions().map(|(_, it)| it.final_replicas());
    targets
        .map(|target| target.iter().map(|id| id.0).collect())
        .collect()
}

#[test]
fn a_repair_moves_what_it_can_and_keeps_last_copies() {
    let mut image = with_partitions(3, &[&[3, 1], &[1, 2, 3], &[3], &[1, 2]]);
    fence(&mut image, 3);
    let before = RepairProgress {
        movable: 1,
        copying: 0,
        without_host: 1,
        without_source: 1,
        at_risk: 2,
    };
    assert_eq!(RepairProgress::of(&image, BrokerId(3)), before);
    let targets = repair(&mut image, &[3]);
    assert_eq!(targets, [vec![2, 1], vec![1, 2, 3], vec![3], vec![1, 2]]);
    let after = RepairProgress {
        movable: 0,
        copying: 1,
        ..before
    };
    assert_eq!(RepairProgress::of(&image, BrokerId(3)), after);
}

#[test]
fn a_repair_prefers_an_unused_rack_to_a_low_load() {
    let mut image = with_partitions(5, &[&[1, 2, 3], &[5], &[5]]);
    for (broker, rack) in (1..).map(BrokerId).zip(["a", "b", "c", "a", "c"]) {
        let rack = rack.to_owned();
        image.apply(&Command::SetRack { broker, rack }).unwrap();
    }
    fence(&mut image, 3);
    assert_eq!(repair(&mut image, &[3])[0], [1, 2, 5]);
}

#[test]
fn two_brokers_are_repaired_together_or_in_turn() {
    let mut together = with_partitions(5, &[&[1, 2, 3], &[1, 2, 3, 4]]);
    fence(&mut together, 1);
    fence(&mut together, 2);
    let mut in_turn = together.clone();
    repair(&mut in_turn, &[1]);
    for mut image in [together, in_turn] {
        let mut targets = repair(&mut image, &[1, 2]);
        targets.iter_mut().for_each(|target| target.sort());
        assert_eq!(targets, [vec![3, 4, 5], vec![2, 3, 4, 5]]);
    }
}

#[test]
fn a_move_to_a_dead_broker_returns_to_the_broker_that_has_the_log() {
    let mut image = with_partitions(5, &[&[1, 2, 5]]);
    let (partition, _) = image.all_partitions().next().unwrap();
    start_move(&mut image, partition, &[1, 2, 4]);
    fence(&mut image, 4);
    assert_eq!(repair(&mut image, &[4]), [[1, 2, 5]]);
}

#[test]
fn a_queued_move_to_another_dead_broker_does_not_fail_the_repair() {
    let count = crate::limits::REPLICAS_CATCHING_UP_MAX + 1;
    let mut image = with_partitions(6, &vec![&[1, 2, 3][..]; count]);
    for partition in Vec::from_iter(image.all_partitions().map(|(key, _)| key)) {
        start_move(&mut image, partition, &[1, 2, 4]);
    }
    fence(&mut image, 4);
    fence(&mut image, 2);
    let targets = repair(&mut image, &[2]);
    assert!(targets.iter().all(|target| !target.contains(&2)));
    assert_eq!(targets.iter().filter(|it| !it.contains(&4)).count(), 1);
}

#[test]
fn a_live_broker_is_not_repaired() {
    let image = with_partitions(4, &[&[1, 2, 3]]);
    let planned = Operation::Repair(ids(&[3])).plan(&image, &Default::default());
    let expected = "broker_ids is \"3\"; it is live, so its replicas need no repair";
    assert_eq!(planned.unwrap_err().to_string(), expected);
}

#[test]
fn a_repair_must_leave_a_tenth_of_its_targets_disk_free() {
    let mut image = with_partitions(3, &[&[1, 3]]);
    fence(&mut image, 3);
    let (key, _) = image.all_partitions().next().unwrap();
    let planned = Operation::Repair(ids(&[3])).plan(&image, &Default::default());
    let plan = planned.unwrap().plan;
    let check = |target_free_bytes| {
        let report = |free_bytes, size_bytes| LoadReport {
            requested_ms: 0,
            free_bytes,
            replicas: [(
                key,
                ReplicaLoad {
                    size_bytes,
                    leader_bytes_per_second: 0,
                },
            )]
            .into(),
        };
        // The source's disk is full, but gets nothing.
        let reports = [
            (BrokerId(1), report(0, 900)),
            (BrokerId(2), report(target_free_bytes, 0)),
        ];
        let now = headwater_log::Now {
            monotonic_ms: 0,
            wall_ms: 0,
        };
        let loads = Loads::new(&image, &reports.into(), now).unwrap();
        Cost::of(&plan, &image, &loads).check_disk_space()
    };
    assert_eq!(check(1_000), Ok(()));
    let expected = "the bytes on the disk of broker 2 are limited to 891; the moves need 900; add \
                    a broker, or grow the disks";
    assert_eq!(check(990).unwrap_err().to_string(), expected);
}
