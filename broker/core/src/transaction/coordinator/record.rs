//! The persisted form of the changes of transactions. `docs/internals/format/groups.md` describes
//! it.

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

use super::change::{Change, IdState, Participants};
use crate::coordinator::record::{encode_envelope, malformed, topic_id};
use crate::ids::PartitionIdx;
use crate::metadata::WireError;
use crate::names::TransactionalId;
use crate::pb::group as pb;
use crate::pb::group::transaction_record::Body;
use crate::transaction::{
    CommitRun, Decision, Participant, Phase, Position, Producer, Receipt, Serial,
    TransactionOutcome,
};

/// Encodes a change as a record value.
pub(crate) fn encode(change: &Change) -> Vec<u8> {
    let body = match change {
        Change::Id(id, state) => Body::Transaction(id_message(id, state)),
        Change::PartitionsAdded(id, participants) => Body::Enrolled(pb::TransactionEnrolled {
            id: id.to_string(),
            participants: participants.iter().map(participant_message).collect(),
        }),
        Change::Forgotten(id) => Body::Forgotten(id.to_string()),
        Change::Barrier | Change::Receipts(..) => Body::Barrier(true),
    };
    let receipts = match change {
        Change::Receipts(producer_id, receipts) => Some(pb::MarkerReceipts {
            producer_id: *producer_id,
            receipts: receipts.iter().map(receipt_message).collect(),
        }),
        _ => None,
    };
    let record = pb::TransactionRecord {
        body: Some(body),
        receipts,
    };
    encode_envelope(String::new(), pb::record::Body::Transaction(record))
}

fn id_message(id: &TransactionalId, state: &IdState) -> pb::Transaction {
    let (serial, outcome, marker_producer) = match state.phase {
        Phase::Idle { last } => (None, last, None),
        Phase::Open(serial) => (Some(serial), None, None),
        Phase::Ending(it) => (Some(it.serial), Some(it.outcome), Some(it.producer)),
    };
    let producer = |it: Producer| pb::TransactionProducer {
        id: it.id,
        epoch: it.epoch.into(),
    };
    pb::Transaction {
        id: id.to_string(),
        producer: Some(producer(state.producer)),
        previous_producer: state.previous.map(producer),
        timeout_ms: state.timeout_ms,
        since_ms: state.since_ms,
        serial: serial.map(|it| it.0),
        is_commit: outcome.map(|it| it == TransactionOutcome::Commit),
        marker_producer: marker_producer.map(producer),
        participants: state.participants.iter().map(participant_message).collect(),
        has_lost_records: state.has_lost_records,
    }
}

fn participant_message(
    (participant, loss_epoch): (&Participant, &Option<LeaderEpoch>),
) -> pb::TransactionParticipant {
    let (topic, partition) = match participant {
        Participant::Partition(key) => (key.topic.as_bytes().to_vec(), key.index),
        Participant::Offsets(partition) => (Vec::new(), partition.0),
    };
    pb::TransactionParticipant {
        topic,
        partition,
        loss_epoch: loss_epoch.map(|it| it.0),
    }
}

fn receipt_message((key, receipt): &(PartitionKey, Receipt)) -> pb::MarkerReceipt {
    pb::MarkerReceipt {
        topic: key.topic.as_bytes().to_vec(),
        partition: key.index,
        leader_epoch: receipt.marker.epoch.0,
        offset: receipt.marker.offset.get(),
        serial: receipt.serial.0,
        commits: receipt.commits.map(|run| pb::CommitRun {
            leader_epoch: run.last.epoch.0,
            first_offset: run.first_offset.get(),
            last_offset: run.last.offset.get(),
        }),
    }
}

pub(crate) fn decode(record: pb::TransactionRecord) -> Result<Change, WireError> {
    if let Some(message) = record.receipts {
        let receipts = message.receipts.iter().map(read_receipt);
        return Ok(Change::Receipts(
            message.producer_id,
            receipts.collect::<Result<_, _>>()?,
        ));
    }
    Ok(
        match record
            .body
            .ok_or_else(|| malformed("the body of a transaction's record", "missing"))?
        {
            Body::Transaction(message) => {
                Change::Id(read_id(&message.id)?, Box::new(read_state(message)?))
            }
            Body::Enrolled(message) => Change::PartitionsAdded(
                read_id(&message.id)?,
                read_participants(&message.participants)?,
            ),
            Body::Forgotten(id) => Change::Forgotten(read_id(&id)?),
            Body::Barrier(_) => Change::Barrier,
            Body::PendingOffsets(_) | Body::OffsetsEnded(_) => {
                return Err(malformed("the body of a transaction's record", "offsets"));
            }
        },
    )
}

fn read_receipt(message: &pb::MarkerReceipt) -> Result<(PartitionKey, Receipt), WireError> {
    let key = topic_id(&message.topic)?.partition(PartitionIdx(message.partition));
    let position = |epoch, offset| Position {
        epoch: LeaderEpoch(epoch),
        offset: Offset::new(offset),
    };
    let receipt = Receipt {
        marker: position(message.leader_epoch, message.offset),
        serial: Serial(message.serial),
        commits: message.commits.map(|run| CommitRun {
            first_offset: Offset::new(run.first_offset),
            last: position(run.leader_epoch, run.last_offset),
        }),
    };
    Ok((key, receipt))
}

fn read_id(text: &str) -> Result<TransactionalId, WireError> {
    TransactionalId::parse(text).map_err(|error| WireError::Malformed(error.to_string()))
}

fn read_producer(message: pb::TransactionProducer) -> Result<Producer, WireError> {
    Producer::new(message.id, message.epoch)
        .ok_or_else(|| malformed("the producer of a transaction", message))
}

fn read_state(message: pb::Transaction) -> Result<IdState, WireError> {
    let outcome = message.is_commit.map(|is_commit| {
        if is_commit {
            TransactionOutcome::Commit
        } else {
            TransactionOutcome::Abort
        }
    });
    let marker_producer = message.marker_producer.map(read_producer).transpose()?;
    let phase = match (message.serial.map(Serial), outcome, marker_producer) {
        (None, last, None) => Phase::Idle { last },
        (Some(serial), None, None) => Phase::Open(serial),
        (Some(serial), Some(outcome), Some(producer)) => Phase::Ending(Decision {
            producer,
            serial,
            outcome,
        }),
        fields => return Err(malformed("the phase of a transaction", fields)),
    };
    let producer = message
        .producer
        .ok_or_else(|| malformed("the producer of a transaction", "missing"));
    Ok(IdState {
        producer: read_producer(producer?)?,
        previous: message.previous_producer.map(read_producer).transpose()?,
        timeout_ms: message.timeout_ms,
        phase,
        since_ms: message.since_ms,
        participants: read_participants(&message.participants)?,
        has_lost_records: message.has_lost_records,
    })
}

fn read_participants(messages: &[pb::TransactionParticipant]) -> Result<Participants, WireError> {
    let read = |message: &pb::TransactionParticipant| {
        let partition = PartitionIdx(message.partition);
        let participant = if message.topic.is_empty() {
            Participant::Offsets(partition)
        } else {
            Participant::Partition(topic_id(&message.topic)?.partition(partition))
        };
        Ok((participant, message.loss_epoch.map(LeaderEpoch)))
    };
    messages.iter().map(read).collect()
}
