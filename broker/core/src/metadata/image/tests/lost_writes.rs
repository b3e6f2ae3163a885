//! Replicas that may have lost writes in a restart, and the log ends that elections wait for.

use super::elections::{
    KEY, fence, partition_state, report_log_end, restart, three_brokers, unfence,
};
use super::reassignments::{apply, with_topic};
use super::safety::{below_minimum_isr, confirm_incarnation};
use super::*;
use crate::metadata::command::LostWrites;
use crate::metadata::testing::topic_defaults;
use crate::metadata::topic_config::Durability;

fn set_default_durability(image: &mut Image, durability: Durability) {
    let mut defaults = topic_defaults(1);
    defaults.config.durability = Some(durability);
    apply(image, &Command::SetTopicDefaults(defaults));
}

fn last_known(image: &Image) -> Vec<u32> {
    let partition = image.partition(KEY).unwrap();
    partition.last_known.keys().map(|id| id.0).collect()
}

#[test]
fn an_out_of_sync_replica_does_not_become_last_known() {
    let mut image = below_minimum_isr();
    for broker in [2, 3] {
        restart(&mut image, broker, LostWrites::Any);
    }
    assert_eq!(last_known(&image), [3]);
}

#[test]
fn the_only_replica_leads_again_after_losing_writes() {
    let mut image = with_topic(&[&[1]]);
    restart(&mut image, 1, LostWrites::Any);
    unfence(&mut image, 1);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 3, in sync [1], eligible []"
    );
    assert_eq!(image.partition(KEY).unwrap().loss_epoch, LeaderEpoch(1));
}

#[test]
fn a_running_follower_does_not_clear_the_last_known_replicas() {
    let mut image = three_brokers();
    restart(&mut image, 3, LostWrites::Any);
    confirm_incarnation(&mut image, 2, 50);
    assert_eq!(last_known(&image), [3]);
}

#[test]
fn the_longest_log_does_not_lead_while_a_fenced_replica_is_eligible() {
    let mut image = below_minimum_isr();
    set_default_durability(&mut image, Durability::Replicated);
    restart(&mut image, 1, LostWrites::Unsynced);
    unfence(&mut image, 1);
    assert_eq!(
        report_log_end(&mut image, 1, 0, 70),
        Applied::LogEndsReported
    );
    assert_eq!(
        partition_state(&image),
        "led by none under 1, in sync [], eligible [3]"
    );
}

#[test]
fn no_log_end_is_awaited_while_a_fenced_replica_is_in_sync() {
    let mut image = below_minimum_isr();
    fence(&mut image, 1);
    unfence(&mut image, 2);
    assert_eq!(image.awaited_log_ends(BrokerId(2)).count(), 0);
}

#[test]
fn a_power_loss_soon_after_the_default_changes_to_fsync_ends_eligibility() {
    let mut image = below_minimum_isr();
    set_default_durability(&mut image, Durability::Replicated);
    set_default_durability(&mut image, Durability::Fsync);
    restart(&mut image, 3, LostWrites::Unsynced);
    assert_eq!(last_known(&image), [3]);
}

#[test]
fn a_power_loss_after_another_change_to_an_fsync_topic_keeps_eligibility() {
    let mut image = below_minimum_isr();
    let edit = update(&image, "orders", |it| it.config.segment_ms = Some(60_000));
    apply(&mut image, &edit);
    restart(&mut image, 3, LostWrites::Unsynced);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1], eligible [3]"
    );
}
