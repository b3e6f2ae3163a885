//! Validates a User against its Cluster.

use headwater_crds::{Cluster, Readiness, Reason, User};
use kube::ResourceExt as _;

use crate::access::Declarer as _;
use crate::brokers::BrokerEndpoint;
use crate::context::ClusterLookup;
use crate::directory::Endpoints;

pub(super) struct ValidUser<'a> {
    pub(super) cluster: &'a Cluster,
    /// Has TLS.
    pub(super) endpoint: &'a BrokerEndpoint,
    /// PEM certificates that clients must trust.
    pub(super) ca: &'a str,
}

pub(super) fn validate<'a>(
    user: &User,
    cluster: &'a ClusterLookup,
    brokers: &'a Endpoints,
) -> Result<ValidUser<'a>, Readiness> {
    let stalled = |reason: Reason, message: String| Err(Readiness::Stalled { reason, message });
    let reconciling =
        |reason: Reason, message: String| Err(Readiness::Reconciling { reason, message });
    let (namespace, name) = user.cluster();
    let cluster = match cluster {
        ClusterLookup::Present(cluster) => cluster,
        ClusterLookup::Absent | ClusterLookup::CacheNotSynced => {
            let message = format!(
                "there is no Cluster {name} in namespace {namespace}; create it, or set another spec.clusterRef"
            );
            return reconciling(Reason::ClusterNotFound, message);
        }
        ClusterLookup::NamespaceNotManaged => {
            let message = format!(
                "no operator manages Clusters in namespace {namespace}; add it to clusterNamespaces in \
                 the chart's values, or set another spec.clusterRef.namespace"
            );
            return stalled(Reason::ClusterNotOperated, message);
        }
    };
    if !user.may_declare_in(cluster) {
        let message = format!(
            "Cluster {name} does not accept Users from namespace {}; add it to spec.topicNamespaces \
             of the Cluster",
            user.namespace().unwrap_or_default()
        );
        return stalled(Reason::NamespaceNotAllowed, message);
    }
    if cluster.spec.security.is_none() {
        let message = format!("Cluster {name} has no logins; add spec.security to it");
        return stalled(Reason::SecurityNotEnabled, message);
    }
    let endpoint = brokers.endpoint();
    let Some((endpoint, trust)) = endpoint.zip(endpoint.and_then(|it| it.trust.as_ref())) else {
        let message = format!(
            "Cluster {name} is not serving with TLS yet; `kubectl get clusters.headwater.dev {name} \
             -n {namespace} -o wide` shows why"
        );
        return reconciling(Reason::ClusterNotReady, message);
    };
    Ok(ValidUser {
        cluster,
        endpoint,
        ca: &trust.ca,
    })
}
