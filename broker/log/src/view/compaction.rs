//! The part of a view that compaction uses.

use std::sync::Arc;

use headwater_record::Offset;

use super::{LogView, ReadSlice, Snapshot};
use crate::compact::{Backlog, CompactionConfig, Progress};
use crate::segment::Segment;
use crate::{LogError, Now};

impl LogView {
    /// Returns the progress of compaction on this disk.
    pub fn compaction(&self) -> &Progress {
        &self.0.compaction.progress
    }

    /// Summarizes the local sealed segments that end at or below `end`.
    pub fn compaction_backlog(&self, end: Offset) -> Backlog {
        let view = &*self.0;
        let dirty_start = self.compaction().compacted_end.max(view.local_start);
        let mut backlog = Backlog {
            dirty_since_ms: view.append_times.earliest_at(dirty_start),
            ..Backlog::default()
        };
        for segment in self.sealed_segments(end) {
            backlog.end = segment.end_offset();
            if backlog.end <= dirty_start {
                backlog.clean_bytes += segment.size_bytes();
            } else {
                backlog.dirty_bytes += segment.size_bytes();
            }
        }
        backlog
    }

    /// Returns the end of the sealed segments that a pass may cover. All records below
    /// `durable_end` must be stable and synced: a record is replaced only by one that cannot
    /// vanish.
    pub fn compaction_limit(
        &self,
        config: &CompactionConfig,
        durable_end: Offset,
        now: Now,
    ) -> Offset {
        self.sealed_segments(durable_end)
            .map(|segment| segment.end_offset())
            .take_while(|end| config.is_past_min_lag(self.latest_append_ms(*end), now))
            .last()
            .unwrap_or_default()
    }

    /// Returns the offset below which the records are durably deleted from this disk.
    pub fn deleted_end(&self) -> Offset {
        self.0.shared.durable_starts().local
    }

    pub(crate) fn sealed_segments(&self, end: Offset) -> impl Iterator<Item = &Arc<Segment>> {
        let view = &*self.0;
        let sealed = view.segments.split_last().map(|(_, sealed)| sealed);
        sealed
            .unwrap_or_default()
            .iter()
            .skip_while(|segment| segment.end_offset() <= view.local_start)
            .take_while(move |segment| segment.end_offset() <= end)
    }

    /// Reads batches of one segment, even below the local start.
    pub(crate) fn read_segment(
        &self,
        from: Offset,
        bytes_max: usize,
    ) -> Result<ReadSlice, LogError> {
        self.0.read(from, self.0.end, bytes_max)
    }

    /// Returns a view that no longer keeps the segments below `offset` from being unlinked. `offset`
    /// must be the end of a sealed segment.
    pub(crate) fn without_segments_below(&self, offset: Offset) -> LogView {
        let segments = self.0.segments.iter();
        let kept = segments.filter(|segment| segment.base_offset() >= offset);
        LogView(Arc::new(Snapshot {
            segments: Arc::new(kept.cloned().collect()),
            ..Snapshot::clone(&self.0)
        }))
    }
}
