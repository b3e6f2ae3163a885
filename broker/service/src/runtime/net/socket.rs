//! Bounds the kernel's buffers for a client's socket. cgroup v2 charges them to the broker, and by
//! default each can grow to several MiB. See ADR 64.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use socket2::SockRef;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedReadHalf;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::CloseHandle;
use super::socket_writer::SocketWriter;
use crate::runtime::limits::{
    SOCKET_RECEIVE_BUDGET_DIVISOR, SOCKET_RECEIVE_BYTES, SOCKET_RECEIVE_CHECK_BYTES,
    SOCKET_RECEIVE_GROWTH_DELAY, SOCKET_SEND_BUDGET_DIVISOR,
};

/// The memory with which the buffers of fast clients may grow.
#[derive(Clone)]
pub struct SocketBudget {
    /// The bytes by which all receive buffers may exceed [`SOCKET_RECEIVE_BYTES`].
    ///
    /// The kernel enlarges the buffer of a fast connection, which a distant producer needs for its
    /// throughput. But the producer fills that buffer whenever the broker stops reading. So a buffer
    /// may grow only while this budget covers it.
    receive: Arc<Semaphore>,
    /// The unsent bytes in the sockets of fast readers.
    send: Arc<Semaphore>,
}

impl SocketBudget {
    pub fn new(memory_limit_bytes: u64) -> SocketBudget {
        let part = |divisor: u64| {
            let permits = (memory_limit_bytes / divisor).min(Semaphore::MAX_PERMITS as u64);
            Arc::new(Semaphore::new(permits as usize))
        };
        SocketBudget {
            receive: part(SOCKET_RECEIVE_BUDGET_DIVISOR),
            send: part(SOCKET_SEND_BUDGET_DIVISOR),
        }
    }
}

/// The read half of a socket.
pub(super) struct SocketReader {
    pub(super) half: OwnedReadHalf,
    close_handle: CloseHandle,
    /// `None` if the receive buffer has no budget, or can no longer grow.
    reserved: Option<OwnedSemaphorePermit>,
    /// Bytes that were read since the size of the receive buffer was last checked.
    unchecked_bytes: usize,
    /// The time of the last large read, while the kernel may still enlarge the receive buffer because
    /// of it. See [`SOCKET_RECEIVE_GROWTH_DELAY`].
    large_read_at: Option<Instant>,
}

/// Splits a socket into its halves. With a budget, both of its buffers are bounded.
pub(super) fn split(
    tcp: TcpStream,
    budget: Option<&SocketBudget>,
    close_handle: CloseHandle,
) -> (SocketReader, SocketWriter) {
    let (half, writer) = tcp.into_split();
    let reader = SocketReader {
        half,
        close_handle,
        reserved: budget.and_then(|it| it.receive.clone().try_acquire_many_owned(0).ok()),
        unchecked_bytes: 0,
        large_read_at: None,
    };
    let send_budget = budget.map(|it| it.send.clone());
    (reader, SocketWriter::new(writer, send_budget))
}

impl SocketReader {
    /// Reserves what the receive buffer has grown by. If the budget lacks that, the buffer gets the
    /// size that needs no reservation, and the kernel never enlarges it again.
    fn cover_receive_buffer(&mut self) -> io::Result<()> {
        let Some(reserved) = &mut self.reserved else {
            return Ok(());
        };
        let socket = SockRef::from(self.half.as_ref());
        let covered = SOCKET_RECEIVE_BYTES + reserved.num_permits();
        let growth = socket.recv_buffer_size()?.saturating_sub(covered);
        if growth == 0 {
            return Ok(());
        }
        let growth = u32::try_from(growth).unwrap_or(u32::MAX);
        if let Ok(added) = reserved.semaphore().clone().try_acquire_many_owned(growth) {
            reserved.merge(added);
            return Ok(());
        }
        self.reserved = None;
        // Linux doubles the requested size, to allow for its overhead.
        socket.set_recv_buffer_size(SOCKET_RECEIVE_BYTES / 2)
    }
}

impl AsyncRead for SocketReader {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let filled = buffer.filled().len();
        ready!(Pin::new(&mut self.half).poll_read(context, buffer))?;
        let bytes = buffer.filled().len() - filled;
        let follows_large_read = self.large_read_at.is_some();
        self.large_read_at = if bytes >= SOCKET_RECEIVE_CHECK_BYTES {
            Some(Instant::now())
        } else {
            self.large_read_at
                .filter(|at| at.elapsed() < SOCKET_RECEIVE_GROWTH_DELAY)
        };
        self.unchecked_bytes += bytes;
        if follows_large_read || self.unchecked_bytes >= SOCKET_RECEIVE_CHECK_BYTES {
            self.unchecked_bytes = 0;
            // The bytes have been read, so a failure here must not fail the read.
            drop(self.cover_receive_buffer());
        }
        Poll::Ready(Ok(()))
    }
}

impl Drop for SocketReader {
    fn drop(&mut self) {
        // After an ordinary close, the kernel keeps unsent data for minutes and tries to deliver
        // it. Without lingering, it resets the connection and frees the data at once.
        if self.close_handle.is_aborted() {
            drop(SockRef::from(self.half.as_ref()).set_linger(Some(Duration::ZERO)));
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use tokio::io::AsyncReadExt as _;
    use tokio::net::TcpListener;

    use super::*;

    async fn connect(budget: &SocketBudget) -> (TcpStream, SocketReader, SocketWriter) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap());
        let client = client.await.unwrap();
        let (tcp, _) = listener.accept().await.unwrap();
        let (reader, writer) = split(tcp, Some(budget), CloseHandle::default());
        (client, reader, writer)
    }

    /// Enlarges the receive buffer as the kernel would, and returns its size after the check.
    fn grow(reader: &mut SocketReader, bytes: usize) -> usize {
        let socket = SockRef::from(reader.half.as_ref());
        socket.set_recv_buffer_size(bytes / 2).unwrap();
        reader.cover_receive_buffer().unwrap();
        let socket = SockRef::from(reader.half.as_ref());
        socket.recv_buffer_size().unwrap()
    }

    #[tokio::test]
    async fn a_receive_buffer_grows_while_the_budget_covers_it() {
        const GROWTH: usize = 100 << 10;
        let large = SOCKET_RECEIVE_BYTES + GROWTH;
        let budget = SocketBudget::new(GROWTH as u64 * SOCKET_RECEIVE_BUDGET_DIVISOR);
        let (_first_client, mut first, _first_writer) = connect(&budget).await;
        let (_second_client, mut second, _second_writer) = connect(&budget).await;
        assert_eq!(grow(&mut first, large), large);
        assert_eq!(grow(&mut second, large), SOCKET_RECEIVE_BYTES);
        drop(first);
        assert_eq!(budget.receive.available_permits(), GROWTH);
    }

    #[tokio::test]
    async fn only_an_aborted_connection_discards_its_unsent_data() {
        for is_aborted in [false, true] {
            let (mut client, reader, writer) = connect(&SocketBudget::new(0)).await;
            writer.half.writable().await.unwrap();
            let mut written = 0;
            while let Ok(bytes) = writer.half.try_write(&[0; 4_096]) {
                written += bytes;
            }
            if is_aborted {
                reader.close_handle.abort();
            }
            drop((reader, writer));
            let read = client.read_to_end(&mut Vec::new()).await;
            assert_eq!(read.ok(), (!is_aborted).then_some(written));
        }
    }
}
