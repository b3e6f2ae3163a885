//! Decides whether the wall clock can be trusted to expire data.
//!
//! ```text
//!  trusted ── event ──▶ suspect ── ReportClock ──▶ recorded ── ConfirmClocks ──▶ trusted
//! ```
//!
//! A broker that starts long after the last known time begins on [`Probation`] instead of trusted.
//!
//! Below feature level 14 the metadata cannot record an event. The suspicion then concerns only
//! this broker, and ends after it has run for [`CLOCK_ANOMALY_PAUSE_MS`].

mod probation;
#[cfg(test)]
mod tests;

use headwater_log::Now;
use headwater_log::planted::{self, Bug};

use self::probation::{Probation, Verdict};
use crate::ids::{BrokerId, Revision};
use crate::limits::{CLOCK_ANOMALY_PAUSE_MS, CLOCK_DOWNTIME_MAX_MS, CLOCK_JUMP_MAX_MS};
use crate::metadata::{
    ClockAnomaly, ClockEvent, ClockRepair, Command, GAPS_LEVEL, Image, ReportClock,
};

/// Detects a wrong wall clock, and follows the cluster's findings about clocks.
#[derive(Debug)]
pub struct AnomalyDetector {
    /// Wall time at monotonic time 0, by the clock's current setting.
    origin_ms: i64,
    suspicion: Option<Suspicion>,
    /// `None` while there is a suspicion.
    probation: Option<Probation>,
    /// `None` until the first call of [`AnomalyDetector::observe`].
    cluster: Option<ClusterClocks>,
}

/// A doubt about this broker's own clock.
#[derive(Clone, Copy, Debug)]
struct Suspicion {
    event: ClockEvent,
    /// Wall time at monotonic time 0, by the last time that was trusted.
    trusted_origin_ms: i64,
    /// Monotonic time of the last event.
    since_ms: u64,
    /// Whether the metadata has shown `event`.
    is_recorded: bool,
}

/// The facts from the last observed metadata.
#[derive(Clone, Copy, Debug)]
struct ClusterClocks {
    records_events: bool,
    is_suspect: bool,
    confirmed_revision: Revision,
    repair: ClockRepair,
}

impl AnomalyDetector {
    /// `last_wall_ms` is the last [`AnomalyDetector::trusted_wall_ms`] in the data directory.
    pub fn start(wall_ms: i64, last_wall_ms: Option<i64>) -> AnomalyDetector {
        let mut detector = AnomalyDetector {
            origin_ms: wall_ms,
            suspicion: None,
            probation: None,
            cluster: None,
        };
        if let Some(last_ms) = last_wall_ms {
            let now = Now {
                monotonic_ms: 0,
                wall_ms,
            };
            detector.check_downtime(last_ms, now);
        }
        detector
    }

    /// Compares the clock with the metadata. Returns the command to propose, if any, and returns it
    /// again until the metadata shows its effect.
    ///
    /// The first call must come after the broker's registration, which brings `image` up to date,
    /// and before its logs are opened.
    pub fn observe(&mut self, image: &Image, broker: BrokerId, now: Now) -> Option<Command> {
        self.check_jump(now);
        let state = image.clock();
        let records_events = image.feature_level() >= GAPS_LEVEL;
        let previous = self.cluster.replace(ClusterClocks {
            records_events,
            is_suspect: state.is_suspect(),
            confirmed_revision: state.confirmed_revision,
            repair: state.repair(),
        });
        match (previous, state.time_ms) {
            (_, None) => {}
            // The cluster's time is a better reference than the data directory's. It is recent if
            // any broker has kept running, and it also exists for a broker with an empty disk.
            (None, Some(time_ms)) => {
                self.suspicion = None;
                self.probation = None;
                self.check_downtime(time_ms, now);
            }
            (Some(previous), Some(time_ms)) => {
                let is_confirmed = previous.confirmed_revision != state.confirmed_revision;
                self.check_cluster_time(time_ms, is_confirmed, now);
            }
        }
        if !records_events {
            self.probation = None;
            self.suspicion
                .take_if(|it| now.monotonic_ms >= it.since_ms + CLOCK_ANOMALY_PAUSE_MS);
            return None;
        }
        self.check_probation(image, broker, now);
        let suspicion = self.suspicion.as_mut()?;
        let event = suspicion.event;
        let mut findings = state.findings.iter();
        suspicion.is_recorded |= findings.any(|it| it.broker == broker && it.last == event);
        (!suspicion.is_recorded).then_some(Command::ReportClock(ReportClock { broker, event }))
    }

    /// Whether nothing may expire by time. Another broker's clock counts too, because that broker
    /// dates the records that this one may later expire.
    pub fn is_suspect(&mut self, now: Now) -> bool {
        self.check_jump(now);
        self.suspicion.is_some()
            || self.probation.is_some()
            || self.cluster.is_some_and(|it| it.is_suspect)
    }

    /// Returns the event of this broker's clock that the metadata does not show.
    pub fn unrecorded_event(&mut self, now: Now) -> Option<ClockEvent> {
        self.check_jump(now);
        Some(self.suspicion.filter(|it| !it.is_recorded)?.event)
    }

    pub fn repair(&self) -> ClockRepair {
        self.cluster.map_or(ClockRepair::NONE, |it| it.repair)
    }

    /// Returns the time to store in the data directory. A suspect time is never stored, because the
    /// next start would then find nothing wrong with it.
    pub fn trusted_wall_ms(&mut self, now: Now) -> i64 {
        self.check_jump(now);
        let origin_ms = self.suspicion.map(|it| it.trusted_origin_ms);
        let origin_ms = origin_ms.or(self.probation.map(|it| it.trusted_origin_ms));
        origin_ms.map_or(now.wall_ms, |it| wall_ms_at(it, now))
    }

    /// Returns the time to store in the metadata, unless it is suspect or the feature level is too
    /// low.
    pub fn time_to_report(&mut self, now: Now) -> Option<i64> {
        self.check_jump(now);
        let is_stored = self.cluster.is_some_and(|it| it.records_events);
        let is_silent =
            self.suspicion.is_some() || self.probation.is_some_and(Probation::is_silent);
        (is_stored && !is_silent).then_some(now.wall_ms)
    }

    fn check_downtime(&mut self, last_ms: i64, now: Now) {
        let last_ms = planted::substitute(Bug::ClockTrustedAtStart, last_ms, now.wall_ms);
        if is_behind(now, last_ms) {
            self.suspect(ClockAnomaly::Mismatch, last_ms, now);
        } else if now.wall_ms.abs_diff(last_ms) > CLOCK_DOWNTIME_MAX_MS {
            self.suspect(ClockAnomaly::LongDowntime, last_ms, now);
        } else if now.wall_ms.abs_diff(last_ms) > CLOCK_JUMP_MAX_MS {
            self.probation = Some(Probation::new(last_ms, now));
        }
    }

    fn check_probation(&mut self, image: &Image, broker: BrokerId, now: Now) {
        let Some(probation) = &mut self.probation else {
            return;
        };
        match probation.observe(image, broker, now) {
            Verdict::Pending => {}
            Verdict::Trusted => self.probation = None,
            Verdict::Contradicted { expected_ms } => {
                self.suspect(ClockAnomaly::Mismatch, expected_ms, now);
            }
        }
    }

    /// The cluster's time is normally only a lower bound, because it stands still without a quorum.
    /// Right after a confirmation it is the current time.
    fn check_cluster_time(&mut self, time_ms: i64, is_confirmed: bool, now: Now) {
        self.suspicion.take_if(|it| is_confirmed && it.is_recorded);
        self.probation.take_if(|_| is_confirmed);
        let differs = now.wall_ms.abs_diff(time_ms) > CLOCK_JUMP_MAX_MS;
        if self.suspicion.is_none() && (is_behind(now, time_ms) || (is_confirmed && differs)) {
            self.suspect(ClockAnomaly::Mismatch, time_ms, now);
        }
    }

    fn check_jump(&mut self, now: Now) {
        let before_ms = wall_ms_at(self.origin_ms, now);
        if now.wall_ms.abs_diff(before_ms) <= CLOCK_JUMP_MAX_MS {
            return;
        }
        self.origin_ms = now.wall_ms.saturating_sub_unsigned(now.monotonic_ms);
        let Some(suspicion) = &mut self.suspicion else {
            return self.suspect(ClockAnomaly::Jump, before_ms, now);
        };
        suspicion.since_ms = now.monotonic_ms;
        let event = ClockEvent {
            anomaly: ClockAnomaly::Jump,
            time_ms: now.wall_ms,
            expected_ms: wall_ms_at(suspicion.trusted_origin_ms, now),
        };
        // A return to the trusted time is not an event. An event that is still unrecorded gives way
        // only to a larger one, because the metadata must learn the largest error.
        let is_reportable = suspicion.is_recorded || event.error_ms() > suspicion.event.error_ms();
        if event.error_ms() > CLOCK_JUMP_MAX_MS && is_reportable {
            suspicion.event = event;
            suspicion.is_recorded = false;
        }
    }

    fn suspect(&mut self, anomaly: ClockAnomaly, expected_ms: i64, now: Now) {
        self.probation = None;
        self.suspicion = Some(Suspicion {
            event: ClockEvent {
                anomaly,
                time_ms: now.wall_ms,
                expected_ms,
            },
            trusted_origin_ms: expected_ms.saturating_sub_unsigned(now.monotonic_ms),
            since_ms: now.monotonic_ms,
            is_recorded: false,
        });
    }
}

fn wall_ms_at(origin_ms: i64, now: Now) -> i64 {
    origin_ms.saturating_add_unsigned(now.monotonic_ms)
}

fn is_behind(now: Now, time_ms: i64) -> bool {
    now.wall_ms.saturating_add_unsigned(CLOCK_JUMP_MAX_MS) < time_ms
}
