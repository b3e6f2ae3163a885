//! Explicit assignments, reassignments and requested elections.

use super::elections::{
    KEY, fence, isr_change, partition_state, propose_isr, restart, three_brokers, unfence,
};
use super::repair::confirm_moves;
use super::*;
use crate::metadata::command::LostWrites;
use crate::metadata::election::{ElectLeaders, ElectionKind, ElectionOutcome};
use crate::metadata::entities::AdminState;
use crate::metadata::feature_level::{KAFKA_LEVEL, SAFETY_LEVEL};
use crate::metadata::moves::{MoveReplicas, ReplicaMove};
use crate::metadata::testing::peer;

pub(super) fn ids(numbers: &[u32]) -> Vec<BrokerId> {
    numbers.iter().copied().map(BrokerId).collect()
}

fn create_with_assignments(assignments: &[&[u32]]) -> Command {
    Command::CreateTopic(CreateTopic {
        assignments: assignments.iter().map(|replicas| ids(replicas)).collect(),
        ..create("orders", 1, assignments.len() as u32)
    })
}

/// Four live brokers and the topic `orders`.
pub(super) fn with_topic(assignments: &[&[u32]]) -> Image {
    let mut image = cluster(4);
    apply(&mut image, &create_with_assignments(assignments));
    image
}

pub(super) fn apply(image: &mut Image, command: &Command) -> Applied {
    let applied = image.apply(command).unwrap();
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&*image));
    applied
}

fn moves(replicas: &[u32]) -> MoveReplicas {
    let moves = vec![ReplicaMove {
        partition: KEY,
        replicas: ids(replicas),
    }];
    MoveReplicas { moves }
}

pub(super) fn reassign(replicas: &[u32]) -> Command {
    Command::ReassignPartitions(moves(replicas))
}

pub(super) fn elect(kind: ElectionKind) -> Command {
    Command::ElectLeaders(ElectLeaders {
        kind,
        partitions: vec![KEY],
    })
}

pub(super) fn set_followers(image: &mut Image, leader: u32, followers: &[u32]) {
    let followers: Vec<_> = followers.iter().map(|id| peer(image, *id)).collect();
    let change = isr_change(image, leader, &followers);
    assert_eq!(propose_isr(image, leader, change), Ok(()));
}

/// Returns three lists for the first partition: its current replicas, the replicas being added, and
/// the replicas being removed.
fn reassignment_progress(image: &Image) -> [Vec<BrokerId>; 3] {
    let partition = image.partition(KEY).unwrap();
    let changes = partition.reassignment().map(|it| (it.adding, it.removing));
    let (adding, removing) = changes.unwrap_or_default();
    [partition.replicas.clone(), adding, removing]
}

/// The topic's replication factor and minimum ISR.
fn factor_and_min_isr(image: &Image) -> (u32, u32) {
    let topic = image.topic(&name("orders")).unwrap();
    (topic.replication_factor, topic.min_in_sync())
}

#[test]
fn partitions_get_the_assigned_replicas_and_a_live_leader() {
    let mut image = cluster(4);
    fence(&mut image, 4);
    apply(&mut image, &create_with_assignments(&[&[4, 3, 1]]));
    assert_eq!(
        partition_state(&image),
        "led by 3 under 0, in sync [1, 3], eligible []"
    );
    assert_eq!(factor_and_min_isr(&image), (3, 2));
    let grow = update(&image, "orders", |update| {
        (update.partition_count, update.assignments) = (Some(2), vec![ids(&[2, 1, 3])]);
    });
    apply(&mut image, &grow);
    let topic = image.topic(&name("orders")).unwrap();
    assert_eq!(topic.partitions[1].replicas, ids(&[2, 1, 3]));
    let replica_counts: Vec<_> = image.brokers().map(|broker| broker.replica_count).collect();
    assert_eq!(replica_counts, [2, 1, 2, 1]);
}

#[test]
fn invalid_assignments_are_rejected() {
    let mut image = cluster(4);
    fence(&mut image, 4);
    let (broker, admin_state) = (BrokerId(3), AdminState::Leaving);
    apply(
        &mut image,
        &Command::SetAdminState {
            broker,
            admin_state,
        },
    );
    let cases: [(&[&[u32]], &str); 6] = [
        (
            &[&[]],
            r#""0 brokers"; name 1 to 15 brokers for each partition"#,
        ),
        (
            &[&[1, 9]],
            r#""1,9"; broker 9 is not registered; name other brokers"#,
        ),
        (
            &[&[1, 1]],
            r#""1,1"; broker 1 appears twice; name each once"#,
        ),
        (
            &[&[3]],
            r#""3"; broker 3 is being decommissioned; name another, or undrain it"#,
        ),
        (&[&[4]], r#""4"; all of them are down; name a live broker"#),
        (
            &[&[1, 2], &[1]],
            r#""1"; name 2 brokers, as for other partitions"#,
        ),
    ];
    for (assignments, message) in cases {
        let message = format!("assignments is {message}");
        assert_rejected(
            &image,
            create_with_assignments(assignments),
            "INVALID_FIELD",
            &message,
        );
    }
}

#[test]
fn a_cancellation_returns_to_the_replicas_before_the_move() {
    let mut image = with_topic(&[&[2]]);
    fence(&mut image, 4);
    apply(&mut image, &reassign(&[1, 3, 4]));
    set_followers(&mut image, 2, &[1, 3]);
    assert_eq!(
        reassignment_progress(&image),
        [ids(&[2, 1, 3, 4]), ids(&[1, 3, 4]), ids(&[2])]
    );
    assert_eq!(factor_and_min_isr(&image), (3, 2));
    apply(&mut image, &reassign(&[]));
    confirm_moves(&mut image, 2);
    assert_eq!(reassignment_progress(&image), [ids(&[2]), vec![], vec![]]);
    assert_eq!(factor_and_min_isr(&image), (1, 1));
    assert_eq!(apply(&mut image, &reassign(&[])), Applied::NoChange);
}

#[test]
fn a_cancellation_keeps_new_replicas_until_the_old_ones_are_in_sync() {
    let mut image = with_topic(&[&[1]]);
    apply(&mut image, &reassign(&[2, 3]));
    set_followers(&mut image, 1, &[2]);
    fence(&mut image, 1);
    apply(&mut image, &reassign(&[]));
    assert_eq!(
        reassignment_progress(&image),
        [ids(&[1, 2, 3]), vec![], ids(&[2, 3])]
    );
    unfence(&mut image, 1);
    set_followers(&mut image, 2, &[1]);
    assert_eq!(reassignment_progress(&image), [ids(&[1]), vec![], vec![]]);
}

#[test]
fn a_move_from_before_the_upgrade_is_listed_and_cancelled() {
    let mut image = with_topic(&[&[1, 2, 3]]);
    image.feature_level = SAFETY_LEVEL;
    apply(&mut image, &Command::MoveReplicas(moves(&[1, 2, 4])));
    assert!(image.partition(KEY).unwrap().moving_from.is_empty());
    for command in [
        reassign(&[]),
        elect(ElectionKind::Preferred),
        create_with_assignments(&[&[1]]),
    ] {
        assert_eq!(command.feature_level(), KAFKA_LEVEL);
    }
    apply(
        &mut image,
        &Command::RaiseFeatureLevel { level: KAFKA_LEVEL },
    );
    assert_eq!(
        reassignment_progress(&image),
        [ids(&[1, 2, 3, 4]), ids(&[4]), ids(&[3])]
    );
    apply(&mut image, &reassign(&[]));
    assert_eq!(
        reassignment_progress(&image),
        [ids(&[1, 2, 3]), vec![], vec![]]
    );
}

#[test]
fn the_replication_factor_follows_the_smallest_partition() {
    let mut image = with_topic(&[&[1, 2, 3], &[2, 3, 4]]);
    apply(&mut image, &reassign(&[3]));
    confirm_moves(&mut image, 3);
    assert_eq!(reassignment_progress(&image), [ids(&[3]), vec![], vec![]]);
    assert_eq!(factor_and_min_isr(&image), (1, 1));
    let even = update(&image, "orders", |it| it.replication_factor = Some(1));
    apply(&mut image, &even);
    assert!(
        image
            .topic(&name("orders"))
            .unwrap()
            .has_replication_factor(1)
    );
}

#[test]
fn a_partition_with_fewer_replicas_than_the_first_blocks_no_restart() {
    let mut image = with_topic(&[&[1], &[2]]);
    apply(&mut image, &reassign(&[1, 3, 4]));
    set_followers(&mut image, 1, &[3, 4]);
    let (broker, time_ms) = (BrokerId(2), 1);
    apply(
        &mut image,
        &Command::TakeDisruptionToken { broker, time_ms },
    );
}

#[test]
fn a_partition_never_shrinks_below_the_minimum_isr_of_its_topic() {
    let mut image = with_topic(&[&[1, 2, 3]]);
    let strict = update(&image, "orders", |it| {
        it.config.min_in_sync_replicas = Some(2)
    });
    apply(&mut image, &strict);
    let message = "replication_factor is \"1\"; topic default/orders requires 2 replicas in sync; lower \
                   min_in_sync_replicas (min.insync.replicas) first";
    assert_rejected(&image, reassign(&[1]), "INVALID_FIELD", message);
}

#[test]
fn reordering_applies_immediately_and_guides_elections_while_a_replica_is_down() {
    let mut image = three_brokers();
    fence(&mut image, 3);
    apply(&mut image, &reassign(&[3, 2, 1]));
    assert_eq!(
        image.evaluate_election(KEY, ElectionKind::Preferred),
        Some(ElectionOutcome::NoCandidate)
    );
    apply(&mut image, &reassign(&[2, 1, 3]));
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1, 2], eligible []"
    );
    apply(&mut image, &elect(ElectionKind::Preferred));
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [1, 2], eligible []"
    );
    assert_eq!(
        image.evaluate_election(KEY, ElectionKind::Preferred),
        Some(ElectionOutcome::NotNeeded)
    );
}

#[test]
fn only_an_unclean_election_without_a_leader_records_a_loss() {
    let mut image = with_topic(&[&[1, 2]]);
    assert_eq!(
        apply(&mut image, &elect(ElectionKind::Unclean)),
        Applied::NoChange
    );
    fence(&mut image, 1);
    fence(&mut image, 2);
    assert_eq!(
        image.evaluate_election(KEY, ElectionKind::Unclean),
        Some(ElectionOutcome::NoCandidate)
    );
    restart(&mut image, 1, LostWrites::None);
    unfence(&mut image, 1);
    assert_eq!(
        apply(&mut image, &elect(ElectionKind::Preferred)),
        Applied::NoChange
    );
    apply(&mut image, &elect(ElectionKind::Unclean));
    assert_eq!(
        partition_state(&image),
        "led by 1 under 3, in sync [1], eligible []"
    );
    assert_eq!(image.partition(KEY).unwrap().loss_epoch, LeaderEpoch(3));
}

#[test]
fn a_reassignment_that_only_adds_replicas_is_listed_until_it_completes() {
    let mut image = with_topic(&[&[1]]);
    apply(&mut image, &reassign(&[1, 2]));
    assert_eq!(
        reassignment_progress(&image),
        [ids(&[1, 2]), ids(&[2]), vec![]]
    );
    set_followers(&mut image, 1, &[2]);
    assert_eq!(image.partition(KEY).unwrap().reassignment(), None);
}

#[test]
fn the_default_minimum_isr_stays_two_down_to_three_replicas() {
    let mut image = with_topic(&[&[1, 2, 3, 4]]);
    set_followers(&mut image, 1, &[]);
    for (target, expected) in [(&[1, 2, 3][..], (3, 2)), (&[1, 2], (2, 1))] {
        let lower = update(&image, "orders", |it| {
            it.replication_factor = Some(expected.0)
        });
        for command in [lower, reassign(target)] {
            let mut image = image.clone();
            apply(&mut image, &command);
            assert_eq!(factor_and_min_isr(&image), expected, "{command:?}");
        }
    }
}

#[test]
fn replicas_that_a_recovery_has_yet_to_add_do_not_lower_the_replication_factor() {
    let image = with_topic(&[&[1, 2, 3], &[1, 2, 3]]);
    let mut image = image.into_recovered(BrokerId(1)).unwrap();
    let [second, third] = [5, 6].map(|number| {
        let id = image.next_broker_id().0;
        apply(&mut image, &register(number, &[number]));
        unfence(&mut image, id);
        id
    });
    for (target, factor) in [(&[1, second, third][..], 3), (&[1, second], 2)] {
        apply(&mut image, &reassign(target));
        assert_eq!(factor_and_min_isr(&image).0, factor);
        assert_eq!(image.topics_missing_replicas().count(), 1);
    }
}
