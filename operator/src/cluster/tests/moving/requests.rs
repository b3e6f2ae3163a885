//! The annotation that gives one broker a new volume.

use super::*;

async fn four_nodes() -> World {
    World::on_nodes(3, &["a", "b", "c", "b"], Binding::Node).await
}

/// The id of the newest broker. Each spare and each new volume takes one.
fn last_id(world: &World) -> Option<i32> {
    let members = world.quorum.members().members;
    members.iter().map(|it| it.broker_id).max()
}

#[tokio::test]
async fn a_request_is_served_once_and_leaves_a_cordoned_node() {
    let before = four_nodes().await;
    for (is_cordoned, node) in [(false, "node-1"), (true, "node-3")] {
        let mut world = before.clone();
        if is_cordoned {
            world.cordon("node-1");
        }
        world.annotate_pod("demo-1", REPLACE_ANNOTATION, "true");
        run_keeping_copies(&mut world, |_| false).await;
        assert_finishes(&mut world).await;
        assert_eq!(with_new_volume(&world, &before), ["demo-1"]);
        assert_eq!(world.node_of("demo-1").as_deref(), Some(node));
        assert_eq!(last_id(&world), Some(5));
        assert!(world.evicted_pods.iter().all(|it| it == "demo-1"));
    }
}

#[tokio::test]
async fn a_request_outlives_its_pod_until_it_is_cancelled() {
    let before = four_nodes().await;
    let mut world = before.clone();
    world.quorum.is_replication_stuck = true;
    world.annotate_pod("demo-1", REPLACE_ANNOTATION, "true");
    assert_eq!(world.settle().await, "Moving");
    let mut removed = world.clone();
    let annotations =
        &mut removed.objects.get_mut(&pod_path("demo-1")).unwrap()["metadata"]["annotations"];
    annotations
        .as_object_mut()
        .unwrap()
        .remove(REPLACE_ANNOTATION);

    world.terminate(&pod_path("demo-1"));
    assert_eq!(world.settle().await, "Moving");
    let mut cancelled = world.clone();
    cancelled.annotate_pod("demo-1", REPLACE_ANNOTATION, "false");
    for (mut world, moved) in [(world, &["demo-1"][..]), (removed, &[]), (cancelled, &[])] {
        world.settle().await;
        world.quorum.is_replication_stuck = false;
        assert_finishes(&mut world).await;
        assert_eq!(with_new_volume(&world, &before), moved);
    }
}

#[tokio::test]
async fn a_broker_on_a_dead_node_is_copied_at_once_and_its_pod_returns_with_the_nodes_deletion() {
    let mut world = four_nodes().await;
    world.kill_node("node-1");
    world.wait(400).await;
    world.annotate_pod("demo-1", REPLACE_ANNOTATION, "true");
    world.settle().await;
    assert_eq!(world.members(), "demo-0=1@a demo-2=3@c demo-3=4@b");
    assert!(
        world
            .quorum
            .image
            .all_partitions()
            .all(|(_, it)| it.isr.len() == 3)
    );
    assert!(
        world.message().contains("kubectl delete node node-1"),
        "{}",
        world.message()
    );
    world.delete_node("node-1");
    assert_finishes(&mut world).await;
    assert_eq!(last_id(&world), Some(5));
}

#[tokio::test]
async fn a_broker_that_is_down_with_the_only_copy_of_a_partition_stays() {
    let mut world = four_nodes().await;
    let before = world.clone();
    let member = world
        .quorum
        .broker_on(world.claim_storage("demo-1").unwrap());
    let only = vec![vec![member.unwrap().id]];
    world.quorum.create_topic("single", only);
    world.kill_node("node-1");
    world.annotate_pod("demo-1", REPLACE_ANNOTATION, "true");
    world.wait(400).await;
    assert!(!is_leaving(&world, "demo-1") && world.has_intact_claim("demo-1"));
    world.start_node("node-1");
    assert_eq!(world.settle().await, "Ready", "{}", world.message());
    assert_eq!(with_new_volume(&world, &before), ["demo-1"]);
}

#[tokio::test]
async fn a_pending_pod_that_outlives_its_claim_loses_the_annotation() {
    let mut world = four_nodes().await;
    world.schedulable_pod_limit = Some(3);
    world.patch_spec(json!({"replicas": 4}));
    world.settle().await;
    // Its claim is new and unbound, as after the StatefulSet controller has recreated it.
    world.annotate_pod("demo-3", REPLACE_ANNOTATION, "true");
    world.schedulable_pod_limit = None;
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(last_id(&world), Some(4));
}

#[tokio::test]
async fn a_request_waits_while_no_node_could_take_the_broker() {
    let mut world = World::with_cluster(3);
    world.set_nodes(&["a", "b", "c", "b"]);
    world.patch_spec(json!({"pod": {"affinity": one_broker_per_node()}}));
    world.settle().await;
    world.create_orders();
    world.cordon("node-1");
    world.annotate_pod("demo-1", REPLACE_ANNOTATION, "true");
    assert_stalls(&mut world, "MoveBlocked", "node node-1 is cordoned").await;
    assert!(!is_leaving(&world, "demo-1"));
    add_pool(&mut world, &["b"]);
    assert_finishes(&mut world).await;
    assert_eq!(world.node_of("demo-1").as_deref(), Some("new-0"));
}
