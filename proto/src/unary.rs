//! Unary calls of the generated clients and servers.
//!
//! tonic's code for a call is generic over the two messages, so it would be compiled for every
//! method. Here the messages are boxed, and it is compiled once. Batches use [`crate::framing`].

use std::any::Any;
use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::uri::PathAndQuery;
use http_body::Body;
use prost::Message;
use tonic::client::GrpcService;
use tonic::codec::{Codec, DecodeBuf, Decoder, EnabledCompressionEncodings, EncodeBuf, Encoder};
use tonic::codegen::StdError;
use tonic::server::UnaryService;
use tonic::{GrpcMethod, Request, Response, Status};
use tonic_prost::ProstDecoder;

type Reply<'a, M> = BoxFuture<'a, Result<Response<M>, Status>>;
type HttpReply = BoxFuture<'static, Result<http::Response<tonic::body::Body>, Infallible>>;

/// The settings of a generated server.
pub(crate) struct ServerConfig {
    pub(crate) accepted_encodings: EnabledCompressionEncodings,
    pub(crate) sent_encodings: EnabledCompressionEncodings,
    pub(crate) request_bytes_max: Option<usize>,
    pub(crate) response_bytes_max: Option<usize>,
}

/// Responds to `request` with a method of `service`.
pub(crate) fn serve<T, Q, R, B>(
    service: Arc<T>,
    config: ServerConfig,
    request: http::Request<B>,
    method: for<'a> fn(&'a T, Request<Q>) -> Reply<'a, R>,
) -> HttpReply
where
    T: Send + Sync + 'static,
    Q: Message + Default + 'static,
    R: Message + 'static,
    B: Body + Send + 'static,
    B::Error: Into<StdError> + Send,
{
    let handler = Handler(Box::new(move |request| {
        let service = service.clone();
        Box::pin(async move {
            let response = method(&service, request.map(Incoming::downcast)).await?;
            Ok(response.map(Outgoing::new))
        })
    }));
    serve_boxed(handler, BoxCodec::decoding::<Q>(), config, request)
}

fn serve_boxed<B>(
    handler: Handler,
    codec: BoxCodec,
    config: ServerConfig,
    request: http::Request<B>,
) -> HttpReply
where
    B: Body + Send + 'static,
    B::Error: Into<StdError> + Send,
{
    let mut server = tonic::server::Grpc::new(codec)
        .apply_compression_config(config.accepted_encodings, config.sent_encodings)
        .apply_max_message_size_config(config.request_bytes_max, config.response_bytes_max);
    Box::pin(async move { Ok(server.unary(handler, request).await) })
}

/// Calls the method at `path`, which is `/SERVICE/METHOD`.
pub(crate) async fn call<T, Q, R>(
    client: &mut tonic::client::Grpc<T>,
    path: &'static str,
    request: Request<Q>,
) -> Result<Response<R>, Status>
where
    T: GrpcService<tonic::body::Body>,
    T::ResponseBody: Body<Data = Bytes> + Send + 'static,
    <T::ResponseBody as Body>::Error: Into<StdError> + Send,
    Q: Message + 'static,
    R: Message + Default + 'static,
{
    let request = request.map(Outgoing::new);
    let codec = BoxCodec::decoding::<R>();
    let response = call_boxed(client, path, request, codec).await?;
    Ok(response.map(Incoming::downcast))
}

async fn call_boxed<T>(
    client: &mut tonic::client::Grpc<T>,
    path: &'static str,
    mut request: Request<Outgoing>,
    codec: BoxCodec,
) -> Result<Response<Incoming>, Status>
where
    T: GrpcService<tonic::body::Body>,
    T::ResponseBody: Body<Data = Bytes> + Send + 'static,
    <T::ResponseBody as Body>::Error: Into<StdError> + Send,
{
    client.ready().await.map_err(|error| {
        let error: StdError = error.into();
        Status::unknown(format!("Service was not ready: {error}"))
    })?;
    let (service, method) = path[1..].split_once('/').expect("a generated path");
    request
        .extensions_mut()
        .insert(GrpcMethod::new(service, method));
    client
        .unary(request, PathAndQuery::from_static(path), codec)
        .await
}

struct Handler(Box<dyn FnMut(Request<Incoming>) -> Reply<'static, Outgoing> + Send>);

impl UnaryService<Incoming> for Handler {
    type Response = Outgoing;
    type Future = Reply<'static, Outgoing>;

    fn call(&mut self, request: Request<Incoming>) -> Reply<'static, Outgoing> {
        (self.0)(request)
    }
}

struct Outgoing(Box<dyn Encode>);

impl Outgoing {
    fn new<M: Message + 'static>(message: M) -> Outgoing {
        Outgoing(Box::new(message))
    }
}

/// The part of [`Message`] that encodes, for a trait object.
trait Encode: Send + Sync {
    fn encode_to(&self, buffer: &mut EncodeBuf<'_>);
}

impl<M: Message> Encode for M {
    fn encode_to(&self, buffer: &mut EncodeBuf<'_>) {
        self.encode(buffer).expect("the buffer grows");
    }
}

struct Incoming(Box<dyn Any + Send + Sync>);

impl Incoming {
    fn downcast<M: 'static>(self) -> M {
        *self
            .0
            .downcast()
            .expect("the codec decodes the method's type")
    }
}

#[derive(Clone, Copy)]
struct BoxCodec {
    decode: fn(&mut DecodeBuf<'_>) -> Result<Option<Incoming>, Status>,
}

impl BoxCodec {
    fn decoding<M: Message + Default + 'static>() -> BoxCodec {
        BoxCodec {
            decode: |buffer| {
                let message = ProstDecoder::<M>::default().decode(buffer)?;
                Ok(message.map(|it| Incoming(Box::new(it))))
            },
        }
    }
}

impl Codec for BoxCodec {
    type Encode = Outgoing;
    type Decode = Incoming;
    type Encoder = BoxCodec;
    type Decoder = BoxCodec;

    fn encoder(&mut self) -> BoxCodec {
        *self
    }

    fn decoder(&mut self) -> BoxCodec {
        *self
    }
}

impl Encoder for BoxCodec {
    type Item = Outgoing;
    type Error = Status;

    fn encode(&mut self, message: Outgoing, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        message.0.encode_to(buffer);
        Ok(())
    }
}

impl Decoder for BoxCodec {
    type Item = Incoming;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Incoming>, Status> {
        (self.decode)(buffer)
    }
}
