//! Records when batches were appended, by the leader's wall clock. Time-based retention and the age
//! of a consumer's lag are measured from these times.

use crate::checksum::crc32c;
use crate::files::FieldReader;
use crate::limits::{
    APPEND_MARKER_MS_MIN, APPEND_MARKERS_MAX, RECENT_MARKER_MS_MIN, RECENT_MARKERS_MAX,
};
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
    fn may_follow(self, markers: &[AppendTimeMarker]) -> bool {
        markers
            .last()
            .is_none_or(|last| last.offset < self.offset && last.ms <= self.ms)
    }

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
    /// Additional markers (pairs of an offset and its append time) for the latest appends. They are
    /// closer together than the stored markers, and are kept only in memory.
    recent: Arc<Vec<AppendTimeMarker>>,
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
            if mark.may_follow(&times.markers) {
                Arc::make_mut(&mut times.markers).push(mark);
            }
        }
        if times.markers.len() > APPEND_MARKERS_MAX {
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

    /// Returns the highest time that is held, including that of the last marker.
    pub(crate) fn highest(&self) -> Option<i64> {
        self.latest_ms.max(self.markers.last().map(|mark| mark.ms))
    }

    /// Replaces every time after `now_ms` by `now_ms`. Returns the write that stores the result.
    pub(crate) fn cap(&mut self, now_ms: i64) -> MarkerWrite {
        for markers in [&mut self.markers, &mut self.recent] {
            for mark in Arc::make_mut(markers) {
                mark.ms = mark.ms.min(now_ms);
            }
        }
        // A clock that was ahead may also have kept later appends from adding markers, so the
        // current time is the only upper bound that is left.
        self.latest_ms = Some(now_ms);
        self.rewrite()
    }

    /// Records an append at `offset`. Returns the append time, which is never earlier than the last
    /// marker. If a marker was added, also returns the file write that stores it.
    ///
    /// A follower that catches up appends records later than its leader did, so `wall_ms` is only
    /// an upper bound of their real append time. So a follower can pass its leader's markers in
    /// `leader_markers`. Those up to `offset` are then added instead of a marker with `wall_ms`.
    pub(crate) fn record_append(
        &mut self,
        offset: Offset,
        wall_ms: i64,
        leader_markers: &[(Offset, i64)],
    ) -> (i64, Option<MarkerWrite>) {
        let floor_ms = self.markers.last().map_or(i64::MIN, |mark| mark.ms);
        let ms = wall_ms.max(floor_ms);
        self.latest_ms = Some(self.latest_ms.map_or(ms, |latest| latest.max(ms)));
        if !leader_markers.is_empty() {
            let count_up_to = |end| leader_markers.partition_point(|it| Some(it.0) <= end);
            let copied = count_up_to(self.markers.last().map(|mark| mark.offset));
            let reached = leader_markers.get(copied..count_up_to(Some(offset)));
            return (ms, self.extend(reached.unwrap_or_default()));
        }
        let is_due = |markers: &[AppendTimeMarker], interval_ms| {
            markers
                .last()
                .is_none_or(|last| ms >= last.ms.saturating_add(interval_ms))
        };
        if is_due(&self.recent, RECENT_MARKER_MS_MIN) {
            let kept = self
                .recent
                .iter()
                .skip(usize::from(self.recent.len() == RECENT_MARKERS_MAX));
            self.recent = Arc::new(
                kept.copied()
                    .chain([AppendTimeMarker { offset, ms }])
                    .collect(),
            );
        }
        if !is_due(&self.markers, APPEND_MARKER_MS_MIN) {
            return (ms, None);
        }
        (ms, self.extend(&[(offset, ms)]))
    }

    /// Adds the given markers, except those that are out of order. Returns the write that stores
    /// them.
    fn extend(&mut self, markers: &[(Offset, i64)]) -> Option<MarkerWrite> {
        let position = self.file_entries * ENTRY_BYTES as u64;
        let mut bytes = Vec::new();
        for &(offset, ms) in markers {
            let mark = AppendTimeMarker { offset, ms };
            if mark.may_follow(&self.markers) {
                Arc::make_mut(&mut self.markers).push(mark);
                self.file_entries += 1;
                bytes.extend(mark.encode());
            }
        }
        if self.markers.len() > APPEND_MARKERS_MAX {
            self.downsample();
            return Some(self.rewrite());
        }
        (!bytes.is_empty()).then_some(MarkerWrite::At(position, bytes))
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
        floor(&self.markers, offset).map(|mark| mark.ms)
    }

    /// Like `earliest_at`, but more precise for a recent record. The result may differ between
    /// replicas.
    pub(crate) fn estimate(&self, offset: Offset) -> Option<i64> {
        self.earliest_at(offset)
            .max(floor(&self.recent, offset).map(|mark| mark.ms))
    }

    /// Returns the markers that tell a follower when the records at `offsets` were appended. The
    /// result is empty if they were all appended within a minute, because a single upper bound on
    /// their append time is then precise enough.
    pub(crate) fn markers_to_copy(&self, offsets: Range<Offset>) -> Vec<(Offset, i64)> {
        let bounds = self
            .estimate(offsets.start)
            .zip(self.latest_below(offsets.end));
        if bounds.is_some_and(|(first, last)| last.saturating_sub(first) <= APPEND_MARKER_MS_MIN) {
            return Vec::new();
        }
        let start = floor(&self.markers, offsets.start).map_or(offsets.start, |mark| mark.offset);
        self.markers_in_range(start..offsets.end)
    }

    /// Removes the markers at or above `end`. Returns the file's new contents if any were removed.
    pub(crate) fn truncate(&mut self, end: Offset) -> Option<MarkerWrite> {
        Arc::make_mut(&mut self.recent).retain(|mark| mark.offset < end);
        let kept = self.markers.partition_point(|mark| mark.offset < end);
        if kept == self.markers.len() {
            return None;
        }
        Arc::make_mut(&mut self.markers).truncate(kept);
        Some(self.rewrite())
    }

    /// Removes markers until an eighth of the capacity is free. A marker is removed only if the
    /// time between its neighbours is short compared with its age. So old markers end up far apart,
    /// and recent ones close together. The oldest and the newest marker stay.
    fn downsample(&mut self) {
        let newest_ms = self.markers.last().map_or(0, |mark| mark.ms);
        let mut gaps_per_age = APPEND_MARKERS_MAX as u64;
        while self.markers.len() > APPEND_MARKERS_MAX / 8 * 7 {
            gaps_per_age = gaps_per_age * 3 / 4;
            let mut kept: Vec<AppendTimeMarker> = Vec::with_capacity(APPEND_MARKERS_MAX + 1);
            for &next in self.markers.iter() {
                if let [.., previous, _] = kept.as_slice()
                    && next.ms.abs_diff(previous.ms).saturating_mul(gaps_per_age)
                        <= newest_ms.abs_diff(next.ms)
                {
                    kept.pop();
                }
                kept.push(next);
            }
            self.markers = Arc::new(kept);
        }
    }

    fn rewrite(&mut self) -> MarkerWrite {
        self.file_entries = self.markers.len() as u64;
        MarkerWrite::Replace(self.markers.iter().flat_map(|mark| mark.encode()).collect())
    }
}

/// Returns the newest marker at or below `offset`.
fn floor(markers: &[AppendTimeMarker], offset: Offset) -> Option<&AppendTimeMarker> {
    markers.get(
        markers
            .partition_point(|mark| mark.offset <= offset)
            .checked_sub(1)?,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file_after_appends(times: &mut AppendTimes, appends: &[(u64, i64)]) -> Vec<u8> {
        let mut file = Vec::new();
        for &(offset, ms) in appends {
            match times.record_append(Offset::new(offset), ms, &[]).1 {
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
        assert_eq!(times.record_append(Offset::new(13), 2_000, &[]).0, 61_000);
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

    #[test]
    fn a_year_of_appends_keeps_each_age_within_one_percent() {
        const MINUTES: i64 = 365 * 24 * 60;
        let mut times = AppendTimes::default();
        for minute in (0..=MINUTES).step_by(10) {
            times.record_append(Offset::new(minute as u64), minute * 60_000, &[]);
        }
        for minute in (0..MINUTES).step_by(1_000) {
            let offset = Offset::new(minute as u64);
            let gap_ms = times.latest_below(offset).unwrap() - times.earliest_at(offset).unwrap();
            assert!(
                gap_ms <= (MINUTES - minute) * 600,
                "minute {minute}: {gap_ms} ms"
            );
        }
    }

    #[test]
    fn recent_appends_are_dated_to_the_second_until_they_are_truncated() {
        let mut times = AppendTimes::default();
        let seconds: Vec<(u64, i64)> = (0..300).map(|n| (n, n as i64 * 1_000)).collect();
        file_after_appends(&mut times, &seconds);
        assert_eq!(times.recent.len(), RECENT_MARKERS_MAX);
        assert_eq!(times.estimate(Offset::new(100)), Some(60_000));
        assert_eq!(times.estimate(Offset::new(290)), Some(290_000));
        assert_eq!(
            times.markers_to_copy(Offset::new(290)..Offset::new(300)),
            []
        );
        times.truncate(Offset::new(280));
        assert_eq!(times.estimate(Offset::new(290)), Some(279_000));
    }
}
