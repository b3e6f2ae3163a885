//! Changes of the replication factor.

use headwater_proto::v1;

use super::{actual, cluster, found, topic};
use crate::context::Declared;
use crate::topic::plan::{self, Step};
use crate::topic::replicas::{due, plan};
use crate::topic::validate::{ValidTopic, validate};

const GIB: i64 = 1 << 30;

/// A Topic of a Cluster of five brokers.
fn valid(spec: &str) -> ValidTopic {
    let mut found = found();
    found.cluster = Declared::Is(cluster("  replicas: 5\n"));
    validate(&topic(spec), &found).unwrap()
}

/// Returns a topic with two identical partitions and the cluster's default minimum ISR size.
fn held(replicas: i32, in_sync: i32, size_bytes: i64) -> (v1::Topic, Vec<v1::Partition>) {
    let mut topic = actual(v1::TopicConfig::default());
    topic.replication_factor = replicas;
    topic
        .effective_config
        .get_or_insert_default()
        .min_in_sync_replicas = Some(1);
    let partition = v1::Partition {
        leader: if in_sync == 0 { -1 } else { 1 },
        replicas: (1..=replicas).collect(),
        in_sync_replicas: (1..=in_sync).collect(),
        size_bytes,
        ..v1::Partition::default()
    };
    (topic, vec![partition; 2])
}

#[test]
fn the_plan_comes_first_then_the_replicas_then_the_minimum() {
    let valid = valid("  replicationFactor: 3\n  minInSyncReplicas: 2\n");
    let mut shown = None;
    let mut look = |(topic, partitions): (v1::Topic, Vec<_>)| {
        let due = due(&valid, &topic, &partitions, shown.as_ref());
        shown = plan(&valid, &topic, &partitions, shown.as_ref());
        let cost = shown.as_ref().map(|plan| (plan.bytes, plan.minutes));
        (
            due.replication_factor,
            due.config.min_in_sync_replicas,
            cost,
        )
    };
    let cost = Some((4 * GIB, 2));
    assert_eq!(look(held(1, 1, GIB)), (None, None, cost));
    assert_eq!(look(held(1, 1, 2 * GIB)), (Some(3), None, cost));
    assert_eq!(look(held(3, 1, 3 * GIB)), (Some(3), None, cost));
    assert_eq!(look(held(3, 2, 3 * GIB)), (Some(3), Some(2), cost));
    assert_eq!(look(held(3, 3, 3 * GIB)), (Some(3), Some(2), None));
}

#[test]
fn no_replica_is_removed_while_a_partition_is_unavailable() {
    let valid = valid("  replicationFactor: 1\n");
    for (in_sync, asked) in [(0, None), (3, Some(1))] {
        let (topic, partitions) = held(3, in_sync, GIB);
        let shown = plan(&valid, &topic, &partitions, None).unwrap();
        assert!(shown.bytes == 0 && shown.risk.contains("one lost volume loses records"));
        assert_eq!(
            due(&valid, &topic, &partitions, Some(&shown)).replication_factor,
            asked
        );
    }
}

#[test]
fn without_a_factor_a_new_topic_gets_three_and_an_old_one_a_recommendation() {
    let valid = valid("");
    let created = plan::plan(&valid, None);
    assert!(matches!(created, Step::Create(topic) if topic.replication_factor == 3));
    let (topic, partitions) = held(1, 1, GIB);
    let shown = plan(&valid, &topic, &partitions, None).unwrap();
    assert_eq!((shown.to, shown.requested), (3, false));
    assert_eq!(due(&valid, &topic, &partitions, Some(&shown)), valid);
}
