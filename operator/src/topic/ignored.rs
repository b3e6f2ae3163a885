//! Finds the fields of a Topic that have no effect in its Cluster. Such a field does not keep the
//! other fields from being applied.

use headwater_crds::{Readiness, Reason, Topic};

use super::dereference::ObservedState;
use crate::context::{ClusterLookup, cluster_not_ready};
use crate::tiering::field_needing_tier;

/// If `applied` is `Ready` but the Topic has an ignored field, returns a state that reports the
/// field. Any other `applied` is returned unchanged, because it determines when to retry.
pub(super) fn check(topic: &Topic, observed: &ObservedState, applied: Readiness) -> Readiness {
    match (&applied, first_cause(topic, observed)) {
        (Readiness::Ready { message }, Some(cause)) => {
            cause.map_message(|cause| format!("{cause}. Unrelated fields are applied: {message}"))
        }
        _ => applied,
    }
}

fn first_cause(topic: &Topic, observed: &ObservedState) -> Option<Readiness> {
    let ClusterLookup::Present(cluster) = &observed.cluster else {
        return None;
    };
    let stalled = |reason, field: &str, section: &str| Readiness::Stalled {
        reason,
        message: format!(
            "spec.{field} has no effect, because Cluster {} has no spec.{section}; add that, or \
             remove the field",
            topic.cluster().1
        ),
    };
    if !topic.spec.allow.is_empty() {
        if cluster.spec.security.is_none() {
            return Some(stalled(Reason::SecurityNotEnabled, "allow", "security"));
        }
        if observed.brokers.endpoint()?.trust.is_none() {
            let problem = "is not serving with TLS yet, which spec.allow needs";
            return Some(cluster_not_ready(topic.cluster(), problem));
        }
    }
    let field = field_needing_tier(topic.spec.tiering, topic.spec.local_retention.as_ref())
        .filter(|_| cluster.spec.tier.is_none())?;
    Some(stalled(Reason::TierNotEnabled, field, "tier"))
}
