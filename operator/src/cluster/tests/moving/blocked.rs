//! Moves and restarts that cannot finish, and therefore do not start.

use headwater_crds::BROKERS_MAX;

use super::*;
use crate::cluster::dereference::ObservedState;
use crate::cluster::slot::Slot;
use crate::cluster::{build, moving};

/// Checks that each broker still runs in its first pod, with all its replicas.
fn assert_untouched(world: &World, before: &World) {
    for pod in PODS {
        let uid = |world: &World| world.objects[&pod_path(pod)]["metadata"]["uid"].clone();
        assert_eq!(uid(world), uid(before), "{pod}");
        assert!(!is_leaving(world, pod), "{pod}");
    }
}

#[tokio::test]
async fn a_selector_without_nodes_stalls_until_it_is_reverted_or_a_node_appears() {
    for binding in [Binding::Node, Binding::Zone, Binding::Anywhere] {
        let before = three_brokers(binding).await;
        let mut world = before.clone();
        select_pool(&mut world, "new");
        assert_stalls(&mut world, "MoveBlocked", "lacks the label pool=new").await;
        assert_untouched(&world, &before);

        let mut reverted = world.clone();
        reverted.patch_spec(json!({"pod": null}));
        assert_finishes(&mut reverted).await;
        assert_untouched(&reverted, &before);

        // An autoscaler sees the pending spare.
        assert!(world.objects.contains_key(&pod_path("demo-3")));
        add_pool(&mut world, &["a", "b", "c"]);
        assert_finishes(&mut world).await;
        assert!(nodes(&world).iter().all(|it| it.starts_with("new-")));
    }
}

#[tokio::test]
async fn deleted_pods_return_while_the_move_is_blocked() {
    let before = three_brokers(Binding::Node).await;
    let mut world = before.clone();
    // The old nodes are too small for the new resources, too.
    world.patch_spec(json!({"resources": {"limits": {"memory": "64Gi"}}}));
    select_pool(&mut world, "new");
    world.settle().await;
    for deleted in [&PODS[..1], &PODS] {
        deleted.iter().for_each(|it| world.terminate(&pod_path(it)));
        assert_stalls(&mut world, "MoveBlocked", "pool=new").await;
        assert_eq!(world.cluster().status.unwrap().ready_replicas, 3);
        assert_eq!(world.members(), before.members());
    }
}

#[tokio::test]
async fn a_broker_that_returned_with_a_broken_image_gets_the_corrected_one() {
    let mut world = three_brokers(Binding::Node).await;
    select_pool(&mut world, "new");
    world.patch_spec(json!({"version": "broken"}));
    world.settle().await;
    world.terminate(&pod_path("demo-1"));
    world.settle().await;
    assert!(
        world.message().contains("cannot be pulled"),
        "{}",
        world.message()
    );
    world.patch_spec(json!({"version": null}));
    assert_stalls(&mut world, "MoveBlocked", "pool=new").await;
    assert_eq!(world.cluster().status.unwrap().ready_replicas, 3);
}

#[tokio::test]
async fn taints_and_required_spreads_are_checked_for_the_whole_move() {
    let before = three_brokers(Binding::Node).await;
    let [mut tainted, mut exclusive, mut spread] = [(); 3].map(|()| before.clone());
    let pool = json!({"pool": "new"});
    add_pool(&mut tainted, &["a"]);
    tainted.taint_node("new-0", "dedicated", "brokers", "NoSchedule");
    select_pool(&mut tainted, "new");
    // Three nodes take the spare and two brokers, but not the third.
    add_pool(&mut exclusive, &["a", "b", "c"]);
    exclusive.patch_spec(json!({"pod": {"nodeSelector": pool, "affinity": one_broker_per_node()}}));
    add_pool(&mut spread, &["a", "b"]);
    spread.cordon("new-1");
    spread.patch_spec(
        json!({"pod": {"nodeSelector": pool, "topologySpreadConstraints": [{
            "maxSkew": 1, "topologyKey": HOSTNAME_LABEL, "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": brokers_selector(),
        }]}}),
    );
    for (world, cause) in [
        (
            &mut tainted,
            "node new-0 has the taint dedicated=brokers:NoSchedule",
        ),
        (&mut exclusive, "required anti-affinity"),
        (&mut spread, "required spread"),
    ] {
        assert_stalls(world, "MoveBlocked", cause).await;
        assert_untouched(world, &before);
    }
    add_pool(&mut tainted, &["a", "b", "c"]);
    tainted.untaint_node("new-0", "dedicated");
    exclusive.add_node("new-3", &[("pool", "new")]);
    spread.uncordon("new-1");
    spread.add_node("new-2", &[("pool", "new")]);
    for mut world in [tainted, exclusive, spread] {
        assert_finishes(&mut world).await;
    }
}

#[tokio::test]
async fn a_spare_that_stays_pending_stalls_the_move() {
    let before = three_brokers(Binding::Node).await;
    let mut world = before.clone();
    world.schedulable_pod_limit = Some(3);
    world.patch_spec(json!({"storage": {"size": "1Gi", "className": "fast"}}));
    assert_eq!(world.settle().await, "Unschedulable");
    world.wait(60).await;
    assert_stalls(&mut world, "MoveBlocked", "Insufficient cpu").await;
    assert_untouched(&world, &before);
    world.schedulable_pod_limit = None;
    assert_finishes(&mut world).await;
}

#[tokio::test]
async fn a_missing_class_or_a_quota_stalls_the_move_at_once() {
    let before = three_brokers(Binding::Node).await;
    let [mut missing, mut limited] = [(); 2].map(|()| before.clone());
    let error = "storageclass.storage.k8s.io \"fast\" not found";
    missing.obstacles.failing_classes.insert("fast", error);
    limited.obstacles.quota = Some("1Mi");
    for (mut world, cause) in [(missing, "StorageClass fast"), (limited, "exceeded quota")] {
        world.patch_spec(json!({"storage": {"size": "1Gi", "className": "fast"}}));
        assert_stalls(&mut world, "MoveBlocked", cause).await;
        assert_untouched(&world, &before);
        world.obstacles = before.obstacles.clone();
        assert_finishes(&mut world).await;
    }
}

#[test]
fn the_largest_cluster_has_no_room_for_a_spare() {
    let spec = format!("{{replicas: {BROKERS_MAX}, storage: {{size: 1Gi, className: fast}}}}");
    let mut cluster = World::with_cluster(1).cluster();
    cluster.spec = serde_yaml::from_str(&spec).unwrap();
    let claim = json!({"spec": {"volumeName": "v", "storageClassName": "standard"}});
    let slot = |name| Slot {
        name,
        claim: serde_json::from_value(claim.clone()).unwrap(),
        ..Slot::default()
    };
    let observed = ObservedState {
        slots: build::pod_names("demo").map(slot).collect(),
        quorum: Some(Default::default()),
        ..ObservedState::default()
    };
    let blocked = moving::report_blocked(&cluster, &observed, crate::clock::now()).unwrap();
    assert!(blocked.message().contains("at most 100"), "{blocked:?}");
}

#[tokio::test]
async fn without_permission_to_read_nodes_or_volumes_no_broker_moves_but_images_roll_out() {
    for (path, permission) in [
        ("/api/v1/nodes", "list nodes"),
        ("/api/v1/persistentvolumes", "get persistentvolumes"),
    ] {
        let mut world = three_brokers(Binding::Zone).await;
        add_pool(&mut world, &["a", "b", "c"]);
        world.forbidden_paths.push(path.to_owned());
        world.patch_spec(json!({"version": "9.9.9"}));
        assert_finishes(&mut world).await;
        assert_eq!(world.evicted_pods.len(), 3);

        let before = world.clone();
        select_pool(&mut world, "new");
        assert_stalls(&mut world, "RestartBlocked", permission).await;
        assert_untouched(&world, &before);
        assert_eq!(world.pod_count(), 3);
        world.forbidden_paths.clear();
        assert_finishes(&mut world).await;
    }
}

#[tokio::test]
async fn a_failed_read_does_not_undo_a_move() {
    let mut world = three_brokers(Binding::Node).await;
    add_pool(&mut world, &["a", "b", "c"]);
    select_pool(&mut world, "new");
    run_keeping_copies(&mut world, |it| is_leaving(it, "demo-0")).await;
    world.quorum.is_replication_stuck = true;
    world.forbidden_paths.push("/api/v1/nodes".to_owned());
    world.settle().await;
    assert!(is_leaving(&world, "demo-0") && !is_leaving(&world, "demo-3"));
}

#[tokio::test]
async fn a_rollout_skips_a_pod_that_its_node_would_not_take_again() {
    let before = three_brokers(Binding::Node).await;
    let [mut cordoned, mut tainted] = [(); 2].map(|()| before.clone());
    cordoned.cordon("node-1");
    tainted.taint_node("node-1", "retired", "", "NoSchedule");
    for (world, cause) in [
        (&mut cordoned, "is cordoned"),
        (&mut tainted, "has the taint"),
    ] {
        world.patch_spec(json!({"version": "9.9.9"}));
        assert_stalls(world, "RestartBlocked", &format!("node node-1 {cause}")).await;
        assert_eq!(world.evicted_pods, ["demo-2", "demo-0"]);
    }
    // Both remedies of the message.
    cordoned.uncordon("node-1");
    assert_finishes(&mut cordoned).await;
    assert!(
        tainted
            .message()
            .contains("kubectl annotate pod demo-1 -n headwater")
    );
    tainted.annotate_pod("demo-1", REPLACE_ANNOTATION, "true");
    assert_finishes(&mut tainted).await;
}

#[tokio::test]
async fn resources_beyond_the_nodes_evict_nobody() {
    let mut world = World::on_nodes(1, &["a"], Binding::Node).await;
    world.patch_spec(json!({"resources": {"limits": {"memory": "64Gi"}}}));
    assert_stalls(&mut world, "RestartBlocked", "has less memory").await;
    assert_eq!(world.evicted_pods, [""; 0]);
}

#[tokio::test]
async fn a_move_to_fewer_than_three_nodes_waits_for_more_nodes_or_for_annotations() {
    let before = three_brokers(Binding::Node).await;
    let mut world = before.clone();
    add_pool(&mut world, &["a"]);
    select_pool(&mut world, "new");
    assert_stalls(&mut world, "MoveBlocked", "1 of the 3 nodes").await;
    assert_untouched(&world, &before);

    let mut accepted = world.clone();
    for pod in PODS {
        assert_stalls(&mut accepted, "MoveBlocked", &format!("annotate pod {pod}")).await;
        accepted.annotate_pod(pod, REPLACE_ANNOTATION, "true");
    }
    assert_finishes(&mut accepted).await;
    assert_eq!(nodes(&accepted), ["new-0"; 3]);

    add_pool(&mut world, &["a", "b", "c"]);
    assert_finishes(&mut world).await;
    assert_eq!(BTreeSet::from(nodes(&world)).len(), 3);
}
