//! The tier settings that Topics share with a Cluster's topic defaults.

use headwater_crds::LocalRetention;

/// Returns a field that cannot work without a tier. `tiering: false` is not one, because it holds
/// there too.
pub(crate) fn field_needing_tier(
    tiering: Option<bool>,
    local_retention: Option<&LocalRetention>,
) -> Option<&'static str> {
    if tiering == Some(true) {
        return Some("tiering");
    }
    local_retention.map(|_| "localRetention")
}
