//! Accepts connections.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Sleep, sleep};
use tokio_util::sync::PollSemaphore;

use super::admission::{Admission, LoginGate};
use super::connection::{Connection, ConnectionSlot};
use super::socket::SocketBudget;
use super::transport::TlsOffer;
use crate::runtime::limits::{ADMISSION_TIMEOUT, SPARE_CONNECTIONS, TLS_SILENCE_IN_TUNNEL_MAX};

/// Backoff after a failed accept. The missing resource, usually file descriptors, is unlikely to be
/// back immediately.
const ACCEPT_BACKOFF: Duration = Duration::from_secs(1);

/// At the connection limit, an old connection may be evicted to free a slot for a new one. The new
/// connection waits at most this long for the slot, because another listener may take it first.
const EVICTION_TIMEOUT: Duration = Duration::from_secs(1);

/// A limit on concurrent connections, shared by one or more listeners.
#[derive(Clone)]
pub struct ConnectionLimit {
    permits: Arc<Semaphore>,
    spare_permits: Arc<Semaphore>,
    open_connections: Gauge,
    rejected_connections: Counter,
}

impl ConnectionLimit {
    pub fn new(
        connections_max: usize,
        open_connections: Gauge,
        rejected_connections: Counter,
    ) -> ConnectionLimit {
        ConnectionLimit {
            permits: Arc::new(Semaphore::new(connections_max)),
            spare_permits: Arc::new(Semaphore::new(SPARE_CONNECTIONS)),
            open_connections,
            rejected_connections,
        }
    }

    /// Replaces the default number of spare slots.
    pub fn with_spare_slots(mut self, count: usize) -> ConnectionLimit {
        self.spare_permits = Arc::new(Semaphore::new(count));
        self
    }

    /// Raises the limit.
    pub fn raise_by(&self, connections: usize) {
        self.permits.add_permits(connections);
    }
}

/// Accepts connections up to the limit, and closes any beyond it. If there are tenants, a few
/// connections above the limit get a spare slot in which to log in. The login reveals their tenant,
/// and so whether they may replace a connection of another tenant.
pub struct Incoming {
    listener: TcpListener,
    limit: ConnectionLimit,
    tls: Option<TlsOffer>,
    admission: Admission,
    login_gate: Option<LoginGate>,
    socket_budget: Option<SocketBudget>,
    backoff: Option<Pin<Box<Sleep>>>,
    /// A connection that waits for the slot of an evicted one.
    waiting: Option<(TcpStream, PollSemaphore, Pin<Box<Sleep>>)>,
}

impl Incoming {
    pub fn new(
        listener: TcpListener,
        limit: ConnectionLimit,
        tls: Option<TlsOffer>,
        admission: Admission,
    ) -> Incoming {
        Incoming {
            listener,
            limit,
            tls,
            admission,
            login_gate: None,
            socket_budget: None,
            backoff: None,
            waiting: None,
        }
    }

    pub fn with_login_gate(mut self, gate: LoginGate) -> Incoming {
        self.login_gate = Some(gate);
        self
    }

    /// Bounds the kernel's buffers for each connection.
    pub fn with_socket_budget(mut self, budget: SocketBudget) -> Incoming {
        self.socket_budget = Some(budget);
        self
    }

    /// Returns the condition for a connection that is accepted now.
    fn admission(&self) -> Admission {
        match &self.login_gate {
            Some(gate) if (gate.is_required)() => {
                Admission::Authentication(ADMISSION_TIMEOUT, gate.open.clone())
            }
            _ => self.admission.clone(),
        }
    }

    fn poll_accept(&mut self, context: &mut Context<'_>) -> Poll<TcpStream> {
        loop {
            if let Some(backoff) = &mut self.backoff {
                ready!(backoff.as_mut().poll(context));
                self.backoff = None;
            }
            match ready!(self.listener.poll_accept(context)) {
                Ok((stream, _)) => return Poll::Ready(stream),
                Err(error) if is_client_error(&error) => {}
                Err(error) => {
                    tracing::error!(%error, "cannot accept connections; retrying in a second");
                    self.backoff = Some(Box::pin(sleep(ACCEPT_BACKOFF)));
                }
            }
        }
    }

    fn poll_slot(&mut self, context: &mut Context<'_>) -> Poll<(TcpStream, OwnedSemaphorePermit)> {
        loop {
            if let Some((_, permits, deadline)) = &mut self.waiting {
                let permit = match permits.poll_acquire(context) {
                    Poll::Ready(permit) => permit,
                    Poll::Pending => ready!(deadline.as_mut().poll(context).map(|()| None)),
                };
                if let Some(((stream, ..), permit)) = self.waiting.take().zip(permit) {
                    return Poll::Ready((stream, permit));
                }
            }
            let stream = ready!(self.poll_accept(context));
            if let Ok(permit) = self.limit.permits.clone().try_acquire_owned() {
                return Poll::Ready((stream, permit));
            }
            let gate = self.login_gate.as_ref().filter(|it| (it.has_tenants)());
            if let Some(Ok(permit)) =
                gate.map(|_| self.limit.spare_permits.clone().try_acquire_owned())
            {
                return Poll::Ready((stream, permit));
            }
            let evicted = match (&self.admission(), gate) {
                (Admission::Authentication(_, open), _) | (_, Some(LoginGate { open, .. })) => {
                    open.evict()
                }
                _ => None,
            };
            let permits = match evicted {
                Some(true) => self.limit.spare_permits.clone(),
                Some(false) => self.limit.permits.clone(),
                None => {
                    self.limit.rejected_connections.inc();
                    continue;
                }
            };
            self.waiting = Some((
                stream,
                PollSemaphore::new(permits),
                Box::pin(sleep(EVICTION_TIMEOUT)),
            ));
        }
    }
}

impl futures::Stream for Incoming {
    type Item = io::Result<Connection>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        loop {
            let (stream, permit) = ready!(self.poll_slot(context));
            let is_spare = Arc::ptr_eq(permit.semaphore(), &self.limit.spare_permits);
            let spare_of = is_spare.then(|| self.limit.permits.clone());
            let slot = ConnectionSlot::new(&self.limit.open_connections, permit, spare_of);
            let admission = self.admission();
            let mut tls = self.tls.clone();
            // Logins need TLS, so a slow TLS client must not be mistaken for a plain-text one. Wait
            // longer for its first bytes, even though that delays a plain-text client.
            if let (Some(tls), Admission::Authentication(..)) = (&mut tls, &admission) {
                let peer = stream.peer_addr();
                let is_loopback = peer.is_ok_and(|it| it.ip().to_canonical().is_loopback());
                tls.silence_max = tls
                    .silence_max
                    .and(is_loopback.then_some(TLS_SILENCE_IN_TUNNEL_MAX));
            }
            let budget = self.socket_budget.as_ref();
            let Ok(connection) = Connection::new(stream, slot, tls, &admission, budget) else {
                continue;
            };
            if let (Admission::Authentication(_, open), _) | (_, Some(LoginGate { open, .. })) =
                (&admission, &self.login_gate)
            {
                open.add(&connection);
            }
            return Poll::Ready(Some(Ok(connection)));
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

    use futures::{FutureExt as _, StreamExt as _};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;
    use crate::runtime::net::OpenConnections;

    async fn listen(connections_max: usize, admission: Admission) -> Incoming {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let limit = ConnectionLimit::new(connections_max, Gauge::default(), Counter::default());
        Incoming::new(listener, limit, None, admission)
    }

    async fn connect(incoming: &mut Incoming) -> (tokio::net::TcpStream, Connection) {
        let client = tokio::net::TcpStream::connect(incoming.listener.local_addr().unwrap());
        let client = client.await.unwrap();
        (client, incoming.next().await.unwrap().unwrap())
    }

    async fn read_error(mut connection: Connection) -> io::ErrorKind {
        let read = connection.read_to_end(&mut Vec::new()).await;
        read.unwrap_err().kind()
    }

    #[tokio::test]
    async fn a_connection_is_closed_unless_it_is_admitted_in_time() {
        let timeout = Duration::from_millis(50);
        let by_secret = Admission::Authentication(timeout, OpenConnections::default());
        for (admission, bytes) in [(Admission::Http2Preface(timeout), 23), (by_secret, 100)] {
            let mut incoming = listen(2, admission).await;
            let (mut client, mut admitted) = connect(&mut incoming).await;
            client.write_all(&[0; 24]).await.unwrap();
            if let Admission::Authentication(..) = incoming.admission {
                admitted.status.log_in();
            }
            admitted.read_exact(&mut [0; 24]).await.unwrap();
            let (mut slow_client, slow) = connect(&mut incoming).await;
            slow_client.write_all(&vec![0; bytes]).await.unwrap();
            assert_eq!(read_error(slow).await, io::ErrorKind::TimedOut);
            assert!(admitted.read_u8().now_or_never().is_none());
        }
    }

    #[tokio::test]
    async fn at_the_limit_the_oldest_unauthenticated_connection_is_evicted() {
        let admission = Admission::Authentication(Duration::MAX, OpenConnections::default());
        let mut incoming = listen(3, admission).await;
        let (_first, admitted) = connect(&mut incoming).await;
        admitted.status.log_in();
        let (_second, oldest) = connect(&mut incoming).await;
        let (_third, newer) = connect(&mut incoming).await;
        let (error, (_fourth, newest)) = tokio::join!(read_error(oldest), connect(&mut incoming));
        assert_eq!(error, io::ErrorKind::ConnectionAborted);
        for connection in [admitted, newer, newest] {
            assert!(!connection.close_handle.is_closed());
        }
    }

    #[tokio::test]
    async fn reading_pauses_at_the_byte_limit_until_the_login() {
        const LIMIT: usize = crate::runtime::limits::ADMISSION_BYTES_MAX;
        let admission = Admission::Authentication(Duration::MAX, OpenConnections::default());
        let mut incoming = listen(1, admission).await;
        let (mut client, mut connection) = connect(&mut incoming).await;
        client.write_all(&[0; LIMIT + 1]).await.unwrap();
        let (mut buffer, mut count) = (vec![0; 2 * LIMIT], 0);
        while count < LIMIT {
            count += connection.read(&mut buffer).await.unwrap();
        }
        assert_eq!(count, LIMIT);
        let status = connection.status.clone();
        let mut rest = Box::pin(connection.read_u8());
        assert!((&mut rest).now_or_never().is_none());
        let (rest, ()) = tokio::join!(rest, async { status.log_in() });
        assert_eq!(rest.unwrap(), 0);
    }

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
            None,
            Admission::Immediate,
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
