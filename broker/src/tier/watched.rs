//! A store wrapper that records the outcome of every request, so that the tier's health reflects
//! the latest results.

use std::ops::Range;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use headwater_tier::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError, StoreErrorKind};

use super::state::{Side, TierState};
use super::store::PART_BYTES;
use crate::clock::wall_ms;

/// A store that reports its results to [`TierState`].
pub(super) struct Watched {
    store: Arc<dyn Store>,
    state: Arc<TierState>,
}

impl Watched {
    pub(super) fn new(store: Arc<dyn Store>, state: Arc<TierState>) -> Watched {
        Watched { store, state }
    }
}

/// Records a result. `NotFound` and `Exists` count as successful responses.
fn note<T>(state: &TierState, side: Side, result: Result<T, StoreError>) -> Result<T, StoreError> {
    match &result {
        Err(error)
            if !matches!(
                error.kind,
                StoreErrorKind::NotFound | StoreErrorKind::Exists
            ) =>
        {
            state.failed(side, error, wall_ms());
        }
        _ => state.succeeded(side, wall_ms()),
    }
    result
}

#[async_trait]
impl Store for Watched {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        // Success proves nothing yet: no request has been sent.
        let created = self.store.create(key).await;
        let writer = match created {
            Err(_) => note(&self.state, Side::Write, created)?,
            Ok(writer) => writer,
        };
        Ok(Box::new(WatchedWriter {
            writer,
            state: self.state.clone(),
            sent_bytes: 0,
        }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let put = self.store.put_if_absent(key, bytes).await;
        note(&self.state, Side::Write, put)
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        let read = self.store.read(key, range).await;
        note(&self.state, Side::Read, read)
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        let stat = self.store.stat(key).await;
        note(&self.state, Side::Read, stat)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let listed = self.store.list(prefix, after, limit).await;
        note(&self.state, Side::Read, listed)
    }

    async fn folders(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let folders = self.store.folders(prefix).await;
        note(&self.state, Side::Read, folders)
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        let deleted = self.store.delete(key).await;
        note(&self.state, Side::Write, deleted)
    }
}

struct WatchedWriter {
    writer: Box<dyn ObjectWriter>,
    state: Arc<TierState>,
    sent_bytes: usize,
}

impl WatchedWriter {
    fn side(&self) -> Side {
        match self.sent_bytes > PART_BYTES {
            true => Side::Parts,
            false => Side::Write,
        }
    }
}

#[async_trait]
impl ObjectWriter for WatchedWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.sent_bytes += bytes.len();
        let written = self.writer.write(bytes).await;
        match written {
            // Success proves nothing: the bytes may only have been buffered.
            Ok(()) => Ok(()),
            failed => note(&self.state, self.side(), failed),
        }
    }

    async fn close(self: Box<Self>) -> Result<(), StoreError> {
        let side = self.side();
        let closed = self.writer.close().await;
        note(&self.state, side, closed)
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
    async fn reads_that_go_well_do_not_hide_that_nothing_can_be_written() {
        let state = Arc::new(TierState::default());
        let failing = |state: &TierState| state.facts().failing_since_ms.is_some();
        let dir = tempfile::tempdir().unwrap();
        let disk = headwater_log::OsDisk::open_shared(dir.path()).unwrap();
        let host = Arc::new(InlineHost::new(|_| Some(0)));
        let store = FsStore::open(Arc::new(disk), host, uuid::Uuid::new_v4());
        let store = Watched::new(Arc::new(store), state.clone());
        assert!(store.read("a/b", 0..1).await.is_err());
        assert!(
            !failing(&state),
            "a missing object is a successful response"
        );
        store.put_if_absent("a/b", Bytes::from("x")).await.unwrap();
        let denied = StoreError::new(StoreErrorKind::Denied, "put", "a/c", "no");
        state.failed(Side::Write, &denied, 5);
        assert_eq!(store.read("a/b", 0..1).await.unwrap(), "x");
        assert!(failing(&state));
        store.put_if_absent("a/c", Bytes::from("x")).await.unwrap();
        assert!(!failing(&state));
    }
}
