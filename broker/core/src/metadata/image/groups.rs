//! The internal topic that stores consumer groups.

use std::sync::Arc;

use headwater_record::Compression;

use super::Image;
use super::placement::replica_brokers;
use crate::ids::{Revision, TopicId};
use crate::limits::{GROUPS_TOPIC_PARTITIONS, GROUPS_TOPIC_SEGMENT_BYTES};
use crate::metadata::applied::Applied;
use crate::metadata::command::CreateGroupsTopic;
use crate::metadata::entities::Topic;
use crate::metadata::feature_level::REPLICAS_LEVEL;
use crate::metadata::rejected::Rejected;
use crate::metadata::topic_config::{CleanupPolicy, Durability, Retention, TopicConfig};
use crate::names::TopicName;

impl Image {
    /// Returns the id of the groups topic, once created. Only lookups by id and
    /// [`Image::all_topics`] find that topic.
    pub fn groups_topic(&self) -> Option<TopicId> {
        self.groups_topic.as_ref().map(|topic| topic.id)
    }

    pub(super) fn create_groups_topic(
        &mut self,
        create: &CreateGroupsTopic,
    ) -> Result<Applied, Rejected> {
        if self.groups_topic.is_some() {
            return Ok(Applied::NoChange);
        }
        self.check_new_id(create.id)?;
        let replication_factor = self.replication_factor(None)?;
        let partitions = self.place_partitions(0, GROUPS_TOPIC_PARTITIONS, replication_factor)?;
        self.adjust_replica_counts(replica_brokers(&partitions), usize::saturating_add);
        self.groups_topic = Some(Arc::new(Topic {
            id: create.id,
            name: TopicName::groups_topic(),
            config: groups_topic_config(if self.feature_level >= REPLICAS_LEVEL {
                None
            } else {
                // Tolerate one missing replica, if there is more than one.
                Some(replication_factor.saturating_sub(1).max(1))
            }),
            replication_factor,
            default_min_in_sync_is_two: self.default_min_in_sync_is_two(replication_factor),
            fsync_revision: Revision::default(),
            is_read_only: false,
            link: None,
            replacement: None,
            partitions: partitions.into(),
            create_time_ms: create.create_time_ms,
            revision: self.next_revision(),
        }));
        Ok(Applied::TopicCreated { id: create.id })
    }

    /// Raises the groups topic's replication factor to the current default, after a broker was
    /// added. Does nothing if the replicas cannot be placed.
    pub(super) fn grow_groups_topic(&mut self) {
        let Some(topic) = self.groups_topic.clone() else {
            return;
        };
        let Ok(replication_factor) = self.replication_factor(None) else {
            return;
        };
        if replication_factor as usize <= topic.final_replica_count() {
            return;
        }
        if let Ok(plan) = self.plan_replicas(&topic.partitions, replication_factor) {
            self.apply_replica_plan(topic.id, replication_factor, plan);
            let revision = self.next_revision();
            if let Some(topic) = self.groups_topic.as_mut().map(Arc::make_mut) {
                topic.revision = revision;
                topic.config.min_in_sync_replicas = None;
            }
        }
    }
}

/// Returns the configuration of the groups topic. Every setting is explicit, so that changes to the
/// topic defaults do not affect it. Only the minimum ISR and the settings of level 11 may stay unset,
/// because they have no configurable default.
fn groups_topic_config(min_in_sync_replicas: Option<u32>) -> TopicConfig {
    const HOUR_MS: u64 = 60 * 60 * 1_000;
    TopicConfig {
        // No retention: the coordinator itself deletes old records once it has rewritten the state
        // they hold.
        retention_ms: Some(Retention::Unbounded),
        retention_bytes: Some(Retention::Unbounded),
        cleanup_policy: Some(CleanupPolicy::Delete),
        segment_bytes: Some(GROUPS_TOPIC_SEGMENT_BYTES),
        segment_ms: Some(7 * 24 * HOUR_MS),
        durability: Some(Durability::Fsync),
        compression: Some(Compression::None),
        message_bytes_max: Some(GROUPS_TOPIC_SEGMENT_BYTES as u32),
        timestamp_ahead_ms_max: Some(HOUR_MS),
        min_in_sync_replicas,
        tiering: Some(false),
        local_retention_ms: Some(Retention::Unbounded),
        local_retention_bytes: Some(Retention::Unbounded),
        ..TopicConfig::default()
    }
}
