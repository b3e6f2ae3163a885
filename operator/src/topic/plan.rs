//! Pure comparison of the desired and actual topic, which yields the action to take.

use headwater_proto::v1;
use headwater_settings::{Setting, TOPIC_SETTINGS};

use super::fields::{FieldGroup, is_copied_by_mirrors};
use super::validate::ValidTopic;

/// The action to take on a topic.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    /// The topic is up to date.
    Nothing(v1::Topic),
    Create(v1::Topic),
    /// Update the topic, unless it has changed since it was read.
    Update {
        /// The desired topic, with the revision that was read.
        desired: v1::Topic,
        /// The update mask.
        paths: Vec<String>,
        /// Human-readable summary of the changes.
        summary: String,
    },
}

/// Compares the desired and actual topic. A decrease of the partition count is a change too, which
/// the cluster rejects.
pub(super) fn plan(valid: &ValidTopic, actual: Option<v1::Topic>) -> Step {
    let Some(actual) = actual else {
        return Step::Create(v1::Topic {
            name: valid.name.clone(),
            partitions: valid.partitions,
            replication_factor: valid
                .replication_factor
                .unwrap_or(valid.replication_factor_default),
            config: Some(valid.config),
            ..v1::Topic::default()
        });
    };
    let (current, desired) = (actual.config.unwrap_or_default(), &valid.config);
    let mut changes = Vec::new();
    let mut change = |path: &str, field: &str, from: String, to: String| {
        let is_skipped = valid
            .skipped
            .iter()
            .any(|it| it.group == FieldGroup::of(path));
        let is_mirrored = valid.mirror.is_some() && is_copied_by_mirrors(path);
        if from != to && !is_skipped && !is_mirrored {
            changes.push((path.to_owned(), format!("{field} from {from} to {to}")));
        }
    };
    let (from, to) = (actual.partitions, valid.partitions);
    let field = "partitions";
    change(field, field, from.to_string(), to.to_string());
    if let Some(to) = valid.replication_factor {
        let from = actual.replication_factor.to_string();
        change(
            "replication_factor",
            "replicationFactor",
            from,
            to.to_string(),
        );
    }
    let is_declared =
        |it: &&Setting| valid.declares_compaction || !it.field.starts_with("compaction.");
    for setting in TOPIC_SETTINGS.iter().filter(is_declared) {
        let text = |config: &v1::TopicConfig| {
            config
                .get(setting)
                .map_or("default".to_owned(), |number| setting.form.format(number))
        };
        change(setting.path, setting.field, text(&current), text(desired));
    }
    if changes.is_empty() {
        return Step::Nothing(actual);
    }
    let (paths, summary): (Vec<String>, Vec<String>) = changes.into_iter().unzip();
    Step::Update {
        desired: v1::Topic {
            name: valid.name.clone(),
            partitions: valid.partitions,
            config: Some(valid.config),
            replication_factor: valid.replication_factor.unwrap_or(0),
            revision: actual.revision,
            ..v1::Topic::default()
        },
        paths,
        summary: summary.join(", "),
    }
}
