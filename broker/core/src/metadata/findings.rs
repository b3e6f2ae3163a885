//! Findings about past events, such as a loss of records. The cluster's present state does not show
//! such an event, so the metadata records it until an administrator clears it.
//!
//! A partition has at most one finding of each kind, and later events merge into that finding.
//! Deleting a topic removes its findings. So the number of partitions bounds the number of
//! findings.

use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::ids::{Revision, TopicId};

/// The kind of a recorded event.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum EventKind {
    /// Committed records may have been lost.
    Loss,
    /// A mirror's source deleted records before they were copied.
    RecordsMissed,
    /// The source of a promoted topic has offsets that were not copied.
    SourceWritten,
}

impl EventKind {
    /// The lowest kind in the order of keys.
    pub(super) const MIN: EventKind = EventKind::Loss;
}

/// Identifies a [`RecordedFinding`]. The keys of one topic sort next to each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct FindingKey {
    pub partition: PartitionKey,
    pub kind: EventKind,
}

/// The events of one kind in one partition, since the finding was last cleared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RecordedFinding {
    pub key: FindingKey,
    /// The lowest offset that an event has affected.
    pub start: Offset,
    /// The end of the affected offsets, or `None` if it is unknown. If several events were merged,
    /// the range from `start` to `end` may include unaffected offsets.
    pub end: Option<Offset>,
    pub event_count: u64,
    /// The wall clock of the broker that reported the first event, in Unix milliseconds.
    pub first_time_ms: i64,
    /// The wall clock of the broker that reported the last event, in Unix milliseconds.
    pub last_time_ms: i64,
    /// The metadata revision at which the last event was recorded.
    pub revision: Revision,
}

impl RecordedFinding {
    /// Returns a finding that covers this one's events and those of `later`.
    pub(super) fn merge(self, later: RecordedFinding) -> RecordedFinding {
        RecordedFinding {
            start: self.start.min(later.start),
            end: self.end.zip(later.end).map(|(own, later)| own.max(later)),
            event_count: self.event_count.saturating_add(later.event_count),
            first_time_ms: self.first_time_ms,
            ..later
        }
    }
}

/// See [`super::Command::ClearFindings`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClearFindings {
    /// The last metadata revision that the administrator has seen. A finding is kept if one of its
    /// events was recorded at a later revision.
    pub revision: Revision,
    /// `None` selects all topics.
    pub topic: Option<TopicId>,
}
