//! A leader's recovery from a loss of committed records, as in KIP-704.
//!
//! 1. The leader's log may end with uncommitted records, at offsets where another leader has since
//!    committed different ones. It truncates those, or resets its log to the tier's end if that is
//!    higher.
//! 2. It reports its log end to the quorum. Leaders append only below a limit in the metadata, so the
//!    lost records lie between that end and the limit. The quorum records this range as a gap.
//! 3. It covers the gap with fillers (batches that take up offsets but hold no data), and serves
//!    reads once the fillers are committed.
//!
//! The metadata and the log alone determine the next step, so a later leader can finish an
//! interrupted recovery.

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

    /// Whether the disk has lost committed records without the metadata recording a loss. The log
    /// then ends below the highest high watermark that this replica has stored, or below the offset
    /// of a deletion that the metadata has recorded.
    pub(super) fn lacks_committed_records(&self, local: &LocalLog) -> bool {
        let end = local.log.end().max(self.reservations.gap_end());
        let is_short = local.committed.exceeds(end) || end < self.reservations.deleted_end();
        is_short && self.reservations.rules().must_reserve && !self.is_loss_pending()
    }

    /// Whether the leader may serve readers. Its high watermark must have passed the offsets that
    /// were skipped after a loss, because an earlier leader may have served them. It must also have
    /// applied every recorded deletion of records.
    pub(super) fn has_recovered(&self, local: &LocalLog) -> bool {
        !self.is_recovering(local)
            && local.high_watermark >= self.reservations.gap_end()
            && local.log.log_start() >= self.reservations.deleted_end()
    }

    /// Returns the end of the gap (the offsets skipped after a loss) if its filler batches may be
    /// committed while the ISR is below its minimum size. That is allowed if all records before the
    /// gap are committed, and no other replica can be elected without a loss.
    ///
    /// The leader serves reads only once the fillers are committed. Without this exception, a
    /// restored partition could not be read, because it has only one replica.
    pub(super) fn committable_gap_end(&self, local: &LocalLog) -> Option<Offset> {
        let gap = self.reservations.bounds()?.gaps.last()?;
        let is_only_complete = self.successors.as_ref().is_some_and(Vec::is_empty);
        (is_only_complete && (gap.start..gap.end).contains(&local.high_watermark))
            .then_some(gap.end)
    }

    /// Returns the offset up to which this log agrees with the leader epochs in the metadata.
    /// Beyond that offset, another leader may have committed different records.
    pub(super) fn agreed_end(&self, local: &LocalLog) -> Offset {
        let log = &local.log;
        let Some(bounds) = self.reservations.bounds() else {
            return log.end();
        };
        // Compaction reads only committed records, so the records that it has relied on (those
        // below `referenced_end`) are known to be committed too.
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

    /// Runs the first step of a recovery: truncates the records that may conflict with committed
    /// ones, and resets the log to the tier's end if that is higher. Blocking.
    pub(in crate::replica) fn truncate(&mut self, local: &mut LocalLog) -> Result<(), LogError> {
        if let Some(end) = self.conflict_start(local).filter(|_| !local.failed) {
            match local.log.truncate(end) {
                Err(LogError::OutOfRange { .. }) => self.drop_untruncatable(local)?,
                result => result?,
            }
            local.lower_commit_to_end();
        }
        local.reset_to_tier_end(self.epoch)?;
        self.initial_end = self.initial_end.min(LogEnd::of(&local.log));
        Ok(())
    }

    /// Handles a log that cannot be truncated, because its log start lies inside a batch that the
    /// truncation must remove. This happens if the replica has deleted records at offsets that a
    /// loss has since turned into a gap. All its remaining records then lie in that gap too, so the
    /// log is reset if possible.
    fn drop_untruncatable(&mut self, local: &mut LocalLog) -> Result<(), LogError> {
        // A reset must move the log forward, so skip one offset. That is allowed only if the offset
        // lies in the gap.
        let start = local.log.end().plus(1);
        let has_tiered_records = local.log.log_start() < local.log.local_start();
        if start <= self.reservations.gap_end() && !has_tiered_records {
            return local.reset(start, start, &[]);
        }
        // Do not reset the log. That would hide the tier's records, or skip an offset outside the
        // gap, which a mirror may need.
        self.keeps_conflict = true;
        Ok(())
    }

    /// Runs the last step of a recovery: appends fillers (batches that take up offsets but hold no
    /// data) up to the end of the skipped offsets. Stops if the disk is full, and the next tick
    /// tries again.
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

    /// Whether the producer of `batch` has stored nothing since the partition last skipped offsets
    /// after a loss. False if the log has no batch of that producer.
    pub(super) fn precedes_gap(&self, local: &LocalLog, batch: &Batch) -> bool {
        let producer = batch.header().producer;
        let last = producer.and_then(|producer| local.log.last_batch_of(producer.id));
        last.is_some_and(|offset| offset < self.reservations.gap_end())
    }
}
