//! Requests to a transaction coordinator, and its responses.

use headwater_log::PartitionKey;
use headwater_record::{Marker, TransactionOutcome};

use super::receipt::{Receipt, Serial};
use crate::ids::PartitionIdx;
use crate::names::TransactionalId;

/// One instance of a transactional producer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Producer {
    pub id: i64,
    pub epoch: i16,
}

impl Producer {
    /// Returns `None` if the id or the epoch is out of range.
    pub fn new(id: i64, epoch: i32) -> Option<Producer> {
        let epoch = i16::try_from(epoch).ok()?;
        (id >= 0 && epoch >= 0).then_some(Producer { id, epoch })
    }
}

/// A log that holds a part of a transaction, and so needs its marker.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Participant {
    Partition(PartitionKey),
    /// The groups of this partition of the groups topic, with their pending offsets.
    Offsets(PartitionIdx),
}

/// The transaction that a batch or an offset commit claims to be part of.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransactionRef {
    pub id: TransactionalId,
    /// Whether the request itself adds its participant, as in version 2 of Kafka's protocol.
    pub adds: bool,
}

/// The final outcome of a transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Decision {
    /// Lower epochs of this producer id are fenced.
    pub producer: Producer,
    pub serial: Serial,
    pub outcome: TransactionOutcome,
}

impl Decision {
    /// Returns the marker, without the offsets that the partition's leader adds.
    pub fn marker(&self) -> Marker {
        Marker {
            producer_id: self.producer.id,
            producer_epoch: self.producer.epoch,
            outcome: self.outcome,
            serial: self.serial.0,
            first_offset: None,
            oldest_open: None,
        }
    }
}

/// The version of Kafka's transaction protocol (KIP-890) with which a transaction ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EndProtocol {
    /// The producer keeps its epoch.
    V1 {
        /// The serial number of the transaction to which this connection last added partitions with
        /// [`Request::AddPartitions`]. If another transaction is open by now, the request is
        /// rejected as stale.
        serial: Option<Serial>,
    },
    /// The producer gets the next epoch.
    V2 {
        /// An unused producer id. Required at [`EPOCH_MAX`](super::limits::EPOCH_MAX).
        fresh_id: Option<i64>,
    },
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request {
    /// Fences earlier instances and aborts their transaction. The response is [`Response::Producer`].
    Init {
        id: TransactionalId,
        timeout_ms: u32,
        /// Set by a running producer that recovers from an error (KIP-360).
        current: Option<Producer>,
        /// An unused producer id.
        fresh_id: i64,
    },
    /// Adds participants to the open transaction or to a new one, or only verifies that it has them.
    /// The response is [`Response::PartitionsAdded`].
    AddPartitions {
        transaction: TransactionRef,
        producer: Producer,
        participants: Vec<Participant>,
    },
    /// The response is [`Response::Producer`], with the identity for the next transaction.
    End {
        id: TransactionalId,
        producer: Producer,
        outcome: TransactionOutcome,
        protocol: EndProtocol,
    },
    /// Aborts the open transaction as a timeout would. The response is [`Response::Done`].
    Abort(TransactionalId),
    /// The response is [`Response::Transactions`], with one entry.
    Describe(TransactionalId),
    /// The response is [`Response::Transactions`], sorted by id and without participants.
    List {
        after: Option<TransactionalId>,
        max: usize,
    },
    /// Asks whether the participant will get a marker of this producer. The response is
    /// [`Response::Owned`].
    FindOwner {
        producer_id: i64,
        participant: Participant,
        /// Commit a record before a negative response, which a deposed coordinator cannot do.
        confirms: bool,
    },
    /// The marker for [`Participant::Offsets`]. The response is [`Response::Done`].
    EndOffsets(Decision),
    /// Asks the coordinator of a [`Participant::Offsets`] whether this producer id has sent it
    /// pending offsets. Offsets that the coordinator has only replayed from its log do not count.
    /// The response is [`Response::HasReceivedOffsets`].
    HasReceivedOffsets(i64),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Response {
    Producer(Producer),
    /// The transaction's serial number, and a receipt that tells where the producer's last marker
    /// is stored. The receipt is for the first partition that the request names.
    PartitionsAdded(Serial, Option<Receipt>),
    Done,
    /// Whether the coordinator owns the transaction, and the receipt for the producer's last marker
    /// in the participant.
    Owned(bool, Option<Receipt>),
    /// The marker is committed. There is no receipt if the leader runs a version before 0.2.0.
    Marked(Option<Receipt>),
    Transactions(Vec<Description>),
    HasReceivedOffsets(bool),
}

/// The state of a transactional id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Phase {
    /// No transaction is open. `last` is the outcome of this producer's previous one.
    Idle {
        last: Option<TransactionOutcome>,
    },
    Open(Serial),
    /// The outcome is final, and the markers are being written.
    Ending(Decision),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Description {
    pub id: TransactionalId,
    pub producer: Producer,
    pub timeout_ms: u32,
    pub phase: Phase,
    /// The wall-clock time at which the transaction was opened, or the id became idle.
    pub since_ms: i64,
    /// While the transaction ends, only those that still lack their marker.
    pub participants: Vec<Participant>,
}
