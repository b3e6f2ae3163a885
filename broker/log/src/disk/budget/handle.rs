//! An open file that borrows a descriptor for each call.

use super::file::Descriptor;
use super::pool::Pool;
use super::table::Entry;
use crate::{DiskFile, WriteBack};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// All handles of a file share one descriptor. A sync through any of them thus reports the failed
/// write-backs of all.
pub(super) struct Handle {
    pool: Arc<Pool>,
    pub(super) entry: Entry,
}

impl Handle {
    /// Opens a file that has no handle. The caller has claimed the path.
    pub(super) fn open(pool: &Arc<Pool>, path: &Path, create: bool) -> io::Result<Handle> {
        let descriptor = pool.open(path, create)?;
        let entry = pool.table().insert(path, descriptor);
        let pool = Arc::clone(pool);
        Ok(Handle { pool, entry })
    }

    /// Returns another handle of a file that has one. The caller has claimed the path.
    pub(super) fn share(pool: &Arc<Pool>, path: &Path) -> Option<Handle> {
        let entry = pool.table().add_handle(path)?;
        let pool = Arc::clone(pool);
        Some(Handle { pool, entry })
    }

    fn descriptor(&self) -> io::Result<Descriptor> {
        let removed = || io::Error::new(io::ErrorKind::NotFound, "the file was removed");
        self.pool.descriptor(&self.entry)?.ok_or_else(removed)
    }

    fn modify(&self, change: impl FnOnce(&dyn DiskFile) -> io::Result<()>) -> io::Result<()> {
        let descriptor = self.descriptor()?;
        let result = change(&*descriptor);
        // A failed call may have changed the file too.
        self.entry.file.count_write();
        result
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        // The descriptor closes with `self.entry`, after the table is unlocked. Closing a large,
        // removed file is slow.
        self.pool.table().remove_handle(self.entry.id);
    }
}

impl DiskFile for Handle {
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.descriptor()?.read_at(buf, position)
    }

    fn read_vec(&self, len: usize, position: u64) -> io::Result<Vec<u8>> {
        self.descriptor()?.read_vec(len, position)
    }

    fn read_at_nowait(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        // Opening a closed file may wait for the device.
        let descriptor = self.entry.file.descriptor();
        let descriptor = descriptor.ok_or(io::ErrorKind::WouldBlock)?;
        descriptor.read_at_nowait(buf, position)
    }

    fn read_at_uncached(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.descriptor()?.read_at_uncached(buf, position)
    }

    fn write_at(&self, slices: &[&[u8]], position: u64) -> io::Result<()> {
        self.modify(|file| file.write_at(slices, position))
    }

    fn sync(&self) -> io::Result<()> {
        let file = &self.entry.file;
        if !file.is_closed_and_synced()
            && let Some(descriptor) = self.pool.descriptor(&self.entry)?
        {
            file.sync(&descriptor)?;
        }
        file.check_no_sync_failed()
    }

    fn write_back(&self, stage: WriteBack) -> io::Result<()> {
        // A file is synced before it is closed, so a closed one has nothing to write.
        let descriptor = self.entry.file.descriptor();
        descriptor.map_or(Ok(()), |it| it.write_back(stage))
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        self.modify(|file| file.truncate(len))
    }

    fn len(&self) -> io::Result<u64> {
        self.descriptor()?.len()
    }

    fn allocate(&self, len: u64) -> io::Result<()> {
        self.modify(|file| file.allocate(len))
    }
}
