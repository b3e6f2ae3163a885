//! Keeps connections that never become useful from holding a listener's slots.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

use super::CloseHandle;

/// The condition that a new connection must meet within a timeout, or be closed.
#[derive(Clone)]
pub(crate) enum Admission {
    /// The protocol has timeouts of its own.
    Immediate,
    /// The client has sent the HTTP/2 preface, after which keepalive pings supervise it.
    Http2Preface(Duration),
    /// The listener has called [`ConnectionStatus::admit`]. Until then, the connection also yields
    /// its slot to a newer one.
    Authentication(Duration, OpenConnections),
}

/// Facts about a connection that its requests can read and change.
#[derive(Default)]
pub(crate) struct ConnectionStatus {
    is_admitted: AtomicBool,
    is_encrypted: AtomicBool,
}

impl ConnectionStatus {
    pub(crate) fn admit(&self) {
        self.is_admitted.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_admitted(&self) -> bool {
        self.is_admitted.load(Ordering::Relaxed)
    }

    pub(super) fn set_encrypted(&self) {
        self.is_encrypted.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        self.is_encrypted.load(Ordering::Relaxed)
    }
}

/// A listener's connections, oldest first.
#[derive(Clone, Default)]
pub(crate) struct OpenConnections(Arc<Mutex<Vec<OpenConnection>>>);

struct OpenConnection {
    close_handle: CloseHandle,
    status: Arc<ConnectionStatus>,
}

impl OpenConnections {
    pub(super) fn add(&self, close_handle: CloseHandle, status: Arc<ConnectionStatus>) {
        let mut open = self.0.lock();
        open.retain(|it| !it.close_handle.is_closed());
        open.push(OpenConnection {
            close_handle,
            status,
        });
    }

    /// Closes the oldest connection that is not admitted. Returns whether there was one.
    pub(super) fn evict(&self) -> bool {
        let open = self.0.lock();
        let oldest = open.iter().find(|it| !it.status.is_admitted());
        oldest.inspect(|it| it.close_handle.close()).is_some()
    }

    pub(crate) fn close_all(&self) {
        self.0.lock().iter().for_each(|it| it.close_handle.close());
    }
}
