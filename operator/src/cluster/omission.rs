//! If a topic default is removed from the spec, the built-in default applies. This module checks
//! that no records are deleted as a result. Only the retention time matters, because the built-in
//! retention size is unlimited.

use headwater_crds::{Cluster, ClusterSpec, Readiness, Reason};
use headwater_settings::TOPIC_SETTINGS;

use super::dereference::ObservedState;
use super::retained::{self, RETENTION_ANNOTATION};

pub(super) fn default_retention(spec: &ClusterSpec) -> Option<&String> {
    spec.topic_defaults
        .as_ref()?
        .retention
        .as_ref()?
        .time
        .as_ref()
}

/// Rejects a spec that omits the default retention while the current default is longer than the
/// built-in one.
pub(super) fn rejection(cluster: &Cluster, observed: &ObservedState) -> Option<Readiness> {
    if default_retention(&cluster.spec).is_some() {
        return None;
    }
    let setting = TOPIC_SETTINGS
        .iter()
        .find(|setting| setting.name == "retention_ms")?;
    // `forever` parses as a negative number.
    let parse_ms = |text: &str| {
        setting
            .form
            .parse(text)
            .ok()
            .map(|ms| u64::try_from(ms).unwrap_or(u64::MAX))
    };
    let last_valid = cluster.last_valid_spec();
    let longer = retained::recorded(observed, RETENTION_ANNOTATION)
        .chain(last_valid.as_ref().and_then(default_retention))
        .find(|time| parse_ms(time) > parse_ms(setting.default))?;
    Some(Readiness::Stalled {
        reason: Reason::FieldRequired,
        message: format!(
            "spec.topicDefaults.retention.time is not set, and its default would delete records; set \
             it to {longer} to keep them, or to {}",
            setting.default
        ),
    })
}
