//! Tests of claims and volumes against the size and class in the spec.

use headwater_crds::{Cluster, Readiness, Reason};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::{Value, json};

use super::{MINIMAL, build, cluster, settings, valid};
use crate::cluster::claims::{self, Step};
use crate::cluster::dereference::Found;
use crate::cluster::disk;
use crate::cluster::slot::Slot;
use crate::cluster::validate::validate;
use crate::fake::context;

const CLAIM: &str = "/api/v1/namespaces/headwater/persistentvolumeclaims/data-demo-0";

fn claim(requested: &str, capacity: &str) -> PersistentVolumeClaim {
    serde_json::from_value(json!({
        "metadata": {"name": "data-demo-0", "uid": "c", "resourceVersion": "7"},
        "spec": {
            "resources": {"requests": {"storage": requested}}, "volumeName": "pv-1",
            "storageClassName": "standard",
        },
        "status": {"capacity": {"storage": capacity}},
    }))
    .unwrap()
}

fn sized(size: &str) -> Cluster {
    let mut declared = cluster(MINIMAL);
    declared.metadata.namespace = Some("headwater".to_owned());
    declared.spec.storage.size = headwater_crds::Quantity(size.to_owned());
    declared
}

/// Reconciles the disk once after the desired size changed from `before` to `size`. Returns the
/// writes, and the result for an otherwise ready Cluster.
async fn resized(
    claim: PersistentVolumeClaim,
    before: &str,
    size: &str,
) -> (Vec<Value>, Readiness) {
    let (context, log) = context(vec![(CLAIM.to_owned(), json!(claim))]);
    let earlier = sized(before);
    let found = Found {
        slots: vec![Slot {
            claim: Some(claim),
            ..Slot::default()
        }],
        stateful_set: Some(build::stateful_set(&earlier, &valid(&earlier), before)),
        ..Found::default()
    };
    let disk = disk::resize(&context, &sized(size), &found).await.unwrap();
    let asked = log.writes().into_iter().map(|(_, _, body)| body);
    let serves = Readiness::Ready {
        message: "serves".to_owned(),
    };
    (asked.collect(), disk.judge(serves))
}

#[test]
fn a_claim_asks_for_what_the_volume_lacks() {
    let check = |requested, capacity, wanted, expected| {
        let step = claims::plan(&claim(requested, capacity), Some("1Gi"), wanted);
        assert_eq!(step, expected, "{requested} {capacity} {wanted}");
    };
    let ask = |from: &str, size: &str, capacity: &str| Step::Ask {
        from: from.to_owned(),
        size: size.to_owned(),
        capacity: capacity.to_owned(),
    };
    let capacity = || "1Gi".to_owned();
    check("1Gi", "1Gi", "2Gi", ask("1Gi", "2Gi", "1Gi"));
    check(
        "2Gi",
        "1Gi",
        "2Gi",
        Step::Growing {
            capacity: capacity(),
        },
    );
    check("2Gi", "2Gi", "2048Mi", Step::Nothing);
    // Providers round up.
    check("1Gi", "4Gi", "1Gi", Step::Nothing);
    check("1Gi", "4Gi", "2Gi", Step::Nothing);
    // The claim was expanded externally.
    check("9Gi", "1Gi", "1Gi", Step::Nothing);
    let capacity = capacity();
    check("9Gi", "1Gi", "2Gi", Step::Growing { capacity });
    let unbound = json!({"spec": {"resources": {"requests": {"storage": "1Gi"}}}, "status": {}});
    let unbound = serde_json::from_value(unbound).unwrap();
    assert_eq!(claims::plan(&unbound, None, "2Gi"), Step::Nothing);
}

#[tokio::test]
async fn a_growth_that_does_not_come_about_is_taken_back() {
    // Roll back to a smaller size, or to the current capacity, which Kubernetes requires the
    // request to exceed.
    for (size, asked) in [("300Gi", "300Gi"), ("200Gi", "214748364801")] {
        let (writes, verdict) = resized(claim("20Ti", "200Gi"), "20Ti", size).await;
        let storage = &writes[0]["spec"]["resources"]["requests"]["storage"];
        assert_eq!((writes.len(), storage), (1, &json!(asked)));
        let ready = matches!(verdict, Readiness::Ready { .. });
        assert_eq!(ready, size == "200Gi", "{verdict:?}");
    }
    let (writes, verdict) = resized(claim("214748364801", "200Gi"), "200Gi", "200Gi").await;
    assert!(writes.is_empty() && verdict.message() == "serves");
}

#[tokio::test]
async fn a_volume_that_is_larger_than_asked_stays_and_holds_up_nothing() {
    let (writes, verdict) = resized(claim("2Gi", "2Gi"), "2Gi", "1Gi").await;
    assert!(writes.is_empty(), "{writes:?}");
    assert!(matches!(verdict, Readiness::Ready { .. }));
    let message = "serves; claim data-demo-0 keeps its 2Gi because volumes cannot shrink";
    assert_eq!(verdict.message(), message);
}

#[tokio::test]
async fn a_growth_that_the_driver_has_given_up_is_for_a_person() {
    let mut given_up = claim("20Ti", "200Gi");
    let status = given_up.status.as_mut().unwrap();
    let statuses = [(
        "storage".to_owned(),
        "ControllerResizeInfeasible".to_owned(),
    )];
    status.allocated_resource_statuses = Some(statuses.into());
    let condition =
        json!([{"type": "ControllerResizeError", "status": "True", "message": "over quota"}]);
    status.conditions = serde_json::from_value(condition).unwrap();
    let (writes, _) = resized(given_up.clone(), "200Gi", "300Gi").await;
    assert_eq!(
        writes.len(),
        1,
        "the infeasible request is lowered to a feasible size"
    );
    let (writes, verdict) = resized(given_up, "20Ti", "20Ti").await;
    assert!(writes.is_empty(), "{writes:?}");
    assert_eq!(verdict.reason(), Reason::ClaimNotResizable);
    assert!(matches!(verdict, Readiness::Stalled { .. }));
    for words in ["over quota", "set spec.storage.size back to 200Gi"] {
        assert!(verdict.message().contains(words), "{}", verdict.message());
    }
}

#[test]
fn a_class_is_held_against_the_volume_that_there_is() {
    let judge = |class: Option<&str>, claim: Option<PersistentVolumeClaim>| {
        let mut declared = sized("1Gi");
        declared.spec.storage.class_name = class.map(str::to_owned);
        let found = Found {
            slots: vec![Slot {
                claim,
                ..Slot::default()
            }],
            ..Found::default()
        };
        let verdict = validate(&declared, &found, &settings()).map(|_| ());
        verdict.map_err(|verdict| verdict.message().to_owned())
    };
    let bound = || Some(claim("1Gi", "1Gi"));
    let mut unbound = claim("1Gi", "1Gi");
    unbound.spec.as_mut().unwrap().volume_name = None;
    assert_eq!(judge(Some("fast"), None), Ok(()));
    assert_eq!(judge(Some("fast"), Some(unbound)), Ok(()));
    assert_eq!(
        judge(Some("standard"), bound()),
        Ok(()),
        "the class that was the default"
    );
    assert_eq!(judge(None, bound()), Ok(()));
    let mut by_hand = claim("1Gi", "1Gi");
    by_hand.spec.as_mut().unwrap().storage_class_name = Some(String::new());
    assert_eq!(judge(Some("fast"), Some(by_hand)), Ok(()));
    let message = judge(Some("fast"), bound()).unwrap_err();
    assert!(
        message.contains("set spec.storage.className to standard"),
        "{message}"
    );
}

#[tokio::test]
async fn only_a_claim_that_would_get_an_empty_volume_is_made_anew() {
    let mut vacant = claim("1Gi", "1Gi");
    assert!(!claims::is_vacant(&vacant), "it has a volume");
    let spec = vacant.spec.as_mut().unwrap();
    spec.volume_name = None;
    let mut restored = vacant.clone();
    let snapshot = json!({"kind": "VolumeSnapshot", "name": "before"});
    restored.spec.as_mut().unwrap().data_source = serde_json::from_value(snapshot).unwrap();
    assert!(claims::is_vacant(&vacant) && !claims::is_vacant(&restored));

    let (context, log) = context(vec![(CLAIM.to_owned(), json!(vacant))]);
    disk::discard(&context, &sized("1Gi"), &vacant)
        .await
        .unwrap();
    let writes = log.writes();
    let [(method, path, body)] = &writes[..] else {
        panic!("{writes:?}");
    };
    assert_eq!((method.as_str(), path.as_str()), ("DELETE", CLAIM));
    let unchanged = json!({"uid": "c", "resourceVersion": "7"});
    assert_eq!(body["preconditions"], unchanged);
}
