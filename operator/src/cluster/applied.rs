//! What stays as it was applied: the bucket of the tier and the StorageClass of the volume. Pure. A Cluster is held
//! against what there is, and not against what it asked for before: what was never applied can be corrected.

use headwater_crds::Cluster;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;

use super::dereference::Found;

/// What a Cluster asks for in the place of something that stays, and how to correct it.
pub(super) fn contradiction(cluster: &Cluster, found: &Found) -> Option<String> {
    another_bucket(cluster, found).or_else(|| {
        found
            .claims()
            .find_map(|claim| another_class(cluster, claim))
    })
}

fn another_bucket(cluster: &Cluster, found: &Found) -> Option<String> {
    let bucket = found.bucket.as_ref()?;
    let (wrong, remedy) = match &cluster.spec.tier {
        None => (
            "spec.tier is not set".to_owned(),
            "set spec.tier again; to upload nothing more, set spec.topicDefaults.tiering to false",
        ),
        Some(tier) if tier.leads_to(bucket) => return None,
        Some(tier) => (
            format!("spec.tier names {}", headwater_crds::bucket_of(&tier.url())),
            "set backend, bucket, prefix and account of spec.tier to that again",
        ),
    };
    Some(format!(
        "{wrong}, but the sealed segments are in {bucket}, and no broker could read them any more; {remedy}"
    ))
}

fn another_class(cluster: &Cluster, claim: &PersistentVolumeClaim) -> Option<String> {
    let asked = cluster.spec.storage.class_name.as_ref()?;
    let spec = claim.spec.as_ref()?;
    // Without a volume there is nothing to keep.
    spec.volume_name.as_ref()?;
    // Without a class it was bound by hand.
    let class = spec.storage_class_name.as_ref();
    let class = class.filter(|class| !class.is_empty())?;
    (asked != class).then(|| {
        format!(
            "spec.storage.className is {asked}, but the volume of claim {} is in class {class}, and volumes do not \
             move between classes; set spec.storage.className to {class}, or declare another Cluster",
            claim.name_any()
        )
    })
}
