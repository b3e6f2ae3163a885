//! Errors of transactional requests.

use headwater_settings::reason::Reason;

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TransactionError {
    #[error("the transaction's coordinator is unavailable; retry")]
    Unavailable,
    #[error(
        "the producer's previous transaction is still ending, or a partition of this one has no leader; retry"
    )]
    StillEnding,
    #[error("there is no such transactional id; ids are forgotten some time after their last use")]
    NotFound,
    #[error(
        "the producer id does not belong to the transactional id; initialise the producer again"
    )]
    UnknownProducer,
    #[error(
        "another producer has taken over the transactional id; close this one, and give each running \
         producer a unique id"
    )]
    Fenced,
    #[error(
        "the transaction was aborted by its timeout or by an administrator; abort it and start another"
    )]
    Aborted,
    /// Only a commit gets this error. The coordinator has aborted the transaction instead, so the
    /// abort that the producer sends next counts as a retry, and succeeds.
    #[error(
        "the transaction was aborted because a partition has lost records; abort it and start another"
    )]
    RecordsLost,
    #[error(
        "the partition or group is not part of an open transaction of this producer; abort it and start another"
    )]
    PartitionNotAdded,
    #[error("the request does not match the state of the transaction; abort it and start another")]
    InvalidState,
    /// See [`EndProtocol::V1`](super::EndProtocol::V1).
    #[error("the request ends an earlier transaction than the open one")]
    StaleEnd,
    #[error(
        "timeout_ms is {got_ms}, out of range; choose 1 to {max_ms}, or raise transactions.timeout_max"
    )]
    InvalidTimeout { got_ms: u32, max_ms: u32 },
    #[error(
        "this namespace's transactions may not use more than {bytes_max} bytes of their coordinator; use fewer transactional \
         ids, or raise memory.limit_bytes"
    )]
    MemoryLimitExceeded { bytes_max: usize },
}

impl TransactionError {
    /// Returns the stable error reason.
    pub fn reason(&self) -> Reason {
        match self {
            TransactionError::Unavailable | TransactionError::StillEnding => {
                Reason::TransactionBusy
            }
            TransactionError::NotFound => Reason::TransactionNotFound,
            TransactionError::UnknownProducer | TransactionError::Fenced => Reason::Fenced,
            TransactionError::Aborted | TransactionError::RecordsLost => Reason::TransactionAborted,
            TransactionError::PartitionNotAdded
            | TransactionError::InvalidState
            | TransactionError::StaleEnd => Reason::InvalidTransactionState,
            TransactionError::InvalidTimeout { .. } => Reason::InvalidField,
            TransactionError::MemoryLimitExceeded { .. } => Reason::LimitExceeded,
        }
    }

    /// Returns the invalid field, if any.
    pub fn field(&self) -> Option<&'static str> {
        matches!(self, TransactionError::InvalidTimeout { .. }).then_some("timeout_ms")
    }
}
