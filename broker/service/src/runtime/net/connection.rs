//! A client connection that the broker can close from another task.

use std::future::poll_fn;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use futures::FutureExt as _;
use futures::task::AtomicWaker;
use headwater_tls::Stream;
use parking_lot::{Mutex, MutexGuard};
use prometheus_client::metrics::gauge::Gauge;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, Sleep, sleep};

use super::admission::{Admission, ConnectionStatus};
use super::frames::{FrameGate, HTTP2_PREFACE_BYTES, starts_http2};
use super::progress::WriteProgress;
use super::socket::{self, SocketBudget};
use super::transport::{TlsOffer, Transport};
use crate::runtime::limits::{
    ADMISSION_BYTES_MAX, LARGE_READ_BYTES, LARGE_WRITE_BYTES, TLS_SILENCE_MAX,
};

/// A handle that closes a connection.
#[derive(Clone, Default)]
pub struct CloseHandle(Arc<State>);

#[derive(Default)]
struct State {
    client: Option<IpAddr>,
    is_closed: AtomicBool,
    is_aborted: AtomicBool,
    write_progress: Mutex<WriteProgress>,
    waker: AtomicWaker,
}

impl CloseHandle {
    fn of_client(client: IpAddr) -> CloseHandle {
        CloseHandle(Arc::new(State {
            client: Some(client),
            ..State::default()
        }))
    }

    /// Returns `None` for a handle that belongs to no connection.
    pub(crate) fn client(&self) -> Option<IpAddr> {
        self.0.client
    }

    pub(crate) fn write_progress(&self) -> MutexGuard<'_, WriteProgress> {
        self.0.write_progress.lock()
    }

    /// Closes the connection, and discards the data that the kernel has not sent yet.
    pub(crate) fn abort(&self) {
        self.0.is_aborted.store(true, Ordering::Release);
        self.close();
    }

    pub(super) fn is_aborted(&self) -> bool {
        self.0.is_aborted.load(Ordering::Acquire)
    }

    /// Closes the connection, which frees everything held for it.
    pub fn close(&self) {
        self.0.is_closed.store(true, Ordering::Release);
        self.0.waker.wake();
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.0.is_closed.load(Ordering::Acquire)
    }

    /// Waits until the connection must close.
    pub async fn wait(&self) {
        poll_fn(|context| self.poll_closed(context)).await;
    }

    /// Ready once the connection must close; until then, registers the task's waker.
    fn poll_closed(&self, context: &Context<'_>) -> Poll<()> {
        self.0.waker.register(context.waker());
        if self.is_closed() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    }
}

/// A client connection, counted for as long as it is open.
pub struct Connection {
    transport: Transport,
    pub peer_address: SocketAddr,
    /// The address that the client connected to.
    pub local_address: SocketAddr,
    /// Whether the client connected to `listen.kafka_mapped`.
    pub is_mapped: bool,
    pub close_handle: CloseHandle,
    pub status: Arc<ConnectionStatus>,
    /// `None` once the connection is admitted.
    admission_deadline: Option<Pin<Box<Sleep>>>,
    /// The bytes that remain to be read, if that is the condition for admission.
    preface_bytes: Option<usize>,
    /// The bytes that may be read until the connection is admitted.
    admission_bytes: usize,
    frames: FrameGate,
    /// Bytes that were read ahead, and that the next read returns.
    peeked: Vec<u8>,
    /// The connection's task yields each time it has read this many bytes. The reads between two
    /// yields are called a turn.
    turn_bytes_max: usize,
    turn_bytes: usize,
    _frame_buffer: Option<OwnedSemaphorePermit>,
}

/// Holds one slot of the connection limit.
pub(super) struct ConnectionSlot {
    open_connections: Gauge,
    /// Set if this is a spare slot: one above the connection limit, which serves only to log in. It
    /// holds the semaphore of the regular slots, from which `try_upgrade` takes one.
    pub(super) spare_of: Option<Arc<Semaphore>>,
    _permit: OwnedSemaphorePermit,
}

impl ConnectionSlot {
    /// A spare slot holds a connection above the limit. This exchanges it for a regular slot, if
    /// one is free. Returns whether the slot is now a regular one.
    pub(super) fn try_upgrade(&mut self) -> bool {
        if let Some(Ok(permit)) = self.spare_of.clone().map(Semaphore::try_acquire_owned) {
            self._permit = permit;
            self.spare_of = None;
        }
        self.spare_of.is_none()
    }

    pub(super) fn new(
        open_connections: &Gauge,
        permit: OwnedSemaphorePermit,
        spare_of: Option<Arc<Semaphore>>,
    ) -> ConnectionSlot {
        open_connections.inc();
        ConnectionSlot {
            open_connections: open_connections.clone(),
            spare_of,
            _permit: permit,
        }
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.open_connections.dec();
    }
}

impl Connection {
    /// Fails if the client has already disconnected.
    pub(super) fn new(
        tcp: TcpStream,
        slot: ConnectionSlot,
        tls: Option<TlsOffer>,
        admission: &Admission,
        budget: Option<&SocketBudget>,
    ) -> io::Result<Connection> {
        tcp.set_nodelay(true)?;
        // A listener on `[::]` sees IPv4 addresses mapped into IPv6.
        let canonical =
            |address: SocketAddr| SocketAddr::new(address.ip().to_canonical(), address.port());
        let (peer_address, local_address) =
            (canonical(tcp.peer_addr()?), canonical(tcp.local_addr()?));
        let close_handle = CloseHandle::of_client(peer_address.ip());
        let (reader, writer) = socket::split(tcp, budget, close_handle.clone());
        let status = Arc::<ConnectionStatus>::default();
        *status.slot.lock() = Some(slot);
        let (timeout, preface_bytes) = match admission {
            Admission::Immediate => {
                status.admit();
                (None, None)
            }
            Admission::Http2Preface(timeout) => (Some(*timeout), Some(HTTP2_PREFACE_BYTES)),
            Admission::Authentication(timeout, _) => (Some(*timeout), None),
        };
        Ok(Connection {
            transport: Transport::new(reader, writer, tls, status.clone()),
            peer_address,
            local_address,
            is_mapped: false,
            close_handle,
            status,
            admission_deadline: timeout.map(|it| Box::pin(sleep(it))),
            preface_bytes,
            admission_bytes: ADMISSION_BYTES_MAX,
            frames: FrameGate::default(),
            peeked: Vec::new(),
            turn_bytes_max: usize::MAX,
            turn_bytes: 0,
            _frame_buffer: None,
        })
    }

    /// Makes the connection's task yield each time it has read `frame_bytes`. The tasks that read
    /// its HTTP/2 streams then get to run, and can pause the connection before it reads too far
    /// ahead. The permit `buffer` is held until the connection closes.
    pub fn read_in_frames(&mut self, frame_bytes: usize, buffer: Option<OwnedSemaphorePermit>) {
        self.turn_bytes_max = frame_bytes;
        self._frame_buffer = buffer;
    }

    /// Returns the next byte without consuming it.
    pub async fn peek(&mut self) -> io::Result<u8> {
        poll_fn(|context| self.poll_peek(context, 1)).await?;
        let first = self.peeked.first().copied();
        first.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
    }

    /// Returns whether the client starts an HTTP/1 request, without consuming it. A plain-text
    /// client that stays silent is taken for HTTP/2, because such a client may wait for the
    /// server's settings.
    pub async fn is_http1(&mut self) -> io::Result<bool> {
        let silence = sleep(TLS_SILENCE_MAX);
        poll_fn(|context| self.poll_io(context, |_, _| Poll::Ready(Ok(())))).await?;
        let is_plain = !self.status.is_encrypted();
        tokio::select! {
            biased;
            peeked = poll_fn(|context| self.poll_peek(context, 2)) => peeked?,
            () = silence, if is_plain => {}
        }
        let start = self.peeked.as_slice();
        Ok(matches!(start, [b'A'..=b'Z', b'A'..=b'Z']) && !starts_http2(start))
    }

    /// Reads ahead until there are `count` bytes or the stream ends.
    fn poll_peek(&mut self, context: &mut Context<'_>, count: usize) -> Poll<io::Result<()>> {
        while self.peeked.len() < count {
            let mut bytes = vec![0; count - self.peeked.len()];
            let mut buffer = ReadBuf::new(&mut bytes);
            ready!(self.poll_read_limited(context, &mut buffer, count))?;
            if buffer.filled().is_empty() {
                break;
            }
            self.peeked.extend(buffer.filled());
        }
        Poll::Ready(Ok(()))
    }

    /// Returns the number of bytes that it has moved to `buffer`.
    fn take_peeked(&mut self, buffer: &mut ReadBuf<'_>) -> usize {
        let count = self.peeked.len().min(buffer.remaining());
        buffer.put_slice(self.peeked.drain(..count).as_slice());
        count
    }

    /// Polls an operation. Instead of waiting, it fails if the connection was closed through its
    /// handle, or was not admitted in time.
    fn poll_io<T>(
        &mut self,
        context: &mut Context<'_>,
        operation: impl FnOnce(Pin<&mut dyn Stream>, &mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if let Poll::Ready(stream) = self.transport.poll_stream(context)?
            && let Poll::Ready(result) = operation(Pin::new(stream), context)
        {
            return Poll::Ready(result);
        }
        self.admission_deadline
            .take_if(|_| self.status.is_admitted());
        if let Some(deadline) = &mut self.admission_deadline
            && deadline.poll_unpin(context).is_ready()
        {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        let aborted = |()| Err(io::ErrorKind::ConnectionAborted.into());
        self.close_handle.poll_closed(context).map(aborted)
    }

    fn poll_output<T>(
        &mut self,
        context: &mut Context<'_>,
        operation: impl FnOnce(Pin<&mut dyn Stream>, &mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        let result = self.poll_io(context, operation);
        if result.is_pending() && self.status.is_admitted() {
            self.status.has_large_buffers.store(true, Ordering::Relaxed);
        }
        result
    }

    /// Records whether a write was large, and how far it got.
    fn note_write(&self, written: &Poll<io::Result<usize>>) {
        if let Poll::Ready(Ok(LARGE_WRITE_BYTES..)) = written {
            self.status.has_large_buffers.store(true, Ordering::Relaxed);
        }
        let mut progress = self.close_handle.write_progress();
        match written {
            Poll::Pending => progress.note_blocked(Instant::now()),
            Poll::Ready(Ok(bytes)) => progress.note_written(Instant::now(), *bytes),
            Poll::Ready(Err(_)) => {}
        }
    }

    fn poll_read_unadmitted(
        &mut self,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.frames.open_bytes == 0 {
            let count = self.frames.header_bytes();
            ready!(self.poll_peek(context, count))?;
            if self.peeked.len() < count {
                return Poll::Ready(Ok(()));
            }
            self.status.reader.register(context.waker());
            if !self
                .frames
                .open(&self.peeked, self.admission_bytes, &self.status)
            {
                return self.poll_read_limited(context, buffer, 0);
            }
        }
        let filled = buffer.filled().len();
        if self.take_peeked(buffer) == 0 {
            ready!(self.poll_read_limited(context, buffer, self.frames.open_bytes))?;
        }
        self.frames.open_bytes -= buffer.filled().len() - filled;
        Poll::Ready(Ok(()))
    }

    /// Reads up to `limit` of the bytes that are allowed before the admission. If that is none, waits
    /// for the admission.
    fn poll_read_limited(
        &mut self,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
        limit: usize,
    ) -> Poll<io::Result<()>> {
        let (status, limit) = (self.status.clone(), limit.min(self.admission_bytes));
        let mut limited =
            ReadBuf::new(buffer.initialize_unfilled_to(limit.min(buffer.remaining())));
        ready!(self.poll_io(context, |stream, context| {
            if limit > 0 {
                return stream.poll_read(context, &mut limited);
            }
            status.reader.register(context.waker());
            if status.is_admitted() {
                context.waker().wake_by_ref();
            }
            Poll::Pending
        }))?;
        let bytes = limited.filled().len();
        buffer.advance(bytes);
        self.admission_bytes -= bytes;
        if let Some(remaining) = self.preface_bytes {
            self.preface_bytes = Some(remaining.saturating_sub(bytes)).filter(|it| *it > 0);
            if self.preface_bytes.is_none() {
                self.status.admit();
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.close_handle.close();
        *self.status.slot.lock() = None;
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if !self.status.is_admitted() {
            return self.poll_read_unadmitted(context, buffer);
        }
        if self.take_peeked(buffer) > 0 {
            return Poll::Ready(Ok(()));
        }
        if self.turn_bytes >= self.turn_bytes_max {
            self.turn_bytes = 0;
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        // Check the readers first, and the pause second. A reader pauses the connection before it
        // becomes idle, so the other order could miss the pause.
        if (self.turn_bytes == 0 && self.status.poll_readers_idle(context).is_pending())
            || self.status.poll_resumed(context).is_pending()
        {
            return self.poll_io(context, |_, _| Poll::Pending);
        }
        let filled = buffer.filled().len();
        ready!(self.poll_io(context, |stream, context| stream.poll_read(context, buffer)))?;
        let bytes = buffer.filled().len() - filled;
        self.turn_bytes += bytes;
        if bytes >= LARGE_READ_BYTES {
            self.status.has_large_buffers.store(true, Ordering::Relaxed);
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written =
            self.poll_output(context, |stream, context| stream.poll_write(context, bytes));
        self.note_write(&written);
        written
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = self.poll_output(context, |stream, context| {
            stream.poll_write_vectored(context, slices)
        });
        self.note_write(&written);
        written
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_output(context, |stream, context| stream.poll_flush(context))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_io(context, |stream, context| stream.poll_shutdown(context))
    }
}
