//! Converts a gRPC status to an error of the Connect protocol: an HTTP status and a JSON body.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use bytes::Bytes;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::reason::Reason;
use http::header::{ALLOW, RETRY_AFTER};
use http::{HeaderValue, Response, StatusCode};
use prost::Message as _;
use prost_reflect::DynamicMessage;
use serde_json::{Value, json};
use tonic::body::Body;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use super::json::DESCRIPTORS;
use super::transcode::{JSON, response};
use crate::status;

pub(super) struct ConnectError {
    status: Status,
    http_status: StatusCode,
}

impl From<Status> for ConnectError {
    fn from(status: Status) -> ConnectError {
        let status = status::from_decode_error(status);
        ConnectError {
            http_status: name_and_status(status.code()).1,
            status,
        }
    }
}

impl ConnectError {
    pub(super) fn invalid(field: &str, message: &str) -> ConnectError {
        Status::from(BrokerError::invalid(field, message)).into()
    }

    pub(super) fn with_reason(reason: Reason, message: &str) -> ConnectError {
        status::status_with_reason(reason, message).into()
    }

    pub(super) fn unsupported(http_status: StatusCode, message: &str) -> ConnectError {
        ConnectError::from(Status::unimplemented(message)).with_http_status(http_status)
    }

    pub(super) fn with_http_status(self, http_status: StatusCode) -> ConnectError {
        ConnectError {
            http_status,
            ..self
        }
    }

    pub(super) fn into_response(self) -> Response<Body> {
        let details = tonic_types::pb::Status::decode(self.status.details()).unwrap_or_default();
        let details = details
            .details
            .iter()
            .map(|it| detail(&it.type_url, &it.value));
        let body = json!({
            "code": name_and_status(self.status.code()).0,
            "message": self.status.message(),
            "details": details.collect::<Vec<_>>(),
        });
        let mut response = response(JSON, Bytes::from(format!("{body}\n")));
        *response.status_mut() = self.http_status;
        let headers = response.headers_mut();
        if self.http_status == StatusCode::METHOD_NOT_ALLOWED {
            headers.insert(ALLOW, HeaderValue::from_static("POST"));
        }
        if let Some(delay) = self
            .status
            .get_details_retry_info()
            .and_then(|it| it.retry_delay)
        {
            headers.insert(RETRY_AFTER, delay.as_secs().max(1).into());
        }
        response
    }
}

/// Converts one detail of an error. The field `debug` repeats the encoded detail as JSON, so that a
/// person can read it.
fn detail(type_url: &str, value: &[u8]) -> Value {
    let name = type_url.rsplit('/').next().unwrap_or_default();
    let descriptor = DESCRIPTORS.get_message_by_name(name);
    let debug = descriptor.and_then(|it| DynamicMessage::decode(it, value).ok());
    json!({"type": name, "value": STANDARD_NO_PAD.encode(value), "debug": debug})
}

fn name_and_status(code: Code) -> (&'static str, StatusCode) {
    let (name, status) = match code {
        Code::Cancelled => ("canceled", 499),
        Code::Ok | Code::Unknown => ("unknown", 500),
        Code::InvalidArgument => ("invalid_argument", 400),
        Code::DeadlineExceeded => ("deadline_exceeded", 504),
        Code::NotFound => ("not_found", 404),
        Code::AlreadyExists => ("already_exists", 409),
        Code::PermissionDenied => ("permission_denied", 403),
        Code::ResourceExhausted => ("resource_exhausted", 429),
        Code::FailedPrecondition => ("failed_precondition", 400),
        Code::Aborted => ("aborted", 409),
        Code::OutOfRange => ("out_of_range", 400),
        Code::Unimplemented => ("unimplemented", 501),
        Code::Internal => ("internal", 500),
        Code::Unavailable => ("unavailable", 503),
        Code::DataLoss => ("data_loss", 500),
        Code::Unauthenticated => ("unauthenticated", 401),
    };
    (
        name,
        StatusCode::from_u16(status).expect("the status has three digits"),
    )
}
