//! Machine-readable reasons and details of a replica's errors.

use super::Refusal;
use crate::reason::{Facts, Reason};

impl Refusal {
    /// Returns the stable error reason.
    pub fn reason(&self) -> Reason {
        match self {
            Refusal::NotLeader => Reason::NotLeader,
            Refusal::TooLarge { .. } => Reason::RecordTooLarge,
            Refusal::ControlBatch => Reason::ControlBatch,
            Refusal::Transactional => Reason::TransactionalBatch,
            Refusal::TimestampAhead { .. } => Reason::TimestampAhead,
            Refusal::TimestampBehind { .. } => Reason::TimestampBehind,
            Refusal::OffsetMismatch { .. } => Reason::OffsetMismatch,
            Refusal::OrderBroken => Reason::OrderBroken,
            Refusal::Fenced { .. } => Reason::Fenced,
            Refusal::OutOfOrder { .. } => Reason::OutOfOrderSequence,
            Refusal::SequenceReused { .. } => Reason::SequenceReused,
            Refusal::UnknownProducer => Reason::UnknownProducer,
            Refusal::TooManyProducers { .. } => Reason::TooManyProducers,
            Refusal::TooManyUnacked { .. } => Reason::TooManyUnacked,
            Refusal::NotEnoughReplicas { .. } => Reason::NotEnoughReplicas,
            Refusal::StorageFull => Reason::StorageFull,
            Refusal::AboveHighWatermark { .. } => Reason::OffsetOutOfRange,
            Refusal::StorageFailed => Reason::StorageFailed,
            Refusal::OutcomeUnknown => Reason::OutcomeUnknown,
        }
    }

    /// Returns the invalid field of the request, if any.
    pub fn field(&self) -> Option<&'static str> {
        match self {
            Refusal::TooLarge { .. } | Refusal::ControlBatch | Refusal::Transactional => {
                Some("batch")
            }
            Refusal::TimestampAhead { .. } | Refusal::TimestampBehind { .. } => {
                Some("timestamp_ms")
            }
            Refusal::AboveHighWatermark { .. } => Some("before_offset"),
            _ => None,
        }
    }

    /// Returns machine-readable details as key-value pairs.
    pub fn facts(&self) -> Facts {
        match self {
            Refusal::TooLarge { max, .. } => vec![("message_bytes_max", max.to_string())],
            Refusal::TimestampAhead { ahead_ms_max, .. } => {
                vec![("timestamp_ahead_ms_max", ahead_ms_max.to_string())]
            }
            Refusal::OffsetMismatch { expected, actual } => vec![
                ("expected_offset", expected.to_string()),
                ("actual_offset", actual.to_string()),
            ],
            Refusal::Fenced { current_epoch } => vec![("current_epoch", current_epoch.to_string())],
            Refusal::OutOfOrder { expected, got } => vec![
                ("expected_sequence", expected.to_string()),
                ("sequence", got.to_string()),
            ],
            Refusal::SequenceReused { base_sequence } => {
                vec![("sequence", base_sequence.to_string())]
            }
            Refusal::TooManyProducers { max } => vec![("producers_max", max.to_string())],
            Refusal::TooManyUnacked { max } => vec![("unacked_batches_max", max.to_string())],
            Refusal::NotEnoughReplicas { in_sync, min } => vec![
                ("in_sync_replicas", in_sync.to_string()),
                ("min_in_sync_replicas", min.to_string()),
            ],
            Refusal::AboveHighWatermark { high_watermark, .. } => {
                vec![("high_watermark", high_watermark.to_string())]
            }
            _ => Vec::new(),
        }
    }
}
