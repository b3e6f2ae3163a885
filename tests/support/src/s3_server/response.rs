//! The server's responses: XML bodies, headers and S3 error codes.

use bytes::Bytes;
use http::{HeaderValue, Response, StatusCode, header};
use http_body_util::Full;
use serde::Serialize;

pub(super) type HttpResponse = Response<Full<Bytes>>;

/// An S3 error, identified by its code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct S3Error(pub(super) &'static str);

impl S3Error {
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

impl From<S3Error> for HttpResponse {
    fn from(rejected: S3Error) -> HttpResponse {
        #[derive(Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct Error {
            code: &'static str,
            message: &'static str,
        }
        let mut response = xml(&Error {
            code: rejected.0,
            message: "injected by the test, or returned as S3 would",
        });
        *response.status_mut() = rejected.status();
        response
    }
}

/// Returns 200 with an XML document.
pub(super) fn xml(document: &impl Serialize) -> HttpResponse {
    let text = quick_xml::se::to_string(document).expect("plain data");
    let mut response = with_body(text.into());
    let kind = HeaderValue::from_static("application/xml");
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response
}

/// Returns 200 with the given body.
pub(super) fn with_body(bytes: Bytes) -> HttpResponse {
    Response::new(Full::new(bytes))
}

/// Returns 200 with an HTML page.
pub(super) fn html_page() -> HttpResponse {
    let mut response = with_body(Bytes::from_static(
        b"<html><body>Please log in</body></html>",
    ));
    let kind = HeaderValue::from_static("text/html; charset=utf-8");
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response
}

/// Returns 204.
pub(super) fn no_content() -> HttpResponse {
    let mut response = with_body(Bytes::new());
    *response.status_mut() = StatusCode::NO_CONTENT;
    response
}
