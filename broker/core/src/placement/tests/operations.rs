//! Administrative operations on whole images.

use crate::ids::BrokerId;
use crate::metadata::testing::{cluster, create, peer, registration, topic_id};
use crate::metadata::{Command, CreateGroupsTopic, Duty, Image, Refused, ReplicaMove};
use crate::placement::{Holders, Operation, Plan, PlannedMove, successor};

const ONE: BrokerId = BrokerId(1);
const THREE: BrokerId = BrokerId(3);

/// A cluster with the groups topic and a user topic of this replication factor.
fn with_topics(brokers: u32, replication_factor: u32) -> Image {
    let mut image = cluster(brokers);
    let (id, create_time_ms) = (topic_id(9), 1);
    let groups = CreateGroupsTopic { id, create_time_ms };
    apply(&mut image, Command::CreateGroupsTopic(groups));
    let mut orders = create("orders", 1, 3);
    orders.replication_factor = Some(replication_factor);
    apply(&mut image, Command::CreateTopic(orders));
    image
}

fn apply(image: &mut Image, command: Command) {
    image.apply(&command).unwrap();
}

fn fence(image: &mut Image, broker: BrokerId) {
    let broker = peer(image, broker.0);
    apply(image, Command::FenceBroker(broker));
}

/// Starts an operation and checks that repeating it moves nothing.
fn begin(image: &mut Image, operation: Operation) -> Plan {
    let planned = operation.clone().plan(image).unwrap();
    for command in planned.commands {
        apply(image, command);
    }
    let again = operation.plan(image).unwrap();
    assert_eq!((again.commands, again.plan), Default::default());
    planned.plan
}

/// Returns how many replicas a broker gains and loses.
fn share(plan: &Plan, broker: BrokerId) -> (usize, usize) {
    let count = |has_more: fn(&PlannedMove) -> (&Holders, &Holders)| {
        let gained = plan.moves.iter().map(has_more);
        let gained = gained.filter(|(with, without)| {
            with.replicas.contains(&broker) && !without.replicas.contains(&broker)
        });
        gained.count()
    };
    let gets = count(|one| (&one.after, &one.before));
    (gets, count(|one| (&one.before, &one.after)))
}

fn refusal(image: &Image, operation: Operation) -> String {
    operation.plan(image).unwrap_err().to_string()
}

fn replace(new: Option<BrokerId>, accept_loss: bool) -> Operation {
    Operation::Replace {
        old: THREE,
        new,
        accept_loss,
    }
}

#[test]
fn a_drain_moves_leaders_alone_and_is_undone() {
    let mut image = with_topics(3, 3);
    let plan = begin(&mut image, Operation::Drain(ONE));
    assert!(!plan.moves.is_empty());
    assert_eq!(share(&plan, ONE), (0, 0));
    assert!(plan.moves.iter().all(|one| one.before.leader == Some(ONE)));
    let back = begin(&mut image, Operation::Undrain(ONE));
    assert_eq!(back.moves.len(), plan.moves.len());
}

#[test]
fn a_decommission_that_leaves_too_few_brokers_names_the_topics() {
    let refused = refusal(&with_topics(3, 3), Operation::Decommission(ONE));
    let expected = "broker 1 cannot leave: too few live brokers would be left for the replicas of \
                    default/orders; add a broker, or lower their replication factor";
    assert_eq!(refused, expected);
}

#[test]
fn a_decommission_moves_what_the_broker_holds_and_shrinks_the_topic_of_the_groups() {
    let mut image = with_topics(3, 2);
    let held = image.broker(ONE).unwrap().replicas;
    let plan = begin(&mut image, Operation::Decommission(ONE));
    assert_eq!(share(&plan, ONE), (0, held));
    let groups = image.topic_by_id(topic_id(9)).unwrap();
    assert_eq!((groups.replicas(), groups.replication_factor), (2, 2));
    begin(&mut image, Operation::Undrain(ONE));
    assert_eq!(image.broker(ONE).unwrap().duty, Duty::Full);
    assert_eq!(image.topic_by_id(topic_id(9)).unwrap().replicas(), 3);
    let moving = image.all_partitions();
    let away = moving.filter(|(_, one)| one.replicas.contains(&ONE));
    assert!(
        away.into_iter()
            .all(|(_, one)| one.final_replicas().contains(&ONE))
    );
}

#[test]
fn a_new_broker_gets_replicas_and_leaders_by_a_rebalance() {
    let mut image = with_topics(3, 3);
    let new = registration(4, &[4]);
    apply(&mut image, new.into());
    let new = peer(&image, 4);
    apply(&mut image, Command::UnfenceBroker(new));
    let plan = begin(&mut image, Operation::Rebalance);
    assert_eq!(share(&plan, BrokerId(4)), (14, 0), "of 57 on 4 brokers");
}

#[test]
fn a_partition_moves_where_it_is_told_and_stops_when_it_is_told() {
    let mut image = with_topics(4, 2);
    let (partition, present) = {
        let (key, partition) = image.all_partitions().next().unwrap();
        (key, partition.replicas.clone())
    };
    let to = |replicas: &[BrokerId]| {
        let replicas = replicas.to_vec();
        Operation::Move(ReplicaMove {
            partition,
            replicas,
        })
    };
    let plan = begin(&mut image, to(&[BrokerId(4), THREE]));
    assert_eq!(plan.moves[0].after.leader, Some(BrokerId(4)));
    begin(&mut image, to(&[]));
    let after = image.partition(partition).unwrap();
    assert_eq!(after.final_replicas(), present);
}

#[test]
fn a_live_broker_is_not_replaced_and_a_dead_one_gives_up_its_name_first() {
    let mut image = with_topics(3, 3);
    let refused = refusal(&image, replace(None, false));
    let live = "broker_id is \"3\"; it is live; drain or decommission it instead";
    assert_eq!(refused, live);
    fence(&mut image, THREE);
    assert!(begin(&mut image, replace(None, false)).moves.is_empty());
    assert_eq!(successor(&image, THREE), None);

    let mut new = registration(4, &[4]);
    new.node_name = "broker-3".to_owned();
    apply(&mut image, new.into());
    let new = peer(&image, 4);
    apply(&mut image, Command::UnfenceBroker(new));
    let new = successor(&image, THREE);
    assert_eq!(new, Some(BrokerId(4)));
    let plan = begin(&mut image, replace(new, false));
    let (gets, _) = share(&plan, BrokerId(4));
    assert_eq!(share(&plan, THREE), (0, gets));
}

#[test]
fn the_last_complete_copy_is_given_up_only_by_those_who_say_so() {
    let mut image = with_topics(4, 1);
    fence(&mut image, THREE);
    let held = |image: &Image| image.broker(THREE).unwrap().replicas;
    assert!(held(&image) > 0);
    let new = Some(BrokerId(4));
    let refused = replace(new, false).plan(&image).unwrap_err();
    assert!(matches!(refused, Refused::LastCopy { .. }), "{refused}");
    let refused = Operation::Decommission(THREE).plan(&image).unwrap_err();
    assert!(matches!(refused, Refused::LastCopy { .. }), "{refused}");
    begin(&mut image, replace(new, true));
    assert!(image.all_partitions().all(|(_, one)| one.leader.is_some()));
}
