//! The topics that are compacted, and the step to the feature level of compaction.

use headwater_log::compact::CompactionConfig;

use super::Image;
use crate::metadata::command::COMPACTION_LEVEL;
use crate::metadata::entities::Topic;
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
}
