//! The topics that are compacted, and the step to the feature level of compaction.

use headwater_log::compact::CompactionConfig;

use super::Image;
use crate::limits::REPLICATION_FACTOR_MAX;
use crate::metadata::command::Command;
use crate::metadata::entities::Topic;
use crate::metadata::feature_level::COMPACTION_LEVEL;
use crate::metadata::rejected::Rejected;
use crate::metadata::topic_config::{EffectiveConfig, TimestampType};

impl Image {
    /// Returns `None` unless the topic is compacted. `broker_defaults` apply where the cluster has no
    /// defaults.
    pub fn compaction_config(
        &self,
        topic: &Topic,
        broker_defaults: &EffectiveConfig,
    ) -> Option<CompactionConfig> {
        if self.feature_level < COMPACTION_LEVEL || !topic.config.has_compacting_policy() {
            return None;
        }
        let config = self.effective_config(topic, broker_defaults);
        Some(CompactionConfig {
            delete_retention_ms: config.delete_retention_ms,
            lag_ms_min: config.min_compaction_lag_ms,
            lag_ms_max: config.max_compaction_lag_ms.bound(),
            dirty_percent_min: config.min_dirty_percent,
        })
    }

    /// Returns whether the leader's append time replaces the timestamps of the topic's new records.
    pub fn stamps_append_time(&self, topic: &Topic) -> bool {
        self.feature_level >= COMPACTION_LEVEL
            && topic.config.timestamp_type == Some(TimestampType::AppendTime)
    }

    /// Returns the topics that start compacting when the cluster reaches [`COMPACTION_LEVEL`].
    pub fn topics_awaiting_compaction(&self) -> impl Iterator<Item = &Topic> {
        let topics = (self.feature_level < COMPACTION_LEVEL).then(|| self.topics());
        let topics = topics.into_iter().flatten();
        topics.filter(|topic| topic.config.has_compacting_policy())
    }

    /// Returns whether a request may take the cluster to `level`, which is [`COMPACTION_LEVEL`] or
    /// higher: all brokers support it, and no existing topic would start compacting.
    pub fn may_raise_implicitly(&self, level: u32) -> bool {
        self.feature_level >= level
            || (self.supports_feature_level(level)
                && self.topics_awaiting_compaction().next().is_none())
    }

    /// Checks that a request may raise the feature level to `needed` as a side effect.
    ///
    /// # Errors
    /// Fails if that would start compacting a topic. Only an explicit upgrade may do that.
    pub fn check_implicit_raise(&self, needed: u32) -> Result<(), Rejected> {
        if needed >= COMPACTION_LEVEL && self.topics_awaiting_compaction().next().is_some() {
            let current = self.feature_level;
            return Err(Rejected::FeatureLevelTooLow { needed, current });
        }
        Ok(())
    }

    /// Returns the feature level to reach before a command that creates or updates a topic is proposed.
    ///
    /// A compacting policy or a setting of [`COMPACTION_LEVEL`] calls for that level, unless a broker
    /// lacks it or existing topics would start compacting, which takes an explicit upgrade. In those
    /// cases the settings are deferred, and the topic waits too.
    ///
    /// # Errors
    /// If a setting is invalid, or cannot be deferred.
    pub fn adapt_topic_command(&self, command: &mut Command) -> Result<u32, Rejected> {
        let config = match command {
            _ if self.feature_level >= COMPACTION_LEVEL => return Ok(command.feature_level()),
            Command::CreateTopic(create) => &mut create.config,
            Command::UpdateTopic(update) => &mut update.config,
            _ => return Ok(command.feature_level()),
        };
        let has_new_setting = config.feature_level() >= COMPACTION_LEVEL;
        let level = config.feature_level().max(COMPACTION_LEVEL);
        if (has_new_setting || config.has_compacting_policy()) && self.may_raise_implicitly(level) {
            return Ok(level);
        }
        if has_new_setting {
            // Deferred values are not validated again.
            config.validate(REPLICATION_FACTOR_MAX)?;
            config.defer_settings();
        }
        match command.feature_level() {
            needed @ COMPACTION_LEVEL.. => Err(Rejected::FeatureLevelTooLow {
                needed,
                current: self.feature_level,
            }),
            level => Ok(level),
        }
    }
}
