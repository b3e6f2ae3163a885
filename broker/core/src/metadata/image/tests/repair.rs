//! A damaged replica gives up leadership and its place in the ISR only if a healthy replica can
//! take over.

use super::elections::{
    KEY, fence, isr_change, propose_isr, restart, state, three_brokers, unfence,
};
use super::*;
use crate::metadata::command::LostWrites;
use crate::metadata::in_sync::InSyncRejected;
use crate::metadata::repair::Condition::{self, Damaged, Healthy, Unopened};
use crate::metadata::repair::{Repair, ReportReplicas};
use crate::metadata::testing::peer;

fn command(image: &Image, broker: u32, condition: Condition) -> Command {
    Command::ReportReplicas(ReportReplicas {
        broker: peer(image, broker),
        conditions: vec![(KEY, condition)],
    })
}

/// Reports the condition of `broker`'s replica, and returns whether that changed the image.
fn report(image: &mut Image, broker: u32, condition: Condition) -> bool {
    let applied = image.apply(&command(image, broker, condition));
    applied.unwrap() == Applied::ReplicasReported
}

fn join(image: &mut Image, leader: u32, followers: &[u32]) -> Result<(), InSyncRejected> {
    let members: Vec<_> = followers.iter().map(|id| peer(image, *id)).collect();
    let change = isr_change(image, leader, &members);
    propose_isr(image, leader, change)
}

fn next_repair(image: &Image, broker: u32, condition: Condition) -> Option<Repair> {
    image.repair(KEY, BrokerId(broker), condition)
}

#[test]
fn a_damaged_leader_yields_and_returns_under_a_new_epoch() {
    let mut image = three_brokers();
    assert!(report(&mut image, 1, Damaged));
    assert_eq!(
        state(&image),
        "led by 2 under 1, in sync [2, 3], eligible []"
    );
    assert_eq!(next_repair(&image, 1, Damaged), Some(Repair::Discard));
    let broker = BrokerId(1);
    assert_eq!(
        join(&mut image, 2, &[1, 3]),
        Err(InSyncRejected::Offline { broker })
    );
    assert!(report(&mut image, 1, Healthy));
    assert_eq!(
        state(&image),
        "led by 2 under 2, in sync [2, 3], eligible []"
    );
    assert_eq!(join(&mut image, 2, &[1, 3]), Ok(()));
    assert!(!report(&mut image, 1, Healthy));
}

#[test]
fn a_damaged_replica_stays_in_sync_until_two_others_are() {
    let mut image = three_brokers();
    fence(&mut image, 3);
    assert!(!report(&mut image, 1, Damaged), "the ISR needs this replica to accept writes");
    unfence(&mut image, 3);
    assert!(
        report(&mut image, 1, Damaged),
        "3 may need the damaged range"
    );
    assert_eq!(
        state(&image),
        "led by 2 under 1, in sync [1, 2], eligible []"
    );
    assert_eq!(next_repair(&image, 1, Damaged), None);
    // Broker 1 may still have the records that are damaged on broker 2.
    assert_eq!(
        next_repair(&image, 2, Damaged),
        Some(Repair::YieldLeadership)
    );
    join(&mut image, 2, &[1, 3]).unwrap();
    assert_eq!(next_repair(&image, 1, Damaged), Some(Repair::TakeOffline));
}

#[test]
fn a_damaged_replica_is_not_discarded_once_it_is_needed_again() {
    let mut image = three_brokers();
    assert!(report(&mut image, 1, Damaged));
    fence(&mut image, 3);
    assert_eq!(next_repair(&image, 1, Damaged), Some(Repair::BringOnline));
}

#[test]
fn damaged_replicas_go_offline_one_at_a_time() {
    let mut image = three_brokers();
    assert!(report(&mut image, 1, Damaged));
    assert!(!report(&mut image, 2, Damaged));
    assert_eq!(image.partition(KEY).unwrap().offline, [BrokerId(1)]);
}

#[test]
fn an_unopened_log_yields_to_any_complete_one_and_is_never_discarded() {
    let mut image = three_brokers();
    fence(&mut image, 3);
    fence(&mut image, 2);
    assert_eq!(state(&image), "led by 1 under 0, in sync [1], eligible [2]");
    assert!(
        !report(&mut image, 1, Unopened),
        "no replica could take over"
    );
    unfence(&mut image, 2);
    assert!(report(&mut image, 1, Unopened));
    assert_eq!(state(&image), "led by 2 under 1, in sync [2], eligible []");
    unfence(&mut image, 3);
    join(&mut image, 2, &[3]).unwrap();
    assert_eq!(next_repair(&image, 1, Unopened), None);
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
