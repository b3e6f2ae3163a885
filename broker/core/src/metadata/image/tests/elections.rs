//! Leaders and ISRs when brokers are fenced, unfenced and restarted.

use headwater_record::Offset;

use super::safety::confirm_incarnation;
use super::*;
use crate::ids::Peer;
use crate::metadata::command::LostWrites;
use crate::metadata::entities::LogEnd;
use crate::metadata::in_sync::{AlterIsr, IsrChange, IsrChangeRejected, IsrChangeResults};
use crate::metadata::log_ends::ReportLogEnds;
use crate::metadata::testing::peer;
use crate::metadata::topic_config::Durability;

pub(super) const KEY: headwater_log::PartitionKey = headwater_log::PartitionKey {
    topic: topic_id(1).0,
    index: 0,
};

/// Three live brokers, and a single-partition topic on all of them.
pub(super) fn three_brokers() -> Image {
    let mut image = cluster(3);
    create_topic(&mut image, "orders", 1, 1);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1, 2, 3], eligible []"
    );
    image
}

/// Formats the partition's leader, ISR and eligible replicas.
pub(super) fn partition_state(image: &Image) -> String {
    let partition = image.partition(KEY).unwrap();
    let numbers = |ids: &[BrokerId]| ids.iter().map(|id| id.0).collect::<Vec<_>>();
    format!(
        "led by {} under {}, in sync {:?}, eligible {:?}",
        partition
            .leader
            .map_or("none".to_owned(), |leader| leader.to_string()),
        partition.leader_epoch.0,
        numbers(&partition.isr),
        numbers(&partition.eligible)
    )
}

pub(super) fn fence(image: &mut Image, broker: u32) {
    let fence = Command::FenceBroker(peer(image, broker));
    assert_eq!(image.apply(&fence), Ok(Applied::BrokerFenced));
}

pub(super) fn unfence(image: &mut Image, broker: u32) {
    let unfence = Command::UnfenceBroker(peer(image, broker));
    assert_eq!(image.apply(&unfence), Ok(Applied::BrokerUnfenced));
}

/// Restarts a broker, whose disk may have lost writes.
pub(super) fn restart(image: &mut Image, broker: u32, lost_writes: LostWrites) {
    let incarnations = [broker.into(), 100 + u128::from(image.revision().0)];
    let mut register = registration(broker.into(), &incarnations);
    register.lost_writes = lost_writes;
    let recorded_incarnation = image.broker(BrokerId(broker)).unwrap().incarnation;
    register.incarnations.insert(0, recorded_incarnation);
    let Applied::BrokerRegistered(registered) = image.apply(&register.into()).unwrap() else {
        panic!("expected a broker registration");
    };
    assert!(!registered.rolled_back && registered.led_partitions.is_empty());
}

pub(super) fn isr_change(image: &Image, leader: u32, members: &[Peer]) -> IsrChange {
    let partition = image.partition(KEY).unwrap();
    assert_eq!(partition.leader, Some(BrokerId(leader)));
    IsrChange {
        resign_in_favor_of: None,
        partition: KEY,
        leader_epoch: partition.leader_epoch,
        partition_epoch: partition.epoch,
        in_sync_followers: members.to_vec(),
    }
}

pub(super) fn propose_isr(
    image: &mut Image,
    leader: u32,
    change: IsrChange,
) -> Result<(), IsrChangeRejected> {
    let command = Command::AlterIsr(AlterIsr {
        broker: BrokerId(leader),
        changes: vec![change],
    });
    let before = image.clone();
    match image.apply(&command).unwrap() {
        Applied::IsrChanges(IsrChangeResults { rejected, .. }) => match rejected.first() {
            Some((_, reason)) => {
                assert_eq!(image, &before);
                Err(*reason)
            }
            None => Ok(()),
        },
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_next_in_sync_replica_replaces_a_fenced_leader() {
    let mut image = three_brokers();
    fence(&mut image, 1);
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2, 3], eligible []"
    );
    assert_eq!(image.partition(KEY).unwrap().epoch, 1);
    unfence(&mut image, 1);
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2, 3], eligible []"
    );
    let again = Command::UnfenceBroker(peer(&image, 1));
    assert_eq!(image.apply(&again), Ok(Applied::NoChange));
}

#[test]
fn the_last_in_sync_replica_stays_and_leads_when_it_is_back() {
    let mut image = three_brokers();
    for broker in [1, 2, 3] {
        fence(&mut image, broker);
    }
    assert_eq!(
        partition_state(&image),
        "led by none under 3, in sync [3], eligible [2]"
    );
    unfence(&mut image, 1);
    assert_eq!(
        partition_state(&image),
        "led by none under 3, in sync [3], eligible [2]"
    );
    let mut other = image.clone();
    unfence(&mut image, 3);
    assert_eq!(
        partition_state(&image),
        "led by 3 under 4, in sync [3], eligible [2]"
    );
    unfence(&mut other, 2);
    assert_eq!(
        partition_state(&other),
        "led by 2 under 4, in sync [2], eligible [3]"
    );
}

#[test]
fn a_restarted_broker_is_fenced_and_leads_nothing() {
    let mut image = three_brokers();
    restart(&mut image, 1, LostWrites::None);
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2, 3], eligible []"
    );
    assert!(image.broker(BrokerId(1)).unwrap().fenced);
}

#[test]
fn the_only_broker_is_never_fenced() {
    let mut image = cluster(1);
    create_topic(&mut image, "orders", 1, 1);
    let fence = Command::FenceBroker(peer(&image, 1));
    assert_eq!(image.apply(&fence), Ok(Applied::NoChange));
    let mut lossy = registration(1, &[1, 2]);
    lossy.lost_writes = LostWrites::Any;
    image.apply(&lossy.into()).unwrap();
    // The leader epoch rises twice: once for the loss of records, and once for the restart.
    assert_eq!(
        partition_state(&image),
        "led by 1 under 2, in sync [1], eligible []"
    );
}

#[test]
fn a_replica_that_may_have_lost_records_is_no_longer_eligible() {
    let replicated = |image: &mut Image| {
        let durability = Some(Durability::Replicated);
        let change = update(image, "orders", |update| {
            update.config.durability = durability
        });
        image.apply(&change).unwrap();
    };
    let mut image = three_brokers();
    fence(&mut image, 3);
    fence(&mut image, 1);
    assert_eq!(
        partition_state(&image),
        "led by 2 under 1, in sync [2], eligible [1]"
    );

    let mut synced = image.clone();
    restart(&mut synced, 1, LostWrites::Unsynced);
    assert_eq!(
        partition_state(&synced),
        "led by 2 under 1, in sync [2], eligible [1]"
    );
    restart(&mut synced, 1, LostWrites::Any);
    assert_eq!(
        partition_state(&synced),
        "led by 2 under 1, in sync [2], eligible []"
    );

    replicated(&mut image);
    restart(&mut image, 2, LostWrites::Unsynced);
    assert_eq!(
        partition_state(&image),
        "led by none under 2, in sync [], eligible [1]"
    );
    unfence(&mut image, 2);
    assert_eq!(
        partition_state(&image),
        "led by none under 2, in sync [], eligible [1]"
    );
    unfence(&mut image, 1);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 3, in sync [1], eligible []"
    );
}

/// Reports a broker's log end.
pub(super) fn report_log_end(
    image: &mut Image,
    broker: u32,
    leader_epoch: u32,
    offset: u64,
) -> Applied {
    let end = LogEnd {
        leader_epoch: Some(LeaderEpoch(leader_epoch)),
        offset: Offset::new(offset),
    };
    let report = Command::ReportLogEnds(ReportLogEnds {
        broker: peer(image, broker),
        ends: vec![(KEY, end)],
    });
    image.apply(&report).unwrap()
}

/// Returns the image after all three brokers have lost power and restarted. Broker 3 is still
/// fenced, because it has not opened its partitions yet.
fn after_a_power_loss(durability: Durability, lost_writes: LostWrites) -> Image {
    let mut image = three_brokers();
    let change = update(&image, "orders", |update| {
        update.config.durability = Some(durability);
    });
    image.apply(&change).unwrap();
    for broker in [1, 2, 3] {
        restart(&mut image, broker, lost_writes);
    }
    unfence(&mut image, 1);
    unfence(&mut image, 2);
    image
}

#[test]
fn after_a_power_loss_the_longest_log_leads_once_all_have_reported() {
    let mut image = after_a_power_loss(Durability::Replicated, LostWrites::Unsynced);
    let leaderless = "led by none under 3, in sync [], eligible []";
    assert_eq!(partition_state(&image), leaderless);
    let awaited_count = |image: &Image, broker| image.awaited_log_ends(BrokerId(broker)).count();
    assert_eq!(awaited_count(&image, 1), 1);
    assert_eq!(
        report_log_end(&mut image, 1, 0, 70),
        Applied::LogEndsReported
    );
    assert_eq!((awaited_count(&image, 1), awaited_count(&image, 3)), (0, 1));
    assert_eq!(
        report_log_end(&mut image, 1, 0, 99),
        Applied::NoChange,
        "already reported"
    );
    report_log_end(&mut image, 2, 0, 80);
    assert_eq!(
        partition_state(&image),
        leaderless,
        "broker 3 may have a longer log"
    );

    let mut other = image.clone();
    report_log_end(&mut other, 3, 0, 60);
    assert_eq!(
        partition_state(&other),
        "led by 2 under 4, in sync [2], eligible []"
    );
    assert_eq!(other.partition(KEY).unwrap().loss_epoch, LeaderEpoch(4));

    report_log_end(&mut image, 3, 1, 75);
    assert_eq!(
        partition_state(&image),
        leaderless,
        "the later epoch wins, and 3 is fenced"
    );
    unfence(&mut image, 3);
    assert_eq!(
        partition_state(&image),
        "led by 3 under 4, in sync [3], eligible []"
    );
    let second = peer(&image, 2);
    let change = isr_change(&image, 3, &[second]);
    assert_eq!(propose_isr(&mut image, 3, change), Ok(()));
    assert!(image.partition(KEY).unwrap().last_known.is_empty());
}

#[test]
fn an_out_of_sync_replica_leads_if_it_has_records_that_all_others_lost() {
    let mut image = three_brokers();
    let change = update(&image, "orders", |update| {
        update.config.durability = Some(Durability::Replicated);
    });
    image.apply(&change).unwrap();
    restart(&mut image, 3, LostWrites::None);
    for broker in [1, 2] {
        restart(&mut image, broker, LostWrites::Unsynced);
    }
    report_log_end(&mut image, 1, 0, 60);
    let mut other = image.clone();
    report_log_end(&mut other, 2, 0, 50);
    unfence(&mut other, 1);
    assert_eq!(
        partition_state(&other),
        "led by 1 under 3, in sync [1], eligible []"
    );

    unfence(&mut image, 3);
    report_log_end(&mut image, 2, 0, 50);
    unfence(&mut image, 1);
    assert_eq!(
        partition_state(&image),
        "led by none under 2, in sync [], eligible []"
    );
    report_log_end(&mut image, 3, 0, 70);
    assert_eq!(
        partition_state(&image),
        "led by 3 under 3, in sync [3], eligible []"
    );
}

#[test]
fn a_restarted_broker_must_report_its_log_end_again() {
    let mut image = after_a_power_loss(Durability::Replicated, LostWrites::Unsynced);
    report_log_end(&mut image, 1, 0, 70);
    report_log_end(&mut image, 2, 0, 80);
    restart(&mut image, 2, LostWrites::Unsynced);
    report_log_end(&mut image, 3, 0, 60);
    assert_eq!(
        partition_state(&image),
        "led by none under 3, in sync [], eligible []"
    );
    report_log_end(&mut image, 2, 0, 65);
    assert_eq!(
        partition_state(&image),
        "led by 1 under 4, in sync [1], eligible []"
    );
}

#[test]
fn a_running_leader_clears_the_last_known_replicas() {
    let mut image = three_brokers();
    restart(&mut image, 3, LostWrites::Any);
    let last_known_count = |image: &Image| image.partition(KEY).unwrap().last_known.len();
    assert_eq!(last_known_count(&image), 1);
    confirm_incarnation(&mut image, 1, 9);
    assert_eq!(last_known_count(&image), 0);
}

#[test]
fn no_leader_is_elected_automatically_after_synced_writes_were_lost() {
    let mut image = after_a_power_loss(Durability::Fsync, LostWrites::Any);
    unfence(&mut image, 3);
    for broker in [1, 2, 3] {
        report_log_end(&mut image, broker, 0, 70);
    }
    assert_eq!(
        partition_state(&image),
        "led by none under 3, in sync [], eligible []"
    );
}

#[test]
fn a_leader_expands_and_shrinks_the_isr() {
    let mut image = three_brokers();
    let (second, third) = (peer(&image, 2), peer(&image, 3));
    let change = isr_change(&image, 1, &[second]);
    assert_eq!(propose_isr(&mut image, 1, change), Ok(()));
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1, 2], eligible []"
    );
    let change = isr_change(&image, 1, &[]);
    assert_eq!(propose_isr(&mut image, 1, change), Ok(()));
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1], eligible [2]"
    );
    let change = isr_change(&image, 1, &[third]);
    assert_eq!(propose_isr(&mut image, 1, change), Ok(()));
    assert_eq!(
        partition_state(&image),
        "led by 1 under 0, in sync [1, 3], eligible []"
    );
    assert_eq!(image.partition(KEY).unwrap().epoch, 3);
}

#[test]
fn a_stale_or_invalid_isr_change_is_rejected() {
    let mut image = cluster(4);
    create_topic(&mut image, "orders", 1, 1);
    let second = peer(&image, 2);
    let good = isr_change(&image, 1, &[second]);
    let mut check = |change: &dyn Fn(&mut IsrChange), leader, rejected| {
        let mut changed = good.clone();
        change(&mut changed);
        assert_eq!(propose_isr(&mut image, leader, changed), Err(rejected));
    };
    check(
        &|change| change.partition.index = 1,
        1,
        IsrChangeRejected::TopicDeleted,
    );
    check(&|_| {}, 2, IsrChangeRejected::NotLeader);
    let current = LeaderEpoch(0);
    let stale = IsrChangeRejected::StaleLeaderEpoch { current };
    check(&|change| change.leader_epoch.0 += 1, 1, stale);
    let stale = IsrChangeRejected::StalePartitionEpoch { current: 0 };
    check(&|change| change.partition_epoch += 1, 1, stale);
    let broker = BrokerId(4);
    let absent = IsrChangeRejected::NotReplica { broker };
    check(
        &|change| change.in_sync_followers[0].broker = broker,
        1,
        absent,
    );
    let broker = BrokerId(2);
    let restarted = IsrChangeRejected::NotLive { broker };
    check(
        &|change| change.in_sync_followers[0].epoch.0 += 1,
        1,
        restarted,
    );

    fence(&mut image, 2);
    let change = isr_change(&image, 1, &[second]);
    assert_eq!(propose_isr(&mut image, 1, change), Err(restarted));
}

#[test]
fn new_partitions_are_led_by_live_brokers() {
    let mut image = cluster(3);
    fence(&mut image, 1);
    create_topic(&mut image, "orders", 1, 1);
    assert_eq!(
        partition_state(&image),
        "led by 2 under 0, in sync [2, 3], eligible []"
    );
    let mut single = create("single", 2, 4);
    single.replication_factor = Some(1);
    image.apply(&Command::CreateTopic(single)).unwrap();
    let replica_count = |broker| image.broker(BrokerId(broker)).unwrap().replica_count;
    assert_eq!(
        (replica_count(1), replica_count(2), replica_count(3)),
        (1, 3, 3)
    );
}
