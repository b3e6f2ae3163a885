//! The persisted form of the state of the wall clocks, and of the commands that change it.

use headwater_conversions::{enumeration, message};

use super::{Proto, WireError};
use crate::metadata::{
    ClockAnomaly, ClockCorrection, ClockEvent, ClockFinding, ClockState, ConfirmClocks,
    ReportClock, TimeReport,
};
use crate::pb::metadata as pb;

message!(ClockState => ClockState {
    time_ms => time_ms,
    findings => findings,
    event_revision => event_revision,
    pending_error_ms => pending_error_ms,
    earliest_behind_ms => earliest_behind_ms,
    confirmed_revision => confirmed_revision,
    corrections => corrections,
    last_report => last_report,
});

message!(ClockCorrection => ClockCorrection { time_ms => time_ms, error_ms => error_ms });

message!(TimeReport => TimeReport { broker => broker, time_ms => time_ms });

message!(ClockFinding => ClockFinding {
    broker => broker,
    last => last,
    event_count => event_count,
    first_time_ms => first_time_ms,
});

message!(ClockEvent => ClockEvent { anomaly => anomaly, time_ms => time_ms, expected_ms => expected_ms });

enumeration!(ClockAnomaly => ClockAnomaly, "clock anomaly" {
    LongDowntime => LongDowntime,
    Jump => Jump,
    Mismatch => Mismatch
}, invalid: Unspecified);

message!(ReportClock => ReportClock { broker => broker, event => event });

message!(ConfirmClocks => ConfirmClocks { revision => revision, time_ms => time_ms });
