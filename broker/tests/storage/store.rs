//! Tests of the tier's stores against an in-process S3 server, over a real socket.

mod azure;
mod azure_server;
mod check;
mod google;
mod google_server;
mod s3;

use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use headwater_broker::tier::store::{self, StoreMetrics, StoreOptions};
use headwater_test_support::s3_server::{Fault, FaultKind, S3Server};
use headwater_tier::store::{Store, StoreErrorKind, suite};
use tempfile::TempDir;
use uuid::Uuid;

/// A server and a directory with credentials for it.
struct Harness {
    server: S3Server,
    credentials: TempDir,
}

impl Harness {
    async fn start() -> Harness {
        let server = S3Server::start().await;
        let credentials = tempfile::tempdir().unwrap();
        server.write_credentials(credentials.path());
        Harness {
            server,
            credentials,
        }
    }

    fn open(&self, prefix: &str) -> Arc<dyn Store> {
        let options = StoreOptions {
            attempt_timeout: Duration::from_secs(10),
            // When an upload is closed, its remaining parts and its completion request share this
            // retry budget.
            retries_max: 4,
            retry_delay_min: Duration::from_millis(1),
            retry_delay_max: Duration::from_millis(10),
            part_bytes: 5 << 20,
            ..StoreOptions::default()
        };
        self.open_with(prefix, &options)
    }

    fn open_with(&self, prefix: &str, options: &StoreOptions) -> Arc<dyn Store> {
        let (url, dir) = (self.server.url(prefix), self.credentials.path());
        let metrics = StoreMetrics::default();
        store::open(&url, Some(dir), Path::new("."), options, &metrics).unwrap()
    }
}

async fn upload(store: &dyn Store, key: &str, bytes: Bytes) -> Option<StoreErrorKind> {
    let mut writer = store.create(key).await.unwrap();
    if let Err(error) = writer.write(bytes).await {
        drop(writer.abort().await);
        return Some(error.kind);
    }
    writer.close().await.err().map(|error| error.kind)
}

/// Uploads an object, and returns the store's checksum.
async fn checksum_of(store: &dyn Store, key: &str, bytes: &Bytes) -> Option<u32> {
    let mut writer = store.create(key).await.unwrap();
    writer.write(bytes.clone()).await.unwrap();
    writer.close().await.unwrap()
}

fn large_payload() -> Bytes {
    (0..12u32 << 20).map(|n| (n % 249) as u8).collect()
}

#[tokio::test]
async fn s3_passes_the_store_contract_suite() {
    let harness = Harness::start().await;
    // Small pages, so that every listing has several.
    harness.server.set_page_size(3);
    let stores = Cell::new(0);
    suite::run(async || {
        stores.set(stores.get() + 1);
        harness.open(&format!("run/{}", stores.get()))
    })
    .await;
    let uploads = harness.server.pending_upload_count();
    assert!(
        uploads <= 1,
        "{uploads}: only the upload dropped without an abort may remain"
    );
}

#[tokio::test]
async fn a_bucket_without_a_prefix_works() {
    let harness = Harness::start().await;
    let store = harness.open("");
    store.put_if_absent("a/b", Bytes::from("x")).await.unwrap();
    assert_eq!(harness.server.keys(), ["a/b"]);
    assert_eq!(store.list("", None, 10).await.unwrap()[0].key, "a/b");
    let later = store.list("", Some("a/a"), 10).await.unwrap();
    assert_eq!(later[0].key, "a/b");
    let time = store.stat("a/b").await.unwrap().modified_ms;
    assert!(time.is_some_and(|time| 1_700_000_000_000 < time));
}

#[tokio::test]
async fn a_healthy_bucket_passes_the_probe_which_leaves_no_objects() {
    let harness = Harness::start().await;
    store::probe(&*harness.open("p"), Uuid::nil())
        .await
        .unwrap();
    assert!(harness.server.keys().is_empty());
    // A lost response does not make the probe fail.
    harness
        .server
        .inject(Fault::once(FaultKind::LostResponse, "PutObject"));
    store::probe(&*harness.open("p"), Uuid::nil())
        .await
        .unwrap();
    assert!(harness.server.keys().is_empty());
}

#[tokio::test]
async fn a_server_that_ignores_conditions_is_rejected() {
    let harness = Harness::start().await;
    harness.server.ignore_conditions();
    let probed = store::probe(&*harness.open("p"), Uuid::nil()).await;
    let error = probed.unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Unsupported);
    assert!(error.detail.contains("ignores If-None-Match"), "{error}");
    assert!(harness.server.keys().is_empty());
}

#[tokio::test]
async fn the_probe_detects_each_missing_permission() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    let denied = Some(StoreErrorKind::Denied);
    for operation in ["PutObject", "GetObject", "ListObjectsV2", "DeleteObject"] {
        harness
            .server
            .inject(Fault::every_operation(FaultKind::Denied, operation));
        let probed = store::probe(&*store, Uuid::nil()).await;
        assert_eq!(probed.err().map(|error| error.kind), denied, "{operation}");
        harness.server.clear_faults();
    }
    for operation in [
        "CreateMultipartUpload",
        "UploadPart",
        "CompleteMultipartUpload",
    ] {
        harness
            .server
            .inject(Fault::every_operation(FaultKind::Denied, operation));
        let probed = store::probe_multipart(&*store, Uuid::nil()).await;
        assert_eq!(probed.err().map(|error| error.kind), denied, "{operation}");
        harness.server.clear_faults();
    }
    store::probe_multipart(&*store, Uuid::nil()).await.unwrap();
    assert_eq!(harness.server.pending_upload_count(), 0);
}

#[tokio::test]
async fn access_denied_for_a_missing_key_names_the_missing_permission() {
    let harness = Harness::start().await;
    let denied = Fault::every_operation(FaultKind::Denied, "GetObject").on_key("/fence");
    harness.server.inject(denied);
    let probed = store::probe(&*harness.open("p"), Uuid::nil()).await;
    let error = probed.unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Denied);
    assert!(error.detail.contains("grant s3:ListBucket"), "{error}");
}

#[tokio::test]
async fn wrong_credentials_are_reported_without_leaking_them() {
    let harness = Harness::start().await;
    let secret = harness.credentials.path().join("secret_access_key");
    std::fs::write(secret, "wrong-secret").unwrap();
    let store = harness.open("p");
    let error = store.stat("k").await.unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Denied, "{error}");
    let error = store::probe(&*store, Uuid::nil()).await.unwrap_err();
    let error = store::with_remedy(&error);
    assert!(error.contains("check the credentials"), "{error}");
    assert!(!error.contains("wrong-secret"), "{error}");
}

#[tokio::test]
async fn rotated_credentials_apply_without_a_restart() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    store.put_if_absent("1", Bytes::from("x")).await.unwrap();
    harness.server.rotate_keys("second-key", "second-secret");
    let error = store.put_if_absent("2", Bytes::new()).await.unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Denied, "{error}");
    harness.server.write_credentials(harness.credentials.path());
    // The next call rereads the files, because the last one was denied.
    assert_eq!(store.read("1", 0..9).await.unwrap(), "x");
    store.put_if_absent("2", Bytes::new()).await.unwrap();
}

#[tokio::test]
async fn transient_faults_are_retried() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    let operations = [
        "PutObject",
        "GetObject",
        "HeadObject",
        "ListObjectsV2",
        "DeleteObject",
        "CreateMultipartUpload",
        "UploadPart",
        "CompleteMultipartUpload",
    ];
    for fault_kind in [FaultKind::InternalError, FaultKind::Throttled] {
        for operation in operations {
            harness
                .server
                .inject(Fault::once(fault_kind, operation).times(2));
        }
        store.put_if_absent("k", Bytes::from("kept")).await.unwrap();
        assert_eq!(store.read("k", 0..4).await.unwrap(), "kept");
        assert_eq!(store.stat("k").await.unwrap().size_bytes, 4);
        assert_eq!(store.list("", None, 10).await.unwrap().len(), 1);
        store.delete("k").await.unwrap();
        assert_eq!(upload(&*store, "big", large_payload()).await, None);
        assert!(store.read("big", 0..12 << 20).await.unwrap() == large_payload());
        store.delete("big").await.unwrap();
        for operation in operations {
            assert!(3 <= harness.server.request_count(operation), "{operation}");
        }
    }
}

#[tokio::test]
async fn persistent_faults_are_reported_with_their_kind() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    for (fault_kind, kind) in [
        (FaultKind::InternalError, StoreErrorKind::Unavailable),
        (FaultKind::Throttled, StoreErrorKind::Throttled),
        (FaultKind::Denied, StoreErrorKind::Denied),
        (FaultKind::ErrorCode("ExpiredToken"), StoreErrorKind::Denied),
        (FaultKind::ErrorCode("QuotaExceeded"), StoreErrorKind::Full),
        (
            FaultKind::ErrorCode("NoSuchBucket"),
            StoreErrorKind::NoStore,
        ),
        (
            FaultKind::ErrorCode("AuthorizationHeaderMalformed"),
            StoreErrorKind::NoStore,
        ),
        (
            FaultKind::ErrorCode("NotImplemented"),
            StoreErrorKind::Unsupported,
        ),
        (FaultKind::HtmlPage, StoreErrorKind::NoStore),
    ] {
        harness.server.inject(Fault::every(fault_kind));
        let put = store.put_if_absent("k", Bytes::new()).await.unwrap_err();
        assert_eq!(put.kind, kind, "{put}");
        assert_eq!(upload(&*store, "u", large_payload()).await, Some(kind));
        for result in [
            store.read("k", 0..1).await.err(),
            store.list("", None, 1).await.err(),
            store.delete("k").await.err(),
        ] {
            let error = result.unwrap();
            assert_eq!(error.kind, kind, "{error}");
        }
        harness.server.clear_faults();
    }
    assert!(harness.server.keys().is_empty());
}

#[tokio::test]
async fn stat_distinguishes_a_missing_bucket_from_a_missing_object() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    let kind = async || store.stat("k").await.unwrap_err().kind;
    assert_eq!(kind().await, StoreErrorKind::NotFound);
    let gone = FaultKind::ErrorCode("NoSuchBucket");
    harness.server.inject(Fault::every(gone));
    assert_eq!(kind().await, StoreErrorKind::NoStore);
}

#[tokio::test]
async fn requests_to_a_hanging_server_time_out() {
    let harness = Harness::start().await;
    let options = StoreOptions {
        attempt_timeout: Duration::from_millis(100),
        retries_max: 1,
        retry_delay_min: Duration::from_millis(1),
        ..StoreOptions::default()
    };
    let default_store = harness.open("p");
    default_store
        .put_if_absent("k", Bytes::from("x"))
        .await
        .unwrap();
    let store = harness.open_with("p", &options);
    harness.server.inject(Fault::every(FaultKind::Hang));
    let error = tokio::select! {
        put = store.put_if_absent("l", Bytes::new()) => put.unwrap_err(),
        _ = default_store.stat("k") => panic!("the longer timeout has expired first"),
    };
    assert_eq!(error.kind, StoreErrorKind::Unavailable, "{error}");
    let error = store.read("k", 0..1).await.unwrap_err();
    assert_eq!(error.kind, StoreErrorKind::Unavailable, "{error}");
    assert!(upload(&*store, "u", large_payload()).await.is_some());
    harness.server.clear_faults();
    assert_eq!(default_store.read("k", 0..1).await.unwrap(), "x");
}

#[tokio::test]
async fn a_lost_put_response_leaves_the_object_and_reports_that_the_key_exists() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    harness
        .server
        .inject(Fault::once(FaultKind::LostResponse, "PutObject"));
    let put = store.put_if_absent("k", Bytes::from("mine")).await;
    assert_eq!(put.unwrap_err().kind, StoreErrorKind::Exists);
    assert_eq!(store.read("k", 0..9).await.unwrap(), "mine");
}

#[tokio::test]
async fn a_lost_completion_response_fails_the_upload_but_the_object_may_exist() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    let fault = Fault::once(FaultKind::LostResponse, "CompleteMultipartUpload");
    harness.server.inject(fault);
    let kind = upload(&*store, "u", large_payload()).await;
    assert_eq!(kind, Some(StoreErrorKind::Unavailable));
    assert!(store.read("u", 0..12 << 20).await.unwrap() == large_payload());
    assert_eq!(harness.server.pending_upload_count(), 0);
}

#[tokio::test]
async fn an_upload_that_fails_or_is_aborted_leaves_no_parts() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    let fault = Fault::every(FaultKind::InternalError).times(u64::MAX);
    harness.server.inject(fault.on_key("never"));
    assert!(upload(&*store, "never", large_payload()).await.is_some());
    let once = Fault::once(FaultKind::Denied, "CompleteMultipartUpload");
    harness.server.inject(once);
    assert!(upload(&*store, "denied", large_payload()).await.is_some());
    let mut writer = store.create("aborted").await.unwrap();
    writer.write(large_payload()).await.unwrap();
    writer.abort().await.unwrap();
    assert_eq!(harness.server.pending_upload_count(), 0);
    assert!(harness.server.keys().is_empty());
}
