//! The in-memory state of a transaction coordinator.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::change::Change;
use super::ids::TransactionalIds;
use super::receipts::Receipts;
use crate::coordinator::SharedLedger;
use crate::names::TransactionalId;
use crate::step::Ticket;
use crate::transaction::{Participant, Receipt, Request};

/// The in-memory state of a transaction coordinator. `ids` and `receipts` are stored in the log. A
/// restart loses the other fields.
#[derive(Debug, Default)]
pub(crate) struct State {
    pub(super) ids: TransactionalIds,
    pub(super) receipts: Receipts,
    /// One entry per open or ending transaction.
    pub(super) progress: BTreeMap<TransactionalId, Progress>,
    pub(super) deadlines: BTreeSet<(u64, TransactionalId)>,
    /// The ids whose latest state may be lost: the replay has found missing records after their
    /// last stored change.
    pub(super) lost_ids: BTreeSet<TransactionalId>,
}

/// The volatile state of an open or ending transaction. All times are monotonic.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The time at which its timer fires.
    pub(super) deadline_ms: u64,
    /// The participants that lack their marker, each with the time of the next attempt.
    pub(super) unmarked: BTreeMap<Participant, u64>,
    /// The receipts from the partitions that have already written their marker.
    pub(super) receipts: Vec<(PartitionKey, Receipt)>,
    /// The requests that wait for the markers, each with its deadline.
    pub(super) waiting: Vec<(Ticket, Request, u64)>,
}

impl State {
    /// `end` is the offset after the change's record.
    pub(crate) fn apply(&mut self, change: Change, end: Offset) {
        match change {
            Change::Id(id, state) => {
                self.lost_ids.remove(&id);
                self.ids.set(id, *state, end);
            }
            Change::PartitionsAdded(id, participants) => {
                self.ids.add_partitions(&id, participants, end)
            }
            Change::Forgotten(id) => self.ids.remove(&id),
            Change::Barrier => {}
            Change::Receipts(producer_id, receipts) => self.receipts.set(producer_id, receipts),
        }
    }

    /// Notes that committed records may be missing before the next change.
    pub(crate) fn mark_loss(&mut self) {
        self.lost_ids = self.ids.after(None).map(|(id, _)| id.clone()).collect();
    }

    /// Adds the ids to the broker's count of each tenant's memory.
    pub(crate) fn attach(&mut self, ledger: &SharedLedger) {
        self.ids.ledger.attach(ledger);
    }

    /// Returns the changes that recreate the ids.
    pub(crate) fn id_changes(&self) -> impl Iterator<Item = Change> {
        self.ids.changes()
    }

    /// Returns the changes that recreate the receipts.
    pub(crate) fn receipt_changes(&self) -> impl Iterator<Item = Change> {
        self.receipts.changes()
    }

    /// Approximate memory use, without the receipts. The encoded form is smaller.
    pub(crate) fn bytes(&self) -> usize {
        self.ids.bytes()
    }

    /// Returns the memory of the receipts, which tell where each producer's last markers are
    /// stored. Receipts have a limit of their own, so that they never cause a request to be
    /// rejected.
    pub(crate) fn receipt_bytes(&self) -> usize {
        self.receipts.bytes()
    }

    /// Returns the requests that wait for markers.
    pub(crate) fn pending_tickets(&self) -> impl Iterator<Item = Ticket> {
        let waiting = self.progress.values().flat_map(|it| &it.waiting);
        waiting.map(|(ticket, ..)| *ticket)
    }

    /// Every open transaction must have a timer. Without one it would never end, and would block
    /// the readers of its partitions.
    pub(crate) fn check_invariants(&self) {
        assert!(
            self.ids.active_count() <= self.progress.len(),
            "an open or ending transaction has no timer"
        );
        assert_eq!(
            self.progress.len(),
            self.deadlines.len(),
            "each transaction's timer has one deadline"
        );
    }
}
