//! The check that the tier's bucket stays the same. The spec is compared with the actual state, not
//! with the previous spec, so a value that was never applied can be corrected.

use headwater_crds::Cluster;

use super::dereference::ObservedState;

/// Describes a change of the bucket and how to correct it, if the spec has one.
pub(super) fn violation(cluster: &Cluster, observed: &ObservedState) -> Option<String> {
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
