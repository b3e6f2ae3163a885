//! The replicas that remain when a move completes or is cancelled.

use super::elections::{KEY, fence, partition_state, restart, three_brokers, unfence};
use super::moves::{move_command, move_to, replica_move, replicas};
use super::reassignments::{apply, elect, reassign, set_followers, with_topic};
use super::repair::{confirm_moves, report};
use super::*;
use crate::limits::REPLICAS_CATCHING_UP_MAX;
use crate::metadata::{ElectionKind, LostWrites, ReplicaHealth};

#[test]
fn a_cancelled_move_keeps_an_in_sync_replica_over_an_original_one() {
    let mut image = with_topic(&[&[1, 2]]);
    move_to(&mut image, &[3, 4]);
    set_followers(&mut image, 1, &[3]);
    move_to(&mut image, &[]);
    confirm_moves(&mut image, 1);
    assert_eq!(replicas(&image), (vec![1, 3], vec![]));
}

#[test]
fn a_removed_replica_is_neither_offline_nor_last_known() {
    let mut image = with_topic(&[&[1, 2, 3, 4]]);
    assert!(report(&mut image, 3, ReplicaHealth::Damaged));
    restart(&mut image, 4, LostWrites::Any);
    apply(&mut image, &reassign(&[1, 2]));
    confirm_moves(&mut image, 1);
    let partition = image.partition(KEY).unwrap();
    assert_eq!(partition.offline, []);
    assert!(partition.last_known.is_empty());
}

#[test]
fn a_removed_replica_is_not_eligible() {
    // A recovery leaves fewer replicas than the minimum ISR size.
    let mut image = three_brokers();
    let strict = update(&image, "orders", |it| {
        it.config.min_in_sync_replicas = Some(3)
    });
    apply(&mut image, &strict);
    let mut image = image.into_recovered(BrokerId(1)).unwrap();
    let [old, new] = [4, 5].map(|number| {
        let id = image.next_broker_id().0;
        apply(&mut image, &register(number, &[number]));
        unfence(&mut image, id);
        id
    });
    apply(&mut image, &reassign(&[1, old]));
    set_followers(&mut image, 1, &[old]);
    apply(&mut image, &reassign(&[1, new]));
    set_followers(&mut image, 1, &[]);
    assert_eq!(image.partition(KEY).unwrap().eligible, [BrokerId(old)]);
    set_followers(&mut image, 1, &[new]);
    assert_eq!(replicas(&image), (vec![1, new], vec![]));
    assert_eq!(image.partition(KEY).unwrap().eligible, []);
}

#[test]
fn an_unclean_election_of_the_target_replica_completes_a_reassignment() {
    let mut image = with_topic(&[&[1]]);
    apply(&mut image, &reassign(&[2]));
    fence(&mut image, 1);
    apply(&mut image, &elect(ElectionKind::Unclean));
    assert_eq!(replicas(&image), (vec![2], vec![]));
}

#[test]
fn the_target_of_a_queued_move_can_win_an_unclean_election() {
    let mut image = with_topic(&[&[1][..]; REPLICAS_CATCHING_UP_MAX + 1]);
    let others = 1..=REPLICAS_CATCHING_UP_MAX as u32;
    let moves: Vec<_> = others.map(|index| replica_move(index, &[2])).collect();
    apply(&mut image, &move_command(&moves));
    move_to(&mut image, &[2]);
    fence(&mut image, 1);
    assert_eq!(replicas(&image), (vec![1], vec![2]));
    let (partition, broker) = (KEY, BrokerId(2));
    apply(
        &mut image,
        &Command::ElectUncleanLeader { partition, broker },
    );
    assert_eq!(replicas(&image), (vec![2], vec![]));
    assert_eq!(
        partition_state(&image),
        "led by 2 under 2, in sync [2], eligible []"
    );
}
