//! Reports wall clocks that may be wrong. `format_time` takes Unix milliseconds.

use super::{Finding, FindingReason as Reason};
use crate::metadata::{ClockAnomaly, ClockEvent, GAPS_LEVEL, Image};

/// A finding describes the clocks of at most this many brokers.
const BROKERS_NAMED_MAX: usize = 8;
const SUBJECT: &str = "wall clock";

/// Returns one finding for all events that no administrator has cleared yet.
pub fn recorded_clock_finding(image: &Image, format_time: fn(i64) -> String) -> Option<Finding> {
    let clock = image.clock();
    if !clock.is_suspect() {
        return None;
    }
    let named = clock.findings.iter().take(BROKERS_NAMED_MAX);
    let mut descriptions: Vec<String> = named
        .map(|it| format!("broker {} {}", it.broker, describe(it.last, format_time)))
        .collect();
    if clock.findings.len() > BROKERS_NAMED_MAX {
        descriptions.push(format!(
            "and {} more",
            clock.findings.len() - BROKERS_NAMED_MAX
        ));
    }
    let message = format!(
        "no records or groups expire by time, because a clock may be wrong: {}",
        descriptions.join("; ")
    );
    let revision = clock.event_revision.0.to_string();
    let finding = Finding::new(Reason::ClockSuspect, SUBJECT, message);
    Some(finding.with_arguments(["--revision", &revision, "--clock"]))
}

/// Reports an event of this broker's clock that the metadata does not show, so that no command can
/// clear it.
pub fn unrecorded_clock_finding(
    event: ClockEvent,
    image: &Image,
    format_time: fn(i64) -> String,
) -> Finding {
    let message = format!(
        "no records or groups expire by time on this broker, because its clock may be wrong: it {}",
        describe(event, format_time)
    );
    let remedy = if image.feature_level() >= GAPS_LEVEL {
        "check the machine's clock; the finding names a command once the quorum has recorded it"
    } else {
        "check the machine's clock now: below feature level 14, expiry resumes after an hour \
         without a restart"
    };
    Finding::new(Reason::ClockSuspect, SUBJECT, message).with_remedy(remedy)
}

fn describe(event: ClockEvent, format_time: fn(i64) -> String) -> String {
    let (time, expected) = (format_time(event.time_ms), format_time(event.expected_ms));
    match event.anomaly {
        ClockAnomaly::LongDowntime => {
            format!("started at {time}, more than a day after the last known time, {expected}")
        }
        ClockAnomaly::Jump => format!("saw its clock jump from {expected} to {time}"),
        ClockAnomaly::Mismatch => {
            format!("read {time} when the last known time was {expected}")
        }
    }
}
