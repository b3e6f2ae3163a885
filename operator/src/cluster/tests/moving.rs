//! Moves to other machines, after an edit of `spec.pod` or a pod's annotation.

use std::collections::BTreeSet;

use headwater_crds::{REPLACE_ANNOTATION, condition};
use serde_json::{Value, json};

use super::world::{Binding, SET, World, claim_path, pod_path};
use crate::cluster::build::{HOSTNAME_LABEL, ZONE_LABEL};

mod blocked;
mod racks;
mod requests;
mod simulation;

const PODS: [&str; 3] = ["demo-0", "demo-1", "demo-2"];

/// Three brokers on `node-0` to `node-2`, in the zones a, b and c.
async fn three_brokers(binding: Binding) -> World {
    World::on_nodes(3, &["a", "b", "c"], binding).await
}

/// Adds the nodes `new-0`, `new-1` and so on, in these zones.
fn add_pool(world: &mut World, zones: &[&str]) {
    for (index, zone) in zones.iter().enumerate() {
        let labels = [("pool", "new"), (ZONE_LABEL, *zone)];
        world.add_node(&format!("new-{index}"), &labels);
    }
}

fn select_pool(world: &mut World, pool: &str) {
    world.patch_spec(json!({"pod": {"nodeSelector": {"pool": pool}}}));
}

fn brokers_selector() -> Value {
    json!({"matchLabels": {"app.kubernetes.io/instance": "demo"}})
}

fn one_broker_per_node() -> Value {
    let term = json!({"topologyKey": HOSTNAME_LABEL, "labelSelector": brokers_selector()});
    json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}})
}

fn nodes(world: &World) -> [String; 3] {
    PODS.map(|pod| world.node_of(pod).unwrap_or_default())
}

/// Returns the pods whose claim is not the one that they had in `before`.
fn with_new_volume(world: &World, before: &World) -> Vec<&'static str> {
    let has_changed = |pod: &&str| world.claim_storage(pod) != before.claim_storage(pod);
    PODS.into_iter().filter(has_changed).collect()
}

fn is_leaving(world: &World, pod: &str) -> bool {
    let members = world.quorum.members().members;
    members.iter().any(|it| it.node_name == pod && it.leaving)
}

/// Runs a new operator for every few writes until `is_done`, and checks that no partition loses a copy.
async fn run_keeping_copies(world: &mut World, is_done: impl Fn(&World) -> bool) {
    while !is_done(world) && world.run_operator(2).await {
        for (key, partition) in world.quorum.image.all_partitions() {
            let copies = partition.replicas.len();
            assert!(copies >= 3, "{key:?}: {partition:?}");
        }
    }
}

async fn assert_finishes(world: &mut World) {
    assert_eq!(world.settle().await, "Ready", "{}", world.message());
    assert_eq!(world.pod_count(), 3);
    assert_eq!(world.claim_storage("demo-3"), None);
    let mut partitions = world.quorum.image.all_partitions();
    assert!(partitions.all(|(_, it)| it.isr.len() == 3));
}

async fn assert_stalls(world: &mut World, reason: &str, words: &str) {
    assert_eq!(world.settle().await, reason, "{}", world.message());
    assert!(world.message().contains(words), "{}", world.message());
    let conditions = world.cluster().status.unwrap().conditions;
    assert_eq!(condition(&conditions, "Stalled").unwrap().status, "True");
}

#[tokio::test]
async fn a_new_selector_moves_each_broker_through_a_spare_with_all_copies_in_sync() {
    let before = three_brokers(Binding::Node).await;
    let mut world = before.clone();
    add_pool(&mut world, &["a", "b", "c"]);
    select_pool(&mut world, "new");
    while world.run_operator(2).await {
        for (key, partition) in world.quorum.image.all_partitions() {
            assert!(partition.isr.len() >= 3, "{key:?}: {partition:?}");
        }
    }
    assert_finishes(&mut world).await;
    assert_eq!(with_new_volume(&world, &before), PODS);
    assert!(nodes(&world).iter().all(|it| it.starts_with("new-")));
}

#[tokio::test]
async fn the_spare_does_not_push_two_brokers_onto_one_node() {
    let mut world = three_brokers(Binding::Node).await;
    // On a tie, the fake scheduler puts demo-2 on its namesake, which demo-0 has taken by then.
    for (name, zone) in [("new", "x"), ("node-2-new", "y"), ("other", "z")] {
        world.add_node(name, &[("pool", "new"), (ZONE_LABEL, zone)]);
    }
    select_pool(&mut world, "new");
    assert_finishes(&mut world).await;
    assert_eq!(
        BTreeSet::from(nodes(&world)).len(),
        3,
        "{:?}",
        nodes(&world)
    );
    assert_eq!(world.cluster().status.unwrap().findings, []);
}

#[tokio::test]
async fn node_affinity_anti_affinity_and_tolerations_move_only_the_brokers_that_they_exclude() {
    let not_in = json!({"key": HOSTNAME_LABEL, "operator": "NotIn", "values": ["node-1"]});
    let affinity = json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
        "nodeSelectorTerms": [{"matchExpressions": [not_in]}],
    }}});
    let mut excluded = three_brokers(Binding::Node).await;
    let mut tainted = excluded.clone();
    tainted.patch_spec(json!({"pod": {"tolerations": [{"key": "old", "operator": "Exists"}]}}));
    tainted.taint_node("node-1", "old", "", "NoSchedule");
    assert_finishes(&mut tainted).await;
    tainted.patch_spec(json!({"pod": {}}));
    excluded.patch_spec(json!({"pod": {"affinity": affinity}}));
    let mut crowded = World::on_nodes(3, &["a", "b"], Binding::Node).await;
    crowded.patch_spec(json!({"pod": {"affinity": one_broker_per_node()}}));
    for (mut world, moved) in [
        (excluded, "demo-1"),
        (tainted, "demo-1"),
        (crowded, "demo-0"),
    ] {
        let before = world.clone();
        add_pool(&mut world, &["c", "d"]);
        assert_finishes(&mut world).await;
        assert_eq!(with_new_volume(&world, &before), [moved]);
        assert_ne!(world.node_of(moved), before.node_of(moved));
    }
}

#[tokio::test]
async fn a_zonal_volume_restarts_if_its_zone_has_a_new_node_and_moves_otherwise() {
    for (zones, moved) in [(["a", "b", "c"], &[][..]), (["a", "b", "d"], &["demo-2"])] {
        let before = three_brokers(Binding::Zone).await;
        let mut world = before.clone();
        add_pool(&mut world, &zones);
        select_pool(&mut world, "new");
        assert_finishes(&mut world).await;
        assert_eq!(with_new_volume(&world, &before), moved);
        assert_eq!(nodes(&world), ["new-0", "new-1", "new-2"]);
        assert_eq!(world.members() == before.members(), moved.is_empty());
    }
}

#[tokio::test]
async fn a_single_broker_moves_with_its_data() {
    let mut world = World::on_nodes(1, &["a"], Binding::Node).await;
    add_pool(&mut world, &["a"]);
    select_pool(&mut world, "new");
    assert_eq!(world.settle().await, "Ready", "{}", world.message());
    assert_eq!(world.node_of("demo-0").as_deref(), Some("new-0"));
    assert_eq!(world.pod_count(), 1);
    let mut partitions = world.quorum.image.all_partitions();
    assert!(partitions.all(|(_, it)| (it.isr.len(), it.loss_epoch.0) == (1, 0)));
}

#[tokio::test]
async fn a_deleted_pod_returns_to_its_old_node_during_the_move() {
    let mut world = three_brokers(Binding::Node).await;
    let before = world.clone();
    add_pool(&mut world, &["a", "b", "c"]);
    select_pool(&mut world, "new");
    run_keeping_copies(&mut world, |it| is_leaving(it, "demo-1")).await;
    world.quorum.is_replication_stuck = true;
    world.terminate(&pod_path("demo-2"));
    assert_eq!(world.settle().await, "Moving", "{}", world.message());
    assert!(
        world.message().contains("demo-1, demo-2"),
        "{}",
        world.message()
    );
    assert_eq!(world.cluster().status.unwrap().ready_replicas, 4);
    assert_eq!(with_new_volume(&world, &before), ["demo-0"]);
    world.quorum.is_replication_stuck = false;
    assert_finishes(&mut world).await;
}

#[tokio::test]
async fn reverting_the_edit_at_any_point_ends_on_the_old_nodes() {
    let mut moving = three_brokers(Binding::Node).await;
    for node in nodes(&moving) {
        moving.label_node(&node, "pool", Some("old"));
    }
    select_pool(&mut moving, "old");
    assert_finishes(&mut moving).await;
    add_pool(&mut moving, &["a", "b", "c"]);
    select_pool(&mut moving, "new");
    while moving.run_operator(11).await {
        let mut world = moving.clone();
        select_pool(&mut world, "old");
        assert_finishes(&mut world).await;
        assert!(nodes(&world).iter().all(|it| it.starts_with("node-")));
    }
}

#[tokio::test]
async fn an_upgrade_of_the_operator_and_changes_to_nodes_move_and_restart_nothing() {
    let mut world = three_brokers(Binding::Node).await;
    for node in nodes(&world) {
        world.label_node(&node, "pool", Some("old"));
    }
    select_pool(&mut world, "old");
    assert_finishes(&mut world).await;
    // An older operator has recorded nothing on the claims.
    for pod in PODS {
        let annotations =
            &mut world.objects.get_mut(&claim_path(pod)).unwrap()["metadata"]["annotations"];
        annotations
            .as_object_mut()
            .unwrap()
            .remove("headwater.dev/constraints")
            .unwrap();
    }
    let mut edited = world.clone();
    let before = world.clone();
    world.label_node("node-0", "pool", None);
    world.taint_node("node-1", "dedicated", "other", "NoSchedule");
    world.add_node("node-3", &[("pool", "old")]);
    assert_finishes(&mut world).await;
    assert_eq!(world.evicted_pods, before.evicted_pods);
    assert_eq!(world.members(), before.members());
    assert_eq!(world.objects[SET], before.objects[SET]);

    // An edit that the new operator sees first is a move all the same.
    add_pool(&mut edited, &["a", "b", "c"]);
    select_pool(&mut edited, "new");
    assert_finishes(&mut edited).await;
    assert_eq!(with_new_volume(&edited, &before), PODS);
}

#[tokio::test]
async fn a_toleration_from_an_admission_controller_is_expected_for_the_next_pod_too() {
    let mut world = three_brokers(Binding::Node).await;
    world.taint_node("node-0", "team", "", "NoSchedule");
    world.objects.get_mut(&pod_path("demo-0")).unwrap()["spec"]["tolerations"] =
        json!([{"key": "team", "operator": "Exists"}]);
    world.patch_spec(json!({"pod": {"tolerations": [{"key": "other", "operator": "Exists"}]}}));
    while world.evicted_pods.len() < 3 {
        assert!(world.run_operator(2).await, "{}", world.message());
        assert_eq!(world.pod_count(), 3);
    }
}

#[tokio::test]
async fn the_annotation_is_rejected_in_the_spec() {
    let mut world = three_brokers(Binding::Node).await;
    world.patch_spec(json!({"pod": {"annotations": {REPLACE_ANNOTATION: "true"}}}));
    assert_stalls(&mut world, "InvalidSpec", "spec.pod.annotations").await;
    assert_eq!(world.evicted_pods, [""; 0]);
}

#[tokio::test]
async fn an_edit_moves_a_broker_of_a_tainted_or_deleted_node_only_if_it_is_the_cause() {
    let mut before = three_brokers(Binding::Node).await;
    add_pool(&mut before, &["a", "b", "c"]);
    let mut tainted = before.clone();
    let mut deleted = before.clone();
    tainted.taint_node("node-1", "maintenance", "true", "NoSchedule");
    deleted.delete_node("node-1");
    for mut world in [tainted.clone(), deleted] {
        let toleration = json!({"key": "unrelated", "operator": "Exists"});
        world.patch_spec(json!({"pod": {"tolerations": [toleration]}}));
        world.settle().await;
        assert_eq!(with_new_volume(&world, &before), [""; 0]);
    }
    select_pool(&mut tainted, "new");
    assert_finishes(&mut tainted).await;
    assert_eq!(with_new_volume(&tainted, &before), PODS);
}
