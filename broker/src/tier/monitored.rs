//! A store wrapper that records the outcome of every request, so that the tier's health reflects
//! the latest results.

use std::ops::Range;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use headwater_tier::{
    ListedObject, ObjectMeta, ObjectWriter, RequestKind, Store, StoreError, StoreErrorKind,
    TierState,
};

use super::store::PART_BYTES;
use crate::runtime::clock::wall_ms;

/// A store that reports its results to [`TierState`].
pub(super) struct MonitoredStore {
    store: Arc<dyn Store>,
    state: Arc<TierState>,
}

impl MonitoredStore {
    pub(super) fn new(store: Arc<dyn Store>, state: Arc<TierState>) -> MonitoredStore {
        MonitoredStore { store, state }
    }
}

/// Records a result. `NotFound` and `Exists` count as successful responses.
fn record<T>(
    state: &TierState,
    request_kind: RequestKind,
    result: Result<T, StoreError>,
) -> Result<T, StoreError> {
    match &result {
        Err(error)
            if !matches!(
                error.kind,
                StoreErrorKind::NotFound | StoreErrorKind::Exists
            ) =>
        {
            state.record_failure(request_kind, error, wall_ms());
        }
        _ => state.record_success(request_kind, wall_ms()),
    }
    result
}

#[async_trait]
impl Store for MonitoredStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        // Success proves nothing yet: no request has been sent.
        let created = self.store.create(key).await;
        let writer = match created {
            Err(_) => record(&self.state, RequestKind::Write, created)?,
            Ok(writer) => writer,
        };
        Ok(Box::new(MonitoredWriter {
            writer,
            state: self.state.clone(),
            sent_bytes: 0,
        }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let put = self.store.put_if_absent(key, bytes).await;
        record(&self.state, RequestKind::Write, put)
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        let read = self.store.read(key, range).await;
        record(&self.state, RequestKind::Read, read)
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        let stat = self.store.stat(key).await;
        record(&self.state, RequestKind::Read, stat)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let listed = self.store.list(prefix, after, limit).await;
        record(&self.state, RequestKind::Read, listed)
    }

    async fn directories(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let directories = self.store.directories(prefix).await;
        record(&self.state, RequestKind::Read, directories)
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        let deleted = self.store.delete(key).await;
        record(&self.state, RequestKind::Write, deleted)
    }
}

struct MonitoredWriter {
    writer: Box<dyn ObjectWriter>,
    state: Arc<TierState>,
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
        let written = self.writer.write(bytes).await;
        match written {
            // Success proves nothing: the bytes may only have been buffered.
            Ok(()) => Ok(()),
            failed => record(&self.state, self.request_kind(), failed),
        }
    }

    async fn close(self: Box<Self>) -> Result<(), StoreError> {
        let request_kind = self.request_kind();
        let closed = self.writer.close().await;
        record(&self.state, request_kind, closed)
    }

    async fn abort(self: Box<Self>) {
        self.writer.abort().await;
    }
}

#[cfg(test)]
mod tests {
    use headwater_tier::store::{FsStore, InlineHost};

    use super::*;

    #[tokio::test]
    async fn successful_reads_do_not_hide_failing_writes() {
        let state = Arc::new(TierState::default());
        let failing = |state: &TierState| state.status().failing_since_ms.is_some();
        let dir = tempfile::tempdir().unwrap();
        let disk = headwater_log::OsDisk::open_shared(dir.path()).unwrap();
        let host = Arc::new(InlineHost::new(|_| Some(0)));
        let store = FsStore::open(Arc::new(disk), host, uuid::Uuid::new_v4());
        let store = MonitoredStore::new(Arc::new(store), state.clone());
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
