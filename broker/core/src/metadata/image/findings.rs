//! Records and clears the findings about past events.

use std::cmp::Reverse;

use headwater_record::Offset;

use super::Image;
use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::applied::Applied;
use crate::metadata::findings::{ClearFindings, EventKind, FindingKey, RecordedFinding};
use crate::metadata::mirror::MirrorEvent;

impl Image {
    /// Returns the findings of `topic`, or of all topics if it is `None`, newest first. A finding
    /// never refers to a deleted topic.
    pub fn recorded_findings(&self, topic: Option<TopicId>) -> Vec<RecordedFinding> {
        let mut findings: Vec<RecordedFinding> = match topic {
            None => self.findings.values().copied().collect(),
            Some(id) => {
                let first = FindingKey {
                    partition: id.partition(PartitionIdx(0)),
                    kind: EventKind::MIN,
                };
                let from_first = self.findings.range(first..).map(|(_, finding)| *finding);
                from_first
                    .take_while(|finding| finding.key.partition.topic == id.0)
                    .collect()
            }
        };
        findings.sort_by_key(|finding| Reverse(finding.revision));
        findings
    }

    /// Records an event that the current command has caused, and that affects the offsets from
    /// `start` to `end`. Only commands that require the feature level `GAPS_LEVEL` may call this.
    pub(super) fn record_event(
        &mut self,
        key: FindingKey,
        start: Offset,
        end: Option<Offset>,
        time_ms: i64,
    ) {
        let event = RecordedFinding {
            key,
            start,
            end,
            event_count: 1,
            first_time_ms: time_ms,
            last_time_ms: time_ms,
            revision: self.next_revision(),
        };
        let earlier = self.findings.get(&key);
        let finding = earlier.map_or(event, |earlier| earlier.merge(event));
        self.findings.insert(key, finding);
    }

    pub fn recorded_finding(&self, key: FindingKey) -> Option<&RecordedFinding> {
        self.findings.get(&key)
    }

    /// Skips the events of deleted topics, and those that a finding already covers.
    pub(super) fn record_mirror_events(
        &mut self,
        missed: &[MirrorEvent],
        written: &[MirrorEvent],
        time_ms: i64,
    ) -> Applied {
        let missed = missed.iter().map(|it| (EventKind::RecordsMissed, it));
        let written = written.iter().map(|it| (EventKind::SourceWritten, it));
        let mut applied = Applied::NoChange;
        for (kind, event) in missed.chain(written) {
            let partition = event.partition;
            let key = FindingKey { partition, kind };
            let earlier = self.findings.get(&key);
            let is_covered =
                earlier.is_some_and(|it| it.start <= event.start && it.end >= Some(event.end));
            if !is_covered && self.topic_by_id(TopicId(partition.topic)).is_some() {
                self.record_event(key, event.start, Some(event.end), time_ms);
                applied = Applied::MirrorChanged;
            }
        }
        applied
    }

    pub(super) fn clear_findings(&mut self, command: ClearFindings) -> Applied {
        let mut applied = Applied::NoChange;
        for finding in self.recorded_findings(command.topic) {
            if finding.revision <= command.revision {
                self.findings.remove(&finding.key);
                applied = Applied::FindingsCleared;
            }
        }
        applied
    }

    /// Call this whenever a topic is removed from the image. An image fails to decode if it has a
    /// finding for a missing topic.
    pub(super) fn remove_findings_of(&mut self, topic: TopicId) {
        for finding in self.recorded_findings(Some(topic)) {
            self.findings.remove(&finding.key);
        }
    }
}
