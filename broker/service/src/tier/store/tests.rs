//! Tests of opening stores: rejected configurations, and the file and memory stores as a whole.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use headwater_log::sim::{self, SimDisk};
use headwater_tier::store::{FsStore, InlineHost, Store, StoreError, StoreErrorKind, suite};
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use tempfile::TempDir;
use tokio::sync::Notify;
use uuid::Uuid;

use super::*;

fn open_in(dir: &TempDir, url: &str) -> anyhow::Result<Arc<dyn Store>> {
    let metrics = StoreMetrics::default();
    open(url, None, dir.path(), &StoreOptions::default(), &metrics)
}

/// Asserts that a store with these credential files fails a call with `kind` and a detail
/// containing `part`, without leaking a secret.
async fn assert_fails(url: &str, files: &[(&str, &str)], kind: StoreErrorKind, part: &str) {
    let dir = tempfile::tempdir().unwrap();
    for (name, value) in files {
        std::fs::write(dir.path().join(name), value).unwrap();
    }
    let (options, metrics) = (StoreOptions::default(), StoreMetrics::default());
    let store = open(url, Some(dir.path()), dir.path(), &options, &metrics).unwrap();
    let error = store.stat("k").await.unwrap_err();
    assert_eq!(error.kind, kind, "{error}");
    assert!(error.detail.contains(part), "{error}");
    assert!(!error.detail.contains("hunter2"), "{error}");
}

async fn assert_denied(url: &str, files: &[(&str, &str)], part: &str) {
    assert_fails(url, files, StoreErrorKind::Denied, part).await;
}

#[tokio::test]
async fn the_file_store_passes_the_contract_suite() {
    let dir = tempfile::tempdir().unwrap();
    let stores = std::cell::Cell::new(0);
    suite::run(async || {
        stores.set(stores.get() + 1);
        let url = format!("fs://{}/{}", dir.path().display(), stores.get());
        open_in(&dir, &url).unwrap()
    })
    .await;
}

#[tokio::test]
async fn the_memory_store_passes_the_contract_suite() {
    let dir = tempfile::tempdir().unwrap();
    suite::run(async || open_in(&dir, "memory:").unwrap()).await;
}

#[tokio::test]
async fn the_default_location_is_inside_the_data_directory() {
    let dir = tempfile::tempdir().unwrap();
    let store = open_in(&dir, "fs:").unwrap();
    store.put_if_absent("a/b", Bytes::from("x")).await.unwrap();
    assert!(dir.path().join("tier/a/b").is_file());
    let meta = store.stat("a/b").await.unwrap();
    assert!(
        meta.modified_ms
            .is_some_and(|time| 1_700_000_000_000 < time)
    );
    probe(&*store, Uuid::nil()).await.unwrap();
    assert_eq!(
        store.list("", None, 10).await.unwrap().len(),
        1,
        "the probe deleted its object"
    );
}

#[test]
fn a_tier_shares_the_disk_if_it_is_on_the_same_file_system() {
    let dir = tempfile::tempdir().unwrap();
    let shares = |url: &str| shares_disk(url, dir.path());
    assert!(shares("fs:"), "a subdirectory of the data directory");
    let sibling = tempfile::tempdir_in(dir.path()).unwrap();
    assert!(shares(&format!("fs://{}", sibling.path().display())));
    // A kernel file system that is not on any disk.
    assert!(!shares("fs:///proc"));
    let missing = dir.path().join("missing/tier");
    assert!(shares(&format!("fs://{}", missing.display())));
    assert!(!shares("memory:"));
    assert!(!shares("s3://b/p?region=r"));
}

#[test]
fn a_tier_in_the_data_directory_is_private_to_its_broker() {
    let dir = Path::new("/data");
    for private in ["fs:", "fs:///data/tier", "memory:"] {
        assert!(is_private(private, dir), "{private}");
    }
    for shared in ["fs:///mnt/tier", "fs:///data-of-all", "s3://b/p?region=r"] {
        assert!(!is_private(shared, dir), "{shared}");
    }
}

#[tokio::test]
async fn a_directory_that_cannot_be_created_is_reported_until_it_can() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("file");
    std::fs::write(&file, "x").unwrap();
    let url = format!("fs://{}/tier", file.display());
    let expected = format!("cannot open the directory {}", file.display());
    assert_fails(&url, &[], StoreErrorKind::NoStore, &expected).await;
    let options = StoreOptions {
        credentials_check_interval: Duration::ZERO,
        ..StoreOptions::default()
    };
    let store = open(&url, None, dir.path(), &options, &StoreMetrics::default()).unwrap();
    store.put_if_absent("k", Bytes::new()).await.unwrap_err();
    std::fs::remove_file(&file).unwrap();
    store.put_if_absent("k", Bytes::new()).await.unwrap();
}

#[tokio::test]
async fn missing_or_unreadable_credentials_deny_every_call_and_name_the_required_files() {
    let id = ("access_key_id", "hunter2");
    let s3 = "s3://b/p?region=r&endpoint=http://127.0.0.1:1";
    assert_denied(s3, &[], "files needed: access_key_id, secret_access_key").await;
    assert_denied(s3, &[id], "holds no secret_access_key").await;
    assert_denied(
        s3,
        &[id, ("secret_access_key", "\n")],
        "holds no secret_access_key",
    )
    .await;

    let gcs = "gcs://b/p?endpoint=http://127.0.0.1:1";
    assert_denied(gcs, &[], "holds no credential.json").await;
    assert_denied(gcs, &[("credential.json", "hunter2")], "is not JSON").await;
    assert_denied(gcs, &[("credential.json", "{}")], "service account").await;

    let azblob = "azblob://c/p?account=a&endpoint=http://127.0.0.1:1";
    assert_denied(azblob, &[], "holds no account_key").await;
    assert_denied(azblob, &[("account_key", "hunter2!")], "account key").await;
    let key = [("account_key", "aHVudGVyMg==")];
    let kind = StoreErrorKind::NoStore;
    assert_fails("azblob://c/p", &key, kind, "?account=").await;
}

#[tokio::test]
async fn calls_bytes_and_errors_are_counted() {
    let dir = tempfile::tempdir().unwrap();
    let metrics = StoreMetrics::default();
    let mut registry = Registry::with_prefix("headwater");
    metrics.register(&mut registry);
    let options = StoreOptions::default();
    let store = open("memory:", None, dir.path(), &options, &metrics).unwrap();
    store
        .put_if_absent("k", Bytes::from("12345"))
        .await
        .unwrap();
    store
        .put_if_absent("k", Bytes::from("12345"))
        .await
        .unwrap_err();
    store.read("k", 1..3).await.unwrap();
    let mut writer = store.create("w").await.unwrap();
    writer.write(Bytes::from("1234567")).await.unwrap();
    writer.close().await.unwrap();
    let mut text = String::new();
    encode(&mut text, &registry).unwrap();
    for line in [
        "headwater_tier_requests_total{operation=\"put\"} 2",
        "headwater_tier_request_errors_total{operation=\"put\",reason=\"exists\"} 1",
        "headwater_tier_requests_total{operation=\"close\"} 1",
        "headwater_tier_request_duration_seconds_count{operation=\"read\"} 1",
        "headwater_tier_sent_bytes_total 17",
        "headwater_tier_received_bytes_total 2",
        "headwater_tier_retries_total 0",
    ] {
        assert!(text.contains(line), "{line} is not in\n{text}");
    }
}

/// A store that overwrites existing keys.
struct OverwritingStore(Arc<dyn Store>);

#[async_trait::async_trait]
impl Store for OverwritingStore {
    async fn create(
        &self,
        key: &str,
    ) -> Result<Box<dyn headwater_tier::store::ObjectWriter>, headwater_tier::store::StoreError>
    {
        self.0.create(key).await
    }
    async fn put_if_absent(
        &self,
        key: &str,
        bytes: Bytes,
    ) -> Result<(), headwater_tier::store::StoreError> {
        self.0.delete(key).await?;
        self.0.put_if_absent(key, bytes).await
    }
    async fn read(
        &self,
        key: &str,
        range: std::ops::Range<u64>,
    ) -> Result<Bytes, headwater_tier::store::StoreError> {
        self.0.read(key, range).await
    }
    async fn stat(
        &self,
        key: &str,
    ) -> Result<headwater_tier::store::ObjectMeta, headwater_tier::store::StoreError> {
        self.0.stat(key).await
    }
    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<headwater_tier::store::ListedObject>, headwater_tier::store::StoreError> {
        self.0.list(prefix, after, limit).await
    }
    async fn delete(&self, key: &str) -> Result<(), headwater_tier::store::StoreError> {
        self.0.delete(key).await
    }
}

#[tokio::test]
async fn a_store_that_overwrites_is_rejected_and_the_probe_object_is_deleted() {
    let dir = tempfile::tempdir().unwrap();
    let store = OverwritingStore(open_in(&dir, "memory:").unwrap());
    let error = probe(&store, Uuid::nil()).await.unwrap_err();
    assert!(error.is_permanent(), "{error}");
    assert!(error.detail.contains("ignores If-None-Match"), "{error}");
    assert!(store.list("", None, 10).await.unwrap().is_empty());
}

#[tokio::test]
async fn a_directory_without_hard_links_is_rejected_with_the_reason() {
    const EPERM: i32 = 1;
    let disk = SimDisk::new(1);
    let host = Arc::new(InlineHost::new(|_| None));
    let store = FsStore::open(Arc::new(disk.clone()), host, Uuid::nil());
    disk.inject(sim::Fault::once(sim::SimOp::Link).with_errno(EPERM));
    let error = probe(&store, Uuid::nil()).await.unwrap_err();
    assert!(error.is_permanent(), "{error}");
    let error = with_remedy(&error);
    assert!(error.contains("does not support hard links"), "{error}");
    assert!(!error.contains("credentials"), "{error}");
    probe(&store, Uuid::nil()).await.unwrap();
}

/// A store whose reads hang.
struct HangingStore {
    store: Arc<dyn Store>,
    hanging: Notify,
}

impl HangingStore {
    async fn hang<T>(&self) -> T {
        self.hanging.notify_one();
        std::future::pending().await
    }
}

#[async_trait::async_trait]
impl Store for HangingStore {
    async fn create(
        &self,
        key: &str,
    ) -> Result<Box<dyn headwater_tier::store::ObjectWriter>, StoreError> {
        self.store.create(key).await
    }
    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        self.store.put_if_absent(key, bytes).await
    }
    async fn read(&self, _: &str, _: std::ops::Range<u64>) -> Result<Bytes, StoreError> {
        self.hang().await
    }
    async fn stat(&self, _: &str) -> Result<headwater_tier::store::ObjectMeta, StoreError> {
        self.hang().await
    }
    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<headwater_tier::store::ListedObject>, StoreError> {
        self.store.list(prefix, after, limit).await
    }
    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        self.store.delete(key).await
    }
}

#[tokio::test]
async fn an_interrupted_probe_leaves_its_object_under_a_garbage_collected_prefix() {
    let dir = tempfile::tempdir().unwrap();
    let store = HangingStore {
        store: open_in(&dir, "memory:").unwrap(),
        hanging: Notify::new(),
    };
    let cluster = Uuid::from_u128(7);
    tokio::select! {
        ended = probe(&store, cluster) => panic!("the probe ended without a read: {ended:?}"),
        () = store.hanging.notified() => {}
    }
    let leftovers = store.list("", None, 10).await.unwrap();
    assert_eq!(leftovers.len(), 1);
    let prefix = headwater_tier::keys::clock_prefix(cluster);
    assert!(
        leftovers[0].key.starts_with(&prefix),
        "{}",
        leftovers[0].key
    );
}

#[tokio::test]
async fn an_unreachable_store_is_reported_with_a_remedy() {
    let dir = tempfile::tempdir().unwrap();
    for (name, value) in [
        ("access_key_id", "hunter2"),
        ("secret_access_key", "hunter2"),
    ] {
        std::fs::write(dir.path().join(name), value).unwrap();
    }
    let options = StoreOptions {
        retries_max: 1,
        retry_delay_min: Duration::from_millis(1),
        ..StoreOptions::default()
    };
    let metrics = StoreMetrics::default();
    // Closes every connection immediately.
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!(
        "s3://b/p?endpoint=http://{}",
        listener.local_addr().unwrap()
    );
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    let store = open(&url, Some(dir.path()), Path::new("."), &options, &metrics).unwrap();
    let error = store.stat("k").await.unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Unavailable, "{error}");
    let error = with_remedy(&probe(&*store, Uuid::nil()).await.unwrap_err());
    assert!(error.contains("check the endpoint in tier.url"), "{error}");
    assert!(!error.contains("hunter2"), "{error}");
    assert!(1 <= metrics.retries.get());
}
