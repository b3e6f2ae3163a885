//! Pure checks of the settings that are immutable once applied: the tier's bucket and the volume's
//! StorageClass. The spec is compared with the actual state, not with the previous spec, so a value
//! that was never applied can be corrected.

use headwater_crds::Cluster;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;

use super::dereference::ObservedState;

/// Describes a change to an immutable setting and how to correct it, if the spec has one.
pub(super) fn violation(cluster: &Cluster, observed: &ObservedState) -> Option<String> {
    bucket_violation(cluster, observed).or_else(|| {
        observed
            .claims()
            .find_map(|claim| storage_class_violation(cluster, claim))
    })
}

fn bucket_violation(cluster: &Cluster, observed: &ObservedState) -> Option<String> {
    let bucket = observed.bucket.as_ref()?;
    let (problem, remedy) = match &cluster.spec.tier {
        None => (
            "spec.tier is not set".to_owned(),
            "set spec.tier again; to stop uploads, set spec.topicDefaults.tiering to false",
        ),
        Some(tier) if tier.refers_to(bucket) => return None,
        Some(tier) => (
            format!("spec.tier names {}", headwater_crds::bucket_of(&tier.url())),
            "restore the previous backend, bucket, prefix and account in spec.tier",
        ),
    };
    Some(format!(
        "{problem}, but the sealed segments are in {bucket}, and no broker could read them any more; {remedy}"
    ))
}

fn storage_class_violation(cluster: &Cluster, claim: &PersistentVolumeClaim) -> Option<String> {
    let requested = cluster.spec.storage.class_name.as_ref()?;
    let spec = claim.spec.as_ref()?;
    // An unbound claim has no data to preserve.
    spec.volume_name.as_ref()?;
    // A claim without a class was bound manually.
    let class = spec.storage_class_name.as_ref();
    let class = class.filter(|class| !class.is_empty())?;
    (requested != class).then(|| {
        format!(
            "spec.storage.className is {requested}, but the volume of claim {} is in class {class}, and volumes do not \
             move between classes; set spec.storage.className to {class}, or declare another Cluster",
            claim.name_any()
        )
    })
}
