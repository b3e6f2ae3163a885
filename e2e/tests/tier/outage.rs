//! A store outage of minutes only delays uploads.

use std::time::{Duration, Instant};

use headwater_client::types::TopicConfig;
use headwater_client::{Client, ConsumerRecord, Position};
use headwater_e2e::{Load, Versitygw, is_exhaustive, read_all};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::harness::{Credentials, SEGMENT_BYTES_MIN, TieredBroker, lock_shared};

const PARTITIONS: u32 = 3;
/// Duration of the outage: long enough for many retries and a health finding, and for a tailing
/// consumer to receive records that were never in the tier.
const OUTAGE: Duration = Duration::from_secs(60);
const OUTAGE_EXHAUSTIVE: Duration = Duration::from_secs(180);
const WINDOW: Duration = Duration::from_secs(5);
/// Minimum produce rate during the outage, as a fraction of the rate before it. The load is
/// throttled far below the broker's capacity, so the outage should have no effect. The margin is
/// for other tests on the same machine, which may halve the rate.
const RATE_SHARE_MIN: f64 = 0.5;
/// Maximum time between two batches received by a tailing consumer under continuous load. It is as
/// low as concurrent tests allow, and far below the timeout of a store request.
const GAP_MAX: Duration = Duration::from_secs(10);
/// Local copies are kept for a short time after upload, so that a tailing consumer that lags
/// slightly when the store fails can still read from disk.
const LOCAL_RETENTION_MS: i64 = 5_000;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn store_outage_blocks_no_producer_and_uploads_catch_up() {
    let mut server = Versitygw::start();
    let _guard = lock_shared().await;
    let credentials = Credentials::new(server.root_account());
    let harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, SEGMENT_BYTES_MIN);
    let client = harness.broker.client().await;
    let admin = client.admin();
    let config = TopicConfig {
        local_retention_ms: Some(LOCAL_RETENTION_MS),
        ..TopicConfig::default()
    };
    admin
        .create_topic("t", PARTITIONS, config, false)
        .await
        .unwrap();
    let tail = Tail::start(&client).await;
    let pause = Duration::from_micros(200);
    let load = Load::start_throttled(&client, "t", PARTITIONS, 2, pause);
    let stored_first = stored_record_count(&harness).await;
    tokio::time::sleep(WINDOW).await;
    let stored_before = stored_record_count(&harness).await;
    let rate_before = (stored_before - stored_first) / WINDOW.as_secs_f64();

    server.kill();
    let outage_start = Instant::now();
    let finding = harness
        .await_finding("TIER_UNAVAILABLE", true)
        .await
        .unwrap();
    eprintln!(
        "{}: {}; {}",
        finding.reason, finding.message, finding.remedy
    );
    let status_text = harness.run(&["tier", "status", "t"]);
    eprintln!("$ headwater tier status t\n{status_text}");
    assert!(status_text.contains("not reachable"), "{status_text}");
    let outage = if is_exhaustive() {
        OUTAGE_EXHAUSTIVE
    } else {
        OUTAGE
    };
    tokio::time::sleep(outage.saturating_sub(outage_start.elapsed())).await;
    let rate_during = (stored_record_count(&harness).await - stored_before)
        / outage_start.elapsed().as_secs_f64();
    eprintln!("records a second: {rate_before:.0} with the store, {rate_during:.0} without");
    assert!(
        rate_before * RATE_SHARE_MIN < rate_during,
        "{rate_before:.0} with the store, {rate_during:.0} without"
    );
    let lagging = harness.status("t").await;
    let backlog: i32 = lagging
        .iter()
        .map(|partition| partition.backlog_segments)
        .sum();
    assert!(0 < backlog, "{lagging:#?}");
    let end = |partition: &headwater_client::types::PartitionTierStatus| {
        partition.tier_end_offset.unwrap_or_default()
    };
    for partition in &lagging {
        assert!(
            partition.local_start_offset <= end(partition),
            "{partition:#?}"
        );
    }

    server.restart();
    let store_restarted_at = Instant::now();
    let history = load.finish().await;
    harness.await_only_active_segments_local("t").await;
    eprintln!(
        "{backlog} segments behind; all in the tier {:.1?} after it came back",
        store_restarted_at.elapsed()
    );
    harness.await_finding("TIER_UNAVAILABLE", false).await;
    let (tailed_records, gap) = tail.take(history.acked_count()).await;
    eprintln!("the tailing consumer's longest gap was {gap:.1?}");
    assert!(gap < GAP_MAX, "silence of {gap:?}");
    assert_eq!(history.unknown_count(), 0);
    for read in [tailed_records, read_all(&client, "t").await] {
        let violations = history.violations(&read);
        assert!(
            violations.is_empty(),
            "{} faults: {:#?}",
            violations.len(),
            &violations[..violations.len().min(10)]
        );
    }
    harness.verify();
}

/// The number of stored records.
async fn stored_record_count(harness: &TieredBroker) -> f64 {
    let status = harness.status("t").await;
    let stored: i64 = status
        .iter()
        .map(|partition| partition.high_watermark)
        .sum();
    stored as f64
}

/// A tailing consumer.
struct Tail {
    task: JoinHandle<()>,
    batches: mpsc::UnboundedReceiver<(Instant, Vec<ConsumerRecord>)>,
}

impl Tail {
    /// Starts at the topic's first record.
    async fn start(client: &Client) -> Tail {
        let consumer = client.consumer().topic("t", Position::Earliest);
        let mut consumer = consumer.build().await.unwrap();
        let (reads, read) = mpsc::unbounded_channel();
        let reading = tokio::spawn(async move {
            while let Some(batch) = consumer.next_batch().await.unwrap() {
                if reads.send((Instant::now(), batch.records)).is_err() {
                    return;
                }
            }
        });
        Tail {
            task: reading,
            batches: read,
        }
    }

    /// Returns `count` records, and the longest gap between two of them.
    async fn take(mut self, count: usize) -> (Vec<ConsumerRecord>, Duration) {
        let mut all = Vec::new();
        let mut longest_gap = Duration::ZERO;
        let mut last_received: Option<Instant> = None;
        while all.len() < count {
            let next = tokio::time::timeout(GAP_MAX, self.batches.recv()).await;
            let (at, records) = next
                .unwrap_or_else(|_| panic!("{} of {count} records came", all.len()))
                .expect("the task reads until it is aborted");
            longest_gap = longest_gap
                .max(last_received.map_or(Duration::ZERO, |last_received| at - last_received));
            last_received = Some(at);
            all.extend(records);
        }
        self.task.abort();
        (all, longest_gap)
    }
}
