//! Node drains and the disruption budget.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{AlterIsr, Command, IsrChange};
use serde_json::json;

use super::world::{Binding, NOT_READY_AFTER, World};

const NO_POD: [&str; 0] = [];
const ALL_PODS: [&str; 3] = ["demo-0", "demo-1", "demo-2"];

impl World {
    /// Whether a drain of the first broker's node would succeed while an operator runs.
    pub(super) async fn admits_drain(&self) -> bool {
        let mut world = self.clone();
        let node = world.node_of("demo-0").unwrap();
        world.cordon(&node);
        world.settle().await;
        world.drain(&node)
    }

    /// The pods that the budget would let go, if they are ready.
    pub(super) fn evictable(&self) -> Vec<String> {
        let pods = (0..self.pod_count()).map(|ordinal| format!("demo-{ordinal}"));
        pods.filter(|pod| self.budget_allows_eviction_of(pod))
            .collect()
    }

    fn leaderships_of(&self, broker: BrokerId) -> usize {
        let partitions = self.quorum.image.all_partitions();
        partitions
            .filter(|(_, it)| it.leader == Some(broker))
            .count()
    }
}

async fn with_cordon(node: &str) -> World {
    let mut world = World::with_topic(3).await;
    world.cordon(node);
    assert_eq!(world.settle().await, "Ready");
    world
}

/// Returns the state after a crash at each of the operator's writes, and the settled state.
async fn after_each_write(start: &World) -> Vec<World> {
    let mut states = Vec::new();
    loop {
        let mut world = start.clone();
        let has_crashed = world.run_operator(states.len()).await;
        states.push(world);
        if !has_crashed {
            return states;
        }
    }
}

#[tokio::test]
async fn a_drain_is_refused_after_the_operator_has_died_with_a_broker() {
    let mut world = World::with_topic(3).await;
    world.kill_node("node-0");
    assert!(!world.drain("node-1"), "at once");
    for seconds in [6, NOT_READY_AFTER, 600] {
        world.advance(seconds);
        assert!(!world.drain("node-1"), "{seconds} s later");
    }
    world.settle().await;
    assert!(!world.drain("node-1"));
    world.start_node("node-0");
    world.settle().await;
    assert!(world.drain("node-1"));
}

#[tokio::test]
async fn the_budget_never_opens_for_a_cordon_that_follows_a_failure() {
    let mut world = World::with_topic(3).await;
    // The operator's first observation precedes the fencing.
    world.kill_node("node-0");
    world.cordon("node-1");
    for state in after_each_write(&world).await {
        assert_eq!(state.evictable(), NO_POD);
    }
}

#[tokio::test]
async fn a_cordon_moves_leaders_and_releases_one_pod_until_it_ends() {
    let mut world = with_cordon("node-1").await;
    assert_eq!(world.evictable(), ["demo-1"]);
    assert_eq!(world.leaderships_of(BrokerId(2)), 0);
    let revision = world.quorum.image.revision();
    assert_eq!(world.wait(600).await, "Ready");
    assert_eq!(world.quorum.image.revision(), revision);
    assert_eq!(world.evicted_pods, NO_POD);

    world.uncordon("node-1");
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.evictable(), NO_POD);
    assert_eq!(world.leaderships_of(BrokerId(2)), 1);
}

#[tokio::test]
async fn only_a_deletion_taint_counts_as_a_cordon() {
    let ready = World::with_topic(3).await;
    for (key, is_drain) in [
        ("ToBeDeletedByClusterAutoscaler", true),
        ("karpenter.sh/disrupted", true),
        ("DeletionCandidateOfClusterAutoscaler", false),
        ("dedicated", false),
    ] {
        let mut world = ready.clone();
        world.taint_node("node-2", key, "", "NoSchedule");
        world.settle().await;
        assert_eq!(world.budget_allows_eviction_of("demo-2"), is_drain, "{key}");
    }
}

#[tokio::test]
async fn nodes_that_are_cordoned_together_drain_in_any_order_but_one_at_a_time() {
    let mut cordoned = World::on_nodes(3, &["a", "b", "c", "a", "b", "c"], Binding::Zone).await;
    let nodes = ALL_PODS.map(|pod| cordoned.node_of(pod).unwrap());
    nodes.iter().for_each(|node| cordoned.cordon(node));
    for order in [[0, 1, 2], [2, 0, 1]] {
        let mut world = cordoned.clone();
        for (step, index) in order.into_iter().enumerate() {
            assert_eq!(world.settle().await, "Ready");
            assert!(world.drain(&nodes[index]), "{order:?}: step {step}");
            let mut later = order[step + 1..].iter();
            assert!(later.all(|index| !world.drain(&nodes[*index])));
        }
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(world.evictable(), NO_POD);
    }
}

#[tokio::test]
async fn a_second_drain_waits_until_the_first_broker_is_in_sync() {
    let mut world = with_cordon("node-1").await;
    assert!(world.drain("node-1") && !world.drain("node-2"));
    world.settle().await;
    assert!(!world.drain("node-2"));
    world.quorum.is_replication_stuck = true;
    world.uncordon("node-1");
    world.settle().await;
    assert!(!world.drain("node-2"));
    world.quorum.is_replication_stuck = false;
    world.settle().await;
    assert!(world.drain("node-2"));
}

#[tokio::test]
async fn a_new_operator_closes_an_open_budget_with_its_first_write() {
    let mut world = with_cordon("node-1").await;
    world.kill_node("node-0");
    assert!(!world.drain("node-2"), "only one pod was released");
    for state in after_each_write(&world).await {
        assert_eq!(state.evictable(), NO_POD);
    }
}

#[tokio::test]
async fn a_released_pod_is_protected_again_when_a_partition_needs_it() {
    let mut world = with_cordon("node-1").await;
    // Broker 3 falls out of an ISR without being fenced, so broker 2 keeps its token.
    let image = &mut world.quorum.image;
    let mut partitions = image.all_partitions();
    let (key, partition) = partitions
        .find(|(_, it)| it.leader == Some(BrokerId(1)))
        .unwrap();
    let changes = vec![IsrChange {
        partition: key,
        leader_epoch: partition.leader_epoch,
        partition_epoch: partition.epoch,
        in_sync_followers: vec![image.broker(BrokerId(2)).unwrap().peer()],
        resign_in_favor_of: None,
    }];
    drop(partitions);
    let broker = BrokerId(1);
    image
        .apply(&Command::AlterIsr(AlterIsr { broker, changes }))
        .unwrap();
    assert!(image.disruption_token().is_some());
    world.quorum.is_replication_stuck = true;
    world.settle().await;
    assert_eq!(world.evictable(), NO_POD);
}

#[tokio::test]
async fn a_broker_that_is_down_does_not_block_the_drain_of_its_node() {
    let mut world = World::with_topic(3).await;
    world.kill_node("node-0");
    world.run_round();
    world.cordon("node-0");
    world.cordon("node-1");
    let mut without_operator = world.clone();
    without_operator.advance(NOT_READY_AFTER);
    assert!(without_operator.drain("node-0"));
    // Kubernetes still counts the pod as ready.
    world.settle().await;
    assert_eq!(world.evictable(), ["demo-0"]);
}

#[tokio::test]
async fn a_rollout_releases_only_the_pod_that_it_evicts() {
    let mut world = World::with_topic(3).await;
    world.patch_spec(json!({"version": "9.9.9"}));
    let states = after_each_write(&world).await;
    assert!(states.iter().any(|state| state.evictable() == ["demo-2"]));
    for state in &states {
        assert!(state.evictable().len() <= 1, "{:?}", state.evictable());
    }
    assert_eq!(states.last().unwrap().evictable(), NO_POD);
}

#[tokio::test]
async fn a_rollout_passes_a_cordon_and_the_drain_follows() {
    let mut world = World::on_nodes(3, &["a", "b", "c", "a", "b", "c"], Binding::Zone).await;
    let node = world.node_of("demo-1").unwrap();
    world.cordon(&node);
    world.settle().await;
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_eq!(world.settle().await, "Ready", "{}", world.message());
    assert_eq!(world.evicted_pods.len(), 3);
    assert!(world.drain(&node));
}

#[tokio::test]
async fn a_single_broker_can_be_drained_without_an_operator() {
    let mut world = World::with_topic(1).await;
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.evicted_pods, ["demo-0"]);
    assert!(world.drain("node-0"));
}

#[tokio::test]
async fn the_budget_is_open_on_request_or_without_access_to_nodes() {
    let ready = World::with_topic(3).await;
    let mut requested = ready.clone();
    let mut blind = ready;
    requested.patch_spec(json!({"disruptionBudget": "Open"}));
    blind.forbidden_paths.push("/api/v1/nodes".to_owned());
    for mut world in [requested, blind] {
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(world.evictable(), ALL_PODS);
        world.patch_spec(json!({"version": "9.9.9"}));
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(world.evictable(), ALL_PODS);
        world.kill_node("node-0");
        world.settle().await;
        assert_eq!(world.evictable(), NO_POD);
    }
}

#[tokio::test]
async fn dead_brokers_do_not_count_as_up_while_their_pods_are_ready() {
    let mut world = World::with_topic(3).await;
    for (node, up) in [("node-0", 2), ("node-1", 1)] {
        world.kill_node(node);
        world.settle().await;
        assert_eq!(world.cluster().status.unwrap().ready_replicas, up);
    }
}

#[tokio::test]
async fn the_allowance_for_a_pending_pod_ends_before_that_pod_is_removed() {
    let mut start = World::with_topic(3).await;
    start.schedulable_pod_limit = Some(3);
    start.patch_spec(json!({"disruptionBudget": "Open", "replicas": 4}));
    assert_eq!(start.settle().await, "Unschedulable");
    assert!(start.budget_allows_eviction());
    start.patch_spec(json!({"replicas": 3}));
    for mut world in after_each_write(&start).await {
        assert!(!(world.drain("node-0") && world.drain("node-1")));
    }
}

#[tokio::test]
async fn a_new_pod_that_a_quota_rejects_blocks_no_drain() {
    let mut world = World::with_topic(3).await;
    world.obstacles.quota = Some("1Mi");
    world.patch_spec(json!({"replicas": 4}));
    assert_eq!(world.settle().await, "PodRejected");
    assert!(world.admits_drain().await);
}

#[tokio::test]
async fn a_replaced_broker_whose_pod_stays_on_a_dead_node_blocks_no_drain() {
    let mut world = World::on_nodes(3, &["a", "b", "c", "b"], Binding::Node).await;
    world.kill_node("node-1");
    world.wait(NOT_READY_AFTER).await;
    assert!(!world.admits_drain().await);
    world.annotate_pod("demo-1", headwater_crds::REPLACE_ANNOTATION, "true");
    world.settle().await;
    assert!(world.admits_drain().await, "{}", world.message());
}

#[tokio::test]
async fn a_drain_waits_until_a_returned_node_can_no_longer_evict_its_broker() {
    let mut world = World::with_topic(3).await;
    let taint = "node.kubernetes.io/unreachable";
    world.taint_node("node-1", taint, "", "NoExecute");
    assert!(!world.admits_drain().await);
    world.untaint_node("node-1", taint);
    assert!(world.admits_drain().await);
}
