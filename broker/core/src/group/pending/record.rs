//! The persisted form of pending offsets, which were committed in a transaction that has not ended
//! yet. They are stored as a kind of transaction record, which `docs/internals/format/groups.md`
//! describes.

use std::num::NonZeroI64;

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

use super::{Change, PendingOffset, VerifiedTransaction};
use crate::coordinator::record::{encode_envelope, topic_id};
use crate::group::record::invalid_key;
use crate::group::state::CommittedOffset;
use crate::ids::PartitionIdx;
use crate::metadata::WireError;
use crate::names::{GroupKey, TransactionalId};
use crate::pb::group as pb;
use crate::pb::group::transaction_record::Body;
use crate::transaction::Serial;

/// Encodes a change as a record value.
pub(crate) fn encode(change: &Change) -> Vec<u8> {
    let body = match change {
        Change::Pending {
            transaction,
            group,
            offsets,
        } => Body::PendingOffsets(pb::PendingOffsets {
            id: transaction.id.to_string(),
            producer_id: transaction.producer_id,
            serial: transaction.serial.0,
            group: group.to_string(),
            offsets: offsets.iter().map(offset_message).collect(),
        }),
        &Change::OffsetsEnded {
            producer_id,
            serial: Serial(serial),
            time_ms,
        } => Body::OffsetsEnded(pb::OffsetsEnded {
            producer_id,
            serial,
            time_ms,
        }),
    };
    let record = pb::TransactionRecord {
        body: Some(body),
        receipts: None,
    };
    encode_envelope(String::new(), pb::record::Body::Transaction(record))
}

fn offset_message((key, pending): &(PartitionKey, Option<PendingOffset>)) -> pb::PendingOffset {
    let cancelled = pb::PendingOffset {
        topic: key.topic.as_bytes().to_vec(),
        partition: key.index,
        ..pb::PendingOffset::default()
    };
    let Some(PendingOffset { offset, written_at }) = pending else {
        return cancelled;
    };
    pb::PendingOffset {
        offset: Some(offset.offset.get()),
        leader_epoch: offset.leader_epoch.map(|epoch| epoch.0),
        metadata: offset.metadata.to_string(),
        sentinel: offset.sentinel.map(i64::from),
        written_at: written_at.get(),
        ..cancelled
    }
}

/// Returns `None` for a record of the transaction coordinator.
pub(crate) fn decode(record: &pb::TransactionRecord) -> Result<Option<Change>, WireError> {
    let change = match &record.body {
        _ if record.receipts.is_some() => return Ok(None),
        Some(Body::PendingOffsets(message)) => Change::Pending {
            transaction: VerifiedTransaction {
                id: TransactionalId::parse(&message.id)
                    .map_err(|error| WireError::Malformed(error.to_string()))?,
                producer_id: message.producer_id,
                serial: Serial(message.serial),
            },
            group: GroupKey::parse(&message.group).map_err(invalid_key)?,
            offsets: message
                .offsets
                .iter()
                .map(read_offset)
                .collect::<Result<_, _>>()?,
        },
        &Some(Body::OffsetsEnded(pb::OffsetsEnded {
            producer_id,
            serial,
            time_ms,
        })) => Change::OffsetsEnded {
            producer_id,
            serial: Serial(serial),
            time_ms,
        },
        _ => return Ok(None),
    };
    Ok(Some(change))
}

fn read_offset(
    message: &pb::PendingOffset,
) -> Result<(PartitionKey, Option<PendingOffset>), WireError> {
    let key = topic_id(&message.topic)?.partition(PartitionIdx(message.partition));
    let pending = message.offset.map(|offset| PendingOffset {
        offset: CommittedOffset {
            offset: Offset::new(offset),
            leader_epoch: message.leader_epoch.map(LeaderEpoch),
            metadata: message.metadata.as_str().into(),
            sentinel: message.sentinel.and_then(NonZeroI64::new),
            checkpoint: None,
            baseline: None,
        },
        written_at: Offset::new(message.written_at),
    });
    Ok((key, pending))
}
