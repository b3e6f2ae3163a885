//! The table for `forward_append.proto`.

use headwater_conversions::{enumeration, message, oneof};
use headwater_core::replica::{Acks, DuplicateMatch, Order, Outcome, PipelinePosition, Rejection};
use headwater_proto::internal::v1::{self as pb, Empty};

use super::Proto;
use crate::peer::forward::wire::{AppendOptions, WireError};

message!(AppendOptions => AppendOptions {
    acks => acks,
    expected_offset => expected_offset,
    order => order,
    duplicate_match => duplicate_match,
    pipeline => pipeline,
    transaction => transaction,
});

enumeration!(Acks => AppendAcks, "AppendAcks" {
    None => None,
    Leader => Leader,
    All => All,
}, invalid: Unspecified);

message!(Order => StreamOrder { stream => stream, window => window, position => position });

oneof!(DuplicateMatch => DuplicateMatch in duplicate_match {
    SameBytes => Bytes(Empty {}),
    SameRecords { arrived_ms: timestamp_ms } => RecordsExceptTimestampMs(timestamp_ms),
    SameSequences => Sequences(Empty {}),
});

enumeration!(PipelinePosition => PipelinePosition, "PipelinePosition" {
    Unknown => Unspecified,
    Behind => Later,
    First => First,
    Resent => Resent,
});

oneof!(Result<Outcome, Rejection> => AppendResult in append_result {
    Ok(success) => Success(success),
    Err(error) => Error(error),
});

oneof!(Outcome => AppendSuccess in append_success {
    Appended { appended: batch, duplicate, has_append_time }
        => Appended(Appended { batch, duplicate, has_append_time }),
    StartMoved(offset) => LogStartOffset(offset),
    // `skipped_in` is set if the leader has skipped the marker, and must therefore confirm its
    // leader epoch with the quorum. The leader's broker does so before it responds to
    // `WriteMarker`, so the field need not be sent.
    Marked { offset, receipt; skipped_in } => Marked(Marked { offset, receipt }),
});

message!(headwater_log::AppendedBatch => AppendedBatch {
    base_offset => base_offset,
    last_offset => last_offset,
    append_time_ms => append_time_ms,
});

oneof!(Rejection => AppendError in append_error {
    NotLeader => NotLeader(Empty {}),
    TooLarge { got: bytes, max: bytes_max } => TooLarge(TooLarge { bytes, bytes_max }),
    ControlBatch => ControlBatch(Empty {}),
    Transactional => Transactional(Empty {}),
    Transaction(error) => Transaction(error),
    TimestampAhead { timestamp_ms, ahead_ms_max: difference_ms_max }
        => TimestampTooNew(InvalidTimestamp { timestamp_ms, difference_ms_max }),
    TimestampBehind { timestamp_ms, behind_ms_max: difference_ms_max }
        => TimestampTooOld(InvalidTimestamp { timestamp_ms, difference_ms_max }),
    OffsetMismatch { expected, actual } => OffsetMismatch(OffsetMismatch { expected, actual }),
    OrderBroken => OrderBroken(Empty {}),
    Fenced { current_epoch } => ProducerFenced(ProducerFenced { current_epoch }),
    OutOfOrder { expected, got: actual } => OutOfOrderSequence(OutOfOrderSequence { expected, actual }),
    SequenceReused { base_sequence } => SequenceReused(SequenceReused { base_sequence }),
    UnknownProducer => UnknownProducer(Empty {}),
    TooManyProducers { max } => TooManyProducers(LimitExceeded { max }),
    TooManyUnacked { max } => TooManyUnacknowledged(LimitExceeded { max }),
    NotEnoughReplicas { in_sync, min: min_in_sync }
        => NotEnoughReplicas(NotEnoughReplicas { in_sync, min_in_sync }),
    ReadOnly { mirror } => ReadOnly(mirror),
    StorageQuotaExceeded { max } => StorageQuotaExceeded(LimitExceeded { max }),
    StorageFull => StorageFull(Empty {}),
    AboveHighWatermark { requested: offset, high_watermark }
        => AboveHighWatermark(AboveHighWatermark { offset, high_watermark }),
    StorageFailed => StorageFailed(Empty {}),
    OutcomeUnknown => OutcomeUnknown(Empty {}),
});
