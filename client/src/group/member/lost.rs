//! Remembers how far the application got in partitions that the member has lost, usually because
//! the application was too slow.
//!
//! The member may get such a partition back. If the group's committed offset then points at records
//! that the application has already processed, the member skips those records. Without this, a slow
//! application would process its first batch again and again.

use super::{InProgress, Member};
use crate::error::Error;
use crate::group::partition::AssignedPartition;
use crate::group::{GroupEvent, GroupPartition};
use crate::log;
use crate::record::Position;

/// The application's progress in a partition that the member has lost. It is kept until the next
/// batch is delivered.
#[derive(Debug)]
pub(super) struct LostPartition {
    topic_id: String,
    /// The last committed offset that the member knew when it lost the partition.
    committed_offset: u64,
    pub(super) processed_offset: u64,
    /// The offset after the batch that the application is still processing.
    pub(super) batch_end: Option<u64>,
}

impl Member {
    /// Drops all partitions after losing the membership. Other members may already be reading them.
    pub(in crate::group) fn lose_partitions(&mut self, why: &str) {
        self.drop_queued(|_| true);
        self.assigned_epoch = 0;
        self.acked_epoch = 0;
        self.commit_requested |= self.commit_in_flight.take().is_some();
        let partitions = std::mem::take(&mut self.partitions);
        if partitions.is_empty() {
            return;
        }
        log::warn(format_args!(
            "a member of the group {} has lost its partitions: {why}",
            self.open_message.group
        ));
        self.push_event(GroupEvent::Lost(partitions.keys().cloned().collect()));
        for (partition, owned) in partitions {
            self.keep_progress(partition, owned);
        }
    }

    /// Moves a partition's progress to `lost`, after the member has lost the partition without an
    /// orderly revocation. A pending seek in the partition fails.
    pub(super) fn keep_progress(
        &mut self,
        partition: GroupPartition,
        mut owned: AssignedPartition,
    ) {
        let batch_end = match &self.in_progress {
            Some(InProgress::Batch(current, end)) if *current == partition => Some(*end),
            _ => None,
        };
        self.forget_batch_of(&partition);
        self.drop_queued(|item| *item == partition);
        if owned.seek.is_some() {
            self.fail_seek(&partition);
        }
        owned.forget_rejected_commit();
        // The member can lose a partition twice while the application processes one batch. The
        // entry from the first loss then has the application's progress, so keep that entry.
        self.lost.entry(partition).or_insert(LostPartition {
            topic_id: owned.topic_id,
            committed_offset: owned.committed_offset,
            processed_offset: owned.processed_offset,
            batch_end,
        });
    }

    /// For each lost partition that is assigned to this member again, skips the records that the
    /// application has already processed, and requests a commit of them.
    pub(super) fn resume_lost(&mut self) {
        // Without automatic commits, records count as processed only once the application commits
        // them. So skip no records unless the application is committing right now.
        if !self.has_auto_commit() && !self.is_commit_awaited {
            return;
        }
        let mut remote = Vec::new();
        for (partition, lost) in &self.lost {
            if !self.is_in_commit_scope(partition) {
                continue;
            }
            let Some(owned) = self.partitions.get_mut(partition) else {
                continue;
            };
            let processed = lost.committed_offset..lost.processed_offset;
            let is_within = owned.is_resumable() && processed.contains(&owned.cursor.position);
            if is_within && owned.topic_id == lost.topic_id {
                // The broker still sends records from the old position. Moving the cursor is enough
                // to skip them, because the decoder drops all records below the cursor.
                owned.cursor.position = processed.end;
                owned.processed_offset = processed.end;
                self.commit_requested = true;
                if owned.remote.is_some() {
                    remote.push((partition.clone(), processed.end));
                }
            }
        }
        for (partition, offset) in remote {
            self.drop_queued(|item| *item == partition);
            self.start_remote(&partition, Position::Offset(offset));
            self.reconcile_remote();
        }
    }

    /// Whether the application has processed records of a lost partition that still await an
    /// automatic commit.
    pub(super) fn owes_lost_commit(&self) -> bool {
        let has_progress = |lost: &LostPartition| lost.processed_offset > lost.committed_offset;
        self.has_auto_commit() && self.lost.values().any(has_progress)
    }

    /// Returns an error if the commit that has just ended could not include some processed records,
    /// because their partition is lost.
    pub(super) fn take_lost_error(&mut self) -> Option<Error> {
        let is_omitted = |(partition, lost): &(&GroupPartition, &LostPartition)| {
            let owned = self.partitions.get(partition);
            self.is_in_commit_scope(partition)
                && lost.processed_offset > lost.committed_offset
                && owned.is_none_or(|it| it.processed_offset < lost.processed_offset)
        };
        let omitted = self.lost.iter().filter(is_omitted);
        let omitted: Vec<_> = omitted.map(|(partition, _)| partition.clone()).collect();
        for partition in &omitted {
            self.lost.remove(partition);
        }
        omitted.first().map(GroupPartition::lost_error)
    }
}
