//! A restored cluster deletes nothing by itself until cleanup resumes.

use std::fs;

use headwater_e2e::{Broker, BrokerOptions, headwater};
use headwater_wait::observe;
use jiff::{SignedDuration, Timestamp};

use super::tier::{fill, start_with_tier, wait_for_file, wait_for_offset};
use crate::fixture::{WAIT, health, remedies, restart};
use crate::no_loss::partition;

const RECORDS: usize = 200;
/// One topic for each code path that deletes records.
const TOPICS: [(&str, &str); 4] = [
    ("disk-retention", "--tiering false --retention 1s"),
    ("tier-retention", "--retention 1s"),
    (
        "disk-compaction",
        "--tiering false --cleanup-policy compact",
    ),
    ("tier-compaction", "--cleanup-policy compact"),
];

/// Counts a topic's records. Returns `None` if the read fails, which happens if retention deletes
/// records while they are being read.
fn record_count(broker: &Broker, topic: &str) -> Option<usize> {
    let read = headwater(&broker.endpoint(), &["consume", topic]);
    let count = String::from_utf8_lossy(&read.stdout).lines().count();
    read.status.success().then_some(count)
}

fn end_of_pause(broker: &Broker) -> Timestamp {
    WAIT.until_blocking("the finding states an end", || {
        let report = health(broker);
        report
            .split_once("paused until ")?
            .1
            .split('"')
            .next()?
            .parse::<Timestamp>()
            .ok()
    })
}

#[test]
#[ignore = "needs a broker process, and is slow"]
fn retention_and_compaction_wait_after_a_restore_until_they_are_resumed() {
    let (mut old, tier) = start_with_tier();
    let scratch = tempfile::tempdir().unwrap();
    let small = "--partitions 1 --segment-bytes 64KiB";
    old.run(&format!("topic create t {small} --local-retention 2s"));
    wait_for_file(tier.path(), "/topic-");
    wait_for_file(tier.path(), "/metadata/");
    old.stop();
    let data_dir = scratch.path().join("data");
    let input = scratch.path().join("input");
    old.run(&format!(
        "restore --from {} --data-dir {}",
        old.setting("tier.url"),
        data_dir.display()
    ));
    let started = Timestamp::now() - SignedDuration::from_secs(1);
    let mut broker = Broker::start_with(BrokerOptions {
        data_dir: Some(data_dir),
        ..old.options().clone()
    });

    fs::write(&input, format!("key={:01000}\n", 0).repeat(RECORDS)).unwrap();
    for (topic, flags) in TOPICS {
        broker.run(&format!("topic create {topic} {small} {flags}"));
        let file = input.display();
        broker.run(&format!(
            "produce {topic} --key-separator = --batch-size 8KiB --file {file}"
        ));
    }
    let gap_end = WAIT.until_blocking("the restore's gap is filled", || {
        partition(&broker)["high_watermark"]
            .as_u64()
            .filter(|end| *end > 0)
    });
    // Asserts that retention has deleted nothing. To give retention time to run, first wait until
    // the broker drops the local copy of a tiered segment. It does that even while cleanup is
    // paused, and the wait is longer than the topics' retention time.
    let assert_all_kept = |broker: &Broker, local_start: u64| {
        fill(broker);
        wait_for_offset(broker, "local_start_offset", gap_end + local_start);
        assert_eq!(
            TOPICS.map(|(topic, _)| record_count(broker, topic)),
            [Some(RECORDS); 4]
        );
    };
    assert_all_kept(&broker, 100);
    let end = end_of_pause(&broker);
    let start = end - SignedDuration::from_hours(24);
    assert!((started..Timestamp::now()).contains(&start), "{end}");
    broker.run("cluster resume-cleanup --dry-run");
    broker.set("security.audit_log=stderr");
    restart(&mut broker);
    assert_all_kept(&broker, 300);
    assert_eq!(end_of_pause(&broker), end);
    let before = gap_end + 390;
    broker.run(&format!("topic delete-records t --before {before} --yes"));
    assert_eq!(record_count(&broker, "t"), Some(10));

    remedies(&broker).apply("CLEANUP_PAUSED", "cluster resume-cleanup");
    assert!(broker.log().contains("ResumeCleanup"), "it is audited");
    for (topic, _) in TOPICS {
        WAIT.until_blocking(&format!("{topic} shrinks"), || {
            observe(record_count(&broker, topic), |count| {
                count.is_some_and(|count| count < RECORDS)
            })
        });
    }
    remedies(&broker).apply("TIER_HOLDING", "tier release");
}
