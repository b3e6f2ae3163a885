//! Publishes an event that describes how a config change will affect stored records, before the
//! change is requested. The update succeeds only if the topic still has the revision that was read,
//! so the described effect is the one that occurs.

use headwater_crds::Topic;
use headwater_proto::v1;
use headwater_settings::{RETENTION_PATHS, Units, delete_effect, format_time, tiering_effect};

use super::status::format_quantity;
use crate::context::Context;
use crate::events;

/// The event's reason.
const EVENT_REASON: &str = "RetentionChanges";

/// Formats durations and sizes as in a resource spec.
pub(super) const UNITS: Units = Units {
    time: format_time,
    size: format_quantity,
};

/// The event that describes the effect of a config change on stored records.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Notice {
    pub(super) note: String,
    /// Whether to publish a warning, because the change uses disk space or deletes records.
    pub(super) is_warning: bool,
}

/// Returns whether an update of the fields in `paths` may affect stored records.
pub(super) fn may_affect_records(paths: &[String]) -> bool {
    paths
        .iter()
        .any(|path| RETENTION_PATHS.contains(&path.as_str()))
}

/// Describes the effect of changing the effective config from `before` to `after`, or returns
/// `None` if there is none.
pub(super) fn notice(
    before: &v1::TopicConfig,
    after: &v1::TopicConfig,
    has_tier: bool,
) -> Option<Notice> {
    let (before, after) = ((*before).into(), (*after).into());
    let deletion_effect = delete_effect(&before, &after, UNITS);
    let tier_effect = tiering_effect(&before, &after, UNITS).filter(|_| has_tier);
    let is_warning = deletion_effect.is_some()
        || tier_effect
            .as_ref()
            .is_some_and(|effect| effect.needs_confirmation);
    let descriptions: Vec<String> = deletion_effect
        .into_iter()
        .chain(tier_effect)
        .map(|effect| effect.description)
        .collect();
    (!descriptions.is_empty()).then(|| Notice {
        note: descriptions.join("; "),
        is_warning,
    })
}

impl Notice {
    /// Publishes the notice as an event on the Topic.
    pub(super) async fn publish(self, context: &Context, topic: &Topic) {
        if self.is_warning {
            events::warning(context, topic, EVENT_REASON, self.note).await
        } else {
            events::normal(context, topic, EVENT_REASON, self.note).await
        }
    }
}
