//! The transactional ids of one coordinator.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};

use headwater_record::Offset;

use super::change::{Change, IdState, Participants};
use crate::coordinator::Ledger;
use crate::names::TransactionalId;
use crate::transaction::Phase;

/// Upper bounds on the memory of one item, excluding the id's text.
const ID_BYTES: usize = 384;
pub(super) const PARTICIPANT_BYTES: usize = 96;

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) state: IdState,
    /// Responses about the id wait until the log is committed up to this offset.
    pub(super) written_end: Offset,
}

#[derive(Debug, Default)]
pub(super) struct TransactionalIds {
    entries: BTreeMap<TransactionalId, Entry>,
    /// The ids with an open or ending transaction, by its producer id.
    active: BTreeMap<i64, TransactionalId>,
    /// The other ids, by the time since which they are idle.
    idle: BTreeSet<(i64, TransactionalId)>,
    pub(super) ledger: Ledger,
}

fn bytes_of(id: &TransactionalId, state: &IdState) -> usize {
    ID_BYTES + id.as_str().len() + state.participants.len() * PARTICIPANT_BYTES
}

impl TransactionalIds {
    pub(super) fn set(&mut self, id: TransactionalId, state: IdState, written_end: Offset) {
        self.remove(&id);
        self.ledger.change(id.as_str(), bytes_of(&id, &state), 0);
        if let Some(producer_id) = state.active_producer_id() {
            self.active.insert(producer_id, id.clone());
        } else {
            self.idle.insert((state.since_ms, id.clone()));
        }
        self.entries.insert(id, Entry { state, written_end });
    }

    pub(super) fn add_partitions(
        &mut self,
        id: &TransactionalId,
        participants: Participants,
        end: Offset,
    ) {
        let entry = self.entries.get_mut(id);
        if let Some(entry) = entry.filter(|it| matches!(it.state.phase, Phase::Open(_))) {
            let before = bytes_of(id, &entry.state);
            entry.state.participants.extend(participants);
            entry.written_end = end;
            self.ledger
                .change(id.as_str(), bytes_of(id, &entry.state), before);
        }
    }

    pub(super) fn set_written_end(&mut self, id: &TransactionalId, end: Offset) {
        if let Some(entry) = self.entries.get_mut(id) {
            entry.written_end = end;
        }
    }

    pub(super) fn remove(&mut self, id: &TransactionalId) {
        let Some(Entry { state, .. }) = self.entries.remove(id) else {
            return;
        };
        self.ledger.change(id.as_str(), 0, bytes_of(id, &state));
        if let Some(producer_id) = state.active_producer_id() {
            self.active.remove(&producer_id);
        } else {
            self.idle.remove(&(state.since_ms, id.clone()));
        }
    }

    pub(super) fn get(&self, id: &TransactionalId) -> Option<&Entry> {
        self.entries.get(id)
    }

    pub(super) fn state(&self, id: &TransactionalId) -> Option<&IdState> {
        self.get(id).map(|entry| &entry.state)
    }

    /// Returns the id whose open or ending transaction has this producer id.
    pub(super) fn active_id(&self, producer_id: i64) -> Option<&TransactionalId> {
        self.active.get(&producer_id)
    }

    pub(super) fn active_count(&self) -> usize {
        self.active.len()
    }

    pub(super) fn active_ids(&self) -> impl Iterator<Item = &TransactionalId> {
        self.active.values()
    }

    /// Returns the ids that are idle since `time_ms` or earlier, the oldest first.
    pub(super) fn idle_since(&self, time_ms: i64) -> impl Iterator<Item = &TransactionalId> {
        let idle = self
            .idle
            .iter()
            .take_while(move |(since_ms, _)| *since_ms <= time_ms);
        idle.map(|(_, id)| id)
    }

    pub(super) fn after<'s>(
        &'s self,
        after: Option<&TransactionalId>,
    ) -> impl Iterator<Item = (&'s TransactionalId, &'s Entry)> + use<'s> {
        self.entries
            .range::<TransactionalId, _>((after.map_or(Unbounded, Excluded), Unbounded))
    }

    pub(super) fn changes(&self) -> impl Iterator<Item = Change> {
        self.after(None)
            .map(|(id, entry)| Change::Id(id.clone(), Box::new(entry.state.clone())))
    }

    pub(super) fn bytes(&self) -> usize {
        self.ledger.total()
    }
}
