//! Azure Blob Storage and Google Cloud Storage, through their emulators azurite and
//! fake-gcs-server. Both enforce conditional writes, without which a broker does not start.

use std::path::Path;

use headwater_e2e::{Broker, BrokerOptions};
use headwater_test_support::emulators::{Azurite, FakeGcs};

use crate::flights::year_of_flights;
use crate::harness::{Credentials, TieredBroker, lock_shared};
use crate::round_trip::assert_round_trip;

const MIB: u64 = 1 << 20;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs azurite and HEADWATER_FLIGHTS"]
async fn flights_round_trip_through_azurite() {
    let server = Azurite::start();
    let _guard = lock_shared().await;
    let credentials = Credentials::from_files(&[("account_key", server.account_key())]);
    let harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, MIB);
    assert_round_trip(harness, 1, &year_of_flights(), &server.url("e2e")).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs fake-gcs-server and HEADWATER_FLIGHTS"]
async fn flights_round_trip_through_fake_gcs_server() {
    let server = FakeGcs::start();
    let _guard = lock_shared().await;
    let credentials = Credentials::from_files(&[("credential.json", server.credential())]);
    let harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, MIB);
    assert_round_trip(harness, 1, &year_of_flights(), &server.url("e2e")).await;
}

/// Guards against a leak by the request signing library, which logs the whole content of a
/// credentials file that it cannot parse.
#[test]
fn credential_contents_are_not_logged() {
    const SECRET: &str = "aHVzaC1odXNoLWh1c2g=";
    let json = format!("{{\"type\":\"external_account\",\"private_key\":\"{SECRET}\"}}");
    let cases: [(&str, &[(&str, &str)]); 3] = [
        (
            "gcs://bucket/e2e?endpoint=http://127.0.0.1:1",
            &[("credential.json", &json)],
        ),
        (
            "azblob://container/e2e?account=me&endpoint=http://127.0.0.1:1",
            &[("account_key", SECRET)],
        ),
        (
            "s3://bucket/e2e?region=us-east-1&endpoint=http://127.0.0.1:1",
            &[("access_key_id", "me"), ("secret_access_key", SECRET)],
        ),
    ];
    for (url, files) in cases {
        let credentials = Credentials::from_files(files);
        let log = log_of(url, credentials.path());
        assert!(
            log.contains("the tier's object store is unavailable"),
            "{url}: {log}"
        );
        assert!(!log.contains(SECRET), "{url}: {log}");
    }
}

/// Returns the log of a broker whose store is unusable.
fn log_of(url: &str, credentials: &Path) -> String {
    let mut broker = Broker::start_with(BrokerOptions {
        settings: vec![
            format!("tier.url={url}"),
            format!("tier.credentials_dir={}", credentials.display()),
            "log.level=trace".to_owned(),
        ],
        ..BrokerOptions::default()
    });
    broker.stop();
    broker.log()
}
