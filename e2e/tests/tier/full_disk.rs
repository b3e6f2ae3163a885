//! A full disk with a tier: produce is rejected, records that are not in the tier are kept, and the
//! broker recovers by itself once it can upload.

use std::time::{Duration, Instant};

use bytes::Bytes;
use headwater_client::types::{PartitionTierStatus, TopicConfig};
use headwater_client::{Client, Record};
use headwater_e2e::{History, SmallDisk, Versitygw, read_all, require_root};
use headwater_wait::Wait;

use crate::harness::{Credentials, TieredBroker, bucket_settings, files, lock_shared};

const MIB: u64 = 1 << 20;
/// Batch size. Four batches fill a segment.
const BATCH_BYTES: usize = 256 << 10;
const FULL: &str = "STORAGE_FULL";
/// Time for which a full disk is observed: long enough for many disk and tier checks.
const OBSERVATION_TIME: Duration = Duration::from_secs(5);
/// Timeout for produce requests to be accepted again. Uploading the whole test disk takes a
/// fraction of this time.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);
/// The minimum `tier.gc_grace`, plus one garbage collection interval.
const GC_DELAY: Duration = Duration::from_secs(60 + 60);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw and root"]
async fn disk_that_fills_during_a_store_outage_recovers_when_the_store_returns() {
    require_root();
    let mut server = Versitygw::start();
    let _guard = lock_shared().await;
    let disk = SmallDisk::mount();
    let credentials = Credentials::new(server.root_account());
    let settings = bucket_settings(&server.url("e2e"), &credentials);
    let mut harness = TieredBroker::on_small_disk(&disk, &settings);
    let client = harness.broker.client().await;
    let admin = client.admin();
    admin
        .create_topic("t", 1, TopicConfig::default(), false)
        .await
        .unwrap();
    let mut appender = Appender::new(&client);
    for _ in 0..12 {
        appender.append().await.unwrap();
    }
    let before = harness.await_uploaded("t").await.remove(0);
    let tiered_end = before.tier_end_offset;
    assert!(Some(0) < tiered_end, "{before:?}");
    assert_eq!(
        before.local_start_offset, 0,
        "there is space for local copies"
    );

    server.kill();
    let filled = appender.fill().await;
    assert!(100 < filled, "only {filled} batches until {FULL}");
    let assert_nothing_dropped = |status: &PartitionTierStatus| {
        assert_eq!(status.tier_end_offset, tiered_end, "{status:?}");
        assert!(
            Some(status.local_start_offset) <= tiered_end,
            "records that are not in the tier were deleted: {status:?}"
        );
    };
    let observation_start = Instant::now();
    while observation_start.elapsed() < OBSERVATION_TIME {
        assert_eq!(appender.append().await.unwrap_err(), FULL);
        assert_nothing_dropped(&harness.status("t").await[0]);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let finding = harness.await_finding(FULL, true).await.unwrap();
    eprintln!(
        "{}: {}; {}",
        finding.reason, finding.message, finding.remedy
    );
    let assert_remedy =
        |words: &str| assert!(finding.remedy.contains(words), "{words}: {finding:?}");
    assert_remedy("await upload to the tier");
    assert_remedy("TIER_UNAVAILABLE");
    // After a kill and restart, the broker still deletes no record that is not in the tier.
    // Replaying the journals frees some space, so fill the disk again first.
    harness.broker.kill();
    harness.broker.restart();
    appender.fill().await;
    assert_nothing_dropped(&harness.status("t").await[0]);

    server.restart();
    let store_restarted_at = Instant::now();
    appender.wait_for_recovery(RECOVERY_TIMEOUT).await;
    let recovery_time = store_restarted_at.elapsed();
    harness.await_finding(FULL, false).await;
    let status = harness.await_uploaded("t").await;
    eprintln!(
        "{filled} batches until the disk was full; recovered {recovery_time:.1?} after the store was back"
    );
    assert!(tiered_end < status[0].tier_end_offset, "{status:?}");
    let violations = appender.history.violations(&read_all(&client, "t").await);
    assert_eq!(violations, [""; 0]);
    harness.verify();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root"]
async fn tier_on_the_same_disk_replaces_local_copies_and_counts_as_disk_usage() {
    require_root();
    let _guard = lock_shared().await;
    let disk = SmallDisk::mount();
    let settings = ["tier.url=fs:", "tier.gc_grace=1m", "tier.gc_interval=1m"];
    let harness = TieredBroker::on_small_disk(&disk, &settings.map(str::to_owned));
    let client = harness.broker.client().await;
    let admin = client.admin();
    admin
        .create_topic("t", 1, TopicConfig::default(), false)
        .await
        .unwrap();
    let mut appender = Appender::new(&client);
    // Append in portions and wait for each to be uploaded. Appending faster than segments are
    // copied would fill the disk with the log alone.
    for _ in 0..5 {
        for _ in 0..16 {
            appender.append().await.unwrap();
        }
        let status = harness
            .await_only_active_segments_local("t")
            .await
            .remove(0);
        assert_eq!(Some(status.local_start_offset), status.tier_end_offset);
        // Only the active segment remains.
        harness.await_local_segments(1).await;
    }

    let filled = appender.fill_until_stable().await;
    let in_tier = directory_bytes(&harness, "tier");
    let in_log = directory_bytes(&harness, "topics");
    eprintln!(
        "{filled} batches more until the disk was full: {} MiB in the tier, {} MiB in the log",
        in_tier / MIB,
        in_log / MIB
    );
    // The disk has 64 MiB, of which 8 must stay free and some go to the reserve and the journals.
    // The tier and the log together have filled the rest. Segments that were sealed after there was
    // no more space for a copy are only in the log, so only uploads in progress are stored twice.
    let total_bytes = in_tier + in_log;
    let acked_bytes = (appender.history.acked_count() * BATCH_BYTES) as u64;
    assert!(16 * MIB < in_tier, "{in_tier} bytes in the tier");
    assert!(40 * MIB < total_bytes, "{total_bytes} bytes");
    assert!(
        total_bytes < acked_bytes + 4 * MIB,
        "{total_bytes} bytes for {acked_bytes}"
    );
    let violations = appender.history.violations(&read_all(&client, "t").await);
    assert_eq!(violations, [""; 0]);

    let finding = harness.await_finding(FULL, true).await.unwrap();
    assert!(finding.remedy.contains("tier.gc_grace"), "{finding:?}");
    let end = harness.status("t").await[0].high_watermark as u64;
    let deleted = Instant::now();
    let ranges = [(0, Some(end))];
    admin.delete_records("t", &ranges).await.unwrap();
    appender
        .wait_for_recovery(GC_DELAY + RECOVERY_TIMEOUT)
        .await;
    eprintln!(
        "recovered {:.0?} after the records were deleted",
        deleted.elapsed()
    );
    harness.await_finding(FULL, false).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root"]
async fn broker_with_the_tier_on_its_disk_starts_when_that_disk_is_full() {
    require_root();
    let _guard = lock_shared().await;
    let disk = SmallDisk::mount();
    let mut harness = TieredBroker::on_small_disk(&disk, &["tier.url=fs:".to_owned()]);
    let client = harness.broker.client().await;
    let admin = client.admin();
    admin
        .create_topic("t", 1, TopicConfig::default(), false)
        .await
        .unwrap();
    let mut appender = Appender::new(&client);
    for _ in 0..12 {
        appender.append().await.unwrap();
    }
    harness.await_only_active_segments_local("t").await;
    harness.broker.kill();
    let filler_file = disk.path().join("others");
    let filled = std::fs::write(&filler_file, vec![0; 64 * MIB as usize]);
    assert!(filled.is_err(), "there is free space left");

    harness.broker.restart();
    assert_eq!(appender.append().await.unwrap_err(), FULL);
    let violations = appender.history.violations(&read_all(&client, "t").await);
    assert_eq!(violations, [""; 0]);
    std::fs::remove_file(&filler_file).unwrap();
    appender.wait_for_recovery(RECOVERY_TIMEOUT).await;
    harness.await_only_active_segments_local("t").await;
}

/// Total size of the files below a subdirectory of the data directory.
fn directory_bytes(harness: &TieredBroker, directory: &str) -> u64 {
    let files = files(&harness.broker.data_dir().join(directory)).into_iter();
    // A file that is deleted meanwhile takes no space.
    files
        .filter_map(|path| path.metadata().ok())
        .map(|metadata| metadata.len())
        .sum()
}

/// Appends to partition 0 of topic `t`, and records the acknowledgements.
struct Appender {
    client: Client,
    history: History,
    next_batch_number: u64,
}

impl Appender {
    fn new(client: &Client) -> Appender {
        Appender {
            client: client.clone(),
            history: History::default(),
            next_batch_number: 0,
        }
    }

    /// Appends a unique batch. Returns the error reason if it is rejected.
    async fn append(&mut self) -> Result<(), String> {
        let mut value = vec![7; BATCH_BYTES];
        value[..8].copy_from_slice(&self.next_batch_number.to_be_bytes());
        self.next_batch_number += 1;
        let value = Bytes::from(value);
        let record = Record {
            value: Some(value.clone()),
            ..Record::default()
        };
        let ack = self
            .client
            .append("t", 0, None, vec![record])
            .await
            .map_err(|error| error.reason().to_owned())?;
        let offset = ack.base_offset.expect("acks were requested");
        self.history.record_acked(0, offset, value);
        Ok(())
    }

    /// Appends until the disk is full, and returns the number of batches.
    async fn fill(&mut self) -> u32 {
        for batches in 0..1_000 {
            match self.append().await {
                Ok(()) => {}
                Err(reason) if reason == FULL => return batches,
                Err(reason) => panic!("rejected with {reason}"),
            }
        }
        panic!("1000 batches did not fill the disk");
    }

    /// Appends until the disk has stayed full for `OBSERVATION_TIME`, and returns the number of
    /// batches.
    async fn fill_until_stable(&mut self) -> u32 {
        let mut batches = 0;
        let mut full_since = Instant::now();
        while full_since.elapsed() < OBSERVATION_TIME {
            let more = self.fill().await;
            if 0 < more {
                batches += more;
                full_since = Instant::now();
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        batches
    }

    /// Waits until a batch is accepted again.
    async fn wait_for_recovery(&mut self, timeout: Duration) {
        Wait::up_to(timeout)
            .every_ms(100)
            .until("the broker accepts records again", async || {
                self.append()
                    .await
                    .inspect_err(|reason| assert_eq!(reason, FULL))
            })
            .await;
    }
}
