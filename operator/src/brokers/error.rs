//! The ways in which a call to a broker fails.

use headwater_crds::Readiness;
use headwater_settings::reason::Reason;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

/// Error from a call to a broker.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BrokerError {
    /// The broker did not respond or is temporarily unavailable. Retriable.
    #[error("the broker is unavailable: {0}")]
    Unreachable(String),
    /// The topic has changed since it was read. Retriable after re-reading it.
    #[error("the topic was modified concurrently: {0}")]
    Stale(String),
    /// The broker rejected the request. Not retriable.
    #[error("{message}")]
    Rejected {
        /// The stable reason, such as `INVALID_CONFIG`.
        reason: String,
        /// The broker's error message.
        message: String,
    },
}

impl BrokerError {
    /// Returns the conditions of a resource whose request has failed.
    pub(crate) fn readiness(&self) -> Readiness {
        let message = self.to_string();
        match self {
            BrokerError::Rejected { .. } => Readiness::Stalled {
                reason: headwater_crds::Reason::Refused,
                message,
            },
            BrokerError::Unreachable(_) | BrokerError::Stale(_) => Readiness::Reconciling {
                reason: headwater_crds::Reason::ClusterNotReady,
                message,
            },
        }
    }

    /// Returns whether this is a rejection with the given reason.
    pub(crate) fn has_reason(&self, expected: Reason) -> bool {
        matches!(self, BrokerError::Rejected { reason, .. } if reason == expected.name())
    }
}

impl From<Status> for BrokerError {
    fn from(status: Status) -> BrokerError {
        let info = status.get_details_error_info();
        let reason = info.map(|info| info.reason).unwrap_or_default();
        let message = status.message().to_owned();
        match status.code() {
            Code::InvalidArgument
            | Code::NotFound
            | Code::AlreadyExists
            | Code::FailedPrecondition
            | Code::OutOfRange
            | Code::ResourceExhausted
            | Code::PermissionDenied
            | Code::Unauthenticated
            | Code::Unimplemented => BrokerError::Rejected { reason, message },
            Code::Aborted => BrokerError::Stale(message),
            _ => BrokerError::Unreachable(message),
        }
    }
}
