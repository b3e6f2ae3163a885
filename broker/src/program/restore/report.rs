//! The report of a restore, for both text and JSON output.

use std::collections::BTreeMap;

use headwater_core::ids::TopicId;
use headwater_tier::{ObjectProblem, ProblemKind};
use serde::Serialize;
use uuid::Uuid;

use super::BucketScan;
use super::directory::UnfinishedRestore;
use crate::runtime::clock::format_timestamp;

/// The result of a restore or a dry run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RestoreReport {
    /// If set, nothing was written.
    pub dry_run: bool,
    /// The source URL, with secrets redacted.
    pub from: String,
    /// The old cluster.
    pub cluster_id: Uuid,
    /// Id of the new cluster. Each dry run generates a different one.
    pub new_cluster_id: Uuid,
    /// Whether the new cluster now owns the old cluster's objects.
    pub adopted: bool,
    /// Revision of the metadata snapshot used. Absent if there was no snapshot, in which case the
    /// topics were read from their per-topic metadata objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_revision: Option<u64>,
    /// The snapshot's modification time according to the store, in RFC 3339.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_time: Option<String>,
    /// The topics, by name.
    pub topics: Vec<TopicReport>,
    /// Topics in the snapshot that were not restored.
    pub vanished_topics: Vec<VanishedTopic>,
    /// Unreadable metadata snapshots and topic objects, for which an older version was used.
    pub unread_objects: Vec<UnreadableObject>,
    /// Number of consumer groups whose offsets were restored.
    pub groups: usize,
    /// Committed offsets that were past the restored end and were lowered to it.
    pub lowered_offsets: Vec<LoweredOffset>,
    /// Partitions that may include records from after the point in time, as `topic/partition`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub partitions_after_time: Vec<String>,
    /// Number of missing or damaged objects across all partitions.
    pub problems_total: u64,
    /// The holds placed on other clusters. A held cluster deletes nothing from the tier, because
    /// the new cluster may still need its objects.
    pub holds: Vec<HoldReport>,
    /// The command that starts the new broker.
    pub start_command: String,
}

/// A hold on another cluster's objects, which the new cluster references.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct HoldReport {
    pub cluster_id: Uuid,
    /// The command that releases the hold, once the new cluster is no longer needed.
    pub release_command: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TopicReport {
    /// `namespace/name`.
    pub topic: String,
    /// Unchanged by the restore.
    pub topic_id: Uuid,
    /// Whether the topic was created or changed after the snapshot, and so was read from its
    /// per-topic metadata object.
    pub newer_than_snapshot: bool,
    /// Ordered by partition number.
    pub partitions: Vec<PartitionReport>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PartitionReport {
    pub partition: u32,
    /// First available offset.
    pub log_start_offset: u64,
    /// Offset after the last restored record. Later records never reached the tier, and new ones
    /// start here.
    pub end_offset: u64,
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

impl RestoreReport {
    pub(super) fn new(
        restore: &UnfinishedRestore,
        dry_run: bool,
        adopted: bool,
        scan: &BucketScan,
        holds: Vec<HoldReport>,
        start_command: String,
    ) -> RestoreReport {
        let BucketScan {
            source,
            partition_scans,
            groups,
        } = scan;
        let mut partitions: BTreeMap<Uuid, Vec<PartitionReport>> = BTreeMap::new();
        for partition_scan in partition_scans {
            let topic_partitions = partitions.entry(partition_scan.key.topic).or_default();
            topic_partitions.push(partition_scan.report.clone());
        }
        let topics = source.image.topics().map(|topic| TopicReport {
            topic: topic.name.to_string(),
            topic_id: topic.id.0,
            newer_than_snapshot: source.newer_topics.contains_key(&topic.id),
            partitions: partitions.remove(&topic.id.0).unwrap_or_default(),
        });
        let problems = partition_scans
            .iter()
            .map(|partition_scan| partition_scan.report.problems_total);
        let later = partition_scans.iter().filter(|it| it.exceeds_time);
        let later = later.filter_map(|it| {
            let topic = source.image.topic_by_id(TopicId(it.key.topic))?;
            Some(format!("{}/{}", topic.name, it.key.index))
        });
        RestoreReport {
            partitions_after_time: later.collect(),
            dry_run,
            from: restore.from.clone(),
            cluster_id: restore.cluster,
            new_cluster_id: restore.new_cluster,
            adopted,
            snapshot_revision: source.snapshot.map(|(revision, _)| revision),
            snapshot_time: source.snapshot.and_then(|(_, ms)| ms).map(format_timestamp),
            topics: topics.collect(),
            vanished_topics: source.vanished_topics.clone(),
            unread_objects: [&source.unreadable_objects[..], &groups.unreadable_objects].concat(),
            groups: groups.offsets.len(),
            lowered_offsets: groups.lowered_offsets.clone(),
            problems_total: problems.sum(),
            holds,
            start_command,
        }
    }
}
