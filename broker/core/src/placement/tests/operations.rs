//! Administrative operations on whole images.

use crate::ids::BrokerId;
use crate::metadata::testing::{cluster, create, peer, registration, topic_id};
use crate::metadata::{AdminState, Command, CreateGroupsTopic, Image, Rejected, ReplicaMove};
use crate::placement::LastCopies;
use crate::placement::{Operation, Placement, Plan, PlannedMove, default_replacement};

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
fn start_operation(image: &mut Image, operation: Operation) -> Plan {
    let planned = operation.clone().plan(image, &Default::default()).unwrap();
    for command in planned.commands {
        apply(image, command);
    }
    let again = operation.plan(image, &Default::default()).unwrap();
    assert_eq!((again.commands, again.plan), Default::default());
    planned.plan
}

/// Returns how many replicas a broker gains and loses.
fn gained_and_lost(plan: &Plan, broker: BrokerId) -> (usize, usize) {
    let count = |has_more: fn(&PlannedMove) -> (&Placement, &Placement)| {
        plan.moves
            .iter()
            .map(has_more)
            .filter(|(with, without)| {
                with.replicas.contains(&broker) && !without.replicas.contains(&broker)
            })
            .count()
    };
    let gained = count(|one| (&one.after, &one.before));
    (gained, count(|one| (&one.before, &one.after)))
}

fn rejection(image: &Image, operation: Operation) -> String {
    operation
        .plan(image, &Default::default())
        .unwrap_err()
        .to_string()
}

fn replace(new: Option<BrokerId>, accept_loss: bool) -> Operation {
    Operation::Replace {
        old: THREE,
        new,
        last_copies: if accept_loss {
            LastCopies::Abandon
        } else {
            LastCopies::Reject
        },
    }
}

#[test]
fn a_drain_moves_only_leaders_and_can_be_undone() {
    let mut image = with_topics(3, 3);
    let plan = start_operation(&mut image, Operation::Drain(ONE));
    assert!(!plan.moves.is_empty());
    assert_eq!(gained_and_lost(&plan, ONE), (0, 0));
    assert!(plan.moves.iter().all(|one| one.before.leader == Some(ONE)));
    let back = start_operation(&mut image, Operation::Undrain(ONE));
    assert_eq!(back.moves.len(), plan.moves.len());
}

#[test]
fn a_decommission_that_leaves_too_few_brokers_names_the_topics() {
    let rejected = rejection(&with_topics(3, 3), Operation::Decommission(ONE));
    let expected = "broker 1 cannot leave: too few live brokers would be left for the replicas of \
                    default/orders; add a broker, or lower their replication factor";
    assert_eq!(rejected, expected);
}

#[test]
fn a_decommission_moves_the_brokers_replicas_and_shrinks_the_groups_topic() {
    let mut image = with_topics(3, 2);
    let replica_count = image.broker(ONE).unwrap().replica_count;
    let plan = start_operation(&mut image, Operation::Decommission(ONE));
    assert_eq!(gained_and_lost(&plan, ONE), (0, replica_count));
    let groups = image.topic_by_id(topic_id(9)).unwrap();
    assert_eq!(
        (groups.final_replica_count(), groups.replication_factor),
        (2, 2)
    );
    start_operation(&mut image, Operation::Undrain(ONE));
    assert_eq!(image.broker(ONE).unwrap().admin_state, AdminState::Active);
    assert_eq!(
        image
            .topic_by_id(topic_id(9))
            .unwrap()
            .final_replica_count(),
        3
    );
    let moving = image.all_partitions();
    let on_broker = moving.filter(|(_, one)| one.replicas.contains(&ONE));
    assert!(
        on_broker
            .into_iter()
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
    let plan = start_operation(&mut image, Operation::Rebalance);
    assert_eq!(
        gained_and_lost(&plan, BrokerId(4)),
        (14, 0),
        "of 57 on 4 brokers"
    );
}

#[test]
fn a_partition_moves_to_its_target_and_can_be_cancelled() {
    let mut image = with_topics(4, 2);
    let (partition, original) = {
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
    let plan = start_operation(&mut image, to(&[BrokerId(4), THREE]));
    assert_eq!(plan.moves[0].after.leader, Some(BrokerId(4)));
    start_operation(&mut image, to(&[]));
    let after = image.partition(partition).unwrap();
    assert_eq!(after.final_replicas(), original);
}

#[test]
fn a_live_broker_is_not_replaced_and_a_dead_one_first_releases_its_name() {
    let mut image = with_topics(3, 3);
    let rejected = rejection(&image, replace(None, false));
    let live = "broker_id is \"3\"; it is live; drain or decommission it instead";
    assert_eq!(rejected, live);
    fence(&mut image, THREE);
    assert!(
        start_operation(&mut image, replace(None, false))
            .moves
            .is_empty()
    );
    assert_eq!(default_replacement(&image, THREE), None);

    let mut new = registration(4, &[4]);
    new.node_name = "broker-3".to_owned();
    apply(&mut image, new.into());
    let new = peer(&image, 4);
    apply(&mut image, Command::UnfenceBroker(new));
    let new = default_replacement(&image, THREE);
    assert_eq!(new, Some(BrokerId(4)));
    let plan = start_operation(&mut image, replace(new, false));
    let (gained, _) = gained_and_lost(&plan, BrokerId(4));
    assert_eq!(gained_and_lost(&plan, THREE), (0, gained));
}

#[test]
fn the_last_complete_copy_is_dropped_only_if_loss_is_accepted() {
    let mut image = with_topics(4, 1);
    fence(&mut image, THREE);
    let replica_count = |image: &Image| image.broker(THREE).unwrap().replica_count;
    assert!(replica_count(&image) > 0);
    let new = Some(BrokerId(4));
    let rejected = replace(new, false)
        .plan(&image, &Default::default())
        .unwrap_err();
    assert!(matches!(rejected, Rejected::LastCopy { .. }), "{rejected}");
    let rejected = Operation::Decommission(THREE)
        .plan(&image, &Default::default())
        .unwrap_err();
    assert!(matches!(rejected, Rejected::LastCopy { .. }), "{rejected}");
    start_operation(&mut image, replace(new, true));
    assert!(image.all_partitions().all(|(_, one)| one.leader.is_some()));
}
