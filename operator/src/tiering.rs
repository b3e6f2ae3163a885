//! The tier settings that Topics share with a Cluster's topic defaults.

use headwater_crds::LocalRetention;

/// Returns the name of a field that is set and cannot work without a tier. `tiering: false` does
/// not count, because a cluster without a tier satisfies it.
pub(crate) fn field_needing_tier(
    tiering: Option<bool>,
    local_retention: Option<&LocalRetention>,
) -> Option<&'static str> {
    if tiering == Some(true) {
        return Some("tiering");
    }
    local_retention.map(|_| "localRetention")
}
