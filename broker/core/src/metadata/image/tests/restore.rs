//! Images of clusters restored from another cluster's snapshot.

use headwater_record::Offset;
use uuid::Uuid;

use super::*;
use crate::ids::{PartitionIdx, StorageId};
use crate::limits::{BROKER_PARTITIONS_MAX, COUNTER_MAX};
use crate::metadata::command::CreateGroupsTopic;
use crate::metadata::testing::{allocate_producer_ids, init_producer, topic_defaults};
use crate::metadata::tier::{RestoredFrom, TierHead};

/// The new cluster, in the data directory of test broker 3.
fn new_cluster() -> Cluster {
    Cluster {
        id: ClusterId(Uuid::from_u128(0xC2)),
        first_storage: StorageId(Uuid::from_u128(0x53)),
    }
}

/// An image with two brokers, two topics, one deleted topic and some producers.
fn snapshot() -> Image {
    let mut image = cluster(2);
    create_topic(&mut image, "orders", 1, 2);
    create_topic(&mut image, "payments", 2, 1);
    create_topic(&mut image, "gone", 3, 1);
    for command in [
        Command::DeleteTopic(DeleteTopic {
            id: topic_id(3),
            tiered: true,
        }),
        init_producer("p", 5),
        Command::SetTopicDefaults(topic_defaults(3)),
        Command::CreateGroupsTopic(CreateGroupsTopic {
            id: topic_id(4),
            create_time_ms: 1_700_000_000_000,
        }),
        allocate_producer_ids(1_000),
    ] {
        image.apply(&command).unwrap();
    }
    image
}

fn restored(next_producer_min: i64) -> Image {
    Image::restored(snapshot(), new_cluster(), ProducerId(next_producer_min))
}

fn head(leader_epoch: u32, start: u64, end: u64) -> TierHead {
    TierHead {
        number: 7,
        leader_epoch: LeaderEpoch(leader_epoch),
        start: Offset::new(start),
        end: Offset::new(end),
        record_epoch: None,
        first_dirty_offset: Offset::ZERO,
    }
}

#[test]
fn a_restored_cluster_keeps_only_the_topics_and_their_defaults() {
    let old = snapshot();
    let mut image = restored(0);
    assert_eq!(image.cluster(), Some(new_cluster()));
    let from = RestoredFrom {
        cluster: CLUSTER,
        adopted: false,
    };
    assert_eq!(image.restored_from(), Some(from));
    assert_eq!(
        (image.brokers().count(), image.deleted_topics().count()),
        (0, 0)
    );
    assert_eq!(image.groups_topic(), None);
    assert_eq!(image.topic_defaults(), Some(old.topic_defaults().unwrap()));
    for (old, topic) in old.topics().zip(image.topics()) {
        let identity = |topic: &Topic| (topic.id, topic.name.clone(), topic.partitions.len());
        assert_eq!(identity(topic), identity(old));
        assert!(topic.partitions.iter().all(|partition| {
            partition.replicas.is_empty()
                && partition.isr.is_empty()
                && partition.leader.is_none()
                && partition.tier.is_none()
                && partition.leader_epoch == LeaderEpoch(1)
                && partition.epoch == 1
        }));
    }
    assert!(image.revision() > old.revision());
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));
    let named = Applied::NamedProducer(NamedProducer {
        id: ProducerId(1_002),
        epoch: 0,
        last_used_ms: 6,
    });
    assert_eq!(
        image.apply(&init_producer("p", 6)),
        Ok(named),
        "an id that no log has seen"
    );
}

#[test]
fn a_topic_recreated_after_a_restore_starts_above_its_old_leader_epochs() {
    let mut image = restored(0);
    image.apply(&register(3, &[1])).unwrap();
    create_topic(&mut image, "gone", 9, 1);
    let partition = image.partition(topic_id(9).partition(PartitionIdx(0)));
    assert_eq!(partition.unwrap().leader_epoch, LeaderEpoch(1));
}

#[test]
fn producer_ids_continue_after_the_highest_known() {
    for (at_least, first) in [(0, 1_002), (5_000, 5_000)] {
        let block = Applied::ProducerIds(ProducerId(first)..ProducerId(first + 1));
        let allocate = allocate_producer_ids(1);
        assert_eq!(restored(at_least).apply(&allocate), Ok(block));
    }
}

#[test]
fn the_first_broker_of_a_restored_cluster_leads_every_partition() {
    let mut image = restored(0);
    let error = image.apply(&register(1, &[1])).unwrap_err();
    assert_eq!(error.reason().name(), "NOT_THE_FIRST_STORAGE");
    let applied = image.apply(&register(3, &[1])).unwrap();
    let epoch = BrokerEpoch(image.revision().0);
    let led = |topic, index| {
        (
            topic_id(topic).partition(PartitionIdx(index)),
            LeaderEpoch(2),
        )
    };
    let expected = Applied::BrokerRegistered(BrokerRegistration {
        broker: BrokerId(3),
        epoch,
        rolled_back: false,
        led_partitions: vec![led(1, 0), led(1, 1), led(2, 0)],
    });
    assert_eq!(applied, expected);
    let first_broker = [BrokerId(3)];
    for partition in image.topics().flat_map(|topic| &topic.partitions) {
        assert_eq!(
            (&partition.replicas[..], &partition.isr[..]),
            (&first_broker[..], &first_broker[..])
        );
        assert_eq!(partition.leader, Some(BrokerId(3)));
    }
    assert_eq!(image.broker(BrokerId(3)).unwrap().replica_count, 3);
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));

    let again = image.apply(&register(3, &[1, 2])).unwrap();
    let Applied::BrokerRegistered(BrokerRegistration {
        led_partitions: led,
        ..
    }) = again
    else {
        panic!("expected a broker registration");
    };
    assert_eq!(led.len(), 3);
    image.apply(&register(4, &[1])).unwrap();
    assert_eq!(image.broker(BrokerId(4)).unwrap().replica_count, 0);
}

#[test]
fn a_head_newer_than_the_snapshot_raises_the_leader_epoch() {
    let mut image = restored(0);
    let key = topic_id(1).partition(PartitionIdx(1));
    for (epoch, expected) in [(0, 1), (5, 6), (COUNTER_MAX / 2, COUNTER_MAX / 2 + 1)] {
        assert!(image.set_tier_head(key, head(epoch, 10, 20)));
        let partition = image.partition(key).unwrap();
        assert_eq!(partition.tier, Some(head(epoch, 10, 20)));
        assert_eq!(partition.leader_epoch, LeaderEpoch(expected));
    }
    assert!(image.set_tier_head(key, head(0, 20, 20)), "an empty tier");
    let before = image.clone();
    let absent = topic_id(1).partition(PartitionIdx(2));
    assert!(!image.set_tier_head(absent, head(0, 10, 20)));
    assert!(!image.set_tier_head(key, head(0, 21, 20)));
    assert!(!image.set_tier_head(key, head(COUNTER_MAX, 10, 20)));
    assert_eq!(image, before);
}

#[test]
fn a_topic_deleted_before_any_broker_registers_leaves_no_marker() {
    let mut image = restored(0);
    let delete = Command::DeleteTopic(DeleteTopic {
        id: topic_id(1),
        tiered: false,
    });
    image.apply(&delete).unwrap();
    assert_eq!(image.deleted_topics().count(), 0);
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&image));
}

#[test]
fn a_restore_over_the_brokers_partition_limit_is_rejected() {
    let mut large = cluster(2);
    for number in 1..=11 {
        let topic = CreateTopic {
            replication_factor: Some(1),
            ..create(&format!("t{number}"), number, TOPIC_PARTITIONS_MAX)
        };
        large.apply(&Command::CreateTopic(topic)).unwrap();
    }
    let partitions: usize = large.topics().map(|topic| topic.partitions.len()).sum();
    assert!(partitions > BROKER_PARTITIONS_MAX);
    let mut image = Image::restored(large, new_cluster(), ProducerId(0));
    let message = "partitions on one broker are limited to 100000; restore fewer topics";
    assert_rejected(&image, register(3, &[1]), "LIMIT_EXCEEDED", message);
    image.remove_topic(topic_id(11));
    image.apply(&register(3, &[1])).unwrap();
}

#[test]
fn a_single_topic_image_round_trips_and_imports_into_another_image() {
    let old = snapshot();
    let orders = old.topic_by_id(topic_id(1)).unwrap().clone();
    let single = old.with_single_topic(topic_id(1));
    let single = Image::decode(&single.encode()).unwrap();
    assert_eq!(single.topics().count(), 1);
    assert_eq!(
        (single.cluster(), single.revision()),
        (old.cluster(), old.revision())
    );

    let mut image = old.clone();
    let renamed = Topic {
        id: topic_id(9),
        revision: Revision(1_000),
        ..orders.clone()
    };
    assert_eq!(image.import_topic(&renamed), Some(topic_id(1)));
    assert_eq!(image.topic_by_id(topic_id(1)), None);
    assert_eq!(image.topic_by_id(topic_id(9)).unwrap().name, orders.name);
    assert_eq!(image.revision(), Revision(1_000));
    image.remove_topic(topic_id(9));
    assert_eq!(image.topic(&orders.name), None);
}

#[test]
fn a_single_topic_image_keeps_the_feature_level_and_the_counters() {
    let mut old = snapshot();
    old.feature_level = KAFKA_LEVEL;
    let single = old.with_single_topic(topic_id(1));
    assert_eq!(single.feature_level(), KAFKA_LEVEL);
    assert_eq!(single.next_broker_id(), BrokerId(3));
    assert_eq!(single.next_producer_id(), ProducerId(1_002));
    assert_eq!(single.first_leader_epoch, LeaderEpoch(1));
}
