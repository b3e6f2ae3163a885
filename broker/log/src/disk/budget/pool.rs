//! Opens and closes descriptors within the budget.

use super::DescriptorShortage;
use super::file::Descriptor;
use super::table::{Entry, Eviction, FileId, Table};
use crate::disk::{Disk, SyncFailureCallback};
use rustix::io::Errno;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};

pub(super) struct Pool {
    pub(super) disk: Arc<dyn Disk>,
    descriptors_max: usize,
    wait: fn(),
    /// Never held during I/O.
    table: Mutex<Table>,
    claim_ended: Condvar,
    early_syncs: AtomicU64,
    refused_calls: AtomicU64,
    /// The reason of the first early sync that has failed.
    failure: OnceLock<String>,
    failure_callback: OnceLock<SyncFailureCallback>,
}

/// The exclusive right to open, rename or remove some paths and everything under them.
pub(super) struct Claim<'a> {
    pool: &'a Pool,
    paths: Vec<PathBuf>,
}

impl Pool {
    pub(super) fn new(disk: Arc<dyn Disk>, descriptors_max: usize, wait: fn()) -> Pool {
        Pool {
            disk,
            descriptors_max,
            wait,
            table: Mutex::default(),
            claim_ended: Condvar::new(),
            early_syncs: AtomicU64::new(0),
            refused_calls: AtomicU64::new(0),
            failure: OnceLock::new(),
            failure_callback: OnceLock::new(),
        }
    }

    pub(super) fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn shortage(&self) -> DescriptorShortage {
        DescriptorShortage {
            early_syncs: self.early_syncs.load(Ordering::Relaxed),
            refused_calls: self.refused_calls.load(Ordering::Relaxed),
        }
    }

    pub(super) fn on_early_sync_failure(&self, callback: SyncFailureCallback) {
        self.failure_callback.get_or_init(|| callback);
        self.report_failure();
    }

    /// Returns whether another removed file may keep its descriptor.
    pub(super) fn may_pin(&self) -> bool {
        self.table().pinned_count() < self.descriptors_max.div_ceil(2)
    }

    /// Waits until no other call opens, renames or removes these paths. The table and the disk
    /// cannot change at the same instant, so without a claim a file could be opened by a path that
    /// already names another file. Calls for other paths do not wait.
    pub(super) fn claim(&self, paths: &[&Path]) -> Claim<'_> {
        let table = self.lock_when(|table| !paths.iter().any(|path| is_claimed(table, path)));
        self.add_claim(table, paths.iter().map(PathBuf::from).collect())
    }

    /// Returns the file's descriptor, and opens the file if it is closed. Returns `None` if the file
    /// was removed and its descriptor closed.
    pub(super) fn descriptor(&self, entry: &Entry) -> io::Result<Option<Descriptor>> {
        if let Some(descriptor) = entry.file.descriptor() {
            return Ok(Some(descriptor));
        }
        let is_free = |table: &Table| table.path(entry.id).is_none_or(|it| !is_claimed(table, it));
        let table = self.lock_when(is_free);
        let Some(path) = table.path(entry.id).map(Path::to_owned) else {
            // The removal may have opened and pinned the file while this call waited.
            return Ok(entry.file.descriptor());
        };
        let _claim = self.add_claim(table, vec![path.clone()]);
        self.reopen(entry, &path).map(Some)
    }

    /// Like [`Pool::descriptor`], for a caller that has claimed the file's path.
    pub(super) fn reopen(&self, entry: &Entry, path: &Path) -> io::Result<Descriptor> {
        if let Some(descriptor) = entry.file.descriptor() {
            return Ok(descriptor);
        }
        let descriptor = self.open(path, false)?;
        self.table().set_descriptor(entry, Arc::clone(&descriptor));
        Ok(descriptor)
    }

    /// Opens a descriptor, which the caller adds to the table.
    pub(super) fn open(&self, path: &Path, create: bool) -> io::Result<Descriptor> {
        while self.is_used_up() && self.close_one() {}
        self.retry(|disk| disk.open(path, create))
    }

    /// Repeats a call until the operating system has a descriptor for it. Other parts of the process
    /// may use more than their share, and other processes can exhaust the system's limit.
    pub(super) fn retry<T>(&self, call: impl Fn(&dyn Disk) -> io::Result<T>) -> io::Result<T> {
        loop {
            let error = match call(&*self.disk) {
                Err(error) if lacks_descriptor(&error) => error,
                result => return result,
            };
            if self.refused_calls.fetch_add(1, Ordering::Relaxed) == 0 {
                tracing::warn!(%error, "no file descriptor is free; the disk waits for one");
            }
            if !self.close_one() {
                (self.wait)();
            }
        }
    }

    fn is_used_up(&self) -> bool {
        self.table().descriptor_count() >= self.descriptors_max
    }

    /// Closes the descriptor of an idle file. Returns `false` if no file is idle.
    fn close_one(&self) -> bool {
        loop {
            let eviction = self.table().choose_eviction();
            let closed = match eviction {
                None => return false,
                Some(Eviction::Close(descriptor)) => Some(descriptor),
                Some(Eviction::SyncFirst(entry, descriptor)) => {
                    self.sync_early(&entry, descriptor);
                    // This fails if another thread has used the file during the sync.
                    self.table().try_close(entry.id)
                }
            };
            if closed.is_some() {
                return true;
            }
        }
    }

    /// Syncs a file so that it can be closed. A failure does not concern the calling thread, which
    /// needs another file. It goes to the callback, and to each later sync of this file.
    fn sync_early(&self, entry: &Entry, descriptor: Descriptor) {
        if self.early_syncs.fetch_add(1, Ordering::Relaxed) == 0 {
            tracing::warn!(
                descriptors = self.descriptors_max,
                "more files have unsynced writes than the limit of open files allows; writes now \
                 wait for syncs"
            );
        }
        if let Err(error) = entry.file.sync(&descriptor) {
            let path = self.describe(entry.id);
            self.failure.get_or_init(|| format!("sync {path}: {error}"));
            self.report_failure();
        }
    }

    fn describe(&self, id: FileId) -> String {
        match self.table().path(id) {
            Some(path) => path.display().to_string(),
            None => "a removed file".to_owned(),
        }
    }

    fn report_failure(&self) {
        if let (Some(reason), Some(callback)) = (self.failure.get(), self.failure_callback.get()) {
            callback(reason);
        }
    }

    fn lock_when(&self, is_free: impl Fn(&Table) -> bool) -> MutexGuard<'_, Table> {
        self.claim_ended
            .wait_while(self.table(), |table| !is_free(table))
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn add_claim(&self, mut table: MutexGuard<'_, Table>, paths: Vec<PathBuf>) -> Claim<'_> {
        table.claims.extend_from_slice(&paths);
        Claim { pool: self, paths }
    }
}

impl Drop for Claim<'_> {
    fn drop(&mut self) {
        let mut table = self.pool.table();
        table.claims.retain(|path| !self.paths.contains(path));
        drop(table);
        self.pool.claim_ended.notify_all();
    }
}

fn is_claimed(table: &Table, path: &Path) -> bool {
    let overlaps = |claimed: &PathBuf| path.starts_with(claimed) || claimed.starts_with(path);
    table.claims.iter().any(overlaps)
}

fn lacks_descriptor(error: &io::Error) -> bool {
    matches!(
        Errno::from_io_error(error),
        Some(Errno::MFILE | Errno::NFILE)
    )
}
