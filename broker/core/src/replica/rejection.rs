//! Machine-readable reasons and details of a replica's errors.

use headwater_settings::reason::{ErrorDetails, Reason};

use super::Rejection;

impl Rejection {
    /// Returns the stable error reason.
    pub fn reason(&self) -> Reason {
        match self {
            Rejection::NotLeader => Reason::NotLeader,
            Rejection::ReadOnly { .. } => Reason::TopicReadOnly,
            Rejection::TooLarge { .. } => Reason::RecordTooLarge,
            Rejection::ControlBatch => Reason::ControlBatch,
            Rejection::Transactional => Reason::TransactionalBatch,
            Rejection::Transaction(error) => error.reason(),
            Rejection::TimestampAhead { .. } => Reason::TimestampAhead,
            Rejection::TimestampBehind { .. } => Reason::TimestampBehind,
            Rejection::OffsetMismatch { .. } => Reason::OffsetMismatch,
            Rejection::OrderBroken => Reason::OrderBroken,
            Rejection::Fenced { .. } => Reason::Fenced,
            Rejection::OutOfOrder { .. } => Reason::OutOfOrderSequence,
            Rejection::SequenceReused { .. } => Reason::SequenceReused,
            Rejection::UnknownProducer => Reason::UnknownProducer,
            Rejection::StorageQuotaExceeded { .. } => Reason::StorageQuotaExceeded,
            Rejection::TooManyProducers { .. } => Reason::TooManyProducers,
            Rejection::TooManyUnacked { .. } => Reason::TooManyUnacked,
            Rejection::NotEnoughReplicas { .. } => Reason::NotEnoughReplicas,
            Rejection::StorageFull => Reason::StorageFull,
            Rejection::AboveHighWatermark { .. } => Reason::OffsetOutOfRange,
            Rejection::StorageFailed => Reason::StorageFailed,
            Rejection::OutcomeUnknown => Reason::OutcomeUnknown,
        }
    }

    /// Returns the invalid field of the request, if any.
    pub fn field(&self) -> Option<&'static str> {
        match self {
            Rejection::TooLarge { .. } | Rejection::ControlBatch | Rejection::Transactional => {
                Some("batch")
            }
            Rejection::TimestampAhead { .. } | Rejection::TimestampBehind { .. } => {
                Some("timestamp_ms")
            }
            Rejection::AboveHighWatermark { .. } => Some("before_offset"),
            _ => None,
        }
    }

    /// Returns machine-readable details as key-value pairs.
    pub fn details(&self) -> ErrorDetails {
        match self {
            Rejection::TooLarge { max, .. } => vec![("message_bytes_max", max.to_string())],
            Rejection::TimestampAhead { ahead_ms_max, .. } => {
                vec![("timestamp_ahead_ms_max", ahead_ms_max.to_string())]
            }
            Rejection::OffsetMismatch { expected, actual } => vec![
                ("expected_offset", expected.to_string()),
                ("actual_offset", actual.to_string()),
            ],
            Rejection::Fenced { current_epoch } => {
                vec![("current_epoch", current_epoch.to_string())]
            }
            Rejection::OutOfOrder { expected, got } => vec![
                ("expected_sequence", expected.to_string()),
                ("sequence", got.to_string()),
            ],
            Rejection::SequenceReused { base_sequence } => {
                vec![("sequence", base_sequence.to_string())]
            }
            Rejection::StorageQuotaExceeded { max } => vec![("bytes_max", max.to_string())],
            Rejection::TooManyProducers { max } => vec![("producers_max", max.to_string())],
            Rejection::TooManyUnacked { max } => vec![("unacked_batches_max", max.to_string())],
            Rejection::NotEnoughReplicas { in_sync, min } => vec![
                ("in_sync_replicas", in_sync.to_string()),
                ("min_in_sync_replicas", min.to_string()),
            ],
            Rejection::AboveHighWatermark { high_watermark, .. } => {
                vec![("high_watermark", high_watermark.to_string())]
            }
            Rejection::ReadOnly { mirror } if !mirror.is_empty() => {
                vec![("mirror", mirror.clone())]
            }
            _ => Vec::new(),
        }
    }
}

pub(super) fn read_only_remedy(mirror: &str) -> String {
    match mirror {
        "" => "; `headwater topic edit --read-only=false` allows writes".to_owned(),
        _ => format!(
            " while mirror {mirror} copies it; write to the source, or promote it with `headwater mirror promote`"
        ),
    }
}
