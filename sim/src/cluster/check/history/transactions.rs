//! The transactions in a partition's committed records.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use headwater_core::node::PublishedState;
use headwater_log::{LogError, LogView, ReadSlice};
use headwater_record::{Batch, Marker, Offset, TransactionOutcome};

use super::History;
use crate::cluster::check::Exemption;
use crate::cluster::clients::BatchId;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::cluster) enum Isolation {
    Uncommitted,
    Committed,
}

impl Isolation {
    /// Returns the offset at which reads stop.
    pub(in crate::cluster) fn end(self, state: &PublishedState) -> Offset {
        match self {
            Isolation::Uncommitted => state.high_watermark,
            Isolation::Committed => state.last_stable_offset,
        }
    }

    /// Reads as the broker does, which first tries without the disk.
    pub(in crate::cluster) fn read(
        self,
        view: &LogView,
        offsets: Range<Offset>,
        bytes_max: usize,
    ) -> Result<ReadSlice, LogError> {
        let slice = view.read(offsets.start, offsets.end, bytes_max)?;
        if self == Isolation::Uncommitted {
            return Ok(slice);
        }
        view.hide_aborted_nowait(slice.clone())
            .map_or_else(|| view.hide_aborted(slice), Ok)
    }
}

#[derive(Debug)]
pub(in crate::cluster) enum TransactionChange {
    /// A producer's first batch after the marker with this serial, or 0.
    Opened {
        batch: BatchId,
        last_serial: u64,
    },
    Ended(Marker, Vec<BatchId>),
}

#[derive(Default)]
pub(in crate::cluster) struct TransactionHistory {
    /// The base offsets of each producer's batches since its last marker.
    open: BTreeMap<i64, Vec<Offset>>,
    /// The outcomes of the other transactional batches, by base offset.
    pub(super) outcomes: BTreeMap<Offset, TransactionOutcome>,
    /// Each batch with every outcome that a marker has ever given it. Lost markers count too,
    /// because compaction or an upload may have applied their outcome before the loss.
    marked: BTreeSet<(BatchId, TransactionOutcome)>,
    last_serials: BTreeMap<i64, u64>,
    /// Not yet compared with the clients' view.
    pub(in crate::cluster) changes: Vec<TransactionChange>,
}

impl TransactionHistory {
    /// Forgets the state that was derived from the history's batches, so that it can be rebuilt
    /// after a truncation. Only `marked` is kept.
    pub(super) fn reset(&mut self) {
        *self = TransactionHistory {
            marked: std::mem::take(&mut self.marked),
            ..TransactionHistory::default()
        };
    }
}

impl History {
    /// Applies a batch of the history. The records of a transaction count from its commit marker on.
    pub(super) fn apply(&mut self, batch: &Batch) {
        let (header, state) = (batch.header(), &mut self.transactions);
        if let Some(marker) = batch.marker() {
            let offsets = state.open.remove(&marker.producer_id).unwrap_or_default();
            let mut ids = Vec::new();
            for offset in offsets {
                let ended = &self.batches[&offset];
                let id = BatchId::of(ended);
                // A marker that was later lost may have aborted this batch. The batch then stays
                // aborted, because compaction may already have removed it. The exception is a batch
                // that belongs to the transaction that the current marker ends.
                if marker.first_offset.is_none_or(|first| offset < first)
                    && state.marked.contains(&(id, TransactionOutcome::Abort))
                {
                    state.outcomes.insert(offset, TransactionOutcome::Abort);
                    continue;
                }
                state.outcomes.insert(offset, marker.outcome);
                state.marked.insert((id, marker.outcome));
                ids.push(id);
                if marker.outcome == TransactionOutcome::Commit {
                    self.compaction.add(ended);
                }
            }
            let last_serial = state.last_serials.entry(marker.producer_id).or_default();
            *last_serial = marker.serial.max(*last_serial);
            state.changes.push(TransactionChange::Ended(marker, ids));
        } else if let Some(&outcome) = self.tiered_outcomes.get(&header.base_offset) {
            state.outcomes.insert(header.base_offset, outcome);
            if outcome == TransactionOutcome::Commit {
                self.compaction.add(batch);
            }
        } else if let Some(producer) = header.producer.filter(|_| header.needs_marker()) {
            let open = state.open.entry(producer.id).or_default();
            if open.is_empty() {
                state.changes.push(TransactionChange::Opened {
                    batch: BatchId::of(batch),
                    last_serial: state.last_serials.get(&producer.id).copied().unwrap_or(0),
                });
            }
            open.push(header.base_offset);
        } else {
            self.compaction.add(batch);
        }
    }

    /// Remembers the outcomes of the transactions below `tier_end`. An upload applies each
    /// transaction's outcome to the uploaded batches, so the outcome holds even if the log later
    /// loses the transaction's marker.
    pub(in crate::cluster) fn keep_tiered_outcomes(&mut self, tier_end: Offset) {
        let outcomes = self.transactions.outcomes.range(..tier_end);
        self.tiered_outcomes.extend(outcomes);
    }

    /// Returns the offset of the first batch at or after `from` whose transaction has never had a
    /// marker.
    pub(in crate::cluster) fn first_open(&self, from: Offset) -> Option<Offset> {
        let is_unmarked = |offset: &Offset| {
            let outcomes = [TransactionOutcome::Abort, TransactionOutcome::Commit];
            !outcomes
                .iter()
                .any(|outcome| self.may_have(&self.batches[offset], *outcome))
        };
        // Each producer's offsets are sorted, so its first match is its lowest.
        let first_of = |offsets: &Vec<Offset>| {
            let mut offsets = offsets.iter().copied();
            offsets.find(|offset| *offset >= from && is_unmarked(offset))
        };
        self.transactions.open.values().filter_map(first_of).min()
    }

    /// Whether the log has lost a marker of this producer that came after the batch. That marker
    /// may have ended the batch's transaction.
    pub(in crate::cluster) fn may_have_lost_marker(
        &self,
        batch: BatchId,
        producer_id: i64,
    ) -> bool {
        let offset = self.offsets.get(&batch);
        let mut lost = self.lost_batches().filter_map(Batch::marker);
        offset.is_some_and(|offset| *offset < self.compaction.loss_end.max(self.inherited_end))
            && lost.any(|marker| marker.producer_id == producer_id)
    }

    /// Whether the log has lost a committed marker for the same transaction as `marker`.
    pub(in crate::cluster) fn has_lost_copy_of(&self, marker: &Marker) -> bool {
        let mut lost = self.lost_batches().filter_map(Batch::marker);
        lost.any(|it| (it.producer_id, it.serial) == (marker.producer_id, marker.serial))
    }

    /// Whether a marker has given the batch this outcome, even if that marker is lost.
    fn may_have(&self, batch: &Batch, outcome: TransactionOutcome) -> bool {
        let state = &self.transactions;
        state.outcomes.get(&batch.header().base_offset) == Some(&outcome)
            || self.is_abandoned
            || (self.has_lost() && state.marked.contains(&(BatchId::of(batch), outcome)))
    }

    /// Whether the record belongs to a transaction that is open or aborted.
    pub(in crate::cluster) fn is_hidden(&self, offset: Offset) -> bool {
        let batch = self.batches.range(..=offset).next_back();
        batch.is_some_and(|(base, batch)| {
            batch.header().needs_marker()
                && self.transactions.outcomes.get(base) != Some(&TransactionOutcome::Commit)
        })
    }

    /// Whether a marker has aborted the record, even if that marker is lost.
    pub(in crate::cluster) fn may_be_aborted(&self, offset: Offset) -> bool {
        let batch = self.batches.range(..=offset).next_back();
        batch.is_some_and(|(_, it)| {
            it.header().needs_marker() && self.may_have(it, TransactionOutcome::Abort)
        })
    }

    /// Checks that a copy of the batch may be read without a marker.
    pub(super) fn check_committed(&self, batch: &Batch) -> Result<(), String> {
        let offset = batch.header().base_offset;
        let outcome = self.transactions.outcomes.get(&offset);
        let is_committed =
            !batch.header().needs_marker() || outcome == Some(&TransactionOutcome::Commit);
        if !is_committed
            && !Exemption::LostTransactionMarker
                .applies_if(self.may_have(batch, TransactionOutcome::Commit))
        {
            return Err(format!(
                "{offset} as committed, but its outcome is {outcome:?}"
            ));
        }
        Ok(())
    }

    /// Like [`History::compare`], for a batch that a reader has received.
    pub(in crate::cluster) fn compare_read(
        &self,
        batch: &Batch,
        isolation: Isolation,
    ) -> Result<(), String> {
        let header = batch.header();
        if isolation == Isolation::Committed {
            let spanned = self.batches.range(header.base_offset..header.end_offset());
            let mut spanned = spanned.map(|(_, batch)| batch).peekable();
            let is_aborted = |it: &Batch| {
                it.header().needs_marker() && self.may_have(it, TransactionOutcome::Abort)
            };
            if !header.is_filler() {
                spanned.try_for_each(|it| self.check_committed(it))?;
            } else if spanned.peek().is_some() && spanned.all(is_aborted) {
                return Ok(());
            }
        }
        self.compare(batch)
    }
}

/// Whether `copy` is the transactional `batch` without its flag.
pub(super) fn is_unflagged(copy: &Batch, batch: &Batch) -> bool {
    batch.header().needs_marker() && copy.bytes() == batch.with_transactional(false).bytes()
}
