//! Decides, without I/O, what to do if clients trust a CA whose key the operator no longer has.
//! Switching to a new CA at once would cut them off. So the user must confirm twice, as for a
//! planned replacement: first to publish the new CA, and then to sign with it.

use headwater_crds::{Cluster, Readiness, Reason};
use kube::ResourceExt as _;

use super::authority::{ACTIVATE_ANNOTATION, REPLACE_ANNOTATION};
use super::authority_secret_name;
use crate::cluster::dereference::ObservedState;
use crate::cluster::retained::{self, CA_ANNOTATION};
use crate::secrets;

/// A key in the CA's Secret that marks a new CA as pending, and holds its fingerprint. A pending CA
/// may not sign certificates yet.
pub(super) const PENDING_KEY: &str = "pending";

pub(super) enum Step {
    /// Sign as usual. Clients trust the CA in the Secret, or do not trust any CA yet.
    Sign,
    /// Change nothing.
    Stall(Readiness),
    /// Mark the CA as pending, after creating it if necessary.
    Stage,
    /// Let clients trust the pending CA, and keep the brokers' certificate.
    Publish(Readiness),
    /// Remove the pending mark, and start signing with the new CA.
    Activate,
}

pub(super) fn next_step(cluster: &Cluster, observed: &ObservedState) -> Step {
    let name = cluster.name_any();
    let namespace = cluster.namespace().unwrap_or_default();
    let is_confirmed = |key: &str, ca: &String| cluster.annotations().get(key) == Some(ca);
    let stalled = |problem: &str, key: &str, ca: &str| Readiness::Stalled {
        reason: Reason::CaMissing,
        message: format!(
            "{problem} `kubectl annotate hwc {name} -n {namespace} --overwrite {key}={ca}`"
        ),
    };
    let certificates = &observed.certificates;
    let (own, _) = certificates.ca_fingerprints();
    let pending = certificates
        .authority_secret
        .as_ref()
        .and_then(|secret| secrets::bytes(secret, PENDING_KEY));
    if let Some(own) = own.as_ref().filter(|own| pending == Some(own.as_bytes())) {
        if is_confirmed(ACTIVATE_ANNOTATION, own) {
            return Step::Activate;
        }
        let problem = "a new CA is ready, but signs nothing yet; restart the applications so that they trust it, then run";
        return Step::Publish(stalled(problem, ACTIVATE_ANNOTATION, own));
    }
    let trusted = certificates.published_cas().unwrap_or_else(|| {
        let recorded = retained::recorded(observed, CA_ANNOTATION);
        recorded
            .flat_map(|list| list.split(','))
            .map(str::to_owned)
            .collect()
    });
    match trusted.first() {
        None => Step::Sign,
        Some(_) if own.is_some_and(|own| trusted.contains(&own)) => Step::Sign,
        Some(lost) if is_confirmed(REPLACE_ANNOTATION, lost) => Step::Stage,
        Some(lost) => {
            let problem = format!(
                "the Secret {} is missing or lacks the CA that clients trust, so the brokers' \
                 certificate cannot be renewed; restore that Secret, or spec.security.tls.secret if \
                 it was set. To publish a new CA instead, run",
                authority_secret_name(&name)
            );
            Step::Stall(stalled(&problem, REPLACE_ANNOTATION, lost))
        }
    }
}
