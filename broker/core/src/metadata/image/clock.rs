//! Records and clears the findings about wall clocks.

use super::Image;
use crate::ids::BrokerId;
use crate::limits::{CLEANUP_PAUSE_MS, DISRUPTION_TOKEN_MS};
use crate::metadata::applied::Applied;
use crate::metadata::clock::{
    ClockCorrection, ClockFinding, ClockState, ConfirmClocks, ReportClock, TimeReport,
};

impl Image {
    pub fn clock(&self) -> &ClockState {
        &self.clock
    }

    pub(super) fn report_time(&mut self, broker: BrokerId, time_ms: i64) {
        self.clock.time_ms = self.clock.time_ms.max(Some(time_ms));
        self.clock.last_report = Some(TimeReport { broker, time_ms });
    }

    pub(super) fn report_clock(&mut self, report: ReportClock) -> Applied {
        let ReportClock { broker, event } = report;
        let findings = &mut self.clock.findings;
        match findings.iter_mut().find(|it| it.broker == broker) {
            Some(finding) if finding.last == event => return Applied::NoChange,
            Some(finding) => {
                finding.last = event;
                finding.event_count = finding.event_count.saturating_add(1);
            }
            None => {
                findings.push(ClockFinding {
                    broker,
                    last: event,
                    event_count: 1,
                    first_time_ms: event.time_ms,
                });
                findings.sort_by_key(|it| it.broker);
            }
        }
        self.clock.event_revision = self.next_revision();
        self.clock.add_pending_error(event);
        Applied::ClockReported
    }

    pub(super) fn confirm_clocks(&mut self, confirm: ConfirmClocks) -> Applied {
        if !self.clock.is_suspect() || self.clock.event_revision > confirm.revision {
            return Applied::NoChange;
        }
        self.clock.confirmed_revision = self.next_revision();
        let clock = &mut self.clock;
        clock.findings.clear();
        clock.time_ms = Some(confirm.time_ms);
        let error_ms = clock.take_pending_error_ms(confirm.time_ms);
        clock.add_correction(ClockCorrection {
            time_ms: confirm.time_ms,
            error_ms,
        });
        self.cap_deadlines(confirm.time_ms);
        Applied::FindingsCleared
    }

    /// Shortens the deadlines that a clock that was ahead has set.
    fn cap_deadlines(&mut self, now_ms: i64) {
        if let Some(token) = &mut self.disruption_token {
            let latest_ms = now_ms.saturating_add(DISRUPTION_TOKEN_MS);
            token.expire_time_ms = token.expire_time_ms.min(latest_ms);
        }
        if let Some(pause) = &mut self.cleanup_pause {
            let latest_ms = now_ms.saturating_add_unsigned(CLEANUP_PAUSE_MS);
            pause.end_time_ms = pause.end_time_ms.map(|end_ms| end_ms.min(latest_ms));
        }
    }
}
