//! A store that is opened as soon as it can be, and anew when its credentials change. While it cannot be, as before a
//! Kubernetes Secret is made or a file system is mounted, every call is told why, and nothing else is disturbed.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use arc_swap::ArcSwapOption;
use async_trait::async_trait;
use bytes::Bytes;
use headwater_tier::store::{
    Listed, ObjectMeta, ObjectStore, ObjectWriter, Store, StoreError, StoreErrorKind, WriteOptions,
};
use tokio::sync::OnceCell;

use super::credentials::{Credentials, places};
use super::url::StoreUrl;
use super::{StoreMetrics, StoreOptions, clouds, disk, operator};

/// A store that follows what it depends on.
pub(super) struct Renewed {
    /// `None` until it could be opened.
    store: ArcSwapOption<Arc<dyn Store>>,
    /// Set when it was first tried. Whoever comes before waits for that.
    tried: OnceCell<()>,
    source: Arc<Source>,
}

/// All that is needed to open the store.
struct Source {
    place: StoreUrl,
    data_dir: PathBuf,
    /// `None` if the credentials are not in files.
    credentials_dir: Option<PathBuf>,
    options: StoreOptions,
    metrics: StoreMetrics,
    /// Where the credentials come from, for people.
    credentials_from: String,
    /// The proxy on the way to the store, if there is one.
    proxy: Option<String>,
    known: Mutex<Known>,
}

struct Known {
    credentials: Option<Credentials>,
    /// Why there is no store.
    missing: StoreError,
    looked_at: Instant,
    /// Since then a call was denied.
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

    /// The store as of now. What is under way keeps the one that it began with.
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

    /// Whether it is time to look for a change. Says so to one caller only.
    fn is_due(&self, is_open: bool) -> bool {
        let mut known = self.known();
        let is_time = self.options.credentials_interval <= known.looked_at.elapsed();
        let due = match &self.credentials_dir {
            // Files cost nothing to look at, and may have changed just now.
            Some(_) => is_time || known.was_denied,
            None => is_time && (known.was_denied || !is_open),
        };
        if due {
            known.looked_at = Instant::now();
            known.was_denied = false;
        }
        due
    }

    /// The store anew, unless it is open with the credentials that are there. Half of them may be others: the other half is
    /// seen next time.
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
                tracing::warn!(%error, "the tier keeps its former credentials");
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

    /// Adds what the store cannot know: where its credentials were looked for, and what stands between.
    fn note<T>(&self, result: Result<T, StoreError>) -> Result<T, StoreError> {
        result.map_err(|mut error| {
            match (error.kind, &self.proxy) {
                (StoreErrorKind::Denied, _) => {
                    let from = &self.credentials_from;
                    error.detail += &format!("; credentials are looked for in {from}");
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
        let store = self.current("look at", key).await?;
        self.source.note(store.stat(key).await)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<Listed>, StoreError> {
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

/// Goes on with the credentials that it began with.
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
