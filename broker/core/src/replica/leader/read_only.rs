//! A read-only partition. Only its mirror may append, because offsets must match the source's.

use headwater_log::planted::{self, Bug};

use super::{Leader, receipts};
use crate::replica::local::LocalLog;
use crate::replica::messages::{Append, Outcome, Output, Rejection, TransactionRole};
use crate::step::StepContext;
use crate::transaction::TransactionError;

impl Leader {
    pub(super) fn append_mirrored(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        append: &Append,
        outputs: &mut Vec<Output>,
    ) -> Result<Outcome, Rejection> {
        let is_mirroring =
            local.config.read_only.is_some() && local.config.stopped_revision().is_none();
        if !planted::substitute(Bug::MirrorAppendsAfterPromotion, is_mirroring, true) {
            return Err(Rejection::NotLeader);
        }
        if let Some(transient_error) = self.transient_error(local, context, append) {
            return Err(transient_error);
        }
        let expected = append.batch.header().base_offset;
        let actual = local.log.end();
        if expected != actual {
            return Err(Rejection::OffsetMismatch { expected, actual });
        }
        Ok(Outcome::Appended {
            appended: self.write(local, context, &append.batch, outputs)?,
            duplicate: false,
            has_append_time: false,
        })
    }

    /// Skips a marker whose transaction has no batch here, and returns the response to it. Writing
    /// the marker would use up an offset that the mirror needs for a record of the source.
    pub(super) fn skip_marker(
        &self,
        local: &LocalLog,
        context: &StepContext,
        append: &Append,
    ) -> Option<Result<Outcome, Rejection>> {
        local.config.read_only.as_ref()?;
        let Some(TransactionRole::Marker(previous)) = append.transaction else {
            return None;
        };
        let marker = append.batch.marker()?;
        let state = local.log.transactions();
        let last = state.last_marker(marker.producer_id);
        let is_needed = state.open(marker.producer_id).is_some()
            || last.is_some_and(|last| last.serial >= marker.serial);
        if planted::substitute(Bug::ReadOnlyWritesMarker, is_needed, true) {
            return None;
        }
        // The transaction may have batches that this leader cannot see. If the lease has expired, a
        // newer leader may have them. If this log is damaged, they may be in the damaged part.
        if context.lease_expired || local.log.unreplayed().is_some() {
            return Some(Err(Rejection::NotLeader));
        }
        // Do not skip the marker while a batch of this producer waits for the coordinator to verify
        // its transaction. Normally the marker in the log makes the leader reject such a late
        // batch. A skipped marker leaves no trace, so the batch could be appended after its
        // transaction has ended, once the partition is writable again. Make the coordinator retry
        // instead.
        if self.verifications.contains(marker.producer_id) {
            return Some(Err(Rejection::Transaction(TransactionError::Unavailable)));
        }
        Some(Ok(Outcome::Marked {
            offset: local.log.end(),
            receipt: Some(receipts::issue_skipped(&local.log, &marker, previous)),
            skipped_in: Some(self.epoch),
        }))
    }
}

/// Returns the error for a client's write, if the partition is read-only.
pub(super) fn rejection(local: &LocalLog) -> Option<Rejection> {
    let mirror = local.config.read_only.as_ref()?.mirror.clone();
    Some(Rejection::ReadOnly { mirror })
}
