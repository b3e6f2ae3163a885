//! The changes that the records of transactions store.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use crate::names::TransactionalId;
use crate::transaction::{Participant, Phase, Producer, Receipt};

/// Each participant of a transaction, with the leader epoch of its last loss of records at the time
/// it was added. A higher epoch at the commit shows that the participant has lost records since.
/// The epoch is `None` if the feature level was below 14.
pub(crate) type Participants = BTreeMap<Participant, Option<LeaderEpoch>>;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Change {
    Id(TransactionalId, Box<IdState>),
    /// Adds participants to the open transaction.
    PartitionsAdded(TransactionalId, Participants),
    Forgotten(TransactionalId),
    Barrier,
    /// A producer id, and the new receipts for its markers. A receipt tells where a partition's
    /// leader has stored a marker.
    Receipts(i64, Vec<(PartitionKey, Receipt)>),
}

/// The stored state of a transactional id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct IdState {
    /// The identity that requests must have.
    pub(crate) producer: Producer,
    /// The identity before the last increase of the epoch, unless a new instance has caused that. Its
    /// holder may repeat a request, or recover from a timeout.
    pub(crate) previous: Option<Producer>,
    pub(crate) timeout_ms: u32,
    pub(crate) phase: Phase,
    /// See [`Description::since_ms`](crate::transaction::Description::since_ms).
    pub(crate) since_ms: i64,
    pub(crate) participants: Participants,
    /// Whether the last commit became an abort, because a participant had lost records.
    pub(crate) has_lost_records: bool,
}

impl IdState {
    /// Returns the producer id of the open or ending transaction.
    pub(super) fn active_producer_id(&self) -> Option<i64> {
        match self.phase {
            Phase::Idle { .. } => None,
            Phase::Open(_) => Some(self.producer.id),
            Phase::Ending(decision) => Some(decision.producer.id),
        }
    }
}
