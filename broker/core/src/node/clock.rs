//! Decides whether the wall clock can be trusted for time-based retention.

use headwater_log::Now;

use crate::limits::{CLOCK_ANOMALY_PAUSE_MS, CLOCK_DOWNTIME_MAX_MS, CLOCK_JUMP_MAX_MS};

/// A sign that the wall clock may be wrong. Time-based retention is then paused for an hour, so
/// that an operator can check the clock before records are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockAnomaly {
    /// The data directory was unused for more than a day.
    LongDowntime,
    /// The wall clock jumped relative to the monotonic clock. Either it was set, or the host paused
    /// the virtual machine, which stops both clocks until the wall clock is corrected.
    Jump,
}

/// Detects wall clock anomalies.
#[derive(Debug)]
pub struct AnomalyDetector {
    /// Wall time at monotonic time 0.
    started_wall_ms: i64,
    /// The current anomaly and the monotonic time at which it expires.
    anomaly: Option<(ClockAnomaly, u64)>,
}

impl AnomalyDetector {
    /// `last_wall_ms` is the last wall time recorded in the data directory.
    pub fn start(started_wall_ms: i64, last_wall_ms: Option<i64>) -> AnomalyDetector {
        let downtime_ms = last_wall_ms.map_or(0, |last| started_wall_ms.abs_diff(last));
        let is_long = downtime_ms > CLOCK_DOWNTIME_MAX_MS;
        AnomalyDetector {
            started_wall_ms,
            anomaly: is_long.then_some((ClockAnomaly::LongDowntime, CLOCK_ANOMALY_PAUSE_MS)),
        }
    }

    /// Returns the anomaly that currently pauses time-based retention, if any.
    pub fn check(&mut self, now: Now) -> Option<ClockAnomaly> {
        let expected_ms = self
            .started_wall_ms
            .saturating_add_unsigned(now.monotonic_ms);
        if now.wall_ms.abs_diff(expected_ms) > CLOCK_JUMP_MAX_MS {
            self.started_wall_ms = now.wall_ms.saturating_sub_unsigned(now.monotonic_ms);
            let until_ms = now.monotonic_ms + CLOCK_ANOMALY_PAUSE_MS;
            self.anomaly = Some((ClockAnomaly::Jump, until_ms));
        }
        self.anomaly
            .take_if(|(_, until_ms)| now.monotonic_ms >= *until_ms);
        self.anomaly.map(|(anomaly, _)| anomaly)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START_MS: i64 = 1_800_000_000_000;
    const MINUTE_MS: i64 = 60_000;

    /// Runs a check after the given time has elapsed on each clock.
    fn check(
        detector: &mut AnomalyDetector,
        monotonic_minutes: i64,
        wall_minutes: i64,
    ) -> Option<ClockAnomaly> {
        detector.check(Now {
            monotonic_ms: (monotonic_minutes * MINUTE_MS) as u64,
            wall_ms: START_MS + wall_minutes * MINUTE_MS,
        })
    }

    #[test]
    fn a_steady_clock_is_trusted() {
        let mut detector = AnomalyDetector::start(START_MS, Some(START_MS));
        assert_eq!(check(&mut detector, 0, 0), None);
        assert_eq!(check(&mut detector, 100_000, 100_009), None);
    }

    #[test]
    fn retention_waits_for_an_hour_after_a_day_of_downtime() {
        let mut detector = AnomalyDetector::start(START_MS, Some(START_MS - 25 * 60 * MINUTE_MS));
        assert_eq!(
            check(&mut detector, 59, 59),
            Some(ClockAnomaly::LongDowntime)
        );
        assert_eq!(check(&mut detector, 60, 60), None);
    }

    #[test]
    fn retention_waits_for_an_hour_after_each_jump() {
        let mut detector = AnomalyDetector::start(START_MS, None);
        // A paused virtual machine whose clock is corrected when it resumes.
        assert_eq!(check(&mut detector, 5, 5), None);
        assert_eq!(check(&mut detector, 6, 126), Some(ClockAnomaly::Jump));
        assert_eq!(check(&mut detector, 65, 185), Some(ClockAnomaly::Jump));
        assert_eq!(check(&mut detector, 66, 186), None);
        assert_eq!(
            check(&mut detector, 67, 67),
            Some(ClockAnomaly::Jump),
            "a backward jump"
        );
        assert_eq!(check(&mut detector, 127, 127), None);
    }
}
