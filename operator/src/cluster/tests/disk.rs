//! Tests of claims and volumes against the size and class in the spec.

use headwater_crds::{Cluster, Readiness, Reason};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::{Value, json};

use super::{MINIMAL, build, cluster, valid};
use crate::cluster::claims::{self, Step};
use crate::cluster::dereference::ObservedState;
use crate::cluster::disk;
use crate::cluster::slot::Slot;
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

fn cluster_with_size(size: &str) -> Cluster {
    let mut resource = cluster(MINIMAL);
    resource.metadata.namespace = Some("headwater".to_owned());
    resource.spec.storage.size = headwater_crds::Quantity(size.to_owned());
    resource
}

/// Reconciles the disk once after the desired size changed from `before` to `size`. Returns the
/// writes to the API server, and the readiness that an otherwise ready Cluster would report.
async fn reconcile_resize(
    claim: PersistentVolumeClaim,
    before: &str,
    size: &str,
) -> (Vec<Value>, Readiness) {
    let (context, log) = context(vec![(CLAIM.to_owned(), json!(claim))]);
    let earlier = cluster_with_size(before);
    let observed = ObservedState {
        slots: vec![Slot {
            claim: Some(claim),
            ..Slot::default()
        }],
        stateful_set: Some(build::stateful_set(&earlier, &valid(&earlier), before)),
        ..ObservedState::default()
    };
    let disk = disk::resize(&context, &cluster_with_size(size), &observed)
        .await
        .unwrap();
    let writes = log.writes().into_iter().map(|(_, _, body)| body);
    let ready = Readiness::Ready {
        message: "serves".to_owned(),
    };
    (writes.collect(), disk.combine(ready))
}

#[test]
fn a_claim_is_resized_only_if_its_volume_is_too_small() {
    let check = |requested, capacity, wanted, expected| {
        let step = claims::plan(&claim(requested, capacity), Some("1Gi"), wanted);
        assert_eq!(step, expected, "{requested} {capacity} {wanted}");
    };
    let resize = |from: &str, size: &str, capacity: &str| Step::Resize {
        from: from.to_owned(),
        size: size.to_owned(),
        capacity: capacity.to_owned(),
    };
    let capacity = || "1Gi".to_owned();
    check("1Gi", "1Gi", "2Gi", resize("1Gi", "2Gi", "1Gi"));
    check(
        "2Gi",
        "1Gi",
        "2Gi",
        Step::Expanding {
            capacity: capacity(),
        },
    );
    check("2Gi", "2Gi", "2048Mi", Step::NoChange);
    // A volume larger than requested needs no resize. Storage providers round sizes up.
    check("1Gi", "4Gi", "1Gi", Step::NoChange);
    check("1Gi", "4Gi", "2Gi", Step::NoChange);
    // The claim was expanded externally.
    check("9Gi", "1Gi", "1Gi", Step::NoChange);
    let capacity = capacity();
    check("9Gi", "1Gi", "2Gi", Step::Expanding { capacity });
    let unbound = json!({"spec": {"resources": {"requests": {"storage": "1Gi"}}}, "status": {}});
    let unbound = serde_json::from_value(unbound).unwrap();
    assert_eq!(claims::plan(&unbound, None, "2Gi"), Step::NoChange);
}

#[tokio::test]
async fn an_unfinished_expansion_is_rolled_back() {
    // Lower the request to a size above the capacity, then to the capacity itself. In the second
    // case the request is one byte more, because Kubernetes requires it to exceed the capacity.
    for (size, requested) in [("300Gi", "300Gi"), ("200Gi", "214748364801")] {
        let (writes, readiness) = reconcile_resize(claim("20Ti", "200Gi"), "20Ti", size).await;
        let storage = &writes[0]["spec"]["resources"]["requests"]["storage"];
        assert_eq!((writes.len(), storage), (1, &json!(requested)));
        let ready = matches!(readiness, Readiness::Ready { .. });
        assert_eq!(ready, size == "200Gi", "{readiness:?}");
    }
    let (writes, readiness) =
        reconcile_resize(claim("214748364801", "200Gi"), "200Gi", "200Gi").await;
    assert!(writes.is_empty() && readiness.message() == "serves");
}

#[tokio::test]
async fn an_oversized_volume_is_kept_and_does_not_block_readiness() {
    let (writes, readiness) = reconcile_resize(claim("2Gi", "2Gi"), "2Gi", "1Gi").await;
    assert!(writes.is_empty(), "{writes:?}");
    assert!(matches!(readiness, Readiness::Ready { .. }));
    let message = "serves; claim data-demo-0 keeps its 2Gi because volumes cannot shrink";
    assert_eq!(readiness.message(), message);
}

#[tokio::test]
async fn an_infeasible_expansion_stalls_the_cluster() {
    let mut infeasible = claim("20Ti", "200Gi");
    let status = infeasible.status.as_mut().unwrap();
    let statuses = [(
        "storage".to_owned(),
        "ControllerResizeInfeasible".to_owned(),
    )];
    status.allocated_resource_statuses = Some(statuses.into());
    let condition =
        json!([{"type": "ControllerResizeError", "status": "True", "message": "over quota"}]);
    status.conditions = serde_json::from_value(condition).unwrap();
    let (writes, _) = reconcile_resize(infeasible.clone(), "200Gi", "300Gi").await;
    assert_eq!(
        writes.len(),
        1,
        "the infeasible request is lowered to a feasible size"
    );
    let (writes, readiness) = reconcile_resize(infeasible, "20Ti", "20Ti").await;
    assert!(writes.is_empty(), "{writes:?}");
    assert_eq!(readiness.reason(), Reason::ClaimNotResizable);
    assert!(matches!(readiness, Readiness::Stalled { .. }));
    for words in ["over quota", "set spec.storage.size back to 200Gi"] {
        assert!(
            readiness.message().contains(words),
            "{}",
            readiness.message()
        );
    }
}

#[tokio::test]
async fn only_an_unprovisioned_claim_is_recreated() {
    let mut unprovisioned = claim("1Gi", "1Gi");
    assert!(!claims::is_unprovisioned(&unprovisioned), "it has a volume");
    let spec = unprovisioned.spec.as_mut().unwrap();
    spec.volume_name = None;
    let mut restored = unprovisioned.clone();
    let snapshot = json!({"kind": "VolumeSnapshot", "name": "before"});
    restored.spec.as_mut().unwrap().data_source = serde_json::from_value(snapshot).unwrap();
    assert!(claims::is_unprovisioned(&unprovisioned) && !claims::is_unprovisioned(&restored));

    let (context, log) = context(vec![(CLAIM.to_owned(), json!(unprovisioned))]);
    disk::delete_if_unchanged(&context, &cluster_with_size("1Gi"), &unprovisioned)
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
