//! Append times by the leader's wall clock. Time-based retention counts from them.

use crate::checksum::crc32c;
use crate::files::Fields;
use crate::limits::{APPEND_MARK_MS_MIN, APPEND_MARKS_MAX};
use headwater_record::Offset;
use std::ops::Range;
use std::sync::Arc;

/// Encoded size of one marker.
const ENTRY_BYTES: usize = 20;

/// Offsets and append time of an appended batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appended {
    pub base_offset: Offset,
    pub last_offset: Offset,
    /// Wall-clock time of the append. Never earlier than that of a previous batch, to a precision
    /// of one minute.
    pub append_time_ms: i64,
}

/// Records that the record at `offset` was appended at `ms`: earlier records no later, and later
/// records no earlier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AppendMark {
    pub(crate) offset: Offset,
    pub(crate) ms: i64,
}

impl AppendMark {
    pub(crate) fn encode(self) -> [u8; ENTRY_BYTES] {
        let mut bytes = [0; ENTRY_BYTES];
        let (fields, crc) = bytes.split_at_mut(16);
        let (offset, ms) = fields.split_at_mut(8);
        offset.copy_from_slice(&self.offset.get().to_le_bytes());
        ms.copy_from_slice(&self.ms.to_le_bytes());
        crc.copy_from_slice(&crc32c(fields).to_le_bytes());
        bytes
    }

    fn decode(bytes: &[u8]) -> Option<AppendMark> {
        let mut fields = Fields(bytes);
        let mark = AppendMark {
            offset: fields.offset()?,
            ms: fields.i64()?,
        };
        (mark.encode() == bytes).then_some(mark)
    }
}

/// The append time markers of a partition, downsampled to a bounded number. Offsets strictly
/// increase, and times never decrease.
#[derive(Clone, Debug, Default)]
pub(crate) struct AppendTimes {
    /// Shared with views.
    marks: Arc<Vec<AppendMark>>,
    /// Upper bound on the append time of all records.
    latest_ms: Option<i64>,
    /// Number of entries in the file. Exceeds the length of `marks` if some failed verification.
    file_entries: u64,
}

/// The file write that persists a change to the markers.
pub(crate) enum MarkWrite {
    /// Write these bytes at this position.
    At(u64, Vec<u8>),
    /// Replace the whole file.
    Replace(Vec<u8>),
}

impl AppendTimes {
    /// Decodes the file, skipping markers that fail verification or are out of order. The caller
    /// must supply the latest append time, because the newest markers may be missing.
    pub(crate) fn decode(bytes: &[u8]) -> AppendTimes {
        let mut times = AppendTimes::default();
        for entry in bytes.chunks(ENTRY_BYTES) {
            times.file_entries += 1;
            let Some(mark) = AppendMark::decode(entry) else {
                continue;
            };
            let fits = |last: &AppendMark| last.offset < mark.offset && last.ms <= mark.ms;
            if times.marks.last().is_none_or(fits) {
                Arc::make_mut(&mut times.marks).push(mark);
            }
        }
        while times.marks.len() > APPEND_MARKS_MAX {
            times.thin();
        }
        times
    }

    /// Raises the upper bound on all append times to `ms`, because markers may have been lost.
    pub(crate) fn assume_latest(&mut self, ms: i64) {
        self.latest_ms = Some(self.latest_ms.map_or(ms, |latest| latest.max(ms)));
    }

    /// Returns an upper bound on all append times, or `None` if nothing was appended.
    pub(crate) fn latest(&self) -> Option<i64> {
        self.latest_ms
    }

    /// Records an append at `offset`. Returns its time (never earlier than the last marker), and
    /// the write to perform if a marker was added.
    pub(crate) fn note(&mut self, offset: Offset, wall_ms: i64) -> (i64, Option<MarkWrite>) {
        let floor_ms = self.marks.last().map_or(i64::MIN, |mark| mark.ms);
        let ms = wall_ms.max(floor_ms);
        self.latest_ms = Some(self.latest_ms.map_or(ms, |latest| latest.max(ms)));
        if !self.marks.is_empty() && ms < floor_ms.saturating_add(APPEND_MARK_MS_MIN) {
            return (ms, None);
        }
        let mark = AppendMark { offset, ms };
        Arc::make_mut(&mut self.marks).push(mark);
        if self.marks.len() > APPEND_MARKS_MAX {
            self.thin();
            return (ms, Some(self.rewrite()));
        }
        let position = self.file_entries * ENTRY_BYTES as u64;
        self.file_entries += 1;
        (ms, Some(MarkWrite::At(position, mark.encode().to_vec())))
    }

    /// Returns an upper bound on the append time of the records below `end`.
    pub(crate) fn latest_below(&self, end: Offset) -> Option<i64> {
        let at = self.marks.partition_point(|mark| mark.offset < end);
        self.marks.get(at).map(|mark| mark.ms).or(self.latest_ms)
    }

    /// Returns the offset and time of each marker in a range.
    pub(crate) fn within(&self, offsets: Range<Offset>) -> Vec<(Offset, i64)> {
        let marks = self.marks.iter().map(|mark| (mark.offset, mark.ms));
        marks
            .filter(|(offset, _)| offsets.contains(offset))
            .collect()
    }

    /// Returns the time of the newest marker at or below `offset`, or `i64::MIN` if there is none.
    /// Used as the append time of a batch read back from the log.
    pub(crate) fn floor_ms(&self, offset: Offset) -> i64 {
        self.earliest_at(offset).unwrap_or(i64::MIN)
    }

    /// Returns a lower bound on the append time of the record at `offset`.
    pub(crate) fn earliest_at(&self, offset: Offset) -> Option<i64> {
        let later = self.marks.partition_point(|mark| mark.offset <= offset);
        self.marks.get(later.checked_sub(1)?).map(|mark| mark.ms)
    }

    /// Removes the markers at or above `end`. Returns the file's new contents if any were removed.
    pub(crate) fn truncate(&mut self, end: Offset) -> Option<MarkWrite> {
        let kept = self.marks.partition_point(|mark| mark.offset < end);
        if kept == self.marks.len() {
            return None;
        }
        Arc::make_mut(&mut self.marks).truncate(kept);
        Some(self.rewrite())
    }

    /// Drops every second marker, but never the newest.
    fn thin(&mut self) {
        let newest = self.marks.len().saturating_sub(1);
        let mut at = 0;
        Arc::make_mut(&mut self.marks).retain(|_| {
            at += 1;
            (at - 1) % 2 == 0 || at - 1 == newest
        });
    }

    fn rewrite(&mut self) -> MarkWrite {
        self.file_entries = self.marks.len() as u64;
        MarkWrite::Replace(self.marks.iter().flat_map(|mark| mark.encode()).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(times: &mut AppendTimes, appends: &[(u64, i64)]) -> Vec<u8> {
        let mut file = Vec::new();
        for &(offset, ms) in appends {
            match times.note(Offset::new(offset), ms).1 {
                Some(MarkWrite::At(position, bytes)) => {
                    assert_eq!(position, file.len() as u64);
                    file.extend(bytes);
                }
                Some(MarkWrite::Replace(bytes)) => file = bytes,
                None => {}
            }
        }
        file
    }

    #[test]
    fn there_is_at_most_one_mark_a_minute_and_time_never_goes_back() {
        let mut times = AppendTimes::default();
        let file = written(
            &mut times,
            &[(0, 1_000), (5, 30_000), (9, 500), (12, 61_000)],
        );
        assert_eq!(file.len(), 2 * ENTRY_BYTES);
        assert_eq!(times.latest_below(Offset::new(1)), Some(61_000));
        assert_eq!(times.earliest_at(Offset::new(11)), Some(1_000));
        assert_eq!(times.note(Offset::new(13), 2_000).0, 61_000);
        let mut read = AppendTimes::decode(&file);
        assert_eq!(read.marks, times.marks);
        assert_eq!(read.latest_below(Offset::new(99)), None);
        read.assume_latest(70_000);
        assert_eq!(read.latest_below(Offset::new(99)), Some(70_000));
    }

    #[test]
    fn a_damaged_mark_only_makes_times_later() {
        let mut times = AppendTimes::default();
        let minutes: Vec<(u64, i64)> = (0..10).map(|n| (n * 7, n as i64 * 60_000)).collect();
        let file = written(&mut times, &minutes);
        for at in 0..file.len() {
            let mut damaged = file.clone();
            if let Some(byte) = damaged.get_mut(at) {
                *byte ^= 0x10;
            }
            let mut read = AppendTimes::decode(&damaged);
            read.assume_latest(600_000);
            assert_eq!(read.marks.len(), 9);
            for end in 0..60 {
                let end = Offset::new(end);
                assert!(
                    read.latest_below(end) >= times.latest_below(end),
                    "{at} {end}"
                );
            }
        }
    }

    #[test]
    fn marks_are_thinned_to_their_bound() {
        let mut times = AppendTimes::default();
        let minutes: Vec<(u64, i64)> = (0..5_000).map(|n| (n, n as i64 * 60_000)).collect();
        let file = written(&mut times, &minutes);
        assert!(times.marks.len() <= APPEND_MARKS_MAX);
        assert_eq!(AppendTimes::decode(&file).marks, times.marks);
        assert_eq!(times.latest_below(Offset::new(4_999)), Some(4_999 * 60_000));
    }
}
