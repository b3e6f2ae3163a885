//! Converts the request and response messages of an authenticated Connect call, within the memory
//! budget.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::{Buf as _, Bytes};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use headwater_broker_service::facade::{Broker, blocking_with_permit};
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::{
    JSON_INLINE_BYTES_MAX, REQUEST_BYTES_MAX, REQUEST_STALL_MAX,
};
use headwater_broker_service::runtime::memory::{Reservation, Tenant};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderValue, Request, Response};
use http_body_util::{BodyExt as _, Full};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tonic::body::Body;
use tonic::{Code, Status};

use super::call::{Codec, ConnectCall};
use super::{PREFIX_BYTES, gzip, json, prefix};
use crate::list_memory::{is_list, meter_response};
use crate::request_memory::stalled;
use crate::transport::ConnectionInfo;

pub(super) const JSON: &str = "application/json";

#[derive(Clone)]
pub(crate) struct Transcode<S> {
    pub(crate) inner: S,
    pub(crate) broker: Arc<Broker>,
    /// Limits the number of large messages that are converted concurrently.
    pub(crate) permits: Arc<Semaphore>,
}

impl<S> tower::Service<Request<Body>> for Transcode<S>
where
    S: tower::Service<Request<Body>, Response = Response<Body>, Error = Infallible>
        + Clone
        + Send
        + 'static,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        match request.extensions_mut().remove::<ConnectCall>() {
            Some(call) => {
                let response = self.clone().respond(call, request);
                response
                    .map(|it| Ok(it.unwrap_or_else(Status::into_http)))
                    .boxed()
            }
            None => self.inner.call(request).boxed(),
        }
    }
}

impl<S> Transcode<S>
where
    S: tower::Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
{
    async fn respond(
        self,
        call: ConnectCall,
        request: Request<Body>,
    ) -> Result<Response<Body>, Status> {
        let Transcode {
            mut inner,
            broker,
            permits,
        } = self;
        let (head, body) = request.into_parts();
        let principal = head.extensions.get::<Principal>();
        let tenant = principal.expect("the call has logged in").tenant().clone();
        let connection = head.extensions.get::<ConnectionInfo>();
        let reader = connection
            .map(|it| it.close_handle.clone())
            .unwrap_or_default();
        let is_metered = is_list(head.uri.path());

        let read = timeout(REQUEST_STALL_MAX, read_chunks(body, &broker, &tenant));
        let (mut message, mut memory) = read.await.map_err(stalled)??;
        // The protocol defines an empty body as an empty message in each encoding.
        if call.is_gzipped && !message.is_empty() {
            let size = gzip::stated_size(&message)?;
            let added = broker.memory().ingest.try_take(&tenant, size);
            memory.push(added.ok_or(BrokerError::MemoryFull { what: "requests" })?);
            let decompress = move || gzip::decompress(&message, size);
            message = blocking_with_permit(permits.clone(), decompress).await?;
        }
        if let Codec::Json(format) = call.codec {
            let input = call.method.input();
            let parse = move |text: &[u8]| Ok(json::parse(&input, text, format)?);
            message = convert(&permits, message, parse).await?;
        }
        let body = Bytes::from([&prefix(message.len())[..], &message].concat());
        drop(message);
        let request = Request::from_parts(head, Body::new(Full::new(body)));
        let Ok(grpc) = inner.call(request).await;

        let (head, body) = grpc.into_parts();
        let body = body.collect().await?;
        let status = Status::from_header_map(body.trailers().unwrap_or(&head.headers));
        if let Some(status) = status.filter(|status| status.code() != Code::Ok) {
            return Err(status);
        }
        let mut message = body.to_bytes();
        message.advance(PREFIX_BYTES.min(message.len()));
        let mut response = match call.codec {
            Codec::Protobuf => response("application/proto", message),
            Codec::Json(format) => {
                let output = call.method.output();
                let print = move |message: &[u8]| json::print(&output, message, format);
                response(JSON, convert(&permits, message, print).await?)
            }
        };
        *response.extensions_mut() = head.extensions;
        if is_metered {
            return Ok(response);
        }
        // Count the JSON response against the memory budget. It can be several times larger than
        // the protobuf message for which the handler reserved memory.
        let estimate = broker.memory().responses.charge_list(&tenant, 0);
        Ok(response.map(|body| meter_response(body, broker, estimate, reader)))
    }
}

pub(super) fn response(content_type: &'static str, body: Bytes) -> Response<Body> {
    let mut response = Response::new(Body::new(Full::new(body)));
    for (name, value) in [
        (CONTENT_TYPE, content_type),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (CACHE_CONTROL, "no-store"),
    ] {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Reassembles the body that [`frame_chunks`](super::frame_chunks) has split into gRPC messages.
/// Each length prefix arrives in a frame of its own.
async fn read_chunks(
    mut body: Body,
    broker: &Broker,
    tenant: &Tenant,
) -> Result<(Bytes, Vec<Reservation>), Status> {
    let mut joined = Vec::new();
    let mut memory = Vec::new();
    let mut missing = 0;
    while let Some(frame) = body.frame().await {
        let mut bytes = frame?.into_data().unwrap_or_default();
        if missing == 0 {
            missing = bytes.try_get_uint(PREFIX_BYTES).unwrap_or_default() as usize;
            continue;
        }
        missing = missing.saturating_sub(bytes.len());
        let length = joined.len() + bytes.len();
        if length > REQUEST_BYTES_MAX {
            let message = format!("the body is larger than the limit of {REQUEST_BYTES_MAX} bytes");
            return Err(Status::out_of_range(message));
        }
        if length > joined.capacity() {
            let capacity = length.next_power_of_two().min(REQUEST_BYTES_MAX);
            let added = broker
                .memory()
                .ingest
                .try_take(tenant, capacity - joined.capacity());
            memory.push(added.ok_or(BrokerError::MemoryFull { what: "requests" })?);
            joined.reserve_exact(capacity - joined.len());
        }
        joined.extend_from_slice(&bytes);
    }
    Ok((joined.into(), memory))
}

async fn convert(
    permits: &Arc<Semaphore>,
    input: Bytes,
    conversion: impl FnOnce(&[u8]) -> Result<Vec<u8>, Status> + Send + 'static,
) -> Result<Bytes, Status> {
    if input.len() <= JSON_INLINE_BYTES_MAX {
        return conversion(&input).map(Bytes::from);
    }
    blocking_with_permit(permits.clone(), move || conversion(&input).map(Bytes::from)).await
}
