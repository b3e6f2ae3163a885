//! State shared by all reconciliations.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use headwater_crds::{Cluster, Topic, User};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::Api;
use kube::runtime::events::{Recorder, Reporter};
use kube::runtime::reflector::{ObjectRef, Store};
use tokio::sync::Notify;

use crate::brokers::Brokers;
use crate::directory::Directory;
use crate::metrics::Metrics;

/// The operator's startup settings.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The operator's own namespace.
    pub namespace: String,
    /// Namespaces whose Clusters the operator manages.
    pub cluster_namespaces: Vec<String>,
    /// Broker image for Clusters that do not specify one.
    pub default_image: String,
    /// Whether new Clusters need `spec.security`.
    pub requires_security: bool,
}

impl Settings {
    /// Returns whether the operator manages Clusters in `namespace`.
    pub(crate) fn manages_namespace(&self, namespace: &str) -> bool {
        self.cluster_namespaces
            .iter()
            .any(|operated| operated == namespace)
    }
}

/// The result of looking up a Cluster in the watch cache.
#[derive(Clone, Debug)]
pub(crate) enum ClusterLookup {
    /// This operator does not manage the namespace.
    NamespaceNotManaged,
    /// The initial list of the namespace has not completed, so the result is unknown.
    CacheNotSynced,
    Absent,
    Present(Arc<Cluster>),
}

/// State shared by all reconciliations.
pub struct Context {
    pub client: kube::Client,
    pub settings: Settings,
    pub brokers: Arc<dyn Brokers>,
    /// The broker endpoints of each cluster.
    pub directory: Directory,
    pub recorder: Recorder,
    pub metrics: Metrics,
    /// Cluster caches by managed namespace. Each is set after its initial list.
    pub clusters: HashMap<String, OnceLock<Store<Cluster>>>,
    /// The Topic cache. Set after its initial list.
    pub topics: OnceLock<Store<Topic>>,
    /// The User cache. Set after its initial list.
    pub users: OnceLock<Store<User>>,
    /// Notified when a resource may have lost the right to its password or rules.
    pub access_changed: Notify,
}

impl Context {
    /// Creates a context whose caches are not set yet.
    pub fn new(
        client: kube::Client,
        settings: Settings,
        brokers: Arc<dyn Brokers>,
        metrics: Metrics,
    ) -> Arc<Context> {
        let reporter = Reporter {
            controller: "headwater-operator".to_owned(),
            instance: Some(crate::lease::default_identity()),
        };
        let namespaces = settings.cluster_namespaces.iter().cloned();
        Arc::new(Context {
            clusters: namespaces
                .map(|namespace| (namespace, OnceLock::new()))
                .collect(),
            recorder: Recorder::new(client.clone(), reporter),
            client,
            settings,
            brokers,
            directory: Directory::default(),
            metrics,
            topics: OnceLock::new(),
            users: OnceLock::new(),
            access_changed: Notify::new(),
        })
    }

    /// Looks up a Cluster in the cache.
    pub(crate) fn cluster(&self, namespace: &str, name: &str) -> ClusterLookup {
        let Some(store) = self.clusters.get(namespace) else {
            return ClusterLookup::NamespaceNotManaged;
        };
        match store.get() {
            None => ClusterLookup::CacheNotSynced,
            Some(store) => match store.get(&ObjectRef::new(name).within(namespace)) {
                Some(cluster) => ClusterLookup::Present(cluster),
                None => ClusterLookup::Absent,
            },
        }
    }

    /// Returns whether a namespace is terminating or deleted. Returns false if the request fails.
    pub(crate) async fn is_namespace_terminating(&self, namespace: &str) -> bool {
        let namespaces: Api<Namespace> = Api::all(self.client.clone());
        match namespaces.get_opt(namespace).await {
            Ok(Some(namespace)) => namespace.metadata.deletion_timestamp.is_some(),
            Ok(None) => true,
            Err(_) => false,
        }
    }

    /// Returns all cached Topics.
    pub fn all_topics(&self) -> Vec<Arc<Topic>> {
        self.topics.get().map(Store::state).unwrap_or_default()
    }
}
