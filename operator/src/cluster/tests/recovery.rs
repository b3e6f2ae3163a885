//! Lost volumes: last copies, a lost majority, and a restore from the tier.

use headwater_core::ids::BrokerId;
use headwater_crds::RECOVER_QUORUM_ANNOTATION;
use serde_json::json;

use super::crashes::crash_at_every_call;
use super::world::{CLUSTER, World};

fn in_sync_counts(world: &World, topic: &str) -> Vec<usize> {
    let topic = world
        .quorum
        .image
        .topics()
        .find(|it| it.name.as_str().ends_with(topic));
    topic
        .unwrap()
        .partitions
        .iter()
        .map(|it| it.isr.len())
        .collect()
}

fn confirm(world: &mut World, id: &str) {
    world.objects.get_mut(CLUSTER).unwrap()["metadata"]["annotations"] =
        json!({RECOVER_QUORUM_ANNOTATION: id});
}

#[tokio::test]
async fn a_lost_last_copy_holds_up_only_its_topic() {
    let mut world = World::with_topic(3).await;
    world
        .quorum
        .create_topic("scratch", vec![vec![BrokerId(2)]]);
    world.lose_volume("demo-1");
    assert_eq!(world.settle().await, "StorageLost");
    assert!(
        world
            .message()
            .contains("default/scratch; all other topics are repaired"),
        "{}",
        world.message()
    );
    assert_eq!(in_sync_counts(&world, "orders"), [3; 3]);
    assert!(world.admits_drain().await);

    world.patch_spec(json!({"version": "9.9.9"}));
    world.lose_volume("demo-0");
    assert_eq!(world.settle().await, "StorageLost");
    assert_eq!(world.cluster().status.unwrap().updated_replicas, Some(3));
    assert_eq!(in_sync_counts(&world, "orders"), [3; 3]);
    assert_eq!(world.quorum.image.last_copies_on(BrokerId(2)).len(), 1);
}

#[tokio::test]
async fn a_lost_majority_is_recovered_only_after_the_plan_is_confirmed() {
    let mut world = World::with_topic(3).await;
    world.lose_volume("demo-0");
    world.lose_volume("demo-1");
    confirm(&mut world, "true");
    assert_eq!(world.settle().await, "QuorumLost");
    let plan = world.cluster().status.unwrap().recovery.unwrap();
    assert_eq!(
        (&*plan.survivor, plan.lost_volumes.join(" ").as_str()),
        ("demo-2", "demo-0 demo-1")
    );
    assert!(world.message().contains(&plan.id), "{}", world.message());

    confirm(&mut world, &plan.id);
    let mut recovered = world.clone();
    assert_eq!(recovered.settle().await, "Ready");
    assert_eq!(recovered.cluster().status.unwrap().recovery, None);
    for end in crash_at_every_call(world, &recovered.members()).await {
        assert!(end.warning_reasons.contains("QuorumRecovering"));
        assert_eq!(in_sync_counts(&end, "orders"), [3; 3]);
    }

    // The annotation stays, and must not confirm the next recovery.
    recovered.lose_volume("demo-0");
    recovered.lose_volume("demo-1");
    assert_eq!(recovered.settle().await, "QuorumLost");
    assert_ne!(
        recovered.cluster().status.unwrap().recovery.unwrap().id,
        plan.id
    );
}

#[tokio::test]
async fn no_recovery_is_offered_while_a_second_volume_may_return() {
    let mut world = World::with_topic(3).await;
    world.lose_volume("demo-0");
    world.lose_zone("demo-1");
    assert_eq!(world.settle().await, "QuorumLost");
    assert_eq!(world.cluster().status.unwrap().recovery, None);
}

#[tokio::test]
async fn a_restore_never_forms_an_empty_cluster_and_regains_the_replicas() {
    let mut world = World::with_cluster(3);
    world.patch_spec(json!({"restoreFrom": {}, "tier": {"backend": "gcs", "bucket": "backup"}}));
    assert_eq!(world.settle().await, "RestoreFailed", "{}", world.message());
    assert_eq!(world.members(), "");
    world.backup = Some(World::with_topic(3).await.quorum.image);
    for end in crash_at_every_call(world, "demo-0=4@z0 demo-1=5@z1 demo-2=6@z2").await {
        assert_eq!(in_sync_counts(&end, "orders"), [3; 3]);
        assert_eq!(end.cluster().status.unwrap().restore.unwrap().topics, 1);
    }
}

fn add_tier(mut world: World) -> World {
    world.patch_spec(json!({"tier": {"backend": "gcs", "bucket": "backup"}}));
    world
}

#[tokio::test]
async fn a_cluster_with_a_tier_starts_empty_only_after_the_bucket_was_searched() {
    for backup in [None, Some(World::with_topic(1).await.quorum.image)] {
        let mut world = add_tier(World::with_cluster(1));
        world.backup = backup;
        world.is_bucket_unreachable = true;
        assert_eq!(world.settle().await, "RestoreFailed");
        assert_eq!(world.members(), "");
        world.is_bucket_unreachable = false;
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(
            world.cluster().status.unwrap().restore.is_some(),
            world.backup.is_some()
        );
    }
}

#[tokio::test]
async fn a_running_cluster_is_named_in_its_tier_and_cannot_be_restored() {
    let mut world = add_tier(World::ready(1).await);
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.name_in_bucket.as_deref(), Some("headwater/demo"));
    world.patch_spec(json!({"restoreFrom": {}}));
    assert_eq!(world.settle().await, "RestoreIgnored");
    world.patch_spec(json!({"restoreFrom": null}));
    assert_eq!(world.settle().await, "Ready");
}

#[tokio::test]
async fn a_default_that_needs_a_tier_is_not_ready_without_one() {
    let mut world = World::ready(1).await;
    world.patch_spec(json!({"topicDefaults": {"tiering": true}}));
    assert_eq!(world.settle().await, "TierNotEnabled");
    assert_eq!(add_tier(world).settle().await, "Ready");
}

#[tokio::test]
async fn a_field_that_the_restore_did_not_have_is_never_ready() {
    let id = uuid::Uuid::max().to_string();
    let fields = json!({"clusterId": id, "exclude": [id], "time": "2026-01-01T12:00:00Z", "adopt": true, "drill": true});
    let mut new = add_tier(World::with_cluster(1));
    new.backup = Some(World::with_topic(1).await.quorum.image);
    for (field, value) in fields.as_object().unwrap() {
        let mut late = new.clone();
        let mut timely = new.clone();
        assert_eq!(late.settle().await, "Ready");
        late.patch_spec(json!({"restoreFrom": {field: value}}));
        assert_eq!(late.settle().await, "RestoreIgnored");
        assert!(late.message().contains(field), "{}", late.message());

        timely.patch_spec(json!({"restoreFrom": {field: value}}));
        assert_eq!(timely.settle().await, "Ready");
        timely.patch_spec(json!({"restoreFrom": null}));
        assert_eq!(timely.settle().await == "Ready", field != "drill");
    }
}

#[tokio::test]
async fn older_brokers_start_with_a_warning_and_run_no_drill() {
    let mut world = add_tier(World::with_cluster(1));
    world.has_old_brokers = true;
    world.backup = Some(World::with_topic(1).await.quorum.image);
    world.patch_spec(json!({"restoreFrom": {"drill": true}}));
    assert_eq!(world.settle().await, "RestoreFailed");
    world.patch_spec(json!({"restoreFrom": null}));
    assert_eq!(world.settle().await, "Ready");
    assert!(world.warning_reasons.contains("TierNotSearched"));
}
