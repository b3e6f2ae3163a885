//! Runs the store contract suite against real servers, through the broker's own store client.

use std::cell::Cell;
use std::path::Path;
use std::time::Duration;

use headwater_broker_service::tier::store::{self, StoreMetrics, StoreOptions};
use headwater_test_support::emulators::{Azurite, FakeGcs};
use headwater_test_support::versitygw::Versitygw;
use headwater_tier::store::suite;

/// The multipart part size that brokers use.
const PART_BYTES: usize = 5 << 20;

/// Runs the suite. Each of its tests gets its own prefix.
async fn run_contract_suite(
    url: impl Fn(&str) -> String,
    credential_files: &[(&str, &str)],
    part_bytes: usize,
) {
    let credentials = tempfile::tempdir().unwrap();
    for (name, content) in credential_files {
        std::fs::write(credentials.path().join(name), content).unwrap();
    }
    let options = StoreOptions {
        part_bytes,
        retry_delay_min: Duration::from_millis(1),
        ..StoreOptions::default()
    };
    let created = Cell::new(0);
    suite::run(async || {
        created.set(created.get() + 1);
        let url = url(&format!("run/{}", created.get()));
        let dir = credentials.path();
        let metrics = StoreMetrics::default();
        store::open(&url, Some(dir), Path::new("."), &options, &metrics).unwrap()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn versitygw_passes_the_contract_suite() {
    let server = Versitygw::start();
    let account = server.root_account();
    let credentials = [
        ("access_key_id", account.access_key_id.as_str()),
        ("secret_access_key", account.secret_access_key.as_str()),
    ];
    run_contract_suite(|prefix| server.url(prefix), &credentials, PART_BYTES).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs azurite"]
async fn azurite_passes_the_contract_suite() {
    let server = Azurite::start();
    let credentials = [("account_key", server.account_key())];
    run_contract_suite(|prefix| server.url(prefix), &credentials, PART_BYTES).await;
}

/// fake-gcs-server does not support opendal's (0.59.5) multipart uploads, so the part size exceeds
/// every object of the suite.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs fake-gcs-server"]
async fn fake_gcs_server_passes_the_contract_suite() {
    let server = FakeGcs::start();
    let credentials = [("credential.json", server.credential())];
    run_contract_suite(|prefix| server.url(prefix), &credentials, 16 << 20).await;
}
