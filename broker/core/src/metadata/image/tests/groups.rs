//! The internal topic that stores consumer groups.

use headwater_record::Compression;

use super::elections::{fence, unfence};
use super::moves::set_admin_state;
use super::reassignments::{apply, ids};
use super::*;
use crate::coordinator::{self, ReplayContext};
use crate::ids::PartitionIdx;
use crate::metadata::command::CreateGroupsTopic;
use crate::metadata::entities::AdminState;
use crate::metadata::feature_level::OUTCOMES_LEVEL;
use crate::metadata::moves::{MoveReplicas, ReplicaMove};
use crate::metadata::repair::{ReplicaHealth, ReportReplicas};
use crate::metadata::testing::{level_2, peer};
use crate::metadata::topic_config::{CleanupPolicy, Durability, EffectiveConfig};

const ID: u128 = 77;

fn create_groups_topic(id: u128) -> Command {
    Command::CreateGroupsTopic(CreateGroupsTopic {
        id: topic_id(id),
        create_time_ms: 1_700_000_000_000,
    })
}

fn cluster_with_groups_topic(brokers: u32) -> Image {
    let mut image = cluster(brokers);
    create_topic(&mut image, "orders", 1, 1);
    let id = topic_id(ID);
    let created = image.apply(&create_groups_topic(ID));
    assert_eq!(created, Ok(Applied::TopicCreated { id }));
    image
}

/// Moves every partition of these topics to `replicas`, in one command.
fn move_topics(image: &mut Image, topics: &[u128], replicas: &[u32]) {
    let topics = topics
        .iter()
        .map(|id| image.topic_by_id(topic_id(*id)).unwrap());
    let moves = topics
        .flat_map(Topic::keyed_partitions)
        .map(|(partition, _)| ReplicaMove {
            partition,
            replicas: ids(replicas),
        })
        .collect();
    apply(image, &Command::MoveReplicas(MoveReplicas { moves }));
}

#[test]
fn the_groups_topic_is_found_only_by_id() {
    let mut image = cluster_with_groups_topic(1);
    assert_eq!(cluster(1).groups_topic(), None);
    assert_eq!(image.groups_topic(), Some(topic_id(ID)));
    let topic = image.topic_by_id(topic_id(ID)).unwrap().clone();
    assert_eq!(topic.name.as_str(), "headwater/__headwater_groups");
    let last = topic_id(ID).partition(PartitionIdx(15));
    assert_eq!(image.partition(last), topic.partitions.iter().next_back());

    let names = |topics: Vec<&Topic>| -> Vec<String> {
        topics.iter().map(|topic| topic.name.to_string()).collect()
    };
    assert_eq!(names(image.topics().collect()), ["default/orders"]);
    assert_eq!(image.topic_count(), 1);
    let all = ["default/orders", "headwater/__headwater_groups"];
    assert_eq!(names(image.all_topics().collect()), all);
    assert_eq!(image.topic(&topic.name), None);
    assert!(image.nearest_topics(&topic.name, |_| true).is_empty());

    let another = create_groups_topic(ID + 1);
    assert_eq!(image.apply(&another), Ok(Applied::NoChange));
    assert_eq!(image.groups_topic(), Some(topic_id(ID)));
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));
}

#[test]
fn the_groups_topic_has_one_replica_per_broker_up_to_three() {
    for (brokers, replicas, in_sync) in [(1, 1, 1), (2, 2, 1), (3, 3, 2), (5, 3, 2)] {
        let image = cluster_with_groups_topic(brokers);
        let topic = image.topic_by_id(topic_id(ID)).unwrap();
        assert_eq!(topic.partitions.len(), 16);
        assert!(
            topic
                .partitions
                .iter()
                .all(|partition| partition.replicas.len() == replicas)
        );
        assert_eq!(topic.min_in_sync(), in_sync);
        assert_eq!(topic.config.validate(replicas as u32), Ok(()));
        let replica_total: usize = image.brokers().map(|broker| broker.replica_count).sum();
        let orders_replicas = replicas;
        assert_eq!(replica_total, 16 * replicas + orders_replicas);
    }
}

#[test]
fn the_groups_topic_grows_with_the_cluster_up_to_three_replicas() {
    let mut image = cluster_with_groups_topic(1);
    for (broker, replicas) in [(2, 2), (3, 3), (4, 3)] {
        image.apply(&register(broker, &[broker])).unwrap();
        let topic = image.topic_by_id(topic_id(ID)).unwrap();
        assert_eq!(topic.replication_factor, replicas);
        for partition in &topic.partitions {
            assert_eq!(partition.replicas.len(), replicas as usize);
            assert_eq!(partition.isr, [BrokerId(1)]);
            assert_eq!(partition.leader, Some(BrokerId(1)));
        }
        assert_eq!(topic.min_in_sync(), 1, "until they are in sync");
    }
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));
}

#[test]
fn the_minimum_isr_of_the_groups_topic_falls_with_its_replication_factor() {
    let mut image = cluster_with_groups_topic(3);
    let factor_and_min_isr = |image: &Image| {
        let topic = image.topic_by_id(topic_id(ID)).unwrap();
        (topic.replication_factor, topic.min_in_sync())
    };
    move_topics(&mut image, &[ID], &[1, 2, 3]);
    assert_eq!(factor_and_min_isr(&image), (3, 2));
    set_admin_state(&mut image, 3, AdminState::Leaving);
    move_topics(&mut image, &[ID], &[1, 2]);
    assert_eq!(factor_and_min_isr(&image), (2, 1));
}

#[test]
fn moves_of_user_topics_start_before_those_of_the_groups_topic() {
    let mut image = cluster_with_groups_topic(3);
    image.apply(&register(4, &[4])).unwrap();
    unfence(&mut image, 4);
    move_topics(&mut image, &[ID, 1], &[1, 2, 4]);
    let queued: Vec<_> = image
        .all_partitions()
        .filter(|(_, partition)| !partition.replicas.contains(&BrokerId(4)))
        .map(|(key, _)| key)
        .collect();
    assert_eq!(queued, [topic_id(ID).partition(PartitionIdx(15))]);
}

#[test]
fn no_setting_of_the_groups_topic_follows_the_defaults() {
    let image = cluster_with_groups_topic(1);
    let defaults = |number: u64| EffectiveConfig {
        retention_ms: Retention::Bounded(number),
        retention_bytes: Retention::Bounded(number),
        segment_bytes: number,
        segment_ms: number,
        durability: Durability::Replicated,
        compression: Compression::Zstd,
        message_bytes_max: number as u32,
        timestamp_ahead_ms_max: number,
        min_in_sync_replicas: 1,
        tiering: number == 1,
        local_retention_ms: Retention::Bounded(number),
        local_retention_bytes: Retention::Bounded(number),
        cleanup_policy: match number {
            1 => CleanupPolicy::Delete,
            _ => CleanupPolicy::Compact,
        },
        ..EffectiveConfig::default()
    };
    let config = &image.topic_by_id(topic_id(ID)).unwrap().config;
    let effective = config.effective(&defaults(1));
    assert_eq!(effective, config.effective(&defaults(2)));
    assert_eq!(effective.durability, Durability::Fsync);
    assert_eq!(effective.segment_bytes, 16 << 20);
    assert_eq!(effective.segment_ms, 604_800_000);
    assert_eq!(effective.timestamp_ahead_ms_max, 3_600_000);
    assert_eq!(effective.retention_ms, Retention::Unbounded);
    assert_eq!(effective.retention_bytes, Retention::Unbounded);
    assert!(!effective.tiering);
}

#[test]
fn the_groups_topic_cannot_be_changed_or_deleted() {
    let image = cluster_with_groups_topic(1);
    let id = topic_id(ID);
    let change = Command::UpdateTopic(UpdateTopic {
        id,
        expected_revision: image.topic_by_id(id).unwrap().revision,
        partition_count: Some(17),
        replication_factor: None,
        assignments: Vec::new(),
        config: crate::metadata::TopicConfig::default(),
    });
    let delete = Command::DeleteTopic(DeleteTopic { id, tiered: false });
    let message = format!("there is no topic with id {id}; it may just have been deleted");
    for command in [change, delete] {
        assert_rejected(&image, command, "TOPIC_NOT_FOUND", &message);
    }
    let message = format!("topic id {id} is in use; generate another");
    let same_id = Command::CreateTopic(create("new", ID, 1));
    assert_rejected(&image, same_id, "TOPIC_ID_USED", &message);
    let message = format!("topic id {} is in use; generate another", topic_id(1));
    let mut without = cluster(1);
    create_topic(&mut without, "orders", 1, 1);
    assert_rejected(&without, create_groups_topic(1), "TOPIC_ID_USED", &message);
}

#[test]
fn a_registration_raises_the_groups_topics_leader_epochs() {
    let mut image = cluster_with_groups_topic(1);
    let applied = image.apply(&register(1, &[1, 9])).unwrap();
    let Applied::BrokerRegistered(registered) = applied else {
        panic!("expected a broker registration");
    };
    let groups_partitions = registered
        .led_partitions
        .iter()
        .filter(|(key, _)| key.topic == topic_id(ID).0);
    assert_eq!(groups_partitions.count(), 16);
    let raised = image
        .topic_by_id(topic_id(ID))
        .unwrap()
        .partitions
        .iter()
        .filter(|partition| partition.leader_epoch == LeaderEpoch(1));
    assert_eq!(raised.count(), 16);
}

#[test]
fn a_cluster_without_brokers_or_of_a_lower_level_has_no_groups_topic() {
    let mut image = Image::default();
    image.apply(&form_cluster()).unwrap();
    let message = "replication_factor is 1, there are 0 brokers; lower it or add brokers";
    assert_rejected(
        &image,
        create_groups_topic(ID),
        "NOT_ENOUGH_BROKERS",
        message,
    );
    let message = "this needs feature level 3, the cluster is at 2; upgrade every broker, then \
                   raise the level with `headwater cluster upgrade`";
    let create = create_groups_topic(ID);
    assert_rejected(&level_2(), create, "FEATURE_LEVEL_TOO_LOW", message);
}

#[test]
fn no_replica_stays_eligible_once_the_groups_topic_needs_only_one_in_sync() {
    let mut image = cluster_with_groups_topic(3);
    let level = OUTCOMES_LEVEL;
    image.apply(&Command::RaiseFeatureLevel { level }).unwrap();
    set_admin_state(&mut image, 3, AdminState::Leaving);
    fence(&mut image, 3);
    fence(&mut image, 2);
    unfence(&mut image, 2);
    move_topics(&mut image, &[ID], &[1, 2]);
    assert_eq!(image.topic_by_id(topic_id(ID)).unwrap().min_in_sync(), 1);
    fence(&mut image, 1);
    let key = topic_id(ID).partition(PartitionIdx(0));
    assert_eq!(image.partition(key).unwrap().leader, None);
}

#[test]
fn a_damaged_coordinator_yields_to_an_intact_replica_and_the_last_one_skips_the_damage() {
    let mut image = cluster_with_groups_topic(3);
    let key = topic_id(ID).partition(PartitionIdx(0));
    let replicas = image.partition(key).unwrap().replicas.clone();
    fence(&mut image, replicas[2].0);
    for (broker, is_last_copy) in [(replicas[0], false), (replicas[1], true)] {
        let context = ReplayContext::new(&image, broker, PartitionIdx(0));
        assert_eq!(context.is_last_copy, is_last_copy);
        let report = ReportReplicas {
            broker: peer(&image, broker.0),
            conditions: vec![(key, ReplicaHealth::Damaged)],
        };
        image.apply(&Command::ReportReplicas(report)).unwrap();
        let reclaim = Command::ReclaimLeadership(peer(&image, replicas[0].0));
        image.apply(&reclaim).unwrap();
        assert_eq!(image.partition(key).unwrap().leader, Some(replicas[1]));
    }
}

#[test]
fn a_coordinator_has_a_predecessor_after_a_handover_without_a_fenced_broker() {
    let mut image = cluster_with_groups_topic(3);
    let partition = PartitionIdx(0);
    assert!(!coordinator::may_have_predecessor(&image, partition));
    let broker = coordinator::coordinator_of(&image, partition).unwrap();
    set_admin_state(&mut image, broker.0, AdminState::Drained);
    assert_ne!(coordinator::coordinator_of(&image, partition), Some(broker));
    assert!(image.brokers().all(|broker| !broker.fenced));
    assert!(coordinator::may_have_predecessor(&image, partition));
}
