//! Converts gRPC statuses, their `google.rpc` details, and per-entry errors to [`Error`].

use std::error::Error as StdError;
use std::time::Duration;

use headwater_proto::v1;
use tonic::{Code, ConnectError, Status, TimeoutExpired};
use tonic_types::StatusExt;

use crate::error::{BrokerError, Error};

/// The `ErrorInfo.domain` of Headwater's errors.
const DOMAIN: &str = "headwater.dev";

/// Converts the status of a failed call to an [`Error`]. A status with Headwater's error details
/// becomes `Error::Broker`. Otherwise, connection failures and timeouts become their own variants,
/// and any other status becomes an `Error::Broker` without a reason.
pub(crate) fn to_error(endpoint: &str, request_timeout: Duration, status: &Status) -> Error {
    let details = status.get_error_details();
    if let Some(info) = details.error_info().filter(|info| info.domain == DOMAIN) {
        let retry = details.retry_info();
        return Error::Broker(Box::new(BrokerError {
            code: status.code(),
            reason: info.reason.clone(),
            message: status.message().to_owned(),
            metadata: info.metadata.clone().into_iter().collect(),
            retriable: retry.is_some(),
            retry_after: retry.and_then(|retry| retry.retry_delay),
        }));
    }
    let endpoint = endpoint.to_owned();
    if has_cause::<ConnectError>(status) {
        return Error::Connect {
            endpoint,
            cause: root_cause(status),
        };
    }
    if is_timeout(status) {
        return Error::Timeout {
            endpoint,
            after: request_timeout,
        };
    }
    if status.source().is_some() {
        return Error::Connection {
            endpoint,
            cause: root_cause(status),
        };
    }
    Error::Broker(Box::new(BrokerError {
        code: status.code(),
        reason: String::new(),
        message: plain_message(status),
        metadata: Default::default(),
        retriable: status.code() == Code::Unavailable,
        retry_after: None,
    }))
}

/// Whether the call's deadline expired on either side. A broker reports this as `Cancelled` with
/// tonic's timeout message.
fn is_timeout(status: &Status) -> bool {
    has_cause::<TimeoutExpired>(status)
        || match status.code() {
            Code::DeadlineExceeded => true,
            Code::Cancelled => status.message() == TimeoutExpired(()).to_string(),
            _ => false,
        }
}

/// The message for a status without Headwater's details, as from a proxy or another server.
fn plain_message(status: &Status) -> String {
    let description = status.code().description();
    match status.code() {
        Code::Unimplemented => {
            "the server does not have this call: an older broker, the broker's HTTP port (7680) or \
             internal port (7651) instead of the one for clients (7650), or not a Headwater broker \
             at all"
                .to_owned()
        }
        _ if status.message().is_empty() => description.to_owned(),
        _ => status.message().to_owned(),
    }
}

impl From<v1::Error> for Error {
    /// Converts the error of one entry in a response.
    fn from(error: v1::Error) -> Error {
        Error::Broker(Box::new(BrokerError {
            code: Code::from_i32(error.code),
            reason: error.reason,
            message: error.message,
            metadata: error.metadata.into_iter().collect(),
            retriable: error.retriable,
            retry_after: None,
        }))
    }
}

fn has_cause<T: StdError + 'static>(error: &(dyn StdError + 'static)) -> bool {
    std::iter::successors(Some(error), |&error| error.source()).any(|error| error.is::<T>())
}

/// The root cause, which is the most informative: "connection refused" rather than "transport
/// error".
pub(crate) fn root_cause(error: &(dyn StdError + 'static)) -> String {
    std::iter::successors(Some(error), |&error| error.source())
        .last()
        .map_or_else(String::new, ToString::to_string)
}

#[cfg(test)]
mod tests {
    use tonic_types::ErrorDetails;

    use super::*;

    fn broker_error(status: &Status) -> BrokerError {
        match to_error("host:1", Duration::from_secs(1), status) {
            Error::Broker(broker) => *broker,
            other => panic!("not a broker error: {other:?}"),
        }
    }

    #[test]
    fn error_details_become_reason_and_metadata() {
        let mut details = ErrorDetails::new();
        let metadata = [("actual_offset".to_owned(), "7".to_owned())];
        details.set_error_info("OFFSET_MISMATCH", DOMAIN, metadata.clone());
        details.set_retry_info(Some(Duration::from_millis(100)));
        let status = Status::with_error_details(Code::Aborted, "the next offset is 7", details);
        let error = broker_error(&status);
        assert_eq!(
            (error.code, error.reason.as_str()),
            (Code::Aborted, "OFFSET_MISMATCH")
        );
        assert_eq!(error.metadata, metadata.into_iter().collect());
        assert_eq!(error.to_string(), "the next offset is 7 (OFFSET_MISMATCH)");
        assert!(error.retriable);
        assert_eq!(error.retry_after, Some(Duration::from_millis(100)));
    }

    #[test]
    fn details_of_other_domains_are_ignored() {
        let mut details = ErrorDetails::new();
        details.set_error_info("X", "example.com", [("a".to_owned(), "b".to_owned())]);
        let status = Status::with_error_details(Code::Internal, "no", details);
        assert_eq!(broker_error(&status).reason, "");
    }

    #[test]
    fn expired_deadline_is_a_timeout_on_either_side() {
        for status in [
            Status::from_error(Box::new(TimeoutExpired(()))),
            Status::cancelled("Timeout expired"),
            Status::deadline_exceeded(""),
        ] {
            let error = to_error("host:1", Duration::from_secs(1), &status);
            assert!(matches!(error, Error::Timeout { .. }), "{error:?}");
        }
    }

    #[test]
    fn unimplemented_call_suggests_a_wrong_server() {
        let error = broker_error(&Status::unimplemented(""));
        assert!(
            error.message.contains("not a Headwater broker"),
            "{}",
            error.message
        );
        assert!(!error.retriable);
    }
}
