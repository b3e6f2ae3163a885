//! Validates a User against its Cluster.

use headwater_crds::{Cluster, Readiness, Reason, User};
use kube::ResourceExt as _;

use crate::brokers::BrokerEndpoint;
use crate::context::{ClusterLookup, cluster_not_ready};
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
    let (reference, namespace) = (user.cluster(), user.namespace().unwrap_or_default());
    let cluster = cluster.accepting(reference, "User", &namespace, "set another")?;
    if cluster.spec.security.is_none() {
        return Err(Readiness::Stalled {
            reason: Reason::SecurityNotEnabled,
            message: format!(
                "Cluster {} has no logins; add spec.security to it",
                reference.1
            ),
        });
    }
    let endpoint = brokers.endpoint();
    let Some((endpoint, trust)) = endpoint.zip(endpoint.and_then(|it| it.trust.as_ref())) else {
        return Err(cluster_not_ready(reference, "is not serving with TLS yet"));
    };
    Ok(ValidUser {
        cluster,
        endpoint,
        ca: &trust.ca,
    })
}
