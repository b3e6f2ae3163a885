//! Append times by the leader's wall clock. Time-based retention counts from them.

use crate::checksum::crc32c;
use crate::files::FieldReader;
use crate::limits::{APPEND_MARKER_MS_MIN, APPEND_MARKERS_MAX};
use headwater_record::Offset;
use std::ops::Range;
use std::sync::Arc;

/// Encoded size of one marker.
const ENTRY_BYTES: usize = 20;

/// Offsets and append time of an appended batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendedBatch {
    pub base_offset: Offset,
    pub last_offset: Offset,
    /// Wall-clock time of the append. Append times are monotonic to within one minute: if the clock
    /// moves backwards, this can be up to a minute earlier than the time of a previous batch.
    pub append_time_ms: i64,
}

/// A point on the log's timeline: the record at `offset` was appended at time `ms`. Records before
/// it were appended at or before `ms`, and records after it at or after `ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AppendTimeMarker {
    pub(crate) offset: Offset,
    pub(crate) ms: i64,
}

impl AppendTimeMarker {
    pub(crate) fn encode(self) -> [u8; ENTRY_BYTES] {
        let mut bytes = [0; ENTRY_BYTES];
        let (fields, crc) = bytes.split_at_mut(16);
        let (offset, ms) = fields.split_at_mut(8);
        offset.copy_from_slice(&self.offset.get().to_le_bytes());
        ms.copy_from_slice(&self.ms.to_le_bytes());
        crc.copy_from_slice(&crc32c(fields).to_le_bytes());
        bytes
    }

    fn decode(bytes: &[u8]) -> Option<AppendTimeMarker> {
        let mut fields = FieldReader(bytes);
        let mark = AppendTimeMarker {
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
    /// Reference-counted, so that a `LogView` can share the markers without copying them.
    markers: Arc<Vec<AppendTimeMarker>>,
    /// Upper bound on the append time of all records.
    latest_ms: Option<i64>,
    /// Number of entries in the file. Exceeds the length of `markers` if some failed verification.
    file_entries: u64,
}

/// The file write that persists a change to the markers.
pub(crate) enum MarkerWrite {
    /// Write these bytes at this position.
    At(u64, Vec<u8>),
    /// Replace the whole file.
    Replace(Vec<u8>),
}

impl AppendTimes {
    /// Decodes the file, skipping markers that fail verification or are out of order. The newest
    /// markers may be missing from the file, so the caller must then supply an upper bound on the
    /// append times through `assume_latest`.
    pub(crate) fn decode(bytes: &[u8]) -> AppendTimes {
        let mut times = AppendTimes::default();
        for entry in bytes.chunks(ENTRY_BYTES) {
            times.file_entries += 1;
            let Some(mark) = AppendTimeMarker::decode(entry) else {
                continue;
            };
            let is_in_order =
                |last: &AppendTimeMarker| last.offset < mark.offset && last.ms <= mark.ms;
            if times.markers.last().is_none_or(is_in_order) {
                Arc::make_mut(&mut times.markers).push(mark);
            }
        }
        while times.markers.len() > APPEND_MARKERS_MAX {
            times.downsample();
        }
        times
    }

    /// Raises the upper bound on all append times to at least `ms`. Needed after loading the file,
    /// from which the newest markers may have been lost.
    pub(crate) fn assume_latest(&mut self, ms: i64) {
        self.latest_ms = Some(self.latest_ms.map_or(ms, |latest| latest.max(ms)));
    }

    /// Returns an upper bound on all append times, or `None` if nothing was appended.
    pub(crate) fn latest(&self) -> Option<i64> {
        self.latest_ms
    }

    /// Records an append at `offset`. Returns its time (never earlier than the last marker), and
    /// the write to perform if a marker was added.
    pub(crate) fn record_append(
        &mut self,
        offset: Offset,
        wall_ms: i64,
    ) -> (i64, Option<MarkerWrite>) {
        let floor_ms = self.markers.last().map_or(i64::MIN, |mark| mark.ms);
        let ms = wall_ms.max(floor_ms);
        self.latest_ms = Some(self.latest_ms.map_or(ms, |latest| latest.max(ms)));
        if !self.markers.is_empty() && ms < floor_ms.saturating_add(APPEND_MARKER_MS_MIN) {
            return (ms, None);
        }
        let mark = AppendTimeMarker { offset, ms };
        Arc::make_mut(&mut self.markers).push(mark);
        if self.markers.len() > APPEND_MARKERS_MAX {
            self.downsample();
            return (ms, Some(self.rewrite()));
        }
        let position = self.file_entries * ENTRY_BYTES as u64;
        self.file_entries += 1;
        (ms, Some(MarkerWrite::At(position, mark.encode().to_vec())))
    }

    /// Returns an upper bound on the append time of the records below `end`.
    pub(crate) fn latest_below(&self, end: Offset) -> Option<i64> {
        let at = self.markers.partition_point(|mark| mark.offset < end);
        self.markers.get(at).map(|mark| mark.ms).or(self.latest_ms)
    }

    /// Returns the offset and time of each marker whose offset is in `offsets`.
    pub(crate) fn markers_in_range(&self, offsets: Range<Offset>) -> Vec<(Offset, i64)> {
        self.markers
            .iter()
            .map(|mark| (mark.offset, mark.ms))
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
        let index = self.markers.partition_point(|mark| mark.offset <= offset);
        self.markers.get(index.checked_sub(1)?).map(|mark| mark.ms)
    }

    /// Removes the markers at or above `end`. Returns the file's new contents if any were removed.
    pub(crate) fn truncate(&mut self, end: Offset) -> Option<MarkerWrite> {
        let kept = self.markers.partition_point(|mark| mark.offset < end);
        if kept == self.markers.len() {
            return None;
        }
        Arc::make_mut(&mut self.markers).truncate(kept);
        Some(self.rewrite())
    }

    /// Drops every second marker, but never the newest.
    fn downsample(&mut self) {
        let newest = self.markers.len().saturating_sub(1);
        let mut at = 0;
        Arc::make_mut(&mut self.markers).retain(|_| {
            at += 1;
            (at - 1) % 2 == 0 || at - 1 == newest
        });
    }

    fn rewrite(&mut self) -> MarkerWrite {
        self.file_entries = self.markers.len() as u64;
        MarkerWrite::Replace(self.markers.iter().flat_map(|mark| mark.encode()).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file_after_appends(times: &mut AppendTimes, appends: &[(u64, i64)]) -> Vec<u8> {
        let mut file = Vec::new();
        for &(offset, ms) in appends {
            match times.record_append(Offset::new(offset), ms).1 {
                Some(MarkerWrite::At(position, bytes)) => {
                    assert_eq!(position, file.len() as u64);
                    file.extend(bytes);
                }
                Some(MarkerWrite::Replace(bytes)) => file = bytes,
                None => {}
            }
        }
        file
    }

    #[test]
    fn at_most_one_marker_per_minute_and_time_is_monotonic() {
        let mut times = AppendTimes::default();
        let file = file_after_appends(
            &mut times,
            &[(0, 1_000), (5, 30_000), (9, 500), (12, 61_000)],
        );
        assert_eq!(file.len(), 2 * ENTRY_BYTES);
        assert_eq!(times.latest_below(Offset::new(1)), Some(61_000));
        assert_eq!(times.earliest_at(Offset::new(11)), Some(1_000));
        assert_eq!(times.record_append(Offset::new(13), 2_000).0, 61_000);
        let mut read = AppendTimes::decode(&file);
        assert_eq!(read.markers, times.markers);
        assert_eq!(read.latest_below(Offset::new(99)), None);
        read.assume_latest(70_000);
        assert_eq!(read.latest_below(Offset::new(99)), Some(70_000));
    }

    #[test]
    fn a_damaged_marker_only_makes_times_later() {
        let mut times = AppendTimes::default();
        let minutes: Vec<(u64, i64)> = (0..10).map(|n| (n * 7, n as i64 * 60_000)).collect();
        let file = file_after_appends(&mut times, &minutes);
        for at in 0..file.len() {
            let mut damaged = file.clone();
            if let Some(byte) = damaged.get_mut(at) {
                *byte ^= 0x10;
            }
            let mut read = AppendTimes::decode(&damaged);
            read.assume_latest(600_000);
            assert_eq!(read.markers.len(), 9);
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
    fn markers_are_downsampled_to_the_limit() {
        let mut times = AppendTimes::default();
        let minutes: Vec<(u64, i64)> = (0..5_000).map(|n| (n, n as i64 * 60_000)).collect();
        let file = file_after_appends(&mut times, &minutes);
        assert!(times.markers.len() <= APPEND_MARKERS_MAX);
        assert_eq!(AppendTimes::decode(&file).markers, times.markers);
        assert_eq!(times.latest_below(Offset::new(4_999)), Some(4_999 * 60_000));
    }
}
