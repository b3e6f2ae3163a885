//! A replica's interaction with the tier: local copies may be deleted, and the log start follows
//! the tier's planner.
//!
//! ```text
//!   log start        local start       tiered end       high watermark    log end
//!       |  in the tier    |  in the tier    |  on the local  |                |
//!       |  only           |  and local      |  disk only     |                |
//! ```
//!
//! `log_start ≤ local_start ≤ log_end`, and `local_start ≤ max(log_start, tiered_end)`: no local
//! record is dropped unless it is in the tier.

use std::ops::Range;

use headwater_log::planted::{self, Bug};
use headwater_log::{LocalRetention, LogError, LogView, SealedSegment};
use headwater_record::{Batch, LeaderEpoch, Offset};

use super::local::LocalLog;
use super::messages::{Output, UncleanElection};
use crate::step::StepContext;

/// The view of a replica that the tier's planner and uploader use.
#[derive(Clone)]
pub struct TierView {
    /// The durable log start. Objects below it may be deleted, so it must be durable: otherwise a
    /// crash could move the log start back to records that no longer exist.
    pub log_start: Offset,
    /// First offset on the local disk. At least the log start.
    pub local_start: Offset,
    /// Upload limit: everything below is committed, synced and stable.
    pub upload_limit: Offset,
    /// The log end offset.
    pub end: Offset,
    /// The leader epoch, or `None` if this broker is not the leader.
    pub leader_epoch: Option<LeaderEpoch>,
    /// For reading the segments.
    pub view: LogView,
    /// Sealed segments on the local disk that end at or below `upload_limit`, oldest first.
    pub sealed: Vec<SealedSegment>,
    /// Total size of the segments after `sealed`.
    pub remaining_bytes: u64,
}

impl LocalLog {
    /// Returns the part of the log that could be uploaded.
    pub(super) fn tier_view(&self, leader_epoch: Option<LeaderEpoch>) -> TierView {
        // An object's footer lists its aborted transactions, so all of them must have ended.
        let last_stable_offset = planted::substitute(
            Bug::UploadUnstable,
            self.last_stable_offset(),
            self.high_watermark,
        );
        let limit = if last_stable_offset < self.high_watermark {
            self.uploadable_end().min(last_stable_offset)
        } else {
            self.uploadable_end()
        };
        let sealed = self.log.sealed(limit);
        // Dropped segments stay in the log until they are reclaimed, and must not count.
        let local_start = self.log.local_start();
        let sealed_end = sealed.last().map_or(local_start, |last| last.end_offset);
        TierView {
            log_start: planted::substitute(
                Bug::StartNotDurable,
                self.log.durable_log_start(),
                self.log.log_start(),
            ),
            local_start,
            upload_limit: limit,
            end: self.log.end(),
            leader_epoch,
            view: self.log.view(),
            remaining_bytes: self.log.bytes_from(sealed_end),
            sealed,
        }
    }

    /// Returns the offset below which records are both committed and synced. Records at or above it
    /// could still be replaced, so they are never uploaded from this log.
    fn uploadable_end(&self) -> Offset {
        let durable = self.high_watermark.min(self.log.synced_end());
        planted::substitute(Bug::UploadUnsynced, durable, self.log.end())
    }

    pub(super) fn on_tier_head(
        &mut self,
        context: &StepContext,
        in_tier: Range<Offset>,
        eager: bool,
        outputs: &mut Vec<Output>,
    ) {
        self.tier_range = in_tier;
        self.eager_local_deletion = eager;
        if (eager || context.storage_full) && !self.failed {
            self.drop_tiered(context, outputs);
        }
    }

    /// Local copies below this offset may be deleted, because the tier has the same records.
    pub(super) fn tiered_end(&self) -> Offset {
        self.tier_range.end.min(self.uploadable_end())
    }

    /// Whether the tier has records that the log lacks. This can happen when all replicas lose
    /// their unsynced records in a power failure. A leader must then reset its log to the tier's
    /// end, or it would assign those offsets again.
    pub(super) fn is_behind_tier(&self) -> bool {
        self.log.end() < self.tier_range.end || self.conflicts_with_tier
    }

    /// Checks, after an unclean election, whether this log conflicts with the tier.
    ///
    /// A former leader that this replica never fetched from may have committed and uploaded
    /// different records at the same offsets. The tier's records are committed, so they take
    /// precedence over the local ones.
    ///
    /// A conflict is detected by the leader epoch of the tier's last record. The commit mark is
    /// only a fallback: it may lag, and an earlier loss may have discarded records below it. An
    /// empty tier conflicts with no log.
    pub(super) fn compare_with_tier(&mut self, election: UncleanElection) {
        let tier_end = self.tier_range.end;
        let holds_last_record = |epoch| {
            let end = self.log.epoch_end(epoch);
            end.is_some_and(|(found, end)| found == epoch && tier_end <= end)
        };
        let continues_with_earlier = |epoch| {
            let end = self.log.epoch_end(epoch);
            end.is_some_and(|(found, end)| found < epoch && tier_end < end)
        };
        let may_differ = |committed| match election.record_epoch {
            Some(epoch) if self.log.local_start() < tier_end => !holds_last_record(epoch),
            Some(epoch) => self.log.local_start() == tier_end && continues_with_earlier(epoch),
            None => !self.tier_range.is_empty() && committed < tier_end,
        };
        let committed = self.committed.before_loss(election.loss_epoch);
        self.conflicts_with_tier =
            self.log.last_epoch() < Some(election.tier_epoch) && committed.is_some_and(may_differ);
    }

    /// Lets the tier decide the outcome of transactions that are open in this log but already
    /// tiered. A transaction is uploaded only after its marker is written, so such a transaction
    /// must have lost its marker. Every new leader runs this check, not only the first one after a
    /// loss, because a follower can copy the open transaction and be elected later.
    pub(super) fn leave_open_transactions_to_tier(&mut self) {
        let tier_end = self.tier_range.end;
        let oldest_open = self.log.transactions().oldest_first().next();
        if let Some(open) = oldest_open.filter(|open| open.first_offset < tier_end) {
            self.add_tier_outcomes(open.first_offset..tier_end);
        }
    }

    /// Handles a replicated batch that may be a marker written to replace a lost one. The tier may
    /// have the outcome of the lost marker, which can differ. So the follower drops its local
    /// copies of the transaction's tiered batches, as its leader has done.
    pub(super) fn prefer_tiered_outcome(&mut self, batch: &Batch, loss_epoch: LeaderEpoch) {
        let header = batch.header();
        let tier_end = self.tier_range.end;
        if let Some(first) = batch.marker().and_then(|marker| marker.first_offset)
            && first < tier_end
            && self.may_replace_lost_marker(first, header.base_offset, loss_epoch)
        {
            self.add_tier_outcomes(first..tier_end.min(header.base_offset));
        }
    }

    /// Repeats [`LocalLog::prefer_tiered_outcome`] for the abort markers in the log. A process may
    /// have stopped after appending such a marker, but before dropping the local copies of its
    /// batches. Blocking.
    pub(super) fn recover_tier_outcomes(
        &mut self,
        tier_end: Offset,
        loss_epoch: LeaderEpoch,
    ) -> Result<(), LogError> {
        let copies = self.log.local_start()..tier_end.min(self.log.end());
        let predates_loss = self.log.epoch_at(copies.start).unwrap_or_default() < loss_epoch;
        if copies.is_empty() || !predates_loss || self.log.transactions().is_empty() {
            return Ok(());
        }
        let aborted = match self.log.view().aborted(copies) {
            // A damaged replica must still open, so that it can be repaired.
            Err(LogError::DataLoss { .. }) => return Ok(()),
            result => result?,
        };
        for abort in aborted.as_slice() {
            if self.may_replace_lost_marker(abort.first_offset, abort.marker_offset, loss_epoch) {
                // Use the tier's end as the bound, not the marker's offset. The marker may yet be
                // truncated, and its offset may then fall inside a batch.
                self.add_tier_outcomes(abort.first_offset..tier_end);
            }
        }
        Ok(())
    }

    fn may_replace_lost_marker(
        &self,
        first: Offset,
        marker: Offset,
        loss_epoch: LeaderEpoch,
    ) -> bool {
        let epoch_at = |offset| self.log.epoch_at(offset).unwrap_or_default();
        epoch_at(first) < loss_epoch.min(epoch_at(marker))
    }

    fn add_tier_outcomes(&mut self, offsets: Range<Offset>) {
        let Range { start, end } = self.tier_outcomes;
        self.tier_outcomes = if self.log.local_start() < end {
            start.min(offsets.start)..end.max(offsets.end)
        } else {
            offsets
        };
    }

    /// Resets the log of the leader of `epoch` to the end of the tier. Blocking.
    pub(super) fn reset_to_tier_end(&mut self, epoch: LeaderEpoch) -> Result<(), LogError> {
        if !self.is_behind_tier() || self.failed {
            return Ok(());
        }
        self.reset(self.tier_range.start, self.tier_range.end, &[])?;
        self.conflicts_with_tier = false;
        self.committed.enter_epoch(epoch, LeaderEpoch::default());
        Ok(())
    }

    /// Advances the log start for retention, unless `start` is beyond the high watermark. Only the
    /// leader calls this.
    pub(super) fn retain(&mut self, start: Offset, outputs: &mut Vec<Output>) {
        let may_move = !self.failed && start <= self.high_watermark;
        if may_move && start > self.log.log_start() {
            self.move_start(start, outputs);
        }
    }

    /// Advances a leader's log start to the start of the tier. A former leader may have trimmed the
    /// tier before this replica learned of the new log start. Reads below it would fail for good.
    pub(super) fn follow_tier_start(&mut self, outputs: &mut Vec<Output>) {
        let start = planted::substitute(Bug::TierStartIgnored, self.tier_range.start, Offset::ZERO);
        if start > self.pending_start && !self.is_behind_tier() {
            self.retain(start, outputs);
        }
    }

    /// Whether retention covers both the local disk and the tier, in which case the tier's planner
    /// decides it.
    ///
    /// This is the case if tiering is enabled or the tier still holds records. A local start above
    /// the log start reveals such records even before the tier head is known.
    pub(super) fn is_tiered(&self) -> bool {
        let tier_has_any = self.tiered_end().max(self.log.local_start()) > self.log.log_start();
        self.config.tiering || tier_has_any
    }

    /// Applies local retention. On a full disk, all tiered copies are deleted to keep accepting
    /// writes.
    pub(super) fn drop_tiered(&mut self, context: &StepContext, outputs: &mut Vec<Output>) {
        let retention = if self.eager_local_deletion || context.storage_full {
            LocalRetention {
                ms: None,
                bytes: Some(0),
            }
        } else {
            LocalRetention {
                // If the wall clock is unreliable, skip time-based retention. A retention of 0
                // still applies, because it does not depend on the clock.
                ms: self
                    .config
                    .local_retention_ms
                    .filter(|ms| *ms == 0 || !context.wall_clock_suspect),
                bytes: self.config.local_retention_bytes,
            }
        };
        let uploadable_end = self.uploadable_end();
        let tiered_end =
            planted::substitute(Bug::DropBeforeHead, self.tiered_end(), uploadable_end);
        let Some(to) = self
            .log
            .plan_local_retention(context.now, tiered_end, retention)
        else {
            return;
        };
        assert!(
            to <= tiered_end,
            "local copies up to {to} would be deleted, but the tier ends at {}",
            self.tiered_end()
        );
        match self.log.drop_local(to) {
            Ok(job) => outputs.push(Output::MoveStart(job)),
            Err(error) => self.storage_failed(error, outputs),
        }
    }
}
