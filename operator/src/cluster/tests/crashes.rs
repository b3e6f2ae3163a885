//! Crashes the operator after each of its calls, and checks that the next operator converges to the
//! same state. `HEADWATER_EXHAUSTIVE=1` also crashes it after reads.

use serde_json::json;

use super::world::{World, claim_path};

const THREE: &str = "demo-0=1@z0 demo-1=2@z1 demo-2=3@z2";
const REPLACED: &str = "demo-0=1@z0 demo-2=3@z2 demo-1=4@z1";

/// Crashes the operator after each possible number of calls, and checks that a new operator
/// converges to `members`. Returns the final states, with that of the uninterrupted run last.
async fn crash_at_every_call(start: World, members: &str) -> Vec<World> {
    let mut final_states = Vec::new();
    for calls in 0.. {
        let mut world = start.clone();
        let was_stopped = world.run_operator(calls).await;
        assert_eq!(world.settle().await, "Ready", "stopped after {calls} calls");
        assert_eq!(world.members(), members, "stopped after {calls} calls");
        assert!(
            world.is_budget_open() && world.quorum.leaders_displaced == 0,
            "stopped after {calls} calls"
        );
        final_states.push(world);
        if !was_stopped {
            break;
        }
    }
    assert!(final_states.len() > 10, "the operator made too few calls");
    assert!(
        final_states
            .iter()
            .all(|end| end.objects.keys().eq(final_states[0].objects.keys()))
    );
    final_states
}

#[tokio::test]
async fn while_it_forms_a_cluster() {
    crash_at_every_call(World::with_cluster(3), THREE).await;
}

#[tokio::test]
async fn while_one_broker_grows_to_three() {
    let mut world = World::ready(1).await;
    world.change(json!({"replicas": 3}));
    for end in crash_at_every_call(world, THREE).await {
        assert_eq!(end.evicted, [""; 0]);
    }
}

#[tokio::test]
async fn while_five_brokers_shrink_to_three() {
    let mut world = World::ready(5).await;
    world.change(json!({"replicas": 3}));
    for end in crash_at_every_call(world, THREE).await {
        assert!(!end.objects.contains_key(&claim_path("demo-3")));
    }
}

#[tokio::test]
async fn while_it_restarts_each_broker_once_and_the_quorums_leader_last() {
    let mut world = World::ready(3).await;
    world.quorum.quorum_leader = Some(2);
    world.change(json!({"version": "9.9.9"}));
    for end in crash_at_every_call(world, THREE).await {
        assert_eq!(end.evicted, ["demo-2", "demo-0", "demo-1"]);
    }
}

#[tokio::test]
async fn while_it_replaces_a_lost_volume() {
    let mut world = World::ready(3).await;
    world.lose_volume("demo-1");
    crash_at_every_call(world, REPLACED).await;
}

#[tokio::test]
async fn while_it_replaces_a_lost_node() {
    let mut world = World::ready(3).await;
    world.lose_node("demo-1");
    crash_at_every_call(world, REPLACED).await;
}
