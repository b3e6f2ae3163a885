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
use uuid::Uuid;

use super::*;

fn open_in(dir: &TempDir, url: &str) -> anyhow::Result<Arc<dyn Store>> {
    let metrics = StoreMetrics::default();
    open(url, None, dir.path(), &StoreOptions::default(), &metrics)
}

/// Asserts that a store with these credential files fails a call with `kind` and a detail
/// containing `part`, without leaking a secret.
async fn refused(url: &str, files: &[(&str, &str)], kind: StoreErrorKind, part: &str) {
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

async fn denied(url: &str, files: &[(&str, &str)], part: &str) {
    refused(url, files, StoreErrorKind::Denied, part).await;
}

#[tokio::test]
async fn a_directory_keeps_the_contract() {
    let dir = tempfile::tempdir().unwrap();
    let made = std::cell::Cell::new(0);
    suite::run(async || {
        made.set(made.get() + 1);
        let url = format!("fs://{}/{}", dir.path().display(), made.get());
        open_in(&dir, &url).unwrap()
    })
    .await;
}

#[tokio::test]
async fn memory_keeps_the_contract() {
    let dir = tempfile::tempdir().unwrap();
    suite::run(async || open_in(&dir, "memory:").unwrap()).await;
}

#[tokio::test]
async fn the_default_is_a_folder_of_the_data_directory() {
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
        "no probe is left"
    );
}

#[test]
fn a_tier_shares_the_disk_if_it_is_a_directory_of_the_same_file_system() {
    let dir = tempfile::tempdir().unwrap();
    let shares = |url: &str| shares_disk(url, dir.path());
    assert!(shares("fs:"), "a folder of the data directory");
    let beside = tempfile::tempdir_in(dir.path()).unwrap();
    assert!(shares(&format!("fs://{}", beside.path().display())));
    // A kernel file system that is not on any disk.
    assert!(!shares("fs:///proc"));
    let missing = dir.path().join("missing/tier");
    assert!(shares(&format!("fs://{}", missing.display())));
    assert!(!shares("memory:"));
    assert!(!shares("s3://b/p?region=r"));
}

#[test]
fn other_brokers_do_not_reach_a_tier_in_the_data_directory() {
    let dir = Path::new("/data");
    for private in ["fs:", "fs:///data/tier", "memory:"] {
        assert!(is_private(private, dir), "{private}");
    }
    for shared in ["fs:///mnt/tier", "fs:///data-of-all", "s3://b/p?region=r"] {
        assert!(!is_private(shared, dir), "{shared}");
    }
}

#[tokio::test]
async fn a_directory_that_cannot_be_made_is_told_by_its_name_until_it_can() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("file");
    std::fs::write(&file, "x").unwrap();
    let url = format!("fs://{}/tier", file.display());
    let words = format!("cannot open the directory {}", file.display());
    refused(&url, &[], StoreErrorKind::NoStore, &words).await;
    let options = StoreOptions {
        credentials_interval: Duration::ZERO,
        ..StoreOptions::default()
    };
    let store = open(&url, None, dir.path(), &options, &StoreMetrics::default()).unwrap();
    store.put_if_absent("k", Bytes::new()).await.unwrap_err();
    std::fs::remove_file(&file).unwrap();
    store.put_if_absent("k", Bytes::new()).await.unwrap();
}

#[tokio::test]
async fn credentials_that_are_missing_or_unreadable_deny_every_call_and_name_the_files_to_write() {
    let id = ("access_key_id", "hunter2");
    let s3 = "s3://b/p?region=r&endpoint=http://127.0.0.1:1";
    denied(s3, &[], "files needed: access_key_id, secret_access_key").await;
    denied(s3, &[id], "holds no secret_access_key").await;
    denied(
        s3,
        &[id, ("secret_access_key", "\n")],
        "holds no secret_access_key",
    )
    .await;

    let gcs = "gcs://b/p?endpoint=http://127.0.0.1:1";
    denied(gcs, &[], "holds no credential.json").await;
    denied(gcs, &[("credential.json", "hunter2")], "is not JSON").await;
    denied(gcs, &[("credential.json", "{}")], "service account").await;

    let azblob = "azblob://c/p?account=a&endpoint=http://127.0.0.1:1";
    denied(azblob, &[], "holds no account_key").await;
    denied(azblob, &[("account_key", "hunter2!")], "account key").await;
    let key = [("account_key", "aHVudGVyMg==")];
    let kind = StoreErrorKind::NoStore;
    refused("azblob://c/p", &key, kind, "?account=").await;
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
struct Careless(Arc<dyn Store>);

#[async_trait::async_trait]
impl Store for Careless {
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
async fn a_store_that_takes_a_key_twice_is_refused_and_the_probe_is_taken_away() {
    let dir = tempfile::tempdir().unwrap();
    let store = Careless(open_in(&dir, "memory:").unwrap());
    let error = probe(&store, Uuid::nil()).await.unwrap_err();
    assert!(error.is_permanent(), "{error}");
    assert!(error.detail.contains("ignores If-None-Match"), "{error}");
    assert!(store.list("", None, 10).await.unwrap().is_empty());
}

#[tokio::test]
async fn a_directory_without_hard_links_is_refused_with_the_reason() {
    const EPERM: i32 = 1;
    let disk = SimDisk::new(1);
    let host = Arc::new(InlineHost::new(|_| None));
    let store = FsStore::open(Arc::new(disk.clone()), host, Uuid::nil());
    disk.inject(sim::Fault::once(sim::SimOp::Link).with_errno(EPERM));
    let error = probe(&store, Uuid::nil()).await.unwrap_err();
    assert!(error.is_permanent(), "{error}");
    let error = explained(&error);
    assert!(error.contains("does not support hard links"), "{error}");
    assert!(!error.contains("credentials"), "{error}");
    probe(&store, Uuid::nil()).await.unwrap();
}

/// A store whose reads hang.
struct Silent(Arc<dyn Store>);

#[async_trait::async_trait]
impl Store for Silent {
    async fn create(
        &self,
        key: &str,
    ) -> Result<Box<dyn headwater_tier::store::ObjectWriter>, StoreError> {
        self.0.create(key).await
    }
    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        self.0.put_if_absent(key, bytes).await
    }
    async fn read(&self, _: &str, _: std::ops::Range<u64>) -> Result<Bytes, StoreError> {
        std::future::pending().await
    }
    async fn stat(&self, _: &str) -> Result<headwater_tier::store::ObjectMeta, StoreError> {
        std::future::pending().await
    }
    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<headwater_tier::store::ListedObject>, StoreError> {
        self.0.list(prefix, after, limit).await
    }
    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        self.0.delete(key).await
    }
}

#[tokio::test]
async fn the_probe_of_a_broker_that_was_stopped_is_where_sweeps_clean() {
    let dir = tempfile::tempdir().unwrap();
    let store = Silent(open_in(&dir, "memory:").unwrap());
    let cluster = Uuid::from_u128(7);
    let stopped = tokio::time::timeout(Duration::from_millis(50), probe(&store, cluster)).await;
    assert!(stopped.is_err());
    let left = store.list("", None, 10).await.unwrap();
    assert_eq!(left.len(), 1);
    let place = headwater_tier::keys::clock_prefix(cluster);
    assert!(left[0].key.starts_with(&place), "{}", left[0].key);
}

#[tokio::test]
async fn a_store_that_is_not_there_is_told_with_what_to_check() {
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
    let error = explained(&probe(&*store, Uuid::nil()).await.unwrap_err());
    assert!(error.contains("check the endpoint in tier.url"), "{error}");
    assert!(!error.contains("hunter2"), "{error}");
    assert!(1 <= metrics.retries.get());
}
