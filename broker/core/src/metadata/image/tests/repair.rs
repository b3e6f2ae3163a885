//! A damaged replica gives up leadership and its place in the ISR only if a healthy replica can
//! take over.

use super::elections::{
    KEY, fence, isr_change, partition_state, propose_isr, restart, three_brokers, unfence,
};
use super::moves::replicas;
use super::reassignments::{apply, reassign, with_topic};
use super::*;
use crate::metadata::command::LostWrites;
use crate::metadata::feature_level::{OUTCOMES_LEVEL, RECOVERY_LEVEL, REPAIR_LEVEL};
use crate::metadata::in_sync::IsrChangeRejected;
use crate::metadata::repair::ReplicaHealth::{self, Damaged, Healthy, OpenFailed};
use crate::metadata::repair::{RepairAction, ReportReplicas};
use crate::metadata::testing::peer;

fn command(image: &Image, broker: u32, condition: ReplicaHealth) -> Command {
    Command::ReportReplicas(ReportReplicas {
        broker: peer(image, broker),
        conditions: vec![(KEY, condition)],
    })
}

/// Reports the condition of `broker`'s replica, and returns whether that changed the image.
pub(super) fn report(image: &mut Image, broker: u32, condition: ReplicaHealth) -> bool {
    let applied = image.apply(&command(image, broker, condition));
    applied.unwrap() == Applied::ReplicasReported
}

/// Completes the moves that wait for a report from `broker`.
pub(super) fn confirm_moves(image: &mut Image, broker: u32) {
    let conditions = image
        .all_partitions()
        .map(|(key, _)| (key, Healthy))
        .collect();
    let broker = peer(image, broker);
    let report = Command::ReportReplicas(ReportReplicas { broker, conditions });
    assert_eq!(image.apply(&report), Ok(Applied::ReplicasReported));
}

fn set_isr(image: &mut Image, leader: u32, followers: &[u32]) -> Result<(), IsrChangeRejected> {
    let members: Vec<_> = followers.iter().map(|id| peer(image, *id)).collect();
    let change = isr_change(image, leader, &members);
    propose_isr(image, leader, change)
}

fn next_repair(image: &Image, broker: u32, condition: ReplicaHealth) -> Option<RepairAction> {
    image.next_repair_step(KEY, BrokerId(broker), condition)
}

#[test]
fn a_damaged_leader_yields_and_returns_under_a_new_epoch() {
    let mut image = three_brokers();
    assert!(report(&mut image, 1, Damaged));
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2, 3], eligible []"
    );
    assert_eq!(next_repair(&image, 1, Damaged), Some(RepairAction::Discard));
    let broker = BrokerId(1);
    assert_eq!(
        set_isr(&mut image, 2, &[1, 3]),
        Err(IsrChangeRejected::Offline { broker })
    );
    assert!(report(&mut image, 1, Healthy));
    assert_eq!(
        partition_state(&image),
        "led by 2 under 2, in sync [2, 3], eligible []"
    );
    assert_eq!(set_isr(&mut image, 2, &[1, 3]), Ok(()));
    assert!(!report(&mut image, 1, Healthy));
}

#[test]
fn a_damaged_replica_stays_in_sync_until_two_others_are() {
    let mut image = three_brokers();
    image.feature_level = RECOVERY_LEVEL - 1;
    fence(&mut image, 3);
    assert!(report(&mut image, 1, Damaged));
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1, 2], eligible []",
        "the ISR needs this replica to accept writes"
    );
    unfence(&mut image, 3);
    assert!(
        report(&mut image, 1, Damaged),
        "3 may need the damaged range"
    );
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [1, 2], eligible []"
    );
    assert_eq!(next_repair(&image, 1, Damaged), None);
    // Broker 1 may still have the records that are damaged on broker 2.
    assert_eq!(
        next_repair(&image, 2, Damaged),
        Some(RepairAction::YieldLeadership)
    );
    set_isr(&mut image, 2, &[1, 3]).unwrap();
    assert_eq!(
        next_repair(&image, 1, Damaged),
        Some(RepairAction::TakeOffline)
    );
}

#[test]
fn a_damaged_leader_yields_to_an_intact_replica_and_not_back() {
    let mut image = three_brokers();
    fence(&mut image, 3);
    for broker in [1, 2] {
        assert!(report(&mut image, broker, Damaged));
        assert_eq!(
            partition_state(&image),
            "led by 2 under 1, in sync [1, 2], eligible []"
        );
    }
}

#[test]
fn a_damaged_replica_is_not_discarded_once_it_is_needed_again() {
    let mut image = three_brokers();
    assert!(report(&mut image, 1, Damaged));
    fence(&mut image, 3);
    assert_eq!(
        next_repair(&image, 1, Damaged),
        Some(RepairAction::BringOnline)
    );
}

#[test]
fn damaged_replicas_go_offline_one_at_a_time() {
    let mut image = three_brokers();
    assert!(report(&mut image, 1, Damaged));
    report(&mut image, 2, Damaged);
    assert_eq!(image.partition(KEY).unwrap().offline, [BrokerId(1)]);
}

#[test]
fn an_unopened_log_yields_to_any_complete_one_and_is_never_discarded() {
    let mut image = three_brokers();
    fence(&mut image, 3);
    fence(&mut image, 2);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1], eligible [2]"
    );
    assert!(
        !report(&mut image, 1, OpenFailed),
        "no replica could take over"
    );
    unfence(&mut image, 2);
    assert!(report(&mut image, 1, OpenFailed));
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2], eligible []"
    );
    unfence(&mut image, 3);
    set_isr(&mut image, 2, &[3]).unwrap();
    assert_eq!(next_repair(&image, 1, OpenFailed), None);
}

#[test]
fn the_report_of_an_earlier_process_is_rejected() {
    let mut image = three_brokers();
    let late = command(&image, 1, Damaged);
    restart(&mut image, 1, LostWrites::None);
    assert!(matches!(
        image.apply(&late),
        Err(Rejected::BrokerEpochStale { .. })
    ));
}

#[test]
fn one_of_two_replicas_goes_offline_if_the_other_is_in_sync() {
    let mut image = with_topic(&[&[1, 2]]);
    assert!(report(&mut image, 1, Damaged));
    assert_eq!(next_repair(&image, 1, Damaged), Some(RepairAction::Discard));
}

#[test]
fn a_damaged_leader_without_in_sync_followers_keeps_leading() {
    let mut image = three_brokers();
    set_isr(&mut image, 1, &[]).unwrap();
    assert_eq!(next_repair(&image, 1, Damaged), Some(RepairAction::Record));
}

#[test]
fn a_report_from_a_broker_without_a_replica_is_ignored() {
    assert!(!report(&mut with_topic(&[&[1, 2, 3]]), 4, Damaged));
}

#[test]
fn repair_waits_until_every_broker_supports_offline_replicas() {
    let mut image = three_brokers();
    for (level, expected) in [
        (REPAIR_LEVEL - 1, None),
        (REPAIR_LEVEL, Some(RepairAction::TakeOffline)),
    ] {
        image
            .brokers
            .get_mut(&BrokerId(3))
            .unwrap()
            .feature_level_max = level;
        assert_eq!(next_repair(&image, 1, Damaged), expected);
    }
}

#[test]
fn a_replica_is_not_discarded_while_its_only_peer_is_known_to_be_damaged() {
    let mut image = with_topic(&[&[1, 2]]);
    let level = OUTCOMES_LEVEL;
    image.apply(&Command::RaiseFeatureLevel { level }).unwrap();
    set_isr(&mut image, 1, &[]).unwrap();
    assert!(report(&mut image, 1, Damaged));
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));
    set_isr(&mut image, 1, &[2]).unwrap();
    assert!(report(&mut image, 2, Damaged));
    assert_eq!([1, 2].map(|id| next_repair(&image, id, Damaged)), [None; 2]);

    // Retention has deleted the damaged records of broker 1.
    assert!(report(&mut image, 1, Healthy));
    assert!(report(&mut image, 2, Damaged));
    assert_eq!(next_repair(&image, 2, Damaged), Some(RepairAction::Discard));

    // Broker 2 comes online again without a repair, and its damage stays known.
    assert!(report(&mut image, 1, Damaged));
    assert!(report(&mut image, 2, Damaged));
    set_isr(&mut image, 1, &[2]).unwrap();
    assert_eq!(next_repair(&image, 1, Damaged), None);
}

/// Broker 1 is damaged and the only target of a move. Broker 2 leads, and broker 3 is out of sync.
fn moving_to_damaged_replica() -> Image {
    let mut image = with_topic(&[&[2, 1, 3]]);
    set_isr(&mut image, 2, &[1]).unwrap();
    assert!(report(&mut image, 1, Damaged));
    apply(&mut image, &reassign(&[1]));
    image
}

#[test]
fn a_repair_does_not_wait_for_a_replica_that_a_move_removes() {
    for is_fenced in [true, false] {
        let mut image = moving_to_damaged_replica();
        if is_fenced {
            fence(&mut image, 3);
        }
        assert!(report(&mut image, 1, Damaged));
        assert_eq!(next_repair(&image, 1, Damaged), Some(RepairAction::Discard));
        assert!(report(&mut image, 1, Healthy));
        set_isr(&mut image, 2, &[1]).unwrap();
        assert_eq!(replicas(&image), (vec![1], vec![]));
    }
}

#[test]
fn a_repair_waits_for_a_replica_that_a_move_adds() {
    let mut image = moving_to_damaged_replica();
    apply(&mut image, &reassign(&[1, 4]));
    assert_eq!(next_repair(&image, 1, Damaged), None);
}

#[test]
fn a_repair_ignores_moves_until_every_broker_is_upgraded() {
    let mut image = moving_to_damaged_replica();
    image.feature_level = RECOVERY_LEVEL - 1;
    let step = next_repair(&image, 1, Damaged);
    assert_eq!(step, Some(RepairAction::TakeOffline));
    let older = image.brokers.get_mut(&BrokerId(2)).unwrap();
    older.feature_level_max = RECOVERY_LEVEL - 1;
    assert_eq!(next_repair(&image, 1, Damaged), None);
}

#[test]
fn a_move_keeps_the_last_intact_replica_when_a_damaged_target_rejoins() {
    let mut image = moving_to_damaged_replica();
    set_isr(&mut image, 2, &[]).unwrap();
    set_isr(&mut image, 2, &[1]).unwrap();
    assert_eq!(replicas(&image), (vec![2, 1, 3], vec![1]));

    // Retention has deleted the damaged records.
    assert!(report(&mut image, 1, Healthy));
    confirm_moves(&mut image, 1);
    assert_eq!(replicas(&image), (vec![1], vec![]));
}
