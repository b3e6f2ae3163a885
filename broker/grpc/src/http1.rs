//! Serves the client port's HTTP/1 connections, which carry only Connect calls.

use std::convert::Infallible;
use std::error::Error;

use bytes::Bytes;
use headwater_broker_service::runtime::limits::{
    HTTP1_BUFFER_BYTES, HTTP1_IDLE_TIMEOUT, HTTP1_LIFETIME,
};
use http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1::Builder;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::time::{sleep, timeout};
use tonic::body::Body;
use tonic::transport::server::Connected as _;

use super::connection::GrpcConnection;

/// Serves until `stopped` completes, then lets the call in flight finish.
pub(super) async fn serve<S, B>(
    connection: GrpcConnection,
    service: S,
    stopped: impl Future<Output = ()>,
) where
    S: tower::Service<Request<Body>, Response = Response<B>, Error = Infallible> + Clone,
    B: http_body::Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + 'static,
{
    let info = connection.connect_info();
    let service = service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(info.clone());
        // Skip `poll_ready`, because the routes are always ready.
        service.clone().call(request.map(Body::new))
    });
    let served = Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HTTP1_IDLE_TIMEOUT)
        .max_buf_size(HTTP1_BUFFER_BYTES)
        .serve_connection(TokioIo::new(connection), service);
    let mut served = Box::pin(served);
    let result = tokio::select! {
        result = &mut served => Some(result),
        () = stopped => None,
        () = sleep(HTTP1_LIFETIME) => None,
    };
    if result.is_none() {
        served.as_mut().graceful_shutdown();
        drop(timeout(HTTP1_IDLE_TIMEOUT, served).await);
    }
    if let Some(Err(error)) = result {
        tracing::debug!(%error, "an HTTP/1 connection failed");
    }
}
