//! Crashes the operator after each of its calls, and checks that the next operator converges to the
//! same state. `HEADWATER_EXHAUSTIVE=1` also crashes it after reads.

use headwater_core::ids::BrokerId;
use serde_json::json;

use super::world::{World, claim_path, volume_path};

const THREE_MEMBERS: &str = "demo-0=1@z0 demo-1=2@z1 demo-2=3@z2";
const MEMBERS_AFTER_REPLACEMENT: &str = "demo-0=1@z0 demo-2=3@z2 demo-1=4@z1";

/// Crashes the operator after each possible number of calls, and checks that a new operator
/// converges to `members`. Returns the final states, with that of the uninterrupted run last.
pub(super) async fn crash_at_every_call(start: World, members: &str) -> Vec<World> {
    let mut final_states = Vec::new();
    for call_limit in 0.. {
        let mut world = start.clone();
        let was_stopped = world.run_operator(call_limit).await;
        assert_eq!(
            world.settle().await,
            "Ready",
            "stopped after {call_limit} calls"
        );
        assert_eq!(world.members(), members, "stopped after {call_limit} calls");
        assert!(
            world.admits_drain().await && world.quorum.members().leaders_displaced == 0,
            "stopped after {call_limit} calls"
        );
        final_states.push(world);
        if !was_stopped {
            break;
        }
    }
    assert!(final_states.len() > 10, "the operator made too few calls");
    // A PersistentVolume is named after its claim's UID, which can differ between the runs. So the
    // comparison leaves volumes out.
    let named_objects = |world: &World| -> Vec<String> {
        let paths = world.objects.keys().cloned();
        paths
            .filter(|it| !it.starts_with(&volume_path("")))
            .collect()
    };
    for end in &final_states {
        assert_eq!(named_objects(end), named_objects(&final_states[0]));
    }
    final_states
}

#[tokio::test]
#[ignore = "needs CPU time for a crash after every write"]
async fn exhaustive_recovers_from_a_crash_while_forming_a_cluster() {
    crash_at_every_call(World::with_cluster(3), THREE_MEMBERS).await;
}

#[tokio::test]
#[ignore = "needs CPU time for a crash after every write"]
async fn exhaustive_recovers_from_a_crash_while_scaling_from_one_broker_to_three() {
    let mut world = World::with_topic(1).await;
    world.patch_spec(json!({"replicas": 3}));
    for end in crash_at_every_call(world, THREE_MEMBERS).await {
        assert_eq!(end.evicted_pods, [""; 0]);
    }
}

#[tokio::test]
async fn recovers_from_a_crash_while_scaling_from_five_brokers_to_three() {
    let mut world = World::with_topic(5).await;
    world.patch_spec(json!({"replicas": 3}));
    for end in crash_at_every_call(world, THREE_MEMBERS).await {
        assert!(!end.objects.contains_key(&claim_path("demo-3")));
    }
}

#[tokio::test]
#[ignore = "needs CPU time for a crash after every write"]
async fn exhaustive_a_rolling_restart_evicts_each_broker_once_and_the_quorum_leader_last_despite_a_crash()
 {
    let mut world = World::with_topic(3).await;
    world.quorum.leader = Some(BrokerId(2));
    world.patch_spec(json!({"version": "9.9.9"}));
    for end in crash_at_every_call(world, THREE_MEMBERS).await {
        assert_eq!(end.evicted_pods, ["demo-2", "demo-0", "demo-1"]);
    }
}

#[tokio::test]
#[ignore = "needs CPU time for a crash after every write"]
async fn exhaustive_recovers_from_a_crash_while_replacing_a_lost_volume() {
    let mut world = World::with_topic(3).await;
    world.lose_volume("demo-1");
    crash_at_every_call(world, MEMBERS_AFTER_REPLACEMENT).await;
}

#[tokio::test]
#[ignore = "needs CPU time for a crash after every write"]
async fn exhaustive_recovers_from_a_crash_while_replacing_a_lost_node() {
    let mut world = World::with_topic(3).await;
    world.patch_spec(json!({"replaceAfterSeconds": 0}));
    world.lose_node("demo-1");
    crash_at_every_call(world, MEMBERS_AFTER_REPLACEMENT).await;
}
