//! The cluster's knowledge of its brokers' wall clocks. All times are Unix milliseconds.
//!
//! A broker cannot tell a wrong clock from a long downtime, so it records a finding, and nothing in
//! the cluster expires by time until an administrator clears it. See
//! `docs/internals/adr/0065-a-wrong-clock-deletes-nothing.md`.

use crate::ids::{BrokerId, Revision};
use crate::limits::CLOCK_CORRECTIONS_MAX;

/// The way in which a [`ClockEvent`] was detected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockAnomaly {
    /// The broker started more than a day after the last known time.
    LongDowntime,
    /// The wall clock jumped relative to the monotonic clock. Either it was set, or the host paused
    /// the virtual machine, which stops both clocks until the wall clock is corrected.
    Jump,
    /// The wall clock is behind the last known time, or differs from a time that an administrator
    /// has just confirmed or another broker has just reported.
    Mismatch,
}

/// A reading of a wall clock that is far from the expected time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockEvent {
    pub anomaly: ClockAnomaly,
    pub time_ms: i64,
    pub expected_ms: i64,
}

impl ClockEvent {
    /// Returns the distance between the two times, by which stored times may be too early.
    ///
    /// The earlier reading may be the wrong one. That also holds for a long downtime, which looks
    /// the same as a clock that was behind and was corrected while the broker was stopped.
    pub fn error_ms(self) -> u64 {
        self.time_ms.abs_diff(self.expected_ms)
    }
}

/// The time in a broker's [`super::ConfirmIncarnation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeReport {
    pub broker: BrokerId,
    pub time_ms: i64,
}

/// An administrator's confirmation of the clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockCorrection {
    pub time_ms: i64,
    /// Times that were stored before `time_ms` may be too early by this much.
    pub error_ms: u64,
}

impl ClockCorrection {
    const NONE: ClockCorrection = ClockCorrection {
        time_ms: i64::MIN,
        error_ms: 0,
    };

    /// Makes this correction keep all data that `other` keeps, too.
    fn absorb(&mut self, other: ClockCorrection) {
        self.time_ms = self.time_ms.max(other.time_ms);
        self.error_ms = self.error_ms.saturating_add(other.error_ms);
    }
}

/// The events of one broker's clock, since the findings were last cleared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockFinding {
    pub broker: BrokerId,
    pub last: ClockEvent,
    pub event_count: u64,
    pub first_time_ms: i64,
}

/// The part of the metadata that concerns wall clocks. Empty below feature level 14.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClockState {
    /// The latest time that a broker with a trusted clock has reported. Brokers report once a
    /// minute. Only a confirmation can lower it.
    pub time_ms: Option<i64>,
    /// At most one for each broker, ordered by broker.
    pub findings: Vec<ClockFinding>,
    /// The metadata revision at which the last event was recorded.
    pub event_revision: Revision,
    /// The largest [`ClockEvent::error_ms`] among the events of `findings`.
    pub pending_error_ms: u64,
    /// The earliest reading among the events of `findings` in which a clock was behind.
    pub earliest_behind_ms: Option<i64>,
    /// The metadata revision at which the findings were last cleared.
    pub confirmed_revision: Revision,
    /// At most [`CLOCK_CORRECTIONS_MAX`], oldest first.
    pub corrections: Vec<ClockCorrection>,
    /// The most recent report, even if its time is earlier than `time_ms`.
    pub last_report: Option<TimeReport>,
}

impl ClockState {
    pub fn is_suspect(&self) -> bool {
        !self.findings.is_empty()
    }

    pub(crate) fn add_pending_error(&mut self, event: ClockEvent) {
        self.pending_error_ms = self.pending_error_ms.max(event.error_ms());
        if event.time_ms < event.expected_ms {
            let earliest_ms = self.earliest_behind_ms.get_or_insert(event.time_ms);
            *earliest_ms = event.time_ms.min(*earliest_ms);
        }
    }

    /// Returns by how much stored times may be too early because of the pending events.
    ///
    /// After a start, the expected time is the last known one, which lacks the downtime. A clock
    /// that is behind can therefore be further behind than its event shows. The only certain upper
    /// bound of the true time at the event is `confirmed_ms`.
    pub(crate) fn take_pending_error_ms(&mut self, confirmed_ms: i64) -> u64 {
        let measured_ms = std::mem::take(&mut self.pending_error_ms);
        match self.earliest_behind_ms.take() {
            Some(ms) if ms < confirmed_ms => measured_ms.max(confirmed_ms.abs_diff(ms)),
            _ => measured_ms,
        }
    }

    pub fn repair(&self) -> ClockRepair {
        let mut repair = ClockRepair::NONE;
        repair.may_redate = self.time_ms.is_some();
        let mut corrections = self.corrections.iter().copied();
        let [slots @ .., last] = &mut repair.corrections;
        for (slot, correction) in slots.iter_mut().zip(&mut corrections) {
            *slot = correction;
        }
        corrections.for_each(|it| last.absorb(it));
        repair
    }

    pub(crate) fn add_correction(&mut self, new: ClockCorrection) {
        // The earlier corrections are stored times too, so they may be too early by the new error.
        for earlier in &mut self.corrections {
            let latest_ms = earlier.time_ms.saturating_add_unsigned(new.error_ms);
            earlier.time_ms = latest_ms.min(new.time_ms);
        }
        self.corrections.push(new);
        if self.corrections.len() > CLOCK_CORRECTIONS_MAX {
            self.merge_cheapest_corrections();
        }
    }

    /// Merging two neighbors prolongs the older one's delay by the time between them. The cost is
    /// the product of both, so a large error from long ago stays apart from recent small ones.
    fn merge_cheapest_corrections(&mut self) {
        let neighbors = self.corrections.iter().zip(self.corrections.iter().skip(1));
        let costs = neighbors.map(|(older, newer)| {
            u128::from(older.error_ms) * u128::from(newer.time_ms.abs_diff(older.time_ms))
        });
        let Some((index, _)) = costs.enumerate().min_by_key(|(_, cost)| *cost) else {
            return;
        };
        let older = self.corrections.remove(index);
        if let Some(newer) = self.corrections.get_mut(index) {
            newer.absorb(older);
        }
    }
}

/// Tells the code that expires data how to treat the times that a wrong clock has stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockRepair {
    /// Whether a stored time that lies in the future may be replaced by the current time. With a
    /// clock that is behind, that would make all data look old. So it is allowed only if the
    /// metadata has a time, against which every broker checks its clock.
    pub may_redate: bool,
    corrections: [ClockCorrection; CLOCK_CORRECTIONS_MAX],
}

impl ClockRepair {
    /// Leaves all stored times as they are.
    pub const NONE: ClockRepair = ClockRepair {
        may_redate: false,
        corrections: [ClockCorrection::NONE; CLOCK_CORRECTIONS_MAX],
    };

    /// Returns the time to add to `retention_ms`, so that nothing with a wrong date expires early.
    /// Once `retention_ms` has passed since a correction, all data from before it has really expired.
    pub fn delay_ms(self, retention_ms: u64, wall_ms: i64) -> u64 {
        self.corrections
            .iter()
            .filter(|it| wall_ms < it.time_ms.saturating_add_unsigned(retention_ms))
            .fold(0, |sum_ms, it| sum_ms.saturating_add(it.error_ms))
    }
}

/// See [`super::Command::ReportClock`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReportClock {
    pub broker: BrokerId,
    pub event: ClockEvent,
}

/// See [`super::Command::ConfirmClocks`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConfirmClocks {
    /// The last metadata revision that the administrator has seen. The command has no effect if an
    /// event was recorded at a later one.
    pub revision: Revision,
    /// The current time, on which the administrator and the proposing broker agree.
    pub time_ms: i64,
}
