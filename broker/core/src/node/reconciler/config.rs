//! Derives a replica's settings from the metadata and the broker's configuration.

use std::sync::Arc;

use headwater_log::limits::{PRODUCERS_MAX, PRODUCERS_RETAINED_MIN};
use headwater_log::{LogConfig, ProducerMemory};
use headwater_record::Offset;

use crate::metadata::{EffectiveConfig, Image, KAFKA_LEVEL, Partition, Topic};
use crate::node::TieredRange;
use crate::replica::{ReadOnly, ReplicaConfig};
use crate::security::TenantCache;

/// The location of a broker's tier.
#[derive(Clone, Copy, Debug, Default)]
pub struct TierPlacement {
    /// Whether the tier shares the data directory's disk.
    pub shares_disk: bool,
    /// Whether only this broker can read the tier. It then serves no partition with several replicas.
    pub is_private: bool,
    /// Age at which the active segment of a tiered partition rolls, so that it can be uploaded.
    pub segment_ms_max: Option<u64>,
}

/// The part of the broker's configuration that applies to replicas.
#[derive(Clone, Debug)]
pub struct ReconcilerConfig {
    /// Defaults for the settings that neither the topic nor the cluster sets.
    pub defaults: EffectiveConfig,
    /// Background sync interval for durability `replicated`.
    pub background_sync_ms: u64,
    /// `None` without a tier.
    pub tier: Option<TierPlacement>,
    /// Bytes of a segment between two entries of its sparse indexes.
    pub index_interval_bytes: u32,
    /// Divides each topic's segment size. It is 1 in the broker; the simulator needs segments that
    /// are smaller than a topic may set.
    pub segment_bytes_divisor: u64,
    /// The least number of offsets that a leader reserves at a time. The broker uses
    /// [`RESERVED_OFFSETS_MIN`](crate::limits::RESERVED_OFFSETS_MIN). The simulator uses a smaller
    /// number, so that its leaders run out of reserved offsets.
    pub reserved_offsets_min: u64,
    pub producer_memory: Arc<ProducerMemory>,
    pub tenants: TenantCache,
}

impl ReconcilerConfig {
    pub(super) fn tiered_range(&self, partition: &Partition) -> Option<TieredRange> {
        let head = partition.tier?;
        Some(TieredRange {
            start: head.start,
            // Without a tier only the local copies are readable, so none may be dropped.
            end: match self.tier {
                Some(_) => head.end,
                None => Offset::ZERO,
            },
            first_dirty_offset: head.first_dirty_offset,
            eager_local_deletion: self.tier.is_some_and(|tier| tier.shares_disk),
        })
    }

    pub(super) fn replica_config(
        &self,
        image: &Image,
        topic: &Topic,
        partition: &Partition,
    ) -> ReplicaConfig {
        let has_tier = |tier: TierPlacement| partition.may_use_tier(tier.is_private);
        let effective = image.effective_config(topic, &self.defaults);
        let (retention_ms, retention_bytes) = topic.retention_limits(&effective);
        let cleans_up = !image.is_cleanup_paused();
        let tier = self.tier.filter(|it| has_tier(*it) && effective.tiering);
        let segment_ms_max = tier.and_then(|it| it.segment_ms_max);
        let tenants = self.tenants.update(image.security());
        ReplicaConfig {
            durability: effective.durability,
            read_only: ReadOnly::of(topic),
            message_bytes_max: effective.message_bytes_max as usize,
            stamps_append_time: image.stamps_append_time(topic),
            timestamp_ahead_ms_max: effective.timestamp_ahead_ms_max,
            timestamp_age_ms_max: topic.config.kafka.timestamp_age_ms_max(),
            min_in_sync: effective.min_in_sync_replicas as usize,
            background_sync_ms: self.background_sync_ms,
            reserved_offsets_min: self.reserved_offsets_min,
            has_recovery_point: segment_ms_max.is_some(),
            uses_reserve: image.groups_topic() == Some(topic.id),
            starts_at_snapshot: image.groups_topic() == Some(topic.id),
            tiering: tier.is_some(),
            local_retention_ms: effective.local_retention_ms.bound(),
            local_retention_bytes: effective.local_retention_bytes.bound(),
            log: LogConfig {
                segment_bytes: effective.segment_bytes / self.segment_bytes_divisor,
                segment_ms: effective.segment_ms.min(segment_ms_max.unwrap_or(u64::MAX)),
                retention_ms: retention_ms.filter(|_| cleans_up),
                retention_bytes: retention_bytes.filter(|_| cleans_up),
                index_interval_bytes: self.index_interval_bytes,
                // The higher limit requires the feature level, because followers on an older
                // version keep fewer producers and would evict active ones.
                producers_max: if image.feature_level() >= KAFKA_LEVEL {
                    PRODUCERS_MAX
                } else {
                    PRODUCERS_RETAINED_MIN
                },
                producer_share: Some(
                    self.producer_memory
                        .share(tenants.owner(topic.name.as_str())),
                ),
                compaction: image
                    .compaction_config(topic, &self.defaults)
                    .filter(|_| cleans_up),
            },
        }
    }
}
