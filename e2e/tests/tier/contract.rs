//! Runs the store contract suite against real servers, through the broker's own store client.

use std::cell::Cell;
use std::path::Path;
use std::time::Duration;

use headwater_broker::tier::store::{self, StoreMetrics, StoreOptions};
use headwater_e2e::Versitygw;
use headwater_tier::store::suite;

use crate::emulators::{Azurite, FakeGcs};
use crate::harness::{Credentials, lock_shared};

/// The multipart part size that brokers use.
const PART_BYTES: usize = 5 << 20;

/// Runs the suite. Each of its tests gets its own prefix.
async fn run_contract_suite(
    url: impl Fn(&str) -> String,
    credentials: &Credentials,
    part_bytes: usize,
) {
    let _guard = lock_shared().await;
    let options = StoreOptions {
        part_bytes,
        retry_delay_min: Duration::from_millis(1),
        ..StoreOptions::default()
    };
    let created = Cell::new(0);
    suite::run(async || {
        created.set(created.get() + 1);
        let (url, dir) = (url(&format!("run/{}", created.get())), credentials.path());
        let metrics = StoreMetrics::default();
        store::open(&url, Some(dir), Path::new("."), &options, &metrics).unwrap()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn versitygw_passes_the_contract_suite() {
    let server = Versitygw::start();
    let credentials = Credentials::new(server.root_account());
    run_contract_suite(|prefix| server.url(prefix), &credentials, PART_BYTES).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs azurite"]
async fn azurite_passes_the_contract_suite() {
    let server = Azurite::start();
    let credentials = Credentials::from_files(&[("account_key", server.account_key())]);
    run_contract_suite(|prefix| server.url(prefix), &credentials, PART_BYTES).await;
}

/// fake-gcs-server does not support opendal's (0.59.5) multipart uploads, so the part size exceeds
/// every object of the suite.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs fake-gcs-server"]
async fn fake_gcs_server_passes_the_contract_suite() {
    let server = FakeGcs::start();
    let credentials = Credentials::from_files(&[("credential.json", server.credential())]);
    run_contract_suite(|prefix| server.url(prefix), &credentials, 16 << 20).await;
}
