//! Keeps connections that never become useful from holding a listener's slots.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::task::AtomicWaker;
use headwater_tls::ClientCertificate;
use parking_lot::Mutex;

use super::CloseHandle;

/// The condition that a new connection must meet within a timeout, or be closed.
#[derive(Clone)]
pub(crate) enum Admission {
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
pub(crate) struct LoginGate {
    pub(crate) is_required: Arc<dyn Fn() -> bool + Send + Sync>,
    /// Shared by the client listeners, as their limit is.
    pub(crate) open: OpenConnections,
}

/// Facts about a connection that its requests can read and change.
#[derive(Default)]
pub(crate) struct ConnectionStatus {
    is_admitted: AtomicBool,
    has_logged_in: AtomicBool,
    is_external: AtomicBool,
    /// The gRPC calls that started before the admission and have ended.
    finished_calls: AtomicUsize,
    /// Set once the TLS handshake is complete.
    handshake: OnceLock<Option<ClientCertificate>>,
    /// The reader that waits for admission.
    pub(super) reader: AtomicWaker,
}

impl ConnectionStatus {
    pub(crate) fn log_in(&self) {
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
    pub(crate) fn start_call(self: &Arc<ConnectionStatus>) -> Option<UnadmittedCall> {
        (!self.is_admitted()).then(|| UnadmittedCall(self.clone()))
    }

    pub(super) fn finished_calls(&self) -> usize {
        self.finished_calls.load(Ordering::Acquire)
    }

    pub(crate) fn set_external(&self) {
        self.is_external.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_external(&self) -> bool {
        self.is_external.load(Ordering::Relaxed)
    }

    pub(super) fn set_encrypted(&self, certificate: Option<ClientCertificate>) {
        self.handshake.get_or_init(|| certificate);
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        self.handshake.get().is_some()
    }

    /// Returns the client's certificate, which the handshake has verified.
    pub(crate) fn certificate(&self) -> Option<&ClientCertificate> {
        self.handshake.get()?.as_ref()
    }
}

/// Lets its connection start another call when it is dropped.
pub(crate) struct UnadmittedCall(Arc<ConnectionStatus>);

impl Drop for UnadmittedCall {
    fn drop(&mut self) {
        self.0.finished_calls.fetch_add(1, Ordering::Release);
        self.0.reader.wake();
    }
}

/// The connections of one or more listeners, oldest first.
#[derive(Clone, Default)]
pub(crate) struct OpenConnections(Arc<Mutex<Vec<OpenConnection>>>);

struct OpenConnection {
    close_handle: CloseHandle,
    status: Arc<ConnectionStatus>,
}

impl OpenConnections {
    pub(super) fn add(&self, close_handle: CloseHandle, status: Arc<ConnectionStatus>) {
        let mut open = self.0.lock();
        // Drop closed connections only before the list grows, which amortises the cost.
        if open.len() == open.capacity() {
            open.retain(|it| !it.close_handle.is_closed());
            let kept = open.len();
            open.reserve(kept);
        }
        open.push(OpenConnection {
            close_handle,
            status,
        });
    }

    /// Closes the oldest connection that is not admitted. Returns whether there was one.
    pub(super) fn evict(&self) -> bool {
        let open = self.0.lock();
        let mut open = open.iter().filter(|it| !it.close_handle.is_closed());
        let oldest = open.find(|it| !it.status.is_admitted());
        oldest.inspect(|it| it.close_handle.close()).is_some()
    }

    pub(crate) fn close_all(&self) {
        self.close_where(|_| true);
    }

    pub(crate) fn close_without_login(&self) {
        self.close_where(|it| !it.has_logged_in.load(Ordering::Relaxed));
    }

    /// Closes the connections that have not begun to be served, so that they do not delay a shutdown.
    pub(crate) fn close_unadmitted(&self) {
        self.close_where(|it| !it.is_admitted());
    }

    fn close_where(&self, is_selected: impl Fn(&ConnectionStatus) -> bool) {
        for connection in self.0.lock().iter().filter(|it| is_selected(&it.status)) {
            connection.close_handle.close();
        }
    }
}
