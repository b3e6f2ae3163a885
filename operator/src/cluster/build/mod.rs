//! Pure functions that build the child resources of a valid Cluster.

mod network;
mod pod;
mod security;
mod spread;
mod stateful_set;

use std::collections::BTreeMap;

use headwater_crds::{BROKERS_MAX, Cluster, admin_account_name};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, ServiceAccount};
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{
    LabelSelector, LabelSelectorRequirement, ObjectMeta,
};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::{Resource as _, ResourceExt as _};
use serde_json::Value;

pub(super) use self::network::external_name;
pub(super) use self::pod::BROKER_CONTAINER;
pub(super) use self::pod::{CONFIGURATION_ANNOTATION, USER_ID, pod_labels};
pub(crate) use self::pod::{digest, mirror_secret_name, mounts_mirror_sources};
pub(super) use self::spread::predates_anti_affinity;
pub(super) use self::stateful_set::{claim_metadata, stateful_set};
use super::budget::Budget;
use super::validate::ValidCluster;
use crate::secrets;

/// Label with the name of the Cluster.
pub(super) const INSTANCE_LABEL: &str = "app.kubernetes.io/instance";
/// Selects every child of every Cluster.
pub(super) const MANAGED_SELECTOR: &str = "app.kubernetes.io/managed-by=headwater-operator";
/// Label with the zone of a node.
pub(super) const ZONE_LABEL: &str = "topology.kubernetes.io/zone";
/// Label with the host name of a node, which may differ from the name of the Node.
pub(super) const HOSTNAME_LABEL: &str = "kubernetes.io/hostname";
/// The StatefulSet controller sets this label on each pod.
pub(super) const POD_NAME_LABEL: &str = "statefulset.kubernetes.io/pod-name";
/// Value of the `app.kubernetes.io/managed-by` label.
const MANAGED_BY: &str = "headwater-operator";
/// Name of the volume, and prefix of the claim's name.
const DATA_VOLUME: &str = "data";
/// Key of the configuration file in the ConfigMap.
const CONFIGURATION_FILE: &str = "broker.yaml";
/// Key of the value of `security.login` in the ConfigMap.
const LOGIN_KEY: &str = "login";

/// Port for gRPC clients.
const CLIENT_PORT: i32 = 7650;
const KAFKA_PORT: i32 = 9092;
/// Port for gRPC and Kafka clients outside Kubernetes.
const EXTERNAL_PORT: i32 = 7653;
/// Port for the operator and other brokers.
const INTERNAL_PORT: i32 = super::dereference::INTERNAL_PORT as i32;
/// Port for metrics and health checks.
const HTTP_PORT: i32 = 7680;

/// Names of all pods that a cluster can have, by ordinal.
pub(super) fn pod_names(cluster: &str) -> impl Iterator<Item = String> {
    (0..BROKERS_MAX).map(move |ordinal| format!("{cluster}-{ordinal}"))
}

/// Returns the name of the claim that the StatefulSet controller creates for a pod.
pub(super) fn claim_name(pod: &str) -> String {
    format!("{DATA_VOLUME}-{pod}")
}

/// Returns the stable DNS name of a pod.
pub(super) fn host_name(cluster: &Cluster, pod: &str) -> String {
    let service = network::headless_name(&cluster.name_any());
    let namespace = cluster.namespace().unwrap_or_default();
    format!("{pod}.{service}.{namespace}.svc")
}

/// Returns the address at which other brokers reach a pod.
pub(super) fn internal_address(cluster: &Cluster, pod: &str) -> String {
    format!("{}:{INTERNAL_PORT}", host_name(cluster, pod))
}

/// Returns the settings that make a broker listen on both IP families. The Kafka port follows the
/// client port.
pub(super) fn ipv6_listeners() -> [(&'static str, String); 3] {
    let ports = [
        ("listen.client", CLIENT_PORT),
        ("listen.internal", INTERNAL_PORT),
        ("listen.http", HTTP_PORT),
    ];
    ports.map(|(key, port)| (key, format!("[::]:{port}")))
}

/// Returns the annotations that keep Argo CD from pruning an object without an owner. It takes such an
/// object for its own if an Application has the name of the Cluster.
pub(super) fn retention_annotations() -> BTreeMap<String, String> {
    let annotations = [
        (
            "argocd.argoproj.io/sync-options",
            "Prune=false,Delete=false",
        ),
        ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
    ];
    annotations
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into()
}

/// Returns the label selector for a cluster's pods and claims.
pub(super) fn selector(cluster: &str) -> String {
    let labels = selector_labels(cluster);
    let pairs: Vec<String> = labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    pairs.join(",")
}

fn selector_labels(cluster: &str) -> BTreeMap<String, String> {
    let pair = |key: &str, value: &str| (key.to_owned(), value.to_owned());
    BTreeMap::from([
        pair("app.kubernetes.io/name", "headwater"),
        pair(INSTANCE_LABEL, cluster),
        pair("app.kubernetes.io/component", "broker"),
    ])
}

/// Returns the labels of every child. They omit the version, because changing it would update every
/// child and, through the pod template, restart the brokers.
fn labels(cluster: &str) -> BTreeMap<String, String> {
    let mut labels = selector_labels(cluster);
    labels.insert(
        "app.kubernetes.io/managed-by".to_owned(),
        MANAGED_BY.to_owned(),
    );
    labels.insert(
        "app.kubernetes.io/part-of".to_owned(),
        "headwater".to_owned(),
    );
    labels
}

/// Returns the metadata of a child that is owned by, and deleted with, the Cluster.
fn metadata(cluster: &Cluster, name: &str) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.to_owned()),
        namespace: cluster.namespace(),
        labels: Some(labels(&cluster.name_any())),
        owner_references: cluster.controller_owner_ref(&()).map(|owner| vec![owner]),
        ..ObjectMeta::default()
    }
}

fn label_selector(cluster: &str) -> LabelSelector {
    LabelSelector {
        match_labels: Some(selector_labels(cluster)),
        match_expressions: None,
    }
}

/// Returns `None` for an empty map, so that it is omitted and not mistaken for drift.
fn none_if_empty<K, V>(map: BTreeMap<K, V>) -> Option<BTreeMap<K, V>> {
    (!map.is_empty()).then_some(map)
}

/// Builds the children in apply order, except for the StatefulSet and the disruption budget, which
/// depend on observed state.
pub(super) fn supporting_resources(
    cluster: &Cluster,
    valid: &ValidCluster,
) -> serde_json::Result<Vec<Value>> {
    let mut children = vec![
        serde_json::to_value(service_account(cluster, valid))?,
        serde_json::to_value(config_map(cluster, valid))?,
        serde_json::to_value(network::client_service(cluster, valid))?,
        serde_json::to_value(network::headless_service(cluster, valid))?,
        serde_json::to_value(network::policy(cluster, valid))?,
    ];
    if valid.security.is_some() {
        children.push(serde_json::to_value(admin_account(cluster, valid))?);
        if let Some(external) = &cluster.spec.external {
            children.push(serde_json::to_value(network::external_service(
                cluster, external,
            ))?);
        }
    }
    Ok(children)
}

/// Builds the ServiceAccount whose tokens administer the cluster. It has no Kubernetes permissions.
fn admin_account(cluster: &Cluster, valid: &ValidCluster) -> ServiceAccount {
    ServiceAccount {
        metadata: metadata(cluster, &admin_account_name(&valid.name)),
        automount_service_account_token: Some(false),
        ..ServiceAccount::default()
    }
}

/// Builds the brokers' ServiceAccount. Brokers never call the API server, so it has no permissions
/// and no token.
fn service_account(cluster: &Cluster, valid: &ValidCluster) -> ServiceAccount {
    let pod = cluster.spec.pod.clone().unwrap_or_default();
    ServiceAccount {
        metadata: ObjectMeta {
            annotations: none_if_empty(pod.service_account_annotations),
            ..metadata(cluster, &valid.name)
        },
        automount_service_account_token: Some(false),
        ..ServiceAccount::default()
    }
}

fn config_map(cluster: &Cluster, valid: &ValidCluster) -> ConfigMap {
    let file = (CONFIGURATION_FILE.to_owned(), valid.configuration.clone());
    let login = valid.security.as_ref().map(|it| {
        if it.requires_login {
            "required"
        } else {
            "optional"
        }
    });
    let login = login.map(|it| (LOGIN_KEY.to_owned(), it.to_owned()));
    ConfigMap {
        metadata: metadata(cluster, &valid.name),
        data: Some([file].into_iter().chain(login).collect()),
        ..ConfigMap::default()
    }
}

pub(super) fn disruption_budget(cluster: &Cluster, budget: &Budget) -> PodDisruptionBudget {
    let name = cluster.name_any();
    let (max_unavailable, left_out) = match budget {
        Budget::Closed => (0, None),
        Budget::Only(pod) => (0, Some(pod)),
        Budget::AnyOne { max_unavailable } => (*max_unavailable, None),
    };
    let left_out = left_out.map(|pod| LabelSelectorRequirement {
        key: POD_NAME_LABEL.to_owned(),
        operator: "NotIn".to_owned(),
        values: Some(vec![pod.clone()]),
    });
    let selector = LabelSelector {
        // Present even if empty, so that an expression that a user has added counts as drift.
        match_expressions: Some(left_out.into_iter().collect()),
        ..label_selector(&name)
    };
    PodDisruptionBudget {
        metadata: metadata(cluster, &name),
        spec: Some(PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(max_unavailable)),
            selector: Some(selector),
            unhealthy_pod_eviction_policy: Some("AlwaysAllow".to_owned()),
            ..PodDisruptionBudgetSpec::default()
        }),
        ..PodDisruptionBudget::default()
    }
}

pub(crate) fn owned_secret<'a>(
    cluster: &Cluster,
    name: &str,
    values: impl IntoIterator<Item = (&'a str, String)>,
) -> Secret {
    Secret {
        metadata: metadata(cluster, name),
        data: Some(secrets::data(values)),
        type_: Some("Opaque".to_owned()),
        ..Secret::default()
    }
}

/// Builds a Secret without an owner, which outlives the Cluster as the claims do.
pub(super) fn retained_secret<'a>(
    cluster: &Cluster,
    name: &str,
    values: impl IntoIterator<Item = (&'a str, String)>,
) -> Secret {
    let mut secret = owned_secret(cluster, name, values);
    secret.metadata.owner_references = None;
    secret.metadata.annotations = Some(retention_annotations());
    secret
}

/// Returns the configuration digest in a StatefulSet's pod template.
pub(super) fn configuration_digest_of(set: &StatefulSet) -> Option<&String> {
    let metadata = set.spec.as_ref()?.template.metadata.as_ref()?;
    metadata.annotations.as_ref()?.get(CONFIGURATION_ANNOTATION)
}

/// Returns the memory limit in a StatefulSet's pod template.
pub(super) fn memory_limit_of(set: &StatefulSet) -> Option<&str> {
    let pod = set.spec.as_ref()?.template.spec.as_ref()?;
    let resources = pod.containers.first()?.resources.as_ref()?;
    let memory = resources.limits.as_ref()?.get("memory")?;
    Some(&memory.0)
}

/// Returns the image in a StatefulSet's pod template.
pub(super) fn image_of(set: &StatefulSet) -> Option<String> {
    let pod = set.spec.as_ref()?.template.spec.as_ref()?;
    pod.containers.first()?.image.clone()
}

/// Returns whether an object has all the labels of the cluster's children.
pub(super) fn belongs_to_cluster(object: &impl kube::ResourceExt, cluster: &str) -> bool {
    let has = |(key, value): (&String, &String)| object.labels().get(key) == Some(value);
    labels(cluster).iter().all(has)
}
