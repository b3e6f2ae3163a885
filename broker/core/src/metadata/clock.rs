//! The cluster's knowledge of its brokers' wall clocks. All times are Unix milliseconds.
//!
//! A broker cannot tell a wrong clock from a long downtime, so it records a finding, and nothing in
//! the cluster expires by time until an administrator clears it. See
//! `docs/internals/adr/0065-a-wrong-clock-deletes-nothing.md`.

use crate::ids::{BrokerId, Revision};

/// The way in which a [`ClockEvent`] was detected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockAnomaly {
    /// The broker started more than a day after the last known time.
    LongDowntime,
    /// The wall clock jumped relative to the monotonic clock. Either it was set, or the host paused
    /// the virtual machine, which stops both clocks until the wall clock is corrected.
    Jump,
    /// The wall clock is behind the last known time, or differs from a time that an administrator
    /// has just confirmed.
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
    /// Returns by how much stored times may be too early because of this event.
    ///
    /// If two readings contradict each other, the earlier one may be the wrong one. A long downtime
    /// is no contradiction: either both readings are right, or the new one is too late.
    pub fn error_ms(self) -> u64 {
        match self.anomaly {
            ClockAnomaly::LongDowntime => 0,
            ClockAnomaly::Jump | ClockAnomaly::Mismatch => self.time_ms.abs_diff(self.expected_ms),
        }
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
    /// The metadata revision at which the findings were last cleared.
    pub confirmed_revision: Revision,
    /// See [`ClockRepair::corrected_ms`].
    pub corrected_ms: i64,
    /// See [`ClockRepair::error_ms`].
    pub corrected_error_ms: u64,
}

impl ClockState {
    pub fn is_suspect(&self) -> bool {
        !self.findings.is_empty()
    }

    pub fn repair(&self) -> ClockRepair {
        ClockRepair {
            may_redate: self.time_ms.is_some(),
            corrected_ms: self.corrected_ms,
            error_ms: self.corrected_error_ms,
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
    /// The time at which an administrator last confirmed the clocks after a contradiction.
    pub corrected_ms: i64,
    /// Times that were stored before `corrected_ms` may be too early by this much.
    pub error_ms: u64,
}

impl ClockRepair {
    /// Leaves all stored times as they are.
    pub const NONE: ClockRepair = ClockRepair {
        may_redate: false,
        corrected_ms: 0,
        error_ms: 0,
    };

    /// Returns the time to add to `retention_ms`, so that nothing with a wrong date expires early.
    /// Once `retention_ms` has passed since the correction, all such data has really expired.
    pub fn delay_ms(self, retention_ms: u64, wall_ms: i64) -> u64 {
        if wall_ms < self.corrected_ms.saturating_add_unsigned(retention_ms) {
            self.error_ms
        } else {
            0
        }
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
