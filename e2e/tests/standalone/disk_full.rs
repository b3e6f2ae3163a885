//! A full disk rejects writes, loses nothing, and recovers when space is freed.

use bytes::Bytes;
use headwater_client::types::TopicConfig;
use headwater_client::{Client, Position, Record, ResetTo};
use headwater_e2e::{Broker, BrokerOptions, History, SmallDisk, read_all, require_root};
use headwater_wait::{Wait, observe};

const PARTITIONS: u32 = 2;
const FULL: &str = "STORAGE_FULL";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root"]
async fn a_full_disk_rejects_loses_nothing_and_recovers() {
    require_root();
    let disk = SmallDisk::mount();
    let mut broker = Broker::start_with(BrokerOptions {
        data_dir: Some(disk.path().join("data")),
        settings: SmallDisk::settings(),
        ..BrokerOptions::default()
    });
    let client = broker.client().await;
    let admin = client.admin();
    admin
        .create_topic("kept", PARTITIONS, TopicConfig::default(), false)
        .await
        .unwrap();
    admin
        .create_topic("filler", 1, TopicConfig::default(), false)
        .await
        .unwrap();

    let mut history = History::default();
    for number in 0..64 {
        let partition = number % PARTITIONS;
        let ack = append(&client, "kept", partition, value(number))
            .await
            .unwrap();
        history.record_acked(partition, ack, value(number));
    }
    let filled = fill(&client, 1_000).await;
    assert!(20 < filled, "only {filled} batches of 256 KiB until {FULL}");
    assert_eq!(
        history.violations(&read_all(&client, "kept").await),
        [""; 0]
    );
    Wait::seconds(10)
        .until(FULL, async || {
            observe(admin.health().await.unwrap().findings, |all| {
                all.iter().any(|finding| finding.reason == FULL)
            })
        })
        .await;

    // The broker can restart on a full disk after a kill. The disk is still full afterwards, except
    // for the space freed by replaying the journals into the segments.
    broker.kill();
    broker.restart();
    assert_eq!(
        history.violations(&read_all(&client, "kept").await),
        [""; 0]
    );
    let filled = fill(&client, 1_000).await;
    assert!(filled < 20, "{filled} batches more");
    let rejected = append(&client, "kept", 0, value(64)).await;
    assert_eq!(rejected.unwrap_err(), FULL);

    // Deleting records frees space.
    let end = admin.list_partitions("filler").await.unwrap()[0].high_watermark as u64;
    admin
        .delete_records("filler", &[(0, Some(end))])
        .await
        .unwrap();
    wait_until_writable(&client, "kept").await;

    // Retention frees space too.
    fill(&client, 2_000).await;
    let mut filler = admin.get_topic("filler").await.unwrap();
    filler.config = Some(TopicConfig {
        retention_bytes: Some(1 << 20),
        ..TopicConfig::default()
    });
    admin
        .update_topic(filler, &["config.retention_bytes"], false)
        .await
        .unwrap();
    wait_until_writable(&client, "kept").await;

    // Deleting a topic frees space too.
    let mut filler = admin.get_topic("filler").await.unwrap();
    filler.config = Some(TopicConfig::default());
    admin
        .update_topic(filler, &["config.retention_bytes"], false)
        .await
        .unwrap();
    fill(&client, 3_000).await;
    admin.delete_topic("filler", None).await.unwrap();
    wait_until_writable(&client, "kept").await;

    let kept = read_all(&client, "kept").await;
    let violations = history.violations(&kept);
    assert_eq!(violations, [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root"]
async fn groups_commit_on_a_full_disk_until_their_share_of_the_reserve_is_used() {
    require_root();
    let disk = SmallDisk::mount();
    let mut settings = SmallDisk::settings();
    // Groups get 64 KiB of the reserve.
    settings.push("disk_guard.reserve_bytes=256KiB".to_owned());
    let broker = Broker::start_with(BrokerOptions {
        data_dir: Some(disk.path().join("data")),
        settings,
        ..BrokerOptions::default()
    });
    let client = broker.client().await;
    let admin = client.admin();
    // Use enough partitions that a few dozen commits, each covering all partitions, use up the
    // groups' share of the reserve.
    for (topic, partitions) in [("read", 100), ("filler", 1)] {
        let config = TopicConfig::default();
        admin
            .create_topic(topic, partitions, config, false)
            .await
            .unwrap();
    }
    append(&client, "read", 0, value(0)).await.unwrap();
    let commit = async |to: Position| {
        let topics = [("read".to_owned(), Vec::new())];
        let to = ResetTo::Position(to);
        admin
            .reset_offsets("readers", &topics, to, false)
            .await
            .map(drop)
            .map_err(|error| error.reason().to_owned())
    };
    let committed = async || {
        let offsets = admin.group_offsets("readers").await.unwrap();
        let first = offsets.iter().find(|it| it.partition == 0);
        first.expect("partition 0 has an offset").offset
    };

    fill(&client, 1_000).await;
    let mut commits = 0;
    let rejected = loop {
        match commit(Position::Latest).await {
            Ok(()) => commits += 1,
            Err(reason) => break reason,
        }
        assert!(commits < 10_000, "commits are never rejected");
    };
    assert_eq!(rejected, FULL);
    assert!(20 < commits, "only {commits} commits until {FULL}");
    assert_eq!(
        append(&client, "read", 0, value(1)).await.unwrap_err(),
        FULL
    );
    assert_eq!(committed().await, 1);

    admin.delete_topic("filler", None).await.unwrap();
    wait_until_writable(&client, "read").await;
    commit(Position::Earliest).await.unwrap();
    assert_eq!(committed().await, 0);
}

/// Returns a unique value for `number`.
fn value(number: u32) -> Bytes {
    Bytes::from(format!("{number}-{}", "x".repeat(1_000)))
}

/// Appends to one partition. Returns the offset or the rejection reason.
async fn append(client: &Client, topic: &str, partition: u32, value: Bytes) -> Result<u64, String> {
    let record = Record {
        value: Some(value),
        ..Record::default()
    };
    let ack = client.append(topic, partition, None, vec![record]).await;
    ack.map(|ack| ack.base_offset.expect("acks are enabled"))
        .map_err(|error| error.reason().to_owned())
}

/// Appends to `filler` until the disk is full. Returns the number of batches.
async fn fill(client: &Client, batches_max: u32) -> u32 {
    let filling = Bytes::from(vec![7; 256 << 10]);
    for batches in 0..batches_max {
        match append(client, "filler", 0, filling.clone()).await {
            Ok(_) => {}
            Err(reason) if reason == FULL => return batches,
            Err(reason) => panic!("rejected with {reason}"),
        }
    }
    panic!("{batches_max} batches did not fill the disk");
}

/// Waits until the topic accepts appends again.
async fn wait_until_writable(client: &Client, topic: &str) {
    let marker = || value(u32::MAX - next_number());
    Wait::seconds(30)
        .every_ms(100)
        .until("the broker accepts records again", async || {
            append(client, topic, 0, marker())
                .await
                .inspect_err(|reason| assert_eq!(reason, FULL))
        })
        .await;
}

/// Returns a number that is unique within the test run.
fn next_number() -> u32 {
    use std::sync::atomic::{AtomicU32, Ordering};
    static NEXT: AtomicU32 = AtomicU32::new(0);
    NEXT.fetch_add(1, Ordering::Relaxed)
}
