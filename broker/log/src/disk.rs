//! The engine's disk abstraction: two small traits that let the simulator run the production code.
//!
//! In addition to each method's documentation, this contract holds (`suite.rs` tests both
//! implementations against it):
//!
//! - Paths are relative to the data directory and have only normal components. The root is the
//!   empty path.
//! - A write is visible to every later read through any handle, and survives a process crash.
//! - It survives power loss only after [`DiskFile::sync`] of the file and [`Disk::sync_dir`] of
//!   every directory on its path whose entries changed (creation, rename, removal).
//! - After a failed `sync`, durability is unknown, even if a later one succeeds: the kernel may
//!   have dropped the pages and marked them clean. Callers never retry.
//! - A removed or renamed file stays usable through its open handles.
//!
//! Only a real disk can have symbolic links. A link counts as the file or directory that it leads
//! to, except that a rename or a removal applies to the link itself.

mod budget;
mod os;
mod release;
pub mod sim;
pub mod suite;

pub use budget::{BudgetedDisk, DescriptorShortage};
pub use os::OsDisk;

use bytes::Bytes;
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// A data directory.
pub trait Disk: Send + Sync + 'static {
    /// Opens a file for reading and writing. With `create`, creates it if absent (durable only
    /// after `sync_dir` of the parent). The parent must exist.
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>>;
    /// Reads up to `len` bytes of a file from the device: fewer only at the end of the file. Sees
    /// unsynced writes too. Unlike this default, [`OsDisk`] leaves the page cache as it is.
    fn read_direct(&self, path: &Path, len: usize, position: u64) -> io::Result<Bytes> {
        let mut bytes = vec![0; len];
        let file = self.open(path, false)?;
        let read = file.read_at_uncached(&mut bytes, position)?;
        bytes.truncate(read);
        Ok(bytes.into())
    }
    /// Whether a file or directory of that name exists.
    fn exists(&self, path: &Path) -> io::Result<bool>;
    /// Returns the sorted entries of a directory: each name, and whether it is a directory.
    fn list(&self, dir: &Path) -> io::Result<Vec<(String, bool)>>;
    /// Like `list`, for the names that end with `suffix`.
    fn list_with_suffix(&self, dir: &Path, suffix: &str) -> io::Result<Vec<(String, bool)>> {
        let mut entries = self.list(dir)?;
        entries.retain(|(name, _)| name.ends_with(suffix));
        Ok(entries)
    }
    /// Creates a directory and its ancestors, unless they exist. Each is durable after `sync_dir`
    /// of its parent.
    fn create_dir_all(&self, dir: &Path) -> io::Result<()>;
    /// Renames a file or directory, replacing a file that has the new name.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Creates a hard link. Fails with `AlreadyExists` if `to` exists, and leaves it unchanged. The
    /// link is durable after `sync_dir` of its parent. Exactly one of several concurrent callers
    /// succeeds.
    fn link(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Unlinks a file. Its contents are deleted with the last link.
    fn remove_file(&self, path: &Path) -> io::Result<()>;
    /// Like `remove_file`, for a large file that has no readers. Unlike this default, [`OsDisk`]
    /// frees its space in the background, so that other files can be synced meanwhile.
    fn remove_unused_file(&self, path: &Path) -> io::Result<()> {
        self.remove_file(path)
    }
    /// Removes an empty directory.
    fn remove_dir(&self, path: &Path) -> io::Result<()>;
    /// Returns the target of `path` if that is a symbolic link.
    fn link_target(&self, path: &Path) -> Option<PathBuf>;
    /// Removes a symbolic link to a directory. The directory stays if an operator has created it.
    fn remove_link(&self, path: &Path) -> io::Result<()> {
        self.remove_file(path)
    }
    /// Makes the entries of a directory durable (not the contents of the files in it).
    fn sync_dir(&self, dir: &Path) -> io::Result<()>;
    /// Returns the total and free space of the data directory's file system. If links lead to
    /// further ones, returns those of the one with the least free space.
    fn space(&self) -> io::Result<DiskSpace>;
    /// Measures each file system that [`Disk::space`] considers. The data directory's own is first.
    fn file_systems(&self) -> io::Result<Vec<FileSystem>> {
        let space = self.space()?;
        Ok(vec![FileSystem { link: None, space }])
    }
    /// Only a [`BudgetedDisk`] counts shortages.
    fn descriptor_shortage(&self) -> DescriptorShortage {
        DescriptorShortage::default()
    }
    /// A [`BudgetedDisk`] syncs files on its own, to close them. This registers the one callback
    /// for a past or future failure of such a sync.
    fn on_early_sync_failure(&self, _callback: SyncFailureCallback) {}
}

/// Receives the reason of a failed sync, possibly more than once. It may use the disk.
pub type SyncFailureCallback = Box<dyn Fn(&str) + Send + Sync>;

/// Total and available space of a file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpace {
    pub total_bytes: u64,
    /// Bytes that an unprivileged process can still allocate.
    pub free_bytes: u64,
}

/// A file system that holds a part of the data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileSystem {
    /// A symbolic link that leads to it, or `None` for the data directory's own.
    pub link: Option<PathBuf>,
    pub space: DiskSpace,
}

/// The stages in which a file's unsynced bytes are sent to the device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteBack {
    Start,
    /// Waits for the writes that have been started.
    Wait,
}

/// An open file. Positions are byte offsets from its start.
#[expect(clippy::len_without_is_empty, reason = "no caller needs `is_empty`")]
pub trait DiskFile: Send + Sync + 'static {
    /// Reads up to `buf.len()` bytes: fewer only at the end of the file, and 0 past it.
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize>;
    /// Like `read_at`, but reads up to `len` bytes into a new buffer. Where possible the buffer is
    /// not zeroed first, which saves about 10% on large reads.
    fn read_vec(&self, len: usize, position: u64) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; len];
        let read = self.read_at(&mut bytes, position)?;
        bytes.truncate(read);
        Ok(bytes)
    }
    /// Like `read_at`, but reads only from the page cache. Fails with `WouldBlock` instead of
    /// waiting for the device.
    fn read_at_nowait(&self, buf: &mut [u8], position: u64) -> io::Result<usize>;
    /// Like `read_at`, but bypasses the page cache, so that recovery sees the device's contents and
    /// not what a failed write-back left in memory. Call it after a `sync`: dirty pages are still
    /// read from memory. Only Linux can bypass the cache.
    fn read_at_uncached(&self, buf: &mut [u8], position: u64) -> io::Result<usize>;
    /// Writes all slices consecutively. After an error, any part of them may have been written.
    fn write_at(&self, slices: &[&[u8]], position: u64) -> io::Result<()>;
    /// Makes the contents and length durable (`fdatasync`, or `F_FULLFSYNC` on macOS). A failure is
    /// reported to all concurrent callers.
    fn sync(&self) -> io::Result<()>;
    /// Prepares a `sync`, and makes nothing durable. An error counts as a failed `sync`. Only Linux
    /// needs more than this default.
    fn write_back(&self, _stage: WriteBack) -> io::Result<()> {
        Ok(())
    }
    /// Sets the length. Added bytes are zero.
    fn truncate(&self, len: u64) -> io::Result<()>;
    fn len(&self) -> io::Result<u64>;
    /// Preallocates the file to at least `len` bytes, so that a sync need not write metadata. Added
    /// bytes are zero. Best effort: if the file system does not support it, the call succeeds and
    /// the length is unchanged. A full file system is an error.
    fn allocate(&self, len: u64) -> io::Result<()>;
}

/// Creates a directory and its ancestors, and makes each durable.
pub(crate) fn create_dir_all_synced(disk: &dyn Disk, dir: &Path) -> io::Result<()> {
    disk.create_dir_all(dir)?;
    // Sync from the root down, so that every durable entry has a durable parent. Existing
    // directories are synced too: they may have been created but never synced.
    let ancestors: Vec<&Path> = dir.ancestors().skip(1).collect();
    ancestors
        .into_iter()
        .rev()
        .try_for_each(|parent| disk.sync_dir(parent))
}

/// Rejects a path that could escape the data directory. Defense in depth: our paths contain no
/// client-chosen names.
fn check_path(path: &Path) -> io::Result<()> {
    if path
        .components()
        .all(|part| matches!(part, Component::Normal(_)))
    {
        return Ok(());
    }
    let message = format!("{} is not a path within the data directory", path.display());
    Err(io::Error::new(io::ErrorKind::InvalidInput, message))
}
