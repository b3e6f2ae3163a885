//! Looks up when a record was appended. That time may differ from the record's own timestamp.

use std::ops::Range;

use headwater_record::Offset;

use super::LogView;
use crate::limits::SKIPPED_BATCHES_MAX;

impl LogView {
    /// Returns the closest known lower bound on the append time of `offset`, which need not be local.
    pub fn append_time_ms(&self, offset: Offset) -> Option<i64> {
        self.0.append_times.estimate(offset)
    }

    /// Advances `offset` past fillers (batches without records) and transaction markers. Stops
    /// early at an unreadable batch, or after a limited number of batches. Blocking.
    pub fn skip_to_records(&self, mut offset: Offset) -> Offset {
        let view = &*self.0;
        for _ in 0..SKIPPED_BATCHES_MAX {
            if offset < view.local_start || offset >= view.end {
                break;
            }
            let segment = view.segment_view_for(offset).ok();
            match segment.and_then(|it| it.batch_header(offset)) {
                Some(header) if header.is_filler() || header.is_control() => {
                    offset = header.end_offset()
                }
                _ => break,
            }
        }
        offset
    }

    /// Returns the append time markers that a follower needs when it copies `offsets`. A follower
    /// that keeps up needs none.
    pub fn copy_append_markers(&self, offsets: Range<Offset>) -> Vec<(Offset, i64)> {
        self.0.append_times.markers_to_copy(offsets)
    }
}
