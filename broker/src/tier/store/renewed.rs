//! A store that is opened as soon as possible, and reopened when its credentials change. While it
//! cannot be opened, for example before a Kubernetes Secret exists or a file system is mounted,
//! every call returns the reason and the rest of the broker is unaffected.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use arc_swap::ArcSwapOption;
use async_trait::async_trait;
use bytes::Bytes;
use headwater_tier::store::{
    ListedObject, ObjectMeta, ObjectStore, ObjectWriter, Store, StoreError, StoreErrorKind,
    WriteOptions,
};
use tokio::sync::OnceCell;

use super::credentials::{Credentials, places};
use super::url::StoreUrl;
use super::{StoreMetrics, StoreOptions, clouds, disk, operator};

/// A store that is opened lazily and reloads its credentials.
pub(super) struct Renewed {
    /// `None` until the store has been opened.
    store: ArcSwapOption<Arc<dyn Store>>,
    /// Set after the first attempt to open. Earlier callers wait for that attempt.
    tried: OnceCell<()>,
    source: Arc<Source>,
}

/// The configuration and state needed to open the store.
struct Source {
    place: StoreUrl,
    data_dir: PathBuf,
    /// `None` if the credentials are not in files.
    credentials_dir: Option<PathBuf>,
    options: StoreOptions,
    metrics: StoreMetrics,
    /// Describes the credential sources, for error messages.
    credentials_from: String,
    /// The HTTP proxy for the store, if any.
    proxy: Option<String>,
    known: Mutex<Known>,
}

struct Known {
    credentials: Option<Credentials>,
    /// The error of the last failed attempt to open.
    missing: StoreError,
    looked_at: Instant,
    /// Whether a call was denied since the last check.
    was_denied: bool,
}

impl Renewed {
    pub(super) fn new(
        place: StoreUrl,
        credentials_dir: Option<&Path>,
        data_dir: &Path,
        options: &StoreOptions,
        metrics: &StoreMetrics,
    ) -> Renewed {
        let has_credentials = !matches!(place, StoreUrl::Fs { .. } | StoreUrl::Memory);
        let credentials_dir = credentials_dir.filter(|_| has_credentials);
        let source = Source {
            credentials_from: places(&place, credentials_dir),
            proxy: clouds::proxy(&place),
            place,
            data_dir: data_dir.to_owned(),
            credentials_dir: credentials_dir.map(Path::to_owned),
            options: options.clone(),
            metrics: metrics.clone(),
            known: Mutex::new(Known {
                credentials: None,
                missing: StoreError::new(
                    StoreErrorKind::Unavailable,
                    "open",
                    "",
                    "it is not open yet",
                ),
                looked_at: Instant::now(),
                was_denied: false,
            }),
        };
        Renewed {
            store: ArcSwapOption::empty(),
            tried: OnceCell::new(),
            source: Arc::new(source),
        }
    }

    /// Returns the current store. Calls in flight keep the one they started with.
    async fn current(
        &self,
        action: &'static str,
        key: &str,
    ) -> Result<Arc<Arc<dyn Store>>, StoreError> {
        self.tried.get_or_init(|| self.try_open()).await;
        if self.source.is_due(self.store.load().is_some()) {
            self.try_open().await;
        }
        let missing = || {
            let StoreError { kind, detail, .. } = self.source.known().missing.clone();
            StoreError::new(kind, action, key, detail)
        };
        self.store.load_full().ok_or_else(missing)
    }

    async fn try_open(&self) {
        let source = self.source.clone();
        let is_open = self.store.load().is_some();
        let opened = tokio::task::spawn_blocking(move || source.open(is_open)).await;
        if let Ok(Some(store)) = opened {
            self.store.store(Some(Arc::new(store)));
        }
    }
}

impl Source {
    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether a check for changes is due. Returns true to only one caller.
    fn is_due(&self, is_open: bool) -> bool {
        let mut known = self.known();
        let is_time = self.options.credentials_interval <= known.looked_at.elapsed();
        let due = match &self.credentials_dir {
            // Checking files is cheap, and they may have just changed.
            Some(_) => is_time || known.was_denied,
            None => is_time && (known.was_denied || !is_open),
        };
        if due {
            known.looked_at = Instant::now();
            known.was_denied = false;
        }
        due
    }

    /// Opens the store, unless it is already open with the current credentials. If the files are
    /// read in the middle of an update, the next check picks up the rest.
    fn open(&self, is_open: bool) -> Option<Arc<dyn Store>> {
        let denied = |error: anyhow::Error| self.failed(StoreErrorKind::Denied, &error);
        let credentials = self.credentials_dir.as_deref();
        let credentials = credentials
            .map(|dir| Credentials::read(dir, &self.place).map_err(denied))
            .transpose();
        let is_same = matches!(&credentials, Ok(Some(read)) if self.known().credentials.as_ref() == Some(read));
        if is_open && is_same {
            return None;
        }
        let made = credentials.and_then(|read| Ok((self.make(read.as_ref())?, read)));
        let mut known = self.known();
        match made {
            Ok((store, credentials)) => {
                if is_open && credentials.is_some() {
                    tracing::info!("the tier's credentials have changed");
                }
                known.credentials = credentials;
                Some(store)
            }
            Err(error) if is_open => {
                tracing::warn!(%error, "cannot reload the tier's credentials; keeping the previous ones");
                None
            }
            Err(error) => {
                known.missing = error;
                None
            }
        }
    }

    fn make(&self, credentials: Option<&Credentials>) -> Result<Arc<dyn Store>, StoreError> {
        if let StoreUrl::Fs { dir } = &self.place {
            let dir = dir.clone().unwrap_or_else(|| self.data_dir.join("tier"));
            return Ok(Arc::new(disk::open(&dir)?));
        }
        let write = WriteOptions {
            chunk_bytes: self.options.part_bytes,
            concurrent: self.options.parts_max,
        };
        let operator = operator(&self.place, credentials, &self.options, &self.metrics);
        let operator = operator.map_err(|error| self.failed(StoreErrorKind::NoStore, &error))?;
        Ok(Arc::new(ObjectStore::new(operator, write)?))
    }

    fn failed(&self, kind: StoreErrorKind, error: &anyhow::Error) -> StoreError {
        StoreError::new(kind, "open", "", format!("{error:#}"))
    }

    /// Adds context that the store lacks to an error: the credential sources and the proxy.
    fn note<T>(&self, result: Result<T, StoreError>) -> Result<T, StoreError> {
        result.map_err(|mut error| {
            match (error.kind, &self.proxy) {
                (StoreErrorKind::Denied, _) => {
                    let from = &self.credentials_from;
                    error.detail += &format!("; credentials are looked up in {from}");
                    self.known().was_denied = true;
                }
                (StoreErrorKind::Unavailable | StoreErrorKind::NoStore, Some(proxy)) => {
                    error.detail += &format!(
                        "; requests go through the proxy {proxy}, set by HTTP_PROXY, HTTPS_PROXY and NO_PROXY"
                    );
                }
                _ => {}
            }
            error
        })
    }
}

#[async_trait]
impl Store for Renewed {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        let store = self.current("create", key).await?;
        let writer = self.source.note(store.create(key).await)?;
        let source = self.source.clone();
        Ok(Box::new(RenewedWriter { writer, source }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let store = self.current("write", key).await?;
        self.source.note(store.put_if_absent(key, bytes).await)
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        let store = self.current("read", key).await?;
        self.source.note(store.read(key, range).await)
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        let store = self.current("stat", key).await?;
        self.source.note(store.stat(key).await)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let store = self.current("list", prefix).await?;
        self.source.note(store.list(prefix, after, limit).await)
    }

    async fn folders(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let store = self.current("list", prefix).await?;
        self.source.note(store.folders(prefix).await)
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        let store = self.current("delete", key).await?;
        self.source.note(store.delete(key).await)
    }
}

/// Keeps using the credentials it was created with.
struct RenewedWriter {
    writer: Box<dyn ObjectWriter>,
    source: Arc<Source>,
}

#[async_trait]
impl ObjectWriter for RenewedWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.source.note(self.writer.write(bytes).await)
    }

    async fn close(self: Box<Self>) -> Result<(), StoreError> {
        let RenewedWriter { writer, source } = *self;
        source.note(writer.close().await)
    }

    async fn abort(self: Box<Self>) {
        self.writer.abort().await;
    }
}
