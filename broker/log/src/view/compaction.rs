//! The part of a view that compaction uses.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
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

    /// See [`Log::referenced_end`](crate::Log::referenced_end).
    pub fn referenced_end(&self) -> Offset {
        self.0.compaction.referenced_end
    }

    /// Summarizes the local sealed segments that end at or below `end`.
    pub fn compaction_backlog(&self, end: Offset) -> Backlog {
        let view = &*self.0;
        let dirty_start = self.compaction().first_dirty_offset.max(view.local_start);
        let mut backlog = Backlog {
            dirty_since_ms: view.append_times.earliest_at(dirty_start),
            ..Backlog::default()
        };
        for segment in self.sealed_segments(view.local_start, end) {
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
        self.sealed_segments(self.0.local_start, durable_end)
            .map(|segment| segment.end_offset())
            .take_while(|end| config.is_past_min_lag(self.latest_append_ms(*end), now))
            .last()
            .unwrap_or_default()
    }

    /// Returns the offset below which the records are durably deleted from this disk.
    pub fn deleted_end(&self) -> Offset {
        self.0.shared.durable_starts().local
    }

    /// Returns the sealed segments that end above `start`, and at or below `end`.
    pub(crate) fn sealed_segments(
        &self,
        start: Offset,
        end: Offset,
    ) -> impl Iterator<Item = &Arc<Segment>> {
        let sealed = self.0.segments.split_last().map(|(_, sealed)| sealed);
        sealed
            .unwrap_or_default()
            .iter()
            .skip_while(move |segment| segment.end_offset() <= start)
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

    /// Returns the byte position of the batch at `offset` in its segment.
    pub(crate) fn position_of(&self, offset: Offset) -> Result<u64, LogError> {
        let view = &*self.0;
        let found = view.segment_view_for(offset).and_then(|it| {
            let file = it.file()?;
            let start = it.segment.locate(&view.env, &view.epochs, offset)?;
            it.scan_to(&file, start, offset)
        });
        Ok(found.map_err(|error| view.classify_error(error, offset))?.0)
    }

    /// Reads exactly these bytes of the segment that contains `offset`.
    pub(crate) fn read_unverified(
        &self,
        offset: Offset,
        positions: Range<u64>,
    ) -> Result<Bytes, LogError> {
        let view = &*self.0;
        let len = (positions.end - positions.start) as usize;
        let read = view.segment_view_for(offset).and_then(|it| {
            let bytes = it.reader(&it.file()?, len).get(positions.start, len)?;
            if bytes.len() < len {
                return Err(view.report_damage(offset..it.end));
            }
            Ok(bytes)
        });
        read.map_err(|error| view.classify_error(error, offset))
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
