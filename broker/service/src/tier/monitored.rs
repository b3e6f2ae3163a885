//! A store wrapper that records the outcome of every request, so that the tier's health reflects
//! the latest results.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::BoxFuture;
use headwater_tier::{
    ListedObject, ObjectMeta, ObjectWriter, RequestKind, Store, StoreError, StoreErrorKind,
    TierState,
};
use tokio::time::timeout;

use super::hedge::Hedger;
use super::store::PART_BYTES;
use crate::runtime::clock::wall_ms;

/// A store that reports its results to [`TierState`]. It also hedges reads: if a read is unusually
/// slow, it sends a second request and uses the first response.
pub(super) struct MonitoredStore {
    store: Arc<dyn Store>,
    monitor: Monitor,
    hedger: Hedger,
}

#[derive(Clone)]
struct Monitor {
    /// `None` for a store whose results say nothing about the tier's health.
    state: Option<Arc<TierState>>,
    silence_tolerated: Duration,
}

impl MonitoredStore {
    pub(super) fn new(
        store: Arc<dyn Store>,
        state: Option<Arc<TierState>>,
        silence_tolerated: Duration,
    ) -> MonitoredStore {
        let monitor = Monitor {
            state,
            silence_tolerated,
        };
        MonitoredStore {
            store,
            monitor,
            hedger: Hedger::default(),
        }
    }
}

type Call<'a, T> = BoxFuture<'a, Result<T, StoreError>>;

impl Monitor {
    /// Runs a call that always sends a request, so that its success shows that the store works.
    async fn request<T>(
        &self,
        kind: RequestKind,
        key: &str,
        call: Call<'_, T>,
    ) -> Result<T, StoreError> {
        let result = self.call(kind, key, call).await;
        if result.is_ok()
            && let Some(state) = &self.state
        {
            state.record_success(kind, wall_ms());
        }
        result
    }

    /// Runs a call that might not contact the store. Its success says nothing about the store's
    /// health if it is quick, and is then not recorded. A call that has had no response for
    /// `silence_tolerated` is recorded as a failure at once, because a request and its retries take
    /// minutes to time out.
    async fn call<T>(
        &self,
        kind: RequestKind,
        key: &str,
        mut call: Call<'_, T>,
    ) -> Result<T, StoreError> {
        let Some(state) = &self.state else {
            return call.await;
        };
        let started_ms = wall_ms();
        let result = match timeout(self.silence_tolerated, &mut call).await {
            Ok(Ok(prompt)) => return Ok(prompt),
            Ok(failed) => failed,
            Err(_) => {
                let detail = format!("no response within {} s", self.silence_tolerated.as_secs());
                let action = if kind == RequestKind::Read {
                    "read"
                } else {
                    "write"
                };
                let error = StoreError::new(StoreErrorKind::Unavailable, action, key, detail);
                state.record_failure(kind, &error, started_ms);
                call.await
            }
        };
        match &result {
            Err(error)
                if !matches!(
                    error.kind,
                    StoreErrorKind::NotFound | StoreErrorKind::Exists
                ) =>
            {
                state.record_failure(kind, error, wall_ms());
            }
            _ => state.record_success(kind, wall_ms()),
        }
        result
    }
}

#[async_trait]
impl Store for MonitoredStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        let create = self.store.create(key);
        Ok(Box::new(MonitoredWriter {
            writer: self.monitor.call(RequestKind::Write, key, create).await?,
            monitor: self.monitor.clone(),
            key: key.to_owned(),
            sent_bytes: 0,
        }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let put = self.store.put_if_absent(key, bytes);
        self.monitor.request(RequestKind::Write, key, put).await
    }

    async fn put(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let put = self.store.put(key, bytes);
        self.monitor.request(RequestKind::Write, key, put).await
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        let read = Box::pin(self.hedger.run(|| self.store.read(key, range.clone())));
        self.monitor.request(RequestKind::Read, key, read).await
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        let stat = self.store.stat(key);
        self.monitor.request(RequestKind::Read, key, stat).await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let list = self.store.list(prefix, after, limit);
        self.monitor.request(RequestKind::Read, prefix, list).await
    }

    async fn directories(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let list = self.store.directories(prefix);
        self.monitor.request(RequestKind::Read, prefix, list).await
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        let delete = self.store.delete(key);
        self.monitor.request(RequestKind::Write, key, delete).await
    }
}

struct MonitoredWriter {
    writer: Box<dyn ObjectWriter>,
    monitor: Monitor,
    key: String,
    sent_bytes: usize,
}

impl MonitoredWriter {
    fn request_kind(&self) -> RequestKind {
        if self.sent_bytes > PART_BYTES {
            RequestKind::Multipart
        } else {
            RequestKind::Write
        }
    }
}

#[async_trait]
impl ObjectWriter for MonitoredWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.sent_bytes += bytes.len();
        let kind = self.request_kind();
        let write = self.writer.write(bytes);
        self.monitor.call(kind, &self.key, write).await
    }

    async fn close(self: Box<Self>) -> Result<Option<u32>, StoreError> {
        let kind = self.request_kind();
        let close = self.writer.close();
        self.monitor.request(kind, &self.key, close).await
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        self.writer.abort().await
    }
}

#[cfg(test)]
mod tests {
    use headwater_tier::store::{FsStore, InlineHost};

    use super::*;

    #[tokio::test]
    async fn a_silent_request_is_failing_until_its_response_arrives() {
        let state = Arc::new(TierState::default());
        let monitor = Monitor {
            state: Some(state.clone()),
            silence_tolerated: Duration::ZERO,
        };
        let (respond, response) = tokio::sync::oneshot::channel();
        let call = monitor.call(
            RequestKind::Multipart,
            "k",
            Box::pin(async { response.await.unwrap() }),
        );
        let store = async {
            let wait = headwater_wait::Wait::seconds(60);
            wait.until("the failure", async || state.is_failing()).await;
            respond.send(Ok(())).unwrap();
        };
        tokio::join!(call, store).0.unwrap();
        assert!(!state.is_failing());
    }

    #[tokio::test]
    async fn successful_reads_do_not_hide_failing_writes() {
        let state = Arc::new(TierState::default());
        let failing = |state: &TierState| state.status().failing_since_ms.is_some();
        let dir = tempfile::tempdir().unwrap();
        let disk = headwater_log::OsDisk::open_shared(dir.path()).unwrap();
        let host = Arc::new(InlineHost::new(|_| Some(0)));
        let store = FsStore::open(Arc::new(disk), host, uuid::Uuid::new_v4());
        let store = MonitoredStore::new(Arc::new(store), Some(state.clone()), Duration::MAX);
        assert!(store.read("a/b", 0..1).await.is_err());
        assert!(
            !failing(&state),
            "a missing object is a successful response"
        );
        store.put_if_absent("a/b", Bytes::from("x")).await.unwrap();
        let denied = StoreError::new(StoreErrorKind::Denied, "put", "a/c", "no");
        state.record_failure(RequestKind::Write, &denied, 5);
        assert_eq!(store.read("a/b", 0..1).await.unwrap(), "x");
        assert!(failing(&state));
        store.put_if_absent("a/c", Bytes::from("x")).await.unwrap();
        assert!(!failing(&state));
    }
}
