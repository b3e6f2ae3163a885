//! Measures upload and cold read throughput against a real S3 server, and the number of requests.

use std::time::Instant;

use headwater_e2e::{Versitygw, read_all};

use crate::flights::year_of_flights;
use crate::harness::{Credentials, TieredBroker, lock_exclusive};

const MIB: u64 = 1 << 20;
/// Partition count and segment size of each measurement.
const CASES: [(usize, u64); 3] = [(1, MIB), (4, MIB), (1, 32 * MIB)];
/// The write requests, which object stores charge the most for.
const WRITES: [&str; 4] = [
    "s3_PutObject",
    "s3_CreateMultipartUpload",
    "s3_UploadPart",
    "s3_CompleteMultipartUpload",
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw and HEADWATER_FLIGHTS"]
async fn uploads_and_cold_reads_are_measured() {
    let mut server = Versitygw::start();
    let _guard = lock_exclusive().await;
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("flights.ndjson");
    let flights = year_of_flights();
    std::fs::write(&file, &flights).unwrap();
    let mut table = "| partitions | segments | up | cold read | puts | puts for a GB |\n\
                     | --- | --- | --- | --- | --- | --- |\n"
        .to_owned();
    for (partitions, segment_bytes) in CASES {
        if flights.len() as u64 <= segment_bytes {
            continue;
        }
        let row = measure(&server, file.to_str().unwrap(), partitions, segment_bytes).await;
        table.push_str(&row);
        server.kill();
        server = Versitygw::start();
    }
    eprintln!("{table}");
}

async fn measure(server: &Versitygw, file: &str, partitions: usize, segment_bytes: u64) -> String {
    let credentials = Credentials::new(server.root_account());
    let mut harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, segment_bytes);
    let count = partitions.to_string();
    harness.run(&[
        "topic",
        "create",
        "flights",
        "--partitions",
        &count,
        "--tiering=false",
    ]);
    harness.run(&["produce", "flights", "--file", file]);
    assert_eq!(
        harness.metric("headwater_tier_segments_uploaded_total"),
        0.0
    );

    // Enabling tiering uploads the topic from its start.
    let before = puts(server);
    let start = Instant::now();
    harness.run(&["topic", "edit", "flights", "--tiering=true"]);
    let status = harness.await_only_active_segments_local("flights").await;
    let upload_time = start.elapsed();
    let puts = puts(server) - before;
    let segments: i64 = status
        .iter()
        .map(|partition| partition.tiered_segments)
        .sum();
    let bytes: i64 = status.iter().map(|partition| partition.tiered_bytes).sum();

    // Restart to clear the broker's caches.
    assert!(harness.broker.stop().success());
    harness.broker.restart();
    let client = harness.broker.client().await;
    let start = Instant::now();
    let records = read_all(&client, "flights").await;
    let read_time = start.elapsed();
    let ends: i64 = status
        .iter()
        .map(|partition| partition.high_watermark)
        .sum();
    assert_eq!(records.len() as i64, ends);
    let read = harness.metric("headwater_tier_read_bytes_total");
    assert!(
        bytes as f64 <= read,
        "{read} of {bytes} bytes came from the tier"
    );

    let speed = |elapsed: std::time::Duration| bytes as f64 / 1e6 / elapsed.as_secs_f64();
    format!(
        "| {partitions} | {segments} of {} MiB | {:.0} MB/s | {:.0} MB/s | {puts} | {:.0} |\n",
        segment_bytes >> 20,
        speed(upload_time),
        speed(read_time),
        puts as f64 / (bytes as f64 / 1e9),
    )
}

fn puts(server: &Versitygw) -> usize {
    let requests = server.requested_operations();
    let is_put = |request: &&String| WRITES.contains(&request.as_str());
    requests.iter().filter(is_put).count()
}
