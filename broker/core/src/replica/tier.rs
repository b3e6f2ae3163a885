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
use headwater_record::{LeaderEpoch, Offset};

use super::local::LocalLog;
use super::messages::Output;
use crate::offset_reuse::{UncleanElection, has_open_transaction_below};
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

    /// Checks, after an unclean election, whether this log conflicts with the tier. The tier's
    /// records are committed, so they take precedence over the local ones.
    pub(super) fn compare_with_tier(&mut self, election: UncleanElection) {
        let committed = self.committed.before_loss(election.loss_epoch);
        self.conflicts_with_tier =
            committed.is_some_and(|it| election.conflicts(&self.log, &self.tier_range, it));
    }

    /// If the log has transactions, marks the local copies of the tiered records from before the
    /// last loss for deletion, so that readers get those records from the tier.
    ///
    /// A transaction may have been uploaded as committed, and its commit marker then lost. The
    /// marker that replaces the lost one can be an abort, which would hide the local copies of
    /// committed records.
    pub(super) fn supersede_copies_before_loss(&mut self) {
        let Some(last_before_loss) = self.loss_epoch.0.checked_sub(1).map(LeaderEpoch) else {
            return;
        };
        if self.log.transactions().is_empty() {
            return;
        }
        if let Some((_, end)) = self.log.epochs().end_of(last_before_loss, Offset::MAX) {
            self.superseded_end = self.superseded_end.max(end.min(self.tier_range.end));
        }
    }

    /// Marks the local copies of all tiered records for deletion, if a new leader finds that it has
    /// lost the marker of a tiered transaction.
    pub(super) fn supersede_open_transactions(&mut self) {
        if has_open_transaction_below(&self.log, self.tier_range.end) {
            self.superseded_end = self.tier_range.end;
        }
    }

    /// Forgets the open transactions whose batches are deleted, or are only in the tier. The latter
    /// have ended, because an upload waits for the marker, but a loss may have removed that marker. A
    /// leader that no longer has their batches writes no other, so a follower would wait for one forever.
    pub(super) fn forget_removed_transactions(&mut self) {
        let end = self.tier_range.end.max(self.log.log_start());
        self.log.forget_removed_transactions(end);
    }

    /// Resets the log of the leader of `epoch` to the end of the tier. Blocking.
    pub(super) fn reset_to_tier_end(&mut self, epoch: LeaderEpoch) -> Result<(), LogError> {
        if !self.is_behind_tier() || self.failed {
            return Ok(());
        }
        self.reset(self.tier_range.start, self.tier_range.end, &[])?;
        self.conflicts_with_tier = false;
        self.committed.lead(epoch, self.loss_epoch);
        self.lower_commit_to_end();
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
                ms: self.config.local_retention_ms,
                bytes: self.config.local_retention_bytes,
            }
        };
        let uploadable_end = self.uploadable_end();
        let tiered_end =
            planted::substitute(Bug::DropBeforeHead, self.tiered_end(), uploadable_end);
        let now = context.expiry_time(retention.ms.unwrap_or_default());
        let Some(to) = self.log.plan_local_retention(now, tiered_end, retention) else {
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
