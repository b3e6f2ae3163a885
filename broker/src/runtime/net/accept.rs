//! Accepts connections.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time::{Sleep, sleep};

use super::connection::{CloseHandle, Connection, ConnectionSlot};

/// Backoff after a failed accept. The missing resource, usually file descriptors, is unlikely to be
/// back immediately.
const ACCEPT_BACKOFF: Duration = Duration::from_secs(1);

/// A limit on concurrent connections, shared by one or more listeners.
#[derive(Clone)]
pub(crate) struct ConnectionLimit {
    permits: Arc<Semaphore>,
    open_connections: Gauge,
    rejected_connections: Counter,
}

impl ConnectionLimit {
    pub(crate) fn new(
        connections_max: usize,
        open_connections: Gauge,
        rejected_connections: Counter,
    ) -> ConnectionLimit {
        ConnectionLimit {
            permits: Arc::new(Semaphore::new(connections_max)),
            open_connections,
            rejected_connections,
        }
    }

    /// Raises the limit.
    pub(crate) fn raise_by(&self, connections: usize) {
        self.permits.add_permits(connections);
    }
}

/// Accepts connections up to the limit, and immediately closes any beyond it.
pub(crate) struct Incoming {
    listener: TcpListener,
    limit: ConnectionLimit,
    backoff: Option<Pin<Box<Sleep>>>,
}

impl Incoming {
    pub(crate) fn new(listener: TcpListener, limit: ConnectionLimit) -> Incoming {
        Incoming {
            listener,
            limit,
            backoff: None,
        }
    }
}

impl futures::Stream for Incoming {
    type Item = io::Result<Connection>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        loop {
            if let Some(backoff) = &mut self.backoff {
                ready!(backoff.as_mut().poll(context));
                self.backoff = None;
            }
            let stream = match ready!(self.listener.poll_accept(context)) {
                Ok((stream, _)) => stream,
                Err(error) if is_client_error(&error) => continue,
                Err(error) => {
                    tracing::error!(%error, "cannot accept connections; retrying in a second");
                    self.backoff = Some(Box::pin(sleep(ACCEPT_BACKOFF)));
                    continue;
                }
            };
            let Ok(permit) = self.limit.permits.clone().try_acquire_owned() else {
                self.limit.rejected_connections.inc();
                continue;
            };
            drop(stream.set_nodelay(true));
            return Poll::Ready(Some(Ok(Connection {
                stream,
                close_handle: CloseHandle::default(),
                _slot: ConnectionSlot::new(&self.limit.open_connections, permit),
            })));
        }
    }
}

/// Whether the client disconnected before it was accepted.
fn is_client_error(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    matches!(
        error.kind(),
        ConnectionAborted | ConnectionRefused | ConnectionReset
    )
}

#[cfg(test)]
mod tests {
    use std::net::{Shutdown, TcpStream};
    use std::os::fd::OwnedFd;

    use futures::StreamExt as _;

    use super::*;

    #[tokio::test]
    async fn a_listener_backs_off_after_a_failed_accept() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let socket: OwnedFd = listener.try_clone().unwrap().into();
        // From now on every accept fails immediately.
        TcpStream::from(socket).shutdown(Shutdown::Both).unwrap();
        let listener = TcpListener::from_std(listener).unwrap();
        let mut incoming = Incoming::new(
            listener,
            ConnectionLimit::new(1, Gauge::default(), Counter::default()),
        );
        let first = futures::future::poll_fn(|context| {
            let polled = incoming.poll_next_unpin(context);
            match &incoming.backoff {
                Some(_) => Poll::Ready(polled.is_pending()),
                None => Poll::Pending,
            }
        });
        assert!(first.await, "no error ends the listener");
    }
}
