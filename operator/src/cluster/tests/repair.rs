//! A broker stays down, with or without its Node.

use headwater_core::ids::BrokerId;
use headwater_proto::internal::v1::ScaleIn;
use headwater_proto::internal::v1::change_members_request::Change;
use headwater_proto::v1;
use serde_json::json;

use super::crashes::crash_at_every_call;
use super::world::{Binding, World};

const THREE_MEMBERS: &str = "demo-0=1@z0 demo-1=2@z1 demo-2=3@z2";

impl World {
    /// Returns the lowest number of in-sync replicas that a partition has on live brokers.
    fn fewest_copies(&self) -> usize {
        let image = &self.quorum.image;
        let is_live = |id: &&BrokerId| image.broker(**id).is_some_and(|it| !it.fenced);
        let partitions = image.all_partitions();
        let copies = partitions.map(|(_, it)| it.isr.iter().filter(is_live).count());
        copies.min().unwrap()
    }

    fn replicas_of(&self, broker: u32) -> usize {
        let broker = self.quorum.image.broker(BrokerId(broker));
        broker.unwrap().replica_count
    }

    #[track_caller]
    fn assert_reports(&self, words: &str) {
        assert!(self.message().contains(words), "{}", self.message());
    }

    /// Each broker needs a node of its own.
    async fn on_separate_nodes(zones: &[&str]) -> World {
        let mut world = World::on_nodes(3, zones, Binding::Node).await;
        let labels = json!({"matchLabels": {"app.kubernetes.io/instance": "demo"}});
        let term = json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": labels});
        let required = json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
        world.patch_spec(json!({"pod": {"affinity": {"podAntiAffinity": required}}}));
        assert_eq!(world.settle().await, "Ready");
        world
    }
}

/// Returns a cluster whose broker 2 has just been fenced, at midnight.
async fn with_dead_node(replicas: i32) -> World {
    let mut world = World::with_topic(replicas).await;
    world.kill_node("node-1");
    world.settle().await;
    world
}

#[tokio::test]
async fn a_dead_broker_is_repaired_on_time_and_gets_its_share_when_it_returns() {
    let mut world = with_dead_node(4).await;
    let volume = world.claim_storage("demo-1");
    world.wait(899).await;
    world.assert_reports("copied to other brokers at 2026-01-01T00:15:00Z");
    assert_eq!(world.fewest_copies(), 2);
    world.wait(1).await;
    world.assert_reports("all its replicas have been copied");
    assert_eq!((world.fewest_copies(), world.replicas_of(2)), (3, 0));
    assert_eq!(world.pod_count(), 4);
    world.start_node("node-1");
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.replicas_of(2), 3);
    assert_eq!(world.claim_storage("demo-1"), volume);
}

#[tokio::test]
async fn a_spare_takes_the_copies_and_the_vote_until_the_broker_returns() {
    let mut world = with_dead_node(3).await;
    world.patch_spec(json!({"replicas": null}));
    world.wait(900).await;
    assert_eq!((world.fewest_copies(), world.replicas_of(4)), (3, 3));
    assert_eq!(world.quorum.voters, [1, 3, 4].map(BrokerId).into());
    assert!(world.has_intact_claim("demo-1") && world.evicted_pods.is_empty());
    world.start_node("node-1");
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.members(), THREE_MEMBERS);
    assert_eq!(world.claim_storage("demo-3"), None);
}

#[tokio::test]
async fn a_spare_that_dies_is_repaired_too() {
    let mut world = with_dead_node(3).await;
    world.patch_spec(json!({"replaceAfterSeconds": 60}));
    world.wait(60).await;
    world.kill_node("node-3");
    world.wait(60).await;
    assert_eq!((world.fewest_copies(), world.pod_count()), (3, 5));
    world.start_node("node-1");
    world.start_node("node-3");
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.members(), THREE_MEMBERS);
}

#[tokio::test]
async fn a_spare_without_a_node_is_reported_and_uses_the_next_one() {
    let mut world = World::on_separate_nodes(&["a", "b", "c"]).await;
    world.kill_node("node-1");
    world.wait(900).await;
    world.assert_reports("3 of its partitions need another broker");
    world.assert_reports("the spare broker is not up: pod demo-3");
    let mut returned = world.clone();
    // When the node returns, the scheduler gives it to the pending spare first. The broker's volume
    // is bound to that node, so the operator must remove the spare.
    returned.start_node("node-1");
    assert_eq!(returned.settle().await, "Ready", "{}", returned.message());
    assert_eq!(returned.claim_storage("demo-3"), None);
    world.add_node("new", &[]);
    world.settle().await;
    assert_eq!(world.fewest_copies(), 3);
}

#[tokio::test]
async fn an_added_broker_gets_the_missing_copies_without_the_long_wait() {
    let mut world = with_dead_node(3).await;
    world.patch_spec(json!({"replicas": 4}));
    world.wait(29).await;
    assert_eq!(world.replicas_of(4), 0);
    world.wait(1).await;
    assert_eq!((world.fewest_copies(), world.pod_count()), (3, 4));
}

#[tokio::test]
async fn each_return_of_a_flapping_node_resets_the_wait() {
    let mut world = with_dead_node(4).await;
    for _ in 0..2 {
        world.wait(600).await;
        world.start_node("node-1");
        assert_eq!(world.settle().await, "Ready");
        world.cut_node("node-1");
    }
    world.settle().await;
    world.assert_reports("fenced since 2026-01-01T00:20:00Z");
    assert!(!world.warning_reasons.contains("Repairing"));
}

#[tokio::test]
async fn two_dead_brokers_of_five_are_repaired_after_their_own_waits() {
    let mut world = with_dead_node(5).await;
    world.wait(300).await;
    world.kill_node("node-2");
    world.wait(600).await;
    assert_eq!(world.fewest_copies(), 2);
    world.assert_reports("copied to other brokers at 2026-01-01T00:20:00Z");
    world.wait(300).await;
    assert_eq!((world.fewest_copies(), world.pod_count()), (3, 5));
    world.delete_node("node-1");
    world.delete_node("node-2");
    assert_eq!(world.wait(900).await, "Ready");
}

#[tokio::test]
async fn a_scale_in_waits_for_the_repair_and_keeps_a_spare() {
    let mut world = with_dead_node(5).await;
    world.patch_spec(json!({"replicas": 3}));
    world.wait(899).await;
    assert_eq!(world.pod_count(), 5);
    world.wait(1).await;
    assert_eq!((world.fewest_copies(), world.pod_count()), (3, 4));
    world.start_node("node-1");
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.members(), THREE_MEMBERS);
}

#[tokio::test]
async fn a_rollout_stops_no_live_broker_during_a_repair() {
    let mut world = with_dead_node(3).await;
    world.patch_spec(json!({"version": "9.9.9"}));
    world.wait(900).await;
    assert_eq!(world.fewest_copies(), 3);
    assert!(world.evicted_pods.iter().all(|pod| pod == "demo-1"));
    world.start_node("node-1");
    assert_eq!(world.settle().await, "Ready");
}

#[tokio::test]
async fn a_last_copy_stays_while_the_other_partitions_are_repaired() {
    let mut world = World::with_topic(3).await;
    world.quorum.create_topic("one", vec![vec![BrokerId(2)]]);
    let volume = world.claim_storage("demo-1");
    world.lose_node("demo-1");
    world.wait(1000).await;
    world.assert_reports("1 of its partitions have no complete copy on a live broker");
    assert_eq!((world.replicas_of(2), world.replicas_of(4)), (1, 3));
    assert_eq!(world.claim_storage("demo-1"), volume);
}

#[tokio::test]
async fn no_replica_moves_while_a_leader_is_unverified() {
    let mut world = with_dead_node(4).await;
    world.findings = vec![v1::Finding {
        severity: v1::Severity::Critical.into(),
        reason: headwater_core::health::FindingReason::LeaderUnverified
            .name()
            .to_owned(),
        ..v1::Finding::default()
    }];
    world.wait(900).await;
    world.assert_reports("no leader is unverified");
    assert_eq!(world.replicas_of(2), 3);
    world.findings.clear();
    world.settle().await;
    assert_eq!(world.replicas_of(2), 0);
}

#[tokio::test]
async fn old_brokers_get_no_spare_but_a_lost_volume_is_still_replaced() {
    let mut world = World::with_topic(3).await;
    world.has_old_brokers = true;
    world.kill_node("node-1");
    world.wait(900).await;
    world.assert_reports("the brokers' version cannot copy its replicas");
    assert_eq!(world.pod_count(), 3);
    world.delete_node("node-1");
    assert_eq!(world.wait(900).await, "Ready");
}

#[tokio::test]
async fn the_wait_for_a_volume_starts_when_its_node_is_deleted() {
    let mut world = World::on_separate_nodes(&["a", "b", "c"]).await;
    let volume = world.claim_storage("demo-1");
    world.cordon("node-1");
    world.settle().await;
    assert!(world.drain("node-1"));
    world.wait(1200).await;
    world.delete_node("node-1");
    world.wait(899).await;
    world.assert_reports("its claim is deleted at 2026-01-01T00:35:00Z");
    assert_eq!(world.claim_storage("demo-1"), volume);

    let mut registered_again = world.clone();
    registered_again.start_node("node-1");
    assert_eq!(registered_again.wait(1).await, "Ready");
    assert_eq!(registered_again.claim_storage("demo-1"), volume);

    // The only free node must go to the pod itself, not to a spare.
    world.add_node("new", &[]);
    world.settle().await;
    assert_eq!(world.wait(1).await, "Ready");
    assert_eq!(world.node_of("demo-1").unwrap(), "new");
}

#[tokio::test]
async fn time_without_an_operator_counts_for_a_repair_but_not_for_a_deletion() {
    let mut world = World::with_topic(4).await;
    let volume = world.claim_storage("demo-1");
    world.lose_node("demo-1");
    world.settle().await;
    world.advance(3600);
    world.wait(899).await;
    assert_eq!(world.fewest_copies(), 3);
    assert_eq!(world.claim_storage("demo-1"), volume);
    assert_eq!(world.wait(1).await, "Ready");
}

#[tokio::test]
async fn a_lost_volume_is_kept_until_its_replicas_are_copied() {
    let mut world = World::with_topic(4).await;
    let volume = world.claim_storage("demo-1");
    world.quorum.is_replication_stuck = true;
    world.lose_node("demo-1");
    world.wait(1000).await;
    world.assert_reports("its replicas are being copied, 3 to go; its claim is kept");
    assert_eq!(world.claim_storage("demo-1"), volume);
    world.quorum.is_replication_stuck = false;
    assert_eq!(world.settle().await, "Ready");
    assert_ne!(world.claim_storage("demo-1"), volume);
}

#[tokio::test]
async fn without_space_for_a_repair_a_lost_volume_is_replaced_in_its_own_slot() {
    let mut world = with_dead_node(4).await;
    world.quorum.lacks_space_for_repair = true;
    world.wait(900).await;
    world.assert_reports("the repair cannot start");
    world.delete_node("node-1");
    world.wait(899).await;
    assert_eq!(world.replicas_of(2), 3);
    assert_eq!(world.wait(1).await, "Ready");
    assert_eq!(world.fewest_copies(), 3);
}

#[tokio::test]
async fn a_spare_leaves_once_the_lost_volume_is_replaced() {
    let mut world = with_dead_node(3).await;
    world.wait(900).await;
    world.delete_node("node-1");
    assert_eq!(world.wait(900).await, "Ready");
    assert_eq!((world.fewest_copies(), world.pod_count()), (3, 3));
}

#[tokio::test]
async fn an_administrators_decommission_is_not_cancelled() {
    let mut world = World::with_topic(4).await;
    world.quorum.is_replication_stuck = true;
    let broker_ids = vec![2];
    let decommission = Change::ScaleIn(ScaleIn { broker_ids });
    world.quorum.change_members(decommission).unwrap();
    assert_eq!(world.settle().await, "Replacing");
    world.quorum.is_replication_stuck = false;
    assert_eq!(world.settle().await, "Ready");
    assert!(world.members().ends_with("demo-1=5@z1"));
}

#[tokio::test]
#[ignore = "needs CPU time for a crash after every write"]
async fn exhaustive_recovers_from_a_crash_while_repairing_and_after_the_return() {
    let mut due = with_dead_node(3).await;
    due.advance(900);
    for calls in 0.. {
        let mut world = due.clone();
        let has_crashed = world.run_operator(calls).await;
        world.settle().await;
        assert_eq!((world.fewest_copies(), world.pod_count()), (3, 4));
        if !has_crashed {
            world.start_node("node-1");
            crash_at_every_call(world, THREE_MEMBERS).await;
            break;
        }
    }
}
