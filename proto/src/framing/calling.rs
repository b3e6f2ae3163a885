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

type Cause = Box<dyn std::error::Error + Send + Sync>;

/// Opens a streaming call. Each response message may have at most `response_bytes_max` bytes.
///
/// # Errors
/// If the server rejects the call or is unreachable.
pub async fn call<S, Q, A>(
    mut service: S,
    path: &'static str,
    requests: impl Stream<Item = Q> + Send + Unpin + 'static,
    answer_bytes_max: usize,
) -> Result<Receiving<A>, Status>
where
    S: GrpcService<Body, Error: Into<Cause>>,
    S::ResponseBody: http_body::Body<Data = Bytes, Error: Into<Cause>> + Send + 'static,
    Q: Message + 'static,
    A: Message + Default,
{
    let failed = |error: S::Error| Status::from_error(error.into());
    let request = http::Request::post(path)
        .version(http::Version::HTTP_2)
        .header(TE, "trailers")
        .header(CONTENT_TYPE, "application/grpc")
        .body(Body::new(Sending::request(requests.map(Ok))))
        .expect("all parts are valid");
    let ready = poll_fn(|context| service.poll_ready(context));
    ready.await.map_err(failed)?;
    let answer = service.call(request).await.map_err(failed)?;
    match Status::from_header_map(answer.headers()) {
        Some(status) if status.code() != Code::Ok => Err(status),
        None if answer.status() != StatusCode::OK => Err(not_grpc(answer.status())),
        _ => Ok(Receiving::new(
            Body::new(answer.into_body()),
            answer_bytes_max,
        )),
    }
}

/// Maps the HTTP status of a non-gRPC response to a gRPC status, as the gRPC specification does.
fn not_grpc(status: StatusCode) -> Status {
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
