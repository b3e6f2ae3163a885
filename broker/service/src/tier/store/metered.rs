//! A store wrapper that limits concurrency and records metrics.

use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use async_trait::async_trait;
use bytes::Bytes;
use headwater_tier::store::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError};
use tokio::sync::Semaphore;

use super::{StoreMetrics, StoreOptions};

pub(super) struct MeteredStore {
    store: Arc<dyn Store>,
    reads: Limiter,
    writes: Limiter,
}

/// Limits the number of concurrent calls and records their metrics.
#[derive(Clone)]
struct Limiter {
    permits: Arc<Semaphore>,
    metrics: StoreMetrics,
}

impl MeteredStore {
    pub(super) fn new(
        store: Arc<dyn Store>,
        options: &StoreOptions,
        metrics: &StoreMetrics,
    ) -> MeteredStore {
        let limiter = |permits: usize| Limiter {
            permits: Arc::new(Semaphore::new(permits.max(1))),
            metrics: metrics.clone(),
        };
        MeteredStore {
            store,
            reads: limiter(options.reads_max),
            writes: limiter(options.writes_max),
        }
    }
}

impl Limiter {
    /// Runs a call under a permit. The wait for the permit is not counted in its latency.
    async fn run<T>(
        &self,
        operation: &'static str,
        call: impl Future<Output = Result<T, StoreError>>,
    ) -> Result<T, StoreError> {
        // Fails only if the semaphore is closed, which never happens.
        let _permit = self.permits.acquire().await;
        let started = Instant::now();
        let result = call.await;
        self.metrics
            .observe(operation, started.elapsed(), result.as_ref().err());
        result
    }
}

#[async_trait]
impl Store for MeteredStore {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        let writer = self.writes.run("create", self.store.create(key)).await?;
        let limiter = self.writes.clone();
        Ok(Box::new(MeteredWriter { writer, limiter }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        self.writes.metrics.sent_bytes.inc_by(bytes.len() as u64);
        self.writes
            .run("put", self.store.put_if_absent(key, bytes))
            .await
    }

    async fn put(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        self.writes.metrics.sent_bytes.inc_by(bytes.len() as u64);
        self.writes.run("put", self.store.put(key, bytes)).await
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        let bytes = self.reads.run("read", self.store.read(key, range)).await?;
        let metrics = &self.reads.metrics;
        metrics.received_bytes.inc_by(bytes.len() as u64);
        Ok(bytes)
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        self.reads.run("stat", self.store.stat(key)).await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        self.reads
            .run("list", self.store.list(prefix, after, limit))
            .await
    }

    async fn directories(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        self.reads.run("list", self.store.directories(prefix)).await
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        self.writes.run("delete", self.store.delete(key)).await
    }
}

struct MeteredWriter {
    writer: Box<dyn ObjectWriter>,
    limiter: Limiter,
}

#[async_trait]
impl ObjectWriter for MeteredWriter {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.limiter.metrics.sent_bytes.inc_by(bytes.len() as u64);
        self.limiter.run("write", self.writer.write(bytes)).await
    }

    async fn close(self: Box<Self>) -> Result<Option<u32>, StoreError> {
        let MeteredWriter { writer, limiter } = *self;
        limiter.run("close", writer.close()).await
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        self.writer.abort().await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures::future::join_all;

    use super::*;

    /// A mock store that records its peak concurrency.
    #[derive(Clone, Default)]
    struct CountingStore {
        reads: Arc<Load>,
        writes: Arc<Load>,
    }

    #[derive(Default)]
    struct Load {
        current: AtomicUsize,
        peak: AtomicUsize,
    }

    impl Load {
        /// Yields a few times, so that other admitted calls overlap with this one.
        async fn call<T>(&self, response: T) -> Result<T, StoreError> {
            let now = self.current.fetch_add(1, Ordering::Relaxed) + 1;
            self.peak.fetch_max(now, Ordering::Relaxed);
            for _ in 0..3 {
                tokio::task::yield_now().await;
            }
            self.current.fetch_sub(1, Ordering::Relaxed);
            Ok(response)
        }

        fn peak(&self) -> usize {
            self.peak.load(Ordering::Relaxed)
        }
    }

    #[async_trait]
    impl Store for CountingStore {
        async fn create(&self, _: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
            let writer: Box<dyn ObjectWriter> = Box::new(self.clone());
            self.writes.call(writer).await
        }

        async fn put_if_absent(&self, _: &str, _: Bytes) -> Result<(), StoreError> {
            self.writes.call(()).await
        }

        async fn read(&self, _: &str, _: Range<u64>) -> Result<Bytes, StoreError> {
            self.reads.call(Bytes::new()).await
        }

        async fn stat(&self, _: &str) -> Result<ObjectMeta, StoreError> {
            let meta = ObjectMeta {
                size_bytes: 0,
                modified_ms: None,
            };
            self.reads.call(meta).await
        }

        async fn list(
            &self,
            _: &str,
            _: Option<&str>,
            _: usize,
        ) -> Result<Vec<ListedObject>, StoreError> {
            self.reads.call(Vec::new()).await
        }

        async fn delete(&self, _: &str) -> Result<(), StoreError> {
            self.writes.call(()).await
        }
    }

    #[async_trait]
    impl ObjectWriter for CountingStore {
        async fn write(&mut self, _: Bytes) -> Result<(), StoreError> {
            self.writes.call(()).await
        }

        async fn close(self: Box<Self>) -> Result<Option<u32>, StoreError> {
            self.writes.call(None).await
        }

        async fn abort(self: Box<Self>) -> Result<(), StoreError> {
            Ok(())
        }
    }

    fn bounded(counting: &CountingStore, reads_max: usize, writes_max: usize) -> MeteredStore {
        let options = StoreOptions {
            reads_max,
            writes_max,
            ..StoreOptions::default()
        };
        MeteredStore::new(
            Arc::new(counting.clone()),
            &options,
            &StoreMetrics::default(),
        )
    }

    async fn run_many_reads(store: &MeteredStore) {
        join_all((0..10).map(async |_| {
            store.read("k", 0..1).await.unwrap();
            store.stat("k").await.unwrap();
            store.list("", None, 1).await.unwrap();
        }))
        .await;
    }

    async fn run_many_writes(store: &MeteredStore) {
        join_all((0..10).map(async |_| {
            store.put_if_absent("k", Bytes::new()).await.unwrap();
            let mut writer = store.create("k").await.unwrap();
            writer.write(Bytes::new()).await.unwrap();
            writer.close().await.unwrap();
            store.delete("k").await.unwrap();
        }))
        .await;
    }

    #[tokio::test]
    async fn concurrency_never_exceeds_the_limits() {
        for (reads_max, writes_max) in [(2, 3), (5, 1)] {
            let counting = CountingStore::default();
            let store = bounded(&counting, reads_max, writes_max);
            tokio::join!(run_many_reads(&store), run_many_writes(&store));
            assert_eq!(
                (counting.reads.peak(), counting.writes.peak()),
                (reads_max, writes_max)
            );
        }
    }

    #[tokio::test]
    async fn hanging_writes_do_not_block_reads() {
        let counting = CountingStore::default();
        let store = bounded(&counting, 1, 1);
        let _permit = store.writes.permits.acquire().await.unwrap();
        tokio::select! {
            () = run_many_writes(&store) => panic!("no write permit was free"),
            () = run_many_reads(&store) => {}
        }
    }
}
