//! Outcomes reproduce the leader's image, and nothing that fails becomes one.

use std::sync::Arc;

use super::*;
use crate::ids::{BrokerId, PartitionIdx};
use crate::metadata::testing::{
    allocate_producer_ids, cluster, create, init_producer, name, peer, register, topic_defaults,
    topic_id,
};
use crate::metadata::{
    AdminState, CreateGroupsTopic, CreateTopic, DeleteTopic, Mismatch, MoveReplicas, ReplicaMove,
    TopicConfig, UpdateTopic,
};

/// Decides a command, and checks that applying its outcome equals running it.
fn run(image: &mut Image, command: Command) -> usize {
    let decision = Decision::new(image, &command);
    let bytes = decision.outcome.unwrap();
    let mut outcome = Outcome::decode(&bytes).unwrap();
    let follower = Image::decode(&image.encode()).unwrap();
    let follower = outcome.apply(&follower).unwrap().unwrap_or(follower);
    assert_eq!(outcome.result, image.apply(&command));
    assert_eq!((&follower, &decision.image), (&*image, &*image));
    assert_eq!(Image::decode(&image.encode()).unwrap(), *image);
    bytes.len()
}

fn move_to(topic: u128, index: u32, brokers: &[u32]) -> Command {
    let moves = vec![ReplicaMove {
        partition: topic_id(topic).partition(PartitionIdx(index)),
        replicas: brokers.iter().copied().map(BrokerId).collect(),
    }];
    Command::ReassignPartitions(MoveReplicas { moves })
}

#[test]
fn outcomes_reproduce_every_kind_of_change() {
    let mut image = cluster(3);
    let (id, broker) = (topic_id(1), BrokerId(4));
    let groups = CreateGroupsTopic {
        id: topic_id(9),
        create_time_ms: 1,
    };
    for command in [
        Command::CreateTopic(create("orders", 1, 3)),
        Command::CreateTopic(create("orders", 2, 3)),
        Command::CreateGroupsTopic(groups),
        Command::SetTopicDefaults(topic_defaults(2)),
        Command::FenceBroker(peer(&image, 2)),
        Command::UnfenceBroker(peer(&image, 2)),
        init_producer("till", 5),
        init_producer("till", 6),
        register(4, &[4]),
        move_to(1, 0, &[4, 1]),
        move_to(1, 1, &[1]),
    ] {
        run(&mut image, command);
    }
    let update = UpdateTopic {
        id,
        expected_revision: image.topic(&name("orders")).unwrap().revision,
        partition_count: Some(5),
        replication_factor: None,
        assignments: Vec::new(),
        config: TopicConfig::default(),
    };
    let admin_state = AdminState::Leaving;
    for command in [
        Command::UpdateTopic(update),
        Command::DeleteTopic(DeleteTopic { id, tiered: false }),
        Command::SetAdminState {
            broker,
            admin_state,
        },
        Command::RetireBroker { broker },
    ] {
        let revision = image.revision();
        run(&mut image, command);
        assert!(image.revision() > revision);
    }
    for broker in (1..=3).map(BrokerId) {
        run(&mut image, Command::ConfirmTopicDeleted { id, broker });
    }
    assert!(image.is_retired(broker) && image.deleted_topics().next().is_none());
}

#[test]
fn the_size_of_an_outcome_follows_the_change() {
    let sizes = [(1, 2), (40, 50)].map(|(topic_count, partition_count)| {
        let mut image = cluster(3);
        for number in 1..=topic_count {
            let create: CreateTopic = create(&format!("t{number}"), number, partition_count);
            image.apply(&Command::CreateTopic(create)).unwrap();
        }
        let reorder = move_to(1, 0, &[3, 2, 1]);
        [allocate_producer_ids(1), reorder].map(|command| run(&mut image, command))
    });
    assert_eq!(sizes[0], sizes[1]);
}

#[test]
fn an_outcome_does_not_apply_to_an_image_that_differs_elsewhere() {
    let mut leader = cluster(3);
    run(&mut leader, Command::CreateTopic(create("orders", 1, 2)));
    let bytes = Decision::new(&leader, &allocate_producer_ids(1)).outcome;
    let mut follower = leader.clone();
    let topic = Arc::make_mut(follower.topic_mut(topic_id(1)).unwrap());
    topic.partitions = Vec::from_iter(topic.partitions.iter().rev().cloned()).into();
    assert!(!follower.is_intact());
    let follower = Image::decode(&follower.encode()).unwrap();
    let applied = Outcome::decode(&bytes.unwrap()).unwrap().apply(&follower);
    assert!(matches!(applied, Err(Mismatch::Digest { .. })));
}

#[test]
fn a_command_that_panics_or_breaks_the_image_changes_nothing() {
    let mut image = cluster(1);
    run(&mut image, Command::CreateTopic(create("orders", 1, 1)));
    for panics in [true, false] {
        let decision = Decision::guarded(&image, |copy| {
            let topic = Arc::make_mut(copy.topic_mut(topic_id(1)).unwrap());
            topic.partitions[0].leader = Some(BrokerId(7));
            assert!(!panics, "on purpose");
            Ok(Applied::LeadersElected)
        });
        assert_eq!(decision.image, image);
        let mut outcome = Outcome::decode(&decision.outcome.unwrap()).unwrap();
        assert_eq!(outcome.apply(&image).unwrap(), None);
        assert!(matches!(outcome.result, Err(Rejected::Internal { .. })));
    }
}
