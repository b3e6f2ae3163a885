//! The Kubernetes objects of a support bundle. Secrets are never requested.

use std::collections::BTreeSet;
use std::fmt::Debug;

use headwater_crds::{Cluster, Mirror, Topic};
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{
    ConfigMap, Event, PersistentVolumeClaim, Pod, Service, ServiceAccount,
};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::ListParams;
use kube::core::NamespaceResourceScope;
use kube::{Resource, ResourceExt as _};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::bundle::Bundle;
use crate::kubernetes::Kubernetes;
use crate::kubernetes::brokers::{BROKER_LABELS, INSTANCE_LABEL};

/// Labels that the chart sets on the operator, regardless of the release name.
const OPERATOR_LABELS: &str =
    "app.kubernetes.io/part-of=headwater,app.kubernetes.io/component=operator";

trait NamespacedObject:
    Resource<DynamicType = (), Scope = NamespaceResourceScope>
    + Clone
    + Debug
    + DeserializeOwned
    + Serialize
{
}
impl<K> NamespacedObject for K where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
        + Clone
        + Debug
        + DeserializeOwned
        + Serialize
{
}

/// The pods among the collected objects.
pub(super) struct Pods {
    pub(super) brokers: Vec<Pod>,
    pub(super) operators: Vec<Pod>,
}

/// Adds the Cluster, its Topics and Mirrors, the objects created for the Cluster, the operator, and the events
/// of all these objects.
pub(super) async fn collect(
    kubernetes: &Kubernetes,
    cluster: &Cluster,
    bundle: &mut Bundle,
) -> Pods {
    let (namespace, name) = (cluster.namespace().unwrap_or_default(), cluster.name_any());
    let mut collector = Collector {
        kubernetes,
        bundle,
        namespace: &namespace,
        added_objects: BTreeSet::new(),
    };
    collector.add("cluster", std::slice::from_ref(cluster));
    let mut topics: Vec<Topic> = collector.list_all_namespaces(&ListParams::default()).await;
    topics.retain(|topic| topic.cluster() == (namespace.as_str(), name.as_str()));
    collector.add("topics", &topics);
    let mirrors = collector
        .list(Some(&namespace), &ListParams::default())
        .await;
    let mut mirrors: Vec<Mirror> = mirrors.unwrap_or_default();
    mirrors.retain(|mirror| mirror.cluster() == (namespace.as_str(), name.as_str()));
    collector.add("mirrors", &mirrors);

    let owned = ListParams::default().labels(&format!("{BROKER_LABELS},{INSTANCE_LABEL}={name}"));
    let brokers = collector.add_kind::<Pod>(&owned).await;
    collector.add_kind::<StatefulSet>(&owned).await;
    collector.add_kind::<PersistentVolumeClaim>(&owned).await;
    collector.add_kind::<ConfigMap>(&owned).await;
    collector.add_kind::<Service>(&owned).await;
    collector.add_kind::<ServiceAccount>(&owned).await;
    collector.add_kind::<NetworkPolicy>(&owned).await;
    collector.add_kind::<PodDisruptionBudget>(&owned).await;

    let operator = ListParams::default().labels(OPERATOR_LABELS);
    let deployments: Vec<Deployment> = collector.list_all_namespaces(&operator).await;
    collector.add("operator-deployments", &deployments);
    let operators: Vec<Pod> = collector.list_all_namespaces(&operator).await;
    collector.add("operator-pods", &operators);

    collector.add_events().await;
    Pods { brokers, operators }
}

struct Collector<'a> {
    kubernetes: &'a Kubernetes,
    bundle: &'a mut Bundle,
    /// The Cluster's namespace.
    namespace: &'a str,
    /// Namespace, kind and name of each object in the bundle.
    added_objects: BTreeSet<[String; 3]>,
}

impl Collector<'_> {
    fn add<K: NamespacedObject>(&mut self, file: &str, objects: &[K]) {
        let key = |object: &K| {
            [
                object.namespace().unwrap_or_default(),
                K::kind(&()).into_owned(),
                object.name_any(),
            ]
        };
        self.added_objects.extend(objects.iter().map(key));
        if !objects.is_empty() {
            self.bundle
                .add_yaml(&format!("resources/{file}.yaml"), Ok(json!(objects)));
        }
    }

    async fn add_kind<K: NamespacedObject>(&mut self, params: &ListParams) -> Vec<K> {
        let objects = self
            .list(Some(self.namespace), params)
            .await
            .unwrap_or_default();
        self.add(&K::plural(&()), &objects);
        objects
    }

    async fn add_events(&mut self) {
        let namespaces: BTreeSet<_> = self
            .added_objects
            .iter()
            .map(|[namespace, ..]| namespace.clone())
            .collect();
        let mut events: Vec<Event> = Vec::new();
        for namespace in &namespaces {
            let listed = self.list(Some(namespace), &ListParams::default()).await;
            events.extend(listed.unwrap_or_default());
        }
        events.retain(|event| {
            let object = event.involved_object.clone();
            let key = [event.namespace(), object.kind, object.name];
            self.added_objects
                .contains(&key.map(Option::unwrap_or_default))
        });
        self.add("events", &events);
    }

    /// Lists objects in all namespaces, falling back to the Cluster's namespace on failure.
    async fn list_all_namespaces<K: NamespacedObject>(&mut self, params: &ListParams) -> Vec<K> {
        match self.list(None, params).await {
            Some(objects) => objects,
            None => self
                .list(Some(self.namespace), params)
                .await
                .unwrap_or_default(),
        }
    }

    async fn list<K: NamespacedObject>(
        &mut self,
        namespace: Option<&str>,
        params: &ListParams,
    ) -> Option<Vec<K>> {
        let listed = self
            .kubernetes
            .list(&K::plural(&()), namespace, params)
            .await;
        let scope = namespace.map_or("all namespaces".to_owned(), |name| {
            format!("namespace {name}")
        });
        self.bundle.ok_or_record_error(&scope, listed)
    }
}
