//! The types that the reports of a restore and of a recovery share.

use serde::Serialize;
use uuid::Uuid;

use crate::{ObjectProblem, ProblemKind};

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PartitionReport {
    pub partition: u32,
    /// First available offset.
    pub log_start_offset: u64,
    /// Offset after the last restored record. Later records never reached the tier.
    pub end_offset: u64,
    /// Offset of the first new record. The offsets from `end_offset` up to this one are skipped,
    /// because lost records may have had them.
    pub next_offset: u64,
    /// Number of segments in the tier.
    pub objects: u64,
    /// Bytes of records in those segments.
    pub bytes: u64,
    /// Whether the tier extends further than the snapshot recorded.
    pub newer_than_snapshot: bool,
    /// Objects that are missing or damaged, at most 100.
    pub problems: Vec<ProblemReport>,
    /// Total number of problems, including those not listed.
    pub problems_total: u64,
}

/// An object that is missing or damaged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ProblemReport {
    pub object_key: String,
    /// First offset that is unreadable as a result.
    pub base_offset: u64,
    /// Offset after the last unreadable record.
    pub end_offset: u64,
    /// missing, length, checksum or unreadable.
    pub kind: &'static str,
    pub detail: String,
}

/// A topic that was not restored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct VanishedTopic {
    /// `namespace/name`.
    pub topic: String,
    pub topic_id: Uuid,
    pub why: &'static str,
}

/// A committed offset of a consumer group that was lowered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LoweredOffset {
    /// `namespace/name`.
    pub group: String,
    /// `namespace/name`.
    pub topic: String,
    pub partition: u32,
    /// The offset that the group had committed.
    pub from_offset: u64,
    /// The end offset of the restored partition.
    pub to_offset: u64,
}

/// Records that a group may have processed, and reads again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RepeatedRecords {
    /// `namespace/name`.
    pub group: String,
    /// `namespace/name`.
    pub topic: String,
    pub partition: u32,
    /// The offset at which the group resumes. Every record from here on may repeat.
    pub start_offset: u64,
    /// The offset in the newest backup. The records before it certainly repeat.
    pub committed_offset: u64,
}

/// A metadata object that could not be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct UnreadableObject {
    pub object: String,
    /// The reason why it is unreadable.
    pub why: String,
}

impl From<ObjectProblem> for ProblemReport {
    fn from(problem: ObjectProblem) -> ProblemReport {
        ProblemReport {
            object_key: problem.object,
            base_offset: problem.range.start.get(),
            end_offset: problem.range.end.get(),
            kind: match problem.kind {
                ProblemKind::Missing => "missing",
                ProblemKind::Length => "length",
                ProblemKind::Checksum => "checksum",
                ProblemKind::Unreadable => "unreadable",
            },
            detail: problem.detail,
        }
    }
}

impl From<(String, String)> for UnreadableObject {
    fn from((object, why): (String, String)) -> UnreadableObject {
        UnreadableObject { object, why }
    }
}
