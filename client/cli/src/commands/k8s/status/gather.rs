//! Reads the objects of Clusters from Kubernetes.

use headwater_crds::{Cluster, Topic};
use k8s_openapi::api::core::v1::{Event, PersistentVolumeClaim, Pod};
use kube::ResourceExt as _;
use kube::api::ListParams;

use crate::failure::Failure;
use crate::kubernetes::brokers::BROKER_LABELS;
use crate::kubernetes::lease::{Operator, operators};
use crate::kubernetes::{Kubernetes, Refusal};

/// The Kubernetes objects that belong to the selected Clusters.
#[derive(Debug, Default)]
pub(super) struct Findings {
    pub(super) clusters: Vec<Cluster>,
    /// Topics of all readable namespaces.
    pub(super) topics: Vec<Topic>,
    /// The broker pods of the clusters' namespaces.
    pub(super) pods: Vec<Pod>,
    /// All claims of the clusters' namespaces.
    pub(super) claims: Vec<PersistentVolumeClaim>,
    /// All warnings of the clusters' namespaces.
    pub(super) events: Vec<Event>,
    /// `None` if Leases are not readable.
    pub(super) operators: Option<Vec<Operator>>,
    /// One message per failed read, with its cause.
    pub(super) unread: Vec<String>,
}

impl Findings {
    /// Returns the objects of a successful read. Otherwise records the error and returns none.
    fn read<T>(&mut self, what: &str, read: Result<Vec<T>, Refusal>) -> Vec<T> {
        read.unwrap_or_else(|refusal| {
            let Failure {
                what: failed, why, ..
            } = refusal.failure;
            let why = why.unwrap_or(failed);
            self.unread.push(format!("{what} could not be read: {why}"));
            Vec::new()
        })
    }
}

/// Reads all objects related to the Clusters. Failed reads are recorded in the result.
pub(super) async fn gather(kubernetes: &Kubernetes, clusters: Vec<Cluster>) -> Findings {
    let mut namespaces: Vec<_> = clusters
        .iter()
        .filter_map(|cluster| cluster.namespace())
        .collect();
    namespaces.sort();
    namespaces.dedup();
    let mut findings = Findings {
        clusters,
        operators: operators(kubernetes).await.ok(),
        ..Findings::default()
    };
    let all = ListParams::default();
    let everywhere = kubernetes.list::<Topic>("Topics", None, &all).await;
    let topics_by_namespace = everywhere.is_err();
    findings.topics = findings.read("Topics of all namespaces", everywhere);
    for namespace in &namespaces {
        let place = Some(namespace.as_str());
        let brokers = ListParams::default().labels(BROKER_LABELS);
        let warnings = ListParams::default().fields("type=Warning");
        let (pods, claims, events) = futures::join!(
            kubernetes.list("pods", place, &brokers),
            kubernetes.list("volume claims", place, &all),
            kubernetes.list("events", place, &warnings),
        );
        let named = |what: &str| format!("{what} of namespace {namespace}");
        let pods = findings.read(&named("pods"), pods);
        findings.pods.extend(pods);
        let claims = findings.read(&named("volume claims"), claims);
        findings.claims.extend(claims);
        let events = findings.read(&named("events"), events);
        findings.events.extend(events);
        if topics_by_namespace {
            let topics = kubernetes.list("Topics", place, &all).await;
            let topics = findings.read(&named("Topics"), topics);
            findings.topics.extend(topics);
        }
    }
    findings
}
