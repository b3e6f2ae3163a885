//! Keeps received gRPC messages within the memory budget.
//!
//! HTTP/2 buffers up to a window of unread data on each connection, outside any budget. A task
//! therefore reads each request body at once, and reserves a message's length when its prefix
//! arrives. While it waits for that memory, the connection's socket is not read.
//!
//! Such a pause also stops any other message that is still arriving on the connection, and that
//! message keeps its memory. If such messages held the whole budget, none could finish. So a
//! connection with an incomplete message may pause only while its tenant's incomplete messages use
//! at most half of the tenant's limit. Otherwise the call that needs the memory fails.

use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use headwater_broker_service::facade::Broker;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::{
    CALL_UNRESERVED_BYTES, MEMORY_WAIT_MAX, REQUEST_BYTES_MAX, REQUEST_STALL_MAX,
};
use headwater_broker_service::runtime::memory::{Reservation, Tenant};
use headwater_broker_service::runtime::net::BusyReader;
use http_body::{Body as _, Frame};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::time::error::Elapsed;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;
use tonic::body::Body;

use super::transport::ConnectionInfo;

/// Size of a gRPC message's prefix: a compression flag and a length.
const PREFIX_BYTES: usize = 5;
/// The memory that a message needs, beyond its own bytes, while it is queued for the handler.
const ENTRY_BYTES: usize = 256;

/// Counts the messages of one connection that hold memory but have not fully arrived. Each such
/// message holds a clone of the `Arc`, so the reference count gives their number. A task holds the
/// mutex while it pauses the connection.
pub(super) type PartialMessages = tokio::sync::Mutex<Arc<()>>;

/// While this exists, an incomplete message counts against its connection and its tenant.
struct PartialMessage {
    _connection: Arc<()>,
    _bytes: Reservation,
}

pub(super) struct MessageMemory {
    _queue_space: OwnedSemaphorePermit,
    _reservation: Option<Reservation>,
}

/// Keeps the memory of a call's single message until the handler has returned.
pub(super) type HandlerMemory = Arc<Mutex<Option<MessageMemory>>>;

/// A request extension with which a handler releases its message's memory early. It is for handlers
/// that reserve memory for the message themselves.
#[derive(Clone, Default)]
pub(super) struct MessageHandle(Weak<Mutex<Option<MessageMemory>>>);

impl MessageHandle {
    pub(super) fn release(self) {
        if let Some(memory) = self.0.upgrade() {
            *memory.lock() = None;
        }
    }
}

/// Completes when a request's body has ended.
pub(super) struct BodyEnd(oneshot::Receiver<()>);

impl BodyEnd {
    pub(super) async fn wait(self) -> Result<(), Status> {
        timeout(REQUEST_STALL_MAX, self.0)
            .await
            .map(drop)
            .map_err(stalled)
    }
}

pub(super) fn stalled(_: Elapsed) -> Status {
    Status::unavailable("the rest of a message did not arrive in time")
}

/// A part of a message. The last part carries the message's memory reservation. The reservation is
/// boxed to keep items small, because a channel allocates space for 32 items at once.
type Item = (Result<Bytes, Status>, Option<Box<MessageMemory>>);

pub(super) fn meter(
    request: &mut http::Request<Body>,
    broker: Arc<Broker>,
    tenant: Tenant,
    connection: ConnectionInfo,
    busy: BusyReader,
    handler: &HandlerMemory,
) -> BodyEnd {
    let (end_sender, end) = oneshot::channel();
    let (sender, items) = mpsc::unbounded_channel();
    // A produce stream's credit limits the bytes of its unacknowledged batches, but does not count
    // the other fields of their messages. To leave room for those fields, the queue holds twice the
    // credit.
    let queue_bytes = 2 * broker.limits().produce_stream_credit_bytes + CALL_UNRESERVED_BYTES;
    let queue = Arc::new(Semaphore::new(queue_bytes));
    let mut reader = Reader {
        body: std::mem::take(request.body_mut()),
        unread: Bytes::new(),
        broker,
        tenant,
        connection,
        queue,
        queue_bytes,
        sender,
    };
    let task = tokio::spawn(async move {
        if let Err(status) = busy.run(Box::pin(reader.run())).await {
            drop(reader.sender.send((Err(status), None)));
        }
        drop(end_sender);
    });
    request
        .extensions_mut()
        .insert(MessageHandle(Arc::downgrade(handler)));
    *request.body_mut() = Body::new(MeteredBody {
        items,
        current: None,
        handler: Arc::downgrade(handler),
        _task: AbortOnDropHandle::new(task),
    });
    BodyEnd(end)
}

struct Reader {
    body: Body,
    /// The bytes of the body's latest frame that have not been read yet.
    unread: Bytes,
    broker: Arc<Broker>,
    tenant: Tenant,
    connection: ConnectionInfo,
    /// Limits the bytes of messages that wait for the handler, in case a client sends more than its
    /// flow-control credit allows.
    queue: Arc<Semaphore>,
    queue_bytes: usize,
    sender: mpsc::UnboundedSender<Item>,
}

impl Reader {
    /// Forwards the body to the handler. A truncated or oversized message is passed on too, and the
    /// handler rejects it.
    async fn run(&mut self) -> Result<(), Status> {
        loop {
            let mut prefix = Vec::with_capacity(PREFIX_BYTES);
            while prefix.len() < PREFIX_BYTES
                && let Some(bytes) = self.read(PREFIX_BYTES - prefix.len()).await?
            {
                prefix.extend_from_slice(&bytes);
            }
            let length = prefix.get(1..).and_then(|it| it.try_into().ok());
            let length = length.map(|it| u32::from_be_bytes(it) as usize);
            let mut part = Bytes::from(prefix);
            let Some(mut missing) = length.filter(|it| *it <= REQUEST_BYTES_MAX) else {
                self.send(part, None);
                return Ok(());
            };
            let (memory, partial) = self.reserve(missing).await?;
            let deadline = Instant::now() + REQUEST_STALL_MAX;
            while missing > 0 {
                self.send(part, None);
                let read = timeout_at(deadline, self.read(missing)).await;
                let Some(bytes) = read.map_err(stalled)?? else {
                    return Ok(());
                };
                missing -= bytes.len();
                part = bytes;
            }
            drop(partial);
            self.send(part, Some(memory));
        }
    }

    fn send(&self, bytes: Bytes, memory: Option<MessageMemory>) {
        if !bytes.is_empty() {
            drop(self.sender.send((Ok(bytes), memory.map(Box::new))));
        }
    }

    /// Returns 1 to `bytes_max` bytes, or `None` at the end of the body.
    async fn read(&mut self, bytes_max: usize) -> Result<Option<Bytes>, Status> {
        while self.unread.is_empty() {
            let frame =
                std::future::poll_fn(|context| Pin::new(&mut self.body).poll_frame(context));
            match frame.await.transpose()?.map(Frame::into_data) {
                Some(Ok(bytes)) => self.unread = bytes,
                Some(Err(_)) | None => return Ok(None),
            }
        }
        Ok(Some(self.unread.split_to(bytes_max.min(self.unread.len()))))
    }

    async fn reserve(
        &mut self,
        bytes: usize,
    ) -> Result<(MessageMemory, Option<PartialMessage>), BrokerError> {
        let permits = (bytes + ENTRY_BYTES).min(self.queue_bytes) as u32;
        let space = self.queue.clone().acquire_many_owned(permits).await;
        let _queue_space = space.expect("the semaphore is never closed");
        if self.queue_bytes - self.queue.available_permits() <= CALL_UNRESERVED_BYTES {
            return Ok((
                MessageMemory {
                    _queue_space,
                    _reservation: None,
                },
                None,
            ));
        }
        let memory = self.broker.memory();
        let tenant = &self.tenant;
        let partial = self.connection.messages.lock().await;
        let is_interleaved = Arc::strong_count(&partial) > 1;
        let mut reservation = memory.ingest.try_take(tenant, bytes);
        if reservation.is_none() && is_interleaved {
            reservation = memory.interleaved.try_take(tenant, bytes);
        }
        if reservation.is_none() && (!is_interleaved || memory.incomplete.is_half_free(tenant)) {
            let _paused = self.connection.status.pause();
            let take = timeout(MEMORY_WAIT_MAX, memory.ingest.take(tenant, bytes));
            // While a request waits for memory, its body keeps the connection's buffers allocated.
            // So stop waiting once the connection has closed.
            let taken = self.connection.closed.run_until_cancelled(take).await;
            reservation = taken.and_then(Result::ok);
        }
        let _reservation = Some(reservation.ok_or(BrokerError::MemoryFull { what: "requests" })?);
        let partial = (self.unread.len() < bytes).then(|| PartialMessage {
            _connection: partial.clone(),
            _bytes: memory.incomplete.charge(tenant, bytes),
        });
        Ok((
            MessageMemory {
                _queue_space,
                _reservation,
            },
            partial,
        ))
    }
}

struct MeteredBody {
    items: mpsc::UnboundedReceiver<Item>,
    /// The memory of the message that is being processed. It is released when the stream polls for
    /// the next one.
    current: Option<MessageMemory>,
    handler: Weak<Mutex<Option<MessageMemory>>>,
    _task: AbortOnDropHandle<()>,
}

impl http_body::Body for MeteredBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        self.current = None;
        let Some((frame, memory)) = ready!(self.items.poll_recv(context)) else {
            return Poll::Ready(None);
        };
        let memory = memory.map(|it| *it);
        match self.handler.upgrade() {
            Some(handler) => *handler.lock() = memory,
            None => self.current = memory,
        }
        Poll::Ready(Some(frame.map(Frame::data)))
    }
}
