//! Appends the markers that end transactions.

use headwater_log::AppendedBatch;
use headwater_log::planted::{self, Bug};
use headwater_record::{Marker, TransactionOutcome};

use super::Leader;
use super::duplicate::duplicate_of;
use crate::replica::local::LocalLog;
use crate::replica::messages::{Append, Outcome, Output, Rejection, StepContext, TransactionRole};
use crate::transaction::TransactionError;

impl Leader {
    /// Writes a marker once per serial, even on a full disk and for a transaction without batches
    /// here. A repeated one completes when the first is committed.
    pub(super) fn append_marker(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        append: &Append,
        outputs: &mut Vec<Output>,
    ) -> Result<Outcome, Rejection> {
        let marker = append.batch.marker().ok_or(Rejection::ControlBatch)?;
        let (id, state) = (marker.producer_id, local.log.transactions());
        let open = state.open(id);
        // Intact replicas believe the offsets in a marker, so they must not be derived from damage.
        let unreplayed = local
            .log
            .unreplayed()
            .filter(|_| self.aged_ends.has_replicas());
        if let Some(range) = &unreplayed
            && marker.outcome == TransactionOutcome::Abort
            && state.last_marker(id).is_none_or(|it| it.offset < range.end)
        {
            return Err(Rejection::Transaction(TransactionError::Unavailable));
        }
        if let Some(TransactionRole::OrphanMarker(last_offset)) = append.transaction {
            if open.is_none_or(|it| it.last_offset != last_offset) {
                return Err(Rejection::Transaction(TransactionError::InvalidState));
            }
            tracing::warn!(key = ?local.log.key(), producer_id = id, "aborting a transaction that no coordinator owns; its marker was lost");
        } else if let Some(last) = state.last_marker(id)
            && planted::substitute(
                Bug::MarkerSerialIgnored,
                last.serial >= marker.serial,
                false,
            )
        {
            let appended = AppendedBatch {
                base_offset: last.offset,
                last_offset: last.offset,
                append_time_ms: context.now.wall_ms,
            };
            return Ok(duplicate_of(appended, false));
        }
        let marker = Marker {
            first_offset: open.map(|it| it.first_offset),
            oldest_open: state
                .oldest_first()
                .find(|it| it.producer_id != id)
                .map(|it| it.first_offset)
                .into_iter()
                .chain(unreplayed.map(|it| it.start))
                .min(),
            ..marker
        };
        let appended = self.write(
            local,
            context,
            &marker.to_batch(context.now.wall_ms),
            outputs,
        )?;
        Ok(Outcome::Appended {
            appended,
            duplicate: false,
            has_append_time: false,
        })
    }
}
