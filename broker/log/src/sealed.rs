//! Sealed segments as the tier sees them: the candidates for upload, and the metadata uploaded with
//! each.

use crate::limits::PRODUCERS_RETAINED_MIN;
use crate::log::Log;
use crate::start_producers::read_snapshot;
use crate::{LogError, Transactions};
use headwater_record::{LeaderEpoch, Offset};

/// A local segment that is no longer appended to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SealedSegment {
    /// The offset of the segment's first record, even if that record lies below the log start. If
    /// records below the log start are known to be damaged, this is the first offset after the
    /// damage instead.
    pub base_offset: Offset,
    /// Offset after its last record.
    pub end_offset: Offset,
    /// Size of its batches.
    pub size_bytes: u64,
    /// Upper bound on the append time of its records, in milliseconds since the Unix epoch; `None`
    /// if unknown.
    pub latest_append_ms: Option<i64>,
}

/// Metadata of a segment that cannot be derived from its batches.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SegmentContext {
    /// The leader epochs of its batches with their start offsets, in order. The first may start
    /// before the segment.
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    /// Append time markers within the segment: offset, and milliseconds since the Unix epoch.
    pub append_markers: Vec<(Offset, i64)>,
    /// Upper bound on the append time of its records; `None` if unknown.
    pub latest_append_ms: Option<i64>,
    /// The encoded producer snapshot at its end. `None` if there is no intact one: snapshots are
    /// derived, and only the newest few are kept.
    pub producers: Option<Vec<u8>>,
}

impl Log {
    /// Returns the local sealed segments that end at or below `limit`, oldest first. The first may
    /// start below the local start. A gap between two segments means that those records are lost.
    pub fn sealed(&self, limit: Offset) -> Vec<SealedSegment> {
        self.sealed_segments(limit)
            // Skip empty segments, which can be left at the offset where the log resumed after
            // damage.
            .filter(|segment| segment.size_bytes() > 0)
            .map(|segment| SealedSegment {
                base_offset: segment.base_offset().max(self.shared.deleted_damage_end()),
                end_offset: segment.end_offset(),
                size_bytes: segment.size_bytes(),
                latest_append_ms: self.append_times.latest_below(segment.end_offset()),
            })
            .collect()
    }

    /// Returns the total size of the segments that start at or above `offset`.
    pub fn bytes_from(&self, offset: Offset) -> u64 {
        self.segments
            .iter()
            .filter(|segment| segment.base_offset() >= offset)
            .map(|segment| segment.size_bytes())
            .sum()
    }

    /// Returns the metadata of the segment from `base` to `end`. Reads one small file. Fails with
    /// `OutOfRange` if `end` is past the log end.
    pub fn segment_context(&self, base: Offset, end: Offset) -> Result<SegmentContext, LogError> {
        if base > end || end > self.end {
            return Err(LogError::OutOfRange {
                requested: base.max(end),
                start: self.log_start,
                end: self.end,
            });
        }
        let producers = read_snapshot(&*self.env.disk, self.key, end)?;
        // Keep the snapshot small: every read from the tier loads the footer that holds it.
        let producers = producers.map(|mut producers| {
            producers.evict(PRODUCERS_RETAINED_MIN, Offset::MAX);
            // A restored log starts without transactions.
            producers.transactions = Transactions::default();
            producers.encode()
        });
        Ok(SegmentContext {
            epochs: self.epochs.covering(base..end),
            append_markers: self.append_times.markers_in_range(base..end),
            latest_append_ms: self.append_times.latest_below(end),
            producers,
        })
    }
}
