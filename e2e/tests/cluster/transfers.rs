//! Replication through the bucket, on buckets with the settings that clouds offer.

use std::process::Command;

use headwater_e2e::{Broker, BrokerOptions, Program, start_cluster};
use headwater_test_support::s3_server::{Fault, FaultKind, S3Server};
use headwater_wait::observe;
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::fixture::{WAIT, health, wait_until_live};
use crate::no_loss::{consume, produce};

/// A mock bucket, and the credentials that every such bucket accepts.
struct Bucket {
    server: S3Server,
    credentials: TempDir,
    _runtime: Runtime,
}

impl Bucket {
    fn start() -> Bucket {
        let runtime = Runtime::new().unwrap();
        let server = runtime.block_on(S3Server::start());
        let credentials = tempfile::tempdir().unwrap();
        server.write_credentials(credentials.path());
        Bucket {
            server,
            credentials,
            _runtime: runtime,
        }
    }

    fn transfer_keys(&self) -> Vec<String> {
        let mut keys = self.server.keys();
        keys.retain(|key| key.contains("/transfer/"));
        keys
    }

    /// Starts two brokers in different racks, with a topic that replicates through the bucket.
    fn start_cluster(&self, settings: &[String]) -> (Vec<Broker>, TempDir) {
        let credentials = format!("tier.credentials_dir={}", self.credentials.path().display());
        let options = |rack| BrokerOptions {
            settings: [settings, &[credentials.clone(), format!("rack={rack}")]].concat(),
            ..BrokerOptions::default()
        };
        let (brokers, secret) = start_cluster(["a", "b"].map(options));
        wait_until_live(&brokers[0], 2);
        brokers[0].run("topic create t --partitions 1 -r 2 --replication-transport bucket");
        (brokers, secret)
    }
}

/// Produces until a follower has received records through the bucket. Returns the number of records.
fn produce_through_bucket(brokers: &[Broker]) -> usize {
    const RECORDS: usize = 8_000;
    let mut count = 0;
    WAIT.until_blocking("records take the bucket", || {
        produce(&brokers[0], "one", RECORDS, "--compression none");
        count += RECORDS;
        let mut brokers = brokers.iter();
        brokers.any(|it| it.metric("headwater_transfer_replicated_bytes_total") > 0.0)
    });
    count
}

fn wait_until_deleted(bucket: &Bucket) {
    WAIT.until_blocking("the transfer objects are deleted", || {
        bucket.transfer_keys().is_empty()
    });
}

#[test]
#[ignore = "needs two broker processes, and is slow"]
fn objects_are_deleted_although_listings_hang() {
    let bucket = Bucket::start();
    let hang = Fault::every_operation(FaultKind::Hang, "ListObjectsV2");
    bucket.server.inject(hang.on_key("/transfer/"));
    let (brokers, _secret) =
        bucket.start_cluster(&[format!("tier.url={}", bucket.server.url("p"))]);
    produce_through_bucket(&brokers);
    wait_until_deleted(&bucket);
}

#[test]
#[ignore = "needs two broker processes, and is slow"]
fn a_separate_bucket_gets_plain_writes_with_a_bucket_key() {
    let (tier, transfers) = (Bucket::start(), Bucket::start());
    let options = "kms_key=alias/a&storage_class=STANDARD_IA";
    let (brokers, _secret) = tier.start_cluster(&[
        format!("tier.url={}", tier.server.url("p")),
        format!("tier.transfer_url={}&{options}", transfers.server.url("p")),
    ]);
    let count = produce_through_bucket(&brokers);
    assert_eq!(tier.transfer_keys(), [""; 0]);
    let header = |name| transfers.server.last_header("PutObject", name);
    assert_eq!(header("if-none-match"), None);
    assert_eq!(header("x-amz-storage-class"), None);
    let bucket_key = header("x-amz-server-side-encryption-bucket-key-enabled");
    assert_eq!(bucket_key.as_deref(), Some("true"));
    assert_eq!(consume(&brokers[0]).len(), count);
    wait_until_deleted(&transfers);
    assert_eq!(transfers.server.keys(), [""; 0]);
}

#[test]
#[ignore = "needs two broker processes, and is slow"]
fn a_missing_transfer_bucket_is_named() {
    let (tier, transfers) = (Bucket::start(), Bucket::start());
    let missing = FaultKind::ErrorCode("NoSuchBucket");
    transfers.server.inject(Fault::every(missing));
    let (brokers, _secret) = tier.start_cluster(&[
        format!("tier.url={}", tier.server.url("p")),
        format!("tier.transfer_url={}", transfers.server.url("typo")),
    ]);
    WAIT.until_blocking("health names the missing bucket", || {
        observe(health(&brokers[0]), |it| {
            it.contains("/typo") && it.contains("(tier.transfer_url), does not exist")
        })
    });
    let log = brokers[0].log() + &brokers[1].log();
    assert!(
        log.contains("cannot list or delete transfer objects"),
        "{log}"
    );
    assert!(!log.contains("segments stay"), "{log}");
}

/// Returns the report of `tier check`.
fn check(bucket: &Bucket, url: &str) -> String {
    let credentials = bucket.credentials.path().to_str().unwrap();
    let arguments = ["tier", "check", url, "--credentials-dir", credentials];
    let output = Command::new(Program::Cli.path())
        .args(arguments)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "needs the full build, and writes 160 MiB"]
fn tier_check_tells_suspended_versioning_from_versioning() {
    let bucket = Bucket::start();
    let server = &bucket.server;
    server.add_response_header("DELETE", "x-amz-delete-marker", "true");
    server.add_response_header("DELETE", "x-amz-version-id", "null");
    let report = check(&bucket, &server.url("p"));
    assert!(report.contains("versioning is suspended"), "{report}");
    assert!(!report.contains("has versioning"), "{report}");
}

#[test]
#[ignore = "needs the full build, and writes 160 MiB"]
fn tier_check_warns_of_the_costly_settings_of_s3() {
    let bucket = Bucket::start();
    let server = &bucket.server;
    server.add_response_header("DELETE", "x-amz-delete-marker", "true");
    server.add_response_header("PUT", "x-amz-server-side-encryption", "aws:kms");
    let url = format!("{}&storage_class=STANDARD_IA", server.url("p"));
    let report = check(&bucket, &url);
    for part in ["has versioning", "at least 30 days", "without a Bucket Key"] {
        assert!(report.contains(part), "{part}: {report}");
    }
    assert_eq!(server.keys(), [""; 0]);
}
