//! Inputs to a log: its key, its settings and the current time.

use uuid::Uuid;

use crate::ProducerShare;
use crate::compact::CompactionConfig;
use crate::limits::{COMPACTION_ROLL_MS_MIN, FUTURE_TOLERANCE_MS, RETENTION_ROLL_MS_MIN};

/// Identifies a partition permanently: topic ids are never reused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PartitionKey {
    pub topic: Uuid,
    /// Zero-based partition number.
    pub index: u32,
}

/// The monotonic and wall-clock time, read once per step by the driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    pub monotonic_ms: u64,
    /// Milliseconds since the Unix epoch.
    pub wall_ms: i64,
}

impl Now {
    /// Returns whether records whose newest append time is `latest_ms` have outlived
    /// `retention_ms`. Returns false if `retention_ms` is `None` (unlimited retention), or if
    /// `latest_ms` is `None` (the append time is unknown, so the records may be new).
    pub fn is_expired(self, latest_ms: Option<i64>, retention_ms: Option<u64>) -> bool {
        let (Some(latest_ms), Some(retention_ms)) = (latest_ms, retention_ms) else {
            return false;
        };
        let retention_ms = i64::try_from(retention_ms).unwrap_or(i64::MAX);
        latest_ms.saturating_add(retention_ms) <= self.wall_ms
    }

    /// Returns whether a stored time is so far ahead that its clock or this one must be wrong.
    pub fn is_future(self, time_ms: i64) -> bool {
        time_ms > self.wall_ms.saturating_add(FUTURE_TOLERANCE_MS)
    }
}

/// Settings of one log. They can change at any time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogConfig {
    /// A segment is rolled before it exceeds this size. A single batch may be larger.
    pub segment_bytes: u64,
    /// A segment is rolled when its first record reaches this age, or the retention time if that is
    /// shorter.
    pub segment_ms: u64,
    /// Records older than this may be deleted; `None` retains them forever.
    pub retention_ms: Option<u64>,
    /// The oldest segments may be deleted as long as the remaining ones hold at least this many
    /// bytes; `None` retains all.
    pub retention_bytes: Option<u64>,
    /// Segment bytes between two index entries.
    pub index_interval_bytes: u32,
    /// Maximum number of producers whose sequence numbers are tracked.
    pub producers_max: usize,
    /// The log's share of the broker's memory for producer state. With `None`, only the number of
    /// producers is limited.
    pub producer_share: Option<ProducerShare>,
    /// Set if the topic is compacted, on this disk or in the tier.
    pub compaction: Option<CompactionConfig>,
}

impl LogConfig {
    /// Returns the age at which a segment is rolled. Retention deletes whole segments, so a segment
    /// that stayed active longer than the retention time would keep its first records too long.
    /// The same holds for compaction and its maximum lag.
    pub(crate) fn segment_age_ms(&self) -> u64 {
        let lag_ms = self.compaction.and_then(|it| it.lag_ms_max);
        self.retention_roll_ms()
            .min(lag_ms.unwrap_or(u64::MAX).max(COMPACTION_ROLL_MS_MIN))
    }

    /// Returns the longest time that the appends of one segment may span.
    pub(crate) fn retention_roll_ms(&self) -> u64 {
        let retention_ms = self.retention_ms.unwrap_or(u64::MAX);
        self.segment_ms.min(retention_ms.max(RETENTION_ROLL_MS_MIN))
    }
}
