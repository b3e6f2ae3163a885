//! Partition moves and broker decommissioning.

use super::elections::{fence, in_sync, judge, restart, state, unfence};
use super::*;
use crate::ids::{PartitionIdx, Peer};
use crate::limits::REPLICAS_CATCHING_UP_MAX;
use crate::metadata::command::LostWrites;
use crate::metadata::moves::{MoveReplicas, ReplicaMove};
use crate::metadata::parts::Duty;
use crate::metadata::testing::peer;

const FIRST: headwater_log::PartitionKey = headwater_log::PartitionKey {
    topic: topic_id(1).0,
    index: 0,
};

/// Four live brokers, and a single-partition topic on the first three.
fn four() -> Image {
    let mut image = cluster(4);
    create_topic(&mut image, "orders", 1, 1);
    assert_eq!(replicas(&image), ([1, 2, 3].into(), vec![]));
    image
}

/// The partition's current and target replicas.
fn replicas(image: &Image) -> (Vec<u32>, Vec<u32>) {
    let partition = image.partition(FIRST).unwrap();
    let numbers = |ids: &[BrokerId]| ids.iter().map(|id| id.0).collect();
    (numbers(&partition.replicas), numbers(&partition.moving_to))
}

fn held(image: &Image) -> Vec<usize> {
    image.brokers().map(|broker| broker.replicas).collect()
}

fn to(index: u32, replicas: &[u32]) -> ReplicaMove {
    ReplicaMove {
        partition: topic_id(1).partition(PartitionIdx(index)),
        replicas: replicas.iter().copied().map(BrokerId).collect(),
    }
}

fn moving(moves: &[ReplicaMove]) -> Command {
    let moves = moves.to_vec();
    Command::MoveReplicas(MoveReplicas { moves })
}

fn move_to(image: &mut Image, replicas: &[u32]) -> Applied {
    let applied = image.apply(&moving(&[to(0, replicas)])).unwrap();
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&*image));
    applied
}

/// The leader sets the ISR to itself and exactly these members.
fn take_in(image: &mut Image, leader: u32, members: &[u32]) {
    let members: Vec<Peer> = members.iter().map(|id| peer(image, *id)).collect();
    let change = in_sync(image, leader, &members);
    assert_eq!(judge(image, leader, change), Ok(()));
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&*image));
}

fn set_duty(image: &mut Image, broker: u32, duty: Duty) {
    let broker = BrokerId(broker);
    let set = Command::SetDuty { broker, duty };
    assert_eq!(image.apply(&set), Ok(Applied::DutyChanged));
}

#[test]
fn a_replica_leaves_once_the_new_one_is_in_sync() {
    let mut image = four();
    assert_eq!(move_to(&mut image, &[1, 4, 3]), Applied::ReplicasMove);
    assert_eq!(replicas(&image), ([1, 2, 3, 4].into(), [1, 4, 3].into()));
    assert_eq!(held(&image), [1, 1, 1, 1]);
    take_in(&mut image, 1, &[3]);
    take_in(&mut image, 1, &[4]);
    let not_all = ([1, 2, 3, 4].into(), [1, 4, 3].into());
    assert_eq!(replicas(&image), not_all);
    take_in(&mut image, 1, &[2, 3, 4]);
    assert_eq!(replicas(&image), ([1, 4, 3].into(), vec![]));
    assert_eq!(
        state(&image),
        "led by 1 under 1, in sync [1, 3, 4], eligible []"
    );
    assert_eq!(held(&image), [1, 0, 1, 1]);
}

#[test]
fn a_leader_that_leaves_gives_way_to_the_first_replica() {
    let mut image = four();
    move_to(&mut image, &[4, 3, 2]);
    take_in(&mut image, 1, &[2, 3, 4]);
    assert_eq!(replicas(&image), ([4, 3, 2].into(), vec![]));
    assert_eq!(
        state(&image),
        "led by 4 under 2, in sync [2, 3, 4], eligible []"
    );
}

#[test]
fn another_order_of_the_same_replicas_changes_the_leader_at_once() {
    let mut image = four();
    move_to(&mut image, &[2, 1, 3]);
    assert_eq!(replicas(&image), ([2, 1, 3].into(), vec![]));
    let led_by_2 = "led by 2 under 1, in sync [1, 2, 3], eligible []";
    assert_eq!(state(&image), led_by_2);
    assert_eq!(move_to(&mut image, &[2, 1, 3]), Applied::Nothing);
    // After a restart another replica leads, until the move is repeated.
    restart(&mut image, 2, LostWrites::None);
    unfence(&mut image, 2);
    take_in(&mut image, 1, &[2, 3]);
    assert_eq!(move_to(&mut image, &[2, 1, 3]), Applied::ReplicasMove);
    assert_eq!(
        state(&image),
        "led by 2 under 3, in sync [1, 2, 3], eligible []"
    );
}

#[test]
fn a_move_is_stopped_or_replaced_by_another() {
    let mut image = four();
    move_to(&mut image, &[1, 2, 4]);
    move_to(&mut image, &[]);
    assert_eq!(replicas(&image), ([1, 2, 3].into(), vec![]));
    assert_eq!(held(&image), [1, 1, 1, 0]);
    move_to(&mut image, &[1, 2, 4]);
    move_to(&mut image, &[4, 2, 3]);
    take_in(&mut image, 1, &[2, 3, 4]);
    assert_eq!(replicas(&image), ([4, 2, 3].into(), vec![]));
    assert_eq!(move_to(&mut image, &[]), Applied::Nothing);
}

#[test]
fn few_replicas_catch_up_on_a_broker_at_a_time() {
    let mut image = cluster(4);
    let partitions = 2 * REPLICAS_CATCHING_UP_MAX as u32;
    let mut topic = create("orders", 1, partitions);
    topic.replication_factor = Some(1);
    image.apply(&Command::CreateTopic(topic)).unwrap();
    let on_4 = |image: &Image| image.broker(BrokerId(4)).unwrap().replicas;
    let before = on_4(&image);
    let moves: Vec<_> = (0..partitions).map(|index| to(index, &[4])).collect();
    image.apply(&moving(&moves)).unwrap();
    assert_eq!(on_4(&image), before + REPLICAS_CATCHING_UP_MAX);
    take_in(&mut image, 1, &[4]);
    assert_eq!(replicas(&image), ([4].into(), vec![]));
    assert_eq!(on_4(&image), before + REPLICAS_CATCHING_UP_MAX + 1);
}

#[test]
fn a_move_that_cannot_be_is_refused() {
    let mut image = four();
    let invalid = "INVALID_FIELD";
    let wanted = "name 3 different brokers, one for each replica of default/orders";
    for (replicas, given) in [(&[1, 2][..], "[1, 2]"), (&[1, 2, 2], "[1, 2, 2]")] {
        let message = format!("replicas is {given:?}; {wanted}");
        refused(&image, moving(&[to(0, replicas)]), invalid, &message);
    }
    fence(&mut image, 4);
    let message = "replicas is \"[1, 2, 4]\"; broker 4 is down, drained or impaired and accepts no new replicas";
    refused(&image, moving(&[to(0, &[1, 2, 4])]), invalid, message);
    let gone = image.apply(&moving(&[to(7, &[1, 2, 4])]));
    assert_eq!(gone, Ok(Applied::Nothing));
}

#[test]
fn a_broker_leads_with_loss_where_nobody_leads() {
    let mut image = four();
    let lead = |broker| Command::LeadWithLoss {
        partition: FIRST,
        broker: BrokerId(broker),
    };
    let message = "partition is \"default/orders/0\"; broker 1 already leads the partition";
    refused(&image, lead(2), "INVALID_FIELD", message);
    for broker in [2, 3, 1] {
        restart(&mut image, broker, LostWrites::Any);
    }
    unfence(&mut image, 3);
    let message = "broker is \"2\"; name a live broker that holds a replica of default/orders/0";
    refused(&image, lead(2), "INVALID_FIELD", message);
    assert_eq!(image.apply(&lead(3)), Ok(Applied::LeadsWithLoss));
    let partition = image.partition(FIRST).unwrap();
    assert_eq!(partition.leader, Some(BrokerId(3)));
    assert_eq!(partition.loss_epoch, partition.leader_epoch);
    assert!(partition.last_known.is_empty());
}

#[test]
fn naming_the_leader_gives_up_eligible_replicas_before_it_records_a_loss() {
    let mut image = four();
    fence(&mut image, 2);
    fence(&mut image, 3);
    let (partition, broker) = (FIRST, BrokerId(1));
    assert!(!image.partition(FIRST).unwrap().eligible.is_empty());
    for is_lost in [false, true] {
        image
            .apply(&Command::LeadWithLoss { partition, broker })
            .unwrap();
        let partition = image.partition(FIRST).unwrap();
        assert_eq!(partition.eligible, []);
        assert_eq!(partition.loss_epoch == partition.leader_epoch, is_lost);
    }
}

#[test]
fn a_lower_replication_factor_keeps_the_target_that_is_up() {
    let mut image = cluster(4);
    let mut topic = create("orders", 1, 1);
    topic.replication_factor = Some(2);
    image.apply(&Command::CreateTopic(topic)).unwrap();
    move_to(&mut image, &[3, 4]);
    fence(&mut image, 3);
    let lower = update(&image, "orders", |it| it.replication_factor = Some(1));
    image.apply(&lower).unwrap();
    assert_eq!(replicas(&image).1, [4]);
}

#[test]
fn settings_change_while_fewer_brokers_stay_than_the_topic_has_replicas() {
    let mut image = cluster(3);
    create_topic(&mut image, "orders", 1, 1);
    set_duty(&mut image, 3, Duty::Leaving);
    let edit = update(&image, "orders", |it| it.config.segment_ms = Some(60_000));
    image.apply(&edit).unwrap();
    let grow = update(&image, "orders", |it| it.partitions = Some(2));
    assert!(matches!(
        image.apply(&grow),
        Err(Refused::NotEnoughBrokers { .. })
    ));
}

#[test]
fn the_replacement_of_a_lost_disk_begins_empty_where_loss_is_accepted() {
    let mut image = cluster(2);
    let mut topic = create("orders", 1, 1);
    topic.replication_factor = Some(1);
    image.apply(&Command::CreateTopic(topic)).unwrap();
    fence(&mut image, 1);
    move_to(&mut image, &[2]);
    let (partition, broker) = (FIRST, BrokerId(2));
    let lead = Command::LeadWithLoss { partition, broker };
    image.apply(&lead).unwrap();
    assert_eq!(replicas(&image), ([2].into(), vec![]));
    assert_eq!(state(&image), "led by 2 under 3, in sync [2], eligible []");
}

#[test]
fn a_broker_that_leaves_is_retired_once_it_holds_nothing_and_never_returns() {
    let mut image = four();
    let retire = Command::RetireBroker {
        broker: BrokerId(3),
    };
    let message =
        "broker is \"3\"; the broker still holds replicas or is not leaving; decommission it first";
    refused(&image, retire.clone(), "INVALID_FIELD", message);
    set_duty(&mut image, 3, Duty::Leaving);
    refused(&image, retire.clone(), "INVALID_FIELD", message);
    move_to(&mut image, &[1, 2, 4]);
    take_in(&mut image, 1, &[2, 3, 4]);
    assert_eq!(image.apply(&retire), Ok(Applied::BrokerRetired));
    assert_eq!(image.apply(&retire), Ok(Applied::Nothing));
    assert_eq!(Image::decode(&image.encode()), Ok(image.clone()));
    let message = "this data directory was broker 3, which was decommissioned; start \
                   with an empty one to join again";
    refused(&image, register(3, &[3, 9]), "BROKER_RETIRED", message);
    let mut next = registration(5, &[5]);
    next.node_name = "broker-3".to_owned();
    let registered = image.apply(&next.into()).unwrap();
    assert!(matches!(registered, Applied::BrokerRegistered(new) if new.broker == BrokerId(5)));
}

#[test]
fn a_new_data_directory_takes_the_name_of_a_broker_that_was_given_up() {
    let mut image = four();
    let mut next = registration(5, &[5]);
    next.node_name = "broker-3".to_owned();
    let next = Command::from(next);
    fence(&mut image, 3);
    assert!(image.clone().apply(&next).is_err());
    set_duty(&mut image, 3, Duty::Leaving);
    image.apply(&next).unwrap();
}

#[test]
fn the_last_broker_cannot_leave() {
    let image = cluster(1);
    let (broker, duty) = (BrokerId(1), Duty::Leaving);
    let message = "broker is \"1\"; no other broker would be left; add one first";
    let leave = Command::SetDuty { broker, duty };
    refused(&image, leave, "INVALID_FIELD", message);
}
