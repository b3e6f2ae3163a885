//! Maps error codes and failed requests to [`SourceError`].

use std::fmt::Display;
use std::io;

use headwater_kafka::{ApiKey, ErrorCode};
use headwater_mirror::source::SourceError;

use crate::limits::QUOTED_CHARS_MAX;

/// A failure after which a connection is discarded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    /// The connection closed before a response began. Brokers close idle connections in this way.
    #[error("the connection was closed ({0})")]
    Closed(io::Error),
    #[error("the connection broke within a response ({0})")]
    Broken(io::Error),
    #[error("the request timed out; check the broker and the network")]
    Timeout,
    #[error("a response of {bytes} bytes is larger than the {max} allowed")]
    TooLarge { bytes: usize, max: usize },
    /// Holds the remedy, which depends on the mechanism.
    #[error("the login failed; {0}")]
    Rejected(&'static str),
    #[error(transparent)]
    Source(#[from] SourceError),
}

pub(crate) fn unavailable(problem: impl ToString) -> CallError {
    SourceError::Unavailable(problem.to_string()).into()
}

impl CallError {
    pub(crate) fn at(self, address: &str) -> SourceError {
        let message = format!("{address}: {self}");
        match self {
            CallError::TooLarge { .. } | CallError::Source(SourceError::Failed(_)) => {
                SourceError::Failed(message)
            }
            _ => SourceError::Unavailable(message),
        }
    }
}

pub(crate) fn check_code(api: ApiKey, number: i16) -> Result<(), SourceError> {
    let code = ErrorCode::ALL.iter().find(|it| **it as i16 == number);
    let failed = |name: &str| SourceError::Failed(format!("{api:?} failed at the source: {name}"));
    let resource = match code {
        Some(ErrorCode::None) => return Ok(()),
        Some(ErrorCode::OffsetOutOfRange) => return Err(SourceError::OffsetOutOfRange),
        Some(ErrorCode::TopicAuthorizationFailed) => "topic",
        Some(ErrorCode::GroupAuthorizationFailed) => "group",
        Some(ErrorCode::ClusterAuthorizationFailed) => "cluster",
        Some(code) => return Err(failed(code.name())),
        None => return Err(failed(&format!("error code {number}"))),
    };
    let operation = match api {
        ApiKey::Fetch | ApiKey::DescribeProducers => "Read",
        ApiKey::DescribeConfigs | ApiKey::DescribeClientQuotas => "DescribeConfigs",
        _ => "Describe",
    };
    Err(SourceError::Denied(format!(
        "the source denied {api:?}; allow its login {operation} on the {resource}"
    )))
}

pub(crate) fn malformed(api: ApiKey, problem: impl Display) -> SourceError {
    SourceError::Failed(format!(
        "the source's {api:?} response is unusable: {problem}"
    ))
}

pub(crate) fn omitted(api: ApiKey) -> SourceError {
    malformed(api, "a requested entry is missing")
}

/// Makes text from the source safe for a message.
pub(crate) fn quoted(text: &str) -> String {
    text.escape_debug().take(QUOTED_CHARS_MAX).collect()
}
