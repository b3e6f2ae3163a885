//! A directory as an object store: the embedded default, or any file system that several brokers
//! share.
//!
//! An object is written under `tmp/`, synced and hard-linked to its name, and then its directories
//! are synced up to the root. A hard link is used because, unlike a rename, it fails if the name
//! already exists, and it publishes the file atomically. After power loss at any step, the object
//! is either absent or complete.
//!
//! Opening the store removes files under `tmp/` that were last written more than an hour ago. If
//! such a file belongs to a live broker after all, that broker's link fails and so does its upload.
//!
//! A directory is removed with its last object.

mod list;
#[cfg(test)]
mod tests;

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
use bytes::Bytes;
use futures::channel::oneshot;
use headwater_log::{Disk, DiskFile, is_full};
use uuid::Uuid;

use super::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError, StoreErrorKind, key};

/// A temporary file that has not been written for this long is considered abandoned.
const LEFTOVER_AGE_MS: i64 = 60 * 60 * 1000;

/// An upload is synced each time this many bytes have been written. One large sync at the end would
/// delay the log's syncs on the same disk.
const UNSYNCED_BYTES_MAX: u64 = 16 << 20;

/// Maximum number of attempts to link an object into its directory. Concurrent deletions can remove
/// the directory while it is empty, in which case it is created again.
const DIRECTORY_ATTEMPTS_MAX: u32 = 16;

/// The errno for "Permission denied". From `link`, it indicates a problem with directory
/// permissions, never missing support for hard links.
const EACCES: i32 = 13;

/// The services that a file store needs from its runtime.
pub trait FsHost: Send + Sync + 'static {
    /// Runs blocking work, inline or on another thread. The host may also drop the work without
    /// running it, for example at shutdown.
    fn run(&self, work: Box<dyn FnOnce() + Send>);

    /// Returns a file's modification time by the file system's clock, in milliseconds since the
    /// Unix epoch, or `None` if unknown.
    fn modified_ms(&self, path: &Path) -> io::Result<Option<i64>>;
}

/// Returns a file's modification time.
type ModifiedMs = dyn Fn(&Path) -> Option<i64> + Send + Sync;

/// A host that runs work on the calling thread, for simulators, tools and tests.
pub struct InlineHost {
    modified_ms: Box<ModifiedMs>,
}

impl InlineHost {
    /// Creates a host that gets modification times from `modified_ms`.
    pub fn new(modified_ms: impl Fn(&Path) -> Option<i64> + Send + Sync + 'static) -> InlineHost {
        InlineHost {
            modified_ms: Box::new(modified_ms),
        }
    }
}

impl FsHost for InlineHost {
    fn run(&self, work: Box<dyn FnOnce() + Send>) {
        work();
    }

    fn modified_ms(&self, path: &Path) -> io::Result<Option<i64>> {
        Ok((self.modified_ms)(path))
    }
}

/// A directory as an object store. Clones share the same store.
#[derive(Clone)]
pub struct FsStore {
    inner: Arc<Inner>,
}

struct Inner {
    disk: Arc<dyn Disk>,
    host: Arc<dyn FsHost>,
    /// Prefix of temporary file names, unique to this instance of the store.
    instance_id: Uuid,
    temp_file_counter: AtomicU64,
}

impl FsStore {
    /// Opens the store on `disk` and removes the leftovers of crashes. Blocking. `owner` must be
    /// random.
    pub fn open(disk: Arc<dyn Disk>, host: Arc<dyn FsHost>, owner: Uuid) -> FsStore {
        let inner = Inner {
            disk,
            host,
            instance_id: owner,
            temp_file_counter: AtomicU64::new(0),
        };
        // A failed cleanup is not fatal: reads must still work on a full or read-only disk.
        if let Err(error) = inner.clear_leftovers() {
            tracing::info!(%error, "cannot remove leftover temporary files; will retry when the directory is next \
                 opened");
        }
        FsStore {
            inner: Arc::new(inner),
        }
    }

    async fn run<T: Send + 'static>(
        &self,
        action: &'static str,
        key: &str,
        work: impl FnOnce(&Inner) -> io::Result<T> + Send + 'static,
    ) -> Result<T, StoreError> {
        run(&self.inner, action, key, work).await
    }
}

/// Runs blocking work on the host.
async fn run<T: Send + 'static>(
    inner: &Arc<Inner>,
    action: &'static str,
    key: &str,
    work: impl FnOnce(&Inner) -> io::Result<T> + Send + 'static,
) -> Result<T, StoreError> {
    let (done, result) = oneshot::channel();
    let worker = inner.clone();
    inner.host.run(Box::new(move || {
        // The caller may have been cancelled.
        drop(done.send(work(&worker)));
    }));
    match result.await {
        Ok(result) => result.map_err(|error| StoreError::from_io(action, key, &error)),
        Err(_) => {
            let detail = "the work was dropped: the broker is stopping";
            Err(StoreError::new(
                StoreErrorKind::Unavailable,
                action,
                key,
                detail,
            ))
        }
    }
}

impl Inner {
    /// Removes the temporary files of crashed processes. Live processes may share the directory, so
    /// files are selected by their age according to the file system's clock.
    fn clear_leftovers(&self) -> io::Result<()> {
        let directory = Path::new(key::TEMP_DIR);
        self.disk.create_dir_all(directory)?;
        self.disk.sync_dir(Path::new(""))?;
        // Create a file to read the file system's clock.
        let (clock_file, file) = self.create_temporary()?;
        let written = file.write_at(&[b"now"], 0);
        let cleared = written.and_then(|()| self.clear_older_than(&clock_file, directory));
        self.remove_if_exists(&clock_file).and(cleared)
    }

    fn clear_older_than(&self, clock_file: &Path, directory: &Path) -> io::Result<()> {
        let now_ms = self.host.modified_ms(clock_file)?;
        for (name, is_dir) in self.disk.list(directory)? {
            let path = directory.join(name);
            if is_dir || path == clock_file {
                continue;
            }
            let age_ms = match (now_ms, self.host.modified_ms(&path)) {
                (Some(now_ms), Ok(Some(modified_ms))) => now_ms.saturating_sub(modified_ms),
                // The time is unknown, or the file was just removed.
                _ => continue,
            };
            if LEFTOVER_AGE_MS <= age_ms {
                tracing::info!(file = %path.display(), age_ms, "removing a leftover temporary file");
                self.remove_if_exists(&path)?;
            }
        }
        Ok(())
    }

    /// Creates a temporary file for a new object.
    fn create_temporary(&self) -> io::Result<(PathBuf, Arc<dyn DiskFile>)> {
        let number = self.temp_file_counter.fetch_add(1, Ordering::Relaxed);
        let directory = Path::new(key::TEMP_DIR);
        let path = directory.join(format!("{}-{number}", self.instance_id));
        let file = match self.disk.open(&path, true) {
            // The directory could not be created when the store was opened.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.disk.create_dir_all(directory)?;
                self.disk.open(&path, true)?
            }
            opened => opened?,
        };
        Ok((path, file))
    }

    /// Durably links a synced file to its key. Removes the temporary name in any case.
    fn publish(&self, temporary: &Path, key: &str) -> io::Result<()> {
        let path = Path::new(key);
        let published = self.link(temporary, path).and_then(|()| {
            path.ancestors()
                .skip(1)
                .try_for_each(|directory| self.disk.sync_dir(directory))
        });
        // The object is valid even if this fails. A leftover temporary file is removed when the
        // store is next opened.
        if let Err(error) = self.remove_if_exists(temporary) {
            tracing::debug!(file = %temporary.display(), %error, "cannot remove a temporary file");
        }
        published
    }

    fn link(&self, temporary: &Path, path: &Path) -> io::Result<()> {
        let directory = path.parent().unwrap_or(Path::new(""));
        let mut attempts = 0;
        loop {
            self.disk
                .create_dir_all(directory)
                .map_err(map_directory_error)?;
            attempts += 1;
            match self.disk.link(temporary, path) {
                Err(error)
                    if error.kind() == io::ErrorKind::NotFound
                        && attempts < DIRECTORY_ATTEMPTS_MAX
                        && self.disk.exists(temporary)? => {}
                linked => return linked.map_err(map_link_error),
            }
        }
    }

    fn put_if_absent(&self, key: &str, bytes: &[u8]) -> io::Result<()> {
        // Only an optimization to skip the write: the link is the real check.
        if self.disk.exists(Path::new(key)).unwrap_or(false) {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        let (temporary, file) = self.create_temporary()?;
        let written = file.write_at(&[bytes], 0).and_then(|()| file.sync());
        match written {
            Ok(()) => self.publish(&temporary, key),
            Err(error) => {
                drop(self.remove_if_exists(&temporary));
                Err(error)
            }
        }
    }

    fn read(&self, key: &str, range: Range<u64>) -> io::Result<Bytes> {
        let file = self.disk.open(Path::new(key), false)?;
        let end = range.end.min(file.len()?);
        let count = usize::try_from(end.saturating_sub(range.start))
            .map_err(|_| io::ErrorKind::InvalidInput)?;
        Ok(file.read_vec(count, range.start)?.into())
    }

    fn stat(&self, path: &Path) -> io::Result<ObjectMeta> {
        Ok(ObjectMeta {
            size_bytes: self.disk.open(path, false)?.len()?,
            modified_ms: self.host.modified_ms(path)?,
        })
    }

    fn delete(&self, key: &str) -> io::Result<()> {
        let path = Path::new(key);
        match self.disk.remove_file(path) {
            Ok(()) => {}
            Err(error) if is_absent(&error) => return Ok(()),
            Err(error) => return Err(error),
        }
        let directories = path.ancestors().skip(1);
        for (depth, directory) in directories.enumerate() {
            if depth == 0 {
                // Make the deletion durable. Another process may have removed the directory by now.
                match self.disk.sync_dir(directory) {
                    Err(error) if !is_absent(&error) => return Err(error),
                    _ => {}
                }
            }
            // This usually fails because the directory is not empty. An empty directory restored by
            // power loss is harmless.
            if directory == Path::new("") || self.disk.remove_dir(directory).is_err() {
                break;
            }
        }
        Ok(())
    }

    fn remove_if_exists(&self, path: &Path) -> io::Result<()> {
        match self.disk.remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }
}

#[async_trait]
impl Store for FsStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        key::check("create", key)?;
        let (path, file) = self.run("create", key, Inner::create_temporary).await?;
        Ok(Box::new(FsWriter {
            inner: self.inner.clone(),
            key: key.to_owned(),
            file,
            length: 0,
            unsynced_bytes: 0,
            temp_file: TempFile {
                inner: self.inner.clone(),
                path: Some(path),
            },
        }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        key::check("put", key)?;
        let path = key.to_owned();
        self.run("put", key, move |inner| inner.put_if_absent(&path, &bytes))
            .await
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        key::check("read", key)?;
        if range.is_empty() {
            return Ok(Bytes::new());
        }
        let path = key.to_owned();
        self.run("read", key, move |inner| inner.read(&path, range))
            .await
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        key::check("stat", key)?;
        let path = PathBuf::from(key);
        self.run("stat", key, move |inner| inner.stat(&path)).await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let (wanted, after) = (prefix.to_owned(), after.map(str::to_owned));
        self.run("list", prefix, move |inner| {
            inner.list(&wanted, after.as_deref(), limit)
        })
        .await
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        key::check("delete", key)?;
        let path = key.to_owned();
        self.run("delete", key, move |inner| inner.delete(&path))
            .await
    }
}

/// An object being written. `unsynced_bytes <= length`.
struct FsWriter {
    inner: Arc<Inner>,
    key: String,
    file: Arc<dyn DiskFile>,
    length: u64,
    unsynced_bytes: u64,
    temp_file: TempFile,
}

/// The temporary file of an object, removed when this is dropped.
struct TempFile {
    inner: Arc<Inner>,
    path: Option<PathBuf>,
}

impl Drop for TempFile {
    fn drop(&mut self) {
        if let Some(path) = self.path.take() {
            let inner = self.inner.clone();
            let remove = move || drop(inner.remove_if_exists(&path));
            self.inner.host.run(Box::new(remove));
        }
    }
}

#[async_trait]
impl ObjectWriter for FsWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        let (file, position, added) = (self.file.clone(), self.length, bytes.len() as u64);
        let sync = UNSYNCED_BYTES_MAX <= self.unsynced_bytes + added;
        let write = move |_: &Inner| {
            file.write_at(&[&bytes], position)?;
            if sync { file.sync() } else { Ok(()) }
        };
        run(&self.inner, "write", &self.key, write).await?;
        self.length += added;
        self.unsynced_bytes = if sync { 0 } else { self.unsynced_bytes + added };
        Ok(())
    }

    async fn close(mut self: Box<Self>) -> Result<Option<u32>, StoreError> {
        let (file, key, mut temp_file) =
            (self.file.clone(), self.key.clone(), self.temp_file.take());
        let close = move |inner: &Inner| {
            file.sync()?;
            // From here on, `publish` removes the temporary file.
            let Some(temporary) = temp_file.path.take() else {
                return Err(io::ErrorKind::NotFound.into());
            };
            inner.publish(&temporary, &key)
        };
        run(&self.inner, "close", &self.key, close).await?;
        Ok(None)
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        Ok(())
    }
}

impl TempFile {
    fn take(&mut self) -> TempFile {
        TempFile {
            inner: self.inner.clone(),
            path: self.path.take(),
        }
    }
}

fn is_absent(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory | io::ErrorKind::IsADirectory
    )
}

/// Maps a link error to `Unsupported` if the file system has no hard links, which it reports as
/// "not permitted". A directory without write permission gives `EACCES` instead, which may be
/// transient.
fn map_link_error(error: io::Error) -> io::Error {
    let lacks_hard_links = match error.kind() {
        io::ErrorKind::PermissionDenied => error.raw_os_error() != Some(EACCES),
        kind => kind == io::ErrorKind::Unsupported,
    };
    if lacks_hard_links {
        io::Error::new(
            io::ErrorKind::Unsupported,
            format!(
                "the file system does not support hard links ({error}), which stop two brokers \
                 from writing the same object; use a directory on one that does, or an object \
                 store"
            ),
        )
    } else {
        error
    }
}

/// Maps the error that occurs when a directory cannot be created because an object has its name.
/// Left as `AlreadyExists`, it would wrongly suggest that the key being written exists.
fn map_directory_error(error: io::Error) -> io::Error {
    match error.kind() {
        io::ErrorKind::AlreadyExists | io::ErrorKind::NotADirectory => io::Error::new(
            io::ErrorKind::InvalidInput,
            "an object has the name of a directory",
        ),
        _ => error,
    }
}

impl StoreError {
    /// Converts an I/O error on an object in a directory.
    pub fn from_io(action: &'static str, key: &str, error: &io::Error) -> StoreError {
        let kind = match error.kind() {
            io::ErrorKind::NotFound
            | io::ErrorKind::NotADirectory
            | io::ErrorKind::IsADirectory => StoreErrorKind::NotFound,
            io::ErrorKind::AlreadyExists => StoreErrorKind::Exists,
            io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
                StoreErrorKind::Denied
            }
            io::ErrorKind::Unsupported => StoreErrorKind::Unsupported,
            io::ErrorKind::InvalidInput => StoreErrorKind::Other,
            _ if is_full(error) => StoreErrorKind::Full,
            // A failing disk or an unresponsive server: treat it as transient.
            _ => StoreErrorKind::Unavailable,
        };
        StoreError::new(kind, action, key, error.to_string())
    }
}
