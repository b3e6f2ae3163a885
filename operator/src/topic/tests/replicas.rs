//! Changes of the replication factor.

use headwater_proto::v1;

use super::{actual_topic, cluster, observed_state, topic};
use crate::context::ClusterLookup;
use crate::topic::plan::{self, Step};
use crate::topic::replicas::{applicable_now, plan};
use crate::topic::validate::{ValidTopic, validate};

const GIB: i64 = 1 << 30;

/// A Topic of a Cluster of five brokers.
fn valid(spec: &str) -> ValidTopic {
    let mut observed = observed_state();
    observed.cluster = ClusterLookup::Present(cluster("  replicas: 5\n"));
    validate(&topic(spec), &observed).unwrap()
}

/// Returns a topic with two identical partitions and the cluster's default minimum ISR size.
fn topic_with_replicas(
    replicas: i32,
    in_sync: i32,
    size_bytes: i64,
) -> (v1::Topic, Vec<v1::Partition>) {
    let mut topic = actual_topic(v1::TopicConfig::default());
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
fn the_plan_is_published_first_then_replicas_are_added_then_the_minimum_isr_is_raised() {
    let valid = valid("  replicationFactor: 3\n  minInSyncReplicas: 2\n");
    let mut published = None;
    let mut reconcile = |(topic, partitions): (v1::Topic, Vec<_>)| {
        let applicable = applicable_now(&valid, &topic, &partitions, published.as_ref());
        published = plan(&valid, &topic, &partitions, published.as_ref());
        let cost = published.as_ref().map(|plan| (plan.bytes, plan.minutes));
        (
            applicable.replication_factor,
            applicable.config.min_in_sync_replicas,
            cost,
        )
    };
    let cost = Some((4 * GIB, 2));
    assert_eq!(
        reconcile(topic_with_replicas(1, 1, GIB)),
        (None, None, cost)
    );
    assert_eq!(
        reconcile(topic_with_replicas(1, 1, 2 * GIB)),
        (Some(3), None, cost)
    );
    assert_eq!(
        reconcile(topic_with_replicas(3, 1, 3 * GIB)),
        (Some(3), None, cost)
    );
    assert_eq!(
        reconcile(topic_with_replicas(3, 2, 3 * GIB)),
        (Some(3), Some(2), cost)
    );
    assert_eq!(
        reconcile(topic_with_replicas(3, 3, 3 * GIB)),
        (Some(3), Some(2), None)
    );
}

#[test]
fn no_replica_is_removed_while_a_partition_is_unavailable() {
    let valid = valid("  replicationFactor: 1\n");
    for (in_sync, requested) in [(0, None), (3, Some(1))] {
        let (topic, partitions) = topic_with_replicas(3, in_sync, GIB);
        let published = plan(&valid, &topic, &partitions, None).unwrap();
        assert!(published.bytes == 0 && published.risk.contains("one lost volume loses records"));
        assert_eq!(
            applicable_now(&valid, &topic, &partitions, Some(&published)).replication_factor,
            requested
        );
    }
}

#[test]
fn without_a_factor_a_new_topic_gets_three_and_an_old_one_a_recommendation() {
    let valid = valid("");
    let created = plan::plan(&valid, None);
    assert!(matches!(created, Step::Create(topic) if topic.replication_factor == 3));
    let (topic, partitions) = topic_with_replicas(1, 1, GIB);
    let published = plan(&valid, &topic, &partitions, None).unwrap();
    assert_eq!((published.to, published.requested), (3, false));
    assert_eq!(
        applicable_now(&valid, &topic, &partitions, Some(&published)),
        valid
    );
}
