//! A disk that serves any number of open files with a fixed number of file descriptors
//! (`docs/internals/adr/0063-descriptors-are-a-budget.md`).
//!
//! Its handles own no descriptor. When the budget is used up, the disk closes the descriptor of an
//! idle file, and opens that file again at its next use. Callers thus hold handles for as long as
//! they like, and never see `EMFILE` or `ENFILE`.
//!
//! This disk departs from the [`Disk`] contract in one case. A removed file cannot be opened again,
//! so it needs its descriptor until its last handle is dropped. Only half of the budget is used for
//! that. Beyond it, reads and writes of a removed file may fail with `NotFound`.

mod file;
mod handle;
mod pool;
mod table;
#[cfg(test)]
mod tests;

use super::{Disk, DiskFile, DiskSpace, FileSystem, SyncFailureCallback};
use bytes::Bytes;
use handle::Handle;
use pool::Pool;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Wraps a disk whose files no other process renames or removes.
pub struct BudgetedDisk {
    pool: Arc<Pool>,
}

/// The times that a lack of file descriptors has slowed a disk since it was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DescriptorShortage {
    /// Files that were synced ahead of time, only so that their descriptors could be closed.
    pub early_syncs: u64,
    /// Calls that the operating system refused with `EMFILE` or `ENFILE`. Each was repeated.
    pub refused_calls: u64,
}

impl BudgetedDisk {
    /// Keeps up to `descriptors_max` files open, and exceeds that only if all of them are in use by
    /// running calls. If the operating system refuses a descriptor and none can be closed, the disk
    /// calls `wait` before it tries again.
    pub fn new(disk: Arc<dyn Disk>, descriptors_max: usize, wait: fn()) -> BudgetedDisk {
        let pool = Arc::new(Pool::new(disk, descriptors_max, wait));
        BudgetedDisk { pool }
    }

    /// Runs `unlink`, which removes or replaces the file at `path`, and keeps that file usable for
    /// its handles. The caller has claimed the path.
    fn unlink_with(&self, path: &Path, unlink: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
        let Some(handle) = Handle::share(&self.pool, path) else {
            return unlink();
        };
        let is_pinned = self.pool.may_pin();
        // Hold the descriptor, so that it is not closed before it is pinned.
        let descriptor = is_pinned.then(|| self.pool.reopen(&handle.entry, path));
        unlink()?;
        let is_pinned = matches!(descriptor, Some(Ok(_)));
        self.pool.table().unlink(handle.entry.id, is_pinned);
        Ok(())
    }
}

// A default method would hide that of the wrapped disk.
#[warn(clippy::missing_trait_methods)]
impl Disk for BudgetedDisk {
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        let _claim = self.pool.claim(&[path]);
        let handle = match Handle::share(&self.pool, path) {
            Some(handle) => handle,
            None => Handle::open(&self.pool, path, create)?,
        };
        Ok(Arc::new(handle))
    }

    fn read_direct(&self, path: &Path, len: usize, position: u64) -> io::Result<Bytes> {
        self.pool
            .retry(|disk| disk.read_direct(path, len, position))
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        self.pool.disk.exists(path)
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<(String, bool)>> {
        self.pool.retry(|disk| disk.list(dir))
    }

    fn list_with_suffix(&self, dir: &Path, suffix: &str) -> io::Result<Vec<(String, bool)>> {
        self.pool.retry(|disk| disk.list_with_suffix(dir, suffix))
    }

    fn create_dir_all(&self, dir: &Path) -> io::Result<()> {
        self.pool.disk.create_dir_all(dir)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let _claim = self.pool.claim(&[from, to]);
        self.unlink_with(to, || self.pool.disk.rename(from, to))?;
        self.pool.table().rename(from, to);
        Ok(())
    }

    fn link(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.pool.disk.link(from, to)
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        let _claim = self.pool.claim(&[path]);
        self.unlink_with(path, || self.pool.disk.remove_file(path))
    }

    fn remove_unused_file(&self, path: &Path) -> io::Result<()> {
        let _claim = self.pool.claim(&[path]);
        self.unlink_with(path, || self.pool.disk.remove_unused_file(path))
    }

    fn remove_dir(&self, path: &Path) -> io::Result<()> {
        self.pool.disk.remove_dir(path)
    }

    fn link_target(&self, path: &Path) -> Option<PathBuf> {
        self.pool.disk.link_target(path)
    }

    fn remove_link(&self, path: &Path) -> io::Result<()> {
        self.pool.disk.remove_link(path)
    }

    fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        // This never repeats a failed sync: only opening the directory can lack a descriptor.
        self.pool.retry(|disk| disk.sync_dir(dir))
    }

    fn space(&self) -> io::Result<DiskSpace> {
        self.pool.disk.space()
    }

    fn file_systems(&self) -> io::Result<Vec<FileSystem>> {
        self.pool.disk.file_systems()
    }

    fn descriptor_shortage(&self) -> DescriptorShortage {
        self.pool.shortage()
    }

    fn on_early_sync_failure(&self, callback: SyncFailureCallback) {
        self.pool.on_early_sync_failure(callback);
    }
}
