//! An object store in memory, for this crate's tests and for the simulator, which adds faults and
//! delays to a [`Bucket`].

mod bucket;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use bytes::{Bytes, BytesMut};

pub use self::bucket::{Bucket, Object};
use super::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError};

/// A fault-free in-memory store. Clones share the same state.
#[derive(Clone, Default)]
pub struct QuietStore(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    checksum: Option<fn(&[u8]) -> u32>,
    bucket: Bucket,
    now_ms: u64,
    reads: BTreeMap<String, u64>,
    /// Prefixes whose listings are stale, each with the time whose state its listing shows.
    frozen_listings: BTreeMap<String, u64>,
    puts_to_corrupt: usize,
}

impl QuietStore {
    /// Makes each later upload report a checksum, which `checksum` computes from the uploaded
    /// bytes.
    pub fn report_checksums(&self, checksum: fn(&[u8]) -> u32) {
        self.lock().checksum = Some(checksum);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn swap_bucket(&self, bucket: &mut Bucket) {
        std::mem::swap(&mut self.lock().bucket, bucket);
    }

    /// Advances the clock.
    pub fn wait(&self, ms: u64) {
        self.lock().now_ms += ms;
    }

    pub fn now_ms(&self) -> u64 {
        self.lock().now_ms
    }

    /// All keys, sorted.
    pub fn keys(&self) -> Vec<String> {
        self.lock()
            .bucket
            .objects("")
            .map(|(key, _)| key.clone())
            .collect()
    }

    pub fn get(&self, key: &str) -> Option<Bytes> {
        self.lock()
            .bucket
            .get(key)
            .map(|object| object.bytes.clone())
    }

    /// Overwrites or removes an object.
    pub fn damage(&self, key: &str, bytes: Option<Bytes>) {
        self.lock().bucket.damage(key, bytes);
    }

    /// Makes the next `count` puts that create an object store it with one bit flipped.
    pub fn corrupt_puts(&self, count: usize) {
        self.lock().puts_to_corrupt = count;
    }

    /// Makes the listings of exactly this prefix omit later changes.
    pub fn freeze_listing(&self, prefix: String) {
        let now_ms = self.now_ms();
        self.lock().frozen_listings.insert(prefix, now_ms);
    }

    /// Returns the number of reads of an object.
    pub fn reads(&self, key: &str) -> u64 {
        self.lock().reads.get(key).copied().unwrap_or_default()
    }
}

#[async_trait]
impl Store for QuietStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        Ok(Box::new(QuietWriter {
            store: self.clone(),
            key: key.to_owned(),
            bytes: BytesMut::new(),
        }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let mut state = self.lock();
        let now_ms = state.now_ms;
        state.bucket.put_if_absent(key, bytes.clone(), now_ms)?;
        if state.puts_to_corrupt > 0 {
            state.puts_to_corrupt -= 1;
            let mut corrupted = bytes.to_vec();
            if let Some(middle) = corrupted.get_mut(bytes.len() / 2) {
                *middle ^= 1;
            }
            state.bucket.damage(key, Some(corrupted.into()));
        }
        Ok(())
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        *self.lock().reads.entry(key.to_owned()).or_default() += 1;
        // Yield once, so that other tasks run before the response arrives.
        let mut waited = false;
        futures::future::poll_fn(|context| {
            if std::mem::replace(&mut waited, true) {
                std::task::Poll::Ready(())
            } else {
                context.waker().wake_by_ref();
                std::task::Poll::Pending
            }
        })
        .await;
        self.lock().bucket.read(key, range)
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        self.lock().bucket.stat(key)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let state = self.lock();
        let as_of_ms = state.frozen_listings.get(prefix).unwrap_or(&state.now_ms);
        Ok(state.bucket.list(prefix, after, limit, *as_of_ms))
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        let mut state = self.lock();
        let now_ms = state.now_ms;
        state.bucket.delete(key, now_ms);
        Ok(())
    }
}

struct QuietWriter {
    store: QuietStore,
    key: String,
    bytes: BytesMut,
}

#[async_trait]
impl ObjectWriter for QuietWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.bytes.extend_from_slice(&bytes);
        Ok(())
    }

    async fn close(mut self: Box<Self>) -> Result<Option<u32>, StoreError> {
        let mut state = self.store.lock();
        let now_ms = state.now_ms;
        let checksum = state.checksum.map(|checksum| checksum(&self.bytes));
        state
            .bucket
            .put(&self.key, self.bytes.split().freeze(), now_ms);
        Ok(checksum)
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        Ok(())
    }
}
