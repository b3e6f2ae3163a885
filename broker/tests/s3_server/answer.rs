//! The server's responses: XML bodies, headers and S3 error codes.

use bytes::Bytes;
use http::{HeaderValue, Response, StatusCode, header};
use http_body_util::Full;
use serde::Serialize;

pub(super) type Answer = Response<Full<Bytes>>;

/// An S3 error, identified by its code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Refused(pub(super) &'static str);

impl Refused {
    fn status(self) -> StatusCode {
        match self.0 {
            "AccessDenied" | "InvalidAccessKeyId" | "SignatureDoesNotMatch" | "QuotaExceeded" => {
                StatusCode::FORBIDDEN
            }
            "NoSuchKey" | "NoSuchUpload" | "NoSuchBucket" => StatusCode::NOT_FOUND,
            "PreconditionFailed" => StatusCode::PRECONDITION_FAILED,
            "InvalidRange" => StatusCode::RANGE_NOT_SATISFIABLE,
            "InternalError" => StatusCode::INTERNAL_SERVER_ERROR,
            "SlowDown" => StatusCode::SERVICE_UNAVAILABLE,
            "NotImplemented" => StatusCode::NOT_IMPLEMENTED,
            _ => StatusCode::BAD_REQUEST,
        }
    }
}

impl From<Refused> for Answer {
    fn from(refused: Refused) -> Answer {
        #[derive(Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct Error {
            code: &'static str,
            message: &'static str,
        }
        let mut answer = xml(&Error {
            code: refused.0,
            message: "as the test has ordered, or as S3 does it",
        });
        *answer.status_mut() = refused.status();
        answer
    }
}

/// Returns 200 with an XML document.
pub(super) fn xml(document: &impl Serialize) -> Answer {
    let text = quick_xml::se::to_string(document).expect("plain data");
    let mut answer = with_body(text.into());
    let kind = HeaderValue::from_static("application/xml");
    answer.headers_mut().insert(header::CONTENT_TYPE, kind);
    answer
}

/// Returns 200 with the given body.
pub(super) fn with_body(bytes: Bytes) -> Answer {
    Response::new(Full::new(bytes))
}

/// Returns 200 with an HTML page.
pub(super) fn page() -> Answer {
    let mut answer = with_body(Bytes::from_static(
        b"<html><body>Please log in</body></html>",
    ));
    let kind = HeaderValue::from_static("text/html; charset=utf-8");
    answer.headers_mut().insert(header::CONTENT_TYPE, kind);
    answer
}

/// Returns 204.
pub(super) fn nothing() -> Answer {
    let mut answer = with_body(Bytes::new());
    *answer.status_mut() = StatusCode::NO_CONTENT;
    answer
}
