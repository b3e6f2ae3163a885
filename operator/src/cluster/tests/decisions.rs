//! Decision tables for cluster identity, restarts and claim templates.

use headwater_crds::Reason;
use headwater_proto::internal::v1::{BrokerState, GetBrokerResponse};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::cluster::dereference::{InternalSecret, ObservedState};
use crate::cluster::slot::Slot;
use crate::cluster::{claims, identity, restart};

const CLUSTER_ID: &str = "11111111-2222-4333-8444-555555555555";
const OTHER_CLUSTER_ID: &str = "99999999-2222-4333-8444-555555555555";

fn secret(cluster_id: Option<&str>, formed: bool) -> InternalSecret {
    InternalSecret {
        secret: "a".repeat(64),
        cluster_id: cluster_id.map(str::to_owned),
        formed,
        ..InternalSecret::default()
    }
}

fn broker(cluster_id: Option<&str>, disk_empty: bool) -> GetBrokerResponse {
    let state = match cluster_id {
        Some(_) => BrokerState::Serving,
        None => BrokerState::Unformed,
    };
    GetBrokerResponse {
        state: state.into(),
        storage_id: "disk".to_owned(),
        cluster_id: cluster_id.unwrap_or_default().to_owned(),
        disk_empty,
        ..GetBrokerResponse::default()
    }
}

fn plan(secret: &InternalSecret, broker: &GetBrokerResponse) -> identity::Step {
    identity::plan("demo", "data-demo-0", secret, broker)
}

fn assert_stalls(secret: &InternalSecret, broker: &GetBrokerResponse, reason: Reason) {
    match plan(secret, broker) {
        identity::Step::Stall(readiness) => {
            assert_eq!(readiness.reason(), reason);
            let message = readiness.message();
            assert!(message.contains("data-demo-0"), "{message}");
        }
        step => panic!("{step:?} where {reason:?} was expected"),
    }
}

#[test]
fn a_cluster_is_formed_only_on_an_empty_disk_and_after_its_uuid_is_stored() {
    let empty = broker(None, true);
    assert_eq!(
        plan(&secret(None, false), &empty),
        identity::Step::GenerateId
    );
    let form = identity::Step::Form {
        cluster_id: CLUSTER_ID.to_owned(),
        storage_id: "disk".to_owned(),
    };
    assert_eq!(plan(&secret(Some(CLUSTER_ID), false), &empty), form);
    assert_stalls(
        &secret(None, false),
        &broker(None, false),
        Reason::StorageLost,
    );
    assert_stalls(
        &secret(Some(CLUSTER_ID), false),
        &broker(None, false),
        Reason::StorageLost,
    );
}

#[test]
fn a_disk_that_belongs_to_a_cluster_is_adopted() {
    let adopt = |id: &str| identity::Step::Adopt {
        cluster_id: id.to_owned(),
    };
    let formed_broker = broker(Some(CLUSTER_ID), false);
    assert_eq!(
        plan(&secret(None, false), &formed_broker),
        adopt(CLUSTER_ID),
        "the Secret was lost"
    );
    assert_eq!(
        plan(&secret(Some(CLUSTER_ID), false), &formed_broker),
        adopt(CLUSTER_ID),
        "an operator crashed after forming the cluster"
    );
    assert_eq!(
        plan(&secret(Some(OTHER_CLUSTER_ID), false), &formed_broker),
        adopt(CLUSTER_ID),
        "never formed"
    );
    assert_eq!(
        plan(&secret(Some(CLUSTER_ID), true), &formed_broker),
        identity::Step::Matches
    );
}

#[test]
fn a_lost_or_foreign_disk_stalls_the_cluster() {
    let formed = secret(Some(CLUSTER_ID), true);
    assert_stalls(&formed, &broker(None, true), Reason::StorageLost);
    assert_stalls(
        &secret(None, true),
        &broker(None, true),
        Reason::StorageLost,
    );
    assert_stalls(&formed, &broker(None, false), Reason::StorageLost);
    assert_stalls(
        &formed,
        &broker(Some(OTHER_CLUSTER_ID), false),
        Reason::ClusterIdMismatch,
    );
}

fn stateful_set(generation: i64, observed: i64, revision: &str) -> StatefulSet {
    serde_json::from_value(json!({
        "metadata": {"name": "demo", "generation": generation},
        "spec": {"selector": {}, "serviceName": "x", "template": {}},
        "status": {"observedGeneration": observed, "updateRevision": revision, "replicas": 1},
    }))
    .unwrap()
}

fn pod(metadata: Value) -> Pod {
    serde_json::from_value(json!({"metadata": metadata})).unwrap()
}

#[test]
fn only_a_pod_with_an_outdated_template_is_evicted_by_its_uid() {
    let old = pod(json!({
        "name": "demo-0", "uid": "u", "labels": {"controller-revision-hash": "demo-1"},
    }));
    let plan = |set: StatefulSet, pod: Option<&Pod>| {
        let slots = vec![Slot {
            pod: pod.cloned(),
            ..Slot::default()
        }];
        restart::plan(
            &super::cluster(super::MINIMAL),
            &set,
            &ObservedState {
                slots,
                ..ObservedState::default()
            },
        )
    };
    let evict = restart::Step::Evict(restart::Eviction {
        pod: "demo-0".to_owned(),
        uid: "u".to_owned(),
        change: "a changed configuration or pod".to_owned(),
        token_broker_id: None,
    });
    assert_eq!(plan(stateful_set(2, 2, "demo-2"), Some(&old)), evict);
    assert_eq!(
        plan(stateful_set(2, 2, "demo-1"), Some(&old)),
        restart::Step::Nothing
    );
    let step_before_controller_sync = plan(stateful_set(3, 2, "demo-1"), Some(&old));
    assert!(
        matches!(step_before_controller_sync, restart::Step::Hold(readiness) if readiness.reason() == Reason::Applying)
    );
    assert_eq!(
        plan(stateful_set(2, 2, "demo-2"), None),
        restart::Step::Nothing
    );
    let leaving = pod(json!({
        "name": "demo-0", "uid": "u", "deletionTimestamp": "2026-01-01T00:00:00Z",
    }));
    assert_eq!(
        plan(stateful_set(2, 2, "demo-2"), Some(&leaving)),
        restart::Step::Nothing
    );
}

#[test]
fn a_different_size_or_class_requires_a_new_stateful_set() {
    let set = |size: &str, class: Option<&str>| -> StatefulSet {
        serde_json::from_value(json!({"spec": {
            "selector": {}, "serviceName": "x", "template": {},
            "volumeClaimTemplates": [{"spec": {
                "storageClassName": class, "resources": {"requests": {"storage": size}},
            }}],
        }}))
        .unwrap()
    };
    let differs = |size, class: Option<&str>| {
        let mut cluster = super::cluster(super::MINIMAL);
        cluster.spec.storage.class_name = class.map(str::to_owned);
        let mut set = set("1Gi", Some("a"));
        let templates = set.spec.as_mut().unwrap().volume_claim_templates.as_mut();
        templates.unwrap()[0].metadata = crate::cluster::build::claim_metadata(&cluster);
        claims::template_differs(&set, &cluster, size)
    };
    assert!(!differs("1Gi", Some("a")) && !differs("1024Mi", Some("a")));
    assert!(differs("2Gi", Some("a")) && differs("512Mi", Some("a")));
    assert!(differs("1Gi", None) && differs("1Gi", Some("b")));
}
