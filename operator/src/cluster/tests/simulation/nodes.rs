//! Dead, isolated, drained and deleted nodes at random, while time passes and operators crash.

use k8s_openapi::jiff::SignedDuration;

use super::*;
use crate::cluster::tests::world::{Binding, node_path};

const ZONES: [&str; 5] = ["a", "b", "c", "a", "b"];
const REPLACE_AFTER_SECONDS: i64 = 60;

fn nemesis(world: &mut World, random: &mut StdRng) {
    world.now += SignedDuration::from_secs(random.random_range(0..10));
    let node = format!("node-{}", random.random_range(0..ZONES.len()));
    let exists = world.objects.contains_key(&node_path(&node));
    let is_silent = world.silent_nodes().contains(&node);
    match random.random_range(0..200) {
        0..10 if may_fail(world, &node) => world.kill_node(&node),
        10..20 if may_fail(world, &node) => world.cut_node(&node),
        20..40 if exists && is_silent => world.delete_node(&node),
        40..50 => world.start_node(&node),
        50..56 if exists => drain(world, &node),
        56..90 if exists && is_cordoned(world, &node) => drain(world, &node),
        90..130 if exists => world.uncordon(&node),
        130 => world.patch_spec(json!({"version": format!("9.9.{}", random.random_range(0..3))})),
        131 => world.patch_spec(json!({"replicas": random.random_range(3..=4)})),
        _ => {}
    }
}

fn is_cordoned(world: &World, node: &str) -> bool {
    world.objects[&node_path(node)]["spec"]["unschedulable"] == true
}

/// A node fails only if the cluster survives that, and no eviction has been allowed. No operator can
/// take back an eviction that races with a failure.
fn may_fail(world: &World, node: &str) -> bool {
    world.quorum.image.disruption_token().is_none()
        && world.evictable().is_empty()
        && is_available_without(world, &world.pods_on(node))
}

/// Whether a majority of the voters and two in-sync replicas of each partition run in other pods.
fn is_available_without(world: &World, pods: &[String]) -> bool {
    let image = &world.quorum.image;
    let others = image.brokers().filter(|it| {
        !pods.contains(&it.node_name) && has_volume(world, it) && world.is_up(&it.node_name)
    });
    let others: BTreeSet<BrokerId> = others.map(|it| it.id).collect();
    let voters = &world.quorum.voters;
    2 * (voters & &others).len() > voters.len()
        && image
            .all_partitions()
            .all(|(_, it)| it.isr.iter().filter(|id| others.contains(id)).count() >= 2)
}

/// Asserts that the cluster is available after each eviction that the budget admits.
fn drain(world: &mut World, node: &str) {
    let mut pods = world.pods_on(node);
    pods.retain(|pod| world.is_up(pod) && world.is_ready(pod));
    world.drain(node);
    pods.retain(|pod| !world.is_up(pod));
    assert!(
        pods.is_empty() || is_available_without(world, &[]),
        "the eviction of {pods:?} stops writes; {}",
        world.message()
    );
}

async fn run_seed(seed: u64) {
    let bindings = [Binding::Node, Binding::Node, Binding::Zone];
    let binding = *bindings.choose(&mut StdRng::seed_from_u64(!seed)).unwrap();
    let mut world = World::on_nodes(3, &ZONES, binding).await;
    world.patch_spec(json!({"replaceAfterSeconds": REPLACE_AFTER_SECONDS}));
    world.run_with_faults(seed, RECONCILIATIONS, nemesis).await;
    for node in (0..ZONES.len()).map(|index| format!("node-{index}")) {
        world.start_node(&node);
        world.uncordon(&node);
    }
    world.patch_spec(json!({"replicas": 3}));
    let reason = world.wait(2 * REPLACE_AFTER_SECONDS).await;
    assert_eq!(reason, "Ready", "{}; {}", world.message(), world.members());
    assert_eq!(world.pod_count(), 3);
    assert_eq!(world.quorum.image.brokers().count(), 3);
    for (key, it) in world.quorum.image.all_partitions() {
        assert_eq!((it.isr.len(), it.loss_epoch.0), (3, 0), "{key:?}: {it:?}");
    }
}

#[tokio::test]
async fn no_drain_stops_writes_and_the_cluster_recovers_from_each_failed_node() {
    run_seeds(4, 200, run_seed).await;
}
