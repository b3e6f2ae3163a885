//! Client calls with zero-copy messages.

use std::future::poll_fn;

use bytes::Bytes;
use futures::{Stream, StreamExt as _};
use http::StatusCode;
use http::header::{CONTENT_TYPE, TE};
use prost::Message;
use tonic::body::Body;
use tonic::client::GrpcService;
use tonic::{Code, Status};

use super::{Receiving, Sending};

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Opens a streaming call. Each response message may have at most `response_bytes_max` bytes.
///
/// # Errors
/// If the server rejects the call or is unreachable.
pub async fn call<S, Q, A>(
    mut service: S,
    path: &'static str,
    requests: impl Stream<Item = Q> + Send + Unpin + 'static,
    response_bytes_max: usize,
) -> Result<Receiving<A>, Status>
where
    S: GrpcService<Body, Error: Into<BoxError>>,
    S::ResponseBody: http_body::Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static,
    Q: Message + 'static,
    A: Message + Default,
{
    let to_status = |error: S::Error| Status::from_error(error.into());
    let request = http::Request::post(path)
        .version(http::Version::HTTP_2)
        .header(TE, "trailers")
        .header(CONTENT_TYPE, "application/grpc")
        .body(Body::new(Sending::request(requests.map(Ok))))
        .expect("all parts are valid");
    poll_fn(|context| service.poll_ready(context))
        .await
        .map_err(to_status)?;
    let response = service.call(request).await.map_err(to_status)?;
    match Status::from_header_map(response.headers()) {
        Some(status) if status.code() != Code::Ok => Err(status),
        None if response.status() != StatusCode::OK => Err(status_from_http(response.status())),
        _ => Ok(Receiving::new(
            Body::new(response.into_body()),
            response_bytes_max,
        )),
    }
}

/// Maps the HTTP status of a non-gRPC response to a gRPC status, as the gRPC specification does.
fn status_from_http(status: StatusCode) -> Status {
    let code = match status {
        StatusCode::BAD_REQUEST => Code::Internal,
        StatusCode::UNAUTHORIZED => Code::Unauthenticated,
        StatusCode::FORBIDDEN => Code::PermissionDenied,
        StatusCode::NOT_FOUND => Code::Unimplemented,
        StatusCode::TOO_MANY_REQUESTS
        | StatusCode::BAD_GATEWAY
        | StatusCode::SERVICE_UNAVAILABLE
        | StatusCode::GATEWAY_TIMEOUT => Code::Unavailable,
        _ => Code::Unknown,
    };
    Status::new(
        code,
        format!("a proxy or another server in front of the broker responded with {status}"),
    )
}
