//! Decides which of a broker's `topics.*` settings replace the cluster's stored defaults.

use headwater_settings::TOPIC_SETTINGS;

use super::entities::TopicDefaults;
use super::image::Image;
use super::topic_config::{Retention, TopicConfig};

const PARTITIONS_KEY: &str = "topics.partitions";

/// The topic defaults in a broker's configuration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfiguredDefaults {
    /// The configured defaults, with built-in values for the settings that the configuration omits.
    pub values: TopicDefaults,
    /// The keys that the configuration sets explicitly, such as `topics.retention_time`.
    pub explicit_keys: Vec<&'static str>,
}

impl ConfiguredDefaults {
    /// Returns the topic defaults that this broker proposes for the cluster.
    ///
    /// A setting that the configuration omits never shortens retention. After a restore or a
    /// recovery, an omitted setting changes nothing at all, because the old configuration may have
    /// been lost with the cluster. While cleanup is paused, not even an explicit setting shortens
    /// retention, because the surviving broker's configuration may be stale.
    pub fn proposal(&self, image: &Image) -> TopicDefaults {
        let mut proposal = self.values.clone();
        let Some(stored) = image.topic_defaults() else {
            return proposal;
        };
        let is_omitted = |key| !self.explicit_keys.contains(&key);
        if image.is_rebuilt() && is_omitted(PARTITIONS_KEY) {
            proposal.partition_count = stored.partition_count;
        }
        for setting in TOPIC_SETTINGS {
            let (Some(key), Some(old)) = (setting.key, stored.config.get(setting)) else {
                continue;
            };
            // Compare as unsigned numbers, so that -1, which means no limit, is the largest.
            let is_lower = |new: i64| new.cast_unsigned() < old.cast_unsigned();
            let shortens_retention = matches!(setting.name, "retention_ms" | "retention_bytes")
                && proposal.config.get(setting).is_some_and(is_lower);
            let keeps_stored = if is_omitted(key) {
                shortens_retention || image.is_rebuilt()
            } else {
                shortens_retention && image.is_cleanup_paused()
            };
            if keeps_stored {
                proposal
                    .config
                    .copy_settings(&[setting.name], &stored.config);
            }
        }
        proposal
    }
}

impl TopicDefaults {
    /// Returns the defaults to assume if a cluster's bucket does not have them. Retention is
    /// unlimited, because it may have been unlimited in the lost cluster.
    pub fn unknown() -> TopicDefaults {
        let config = TopicConfig {
            retention_ms: Some(Retention::Unbounded),
            ..TopicConfig::default()
        };
        TopicDefaults {
            partition_count: 1,
            config,
        }
    }

    /// Returns the broker settings, as `key=value`, that turn `other` into these defaults.
    pub fn settings_differing_from(&self, other: &TopicDefaults) -> Vec<String> {
        let partitions = (self.partition_count != other.partition_count)
            .then(|| format!("{PARTITIONS_KEY}={}", self.partition_count));
        let settings = TOPIC_SETTINGS.iter().filter_map(|setting| {
            let key = setting.key?;
            let value = self.config.get(setting)?;
            (other.config.get(setting) != Some(value))
                .then(|| format!("{key}={}", setting.form.format(value)))
        });
        partitions.into_iter().chain(settings).collect()
    }
}

impl Default for TopicDefaults {
    /// The built-in defaults.
    fn default() -> TopicDefaults {
        TopicDefaults {
            partition_count: 1,
            config: TopicConfig::from_defaults(Default::default()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::Revision;
    use crate::limits::RECOVERY_GAP;

    /// Starts a broker with the built-in topic defaults in a cluster that has stored different
    /// ones. Returns the stored settings that the broker's proposal keeps.
    fn kept(mut image: Image, explicit_keys: &[&'static str]) -> Vec<String> {
        let stored = image.topic_defaults.insert(TopicDefaults::default());
        stored.partition_count = 4;
        stored.config.retention_ms = Some(Retention::Unbounded);
        stored.config.retention_bytes = Some(Retention::Bounded(1 << 20));
        let configured = ConfiguredDefaults {
            values: TopicDefaults::default(),
            explicit_keys: explicit_keys.to_vec(),
        };
        configured
            .proposal(&image)
            .settings_differing_from(&configured.values)
    }

    #[test]
    fn only_a_stated_setting_shortens_retention() {
        assert_eq!(
            kept(Image::default(), &[]),
            ["topics.retention_time=forever"]
        );
        assert!(kept(Image::default(), &["topics.retention_time"]).is_empty());
    }

    #[test]
    fn a_recovered_cluster_keeps_each_omitted_setting_and_during_its_pause_the_retention() {
        let mut image = Image {
            revision: Revision(RECOVERY_GAP),
            ..Image::default()
        };
        let all = [
            "topics.partitions",
            "topics.retention_time",
            "topics.retention_bytes",
        ];
        assert_eq!(kept(image.clone(), &[]).len(), all.len());
        assert!(kept(image.clone(), &all).is_empty());
        image.pause_cleanup();
        assert_eq!(kept(image, &all), ["topics.retention_time=forever"]);
    }
}
