//! The persisted form of recorded findings, and of the command that clears them.

use headwater_conversions::{enumeration, message};

use super::{Proto, WireError};
use crate::metadata::{ClearFindings, EventKind, FindingKey, RecordedFinding};
use crate::pb::metadata as pb;

message!(RecordedFinding => RecordedFinding {
    key => key,
    start => start,
    end => end,
    event_count => event_count,
    first_time_ms => first_time_ms,
    last_time_ms => last_time_ms,
    revision => revision,
});

message!(FindingKey => FindingKey { partition => (topic, partition), kind => kind });

enumeration!(EventKind => EventKind, "kind of event" {
    Loss => Loss,
    RecordsMissed => RecordsMissed,
    SourceWritten => SourceWritten,
}, invalid: Unspecified);

message!(ClearFindings => ClearFindings { revision => revision, topic => topic });
