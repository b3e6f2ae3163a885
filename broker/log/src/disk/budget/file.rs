//! The state that all handles of one file share: its descriptor, and whether it has unsynced writes.

use crate::DiskFile;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A file of the wrapped disk. A running call holds a clone, which keeps it from being closed.
pub(super) type Descriptor = Arc<dyn DiskFile>;

#[derive(Default)]
pub(super) struct SharedFile {
    /// Never held during I/O.
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    descriptor: Option<Descriptor>,
    write_count: u64,
    /// The `write_count` at the start of the latest successful sync.
    synced_write_count: Option<u64>,
    /// The kernel reports a failed write-back only once, so a new descriptor would not repeat it.
    sync_failure: Option<String>,
}

/// The result of [`SharedFile::try_close`].
pub(super) enum CloseAttempt {
    /// Dropping the descriptor closes it.
    Closed(Descriptor),
    /// The file must be synced first. Once it is closed, the kernel may forget a failed write-back,
    /// and a later sync would succeed although the data is lost.
    Unsynced(Descriptor),
    InUse,
}

impl SharedFile {
    /// Returns `None` while the file is closed.
    pub(super) fn descriptor(&self) -> Option<Descriptor> {
        self.lock().descriptor.clone()
    }

    pub(super) fn set_descriptor(&self, descriptor: Descriptor) {
        self.lock().descriptor = Some(descriptor);
    }

    /// Call this after the write and before its descriptor is dropped.
    pub(super) fn count_write(&self) {
        self.lock().write_count += 1;
    }

    /// Returns whether the file was synced before it was closed, so that a sync has nothing to do.
    pub(super) fn is_closed_and_synced(&self) -> bool {
        let state = self.lock();
        state.descriptor.is_none() && state.synced_write_count == Some(state.write_count)
    }

    pub(super) fn check_no_sync_failed(&self) -> io::Result<()> {
        match &self.lock().sync_failure {
            Some(cause) => Err(io::Error::other(format!(
                "an earlier sync of this file failed: {cause}"
            ))),
            None => Ok(()),
        }
    }

    pub(super) fn sync(&self, descriptor: &Descriptor) -> io::Result<()> {
        self.check_no_sync_failed()?;
        let write_count = self.lock().write_count;
        let synced = descriptor.sync();
        let mut state = self.lock();
        match &synced {
            Ok(()) => state.synced_write_count = state.synced_write_count.max(Some(write_count)),
            Err(error) => state.sync_failure = Some(error.to_string()),
        }
        synced
    }

    pub(super) fn try_close(&self) -> CloseAttempt {
        let mut state = self.lock();
        let is_unsynced = state.write_count > state.synced_write_count.unwrap_or(0)
            && state.sync_failure.is_none();
        match state.descriptor.take_if(|it| Arc::strong_count(it) == 1) {
            None => CloseAttempt::InUse,
            Some(descriptor) if is_unsynced => {
                state.descriptor = Some(Arc::clone(&descriptor));
                CloseAttempt::Unsynced(descriptor)
            }
            Some(descriptor) => CloseAttempt::Closed(descriptor),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
