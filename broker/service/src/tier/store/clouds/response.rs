//! Classifies a store's responses by status and body. Missing objects and conflicts are left to
//! opendal.

use headwater_tier::store::{StoreErrorKind, StoreFault};
use http::{HeaderMap, Response, StatusCode, header};
use opendal::{ErrorKind, HttpBody};
use serde::Deserialize;

/// A header of every response from Google Cloud Storage itself.
const GOOGLE_REQUEST_ID: &str = "x-guploader-uploadid";

/// Returns the response unchanged unless it indicates a problem with the store as a whole. In that
/// case, returns an error whose source is a [`StoreFault`].
pub(super) async fn classify(response: Response<HttpBody>) -> opendal::Result<Response<HttpBody>> {
    let status = response.status();
    if status.is_success() && !is_labelled_html(response.headers()) {
        return Ok(response);
    }
    let (parts, mut body) = response.into_parts();
    let body = body.to_buffer().await?;
    let text = body.to_bytes();
    let ErrorBody { code, message } = ErrorBody::read(&parts.headers, &text);
    let kind = error_kind(status, &code);
    // Detect a web page, which a proxy in front of a store sends while the store is down or busy.
    // The content type is not enough, because Google also labels plain text and empty bodies as
    // HTML.
    let is_page = is_labelled_html(&parts.headers)
        && !parts.headers.contains_key(GOOGLE_REQUEST_ID)
        && is_html(&text);
    if is_page && !kind.is_some_and(is_transient) {
        let detail = format!(
            "received a web page ({status}) instead of an object store response: a login page, \
             a proxy, or another port of the server"
        );
        return Err(error(StoreErrorKind::NoStore, detail));
    }
    if status == StatusCode::RANGE_NOT_SATISFIABLE {
        return Err(opendal::Error::new(ErrorKind::RangeNotSatisfied, message));
    }
    let Some(kind) = kind else {
        let body = futures::stream::iter([Ok(body)]);
        return Ok(Response::from_parts(parts, HttpBody::new(body, None)));
    };
    let detail_parts = [code.as_str(), &message].into_iter();
    let detail_parts: Vec<&str> = detail_parts
        .filter(|detail_parts| !detail_parts.is_empty())
        .collect();
    let detail = if detail_parts.is_empty() {
        status.to_string()
    } else {
        detail_parts.join(": ")
    };
    Err(error(kind, detail))
}

/// Builds an error that is retried if its kind is transient.
pub(super) fn error(kind: StoreErrorKind, detail: String) -> opendal::Error {
    opendal::Error::new(ErrorKind::Unexpected, "")
        .with_temporary(is_transient(kind))
        .set_source(StoreFault {
            kind,
            message: detail,
        })
}

fn is_transient(kind: StoreErrorKind) -> bool {
    matches!(
        kind,
        StoreErrorKind::Unavailable | StoreErrorKind::Throttled
    )
}

/// Maps a store's error code to an error kind. Returns `None` if the response does not indicate a
/// problem with the store.
///
/// The codes: <https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html>,
/// <https://learn.microsoft.com/rest/api/storageservices/blob-service-error-codes>,
/// <https://cloud.google.com/storage/docs/json_api/v1/status-codes>.
fn error_kind(status: StatusCode, code: &str) -> Option<StoreErrorKind> {
    let kind = match code {
        "NoSuchBucket"
        | "InvalidBucketName"
        | "AuthorizationHeaderMalformed"
        | "IllegalLocationConstraintException" => StoreErrorKind::NoStore,
        "ContainerNotFound"
        | "ContainerBeingDeleted"
        | "ContainerDisabled"
        | "InvalidResourceName" => StoreErrorKind::NoStore,
        "QuotaExceeded" | "XMinioStorageFull" => StoreErrorKind::Full,
        "SlowDown"
        | "Throttling"
        | "ThrottlingException"
        | "KMS.ThrottlingException"
        | "RequestThrottled"
        | "RequestLimitExceeded"
        | "ServerBusy"
        | "rateLimitExceeded"
        | "userRateLimitExceeded" => StoreErrorKind::Throttled,
        // The request was interrupted or corrupted in transit.
        "RequestTimeout"
        | "IncompleteBody"
        | "BadDigest"
        | "XAmzContentSHA256Mismatch"
        | "Md5Mismatch" => StoreErrorKind::Unavailable,
        "ExpiredToken" | "InvalidToken" | "TokenRefreshRequired" | "InvalidAuthenticationInfo" => {
            StoreErrorKind::Denied
        }
        // A lifecycle rule has archived the object.
        "InvalidObjectState" | "BlobArchived" | "BlobBeingRehydrated" => StoreErrorKind::Other,
        // The store requires virtual-hosted-style addressing.
        "SecondLevelDomainForbidden" => StoreErrorKind::Unsupported,
        "InvalidArgument" | "InvalidRequest" | "UnsupportedHeader" | "FeatureVersionMismatch" => {
            StoreErrorKind::Unsupported
        }
        _ => match status.as_u16() {
            // opendal handles these: not modified, resume incomplete, not found, conflict.
            304 | 308 | 404 | 409 | 412 => return None,
            429 => StoreErrorKind::Throttled,
            401 | 403 => StoreErrorKind::Denied,
            405 | 501 => StoreErrorKind::Unsupported,
            507 => StoreErrorKind::Full,
            408 | 499..=599 => StoreErrorKind::Unavailable,
            // A redirect to another region or server.
            300..=399 => StoreErrorKind::NoStore,
            400..=498 => StoreErrorKind::Other,
            _ => return None,
        },
    };
    Some(kind)
}

/// Returns whether a body is markup, other than a store's XML.
fn is_html(body: &[u8]) -> bool {
    let start = String::from_utf8_lossy(body.get(..1_024).unwrap_or(body)).to_ascii_lowercase();
    ["<!doctype html", "<html", "<head", "<body", "<a href"]
        .iter()
        .any(|tag| start.contains(tag))
}

fn is_labelled_html(headers: &HeaderMap) -> bool {
    let kind = headers.get(header::CONTENT_TYPE);
    kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"))
}

/// The code and message of a store's error response.
#[derive(Debug, Default, Deserialize, PartialEq)]
#[serde(default, rename_all = "PascalCase")]
struct ErrorBody {
    code: String,
    message: String,
}

/// Google's JSON form of an error response.
#[derive(Default, Deserialize)]
#[serde(default)]
struct GoogleResponse {
    error: GoogleError,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct GoogleError {
    message: String,
    errors: Vec<GoogleReason>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct GoogleReason {
    reason: String,
}

impl ErrorBody {
    fn read(headers: &HeaderMap, body: &[u8]) -> ErrorBody {
        let mut error_body = match serde_json::from_slice(body) {
            Ok(GoogleResponse { error }) => ErrorBody {
                code: error.errors.into_iter().next().unwrap_or_default().reason,
                message: error.message,
            },
            Err(_) if body.contains(&b'<') => quick_xml::de::from_reader(body).unwrap_or_default(),
            // Google reports a failed download in plain text, so use the whole body as the message.
            Err(_) => ErrorBody {
                code: String::new(),
                message: String::from_utf8_lossy(body).replace("&#39;", "'"),
            },
        };
        // Google's JSON API has the same code for a missing object and a missing bucket, so look at
        // the message.
        if error_body
            .message
            .starts_with("The specified bucket does not exist")
        {
            "NoSuchBucket".clone_into(&mut error_body.code);
        }
        // Azure also sends the code in a header, for responses without a body.
        let code = headers.get("x-ms-error-code");
        if let Some(code) = code.and_then(|code| code.to_str().ok()) {
            code.clone_into(&mut error_body.code);
        }
        // Azure appends the request id and the time as further lines.
        let first = error_body.message.lines().next().unwrap_or_default();
        error_body.message = first.to_owned();
        error_body
    }
}

#[cfg(test)]
mod tests {
    use headwater_tier::store::StoreErrorKind as Kind;
    use http::HeaderValue;
    use opendal::Buffer;

    use super::*;

    fn response(status: u16, kind: &str, body: &str) -> Response<HttpBody> {
        let body = futures::stream::iter([Ok(Buffer::from(body.to_owned()))]);
        let response = Response::builder()
            .status(status)
            .header(header::CONTENT_TYPE, kind);
        response.body(HttpBody::new(body, None)).unwrap()
    }

    async fn classified_error(response: Response<HttpBody>) -> Option<(StoreFault, bool)> {
        let error = classify(response).await.err()?;
        let source = std::error::Error::source(&error).unwrap();
        let fault = source.downcast_ref::<StoreFault>().unwrap();
        Some((fault.clone(), error.is_temporary()))
    }

    #[tokio::test]
    async fn errors_are_classified_by_code_and_not_by_status_alone() {
        let cases = [
            (404, "NoSuchBucket", Some(Kind::NoStore)),
            (404, "NoSuchKey", None),
            (400, "AuthorizationHeaderMalformed", Some(Kind::NoStore)),
            (301, "PermanentRedirect", Some(Kind::NoStore)),
            (400, "ExpiredToken", Some(Kind::Denied)),
            (403, "SignatureDoesNotMatch", Some(Kind::Denied)),
            (403, "QuotaExceeded", Some(Kind::Full)),
            (403, "InvalidObjectState", Some(Kind::Other)),
            (501, "NotImplemented", Some(Kind::Unsupported)),
            (400, "InvalidArgument", Some(Kind::Unsupported)),
            (400, "BadDigest", Some(Kind::Unavailable)),
            (400, "EntityTooSmall", Some(Kind::Other)),
            (409, "ConditionalRequestConflict", None),
            (412, "PreconditionFailed", None),
            (503, "SlowDown", Some(Kind::Throttled)),
            (503, "ServerBusy", Some(Kind::Throttled)),
            (400, "KMS.ThrottlingException", Some(Kind::Throttled)),
            (400, "ThrottlingException", Some(Kind::Throttled)),
            (500, "InternalError", Some(Kind::Unavailable)),
            (500, "OperationTimedOut", Some(Kind::Unavailable)),
            (408, "Unknown", Some(Kind::Unavailable)),
            (499, "ClientDisconnect", Some(Kind::Unavailable)),
            (520, "Unknown", Some(Kind::Unavailable)),
        ];
        for (status, code, kind) in cases {
            let body = format!("<Error><Code>{code}</Code><Message>why</Message></Error>");
            let found = classified_error(response(status, "application/xml", &body)).await;
            let is_transient = matches!(kind, Some(Kind::Unavailable | Kind::Throttled));
            let message = format!("{code}: why");
            let expected = kind.map(|kind| (StoreFault { kind, message }, is_transient));
            assert_eq!(found, expected, "{code}");
        }
    }

    #[tokio::test]
    async fn google_json_and_azure_header_codes_are_parsed() {
        let body =
            r#"{"error":{"code":403,"message":"slow","errors":[{"reason":"rateLimitExceeded"}]}}"#;
        let (google, is_transient) = classified_error(response(403, "application/json", body))
            .await
            .unwrap();
        assert_eq!((google.kind, is_transient), (Kind::Throttled, true));
        assert_eq!(google.message, "rateLimitExceeded: slow");

        let mut absent = response(404, "application/xml", "");
        let code = HeaderValue::from_static("ContainerNotFound");
        absent.headers_mut().insert("x-ms-error-code", code);
        let (azure, _) = classified_error(absent).await.unwrap();
        assert_eq!(azure.kind, Kind::NoStore);
        assert_eq!(azure.message, "ContainerNotFound");
    }

    #[tokio::test]
    async fn a_web_page_means_no_store_unless_its_status_is_transient() {
        let page = "<html><body>Please log in</body></html>";
        for status in [200, 302, 403, 404] {
            let (page, is_transient) =
                classified_error(response(status, "text/html; charset=utf-8", page))
                    .await
                    .unwrap();
            assert_eq!(
                (page.kind, is_transient),
                (Kind::NoStore, false),
                "{status}"
            );
            assert!(page.message.contains("received a web page"), "{page:?}");
        }
        for status in [408, 429, 502] {
            let (_, is_transient) = classified_error(response(status, "text/html", page))
                .await
                .unwrap();
            assert!(is_transient, "{status}");
        }
    }

    #[tokio::test]
    async fn a_passed_through_response_keeps_its_body() {
        let body = "<Error><Code>NoSuchKey</Code></Error>";
        let passed = classify(response(404, "application/xml", body))
            .await
            .unwrap();
        let (parts, mut passed) = passed.into_parts();
        assert_eq!(parts.status, StatusCode::NOT_FOUND);
        assert_eq!(passed.to_buffer().await.unwrap().to_bytes(), body);
    }
}
