//! Flights are produced with the CLI, leave the broker's disk, and are read back unchanged.

use std::path::Path;
use std::time::Instant;

use headwater_e2e::{Account, Versitygw, sample_day};
use headwater_test_support::s3_server::S3Server;

use crate::flights::{timestamp_ms, year_of_flights};
use crate::harness::{Credentials, SEGMENT_BYTES_MIN, TieredBroker, lock_shared};

const MIB: u64 = 1 << 20;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw and HEADWATER_FLIGHTS"]
async fn flights_round_trip_through_s3() {
    let server = Versitygw::start();
    let _guard = lock_shared().await;
    let credentials = Credentials::new(server.root_account());
    let harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, MIB);
    assert_round_trip(harness, 1, &year_of_flights(), &server.url("e2e")).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw and HEADWATER_FLIGHTS"]
async fn flights_in_four_partitions_round_trip_through_s3() {
    let server = Versitygw::start();
    let _guard = lock_shared().await;
    let credentials = Credentials::new(server.root_account());
    let harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, MIB);
    assert_round_trip(harness, 4, &year_of_flights(), &server.url("e2e")).await;
}

/// A different S3 implementation, which keeps objects in memory and enforces conditional writes.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs HEADWATER_FLIGHTS"]
async fn flights_round_trip_through_an_in_memory_s3_server() {
    let _guard = lock_shared().await;
    let server = S3Server::start().await;
    let credentials = Credentials::new(&Account {
        access_key_id: server.access_key().to_owned(),
        secret_access_key: server.secret_key().to_owned(),
    });
    let url = server.url("e2e");
    let harness = TieredBroker::in_bucket(&url, &credentials, MIB);
    assert_round_trip(harness, 1, &year_of_flights(), &url).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs HEADWATER_FLIGHTS"]
async fn flights_round_trip_through_a_directory() {
    let _guard = lock_shared().await;
    let directory = tempfile::tempdir().unwrap();
    let harness = TieredBroker::on_directory(directory.path(), MIB);
    assert_round_trip(harness, 4, &year_of_flights(), &url(directory.path())).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn day_of_flights_round_trips_through_a_directory() {
    let _guard = lock_shared().await;
    let directory = tempfile::tempdir().unwrap();
    let harness = TieredBroker::on_directory(directory.path(), SEGMENT_BYTES_MIN);
    let day = std::fs::read_to_string(sample_day()).unwrap();
    assert_round_trip(harness, 1, &day, &url(directory.path())).await;
}

fn url(directory: &Path) -> String {
    format!("fs://{}", directory.display())
}

pub(crate) async fn assert_round_trip(
    mut harness: TieredBroker,
    partitions: usize,
    text: &str,
    url: &str,
) {
    let source: Vec<&str> = text.lines().collect();
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("flights.ndjson");
    std::fs::write(&file, text).unwrap();
    let file = file.to_str().unwrap();
    harness.run(&[
        "topic",
        "create",
        "flights",
        "--partitions",
        &partitions.to_string(),
    ]);
    let start = Instant::now();
    harness.run(&["produce", "flights", "--file", file]);
    let produced = start.elapsed();
    let status = harness.await_only_active_segments_local("flights").await;
    let tiered: i64 = status
        .iter()
        .map(|partition| partition.tiered_segments)
        .sum();
    eprintln!(
        "{} flights in {partitions} partitions: in {produced:.1?} in, in {:.1?} in the tier, in \
         {tiered} segments",
        source.len(),
        start.elapsed(),
    );

    // Only the active segments remain on disk.
    harness.await_local_segments(partitions).await;
    for partition in &status {
        assert_eq!(partition.log_start_offset, 0, "{partition:?}");
        assert_eq!(partition.tier_start_offset, Some(0), "{partition:?}");
        let end = partition.tier_end_offset.unwrap();
        assert_eq!(partition.local_start_offset, end, "{partition:?}");
        assert!(end < partition.high_watermark, "{partition:?}");
        assert!(partition.tiering && partition.last_error.is_empty());
    }
    assert_status_output(&harness, partitions, url);
    assert_same_records(&harness, partitions, &source);

    // A restart neither loses nor reuploads anything.
    let objects = harness.verify();
    assert!(harness.broker.stop().success());
    harness.broker.restart();
    assert_same_records(&harness, partitions, &source);
    assert_eq!(harness.verify(), objects);
    assert_timestamp_lookup(&harness, &source);
}

/// Checks the output of `tier status`.
fn assert_status_output(harness: &TieredBroker, partitions: usize, url: &str) {
    let status_text = harness.run(&["tier", "status", "flights"]);
    let verified = harness.verify();
    eprintln!("$ headwater tier status flights\n{status_text}$ headwater tier verify\n{verified}");
    assert!(
        status_text.contains(url) && status_text.contains("reachable"),
        "{status_text}"
    );
    for partition in 0..partitions {
        assert!(
            status_text.contains(&format!("default/flights/{partition}")),
            "{status_text}"
        );
    }
}

/// Asserts that all lines are present, in source order within each partition.
fn assert_same_records(harness: &TieredBroker, partitions: usize, source: &[&str]) {
    let mut all = Vec::new();
    for partition in 0..partitions {
        let number = partition.to_string();
        let part = harness.run(&["consume", "flights", "-p", &number, "-o", "ndjson"]);
        let mut rest = source.iter();
        let mut count = 0;
        for line in part.lines() {
            assert!(
                rest.any(|expected| *expected == line),
                "partition {partition}, record {count}, is out of order or was never written: {line}"
            );
            count += 1;
        }
        assert!(0 < count, "partition {partition} is empty");
        all.push(part);
    }
    let mut found: Vec<&str> = all.iter().flat_map(|part| part.lines()).collect();
    let mut expected = source.to_vec();
    found.sort_unstable();
    expected.sort_unstable();
    assert!(
        found == expected,
        "{} of {} lines",
        found.len(),
        expected.len()
    );
}

/// Asserts that a timestamp lookup works in the tier.
fn assert_timestamp_lookup(harness: &TieredBroker, source: &[&str]) {
    let from_ms = timestamp_ms(source[source.len() / 2]);
    let from = format!("@{from_ms}");
    let found = harness.run(&["consume", "flights", "--from", &from, "-o", "ndjson"]);
    let mut found: Vec<&str> = found.lines().collect();
    let later = source.iter().filter(|line| from_ms <= timestamp_ms(line));
    let mut expected: Vec<&str> = later.copied().collect();
    found.sort_unstable();
    expected.sort_unstable();
    assert!(
        found == expected,
        "{} of {} lines",
        found.len(),
        expected.len()
    );
}
