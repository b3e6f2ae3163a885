//! A store that fails one chosen request.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use bytes::Bytes;
use headwater_tier::store::sim::QuietStore;
use headwater_tier::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError, StoreErrorKind};

#[derive(Default)]
pub(super) struct Faults {
    pub(super) requests: u64,
    pub(super) failing_request: Option<u64>,
    /// Whether the failing request takes effect, so that only its response is lost.
    pub(super) is_applied: bool,
    pub(super) has_failed: bool,
}

#[derive(Clone)]
pub(super) struct FaultyStore {
    pub(super) store: QuietStore,
    pub(super) faults: Arc<Mutex<Faults>>,
}

async fn request<T>(
    faults: &Mutex<Faults>,
    request: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, StoreError> {
    let (fails, is_applied) = {
        let mut faults = faults.lock().unwrap();
        faults.requests += 1;
        let fails = faults.failing_request == Some(faults.requests);
        faults.has_failed |= fails;
        (fails, faults.is_applied)
    };
    if !fails {
        return request.await;
    }
    if is_applied {
        drop(request.await);
    }
    let kind = StoreErrorKind::Unavailable;
    Err(StoreError::new(kind, "request", "any", "no response"))
}

#[async_trait]
impl Store for FaultyStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        let writer = request(&self.faults, self.store.create(key)).await?;
        Ok(Box::new(FaultyWriter(writer, self.faults.clone())))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        request(&self.faults, self.store.put_if_absent(key, bytes)).await
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        request(&self.faults, self.store.read(key, range)).await
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        request(&self.faults, self.store.stat(key)).await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        request(&self.faults, self.store.list(prefix, after, limit)).await
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        request(&self.faults, self.store.delete(key)).await
    }
}

struct FaultyWriter(Box<dyn ObjectWriter>, Arc<Mutex<Faults>>);

#[async_trait]
impl ObjectWriter for FaultyWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        request(&self.1, self.0.write(bytes)).await
    }

    async fn close(self: Box<Self>) -> Result<Option<u32>, StoreError> {
        request(&self.1, self.0.close()).await
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        self.0.abort().await
    }
}
