//! Converts errors for the wire. The failure of a whole call becomes a `google.rpc` status with
//! details. The failure of one entry in a multi-entry request becomes a message with the same
//! details.

use std::collections::HashMap;
use std::time::Duration;

use headwater_core::reason::{ErrorClass, Reason};
use headwater_proto::v1;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

use crate::runtime::error::BrokerError;

/// The `ErrorInfo.domain` of all our errors.
const DOMAIN: &str = "headwater.dev";

fn code(reason: Reason) -> Code {
    match reason.class() {
        ErrorClass::Invalid => Code::InvalidArgument,
        ErrorClass::Unauthenticated => Code::Unauthenticated,
        ErrorClass::Denied => Code::PermissionDenied,
        ErrorClass::NotFound => Code::NotFound,
        ErrorClass::AlreadyExists => Code::AlreadyExists,
        ErrorClass::Conflict => Code::Aborted,
        ErrorClass::Precondition => Code::FailedPrecondition,
        ErrorClass::OutOfRange => Code::OutOfRange,
        ErrorClass::Limit => Code::ResourceExhausted,
        ErrorClass::Unavailable => Code::Unavailable,
        ErrorClass::DataLoss => Code::DataLoss,
        ErrorClass::Unknown => Code::Unknown,
    }
}

fn error_metadata(error: &BrokerError) -> HashMap<String, String> {
    if let BrokerError::Remote {
        details: remote_details,
        ..
    } = error
    {
        return remote_details.clone();
    }
    error
        .details()
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value))
        .collect()
}

/// Converts the error of a whole call.
pub fn status(error: &BrokerError) -> Status {
    status_with_retry(error, error.reason().retry_after())
}

/// Like [`status`], but `retry_after` says whether a retry is safe. Normally that follows from the
/// error's reason.
pub fn status_with_retry(error: &BrokerError, retry_after: Option<Duration>) -> Status {
    let reason = error.reason();
    let mut details = ErrorDetails::new();
    details.set_error_info(reason.name(), DOMAIN, error_metadata(error));
    if let Some(field) = error.field() {
        details.add_bad_request_violation(field, error.message());
    }
    if let Some(after) = retry_after {
        details.set_retry_info(Some(after));
    }
    Status::with_error_details(code(reason), error.message(), details)
}

/// Builds a status that has a reason and no further details.
pub fn status_with_reason(reason: Reason, message: impl Into<String>) -> Status {
    let details = ErrorDetails::with_error_info(reason.name(), DOMAIN, HashMap::new());
    Status::with_error_details(code(reason), message, details)
}

/// Adds a reason to the status of a request that could not be decoded.
pub fn from_decode_error(status: Status) -> Status {
    let reason = match status.code() {
        Code::OutOfRange => Reason::RequestTooLarge,
        Code::Internal => Reason::InvalidRequest,
        _ => return status,
    };
    if !status.details().is_empty() {
        return status;
    }
    let (message, remedy) = (status.message(), reason.remedy());
    status_with_reason(
        reason,
        format!("{message}: {remedy}").trim_end_matches(": "),
    )
}

/// Converts the error of one entry in a multi-entry request.
pub fn entry_error(error: &BrokerError) -> v1::Error {
    let reason = error.reason();
    let mut metadata = error_metadata(error);
    if let Some(field) = error.field() {
        metadata.insert("field".to_owned(), field.to_owned());
    }
    v1::Error {
        code: code(reason) as i32,
        reason: reason.name().to_owned(),
        message: error.message(),
        metadata,
        retriable: reason.retry_after().is_some(),
    }
}

impl From<BrokerError> for Status {
    fn from(error: BrokerError) -> Status {
        status(&error)
    }
}

#[cfg(test)]
mod tests {
    use headwater_core::reason::Retryability;

    use super::*;
    use crate::runtime::documentation::assert_table;

    #[test]
    fn the_documentation_lists_every_reason() {
        let row = |reason: &Reason| {
            let retry = match reason.retryability() {
                Retryability::No => "no",
                Retryability::Soon => "yes",
                Retryability::Later => "after freeing capacity",
                Retryability::After(condition) => condition,
            };
            let (name, description) = (reason.name(), reason.description());
            // Format the code as in the gRPC documentation.
            let code = format!("{:?}", code(*reason));
            let words = code.char_indices().map(|(at, c)| match c {
                'A'..='Z' if at > 0 => format!("_{c}"),
                c => c.to_ascii_uppercase().to_string(),
            });
            format!(
                "| `{name}` | {} | {description} | {retry} |\n",
                words.collect::<String>()
            )
        };
        let rows: String = Reason::ALL.iter().map(row).collect();
        assert_table(
            "errors.md",
            "reasons",
            &format!("| Reason | Code | Meaning | Retry |\n|---|---|---|---|\n{rows}"),
        );
    }
}
