//! A leader's recovery from a loss of committed records, as in KIP-704.
//!
//! 1. The leader truncates the records that another leader may have replaced, or resets its log to
//!    the tier's end if that is higher.
//! 2. It reports its log end in a reservation. The quorum records the gap from there to the limit.
//! 3. It appends fillers up to the gap's end, and serves reads once they are committed.
//!
//! Each step follows from the metadata and the log, so any later leader continues where one stopped.

use headwater_log::LogError;
use headwater_record::limits::FILLER_OFFSETS_MAX;
use headwater_record::{Batch, Offset};

use super::Leader;
use crate::metadata::LogEnd;
use crate::replica::local::LocalLog;
use crate::replica::messages::Output;
use crate::step::StepContext;

impl Leader {
    /// See [`crate::replica::Replica::is_recovering`].
    pub(in crate::replica) fn is_recovering(&self, local: &LocalLog) -> bool {
        self.is_loss_pending() || self.lacks_committed_records(local)
    }

    fn is_loss_pending(&self) -> bool {
        let bounds = self.reservations.bounds();
        bounds.is_some_and(|bounds| bounds.pending_loss.is_some())
    }

    /// Whether the log ends below its own commit mark or below a recorded deletion, although no loss
    /// explains that.
    pub(super) fn lacks_committed_records(&self, local: &LocalLog) -> bool {
        let end = local.log.end().max(self.reservations.gap_end());
        let is_short = local.committed.exceeds(end) || end < self.reservations.deleted_end();
        is_short && self.reservations.rules().must_reserve && !self.is_loss_pending()
    }

    /// Whether readers can be served: the high watermark is not below any that an earlier leader has
    /// served, and no deleted record is readable.
    pub(super) fn has_recovered(&self, local: &LocalLog) -> bool {
        !self.is_recovering(local)
            && local.high_watermark >= self.reservations.gap_end()
            && local.log.log_start() >= self.reservations.deleted_end()
    }

    /// Returns the end of the last gap, if its fillers may be committed below the minimum ISR size.
    /// Otherwise the only replica after a restore would serve no reads. That needs every record before
    /// the gap to be committed, and no other replica that may lead without the fillers.
    pub(super) fn committable_gap_end(&self, local: &LocalLog) -> Option<Offset> {
        let gap = self.reservations.bounds()?.gaps.last()?;
        let is_only_complete = self.successors.as_ref().is_some_and(Vec::is_empty);
        (is_only_complete && (gap.start..gap.end).contains(&local.high_watermark))
            .then_some(gap.end)
    }

    /// Returns the end of the records that cannot conflict with committed ones.
    pub(super) fn agreed_end(&self, local: &LocalLog) -> Offset {
        let log = &local.log;
        let Some(bounds) = self.reservations.bounds() else {
            return log.end();
        };
        // Compaction relies only on committed records.
        let committed = local.committed.last_known_end().max(log.referenced_end());
        let end = bounds.agreed_end(log.epochs(), log.end(), committed);
        end.max(log.local_start())
    }

    pub(in crate::replica) fn must_truncate(&self, local: &LocalLog) -> bool {
        local.is_behind_tier() || self.conflict_start(local).is_some()
    }

    fn conflict_start(&self, local: &LocalLog) -> Option<Offset> {
        let must_check = self.is_loss_pending() && !self.keeps_conflict;
        let end = must_check.then(|| self.agreed_end(local))?;
        (end < local.log.end()).then_some(end)
    }

    /// Runs the first step. Blocking.
    pub(in crate::replica) fn truncate(&mut self, local: &mut LocalLog) -> Result<(), LogError> {
        if let Some(end) = self.conflict_start(local).filter(|_| !local.failed) {
            match local.log.truncate(end) {
                // The batch at `end` starts below the local start, so it cannot be removed. Such a
                // log has deleted records that an earlier gap has replaced. Its remaining records lie
                // in that gap too, where no other record can have their offsets.
                Err(LogError::OutOfRange { .. }) => self.keeps_conflict = true,
                result => result?,
            }
            local.lower_commit_to_end();
        }
        local.reset_to_tier_end(self.epoch)?;
        self.initial_end = self.initial_end.min(LogEnd::of(&local.log));
        Ok(())
    }

    /// Runs the last step. On a full disk it stops, and the next tick tries again.
    pub(super) fn fill_gap(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        let gap_end = self.reservations.gap_end();
        let may_fill = self.is_epoch_recorded() && !local.failed && !local.is_behind_tier();
        while may_fill && local.log.end() < gap_end && self.start_epoch(local, outputs) {
            let start = local.log.end();
            let end = gap_end.min(start.plus(FILLER_OFFSETS_MAX));
            tracing::warn!(key = ?local.log.key(), %start, %end, "records may be lost; skipping these offsets");
            let filler = Batch::filler(start..end, self.epoch, None);
            if self.write(local, context, &filler, outputs).is_err() {
                return;
            }
        }
    }

    /// Whether the last batch that the log has of this batch's producer lies before the last gap.
    pub(super) fn precedes_gap(&self, local: &LocalLog, batch: &Batch) -> bool {
        let producer = batch.header().producer;
        let last = producer.and_then(|producer| local.log.last_batch_of(producer.id));
        last.is_some_and(|offset| offset < self.reservations.gap_end())
    }
}
