//! Tests of which objects are deleted with a Cluster.

use headwater_crds::Cluster;
use serde_json::{Value, json};

use crate::cluster::{build, reconcile_once};
use crate::fake::{RequestLog, context, deleted_cluster};

const CLUSTER: &str = "/apis/headwater.dev/v1alpha1/namespaces/headwater/clusters/demo";
const NAMESPACE: &str = "/api/v1/namespaces/headwater";
const SET: &str = "/apis/apps/v1/namespaces/headwater/statefulsets/demo";
const POD: &str = "/api/v1/namespaces/headwater/pods/demo-0";
const CLAIM: &str = "/api/v1/namespaces/headwater/persistentvolumeclaims/data-demo-0";
const SECRET: &str = "/api/v1/namespaces/headwater/secrets/demo-internal";

fn object(name: &str, has_cluster_labels: bool, owner: Value) -> Value {
    let secret = build::retained_secret(&crate::fake::deleted_cluster(), "demo-internal", []);
    let labels = if has_cluster_labels {
        json!(secret.metadata.labels)
    } else {
        json!({"app": "theirs"})
    };
    json!({
        "metadata": {"name": name, "uid": format!("uid of {name}"), "labels": labels,
            "ownerReferences": owner},
        "spec": {"selector": {}, "serviceName": "x", "template": {}, "containers": []},
    })
}

fn owned_by(uid: &str) -> Value {
    json!([{"apiVersion": "headwater.dev/v1alpha1", "kind": "Cluster", "name": "demo", "uid": uid,
        "controller": true}])
}

/// Reconciles a terminating Cluster once. `current` is the API server's current copy of it.
async fn reconcile_deletion(
    current: Option<Cluster>,
    mut objects: Vec<(&str, Value)>,
) -> RequestLog {
    objects.push((NAMESPACE, json!({"metadata": {"name": "headwater"}})));
    if let Some(current) = &current {
        objects.push((CLUSTER, serde_json::to_value(current).unwrap()));
    }
    let objects = objects
        .into_iter()
        .map(|(path, object)| (path.to_owned(), object));
    let (context, log) = context(objects.collect());
    reconcile_once(&deleted_cluster(), &context).await.unwrap();
    log
}

fn cluster_objects(has_cluster_labels: bool, owner: &str) -> Vec<(&'static str, Value)> {
    vec![
        (SET, object("demo", has_cluster_labels, owned_by(owner))),
        (CLAIM, object("data-demo-0", has_cluster_labels, json!([]))),
        (
            SECRET,
            object("demo-internal", has_cluster_labels, json!([])),
        ),
    ]
}

#[tokio::test]
async fn claim_and_secret_are_deleted_by_uid_after_the_pod() {
    let mut with_pod = cluster_objects(true, "u1");
    let set = json!([{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "demo", "uid": "s"}]);
    with_pod.push((POD, object("demo-0", true, set)));
    let log = reconcile_deletion(Some(deleted_cluster()), with_pod).await;
    assert_eq!(
        log.summary(),
        ["DELETE statefulsets/demo", "PATCH demo/status"]
    );

    let log = reconcile_deletion(Some(deleted_cluster()), cluster_objects(true, "u1")).await;
    assert_eq!(
        log.summary(),
        [
            "DELETE statefulsets/demo",
            "DELETE persistentvolumeclaims/data-demo-0",
            "DELETE secrets/demo-internal",
            "PATCH clusters/demo",
        ]
    );
    for (_, path, body) in &log.writes()[..3] {
        let uid = &body["preconditions"]["uid"];
        assert!(
            uid.as_str().is_some_and(|uid| uid.starts_with("uid of")),
            "{path}: {body}"
        );
    }
}

#[tokio::test]
async fn foreign_objects_with_the_same_names_are_kept() {
    let log = reconcile_deletion(
        Some(deleted_cluster()),
        cluster_objects(false, "other-owner"),
    )
    .await;
    assert_eq!(
        log.summary(),
        ["PATCH clusters/demo"],
        "the finalizer and nothing else"
    );
}

#[tokio::test]
async fn a_terminating_namespace_skips_the_cleanup() {
    let terminating = json!({
        "metadata": {"name": "headwater", "deletionTimestamp": "2026-01-01T00:00:00Z"},
    });
    let mut objects = vec![(NAMESPACE, terminating)];
    objects.extend(cluster_objects(true, "u1"));
    let log = reconcile_deletion(Some(deleted_cluster()), objects).await;
    assert_eq!(log.summary(), ["PATCH clusters/demo"]);
}

#[tokio::test]
async fn the_latest_deletion_policy_applies() {
    let mut retained = deleted_cluster();
    retained.spec.deletion_policy = headwater_crds::DeletionPolicy::Retain;
    let log = reconcile_deletion(Some(retained), cluster_objects(true, "u1")).await;
    assert_eq!(log.summary(), ["PATCH clusters/demo"]);
}

#[tokio::test]
async fn a_new_cluster_with_the_same_name_is_left_alone() {
    let mut another = deleted_cluster();
    another.metadata.uid = Some("u2".to_owned());
    let log = reconcile_deletion(Some(another), cluster_objects(true, "u2")).await;
    assert!(log.writes().is_empty());
    let log = reconcile_deletion(None, cluster_objects(true, "u1")).await;
    assert!(log.writes().is_empty(), "it is gone already");
}

#[tokio::test]
async fn an_orphaned_pod_is_evicted_by_its_uid() {
    let orphan = vec![(POD, object("demo-0", true, json!([])))];
    let log = reconcile_deletion(Some(deleted_cluster()), orphan).await;
    assert_eq!(log.summary(), ["POST demo-0/eviction", "PATCH demo/status"]);
    let (_, _, body) = &log.writes()[0];
    assert_eq!(
        body["deleteOptions"]["preconditions"]["uid"],
        "uid of demo-0"
    );
}
