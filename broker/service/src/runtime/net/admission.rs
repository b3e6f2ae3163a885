//! Keeps connections that never become useful from holding a listener's slots.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::task::AtomicWaker;
use headwater_core::security::PrincipalName;
use headwater_tls::ClientCertificate;
use parking_lot::Mutex;

use super::OpenConnections;
use super::connection::ConnectionSlot;

/// The condition that a new connection must meet within a timeout, or be closed.
#[derive(Clone)]
pub enum Admission {
    /// The protocol has timeouts of its own.
    Immediate,
    /// The client has sent the HTTP/2 preface, after which keepalive pings supervise it.
    Http2Preface(Duration),
    /// The listener has called [`ConnectionStatus::log_in`]. Until then, few bytes are read from the
    /// connection, and it yields its slot to a newer one.
    Authentication(Duration, OpenConnections),
}

/// Tightens the admission of a client listener while the cluster requires logins.
#[derive(Clone)]
pub struct LoginGate {
    pub is_required: Arc<dyn Fn() -> bool + Send + Sync>,
    /// Whether the cluster has tenants. If so, a connection above the limit may log in, because it
    /// may turn out to be entitled to replace a connection of another tenant.
    pub has_tenants: Arc<dyn Fn() -> bool + Send + Sync>,
    /// The open connections of all client listeners, which share one connection limit.
    pub open: OpenConnections,
}

/// Facts about a connection that its requests can read and change.
#[derive(Default)]
pub struct ConnectionStatus {
    is_admitted: AtomicBool,
    pub(super) has_logged_in: AtomicBool,
    is_paused: AtomicBool,
    /// Set once a large read, or a large or blocked write, has made the connection's buffers grow. The memory
    /// budget covers only the small buffers of an idle connection, so the broker closes connections
    /// with this flag first when memory runs short.
    pub(super) has_large_buffers: AtomicBool,
    pub(super) busy_readers: AtomicUsize,
    /// `None` once the connection has closed.
    pub(super) slot: Mutex<Option<ConnectionSlot>>,
    /// The principals and the namespace whose connection quotas this connection counts against. The
    /// last one is its tenant.
    pub(super) subjects: Mutex<Vec<PrincipalName>>,
    is_external: AtomicBool,
    /// The gRPC calls that started before the admission and have ended.
    finished_calls: AtomicUsize,
    /// Set once the TLS handshake is complete.
    handshake: OnceLock<Option<ClientCertificate>>,
    /// Wakes the task that reads the socket, when the connection is admitted or a pause ends.
    pub(super) reader: AtomicWaker,
}

impl ConnectionStatus {
    pub fn log_in(&self) {
        if !self.has_logged_in.swap(true, Ordering::Relaxed) {
            self.admit();
        }
    }

    pub(super) fn admit(&self) {
        self.is_admitted.store(true, Ordering::Release);
        self.reader.wake();
    }

    pub(super) fn is_admitted(&self) -> bool {
        self.is_admitted.load(Ordering::Acquire)
    }

    /// Returns a guard for the duration of a gRPC call, unless the connection is admitted.
    pub fn start_call(self: &Arc<ConnectionStatus>) -> Option<UnadmittedCall> {
        (!self.is_admitted()).then(|| UnadmittedCall(self.clone()))
    }

    pub(super) fn finished_calls(&self) -> usize {
        self.finished_calls.load(Ordering::Acquire)
    }

    /// Stops reading from the socket. Only one pause may exist at a time.
    pub fn pause(&self) -> Pause<'_> {
        self.is_paused.store(true, Ordering::Release);
        Pause(self)
    }

    pub(super) fn poll_resumed(&self, context: &Context<'_>) -> Poll<()> {
        if self.is_paused.load(Ordering::Acquire) {
            self.reader.register(context.waker());
            if self.is_paused.load(Ordering::Acquire) {
                return Poll::Pending;
            }
        }
        Poll::Ready(())
    }

    pub(super) fn is_spare(&self) -> bool {
        self.slot
            .lock()
            .as_ref()
            .is_some_and(|it| it.spare_of.is_some())
    }

    pub fn set_external(&self) {
        self.is_external.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_external(&self) -> bool {
        self.is_external.load(Ordering::Relaxed)
    }

    pub(super) fn set_encrypted(&self, certificate: Option<ClientCertificate>) {
        self.handshake.get_or_init(|| certificate);
    }

    pub fn is_encrypted(&self) -> bool {
        self.handshake.get().is_some()
    }

    /// Returns the client's certificate, which the handshake has verified.
    pub fn certificate(&self) -> Option<&ClientCertificate> {
        self.handshake.get()?.as_ref()
    }
}

/// Lets its connection start another call when it is dropped.
pub struct UnadmittedCall(Arc<ConnectionStatus>);

impl Drop for UnadmittedCall {
    fn drop(&mut self) {
        self.0.finished_calls.fetch_add(1, Ordering::Release);
        self.0.reader.wake();
    }
}

/// Resumes reading when it is dropped.
pub struct Pause<'a>(&'a ConnectionStatus);

impl Drop for Pause<'_> {
    fn drop(&mut self) {
        self.0.is_paused.store(false, Ordering::Release);
        self.0.reader.wake();
    }
}
