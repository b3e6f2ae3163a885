//! The tier settings that Topics share with a Cluster's topic defaults.

use headwater_crds::LocalRetention;

/// `tiering: false` also holds in a cluster without a tier.
pub(crate) fn field_needing_tier(
    tiering: Option<bool>,
    local_retention: Option<&LocalRetention>,
) -> Option<&'static str> {
    if tiering == Some(true) {
        return Some("tiering");
    }
    local_retention.map(|_| "localRetention")
}
