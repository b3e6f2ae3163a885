//! The topic settings that a mirror copies.

use headwater_core::metadata::{KafkaConfigError, TopicConfig};
use headwater_settings::MIRRORED_KEYS;

use crate::source::SourceSetting;

/// The source must report these settings. Otherwise local defaults would apply, and could delete
/// records that the source keeps.
const REQUIRED_KEYS: [&str; 3] = ["cleanup.policy", "retention.bytes", "retention.ms"];

/// Returns `config` with the source's effective values of [`MIRRORED_KEYS`].
pub fn copy(
    config: &TopicConfig,
    settings: &[SourceSetting],
) -> Result<TopicConfig, KafkaConfigError> {
    let mut config = config.clone();
    for key in MIRRORED_KEYS {
        match settings.iter().find(|it| it.key == key) {
            Some(setting) => config.set_kafka(key, &setting.value)?,
            None if REQUIRED_KEYS.contains(&key) => {
                return Err(KafkaConfigError::new(key, "is not reported by the source"));
            }
            None => {}
        }
    }
    config.check_kafka()?;
    Ok(config)
}

/// Returns the topic's own settings that are not copied, as `key=value`.
pub fn ignored(settings: &[SourceSetting]) -> Vec<String> {
    let is_ignored =
        |it: &&SourceSetting| it.is_override && !MIRRORED_KEYS.contains(&it.key.as_str());
    settings
        .iter()
        .filter(is_ignored)
        .map(|it| format!("{:.100}={:.100}", it.key, it.value))
        .collect()
}
