//! The settings of compaction, and the decision to start a pass.

use headwater_record::Offset;

use super::Progress;
use crate::config::Now;

/// The settings of a topic that is compacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompactionConfig {
    /// Minimum time between the pass that removes a key's old values and the removal of its
    /// tombstone.
    pub delete_retention_ms: u64,
    /// Records younger than this are neither removed nor replace others.
    pub lag_ms_min: u64,
    /// A pass starts once the oldest dirty record has this age.
    pub lag_ms_max: Option<u64>,
    /// A pass starts once this percentage of the bytes is dirty.
    pub dirty_percent_min: u32,
}

/// The resources of one pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompactionLimits {
    /// Memory of the [`KeyMap`](super::KeyMap).
    pub map_bytes: usize,
    /// A batch that decompresses to more is copied unchanged.
    pub decoded_bytes_max: usize,
    /// Limit on the bytes read and written.
    pub bytes_per_second: u64,
}

/// The segments or objects that a pass would cover.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    /// Offset after the last of them.
    pub end: Offset,
    /// Size of the segments that end at or below [`Progress::first_dirty_offset`].
    pub clean_bytes: u64,
    /// Size of the others.
    pub dirty_bytes: u64,
    /// The append time of the oldest dirty record, if known.
    pub dirty_since_ms: Option<i64>,
}

impl CompactionConfig {
    /// Returns whether records whose newest append time is `latest_ms` are old enough to compact.
    pub fn is_past_min_lag(&self, latest_ms: Option<i64>, now: Now) -> bool {
        self.lag_ms_min == 0 || now.is_expired(latest_ms, Some(self.lag_ms_min))
    }

    pub fn is_pass_due(&self, progress: &Progress, backlog: &Backlog, now: Now) -> bool {
        let total_bytes = u128::from(backlog.clean_bytes) + u128::from(backlog.dirty_bytes);
        let is_dirty_enough = u128::from(backlog.dirty_bytes) * 100
            >= total_bytes * u128::from(self.dirty_percent_min);
        // An unknown append time counts as old: an early pass is harmless.
        let since_ms = backlog.dirty_since_ms.unwrap_or(i64::MIN);
        let is_overdue = now.is_expired(Some(since_ms), self.lag_ms_max);
        let has_dirty_work = is_dirty_enough || is_overdue || progress.is_unfinished;
        (backlog.dirty_bytes > 0 && has_dirty_work) || progress.has_erasable_tombstone(backlog.end)
    }
}
