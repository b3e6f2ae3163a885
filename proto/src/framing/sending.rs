//! Encodes messages into HTTP/2 frames.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::{Stream, StreamExt as _};
use http::HeaderMap;
use http_body::{Body, Frame};
use prost::Message;
use tonic::Status;

use super::buffer::EncodeBuffer;

/// The body of a request or a response.
#[derive(Debug)]
pub struct Sending<S> {
    messages: S,
    buffer: EncodeBuffer,
    side: Side,
    /// The final status of the message stream, until it is sent.
    final_status: Option<Status>,
    has_ended: bool,
}

#[derive(Debug, PartialEq)]
enum Side {
    Client,
    Server,
}

impl<S> Sending<S> {
    /// Creates the body of a client's request.
    pub fn request(messages: S) -> Sending<S> {
        Sending::new(messages, Side::Client)
    }

    /// Creates the body of a server's response, which ends with the status trailers.
    pub fn answer(messages: S) -> Sending<S> {
        Sending::new(messages, Side::Server)
    }

    fn new(messages: S, side: Side) -> Sending<S> {
        Sending {
            messages,
            buffer: EncodeBuffer::default(),
            side,
            final_status: None,
            has_ended: false,
        }
    }
}

impl<S, M> Sending<S>
where
    S: Stream<Item = Result<M, Status>> + Unpin,
    M: Message,
{
    /// Encodes the ready messages until enough is buffered.
    fn fill_buffer(&mut self, context: &mut Context<'_>) {
        while !self.has_ended && !self.buffer.is_large() {
            let end = match self.messages.poll_next_unpin(context) {
                Poll::Pending => return,
                Poll::Ready(Some(Ok(message))) if self.buffer.put_message(&message) => continue,
                Poll::Ready(Some(Ok(_))) => {
                    Status::resource_exhausted("a message is larger than 4 GiB")
                }
                Poll::Ready(Some(Err(status))) => status,
                Poll::Ready(None) => Status::ok(""),
            };
            self.final_status = Some(end);
            self.has_ended = true;
        }
    }
}

impl<S, M> Body for Sending<S>
where
    S: Stream<Item = Result<M, Status>> + Unpin,
    M: Message,
{
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let mut chunk = self.buffer.pop();
        if chunk.is_none() {
            self.fill_buffer(context);
            chunk = self.buffer.pop();
        }
        if let Some(chunk) = chunk {
            return Poll::Ready(Some(Ok(Frame::data(chunk))));
        }
        if !self.has_ended {
            return Poll::Pending;
        }
        Poll::Ready(self.final_status.take().and_then(|status| match self.side {
            Side::Server => {
                let mut trailers = HeaderMap::new();
                let added = status.add_header(&mut trailers);
                Some(added.map(|()| Frame::trailers(trailers)))
            }
            Side::Client => (status.code() != tonic::Code::Ok).then_some(Err(status)),
        }))
    }
}
