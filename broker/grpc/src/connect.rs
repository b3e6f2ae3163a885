//! Unary calls in the Connect protocol: a `POST` of one JSON or protobuf message (ADR 50).
//!
//! Each Connect call is converted to a gRPC call, so both protocols share the code for logins,
//! rules, quotas and limits. [`AcceptConnect`] runs before the login, and only adds gRPC's framing
//! to the body. [`Transcode`] runs after the login, and converts the messages.

mod call;
mod error;
mod gzip;
mod json;
mod records;
mod syntax;
mod transcode;

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt as _, TryStreamExt as _, future, stream};
use headwater_broker_service::facade::Broker;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, Method, Request, Response, Version};
use http_body::Frame;
use http_body_util::{BodyExt as _, StreamBody};
use tonic::Status;
use tonic::body::Body;

use self::call::ConnectCall;
pub(super) use self::transcode::Transcode;

/// A compression flag and a length precede each gRPC message.
const PREFIX_BYTES: usize = 5;

#[derive(Clone)]
pub(super) struct AcceptConnect<S> {
    pub(super) inner: S,
    pub(super) broker: Arc<Broker>,
}

impl<S> tower::Service<Request<Body>> for AcceptConnect<S>
where
    S: tower::Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        if is_grpc(&request) {
            return self.inner.call(request).boxed();
        }
        let (mut head, body) = request.into_parts();
        let call = match ConnectCall::parse(&head, &self.broker) {
            Ok(call) => call,
            Err(error) => return future::ok(error.into_response()).boxed(),
        };
        let timeout = call.timeout;
        if let Some(timeout) = timeout {
            let value = HeaderValue::try_from(format!("{}m", timeout.as_millis()));
            head.headers.insert(
                "grpc-timeout",
                value.expect("it has only digits and a letter"),
            );
        }
        head.extensions.insert(call);
        let response = self
            .inner
            .call(Request::from_parts(head, frame_chunks(body)));
        async move {
            let response = match timeout {
                Some(timeout) => tokio::time::timeout(timeout, response).await.ok(),
                None => Some(response.await),
            };
            let expired = || Status::deadline_exceeded("connect-timeout-ms has passed").into_http();
            let response = response.transpose()?.unwrap_or_else(expired);
            Ok(match Status::from_header_map(response.headers()) {
                Some(status) => error::ConnectError::from(status).into_response(),
                None => response,
            })
        }
        .boxed()
    }
}

/// Whether this is a gRPC request. An HTTP/2 `POST` without a content type counts as one, because
/// some gRPC clients send none.
fn is_grpc(request: &Request<Body>) -> bool {
    request.version() >= Version::HTTP_2
        && match request.headers().get(CONTENT_TYPE) {
            Some(kind) => kind.as_bytes().starts_with(b"application/grpc"),
            None => request.method() == Method::POST,
        }
}

fn prefix(length: usize) -> [u8; PREFIX_BYTES] {
    let [a, b, c, d] = u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes();
    [0, a, b, c, d]
}

/// Frames each chunk of the body as a separate gRPC message. The login layer reserves memory from
/// each message's length prefix, and the length of the whole body may be unknown.
fn frame_chunks(body: Body) -> Body {
    let frames = body.into_data_stream().map_ok(|chunk| {
        let parts = [Bytes::copy_from_slice(&prefix(chunk.len())), chunk];
        stream::iter(parts.map(|part| Ok::<_, Status>(Frame::data(part))))
    });
    Body::new(StreamBody::new(frames.try_flatten()))
}
