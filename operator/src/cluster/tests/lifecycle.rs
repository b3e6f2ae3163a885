//! Drains, taints and failures of nodes, as Kubernetes handles them.

use serde_json::{Value, json};

use super::world::{Binding, NOT_READY_AFTER, World, node_path, pod_path};

const ZONES: [&str; 4] = ["a", "b", "c", "a"];

fn pod<'a>(world: &'a World, name: &str) -> &'a Value {
    &world.objects[&pod_path(name)]
}

#[tokio::test]
async fn a_second_drain_waits_until_the_first_broker_is_back() {
    let mut world = World::on_nodes(3, &ZONES, Binding::Node).await;
    assert!(
        !world.drain("node-0"),
        "the operator has not seen the cordon"
    );
    world.settle().await;
    assert!(world.drain("node-0"));
    assert!(!world.drain("node-1"));
    assert_eq!(world.settle().await, "Unschedulable");
    let message = &pod(&world, "demo-0")["status"]["conditions"][0]["message"];
    let expected = "0/4 nodes are available: 2 node(s) didn't match PersistentVolume's node \
                    affinity, 2 node(s) were unschedulable.";
    assert!(message.as_str().unwrap().starts_with(expected), "{message}");
    assert!(!world.drain("node-1"));
    world.uncordon("node-0");
    assert_eq!(world.settle().await, "Ready");
    assert!(world.drain("node-1"));
}

#[tokio::test]
async fn a_broker_follows_its_volume_to_another_node_of_its_zone() {
    let mut world = World::on_nodes(3, &ZONES, Binding::Zone).await;
    let members = world.members();
    world.taint_node("node-0", "retired", "true", "NoExecute");
    world.run_round();
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.node_of("demo-0").unwrap(), "node-3");
    assert_eq!(world.members(), members);
}

#[tokio::test]
async fn the_pod_of_a_silent_node_stays_until_the_node_returns() {
    for fail in [World::kill_node, World::cut_node] {
        let mut world = World::on_nodes(3, &ZONES, Binding::Anywhere).await;
        let members = world.members();
        let node_readiness = |world: &World| {
            world.objects[&node_path("node-1")]["status"]["conditions"][0]["status"].clone()
        };
        fail(&mut world, "node-1");
        world.advance(NOT_READY_AFTER - 1);
        assert_eq!(node_readiness(&world), "True");
        assert!(world.quorum.members().members[1].fenced);
        world.advance(1);
        assert_eq!(node_readiness(&world), "Unknown");
        assert!(!world.admits_drain().await);
        assert_ne!(world.wait(300).await, "Ready");
        assert!(pod(&world, "demo-1")["metadata"]["deletionTimestamp"].is_string());
        world.start_node("node-1");
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(world.members(), members);
    }
}

#[tokio::test]
async fn a_deleted_node_that_registers_again_in_time_keeps_its_broker() {
    let mut world = World::on_nodes(3, &ZONES, Binding::Node).await;
    world.patch_spec(json!({"replaceAfterSeconds": 60}));
    let members = world.members();
    world.delete_node("node-2");
    assert_eq!(world.wait(59).await, "Unschedulable");
    world.start_node("node-2");
    assert_eq!(world.wait(120).await, "Ready");
    assert_eq!(world.members(), members);
}
