//! Tests of how Google Cloud Storage differs from its emulator.

use super::google_server::GoogleServer;
use super::*;

async fn start() -> (GoogleServer, Arc<dyn Store>, TempDir) {
    let server = GoogleServer::start().await;
    let credentials = tempfile::tempdir().unwrap();
    server.write_credentials(credentials.path());
    let options = StoreOptions {
        retry_delay_min: Duration::from_millis(1),
        ..StoreOptions::default()
    };
    let store = store::open(
        &server.url(),
        Some(credentials.path()),
        Path::new("."),
        &options,
        &StoreMetrics::default(),
    );
    (server, store.unwrap(), credentials)
}

#[tokio::test]
async fn the_probe_passes_with_one_token_despite_labels_and_transient_statuses() {
    let (server, store, _credentials) = start().await;
    for status in [408, 429, 499, 503] {
        server
            .state
            .lock()
            .unwrap()
            .failures
            .push((status, "<html>Try again</html>"));
        store::probe(&*store, Uuid::nil()).await.unwrap();
    }
    assert_eq!(server.state.lock().unwrap().token_count, 1);
}

#[tokio::test]
async fn uploads_have_checksums_and_reads_end_with_the_object() {
    let (_server, store, _credentials) = start().await;
    for (key, bytes) in [("small", Bytes::from("abc")), ("large", large_payload())] {
        assert_eq!(
            checksum_of(&*store, key, &bytes).await,
            Some(crc32c::crc32c(&bytes))
        );
        assert!(store.read(key, 0..1 << 30).await.unwrap() == bytes);
        assert_eq!(store.read(key, 1 << 29..1 << 30).await.unwrap(), "");
    }
}

#[tokio::test]
async fn only_a_conditional_write_takes_two_requests() {
    let (server, store, _credentials) = start().await;
    let take_count = || std::mem::take(&mut server.state.lock().unwrap().request_count);
    store.put_if_absent("a", "abc".into()).await.unwrap();
    assert_eq!(take_count(), 2);
    store.put("b", large_payload()).await.unwrap();
    assert_eq!(take_count(), 1);
}

#[tokio::test]
async fn a_failed_download_is_classified_by_its_text() {
    let (server, store, _credentials) = start().await;
    for (status, text, kind) in [
        (404, "No such object: tier/p/k", StoreErrorKind::NotFound),
        (
            404,
            "The specified bucket does not exist.",
            StoreErrorKind::NoStore,
        ),
        (
            403,
            "caller does not have storage.objects.get access",
            StoreErrorKind::Denied,
        ),
    ] {
        server.state.lock().unwrap().failures.push((status, text));
        let error = store.read("k", 0..1).await.unwrap_err();
        assert!(
            error.kind == kind && error.detail.contains(text),
            "{error:?}"
        );
    }
}
