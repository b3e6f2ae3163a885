//! A store wrapper that opens the store on first use, and reopens it when its credentials change.
//! While the store cannot be opened, for example before a Kubernetes Secret exists or a file system
//! is mounted, every call fails with the reason and the rest of the broker is unaffected.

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

use super::credentials::{Credentials, describe_sources};
use super::url::StoreUrl;
use super::{StoreMetrics, StoreOptions, clouds, disk, operator};

/// A store that is opened lazily and reloads its credentials.
pub(super) struct ReloadingStore {
    /// `None` until the store has been opened.
    store: ArcSwapOption<Arc<dyn Store>>,
    /// Set after the first attempt to open. Earlier callers wait for that attempt.
    first_attempt: OnceCell<()>,
    opener: Arc<Opener>,
}

/// The configuration and state needed to open the store.
struct Opener {
    url: StoreUrl,
    data_dir: PathBuf,
    /// `None` if the credentials are not in files.
    credentials_dir: Option<PathBuf>,
    options: StoreOptions,
    metrics: StoreMetrics,
    /// Describes the credential sources, for error messages.
    credential_sources: String,
    /// The HTTP proxy for the store, if any.
    proxy: Option<String>,
    state: Mutex<OpenState>,
}

struct OpenState {
    credentials: Option<Credentials>,
    /// The error of the last failed attempt to open.
    open_error: StoreError,
    checked_at: Instant,
    /// Whether a call was denied since the last check.
    was_denied: bool,
}

impl ReloadingStore {
    pub(super) fn new(
        url: StoreUrl,
        credentials_dir: Option<&Path>,
        data_dir: &Path,
        options: &StoreOptions,
        metrics: &StoreMetrics,
    ) -> ReloadingStore {
        let has_credentials = !matches!(url, StoreUrl::Fs { .. } | StoreUrl::Memory);
        let credentials_dir = credentials_dir.filter(|_| has_credentials);
        let opener = Opener {
            credential_sources: describe_sources(&url, credentials_dir),
            proxy: clouds::proxy(&url),
            url,
            data_dir: data_dir.to_owned(),
            credentials_dir: credentials_dir.map(Path::to_owned),
            options: options.clone(),
            metrics: metrics.clone(),
            state: Mutex::new(OpenState {
                credentials: None,
                open_error: StoreError::new(
                    StoreErrorKind::Unavailable,
                    "open",
                    "",
                    "the store is not open yet",
                ),
                checked_at: Instant::now(),
                was_denied: false,
            }),
        };
        ReloadingStore {
            store: ArcSwapOption::empty(),
            first_attempt: OnceCell::new(),
            opener: Arc::new(opener),
        }
    }

    /// Returns the current store. Calls in flight keep the one they started with.
    async fn current(
        &self,
        action: &'static str,
        key: &str,
    ) -> Result<Arc<Arc<dyn Store>>, StoreError> {
        self.first_attempt.get_or_init(|| self.try_open()).await;
        if self.opener.is_check_due(self.store.load().is_some()) {
            self.try_open().await;
        }
        let missing = || {
            let StoreError { kind, detail, .. } = self.opener.state().open_error.clone();
            StoreError::new(kind, action, key, detail)
        };
        self.store.load_full().ok_or_else(missing)
    }

    async fn try_open(&self) {
        let opener = self.opener.clone();
        let is_open = self.store.load().is_some();
        let opened = tokio::task::spawn_blocking(move || opener.open(is_open)).await;
        if let Ok(Some(store)) = opened {
            self.store.store(Some(Arc::new(store)));
        }
    }
}

impl Opener {
    fn state(&self) -> MutexGuard<'_, OpenState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether it is time to check the credentials or to retry opening the store. Resets
    /// the timer, so that only one of several concurrent callers gets `true`.
    fn is_check_due(&self, is_open: bool) -> bool {
        let mut state = self.state();
        let is_interval_over =
            self.options.credentials_check_interval <= state.checked_at.elapsed();
        let due = match &self.credentials_dir {
            // Reading the credential files is cheap, so check right after a denied request: they
            // may have just been rotated.
            Some(_) => is_interval_over || state.was_denied,
            None => is_interval_over && (state.was_denied || !is_open),
        };
        if due {
            state.checked_at = Instant::now();
            state.was_denied = false;
        }
        due
    }

    /// Opens the store, unless it is already open with the current credentials. If the files are
    /// read in the middle of an update, the next check sees the complete update and reopens the
    /// store.
    fn open(&self, is_open: bool) -> Option<Arc<dyn Store>> {
        let denied = |error: anyhow::Error| self.open_error(StoreErrorKind::Denied, &error);
        let credentials = self
            .credentials_dir
            .as_deref()
            .map(|dir| Credentials::read(dir, &self.url).map_err(denied))
            .transpose();
        let is_same = matches!(&credentials, Ok(Some(read)) if self.state().credentials.as_ref() == Some(read));
        if is_open && is_same {
            return None;
        }
        let built = credentials.and_then(|read| Ok((self.build(read.as_ref())?, read)));
        let mut state = self.state();
        match built {
            Ok((store, credentials)) => {
                if is_open && credentials.is_some() {
                    tracing::info!("the tier's credentials have changed");
                }
                state.credentials = credentials;
                Some(store)
            }
            Err(error) if is_open => {
                tracing::warn!(%error, "cannot reload the tier's credentials; keeping the previous ones");
                None
            }
            Err(error) => {
                state.open_error = error;
                None
            }
        }
    }

    fn build(&self, credentials: Option<&Credentials>) -> Result<Arc<dyn Store>, StoreError> {
        if let StoreUrl::Fs { dir } = &self.url {
            let dir = dir.clone().unwrap_or_else(|| self.data_dir.join("tier"));
            return Ok(Arc::new(disk::open(&dir)?));
        }
        let write = WriteOptions {
            chunk_bytes: self.options.part_bytes,
            concurrent: self.options.parts_in_flight_max,
        };
        let operator = operator(&self.url, credentials, &self.options, &self.metrics)
            .map_err(|error| self.open_error(StoreErrorKind::NoStore, &error))?;
        let store = ObjectStore::new(operator, write)?;
        Ok(Arc::new(store.with_checksums(clouds::observe_checksum)))
    }

    fn open_error(&self, kind: StoreErrorKind, error: &anyhow::Error) -> StoreError {
        StoreError::new(kind, "open", "", format!("{error:#}"))
    }

    /// Adds context that the store lacks to an error: the credential sources and the proxy.
    fn annotate<T>(&self, result: Result<T, StoreError>) -> Result<T, StoreError> {
        result.map_err(|mut error| {
            match (error.kind, &self.proxy) {
                (StoreErrorKind::Denied, _) => {
                    let from = &self.credential_sources;
                    error.detail += &format!("; credentials are looked up in {from}");
                    self.state().was_denied = true;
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
impl Store for ReloadingStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        let store = self.current("create", key).await?;
        let writer = self.opener.annotate(store.create(key).await)?;
        let opener = self.opener.clone();
        Ok(Box::new(ReloadingWriter { writer, opener }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let store = self.current("write", key).await?;
        self.opener.annotate(store.put_if_absent(key, bytes).await)
    }

    async fn put(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let store = self.current("write", key).await?;
        self.opener.annotate(store.put(key, bytes).await)
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        let store = self.current("read", key).await?;
        self.opener.annotate(store.read(key, range).await)
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        let store = self.current("stat", key).await?;
        let result = match store.stat(key).await {
            // S3's response to HEAD has no body, so only a read tells a missing bucket from a missing object.
            Err(error) if error.kind == StoreErrorKind::NotFound => {
                match store.read(key, 0..1).await {
                    Ok(_) => store.stat(key).await,
                    Err(cause) if cause.kind == StoreErrorKind::NotFound => Err(error),
                    Err(cause) => Err(cause),
                }
            }
            result => result,
        };
        self.opener.annotate(result)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let store = self.current("list", prefix).await?;
        self.opener.annotate(store.list(prefix, after, limit).await)
    }

    async fn directories(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let store = self.current("list", prefix).await?;
        self.opener.annotate(store.directories(prefix).await)
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        let store = self.current("delete", key).await?;
        self.opener.annotate(store.delete(key).await)
    }
}

/// Keeps using the credentials it was created with.
struct ReloadingWriter {
    writer: Box<dyn ObjectWriter>,
    opener: Arc<Opener>,
}

#[async_trait]
impl ObjectWriter for ReloadingWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.opener.annotate(self.writer.write(bytes).await)
    }

    async fn close(self: Box<Self>) -> Result<Option<u32>, StoreError> {
        let ReloadingWriter {
            writer,
            opener: source,
        } = *self;
        source.annotate(writer.close().await)
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        self.writer.abort().await
    }
}
