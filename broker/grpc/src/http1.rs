//! Serves the client port's HTTP/1 connections, which carry only Connect calls.

use std::convert::Infallible;
use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use futures::TryFutureExt as _;
use headwater_broker_service::runtime::limits::{
    HTTP1_BUFFER_BYTES, HTTP1_CLOSE_TIMEOUT, HTTP1_IDLE_TIMEOUT, HTTP1_LIFETIME,
};
use http::header::CONNECTION;
use http::{HeaderValue, Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1::Builder;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Instant, sleep_until, timeout};
use tonic::body::Body;
use tonic::transport::server::Connected;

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
    serve_for(HTTP1_LIFETIME, connection, service, stopped).await;
}

/// The first response after `lifetime` announces the end of the connection. An idle connection is
/// not closed at that age, because a load balancer may just be sending a request on it.
async fn serve_for<S, B>(
    lifetime: Duration,
    connection: impl AsyncRead + AsyncWrite + Connected + Unpin,
    service: S,
    stopped: impl Future<Output = ()>,
) where
    S: tower::Service<Request<Body>, Response = Response<B>, Error = Infallible> + Clone,
    B: http_body::Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + 'static,
{
    let info = connection.connect_info();
    let expiry = Instant::now() + lifetime;
    let service = service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(info.clone());
        // Skip `poll_ready`, because the routes are always ready.
        let response = service.clone().call(request.map(Body::new));
        response.map_ok(move |mut response| {
            if expiry <= Instant::now() {
                let close = HeaderValue::from_static("close");
                response.headers_mut().insert(CONNECTION, close);
            }
            response
        })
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
        () = sleep_until(expiry + HTTP1_IDLE_TIMEOUT) => None,
    };
    if result.is_none() {
        served.as_mut().graceful_shutdown();
        drop(timeout(HTTP1_CLOSE_TIMEOUT, served).await);
    }
    if let Some(Err(error)) = result {
        tracing::debug!(%error, "an HTTP/1 connection failed");
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tonic::service::Routes;

    use super::*;

    #[tokio::test]
    async fn an_old_connection_serves_one_more_request_and_announces_its_end() {
        let (mut client, server) = tokio::io::duplex(4_096);
        let exchange = async {
            let request = b"GET / HTTP/1.1\r\nhost: a\r\n\r\n";
            client.write_all(request).await.unwrap();
            let mut response = String::new();
            client.read_to_string(&mut response).await.unwrap();
            response
        };
        let served = serve_for(Duration::ZERO, server, Routes::default(), pending());
        let ((), response) = tokio::join!(served, exchange);
        assert!(response.contains("connection: close"), "{response}");
    }
}
