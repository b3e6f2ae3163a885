//! Bounds the unsent data in the kernel's buffer of a client's socket. See ADR 64.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::AsyncWrite;
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use crate::runtime::limits::{
    FAST_READER_BYTES, FAST_READER_TIME, FAST_SOCKET_UNSENT_BYTES_MAX, SOCKET_UNSENT_BYTES_MAX,
};

/// The write half of a socket.
pub(super) struct SocketWriter {
    pub(super) half: OwnedWriteHalf,
    allowance: Allowance,
}

/// How much unsent data the socket may hold.
enum Allowance {
    Unbounded,
    /// [`SOCKET_UNSENT_BYTES_MAX`], until the client has shown that it reads fast.
    Small {
        budget: Arc<Semaphore>,
        counted_since: Instant,
        written_bytes: usize,
    },
    /// [`FAST_SOCKET_UNSENT_BYTES_MAX`], until the connection ends. The client may stop reading at
    /// any time, so the reservation must stay.
    Large {
        _reserved: OwnedSemaphorePermit,
    },
}

impl SocketWriter {
    /// Without a budget, the socket keeps the kernel's defaults.
    pub(super) fn new(half: OwnedWriteHalf, budget: Option<Arc<Semaphore>>) -> SocketWriter {
        let allowance = budget.map_or(Allowance::Unbounded, |budget| {
            limit_unsent(half.as_ref(), SOCKET_UNSENT_BYTES_MAX);
            Allowance::Small {
                budget,
                counted_since: Instant::now(),
                written_bytes: 0,
            }
        });
        SocketWriter { half, allowance }
    }

    fn note_written(&mut self, bytes: usize) {
        let Allowance::Small {
            budget,
            counted_since,
            written_bytes,
        } = &mut self.allowance
        else {
            return;
        };
        *written_bytes += bytes;
        if *written_bytes < FAST_READER_BYTES {
            return;
        }
        *written_bytes = 0;
        let started = std::mem::replace(counted_since, Instant::now());
        if started.elapsed() <= FAST_READER_TIME
            && let Ok(reserved) = budget
                .clone()
                .try_acquire_many_owned(FAST_SOCKET_UNSENT_BYTES_MAX)
        {
            limit_unsent(self.half.as_ref(), FAST_SOCKET_UNSENT_BYTES_MAX);
            self.allowance = Allowance::Large {
                _reserved: reserved,
            };
        }
    }
}

#[cfg(target_os = "linux")]
fn limit_unsent(tcp: &TcpStream, bytes: u32) {
    // A sandbox may lack this option. The client is then served without the bound.
    drop(socket2::SockRef::from(tcp).set_tcp_notsent_lowat(bytes));
}

#[cfg(not(target_os = "linux"))]
fn limit_unsent(_: &TcpStream, _: u32) {}

impl AsyncWrite for SocketWriter {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.half).poll_write(context, bytes))?;
        self.note_written(written);
        Poll::Ready(Ok(written))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.half).poll_write_vectored(context, slices))?;
        self.note_written(written);
        Poll::Ready(Ok(written))
    }

    fn is_write_vectored(&self) -> bool {
        self.half.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.half).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.half).poll_shutdown(context)
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    /// Returns a writer that has taken [`FAST_READER_BYTES`], and its socket's bound.
    async fn after_writes(budget: &Arc<Semaphore>, is_fast: bool) -> (SocketWriter, u32) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let tcp = TcpStream::connect(listener.local_addr().unwrap());
        let (_, half) = tcp.await.unwrap().into_split();
        let mut writer = SocketWriter::new(half, Some(budget.clone()));
        if let Allowance::Small { counted_since, .. } = &mut writer.allowance {
            // A start in the future counts as no time, however slowly this test runs.
            *counted_since = if is_fast {
                Instant::now() + 3_600 * FAST_READER_TIME
            } else {
                Instant::now() - 2 * FAST_READER_TIME
            };
        }
        writer.note_written(FAST_READER_BYTES);
        let bound = socket2::SockRef::from(writer.half.as_ref()).tcp_notsent_lowat();
        (writer, bound.unwrap())
    }

    #[tokio::test]
    async fn only_a_fast_reader_gets_a_larger_buffer_and_only_within_the_budget() {
        let budget = Arc::new(Semaphore::new(FAST_SOCKET_UNSENT_BYTES_MAX as usize));
        let (_slow, bound) = after_writes(&budget, false).await;
        assert_eq!(bound, SOCKET_UNSENT_BYTES_MAX);
        let (fast, bound) = after_writes(&budget, true).await;
        assert_eq!(bound, FAST_SOCKET_UNSENT_BYTES_MAX);
        assert_eq!(after_writes(&budget, true).await.1, SOCKET_UNSENT_BYTES_MAX);
        drop(fast);
        let (_next, bound) = after_writes(&budget, true).await;
        assert_eq!(bound, FAST_SOCKET_UNSENT_BYTES_MAX);
    }
}
