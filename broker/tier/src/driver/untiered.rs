//! Tracks the age of a partition's oldest change that the tier lacks: a committed record, or a
//! deletion of records.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use headwater_log::LogView;
use headwater_log::limits::APPEND_MARKER_MS_MIN;
use headwater_record::Offset;

use super::ServingState;

/// Beyond this many waiting segments, later ones count as old as the last of these.
const SEGMENTS_MAX: usize = 64;

/// The log records append times only once a minute, so the driver notes when it first sees a segment.
#[derive(Default)]
pub(super) struct UntieredRecords {
    /// For each segment that awaits its upload: the offset of its first record, and the earliest
    /// and latest time at which that record may have been appended.
    segments: VecDeque<(Offset, RangeInclusive<i64>)>,
    /// A deletion of records that has not reached the tier: the new log start, and the wall time at
    /// which it was seen.
    deletion: Option<(Offset, i64)>,
    is_backdated: bool,
}

impl UntieredRecords {
    pub(super) fn observe(&mut self, serving: ServingState, tier_end: Offset, wall_ms: i64) {
        let start = tier_end.max(serving.log_start);
        if serving.high_watermark <= start {
            return self.segments.clear();
        }
        for offset in [start, serving.sealed_end] {
            let is_new = self.segments.back().is_none_or(|(last, _)| *last < offset);
            let is_next = self.segments.is_empty() || offset == serving.sealed_end;
            if is_new
                && is_next
                && offset < serving.high_watermark
                && self.segments.len() < SEGMENTS_MAX
            {
                self.segments.push_back((offset, wall_ms..=wall_ms));
            }
        }
        while self.segments.get(1).is_some_and(|(next, _)| *next <= start) {
            self.segments.pop_front();
        }
    }

    /// Notes the time from which the tier has lagged behind a deletion of records. Pass the
    /// `log_start` only if the tier still has records below it, and `None` otherwise.
    pub(super) fn observe_deletion(
        &mut self,
        log_start: Option<Offset>,
        tier_start: Offset,
        wall_ms: i64,
    ) {
        let pending = self.deletion.filter(|(start, _)| tier_start < *start);
        self.deletion = log_start.map(|start| pending.unwrap_or((start, wall_ms)));
    }

    /// Dates the records from before this leadership by the log. Only the first call has an effect.
    pub(super) fn backdate(&mut self, view: &LogView) {
        if !std::mem::replace(&mut self.is_backdated, true) {
            for (offset, times) in &mut self.segments {
                let seen_ms = *times.end();
                let earliest_ms = view.earliest_append_ms(*offset).unwrap_or(seen_ms);
                let latest_ms = view.latest_append_ms(view.end()).unwrap_or(seen_ms);
                let latest_ms = latest_ms.min(earliest_ms.saturating_add(APPEND_MARKER_MS_MIN));
                *times = earliest_ms.min(seen_ms)..=latest_ms.min(seen_ms);
            }
        }
    }

    /// Returns a lower bound on the append time of the oldest record.
    pub(super) fn since_ms(&self) -> Option<i64> {
        self.segments.front().map(|(_, times)| *times.start())
    }

    /// Returns an upper bound on the time of the oldest record or deletion that the tier lacks. A
    /// lower bound would not do: on a new leader it can be far too early, so after every election
    /// the uploads would seem to exceed the recovery point (their configured maximum delay).
    pub(super) fn oldest_change_ms(&self) -> Option<i64> {
        let appended_ms = self.segments.front().map(|(_, times)| *times.end());
        appended_ms
            .into_iter()
            .chain(self.deletion.map(|(_, ms)| ms))
            .min()
    }
}

#[cfg(test)]
mod tests {
    use headwater_record::LeaderEpoch;

    use super::*;

    #[test]
    fn a_deletion_ages_until_the_tier_has_reached_its_log_start() {
        let mut untiered = UntieredRecords::default();
        // The log start, the tier's start, and the expected time.
        let steps = [
            (Some(5), 0, Some(0)),
            (Some(9), 0, Some(0)),
            (Some(9), 5, Some(2)),
            (None, 9, None),
        ];
        for (now_ms, (log_start, tier_start, expected)) in (0..).zip(steps) {
            untiered.observe_deletion(log_start.map(Offset::new), Offset::new(tier_start), now_ms);
            assert_eq!(untiered.oldest_change_ms(), expected, "step {now_ms}");
        }
    }

    #[test]
    fn the_age_is_that_of_the_oldest_segment_that_the_tier_lacks() {
        let mut untiered = UntieredRecords::default();
        // The tier's end, the sealed end, the high watermark, and the expected time.
        let steps = [
            (0, 0, 0, None),
            (0, 0, 5, Some(1)),
            (0, 9, 9, Some(1)),
            (0, 9, 12, Some(1)),
            (9, 9, 14, Some(3)),
            (12, 20, 20, Some(3)),
            (20, 20, 20, None),
        ];
        for (now_ms, (tier_end, sealed_end, high_watermark, expected)) in (0..).zip(steps) {
            let serving = ServingState {
                leader_epoch: LeaderEpoch(1),
                log_start: Offset::ZERO,
                sealed_end: Offset::new(sealed_end),
                high_watermark: Offset::new(high_watermark),
            };
            untiered.observe(serving, Offset::new(tier_end), now_ms);
            assert_eq!(untiered.since_ms(), expected, "step {now_ms}");
        }
    }
}
