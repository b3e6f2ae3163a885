//! Rules of the metadata that keep committed records on every replica that may lead.

use super::elections::{
    KEY, fence, isr_change, partition_state, propose_isr, restart, three_brokers, unfence,
};
use super::moves::set_admin_state;
use super::*;
use crate::metadata::AdminState;
use crate::metadata::command::LostWrites;
use crate::metadata::in_sync::IsrChange;
use crate::metadata::testing::peer;
use crate::metadata::topic_config::Durability;
use crate::replica::{Disposal, LogMatch};
use crate::role::Role;

/// Broker 1 leads alone, broker 3 is eligible, and broker 2 is neither.
pub(super) fn below_minimum_isr() -> Image {
    let mut image = three_brokers();
    fence(&mut image, 2);
    fence(&mut image, 3);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1], eligible [3]"
    );
    image
}

pub(super) fn confirm_incarnation(image: &mut Image, broker: u32, number: u128) {
    let confirm = Command::ConfirmIncarnation(ConfirmIncarnation {
        broker: BrokerId(broker),
        epoch: peer(image, broker).epoch,
        incarnation: incarnation(number),
        time_ms: None,
    });
    image.apply(&confirm).unwrap();
}

#[test]
fn no_replica_stays_eligible_once_the_isr_can_commit() {
    let mut expanded = below_minimum_isr();
    unfence(&mut expanded, 2);
    let change = isr_change(&expanded, 1, &[peer(&expanded, 2)]);
    propose_isr(&mut expanded, 1, change).unwrap();
    assert_eq!(
        partition_state(&expanded),
        "led by 1 under 0, in sync [1, 2], eligible []"
    );

    let mut lowered = below_minimum_isr();
    let lower = update(&lowered, "orders", |it| {
        it.config.min_in_sync_replicas = Some(1)
    });
    lowered.apply(&lower).unwrap();
    assert_eq!(
        partition_state(&lowered),
        "led by 1 under 0, in sync [1], eligible []"
    );
}

#[test]
fn a_leader_that_resigns_is_not_eligible_and_records_no_loss() {
    let mut image = three_brokers();
    let change = IsrChange {
        resign_in_favor_of: Some(peer(&image, 3)),
        ..isr_change(&image, 1, &[])
    };
    propose_isr(&mut image, 1, change).unwrap();
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2, 3], eligible []"
    );
    assert_eq!(image.partition(KEY).unwrap().loss_epoch.0, 0);
}

#[test]
fn a_leader_awaits_no_confirmation_from_a_lost_broker_that_is_leaving() {
    let successors = |image: &Image| match Role::from_metadata(
        image,
        image.partition(KEY).unwrap(),
        BrokerId(1),
    ) {
        Role::Lead { successors, .. } => successors.unwrap(),
        Role::Follow { .. } => panic!("broker 1 leads"),
    };
    let mut image = below_minimum_isr();
    assert_eq!(successors(&image), [BrokerId(3)]);
    set_admin_state(&mut image, 3, AdminState::Leaving);
    assert_eq!(successors(&image), []);
    unfence(&mut image, 3);
    assert_eq!(successors(&image), [BrokerId(3)]);
}

#[test]
fn a_log_is_deleted_only_if_it_is_removed_and_the_leader_has_responded() {
    let image = three_brokers();
    let decide =
        |id, log_match| Disposal::decide(image.partition(KEY).unwrap(), BrokerId(id), log_match);
    let leader_lacks_records = LogMatch::LeaderMissingRecords {
        from: headwater_record::Offset::ZERO,
        committed: headwater_record::Offset::new(1),
    };
    assert_eq!(decide(4, LogMatch::Confirmed), Disposal::Delete);
    assert_eq!(decide(4, LogMatch::Unknown), Disposal::Keep);
    assert_eq!(decide(4, leader_lacks_records), Disposal::Keep);
    assert_eq!(decide(2, LogMatch::Confirmed), Disposal::Keep);
}

#[test]
fn a_log_that_differs_below_its_start_is_reset_unless_it_may_lead() {
    let image = below_minimum_isr();
    let partition = image.partition(KEY).unwrap();
    let decide = |id| Disposal::decide(partition, BrokerId(id), LogMatch::MustCopyAgain);
    assert_eq!(
        [1, 2, 3].map(decide),
        [Disposal::Keep, Disposal::Reset, Disposal::Keep]
    );
}

#[test]
fn a_power_loss_soon_after_a_change_to_fsync_ends_eligibility() {
    for (confirmations, eligible) in [(0, "[]"), (1, "[]"), (2, "[3]")] {
        let mut image = below_minimum_isr();
        for durability in [Durability::Replicated, Durability::Fsync] {
            let change = update(&image, "orders", |it| {
                it.config.durability = Some(durability)
            });
            image.apply(&change).unwrap();
        }
        for number in 0..confirmations {
            confirm_incarnation(&mut image, 3, 50 + number);
        }
        restart(&mut image, 3, LostWrites::Unsynced);
        let expected = format!("led by 1 under 0, in sync [1], eligible {eligible}");
        assert_eq!(partition_state(&image), expected, "{confirmations}");
    }
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::DurabilityChangeIgnored,
        a_power_loss_soon_after_a_change_to_fsync_ends_eligibility,
    );
}
