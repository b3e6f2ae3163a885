//! A member's offset commits. At most one commit is in flight at a time.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as RequestMessage;
use tokio::time::Instant;

use super::{Member, MemberState, group_partition};
use crate::error::Error;
use crate::group::GroupPartition;
use crate::log;
use crate::wire::{partition_number, wire_offset};

/// Backoff before a failed commit is retried.
const COMMIT_RETRY_BACKOFF: Duration = Duration::from_millis(100);

impl Member {
    pub(in crate::group) fn has_auto_commit(&self) -> bool {
        self.settings.auto_commit.is_some()
    }

    /// Starts a commit of all processed offsets.
    pub(in crate::group) fn begin_commit(&mut self) {
        self.request_commit(None);
    }

    /// Starts a commit of one partition's records below `next_offset`.
    pub(in crate::group) fn begin_commit_of(
        &mut self,
        partition: GroupPartition,
        next_offset: u64,
    ) -> Result<(), Error> {
        if !self.lost.contains_key(&partition) {
            // If the record lies beyond everything that was delivered since the partition was
            // assigned, it stems from an earlier assignment. The topic may have been recreated
            // since then, so reject the commit.
            let owned = self.partitions.get_mut(&partition);
            let Some(owned) =
                owned.filter(|it| next_offset <= it.delivered_end.max(it.cursor.position))
            else {
                return Err(partition.lost_error());
            };
            // If the handler has failed for this record, the read position was moved back to it.
            // Committing the record means that the application wants to skip it, so move the
            // position past it.
            if owned.cursor.position + 1 == next_offset && owned.seek.is_none() {
                owned.cursor.position = next_offset;
                self.drop_queued(|item| *item == partition);
                self.needs_new_stream = true;
            }
        }
        self.mark_processed(&partition, next_offset);
        // A commit shows that the application is making progress, so restart the timer for
        // `processing_max`.
        self.busy_since = self.busy_since.map(|_| Instant::now());
        self.rejoin_if_idle();
        self.request_commit(Some(partition));
        Ok(())
    }

    fn request_commit(&mut self, scope: Option<GroupPartition>) {
        self.commit_requested = true;
        self.commit_scope = scope;
        self.is_commit_awaited = true;
        self.forget_rejected_commits();
        self.resume_lost();
    }

    /// Forgets which offsets the broker has rejected, so that the next commit sends them again. If
    /// that commit left them out, it would report success although they are not stored.
    pub(super) fn forget_rejected_commits(&mut self) {
        self.commit_error = None;
        for owned in self.partitions.values_mut() {
            owned.forget_rejected_commit();
        }
    }

    /// Whether the next commit may include `partition`. If automatic commits are off and the
    /// application commits a single partition, only that partition is included. If they are on,
    /// every partition may be committed at any time.
    pub(super) fn is_in_commit_scope(&self, partition: &GroupPartition) -> bool {
        self.has_auto_commit() || self.commit_scope.as_ref().is_none_or(|it| it == partition)
    }

    pub(super) fn is_commit_pending(&self) -> bool {
        // If a lost partition is assigned again at offset 0, its processed records are committed
        // only after that start offset is confirmed. The commit is pending until then.
        let is_awaited = |partition| self.unconfirmed_starts.contains(partition);
        self.commit_requested || self.commit_in_flight.is_some() || self.lost.keys().any(is_awaited)
    }

    /// Returns the result of the commit, or `None` while it is pending.
    pub(in crate::group) fn poll_commit(&mut self) -> Option<Result<(), Error>> {
        if let MemberState::Ended(error) = &self.state {
            return Some(Err(error.clone().unwrap_or(Error::Closed)));
        }
        if self.is_commit_pending() {
            return None;
        }
        self.is_commit_awaited = false;
        let error = self.commit_error.take().or(self.take_lost_error());
        Some(error.map_or(Ok(()), Err))
    }

    pub(super) fn on_committed(&mut self, committed: v1::ConsumeCommitted, now: Instant) {
        let is_leaving = self.is_leaving();
        let Some(mut offsets) = self.commit_in_flight.take() else {
            return;
        };
        for result in committed.offsets {
            let partition = group_partition(&result.topic, result.partition);
            let offset = offsets.remove(&partition);
            let (Some(owned), Some(offset)) = (self.partitions.get_mut(&partition), offset) else {
                continue;
            };
            match result.error.map(Error::from) {
                None => owned.on_committed(offset),
                Some(error) if error.retriable() && !is_leaving => {
                    self.commit_requested = true;
                    self.commit_after = now + COMMIT_RETRY_BACKOFF;
                }
                Some(error) => {
                    owned.on_commit_rejected(offset);
                    if !self.is_commit_awaited {
                        log::warn(format_args!(
                            "{}/{}: offset {offset} is not committed, so records may be delivered \
                             again: {error}",
                            partition.topic, partition.partition
                        ));
                    }
                    self.commit_error = Some(error);
                }
            }
        }
    }

    /// Returns a commit request if one is due. `is_overdue` means that the application has exceeded
    /// `processing_max`. The member is then about to leave, so an automatic commit is due at once.
    pub(super) fn take_due_commit(
        &mut self,
        now: Instant,
        is_overdue: bool,
    ) -> Option<RequestMessage> {
        if self.commit_in_flight.is_some() || now < self.commit_after {
            return None;
        }
        let is_final_commit = self.revocation_processed || self.is_leaving() || is_overdue;
        let is_due = self
            .next_auto_commit_at
            .is_some_and(|at| is_final_commit || now >= at);
        if !std::mem::take(&mut self.commit_requested) && !is_due {
            return None;
        }
        self.next_auto_commit_at = self.settings.auto_commit.map(|interval| now + interval);
        let offsets: BTreeMap<_, _> = self
            .partitions
            .iter()
            .filter(|(partition, _)| self.is_in_commit_scope(partition))
            .filter(|(_, owned)| owned.processed_offset != owned.committed_offset)
            .map(|(partition, owned)| (partition.clone(), owned.processed_offset))
            .collect();
        self.commit_offsets(offsets)
    }

    pub(super) fn commit_offsets(
        &mut self,
        offsets: BTreeMap<GroupPartition, u64>,
    ) -> Option<RequestMessage> {
        if offsets.is_empty() {
            return None;
        }
        let wire = offsets.iter().map(|(partition, offset)| v1::GroupOffset {
            topic: partition.topic.to_string(),
            partition: partition_number(partition.partition),
            offset: wire_offset(*offset),
            ..v1::GroupOffset::default()
        });
        let commit = v1::ConsumeCommit {
            request_seq: 0,
            offsets: wire.collect(),
        };
        self.commit_in_flight = Some(offsets);
        Some(RequestMessage::Commit(commit))
    }
}
