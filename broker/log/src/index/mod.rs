//! Sparse indexes of a segment, derived from its batches. They are in memory while the segment is
//! active, and in two files once it is sealed or closed.

pub(crate) mod aborts;
pub(crate) mod file;
mod offset;
mod time;

pub(crate) use offset::OffsetEntry;
pub(crate) use time::TimeEntry;

use crate::limits::INDEX_ENTRIES_MAX;

/// A position from which a scan can start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) relative_offset: u32,
    pub(crate) position: u32,
    /// Largest timestamp of the segment's records before this entry.
    pub(crate) max_timestamp_before_ms: i64,
}

impl Entry {
    /// The implicit entry for the start of the segment.
    pub(crate) const FIRST: Entry = Entry {
        relative_offset: 0,
        position: 0,
        max_timestamp_before_ms: i64::MIN,
    };
}

/// The index of one segment in memory.
#[derive(Clone, Debug)]
pub(crate) struct SegmentIndex {
    pub(crate) entries: Vec<Entry>,
    /// Largest timestamp of all records.
    pub(crate) max_timestamp_ms: i64,
    /// Whether the index was loaded from files written by an older release. Those files ignore
    /// batches whose header has no maximum timestamp, so their timestamps may be too low.
    pub(crate) has_legacy_times: bool,
    /// Minimum number of segment bytes between two entries.
    interval_bytes: u64,
}

impl SegmentIndex {
    pub(crate) fn new(interval_bytes: u32) -> SegmentIndex {
        SegmentIndex {
            entries: Vec::new(),
            max_timestamp_ms: i64::MIN,
            has_legacy_times: false,
            interval_bytes: u64::from(interval_bytes),
        }
    }

    /// Indexes a batch written at `position`. Positions and relative offsets fit in `u32`, because
    /// the segment rolls before they overflow.
    pub(crate) fn add_batch(&mut self, relative_offset: u64, position: u64, max_timestamp_ms: i64) {
        let last = self.entries.last().copied().unwrap_or(Entry::FIRST);
        if position.saturating_sub(u64::from(last.position)) >= self.interval_bytes && position > 0
        {
            self.push(Entry {
                relative_offset: u32::try_from(relative_offset)
                    .expect("the segment rolls before this overflows"),
                position: u32::try_from(position).expect("the segment rolls before this overflows"),
                max_timestamp_before_ms: self.max_timestamp_ms,
            });
        }
        self.max_timestamp_ms = self.max_timestamp_ms.max(max_timestamp_ms);
    }

    /// Corrects the timestamps of an index from an older release (see `has_legacy_times`) by
    /// raising them to the values in `scanned`, an index rebuilt from the segment. Batches appended
    /// after the scan started are already indexed correctly.
    pub(crate) fn correct_times(&mut self, scanned: &SegmentIndex) {
        for entry in &mut self.entries {
            let at = scanned
                .entries
                .partition_point(|scanned| scanned.position < entry.position);
            let next = scanned.entries.get(at);
            let bound_ms = next.map_or(scanned.max_timestamp_ms, |next| {
                next.max_timestamp_before_ms
            });
            entry.max_timestamp_before_ms = entry.max_timestamp_before_ms.max(bound_ms);
        }
        self.max_timestamp_ms = self.max_timestamp_ms.max(scanned.max_timestamp_ms);
        self.has_legacy_times = false;
    }

    fn push(&mut self, entry: Entry) {
        if self.entries.len() >= INDEX_ENTRIES_MAX {
            let mut at = 0;
            self.entries.retain(|_| {
                at += 1;
                at % 2 == 0
            });
            // Half of the entries were dropped, so double the interval. Batches larger than the
            // interval space the entries further apart than configured; in that case double the
            // actual average distance.
            let distance_bytes = u64::from(entry.position) / INDEX_ENTRIES_MAX as u64;
            self.interval_bytes = self.interval_bytes.max(distance_bytes).saturating_mul(2);
        }
        self.entries.push(entry);
    }

    /// Returns the last entry at or below an offset, and the position of the next entry, if any.
    pub(crate) fn at_offset(&self, relative_offset: u64) -> (Entry, Option<u64>) {
        self.search(|entry| u64::from(entry.relative_offset) <= relative_offset)
    }

    /// Returns the last entry before which every timestamp is less than `timestamp_ms`.
    pub(crate) fn at_time(&self, timestamp_ms: i64) -> Entry {
        self.search(|entry| entry.max_timestamp_before_ms < timestamp_ms)
            .0
    }

    fn search(&self, before: impl Fn(&Entry) -> bool) -> (Entry, Option<u64>) {
        let next_index = self.entries.partition_point(before);
        let entry = next_index
            .checked_sub(1)
            .and_then(|at| self.entries.get(at))
            .copied()
            .unwrap_or(Entry::FIRST);
        let next = self.entries.get(next_index);
        (entry, next.map(|next| u64::from(next.position)))
    }
}

#[cfg(test)]
mod tests;
