//! Decodes HTTP/2 frames into messages.

use std::fmt;
use std::marker::PhantomData;
use std::mem;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::buf::Chain;
use bytes::{Buf, Bytes, BytesMut};
use bytes_utils::SegmentedBuf;
use futures::{Stream, StreamExt as _};
use http::HeaderMap;
use http_body::{Body as _, Frame};
use prost::Message;
use sync_wrapper::SyncWrapper;
use tonic::body::Body;
use tonic::{Code, Status};

use super::{LARGE_BYTES, PREFIX_BYTES};

/// The message stream of a request or a response. Ends after the first error.
pub struct Receiving<M> {
    body: SyncWrapper<Body>,
    /// Received bytes that are not yet decoded. They precede those in `tail`.
    chunks: SegmentedBuf<Bytes>,
    /// Small frames, copied together. Keeping each separately would use far more memory than its
    /// contents.
    tail: BytesMut,
    /// Length of the next message, once its prefix has arrived.
    message_length: Option<usize>,
    message_bytes_max: usize,
    check: Option<Check>,
    has_ended: bool,
    message: PhantomData<fn() -> M>,
}

/// Inspects an encoded message before decoding, and may reject it.
pub type Check = fn(&mut dyn Buf) -> Result<(), Status>;

impl<M: Message + Default> Receiving<M> {
    /// Creates a stream that accepts messages of at most `message_bytes_max` bytes.
    pub fn new(body: Body, message_bytes_max: usize) -> Receiving<M> {
        Receiving {
            body: SyncWrapper::new(body),
            chunks: SegmentedBuf::new(),
            tail: BytesMut::new(),
            message_length: None,
            message_bytes_max,
            check: None,
            has_ended: false,
            message: PhantomData,
        }
    }

    /// Adds a check that each message must pass before it is decoded. This can limit memory use,
    /// because two bytes on the wire can take a hundred bytes once decoded.
    #[must_use]
    pub fn with_check(self, check: Check) -> Receiving<M> {
        let check = Some(check);
        Receiving { check, ..self }
    }

    /// Returns the next message, or `None` at the end. Cancel-safe.
    ///
    /// # Errors
    ///
    /// The peer's error status, or a problem with the data that it sent.
    pub async fn message(&mut self) -> Result<Option<M>, Status> {
        self.next().await.transpose()
    }

    /// The encoded length of the next message, without reading the rest of it; `None` at the end. Cancel safe.
    ///
    /// # Errors
    ///
    /// The same as for [`Receiving::message`].
    pub async fn peek_length(&mut self) -> Result<Option<usize>, Status> {
        if self.has_ended {
            return Ok(None);
        }
        let length = std::future::poll_fn(|context| self.poll_length(context)).await;
        self.has_ended = !matches!(length, Ok(Some(_)));
        length
    }

    fn poll_length(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<usize>, Status>> {
        loop {
            if self.message_length.is_none() {
                self.message_length = self.next_length()?;
            }
            if self.message_length.is_some() || !ready!(self.poll_frame(context))? {
                return Poll::Ready(Ok(self.message_length));
            }
        }
    }

    fn push(&mut self, frame: Bytes) {
        if frame.len() < LARGE_BYTES {
            // Reserve all missing bytes at once, to avoid repeated copies while growing.
            let missing = self
                .message_length
                .map(|length| length.saturating_sub(self.buffered().remaining()));
            self.tail
                .reserve(missing.unwrap_or_default().max(frame.len()));
            return self.tail.extend_from_slice(&frame);
        }
        if !self.tail.is_empty() {
            self.chunks.push(mem::take(&mut self.tail).freeze());
        }
        self.chunks.push(frame);
    }

    /// Returns all received bytes that are not yet decoded.
    fn buffered(&mut self) -> Chain<&mut SegmentedBuf<Bytes>, &mut BytesMut> {
        (&mut self.chunks).chain(&mut self.tail)
    }

    /// Returns the length of the next message, once its prefix has arrived.
    fn next_length(&mut self) -> Result<Option<usize>, Status> {
        let limit = self.message_bytes_max;
        let mut buffered = self.buffered();
        if buffered.remaining() < PREFIX_BYTES {
            return Ok(None);
        }
        let (is_compressed, length) = (buffered.get_u8() != 0, buffered.get_u32() as usize);
        if is_compressed {
            return Err(Status::unimplemented(
                "gRPC message compression is not supported: send it without grpc-encoding; \
                 batches have their own compression",
            ));
        }
        if limit < length {
            return Err(Status::out_of_range(format!(
                "a message of {length} bytes is larger than the limit of {limit} bytes"
            )));
        }
        Ok(Some(length))
    }

    /// Decodes the first buffered message, if it is complete.
    fn decode(&mut self) -> Result<Option<M>, Status> {
        if self.message_length.is_none() {
            self.message_length = self.next_length()?;
        }
        let Some(length) = self
            .message_length
            .filter(|length| *length <= self.buffered().remaining())
        else {
            return Ok(None);
        };
        if let Some(check) = self.check {
            check(&mut self.chunks.clone().chain(&self.tail[..]).take(length))?;
        }
        let message = M::decode(self.buffered().take(length))
            .map_err(|error| Status::internal(error.to_string()))?;
        self.message_length = None;
        if self.tail.is_empty() {
            // Free the buffer, which would otherwise retain the largest allocation for the life of
            // the stream.
            self.tail = BytesMut::new();
        }
        Ok(Some(message))
    }

    fn poll_message(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<M>, Status>> {
        loop {
            if let Some(message) = self.decode()? {
                return Poll::Ready(Ok(Some(message)));
            }
            if !ready!(self.poll_frame(context))? {
                return Poll::Ready(Ok(None));
            }
        }
    }

    /// Buffers one more frame. Returns false at the regular end of the stream.
    fn poll_frame(&mut self, context: &mut Context<'_>) -> Poll<Result<bool, Status>> {
        let frame = ready!(Pin::new(self.body.get_mut()).poll_frame(context)?);
        let ended = match frame.map(Frame::into_data) {
            Some(Ok(data)) => {
                self.push(data);
                return Poll::Ready(Ok(true));
            }
            Some(Err(trailers)) => self.finish(trailers.trailers_ref()),
            None => self.finish(None),
        };
        Poll::Ready(ended.map(|_| false))
    }

    /// Handles the end of the body, and returns its final status.
    fn finish(&mut self, trailers: Option<&HeaderMap>) -> Result<Option<M>, Status> {
        let status = trailers.and_then(Status::from_header_map);
        if let Some(status) = status.filter(|status| status.code() != Code::Ok) {
            return Err(status);
        }
        if self.message_length.is_some() || self.buffered().has_remaining() {
            Err(Status::internal("the stream ends within a message"))
        } else {
            Ok(None)
        }
    }
}

impl<M: Message + Default> Stream for Receiving<M> {
    type Item = Result<M, Status>;

    fn poll_next(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<M, Status>>> {
        if self.has_ended {
            return Poll::Ready(None);
        }
        let message = ready!(self.poll_message(context)).transpose();
        self.has_ended = !matches!(message, Some(Ok(_)));
        Poll::Ready(message)
    }
}

impl<M> fmt::Debug for Receiving<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Receiving")
            .field("length", &self.message_length)
            .field("has_ended", &self.has_ended)
            .finish_non_exhaustive()
    }
}
