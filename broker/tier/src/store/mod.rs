//! The tier's object store abstraction: one small trait that lets the simulator run the production
//! code.

mod fs;
mod key;
mod object;
mod remedy;
pub mod sim;
pub mod suite;

pub use fs::{FsHost, FsStore, InlineHost};
pub use object::{ChecksumObserver, ObjectStore, StoreFault, WriteOptions};
pub use remedy::with_remedy;

use std::ops::Range;

use async_trait::async_trait;
use bytes::Bytes;

use crate::limits::LIST_PAGE_SIZE;

/// An object store. It has no retries or timeouts: the broker's async shell adds those, or the
/// caller retries later.
///
/// An error does not mean that the request had no effect: a failed put may have been applied, or
/// may still be applied later. Keys are therefore either never reused ([`Store::create`]), or
/// claimed once by the first writer ([`Store::put_if_absent`]).
#[async_trait]
pub trait Store: Send + Sync + 'static {
    /// Starts a new object. Nothing is visible under the key until [`ObjectWriter::close`] has
    /// returned.
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError>;

    /// Durably writes a small object, or fails with [`StoreErrorKind::Exists`] if the key is taken.
    /// If a lower layer retries requests, `Exists` may refer to this call's own write.
    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError>;

    /// Durably writes a small object under a key that is never used for other bytes. Unlike this
    /// default, an object store then sends no condition, which on Google saves a round trip.
    async fn put(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        match self.put_if_absent(key, bytes).await {
            // An earlier attempt of this request has succeeded.
            Err(error) if error.kind == StoreErrorKind::Exists => Ok(()),
            result => result,
        }
    }

    /// Reads a range of an object. The result is shorter only at the object's end, and empty past
    /// it.
    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError>;

    /// Returns an object's metadata.
    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError>;

    /// Recursively lists at most `limit` objects whose key starts with `prefix` and sorts after
    /// `after`, in key order. May lag behind writes and deletions.
    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError>;

    /// Returns the sorted names directly under `prefix` that contain objects. `prefix` must be
    /// empty or end with a slash. A store with real directories may also return empty ones.
    async fn directories(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let mut names = Vec::new();
        let mut after: Option<String> = None;
        while let Some(first) = self.list(prefix, after.as_deref(), 1).await?.pop() {
            let rest = first.key.strip_prefix(prefix).unwrap_or_default();
            match rest.split_once('/') {
                // `0` is the character after `/`, so this skips the whole directory.
                Some((name, _)) => {
                    after = Some(format!("{prefix}{name}0"));
                    names.push(name.to_owned());
                }
                None => after = Some(first.key),
            }
        }
        names.sort_unstable();
        Ok(names)
    }

    /// Deletes an object. A missing object is not an error.
    async fn delete(&self, key: &str) -> Result<(), StoreError>;
}

/// An object being written. Dropping it aborts the write.
#[async_trait]
pub trait ObjectWriter: Send {
    /// Appends bytes.
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError>;

    /// Makes the object visible and durable. Returns its CRC-32C if the store has computed that from
    /// the bytes that it holds.
    async fn close(self: Box<Self>) -> Result<Option<u32>, StoreError>;

    /// Aborts the write and discards its data, as far as the store allows.
    async fn abort(self: Box<Self>) -> Result<(), StoreError>;
}

/// The metadata of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ObjectMeta {
    pub size_bytes: u64,
    /// Modification time by the store's clock, in milliseconds since the Unix epoch, accurate to at
    /// least a second. `None` if the store does not report it.
    pub modified_ms: Option<i64>,
}

/// An entry of a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedObject {
    pub key: String,
    pub meta: ObjectMeta,
}

/// The error of a failed store request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{action} {key}: {detail}")]
pub struct StoreError {
    pub kind: StoreErrorKind,
    /// The failed operation, as a verb.
    pub action: &'static str,
    pub key: String,
    /// The store's message. Never contains a credential.
    pub detail: String,
}

impl StoreError {
    /// Creates an error. `detail` must not contain a credential.
    pub fn new(
        kind: StoreErrorKind,
        action: &'static str,
        key: &str,
        detail: impl Into<String>,
    ) -> StoreError {
        let (key, detail) = (key.to_owned(), detail.into());
        StoreError {
            kind,
            action,
            key,
            detail,
        }
    }

    /// Returns whether a retry may succeed without an operator's action.
    pub fn is_transient(&self) -> bool {
        use StoreErrorKind::{Full, Throttled, Unavailable};
        matches!(self.kind, Throttled | Unavailable | Full)
    }

    /// Returns whether the store is unusable until an operator changes it or its URL.
    pub fn is_permanent(&self) -> bool {
        use StoreErrorKind::{NoStore, Unsupported};
        matches!(self.kind, NoStore | Unsupported)
    }
}

/// Categories of store errors that are handled differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreErrorKind {
    /// There is no such object.
    NotFound,
    /// The key is taken.
    Exists,
    /// The store is rate-limiting requests.
    Throttled,
    /// No response, a timeout, or a server error.
    Unavailable,
    /// The store is out of space. Deletions may free some.
    Full,
    /// The credentials lack permission, are wrong, or are missing.
    Denied,
    /// The bucket does not exist, or the endpoint is not an object store.
    NoStore,
    /// The store does not support the operation.
    Unsupported,
    /// Any other error of a single object or request.
    Other,
}

impl StoreErrorKind {
    /// Returns a stable label for metrics.
    pub fn reason(self) -> &'static str {
        match self {
            StoreErrorKind::NotFound => "not_found",
            StoreErrorKind::Exists => "exists",
            StoreErrorKind::Throttled => "throttled",
            StoreErrorKind::Unavailable => "unavailable",
            StoreErrorKind::Full => "full",
            StoreErrorKind::Denied => "denied",
            StoreErrorKind::NoStore => "no_store",
            StoreErrorKind::Unsupported => "unsupported",
            StoreErrorKind::Other => "other",
        }
    }
}

/// Lists all keys under a prefix, page by page.
pub(crate) async fn list_all(store: &dyn Store, prefix: &str) -> Result<Vec<String>, StoreError> {
    let mut keys: Vec<String> = Vec::new();
    loop {
        let listed = store
            .list(prefix, keys.last().map(String::as_str), LIST_PAGE_SIZE)
            .await?;
        let more = listed.len() >= LIST_PAGE_SIZE;
        keys.extend(listed.into_iter().map(|listed| listed.key));
        if !more {
            return Ok(keys);
        }
    }
}
