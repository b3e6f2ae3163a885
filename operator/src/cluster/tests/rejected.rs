//! Tests that a rejected edit leaves the last valid spec in effect. Each call to `settle` runs a
//! new operator, so no in-memory state carries over.

use serde_json::{Value, json};

use super::world::{CLUSTER, SET, World, pod_path};

const MEMBERS_AFTER_REPLACEMENT: &str = "demo-0=1@z0 demo-2=3@z2 demo-1=4@z1";
const CONFIG_MAP: &str = "/api/v1/namespaces/headwater/configmaps/demo";

fn unknown_setting() -> Value {
    json!({"config": {"unknown": "1"}})
}

/// Returns a simulated cluster and the expected reason for each kind of rejected edit. Each edit
/// also scales in and disables node replacement, so that applying it by mistake would be noticed.
async fn rejected_worlds() -> Vec<(World, &'static str)> {
    let tier = json!({"backend": "gcs", "bucket": "b", "credentialsSecret": {"name": "absent"}});
    let invalid_label =
        json!({"pod": {"labels": {"not a key": "x"}}, "config": {"limits.connections_max": "9"}});
    let ready = World::ready(3).await;
    let mut worlds = Vec::new();
    for (edit, reason) in [
        (unknown_setting(), "InvalidConfiguration"),
        (
            json!({"resources": {"requests": {"memory": "9Gi"}}}),
            "InvalidSpec",
        ),
        (invalid_label, "InvalidSpec"),
        (json!({"tier": tier}), "TierCredentialsMissing"),
    ] {
        let mut world = ready.clone();
        world.patch_spec(edit);
        world.patch_spec(json!({"replicas": 1, "replaceAfterSeconds": i64::MAX}));
        assert_eq!(world.settle().await, reason);
        assert_eq!(world.objects[CONFIG_MAP], ready.objects[CONFIG_MAP]);
        assert_eq!(world.objects[SET], ready.objects[SET]);
        worlds.push((world, reason));
    }
    worlds
}

#[tokio::test]
async fn a_lost_volume_or_node_is_replaced() {
    for (rejected, reason) in rejected_worlds().await {
        for fault in [World::lose_volume, World::lose_node] {
            let mut world = rejected.clone();
            fault(&mut world, "demo-1");
            assert_eq!(world.wait(1000).await, reason);
            assert_eq!(world.members(), MEMBERS_AFTER_REPLACEMENT, "{reason}");
            assert!(world.admits_drain().await);
        }
    }
}

#[tokio::test]
async fn deleted_children_are_recreated_from_the_last_valid_spec() {
    for (mut world, reason) in rejected_worlds().await {
        let deleted = [SET, CONFIG_MAP].map(|path| (path, world.objects.remove(path).unwrap()));
        assert_eq!(world.settle().await, reason);
        for (path, child) in deleted {
            assert_eq!(world.objects[path], child, "{reason}");
        }
    }
}

#[tokio::test]
async fn a_lost_volume_is_replaced_without_a_record_of_the_last_valid_spec() {
    for (mut world, reason) in rejected_worlds().await {
        world.objects.get_mut(CLUSTER).unwrap()["status"]["lastValidSpec"].take();
        world.lose_volume("demo-1");
        assert_eq!(world.settle().await, reason);
        assert_eq!(world.members(), MEMBERS_AFTER_REPLACEMENT, "{reason}");
    }
}

#[tokio::test]
async fn a_lost_volume_is_replaced_after_the_tiers_secret_was_deleted() {
    const SECRET: &str = "/api/v1/namespaces/headwater/secrets/key";
    let mut world = World::with_cluster(3);
    let secret = json!({"data": {"credential.json": "e30="}});
    world.objects.insert(SECRET.to_owned(), secret);
    let tier = json!({"backend": "gcs", "bucket": "b", "credentialsSecret": {"name": "key"}});
    world.patch_spec(json!({"tier": tier}));
    assert_eq!(world.settle().await, "Ready");
    world.objects.remove(SECRET);
    world.lose_volume("demo-1");
    assert_eq!(world.settle().await, "TierCredentialsMissing");
    assert_eq!(world.members(), MEMBERS_AFTER_REPLACEMENT);
}

#[tokio::test]
async fn a_rejected_configuration_is_not_applied_while_the_only_broker_restarts() {
    let mut world = World::ready(1).await;
    let before = world.objects[CONFIG_MAP].clone();
    world.patch_spec(unknown_setting());
    assert_eq!(world.settle().await, "InvalidConfiguration");
    world.objects.remove(&pod_path("demo-0"));
    assert_eq!(world.settle().await, "InvalidConfiguration");
    assert_eq!(world.objects[CONFIG_MAP], before);
    world.patch_spec(json!({"config": {}}));
    assert_eq!(world.settle().await, "Ready");
}

#[tokio::test]
async fn an_omitted_default_retention_deletes_no_records() {
    let retention = |time: &str| json!({"topicDefaults": {"retention": {"time": time}}});
    for (time, loses_status) in [("forever", false), ("8d", true)] {
        let mut world = World::with_cluster(1);
        world.patch_spec(retention(time));
        assert_eq!(world.settle().await, "Ready");
        if loses_status {
            world.objects.get_mut(CLUSTER).unwrap()["status"] = json!(null);
        }
        world.patch_spec(json!({"topicDefaults": null}));
        assert_eq!(world.settle().await, "FieldRequired");
        assert!(world.message().contains(time) && world.evicted_pods.is_empty());
        for spec in [retention("7d"), json!({"topicDefaults": null})] {
            world.patch_spec(spec);
            assert_eq!(world.settle().await, "Ready");
        }
    }
}

#[tokio::test]
async fn settings_need_no_quotes_and_cannot_replace_those_of_the_operator() {
    let mut world = World::with_cluster(1);
    world.patch_spec(json!({"config": {"topics.auto_create": true}}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.cluster().spec.config["topics.auto_create"].0, "true");
    for key in [
        "data_dir",
        "listen.client",
        "internal.tls",
        "tls.ca_file",
        "security.login",
        "join",
        "tier.url",
        "topics.retention_time",
    ] {
        let mut world = world.clone();
        world.patch_spec(json!({"config": {key: "x"}}));
        assert_eq!(world.settle().await, "InvalidSpec");
        assert!(world.message().contains(key) && world.evicted_pods.is_empty());
    }
}
