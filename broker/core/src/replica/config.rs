//! Settings of one partition, derived from its topic's.

use headwater_log::LogConfig;

use crate::ids::Revision;
use crate::metadata::{Durability, LinkState, Topic};

/// The topic settings that a replica needs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReplicaConfig {
    pub durability: Durability,
    /// `None` if clients may write.
    pub read_only: Option<ReadOnly>,
    /// Maximum batch size, as stored.
    pub message_bytes_max: usize,
    /// Whether the leader replaces the records' timestamps with its append time. The two limits on
    /// timestamps then do not apply.
    pub stamps_append_time: bool,
    /// Maximum time that a record's timestamp may be ahead of the broker's wall clock.
    pub timestamp_ahead_ms_max: u64,
    /// Maximum age of a record's timestamp, or `None` for no limit.
    pub timestamp_age_ms_max: Option<u64>,
    /// Minimum ISR size for `Acks::All` and for advancing the high watermark.
    pub min_in_sync: usize,
    /// With durability `replicated`, the maximum delay between a write and its sync.
    pub background_sync_ms: u64,
    /// Whether appends are accepted even while the disk counts as full. Set if the writer does its
    /// own check for free disk space.
    pub uses_reserve: bool,
    /// Whether the log starts with a snapshot of some state, as a coordinator's log does. The log
    /// start advances only after a newer snapshot in the log has made the earlier records
    /// unnecessary.
    pub starts_at_snapshot: bool,
    /// The least number of offsets that a leader reserves at a time.
    pub reserved_offsets_min: u64,
    /// Whether a recovery point is configured: records must reach the tier within a set time.
    pub has_recovery_point: bool,
    /// Whether sealed segments are uploaded to the tier, whose planner then enforces total
    /// retention.
    pub tiering: bool,
    /// Age after which local copies of tiered segments may be deleted. With `None`, local copies
    /// are kept until the topic's overall retention deletes the records.
    pub local_retention_ms: Option<u64>,
    /// The oldest local copies of tiered segments may be deleted as long as at least this many
    /// bytes remain on disk. With `None`, local copies are kept until the topic's overall retention
    /// deletes the records.
    pub local_retention_bytes: Option<u64>,
    /// Settings for segments, retention and indexes.
    pub log: LogConfig,
}

/// The state of a partition that clients may not write.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReadOnly {
    /// The name of the mirror that writes to the topic, or empty if there is none.
    pub mirror: String,
    /// If all appends are forbidden, including the mirror's, the topic's revision. By reporting
    /// this revision, a leader confirms that it has stopped appending. Its log end is then final,
    /// once no transaction is open.
    pub stopped_revision: Option<Revision>,
}

impl ReadOnly {
    pub fn of(topic: &Topic) -> Option<ReadOnly> {
        let link = topic.unpromoted_link();
        let is_mirroring = link.is_some_and(|link| link.state == LinkState::Mirroring);
        topic.is_read_only.then(|| ReadOnly {
            mirror: link.map(|link| link.mirror.clone()).unwrap_or_default(),
            stopped_revision: (!is_mirroring).then_some(topic.revision),
        })
    }
}

impl ReplicaConfig {
    pub(super) fn stopped_revision(&self) -> Option<Revision> {
        self.read_only.as_ref()?.stopped_revision
    }
}
