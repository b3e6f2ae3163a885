//! `spec.featureLevel`.

use serde_json::json;

use super::world::World;

async fn with_waiting_topics() -> World {
    let mut world = World::ready(3).await;
    world.waiting_topics = (0..20).map(|it| format!("shop/table-{it}")).collect();
    world
}

#[tokio::test]
async fn the_level_is_raised_only_by_the_spec() {
    let mut world = with_waiting_topics().await;
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_eq!(world.settle().await, "Ready");
    let status = world.cluster().status.unwrap();
    let pending = status.pending_upgrade.unwrap();
    assert_eq!(
        (status.feature_level, pending.feature_level),
        (Some(10), 11)
    );
    assert_eq!(pending.compacted_topic_count, 20);
    assert_eq!(pending.compacted_topics, world.waiting_topics[..16]);

    world.evicted_pods.clear();
    world.patch_spec(json!({"featureLevel": 11}));
    assert_eq!(world.settle().await, "Ready");
    let status = world.cluster().status.unwrap();
    assert_eq!(
        (status.feature_level, status.pending_upgrade),
        (Some(11), None)
    );
    assert!(world.evicted_pods.is_empty());
}

#[tokio::test]
async fn the_level_waits_for_the_end_of_a_rollout() {
    let mut world = with_waiting_topics().await;
    world.patch_spec(json!({"version": "broken", "featureLevel": 11}));
    assert_eq!(world.settle().await, "ImagePullFailed");
    assert_eq!(world.cluster().status.unwrap().feature_level, Some(10));
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.cluster().status.unwrap().feature_level, Some(11));
}

#[tokio::test]
async fn a_level_that_the_brokers_lack_is_reported() {
    let mut world = with_waiting_topics().await;
    world.patch_spec(json!({"featureLevel": 14}));
    assert_eq!(world.settle().await, "InvalidSpec");
    let status = world.cluster().status.unwrap();
    let message = &status.conditions[0].message;
    assert!(
        message.contains("pod demo-0 supports at most 13"),
        "{message}"
    );
    assert_eq!(status.feature_level, Some(10));
}
