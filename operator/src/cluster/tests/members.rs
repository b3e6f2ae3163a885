//! User errors and faults in a multi-broker cluster.

use headwater_core::ids::BrokerId;
use headwater_proto::internal::v1::ScaleIn;
use headwater_proto::internal::v1::change_members_request::Change;
use serde_json::json;

use super::world::{CLUSTER, SET, World, claim_path, pod_path};
use crate::cluster::findings;

/// Asserts that the Cluster settles with `reason` and keeps all its brokers.
async fn assert_settles_with_same_members(world: &mut World, reason: &str) {
    let members = world.members();
    assert_eq!(world.settle().await, reason);
    assert_eq!(world.members(), members);
    assert!(
        world
            .quorum
            .members()
            .members
            .iter()
            .all(|member| !member.leaving)
    );
}

#[tokio::test]
async fn a_broken_version_stops_one_broker_and_can_be_rolled_back() {
    let mut world = World::with_topic(3).await;
    world.patch_spec(json!({"version": "broken"}));
    assert_settles_with_same_members(&mut world, "ImagePullFailed").await;
    assert!(!world.admits_drain().await);
    // While the first broker is down, a second broker's container restarts, so the quorum is lost.
    let status = world.objects.get_mut(&pod_path("demo-1")).unwrap()["status"].take();
    assert_settles_with_same_members(&mut world, "QuorumLost").await;
    world.objects.get_mut(&pod_path("demo-1")).unwrap()["status"] = status;
    world.patch_spec(json!({"version": null}));
    assert_settles_with_same_members(&mut world, "Ready").await;
    assert_eq!(world.evicted_pods, ["demo-2", "demo-2"]);
}

#[tokio::test]
async fn a_rollout_waits_for_replicas_and_can_be_paused() {
    let mut world = World::with_topic(3).await;
    world.quorum.is_replication_stuck = true;
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_settles_with_same_members(&mut world, "Restarting").await;
    assert!(!world.admits_drain().await);
    world.quorum.is_replication_stuck = false;
    world.patch_spec(json!({"paused": true}));
    assert_settles_with_same_members(&mut world, "Paused").await;
    assert!(world.admits_drain().await);
    assert_eq!(world.evicted_pods, ["demo-2"]);
}

#[tokio::test]
async fn an_unused_disruption_token_is_returned() {
    let mut world = World::with_topic(3).await;
    world.quorum.change_members(Change::TakeToken(2)).unwrap();
    assert_settles_with_same_members(&mut world, "Ready").await;
    assert_eq!(world.quorum.image.disruption_token(), None);
}

#[tokio::test]
async fn a_scale_in_is_cancelled_by_restoring_the_replica_count() {
    let mut world = World::with_topic(4).await;
    world.quorum.is_replication_stuck = true;
    world.patch_spec(json!({"replicas": 3}));
    assert_eq!(world.settle().await, "Scaling");
    assert_eq!(world.cluster().status.unwrap().balanced_over, None);
    world.quorum.is_replication_stuck = false;
    world.patch_spec(json!({"replicas": 4}));
    assert_settles_with_same_members(&mut world, "Ready").await;
}

#[tokio::test]
async fn a_removed_broker_that_is_still_desired_gets_an_empty_volume() {
    let mut world = World::with_topic(4).await;
    world.patch_spec(json!({"paused": true}));
    world
        .quorum
        .change_members(Change::ScaleIn(ScaleIn {
            broker_ids: vec![2],
        }))
        .unwrap();
    assert_eq!(world.settle().await, "Paused");
    world.patch_spec(json!({"paused": false}));
    assert_eq!(world.settle().await, "Ready");
    assert!(world.members().ends_with("demo-1=5@z1"));
}

#[tokio::test]
async fn a_last_replica_is_never_abandoned() {
    let mut ready = World::with_topic(3).await;
    ready
        .quorum
        .create_topic("scratch", vec![vec![BrokerId(1)]]);
    let [mut smaller, mut volume, mut node] = [(); 3].map(|()| ready.clone());
    smaller.patch_spec(json!({"replicas": 1}));
    assert_settles_with_same_members(&mut smaller, "ScaleInRefused").await;
    volume.lose_volume("demo-0");
    assert_eq!(volume.settle().await, "StorageLost");
    assert_eq!(volume.quorum.image.last_copies_on(BrokerId(1)).len(), 1);
    node.lose_node("demo-0");
    node.patch_spec(json!({"replaceAfterSeconds": 0}));
    assert_settles_with_same_members(&mut node, "Unschedulable").await;
}

#[tokio::test]
async fn no_claim_is_deleted_early_or_while_two_nodes_are_gone() {
    let mut world = World::with_topic(5).await;
    world.patch_spec(json!({"replaceAfterSeconds": i64::MAX}));
    world.lose_node("demo-1");
    assert_settles_with_same_members(&mut world, "Unschedulable").await;
    world.lose_node("demo-2");
    assert_settles_with_same_members(&mut world, "Unschedulable").await;
    world.patch_spec(json!({"replaceAfterSeconds": 0}));
    assert_settles_with_same_members(&mut world, "Unschedulable").await;
}

#[tokio::test]
async fn a_zonal_volume_is_kept_and_a_local_one_is_abandoned_with_a_warning() {
    let mut zonal = World::with_topic(3).await;
    zonal.patch_spec(json!({"replaceAfterSeconds": 0}));
    let mut local = zonal.clone();
    zonal.lose_zone("demo-1");
    assert_settles_with_same_members(&mut zonal, "Unschedulable").await;
    assert_eq!(Vec::from_iter(zonal.warning_reasons), ["VolumeKept"]);
    local.lose_node("demo-1");
    assert_eq!(local.settle().await, "Ready");
    assert_eq!(Vec::from_iter(local.warning_reasons), ["NodeLost"]);
}

#[tokio::test]
async fn without_a_quorum_nothing_is_formed_joined_or_removed() {
    let mut world = World::with_topic(3).await;
    world.lose_volume("demo-0");
    world.lose_volume("demo-1");
    assert_settles_with_same_members(&mut world, "QuorumLost").await;
    world.patch_spec(json!({"replicas": 1}));
    assert_settles_with_same_members(&mut world, "QuorumLost").await;
}

#[tokio::test]
async fn a_pod_whose_claim_was_deleted_is_not_restarted() {
    let mut world = World::with_topic(3).await;
    world.terminate(&claim_path("demo-2"));
    assert_settles_with_same_members(&mut world, "ClaimTerminating").await;
    assert!(!world.admits_drain().await);
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_settles_with_same_members(&mut world, "ClaimTerminating").await;
    assert_eq!(world.evicted_pods, [""; 0]);
}

#[tokio::test]
async fn a_volume_restored_after_its_replacement_is_kept() {
    let mut world = World::with_topic(3).await;
    let old = world.objects[&claim_path("demo-1")].clone();
    world.lose_volume("demo-1");
    assert_eq!(world.settle().await, "Ready");
    world.objects.insert(claim_path("demo-1"), old.clone());
    assert_settles_with_same_members(&mut world, "StorageLost").await;
    assert_eq!(world.objects[&claim_path("demo-1")], old);
}

#[tokio::test]
async fn a_new_pod_without_a_node_blocks_neither_drains_nor_restarts() {
    let mut world = World::with_topic(3).await;
    world.schedulable_pod_limit = Some(3);
    world.patch_spec(json!({"replicas": 4}));
    assert_settles_with_same_members(&mut world, "Unschedulable").await;
    assert!(world.admits_drain().await);
    world.patch_spec(json!({"version": "9.9.9"}));
    assert_settles_with_same_members(&mut world, "Unschedulable").await;
    assert_eq!(world.evicted_pods, ["demo-3", "demo-2", "demo-1", "demo-0"]);
}

#[tokio::test]
async fn a_broker_is_not_removed_until_the_status_records_that_it_joined() {
    let mut ready = World::with_topic(4).await;
    let status = &mut ready.objects.get_mut(CLUSTER).unwrap()["status"];
    for broker in status["brokers"].as_array_mut().unwrap() {
        broker["joined"] = json!(false);
    }
    ready.frozen_status = Some(status.clone());
    let [mut smaller, mut class, mut node] = [(); 3].map(|()| ready.clone());
    smaller.patch_spec(json!({"replicas": 3}));
    class.patch_spec(json!({"replicas": 3, "storage": {"size": "1Gi", "className": "fast"}}));
    node.lose_node("demo-3");
    node.patch_spec(json!({"replaceAfterSeconds": 0}));
    for mut world in [smaller, class, node] {
        world.settle().await;
        assert_eq!(world.members(), ready.members());
        world.frozen_status = None;
        assert_eq!(world.wait(30).await, "Ready");
        assert_ne!(world.claim_storage("demo-3"), ready.claim_storage("demo-3"));
    }
}

#[tokio::test]
async fn the_claim_of_a_removed_broker_is_not_recreated() {
    let mut retired = World::with_topic(4).await;
    let volume = retired.claim_storage("demo-3").unwrap();
    retired.patch_spec(json!({"paused": true}));
    let scale_in = Change::ScaleIn(ScaleIn {
        broker_ids: vec![4],
    });
    retired.quorum.change_members(scale_in).unwrap();
    assert_eq!(retired.settle().await, "Paused");
    retired.patch_spec(json!({"paused": false, "replicas": 3}));
    for calls in 0..usize::MAX {
        let mut world = retired.clone();
        if !world.run_operator(calls).await {
            assert_eq!(world.claim_storage("demo-3"), None);
            break;
        }
        world.terminate(&pod_path("demo-3"));
        world.run_round();
        world.run_round();
        let current = world.claim_storage("demo-3");
        assert!(current.is_none_or(|it| it == volume), "after {calls} calls");
    }
}

#[tokio::test]
async fn a_surplus_claim_is_kept_and_reported_unless_its_broker_reports_an_empty_disk() {
    let mut world = World::with_topic(3).await;
    world.schedulable_pod_limit = Some(4);
    world.objects.get_mut(SET).unwrap()["spec"]["replicas"] = json!(5);
    world.run_round();
    // The claim of a pod that has no node gets a volume only from a class with immediate binding.
    world.provision("demo-4", "node-4", world.volume_binding);
    assert!(world.has_intact_claim("demo-3"));
    assert_settles_with_same_members(&mut world, "Ready").await;
    assert!(!world.has_intact_claim("demo-3") && world.has_intact_claim("demo-4"));
    assert_eq!(world.reported_claims(), ["data-demo-4"]);
    assert_eq!(findings::from_brokers(&world.cluster().status.unwrap()), []);
    world.terminate(&claim_path("demo-4"));
    assert_settles_with_same_members(&mut world, "Ready").await;
    assert_eq!(world.reported_claims(), [""; 0]);
}
