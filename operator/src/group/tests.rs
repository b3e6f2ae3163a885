//! The decisions about a ConsumerGroup. `e2e/tests/kubernetes/groups.rs` runs the controller.

use serde_json::{Value, json};

use super::*;
use crate::fake;

pub(super) fn group(namespace: &str, mut spec: Value) -> ConsumerGroup {
    spec["clusterRef"] = json!({"name": "demo", "namespace": "headwater"});
    let metadata = json!({"name": "billing", "namespace": namespace});
    serde_json::from_value(json!({"metadata": metadata, "spec": spec})).unwrap()
}

pub(super) fn target(group: &ConsumerGroup) -> Result<Target, Readiness> {
    let mut cluster = fake::deleted_cluster();
    cluster.spec.topic_namespaces = vec!["headwater".to_owned(), "shop".to_owned()];
    let endpoint = BrokerEndpoint {
        address: String::new(),
        secret: String::new(),
        trust: None,
    };
    validate(
        group,
        &ClusterLookup::Present(cluster.into()),
        &Endpoints::Serving(vec![endpoint]),
    )
}

fn observed(lags: &[Option<(i64, i64)>]) -> v1::GetGroupResponse {
    let partition = |lag: &Option<(i64, i64)>| v1::GroupPartition {
        topic: "bank/payments".to_owned(),
        committed: Some(v1::GroupOffset::default()),
        lag: lag.map(|it| it.0),
        lag_ms: lag.map(|it| it.1),
        ..Default::default()
    };
    v1::GetGroupResponse {
        partitions: lags.iter().map(partition).collect(),
        ..Default::default()
    }
}

#[test]
fn a_resource_reaches_only_the_groups_of_its_namespace() {
    for (namespace, spec, expected) in [
        ("shop", json!({}), "shop/billing"),
        ("shop", json!({"groupName": "a/b"}), "shop/a/b"),
        (
            "shop",
            json!({"kafkaGroupId": "shop.x"}),
            "headwater/shop.x",
        ),
        ("shop", json!({"kafkaGroupId": "shopping"}), "InvalidSpec"),
        (
            "headwater",
            json!({"kafkaGroupId": "bank.x"}),
            "headwater/bank.x",
        ),
        ("bank", json!({}), "NamespaceNotAllowed"),
        (
            "shop",
            json!({"lagObjective": {"time": "1..s"}}),
            "InvalidSpec",
        ),
    ] {
        let actual = match target(&group(namespace, spec)) {
            Ok(target) => format!("{}/{}", target.namespace, target.name),
            Err(readiness) => readiness.reason().as_str().to_owned(),
        };
        assert_eq!(actual, expected);
    }
}

#[test]
fn only_a_tenants_group_has_a_kafka_counterpart() {
    for (namespace, spec, expected) in [
        ("shop", json!({}), Some("headwater/shop.billing")),
        (
            "shop",
            json!({"groupName": "shop.x"}),
            Some("headwater/shop.x"),
        ),
        (
            "shop",
            json!({"groupName": "bank.x"}),
            Some("headwater/shop.bank.x"),
        ),
        ("shop", json!({"kafkaGroupId": "shop.x"}), None),
        ("headwater", json!({}), None),
    ] {
        let group = group(namespace, spec);
        let kafka = resolve::kafka_counterpart(&group, &target(&group).unwrap());
        let name = kafka.map(|kafka| format!("{}/{}", kafka.namespace, kafka.name));
        assert_eq!(name.as_deref(), expected);
    }
}

#[test]
fn a_reset_reaches_other_namespaces_only_where_the_group_has_offsets() {
    let topics = |topics: Value, lags: &[Option<(i64, i64)>]| {
        let reset = json!({"to": "earliest", "topics": topics, "deadline": ""});
        let group = group("shop", json!({"reset": reset}));
        let (reset, target) = (group.spec.reset.as_ref().unwrap(), target(&group).unwrap());
        let request = reset::request(&group, reset, &target, &observed(lags))?;
        Ok::<Vec<_>, String>(request.partitions.into_iter().map(|it| it.topic).collect())
    };
    let both = json!(["orders", "bank/payments"]);
    assert_eq!(
        topics(both.clone(), &[None]).unwrap(),
        ["shop/orders", "bank/payments"]
    );
    assert!(topics(both, &[]).unwrap_err().contains("another namespace"));
    assert!(topics(json!([]), &[]).unwrap_err().contains("is required"));
}

#[test]
fn the_objective_holds_only_if_the_whole_lag_is_known_and_low() {
    let group = group(
        "shop",
        json!({"lagObjective": {"records": 10, "time": "1m"}}),
    );
    for (lags, expected) in [
        (&[Some((4, 60_000)), Some((6, 0))][..], "True"),
        (&[Some((5, 0)), Some((6, 0))], "False"),
        (&[Some((1, 60_001))], "False"),
        (&[Some((11, 0)), None], "False"),
        (&[Some((0, 0)), None], "Unknown"),
        (&[], "Unknown"),
    ] {
        assert_eq!(
            objective_status(&group, observed(lags)),
            expected,
            "{lags:?}"
        );
    }
}

#[test]
fn only_an_objective_in_time_needs_the_age() {
    for (objective, expected) in [
        (json!({"records": 10}), "True"),
        (json!({"time": "1m"}), "Unknown"),
    ] {
        let mut observed = observed(&[Some((4, 0))]);
        observed.partitions[0].lag_ms = None;
        let group = group("shop", json!({"lagObjective": objective}));
        assert_eq!(objective_status(&group, observed), expected);
    }
}

fn objective_status(group: &ConsumerGroup, observed: v1::GetGroupResponse) -> String {
    let outcome = Outcome {
        readiness: Readiness::Ready {
            message: String::new(),
        },
        group: Some((String::new(), observed)),
        queue: None,
        reset: None,
    };
    let status = status::status(
        &Default::default(),
        group,
        &outcome,
        &Time(Timestamp::now()),
    );
    let met = condition(&status.conditions, LAG_OBJECTIVE_MET).unwrap();
    met.status.clone()
}

#[test]
fn a_reset_after_its_deadline_stalls() {
    let reset = json!({"to": "earliest", "deadline": "2027-01-04T18:00:00Z"});
    let reset = group("shop", json!({"reset": reset})).spec.reset.unwrap();
    let check = |now: &str| reset::check_deadline(&reset, &Time(now.parse().unwrap()));
    assert_eq!(check("2027-01-04T18:00:00Z"), Ok(()));
    let expired = check("2027-01-04T18:00:01Z").unwrap_err();
    assert!(matches!(expired, Readiness::Stalled { .. }), "{expired:?}");
    assert_eq!(expired.reason(), Reason::ResetExpired);
}

#[test]
fn records_without_a_committed_offset_are_an_unknown_lag() {
    let group = group("shop", json!({"lagObjective": {"records": 10}}));
    let mut observed = observed(&[Some((0, 0)), None]);
    observed.partitions[1].committed = None;
    assert_eq!(objective_status(&group, observed.clone()), "Unknown");
    let outcome = Outcome {
        readiness: invalid(String::new()),
        group: Some((String::new(), observed)),
        queue: None,
        reset: None,
    };
    let status = status::status(
        &Default::default(),
        &group,
        &outcome,
        &Time(Timestamp::now()),
    );
    assert_eq!((status.lag_records, status.lag_seconds), (None, None));
}
