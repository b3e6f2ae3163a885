//! Object stores, through opendal: `memory`, `s3`, `gcs`, `azblob`.

mod listings;
#[cfg(test)]
mod tests;

use std::error::Error as _;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use bytes::{BufMut as _, Bytes};
use futures::TryStreamExt as _;
use opendal::options;
use opendal::{ErrorKind, Lister, Metadata, Operator};

use listings::{Listing, ListingCache};

use super::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError, StoreErrorKind, key};
use crate::limits::VERIFY_PIECE_BYTES;

/// opendal's name for Azure Blob Storage.
const AZBLOB: &str = "azblob";

/// Maximum page size of a listing in the supported stores.
const PAGE_OBJECTS_MAX: usize = 1000;

/// Maximum length of a store's error message to keep. Some return whole HTML pages.
const DETAIL_BYTES_MAX: usize = 512;

/// opendal's message for a complete response that has less than the requested range.
const SHORT_READ: &str = "reader got too little data";

/// A function that wraps an opendal `Operator` for one upload. The wrapper puts the CRC-32C that
/// the store reports into the `OnceLock`, because opendal itself discards that checksum.
pub type ChecksumObserver = fn(&Operator, Arc<OnceLock<u32>>) -> Operator;

/// Options for multipart uploads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteOptions {
    /// Part size. A smaller object is sent in one request. S3 and GCS require at least 5 MiB.
    pub chunk_bytes: usize,
    /// Maximum number of parts of one object that are uploaded concurrently. Two more are
    /// buffered in memory.
    pub concurrent: usize,
}

/// An error that concerns the whole store rather than one object. opendal has no error kinds for
/// these, so the transport attaches this type as the source of opendal's error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct StoreFault {
    pub kind: StoreErrorKind,
    /// The store's message. Never contains a credential.
    pub message: String,
}

/// An object store accessed through opendal.
pub struct ObjectStore {
    operator: Operator,
    options: WriteOptions,
    listings: ListingCache,
    observe_checksum: ChecksumObserver,
}

impl ObjectStore {
    /// Wraps an operator that already has its layers. Fails with [`StoreErrorKind::Unsupported`] if
    /// the store lacks what the tier needs: conditional writes, and ordered recursive listings.
    pub fn new(operator: Operator, options: WriteOptions) -> Result<ObjectStore, StoreError> {
        let capability = operator.info().capability();
        let missing = [
            (
                capability.write_with_if_not_exists,
                "put an object only if its key is free",
            ),
            (
                capability.list_with_recursive,
                "list in the order of the keys",
            ),
            (
                capability.read && capability.stat && capability.delete,
                "read and delete",
            ),
        ];
        for (is_supported, feature) in missing {
            if !is_supported {
                let detail = format!(
                    "the store cannot {feature}, so two brokers could overwrite each other's work: \
                     use another kind of store"
                );
                let scheme = operator.info().scheme();
                return Err(StoreError::new(
                    StoreErrorKind::Unsupported,
                    "use store",
                    scheme,
                    detail,
                ));
            }
        }
        Ok(ObjectStore {
            operator,
            options,
            listings: ListingCache::default(),
            observe_checksum: |operator, _| operator.clone(),
        })
    }

    #[must_use]
    pub fn with_checksums(self, observe_checksum: ChecksumObserver) -> ObjectStore {
        ObjectStore {
            observe_checksum,
            ..self
        }
    }

    async fn lister(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> opendal::Result<Lister> {
        let supports_start_after = self.operator.info().capability().list_with_start_after;
        if !supports_start_after && let Some(lister) = self.listings.take(prefix, after) {
            return Ok(lister);
        }
        let limit = match after {
            // This store cannot start a listing after a key, so all earlier keys must be read and
            // skipped. Use the largest page size.
            Some(_) if !supports_start_after => PAGE_OBJECTS_MAX,
            _ => limit.clamp(1, PAGE_OBJECTS_MAX),
        };
        let options = options::ListOptions {
            recursive: true,
            limit: Some(limit),
            start_after: after.filter(|_| supports_start_after).map(str::to_owned),
            ..Default::default()
        };
        self.operator.lister_options(prefix, options).await
    }

    /// Whether a listing entry is a real object. Azure accounts with a hierarchical namespace list
    /// directories as empty objects. Empty objects that Headwater wrote can be told apart because
    /// they have a checksum.
    fn is_object(&self, metadata: &Metadata) -> bool {
        let has_checksum = || metadata.content_md5().is_some_and(|sum| !sum.is_empty());
        metadata.is_file()
            && (self.operator.info().scheme() != AZBLOB
                || metadata.content_length() > 0
                || has_checksum())
    }

    async fn try_read(&self, key: &str, range: Range<u64>) -> opendal::Result<Bytes> {
        let reader = self.operator.reader(key).await?;
        let mut pieces = reader.clone().into_stream(range.clone()).await?;
        let length = range.end - range.start;
        // Allocate in advance only for a short range. A caller that does not know an object's size
        // requests a long range, although the object may be small.
        let mut bytes = Vec::with_capacity(if length <= VERIFY_PIECE_BYTES {
            length as usize
        } else {
            0
        });
        loop {
            match pieces.try_next().await {
                // Copy each piece immediately, so that the connection can reuse its buffer for the
                // next one.
                Ok(Some(piece)) => bytes.put(piece),
                Ok(None) => return Ok(bytes.into()),
                Err(error) => {
                    let object_bytes = reader.metadata().map(Metadata::content_length);
                    let is_at_end = object_bytes == Some(range.start + bytes.len() as u64);
                    return if is_at_end && error.message() == SHORT_READ {
                        Ok(bytes.into())
                    } else {
                        Err(error)
                    };
                }
            }
        }
    }
}

#[async_trait]
impl Store for ObjectStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        key::check("create", key)?;
        let supports_multipart = self.operator.info().capability().write_can_multi;
        if !supports_multipart {
            return Ok(Box::new(BufferedWriter {
                operator: self.operator.clone(),
                key: key.to_owned(),
                bytes: Vec::new(),
            }));
        }
        // No precondition: the key is unique, and a retry must not conflict with its own earlier
        // attempt.
        let options = options::WriteOptions {
            chunk: Some(self.options.chunk_bytes),
            concurrent: self.options.concurrent,
            ..Default::default()
        };
        let checksum = Arc::new(OnceLock::new());
        let writer = (self.observe_checksum)(&self.operator, checksum.clone())
            .writer_options(key, options)
            .await
            .map_err(|error| to_store_error("create", key, &error))?;
        Ok(Box::new(MultipartWriter {
            writer,
            checksum,
            key: key.to_owned(),
        }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        key::check("put", key)?;
        let options = options::WriteOptions {
            if_not_exists: true,
            ..Default::default()
        };
        let put = self.operator.write_options(key, bytes, options).await;
        put.map(drop)
            .map_err(|error| to_store_error("put", key, &error))
    }

    async fn put(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        key::check("put", key)?;
        let put = self.operator.write(key, bytes).await;
        put.map(drop)
            .map_err(|error| to_store_error("put", key, &error))
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        key::check("read", key)?;
        if range.is_empty() {
            return Ok(Bytes::new());
        }
        let error = match self.try_read(key, range.clone()).await {
            Ok(bytes) => return Ok(bytes),
            Err(error) => error,
        };
        if !may_be_past_end(&error) {
            return Err(to_store_error("read", key, &error));
        }
        let size_bytes = self.stat(key).await?.size_bytes;
        if range.end <= size_bytes {
            return Err(to_store_error("read", key, &error));
        }
        if size_bytes <= range.start {
            return Ok(Bytes::new());
        }
        self.try_read(key, range.start..size_bytes)
            .await
            .map_err(|error| to_store_error("read", key, &error))
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        key::check("stat", key)?;
        self.operator
            .stat(key)
            .await
            .map(|metadata| meta(&metadata))
            .map_err(|error| to_store_error("stat", key, &error))
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let list_error = |error: opendal::Error| to_store_error("list", prefix, &error);
        let mut lister = self
            .lister(prefix, after, limit)
            .await
            .map_err(list_error)?;
        let mut listed = Vec::new();
        while listed.len() < limit
            && let Some(entry) = lister.try_next().await.map_err(list_error)?
        {
            // A store without directories may list the directory placeholders of other programs.
            if !self.is_object(entry.metadata()) || !entry.path().starts_with(prefix) {
                continue;
            }
            // Skip earlier keys here if the store cannot start a listing after a key.
            if after.is_some_and(|after| entry.path() <= after) {
                continue;
            }
            listed.push(ListedObject {
                key: entry.path().to_owned(),
                meta: meta(entry.metadata()),
            });
        }
        if !self.operator.info().capability().list_with_start_after
            && listed.len() == limit
            && let Some(last) = listed.last()
        {
            self.listings.insert(Listing {
                prefix: prefix.to_owned(),
                last_key: last.key.clone(),
                lister,
            });
        }
        Ok(listed)
    }

    async fn directories(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let list_error = |error: opendal::Error| to_store_error("list", prefix, &error);
        let mut lister = self.operator.lister(prefix).await.map_err(list_error)?;
        let mut names = Vec::new();
        while let Some(entry) = lister.try_next().await.map_err(list_error)? {
            let name = entry.path().strip_prefix(prefix);
            let name = name.and_then(|name| name.strip_suffix('/'));
            names.extend(name.filter(|name| !name.is_empty()).map(str::to_owned));
        }
        names.sort_unstable();
        Ok(names)
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        key::check("delete", key)?;
        match self.operator.delete(key).await {
            Err(error) if error.kind() != ErrorKind::NotFound => {
                Err(to_store_error("delete", key, &error))
            }
            _ => Ok(()),
        }
    }
}

/// Uploads an object in parts.
struct MultipartWriter {
    writer: opendal::Writer,
    checksum: Arc<OnceLock<u32>>,
    key: String,
}

#[async_trait]
impl ObjectWriter for MultipartWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.writer
            .write(bytes)
            .await
            .map_err(|error| upload_error("write", &self.key, &error))
    }

    async fn close(mut self: Box<Self>) -> Result<Option<u32>, StoreError> {
        match self.writer.close().await {
            Ok(_) => Ok(self.checksum.get().copied()),
            Err(error) => {
                // Uploaded parts cost money until they are aborted. If the object was completed
                // after all, nothing references it.
                let _ = self.writer.abort().await;
                Err(upload_error("close", &self.key, &error))
            }
        }
    }

    async fn abort(mut self: Box<Self>) -> Result<(), StoreError> {
        let aborted = self.writer.abort().await;
        aborted.map_err(|error| to_store_error("abort", &self.key, &error))
    }
}

/// Converts a multipart upload error. `NotFound` means that an earlier request, whose response was
/// lost, already ended the upload.
fn upload_error(action: &'static str, key: &str, error: &opendal::Error) -> StoreError {
    let mut store_error = to_store_error(action, key, error);
    if store_error.kind == StoreErrorKind::NotFound {
        store_error.kind = StoreErrorKind::Unavailable;
    }
    store_error
}

/// A writer for stores without multipart uploads. That is only the memory store, so buffering costs
/// nothing.
struct BufferedWriter {
    operator: Operator,
    key: String,
    bytes: Vec<Bytes>,
}

#[async_trait]
impl ObjectWriter for BufferedWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        // opendal 0.59.5 loops forever when reading a buffer that has an empty piece.
        if !bytes.is_empty() {
            self.bytes.push(bytes);
        }
        Ok(())
    }

    async fn close(self: Box<Self>) -> Result<Option<u32>, StoreError> {
        self.operator
            .write(&self.key, self.bytes)
            .await
            .map(|_| None)
            .map_err(|error| to_store_error("close", &self.key, &error))
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        Ok(())
    }
}

/// Returns whether the error may mean that the range extends past the object's end. The caller then
/// checks the range against the object's length.
///
/// opendal has no error kind for a short read, nor for an invalid range on Azure and Google, so
/// this matches the message text. The store test suite covers these patterns. The last one is for
/// Azurite's empty responses.
fn may_be_past_end(error: &opendal::Error) -> bool {
    let patterns = [SHORT_READ, "InvalidRange", "end is less than start"];
    error.kind() == ErrorKind::RangeNotSatisfied
        || patterns
            .iter()
            .any(|pattern| error.message().contains(pattern))
}

fn meta(metadata: &Metadata) -> ObjectMeta {
    ObjectMeta {
        size_bytes: metadata.content_length(),
        modified_ms: metadata
            .last_modified()
            .map(|time| time.into_inner().as_millisecond()),
    }
}

fn to_store_error(action: &'static str, key: &str, error: &opendal::Error) -> StoreError {
    let fault = error.source().and_then(|source| source.downcast_ref());
    if let Some(StoreFault {
        kind,
        message: fault_message,
    }) = fault
    {
        return StoreError::new(*kind, action, key, truncate_detail(fault_message.clone()));
    }
    let kind = match error.kind() {
        ErrorKind::NotFound => StoreErrorKind::NotFound,
        ErrorKind::AlreadyExists | ErrorKind::ConditionNotMatch => StoreErrorKind::Exists,
        ErrorKind::RateLimited => StoreErrorKind::Throttled,
        ErrorKind::PermissionDenied => StoreErrorKind::Denied,
        ErrorKind::Unsupported => StoreErrorKind::Unsupported,
        ErrorKind::ConfigInvalid => StoreErrorKind::NoStore,
        // The request conflicted with a concurrent one for the same key. A retry will show which
        // one succeeded.
        ErrorKind::Conflict => StoreErrorKind::Unavailable,
        // No response, or an unclassified one: treat the store as unavailable.
        ErrorKind::Unexpected => StoreErrorKind::Unavailable,
        _ => StoreErrorKind::Other,
    };
    StoreError::new(kind, action, key, detail(error))
}

/// Formats the error without its request, whose URL and headers may contain a signature.
fn detail(error: &opendal::Error) -> String {
    let mut detail = match error.message() {
        "" => error.kind().to_string(),
        message => message.to_owned(),
    };
    let mut source = error.source();
    while let Some(cause) = source {
        detail = format!("{detail}: {cause}");
        source = cause.source();
    }
    truncate_detail(detail)
}

fn truncate_detail(mut text: String) -> String {
    if DETAIL_BYTES_MAX < text.len() {
        text.truncate(text.floor_char_boundary(DETAIL_BYTES_MAX));
        text.push('…');
    }
    text
}
