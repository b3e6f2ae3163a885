//! Checks the clock of a broker that starts minutes or hours after the last known time.
//!
//! Either the cluster was unavailable for that long, or the clock is ahead. The time that another
//! broker reports next tells which. Progress is counted in this broker's committed confirmations of
//! its incarnation, which are a minute apart, so a broker without a quorum makes none.

use headwater_log::Now;

use crate::ids::{BrokerId, Revision};
use crate::limits::CLOCK_JUMP_MAX_MS;
use crate::metadata::{Image, TimeReport};

/// This many confirmations carry no time, so that a broker that has kept running reports first.
const SILENT_CONFIRMATIONS: u32 = 1;
/// The next confirmation carries the time. By the one after it, every running broker has had a
/// minute to object.
const UNOPPOSED_CONFIRMATIONS: u32 = SILENT_CONFIRMATIONS + 2;

/// The wait for another broker's time. Nothing expires by time on this broker meanwhile.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probation {
    /// Wall time at monotonic time 0, by the last known time.
    pub(super) trusted_origin_ms: i64,
    /// `None` until the first call of [`Probation::observe`].
    seen: Option<Seen>,
    confirmation_count: u32,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    report: Option<TimeReport>,
    confirmed_revision: Option<Revision>,
}

pub(super) enum Verdict {
    Pending,
    Trusted,
    Contradicted { expected_ms: i64 },
}

impl Probation {
    pub(super) fn new(last_known_ms: i64, now: Now) -> Probation {
        Probation {
            trusted_origin_ms: last_known_ms.saturating_sub_unsigned(now.monotonic_ms),
            seen: None,
            confirmation_count: 0,
        }
    }

    pub(super) fn is_silent(self) -> bool {
        self.confirmation_count < SILENT_CONFIRMATIONS
    }

    pub(super) fn observe(&mut self, image: &Image, broker: BrokerId, now: Now) -> Verdict {
        if image.brokers().all(|it| it.id == broker) {
            return Verdict::Trusted;
        }
        let seen = Seen {
            report: image.clock().last_report,
            confirmed_revision: image.broker(broker).map(|it| it.confirmed_revision),
        };
        let Some(previous) = self.seen.replace(seen) else {
            return Verdict::Pending;
        };
        if seen.confirmed_revision != previous.confirmed_revision {
            self.confirmation_count += 1;
        }
        let new_report = seen.report.filter(|_| seen.report != previous.report);
        match new_report.filter(|it| it.broker != broker) {
            Some(report) if now.wall_ms.abs_diff(report.time_ms) > CLOCK_JUMP_MAX_MS => {
                Verdict::Contradicted {
                    expected_ms: report.time_ms,
                }
            }
            Some(_) => Verdict::Trusted,
            None if self.confirmation_count >= UNOPPOSED_CONFIRMATIONS => Verdict::Trusted,
            None => Verdict::Pending,
        }
    }
}
