//! Appends the markers that end transactions.

use std::ops::Range;

use headwater_log::Log;
use headwater_log::planted::{self, Bug};
use headwater_record::{Marker, Offset, TransactionOutcome};

use super::{Leader, receipts};
use crate::replica::local::LocalLog;
use crate::replica::messages::{Append, Outcome, Output, Rejection, TransactionRole};
use crate::step::StepContext;
use crate::transaction::{Producer, Receipt, Serial, TransactionError};

impl Leader {
    /// Writes a marker once per serial, even on a full disk and for a transaction without batches
    /// here. A repeated one completes when the first is committed.
    pub(super) fn append_marker(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        append: &Append,
        previous: Option<Receipt>,
        outputs: &mut Vec<Output>,
    ) -> Result<Outcome, Rejection> {
        let marker = append.batch.marker().ok_or(Rejection::ControlBatch)?;
        let id = marker.producer_id;
        if let Some(TransactionRole::OrphanMarker(last_offset, _)) = append.transaction {
            let open = local.log.transactions().open(id);
            if open.is_none_or(|open| open.last_offset != last_offset) {
                return Err(Rejection::Transaction(TransactionError::InvalidState));
            }
            return self.write_replacement(local, context, marker, previous, outputs);
        }
        if marker.outcome == TransactionOutcome::Abort {
            self.check_replayed(&local.log, id)?;
        }
        // A marker has the producer epoch of its transaction's batches, or that epoch plus one. So
        // any open transaction with an epoch below `producer_epoch - 1` is an earlier transaction,
        // whose marker was lost.
        let producer = Producer {
            id,
            epoch: marker.producer_epoch - 1,
        };
        self.replace_lost_marker(local, context, producer, previous, outputs)?;
        if let Some(last) = local.log.transactions().last_marker(id)
            && planted::substitute(
                Bug::MarkerSerialIgnored,
                last.serial >= marker.serial,
                false,
            )
        {
            return Ok(Outcome::Marked {
                offset: last.offset,
                receipt: receipts::reissue(&local.log, last.offset, Serial(last.serial), previous),
                skipped_in: None,
            });
        }
        self.write_marker(local, context, marker, previous, outputs)
    }

    /// Ends the producer's earlier transaction if its marker was lost. Without a replacement, the
    /// next transaction's marker would decide the outcome of both transactions.
    pub(super) fn replace_lost_marker(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        producer: Producer,
        receipt: Option<Receipt>,
        outputs: &mut Vec<Output>,
    ) -> Result<(), Rejection> {
        if let Some(decision) = receipts::lost_marker(&local.log, producer, receipt) {
            self.write_replacement(local, context, decision.marker(), receipt, outputs)?;
        }
        Ok(())
    }

    fn write_replacement(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        marker: Marker,
        receipt: Option<Receipt>,
        outputs: &mut Vec<Output>,
    ) -> Result<Outcome, Rejection> {
        // The coordinator's receipt gives the position of the producer's last marker. If that
        // position is in a later leader epoch, the marker is not lost: a newer leader has written
        // it, and this leader is deposed.
        if receipt.is_some_and(|receipt| receipt.marker.epoch > self.epoch) {
            return Err(Rejection::NotLeader);
        }
        let Marker {
            producer_id,
            outcome,
            ..
        } = marker;
        self.check_replayed(&local.log, producer_id)?;
        tracing::warn!(key = ?local.log.key(), producer_id, ?outcome, "ending a transaction whose marker was lost");
        self.write_marker(local, context, marker, receipt, outputs)
    }

    /// Returns the damaged offsets that were skipped when the transaction state was rebuilt from
    /// the log. That state is then incomplete, and the leader must not derive a marker from it,
    /// because followers trust the offsets in a marker. Returns `None` if the partition has no
    /// other replicas, which could be misled.
    fn unreplayed(&self, log: &Log) -> Option<Range<Offset>> {
        log.unreplayed()
            .filter(|_| self.removal_offsets.has_replicas())
    }

    /// Fails if the producer's transaction may have started or ended in damaged batches.
    fn check_replayed(&self, log: &Log, producer_id: i64) -> Result<(), Rejection> {
        let last = log.transactions().last_marker(producer_id);
        match self.unreplayed(log) {
            Some(range) if last.is_none_or(|last| last.offset < range.end) => {
                Err(Rejection::Transaction(TransactionError::Unavailable))
            }
            _ => Ok(()),
        }
    }

    fn write_marker(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        marker: Marker,
        previous: Option<Receipt>,
        outputs: &mut Vec<Output>,
    ) -> Result<Outcome, Rejection> {
        let id = marker.producer_id;
        let log = &local.log;
        let state = log.transactions();
        let marker = Marker {
            first_offset: state
                .open(id)
                .map(|open| receipts::first_offset(log, open, previous)),
            oldest_open: state
                .oldest_first()
                .find(|open| open.producer_id != id)
                .map(|open| open.first_offset)
                .into_iter()
                .chain(self.unreplayed(log).map(|range| range.start))
                .min(),
            ..marker
        };
        let receipt = Some(receipts::issue(log, self.epoch, &marker, previous));
        let batch = marker.to_batch(context.now.wall_ms);
        let offset = self.write(local, context, &batch, outputs)?.base_offset;
        Ok(Outcome::Marked {
            offset,
            receipt,
            skipped_in: None,
        })
    }
}
