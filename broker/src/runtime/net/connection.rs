//! A client connection that the broker can close from another task.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use futures::task::AtomicWaker;
use prometheus_client::metrics::gauge::Gauge;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::sync::OwnedSemaphorePermit;

/// A handle that closes a connection.
#[derive(Clone, Default)]
pub struct CloseHandle(Arc<State>);

#[derive(Default)]
struct State {
    is_closed: AtomicBool,
    waker: AtomicWaker,
}

impl CloseHandle {
    /// Closes the connection, which frees everything held for it.
    pub fn close(&self) {
        self.0.is_closed.store(true, Ordering::Release);
        self.0.waker.wake();
    }

    /// Waits until the connection must close.
    pub(crate) async fn wait(&self) {
        std::future::poll_fn(|context| self.poll_closed(context)).await;
    }

    /// Ready once the connection must close; until then, registers the task's waker.
    fn poll_closed(&self, context: &Context<'_>) -> Poll<()> {
        self.0.waker.register(context.waker());
        if self.0.is_closed.load(Ordering::Acquire) {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    }
}

/// A client connection, counted for as long as it is open.
pub(crate) struct Connection {
    pub(super) stream: TcpStream,
    pub(crate) close_handle: CloseHandle,
    pub(super) _slot: ConnectionSlot,
}

/// Holds one slot of the connection limit.
pub(super) struct ConnectionSlot {
    open_connections: Gauge,
    _permit: OwnedSemaphorePermit,
}

impl ConnectionSlot {
    pub(super) fn new(open_connections: &Gauge, permit: OwnedSemaphorePermit) -> ConnectionSlot {
        open_connections.inc();
        ConnectionSlot {
            open_connections: open_connections.clone(),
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
    /// Returns the client's address.
    pub(crate) fn peer_address(&self) -> Option<SocketAddr> {
        self.stream.peer_addr().ok()
    }

    /// Returns the local address that the client connected to.
    pub(crate) fn local_address(&self) -> io::Result<SocketAddr> {
        self.stream.local_addr()
    }

    /// Splits the stream, for a protocol that watches the close handle itself.
    pub(crate) fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        self.stream.split()
    }

    /// Turns a pending operation into an error once the connection was closed through its handle.
    fn unless_closed<T>(
        &self,
        context: &Context<'_>,
        polled: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            return polled;
        }
        let aborted = |()| Err(io::ErrorKind::ConnectionAborted.into());
        self.close_handle.poll_closed(context).map(aborted)
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        self.unless_closed(context, polled)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write(context, bytes);
        self.unless_closed(context, polled)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write_vectored(context, slices);
        self.unless_closed(context, polled)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
