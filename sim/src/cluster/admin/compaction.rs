//! Generates the settings of compaction, and the upgrade that starts it.

use headwater_core::ids::TopicId;
use headwater_core::metadata::{
    COMPACTION_LEVEL, CleanupPolicy, Command, Retention, TimestampType, TopicConfig,
};
use headwater_log::PartitionKey;

use super::topics::unchanged;
use crate::cluster::machine::MachineId;
use crate::cluster::scenario::CompactionScenario;
use crate::cluster::simulation::Simulation;

impl Simulation {
    /// Draws the policy of a new topic, if the scenario has compaction.
    pub(super) fn randomize_compaction(&mut self, config: &mut TopicConfig) {
        let Some(scenario) = self.scenario.compaction else {
            return;
        };
        self.randomize_policy(config);
        if self.tier.is_some() {
            config.tiering = Some(self.rng.below(4) > 0);
        } else if self.rng.below(3) == 0 {
            config.retention_bytes = Some(Retention::Bounded(self.rng.within(2_000, 30_000)));
        } else if self.rng.below(2) == 0 {
            config.retention_ms = Some(Retention::Bounded(self.rng.within(5_000, 25_000)));
        }
        // These settings would raise the feature level.
        if !scenario.is_upgraded_late || self.check.image.feature_level() >= COMPACTION_LEVEL {
            self.randomize_timing(scenario, config);
        }
    }

    fn randomize_policy(&mut self, config: &mut TopicConfig) {
        config.cleanup_policy = Some(match self.rng.below(8) {
            0 => CleanupPolicy::Delete,
            1 | 2 => CleanupPolicy::CompactAndDelete,
            _ => CleanupPolicy::Compact,
        });
    }

    fn randomize_timing(&mut self, scenario: CompactionScenario, config: &mut TopicConfig) {
        let (rng, retention_ms) = (&mut self.rng, scenario.delete_retention_ms);
        let lag_ms_min = *rng.choose(&[0, 0, 500, 3_000]);
        let lag_ms_max = Retention::Bounded(lag_ms_min + rng.within(1, 8_000));
        config.delete_retention_ms = Some(rng.within(retention_ms, 2 * retention_ms));
        config.min_compaction_lag_ms = Some(lag_ms_min);
        config.max_compaction_lag_ms = (rng.below(5) > 0).then_some(lag_ms_max);
        config.min_dirty_percent = Some(*rng.choose(&[0, 20, 50, 100]));
        config.timestamp_type = (rng.below(4) == 0).then_some(TimestampType::AppendTime);
    }

    /// Raises the feature level, or changes the policy, tiering or timing of a topic.
    pub(super) fn change_compaction(&mut self, id: MachineId, key: PartitionKey) -> Option<()> {
        let (scenario, image) = (self.scenario.compaction?, self.metadata(id)?.image.clone());
        let mut update = unchanged(image.topic_by_id(TopicId(key.topic))?);
        let config = &mut update.config;
        match self.rng.below(4) {
            0 | 1 if image.feature_level() < COMPACTION_LEVEL => {
                let level = COMPACTION_LEVEL;
                self.submit_command(id, Command::RaiseFeatureLevel { level });
                return Some(());
            }
            0 => self.randomize_policy(config),
            1 if self.tier.is_some() => config.tiering = Some(config.tiering == Some(false)),
            _ => self.randomize_timing(scenario, config),
        }
        let mut command = Command::UpdateTopic(update);
        image.adapt_topic_command(&mut command).ok()?;
        self.submit_command(id, command);
        Some(())
    }
}
