//! Compares a queue's settings with the source's.

use std::collections::BTreeMap;

use headwater_core::metadata::{AlterGroupSettings, GROUP_KEYS, QueueSettings, stored_group_key};
use headwater_core::names::{GroupKey, TopicName};

use crate::error::MirrorError;
use crate::host::Host;
use crate::source::{SourceQueue, SourceSetting};

/// The dead-letter topic of a copy whose settings could not be read. No such topic exists, so the
/// queue's failed records wait. With Kafka's defaults, it would discard them.
const PLACEHOLDER_TOPIC: &str = "settings-not-copied";

/// Returns the change that keeps a new copy safe until it has the source's settings.
pub(crate) fn placeholder_settings(host: &dyn Host, key: &GroupKey) -> Option<AlterGroupSettings> {
    let settings = host.image().group_settings(key).queue();
    let mut alter = no_change(host, key);
    let name = QueueSettings::DEAD_LETTER_TOPIC.to_owned();
    alter.values.insert(name, PLACEHOLDER_TOPIC.to_owned());
    settings.dead_letter_topic.is_none().then_some(alter)
}

pub(crate) fn has_placeholder_settings(host: &dyn Host, key: &GroupKey) -> bool {
    let settings = host.image().group_settings(key).queue();
    settings.dead_letter_topic.as_deref() == Some(PLACEHOLDER_TOPIC)
}

fn no_change(host: &dyn Host, key: &GroupKey) -> AlterGroupSettings {
    AlterGroupSettings {
        group: key.clone(),
        default_namespace: host.default_namespace().to_owned(),
        values: BTreeMap::new(),
        deleted_keys: Vec::new(),
    }
}

/// Returns the change that gives the local queue the source's settings, or `None` if it has them.
/// A setting that the source does not know keeps its local value, so a share group from Kafka can
/// get a backoff before the switch.
pub(crate) fn changed_settings(
    host: &dyn Host,
    key: &GroupKey,
    settings: &[SourceSetting],
) -> Result<Option<AlterGroupSettings>, MirrorError> {
    let before = host.image().group_settings(key);
    let mut alter = no_change(host, key);
    let has_placeholder = has_placeholder_settings(host, key);
    let keys = GROUP_KEYS.iter();
    for key in keys.filter(|it| !it.name.starts_with("consumer.")) {
        let name = key.name.to_owned();
        match settings.iter().find(|it| stored_group_key(&it.key) == name) {
            Some(it) if Some(it.value.as_str()) == key.default => alter.deleted_keys.push(name),
            Some(it) => drop(alter.values.insert(name, it.value.clone())),
            None if has_placeholder && name == QueueSettings::DEAD_LETTER_TOPIC => {
                alter.deleted_keys.push(name);
            }
            None => {}
        }
    }
    let after = before.clone().altered(&alter).map_err(|error| {
        MirrorError::Mismatch(format!("{error}; change that setting at the source"))
    })?;
    Ok((after.queue() != before.queue()).then_some(alter))
}

/// Returns the name at the source of the queue's dead-letter topic.
pub(crate) fn dead_letter_topic(host: &dyn Host, queue: &SourceQueue) -> Option<String> {
    let mut settings = queue.settings.iter().flatten();
    let value = &settings
        .find(|it| it.key == QueueSettings::DEAD_LETTER_TOPIC)?
        .value;
    let namespace = host.default_namespace();
    let name = TopicName::parse(value, namespace).ok()?;
    Some(name.for_kafka(namespace))
}

/// Whether this cluster has a topic that can take dead letters under this name of the source.
pub(crate) fn has_dead_letter_topic(host: &dyn Host, name: &str) -> bool {
    let image = host.image();
    let local_name = image.resolve_kafka_name(name, host.default_namespace(), |_| false);
    let local = local_name.ok().and_then(|it| image.topic(&it));
    // A copy has its source's setting, so only a topic that was created here can differ in it.
    local.is_some_and(|it| it.link.is_some() || it.config.accepts_dead_letters())
}
