//! The broker count and the progress that the status reports.

use serde_json::json;

use super::world::World;

#[tokio::test]
async fn removing_replicas_from_the_manifest_keeps_the_brokers() {
    let mut world = World::ready(3).await;
    let members = world.members();
    world.patch_spec(json!({"replicas": null}));
    assert_eq!(
        (world.settle().await.as_str(), world.members()),
        ("Ready", members)
    );
    // A class change adds a spare broker, which must not become part of the count.
    world.patch_spec(json!({"storage": {"size": "1Gi", "className": "fast"}}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(
        (
            world.pod_count(),
            world.cluster().status.unwrap().desired_replicas
        ),
        (3, Some(3))
    );
}

#[tokio::test]
async fn a_new_cluster_without_replicas_has_one_broker() {
    let mut world = World::with_cluster(1);
    world.patch_spec(json!({"replicas": null}));
    assert_eq!(
        (world.settle().await.as_str(), world.pod_count()),
        ("Ready", 1)
    );
}

#[tokio::test]
async fn a_rollout_shows_its_progress_and_waits_for_dns() {
    let mut world = World::with_topic(3).await;
    world.stale_names.insert("demo-2".to_owned());
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_eq!(world.settle().await, "Restarting");
    assert_eq!(world.evicted_pods, ["demo-2"]);
    assert_eq!(world.cluster().status.unwrap().updated_replicas, Some(1));
    let message = world.message();
    assert!(
        message.contains("1 of 3") && message.contains("DNS"),
        "{message}"
    );
    assert!(!world.admits_drain().await);
    world.stale_names.clear();
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.cluster().status.unwrap().updated_replicas, Some(3));
}
