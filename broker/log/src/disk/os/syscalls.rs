//! The file system calls that differ between platforms.

use crate::disk::WriteBack;
use bytes::Bytes;
use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::path::Path;
use std::sync::LazyLock;

/// The calls for this platform. With the environment variable `PORTABLE_DISK_IO` set, a debug build
/// on Linux uses the portable calls, so that the code for macOS can be tested.
pub(super) static SYSCALLS: LazyLock<&dyn Syscalls> = LazyLock::new(|| {
    #[cfg(target_os = "linux")]
    if !cfg!(debug_assertions) || std::env::var_os("PORTABLE_DISK_IO").is_none() {
        return &super::linux::Linux;
    }
    &Portable
});

pub(super) trait Syscalls: Sync {
    /// Makes the contents and length durable. Never retries.
    fn sync_data(&self, file: &File) -> io::Result<()>;
    /// Sends dirty pages to the device, if that is supported. Never retries.
    fn write_back(&self, file: &File, stage: WriteBack) -> io::Result<()>;
    /// Reads directly from the device, bypassing the page cache. Returns `None` if that is not
    /// supported.
    fn read_direct(&self, path: &Path, len: usize, position: u64) -> io::Result<Option<Bytes>>;
    /// Fails with `WouldBlock` unless the bytes are known to be cached.
    fn read_nowait(&self, file: &File, buf: &mut [u8], position: u64) -> io::Result<usize>;
    /// Drops the file's clean pages from the page cache, if that is supported.
    fn evict(&self, file: &File) -> io::Result<()>;
    /// Extends the file with reserved blocks, if that is supported.
    fn allocate(&self, file: &File, len: u64) -> io::Result<()>;
}

/// Makes a file or directory durable. Never retries.
pub(super) fn sync_all(file: impl AsFd) -> io::Result<()> {
    // On macOS, `fsync` leaves the data in the drive's cache.
    #[cfg(target_vendor = "apple")]
    use rustix::fs::fcntl_fullfsync as fsync;
    #[cfg(not(target_vendor = "apple"))]
    use rustix::fs::fsync;

    Ok(fsync(file)?)
}

/// The calls for platforms other than Linux. They offer no control over the page cache.
struct Portable;

impl Syscalls for Portable {
    fn sync_data(&self, file: &File) -> io::Result<()> {
        sync_all(file)
    }

    fn write_back(&self, _: &File, _: WriteBack) -> io::Result<()> {
        Ok(())
    }

    fn read_direct(&self, _: &Path, _: usize, _: u64) -> io::Result<Option<Bytes>> {
        Ok(None)
    }

    fn read_nowait(&self, _: &File, _: &mut [u8], _: u64) -> io::Result<usize> {
        Err(io::ErrorKind::WouldBlock.into())
    }

    fn evict(&self, _: &File) -> io::Result<()> {
        Ok(())
    }

    fn allocate(&self, _: &File, _: u64) -> io::Result<()> {
        // Do not preallocate: on macOS, rustix's `fallocate` would truncate a longer file.
        Ok(())
    }
}
