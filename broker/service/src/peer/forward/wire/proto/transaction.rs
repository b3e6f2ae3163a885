//! The table for `transaction.proto`.

use headwater_conversions::{enumeration, message, oneof, required};
use headwater_core::transaction::{
    CommitRun, Decision, Description, EndProtocol, Participant, Phase, Position, Producer, Receipt,
    Request, Response, Serial, TransactionError, TransactionOutcome, TransactionRef,
};
use headwater_proto::internal::v1::transaction_response::{Kind as ResponseKind, Transactions};
use headwater_proto::internal::v1::{self as pb, Empty};

use super::Proto;
use crate::peer::forward::wire::WireError;

impl Proto<pb::TransactionProducer> for Producer {
    fn to_proto(&self) -> pb::TransactionProducer {
        pb::TransactionProducer {
            id: self.id,
            epoch: self.epoch.into(),
        }
    }

    fn from_proto(proto: pb::TransactionProducer) -> Result<Self, WireError> {
        let producer = Producer::new(proto.id, proto.epoch);
        producer.ok_or_else(|| WireError::invalid("producer", "its id or epoch is out of range"))
    }
}
required!(Producer => TransactionProducer);

enumeration!(TransactionOutcome => TransactionOutcome, "TransactionOutcome" {
    Abort => Abort,
    Commit => Commit,
}, invalid: Unspecified);

message!(Decision => TransactionDecision { producer => producer, serial => serial, outcome => outcome });

message!(TransactionRef => TransactionRef { id => id, adds => adds });

oneof!(Participant => TransactionParticipant in transaction_participant {
    Partition(partition) => Partition(partition),
    Offsets(partition) => Offsets(partition),
});

oneof!(EndProtocol => TransactionEndProtocol in transaction_end_protocol {
    V1 { serial } => V1(V1 { serial }),
    V2 { fresh_id } => V2(V2 { fresh_id }),
});

oneof!(Request => TransactionRequest in transaction_request {
    Init { id, timeout_ms, current, fresh_id } => Init(Init { id, timeout_ms, current, fresh_id }),
    AddPartitions { transaction, producer, participants } => Enrol(Enrol { transaction, producer, participants }),
    End { id, producer, outcome, protocol } => End(End { id, producer, outcome, protocol }),
    Abort(id) => Abort(id),
    Describe(id) => Describe(id),
    List { after, max: limit } => List(List { after, limit }),
    FindOwner { producer_id, participant, confirms } => FindOwner(FindOwner { producer_id, participant, confirms }),
    EndOffsets(decision) => EndOffsets(decision),
    HasReceivedOffsets(producer_id) => HasReceivedOffsets(producer_id),
});

message!(Position => BatchPosition { epoch => leader_epoch, offset => offset });

message!(CommitRun => CommitRun { first_offset => first_offset, last => last });

message!(Receipt => MarkerReceipt { marker => marker, serial => serial, commits => commits });

// A response can carry a receipt, which describes the producer's last transaction marker in the
// partition. In the protobuf message, the receipt is a separate field beside the `oneof` of
// response kinds. An older broker thus ignores the unknown field, and still reads the kind.
impl Proto<pb::TransactionResponse> for Response {
    fn to_proto(&self) -> pb::TransactionResponse {
        let (kind, receipt) = match self {
            Response::Producer(producer) => (ResponseKind::Producer(producer.to_proto()), None),
            Response::PartitionsAdded(serial, receipt) => {
                (ResponseKind::Enrolled(serial.0), receipt.as_ref())
            }
            Response::Done => (ResponseKind::Done(Empty {}), None),
            Response::Owned(is_owned, receipt) => {
                (ResponseKind::Owned(*is_owned), receipt.as_ref())
            }
            Response::Marked(receipt) => (ResponseKind::Marked(Empty {}), receipt.as_ref()),
            Response::HasReceivedOffsets(it) => (ResponseKind::HasReceivedOffsets(*it), None),
            Response::Transactions(list) => {
                let transactions = list.to_proto();
                (
                    ResponseKind::Transactions(Transactions { transactions }),
                    None,
                )
            }
        };
        pb::TransactionResponse {
            kind: Some(kind),
            receipt: receipt.map(Receipt::to_proto),
        }
    }

    fn from_proto(proto: pb::TransactionResponse) -> Result<Self, WireError> {
        let receipt = Proto::from_proto(proto.receipt)?;
        let kind = proto
            .kind
            .ok_or(WireError::Missing("TransactionResponse"))?;
        Ok(match kind {
            ResponseKind::Producer(producer) => Response::Producer(Proto::from_proto(producer)?),
            ResponseKind::Enrolled(serial) => Response::PartitionsAdded(Serial(serial), receipt),
            ResponseKind::Done(_) => Response::Done,
            ResponseKind::Owned(is_owned) => Response::Owned(is_owned, receipt),
            ResponseKind::Marked(_) => Response::Marked(receipt),
            ResponseKind::HasReceivedOffsets(it) => Response::HasReceivedOffsets(it),
            ResponseKind::Transactions(list) => {
                Response::Transactions(Proto::from_proto(list.transactions)?)
            }
        })
    }
}

oneof!(Phase => TransactionPhase in transaction_phase {
    Idle { last } => Idle(Idle { last }),
    Open(serial) => Open(serial),
    Ending(decision) => Ending(decision),
});

message!(Description => TransactionDescription {
    id => id,
    producer => producer,
    timeout_ms => timeout_ms,
    phase => phase,
    since_ms => since_ms,
    participants => participants,
});

oneof!(TransactionError => TransactionError in transaction_error {
    Unavailable => Unavailable(Empty {}),
    StillEnding => StillEnding(Empty {}),
    NotFound => NotFound(Empty {}),
    UnknownProducer => UnknownProducer(Empty {}),
    Fenced => Fenced(Empty {}),
    Aborted => Aborted(Empty {}),
    RecordsLost => RecordsLost(Empty {}),
    PartitionNotAdded => NotEnrolled(Empty {}),
    InvalidState => InvalidState(Empty {}),
    StaleEnd => StaleEnd(Empty {}),
    InvalidTimeout { got_ms: timeout_ms, max_ms } => InvalidTimeout(InvalidTimeout { timeout_ms, max_ms }),
    MemoryLimitExceeded { bytes_max } => CoordinatorFull(CoordinatorFull { bytes_max }),
});
