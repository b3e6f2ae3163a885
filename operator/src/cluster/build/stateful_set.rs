//! Builds the StatefulSet, with one pod and one claim per broker. It uses `OnDelete`, so it never
//! restarts pods by itself.

use std::collections::BTreeMap;

use headwater_crds::Cluster;
use k8s_openapi::api::apps::v1::{
    StatefulSet, StatefulSetPersistentVolumeClaimRetentionPolicy, StatefulSetSpec,
    StatefulSetUpdateStrategy,
};
use k8s_openapi::api::core::v1::{
    PersistentVolumeClaim, PersistentVolumeClaimSpec, VolumeResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use kube::ResourceExt as _;

use super::DATA_VOLUME;
use super::network::headless_name;
use crate::cluster::retained::DeclaredKeys;
use crate::cluster::validate::ValidCluster;

/// Builds the StatefulSet with claims of `size`.
pub(in crate::cluster) fn stateful_set(
    cluster: &Cluster,
    valid: &ValidCluster,
    size: &str,
) -> StatefulSet {
    let keep = || Some("Retain".to_owned());
    StatefulSet {
        metadata: super::metadata(cluster, &valid.name),
        spec: Some(StatefulSetSpec {
            replicas: Some(valid.pod_count),
            service_name: Some(headless_name(&valid.name)),
            selector: super::label_selector(&valid.name),
            pod_management_policy: Some("Parallel".to_owned()),
            update_strategy: Some(StatefulSetUpdateStrategy {
                type_: Some("OnDelete".to_owned()),
                rolling_update: None,
            }),
            persistent_volume_claim_retention_policy: Some(
                StatefulSetPersistentVolumeClaimRetentionPolicy {
                    when_deleted: keep(),
                    when_scaled: keep(),
                },
            ),
            template: super::pod::template(cluster, valid),
            volume_claim_templates: Some(vec![claim(cluster, size)]),
            ..StatefulSetSpec::default()
        }),
        status: None,
    }
}

/// Builds the claim template. Its labels stay on the claims, so they can be found after all other
/// objects are deleted.
fn claim(cluster: &Cluster, size: &str) -> PersistentVolumeClaim {
    let request = ("storage".to_owned(), Quantity(size.to_owned()));
    PersistentVolumeClaim {
        metadata: claim_metadata(cluster),
        spec: Some(PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".to_owned()]),
            storage_class_name: cluster.spec.storage.class_name.clone(),
            resources: Some(VolumeResourceRequirements {
                requests: Some(BTreeMap::from([request])),
                limits: None,
            }),
            ..PersistentVolumeClaimSpec::default()
        }),
        status: None,
    }
}

pub(in crate::cluster) fn claim_metadata(cluster: &Cluster) -> ObjectMeta {
    let storage = &cluster.spec.storage;
    let (mut labels, mut annotations) = (storage.labels.clone(), storage.annotations.clone());
    labels.extend(super::labels(&cluster.name_any()));
    annotations.extend(DeclaredKeys::of(storage).annotation());
    ObjectMeta {
        name: Some(DATA_VOLUME.to_owned()),
        labels: Some(labels),
        annotations: super::none_if_empty(annotations),
        ..ObjectMeta::default()
    }
}
