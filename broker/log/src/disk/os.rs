//! The real file system. This is the only module in the crate that uses `std::fs`.
#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "the only module allowed to use the file system"
)]

mod links;
#[cfg(target_os = "linux")]
mod linux;
mod mounts;
mod space;
mod syscalls;
#[cfg(target_os = "linux")]
mod write_back;

use super::release::Unlinked;
use super::{Disk, DiskFile, DiskSpace, FileSystem, WriteBack, check_path};
use crate::layout::PathKind;
use bytes::Bytes;
use rustix::buffer::spare_capacity;
use rustix::fs::{FlockOperation, Mode, OFlags};
use rustix::io::{Errno, retry_on_intr};
use space::LinkedDevices;
use std::fs::File;
use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use syscalls::SYSCALLS;

/// Name of the empty lock file in the data directory.
const LOCK_FILE: &str = "LOCK";

/// Maximum slices per `pwritev` call; `IOV_MAX` is 1024 on Linux and macOS.
const SLICES_PER_WRITE_MAX: usize = 1024;

/// A directory on the real file system. A data directory stays locked while this value lives; a
/// shared directory is not locked.
pub struct OsDisk {
    root: PathBuf,
    /// Holds the lock. The kernel releases it when the process exits for any reason.
    lock: Option<File>,
    linked: LinkedDevices,
}

impl OsDisk {
    /// Opens a data directory, creating it if absent. Fails with `ResourceBusy` if another process
    /// has it open. Also fails if a symbolic link seems to lead to a disk that is not mounted.
    pub fn open(root: &Path) -> io::Result<OsDisk> {
        let root = create_root(root)?;
        let links = links::find(&root, PathKind::Root)?;
        let lock = open_file(&root.join(LOCK_FILE), true)?;
        match retry_on_intr(|| rustix::fs::flock(&lock, FlockOperation::NonBlockingLockExclusive)) {
            Ok(()) => {
                let mut disk = OsDisk {
                    root,
                    lock: Some(lock),
                    linked: LinkedDevices::default(),
                };
                mounts::check_and_record(&disk, &links)?;
                disk.linked = LinkedDevices::of(&disk.root, links)?;
                Ok(disk)
            }
            Err(Errno::WOULDBLOCK) => Err(io::Error::new(
                io::ErrorKind::ResourceBusy,
                format!(
                    "data directory {} is in use by another broker",
                    root.display()
                ),
            )),
            Err(error) => Err(error.into()),
        }
    }

    /// Opens a directory that other processes use concurrently, such as a tier shared by several
    /// brokers, creating it if absent. Takes no lock and creates no lock file: writers avoid
    /// conflicts by using unique names.
    pub fn open_shared(root: &Path) -> io::Result<OsDisk> {
        Ok(OsDisk {
            root: create_root(root)?,
            lock: None,
            linked: LinkedDevices::default(),
        })
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        check_path(path)?;
        Ok(self.root.join(path))
    }
}

impl Drop for OsDisk {
    fn drop(&mut self) {
        // Closing the file is not enough: a child process shares the lock between fork and exec.
        if let Some(lock) = &self.lock {
            let _ = rustix::fs::flock(lock, FlockOperation::Unlock);
        }
    }
}

/// Durably creates the directory if absent and returns its absolute path.
fn create_root(root: &Path) -> io::Result<PathBuf> {
    let root = std::path::absolute(root)?;
    root.ancestors().try_for_each(links::check_target)?;
    let missing_count = root.ancestors().take_while(|dir| !dir.exists()).count();
    std::fs::create_dir_all(&root)?;
    // A new directory becomes durable when its parent is synced.
    for parent in root.ancestors().skip(1).take(missing_count) {
        syscalls::sync_all(File::open(parent)?)?;
    }
    Ok(root)
}

fn open_file(path: &Path, create: bool) -> io::Result<File> {
    let flags = OFlags::RDWR | OFlags::CLOEXEC;
    let flags = if create {
        flags | OFlags::CREATE
    } else {
        flags
    };
    // Records must not be world-readable.
    let mode = Mode::RUSR | Mode::WUSR | Mode::RGRP;
    Ok(File::from(retry_on_intr(|| {
        rustix::fs::open(path, flags, mode)
    })?))
}

impl Disk for OsDisk {
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(OsFile {
            file: open_file(&self.resolve(path)?, create)?,
            sync_has_failed: Mutex::new(false),
        }))
    }

    fn read_direct(&self, path: &Path, len: usize, position: u64) -> io::Result<Bytes> {
        match SYSCALLS.read_direct(&self.resolve(path)?, len, position)? {
            Some(bytes) => Ok(bytes),
            None => Ok(self.open(path, false)?.read_vec(len, position)?.into()),
        }
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        self.resolve(path)?.try_exists()
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<(String, bool)>> {
        let mut names = Vec::new();
        for entry in std::fs::read_dir(self.resolve(dir)?)? {
            let entry = entry?;
            // Our names are all ASCII, so a lossy conversion only affects foreign files, which just
            // need to be listed.
            let name = entry.file_name().to_string_lossy().into_owned();
            let file_type = entry.file_type()?;
            let is_dir = file_type.is_dir() || (file_type.is_symlink() && entry.path().is_dir());
            names.push((name, is_dir));
        }
        names.sort();
        Ok(names)
    }

    fn create_dir_all(&self, dir: &Path) -> io::Result<()> {
        std::fs::create_dir_all(self.resolve(dir)?)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        links::rename(&self.root, &self.resolve(from)?, &self.resolve(to)?)
    }

    fn link(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::hard_link(self.resolve(from)?, self.resolve(to)?)
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        std::fs::remove_file(self.resolve(path)?)
    }

    fn remove_unused_file(&self, path: &Path) -> io::Result<()> {
        let path = self.resolve(path)?;
        let dir = File::open(path.parent().unwrap_or(&self.root));
        let file = open_file(&path, false);
        std::fs::remove_file(&path)?;
        if let (Ok(file), Ok(dir)) = (file, dir) {
            Unlinked { file, dir }.release_in_background();
        }
        Ok(())
    }

    fn remove_dir(&self, path: &Path) -> io::Result<()> {
        std::fs::remove_dir(self.resolve(path)?)
    }

    fn link_target(&self, path: &Path) -> Option<PathBuf> {
        std::fs::read_link(self.resolve(path).ok()?).ok()
    }

    fn remove_link(&self, path: &Path) -> io::Result<()> {
        links::remove(&self.resolve(path)?)
    }

    fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let path = self.resolve(dir)?;
        let dir = retry_on_intr(|| rustix::fs::open(&path, flags, Mode::empty()))?;
        syscalls::sync_all(dir)
    }

    fn space(&self) -> io::Result<DiskSpace> {
        let spaces = self.file_systems()?.into_iter().map(|it| it.space);
        let fullest = spaces.min_by_key(|space| space.free_bytes);
        Ok(fullest.expect("the root is always measured"))
    }

    fn file_systems(&self) -> io::Result<Vec<FileSystem>> {
        self.linked.measure(&self.root)
    }
}

struct OsFile {
    file: File,
    /// Whether a sync has failed. The kernel reports a write-back failure only once, so with two
    /// concurrent syncs one would succeed although data was lost. This mutex therefore serializes
    /// syncs, and after the first failure every later sync fails too.
    sync_has_failed: Mutex<bool>,
}

impl OsFile {
    /// Runs a call through which the kernel may report a failed write-back.
    fn run_sync_call(&self, call: impl FnOnce(&File) -> io::Result<()>) -> io::Result<()> {
        let failed = self.sync_has_failed.lock();
        let mut failed = failed.unwrap_or_else(PoisonError::into_inner);
        if *failed {
            return Err(io::Error::other("an earlier sync of this file failed"));
        }
        // Never retry, not even on EINTR: after a failure the pages may be marked clean.
        let result = call(&self.file);
        *failed = result.is_err();
        result
    }
}

impl DiskFile for OsFile {
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        let mut done = 0;
        while let Some(rest) = buf.get_mut(done..).filter(|rest| !rest.is_empty()) {
            match retry_on_intr(|| {
                rustix::io::pread(&self.file, &mut *rest, position + done as u64)
            })? {
                0 => break,
                read => done += read,
            }
        }
        Ok(done)
    }

    fn read_vec(&self, len: usize, position: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::with_capacity(len);
        while bytes.len() < len {
            let at = position + bytes.len() as u64;
            let read =
                retry_on_intr(|| rustix::io::pread(&self.file, spare_capacity(&mut bytes), at))?;
            if read == 0 {
                break;
            }
        }
        // The capacity may exceed `len`, so more may have been read.
        bytes.truncate(len);
        Ok(bytes)
    }

    fn read_at_nowait(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        SYSCALLS.read_nowait(&self.file, buf, position)
    }

    fn read_at_uncached(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        SYSCALLS.evict(&self.file)?;
        self.read_at(buf, position)
    }

    fn write_at(&self, slices: &[&[u8]], mut position: u64) -> io::Result<()> {
        let mut slices: Vec<IoSlice<'_>> = slices.iter().map(|slice| IoSlice::new(slice)).collect();
        let mut rest = slices.as_mut_slice();
        // Skip leading empty slices, so that an empty `rest` means everything is written.
        IoSlice::advance_slices(&mut rest, 0);
        while !rest.is_empty() {
            let chunk = rest.get(..SLICES_PER_WRITE_MAX).unwrap_or(rest);
            match retry_on_intr(|| rustix::io::pwritev(&self.file, chunk, position))? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                written => {
                    position += written as u64;
                    IoSlice::advance_slices(&mut rest, written);
                }
            }
        }
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.run_sync_call(|file| SYSCALLS.sync_data(file))
    }

    fn write_back(&self, stage: WriteBack) -> io::Result<()> {
        self.run_sync_call(|file| SYSCALLS.write_back(file, stage))
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        Ok(retry_on_intr(|| rustix::fs::ftruncate(&self.file, len))?)
    }

    fn len(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn allocate(&self, len: u64) -> io::Result<()> {
        if len == 0 {
            return Ok(());
        }
        SYSCALLS.allocate(&self.file, len)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::suite;
    use std::cell::Cell;

    #[test]
    fn os_disk_satisfies_the_contract() {
        let dir = tempfile::tempdir().unwrap();
        let created = Cell::new(0);
        suite::run(|| {
            created.set(created.get() + 1);
            OsDisk::open(&dir.path().join(format!("data/{}", created.get()))).unwrap()
        });
    }

    #[test]
    fn all_syncs_fail_after_a_failed_sync() {
        // A pipe cannot be synced.
        let (reader, _writer) = io::pipe().unwrap();
        let file = OsFile {
            file: File::from(std::os::fd::OwnedFd::from(reader)),
            sync_has_failed: Mutex::new(false),
        };
        let first = file.sync().unwrap_err();
        assert!(first.raw_os_error().is_some(), "{first}");
        let second = file.sync().unwrap_err();
        assert_eq!(second.to_string(), "an earlier sync of this file failed");
    }

    #[test]
    fn two_brokers_never_share_a_data_directory() {
        let dir = tempfile::tempdir().unwrap();
        let first = OsDisk::open(dir.path()).unwrap();
        let error = OsDisk::open(dir.path())
            .err()
            .expect("the second open is rejected");
        assert_eq!(error.kind(), io::ErrorKind::ResourceBusy);
        assert_eq!(
            error.to_string(),
            format!(
                "data directory {} is in use by another broker",
                dir.path().display()
            )
        );
        drop(first);
        OsDisk::open(dir.path()).unwrap();
    }

    #[test]
    fn a_descriptor_that_a_child_inherited_does_not_keep_the_lock() {
        let dir = tempfile::tempdir().unwrap();
        let disk = OsDisk::open(dir.path()).unwrap();
        let _inherited = disk.lock.as_ref().unwrap().try_clone().unwrap();
        drop(disk);
        OsDisk::open(dir.path()).unwrap();
    }

    #[test]
    fn a_shared_directory_is_created_and_opened_concurrently_without_a_lock_file() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("no/tier/yet");
        let first = OsDisk::open_shared(&root).unwrap();
        let second = OsDisk::open_shared(&root).unwrap();
        assert_eq!(first.list(Path::new("")).unwrap(), []);
        first.open(Path::new("f"), true).unwrap();
        second.link(Path::new("f"), Path::new("g")).unwrap();
        assert!(first.exists(Path::new("g")).unwrap());
        let _owned = OsDisk::open(&root).unwrap();
        OsDisk::open_shared(&root).unwrap();
    }

    #[test]
    fn a_shared_directory_satisfies_the_contract() {
        let dir = tempfile::tempdir().unwrap();
        let created = Cell::new(0);
        suite::run(|| {
            created.set(created.get() + 1);
            OsDisk::open_shared(&dir.path().join(format!("tier/{}", created.get()))).unwrap()
        });
    }
}
