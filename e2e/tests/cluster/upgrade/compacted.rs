//! A topic that got its compacting policy from an earlier version.

use std::fs;

use headwater_e2e::{Broker, BrokerOptions, QUICK_COMPACTION, headwater, repository};
use headwater_test_support::archive;
use headwater_wait::{Wait, observe};
use serde_json::Value;

/// The records of the topic `kept` in the fixture.
const OLD_RECORDS: usize = 40;
const KEYS: usize = 10;
const NEW_RECORDS: usize = 100;

fn record_count(broker: &Broker, topic: &str) -> usize {
    broker.run(&format!("consume {topic}")).lines().count()
}

#[test]
fn an_old_topic_keeps_every_record_until_the_cluster_is_upgraded() {
    let (data, scratch) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let fixtures = repository().join("broker/tests/fixtures");
    archive::unpack(&fixtures, "data-0.1-level-3", data.path());
    let mut broker = Broker::start_with(BrokerOptions {
        data_dir: Some(data.path().to_owned()),
        settings: QUICK_COMPACTION.map(str::to_owned).into(),
        ..BrokerOptions::default()
    });
    let input = scratch.path().join("records.txt");
    let lines = (0..NEW_RECORDS).map(|number| format!("key-{}={number}\n", number % KEYS));
    fs::write(&input, lines.collect::<String>()).unwrap();
    let produce = |topic| {
        format!(
            "produce {topic} --key-separator = --file {}",
            input.display()
        )
    };
    broker.run(&produce("kept"));
    broker.run("topic edit kept --max-compaction-lag 1ms --min-dirty-percent 0");
    broker.run("topic create new --cleanup-policy compact");
    broker.stop();
    broker.restart();

    // Retention takes a second here, in which compaction checks the partitions ten times.
    broker.run("topic create timer --retention-bytes 64KiB --segment-bytes 64KiB");
    let filling = scratch.path().join("filling.txt");
    fs::write(&filling, "x".repeat(40 << 10)).unwrap();
    for _ in 0..3 {
        broker.run(&format!("produce timer --file {}", filling.display()));
    }
    let wait = Wait::seconds(30).every_ms(100);
    wait.until_blocking("retention deletes a segment", || {
        // The read fails if retention overtakes it.
        let read = headwater(&broker.endpoint(), &["consume", "timer"]);
        read.status.success() && String::from_utf8_lossy(&read.stdout).lines().count() < 3
    });
    assert_eq!(record_count(&broker, "kept"), OLD_RECORDS + NEW_RECORDS);
    let table = broker.run("consume kept --latest-per-key -o json");
    assert!(broker.run("cluster health").contains("TOPIC_NOT_COMPACTED"));

    let plan: Value =
        serde_json::from_str(&broker.run("cluster upgrade --dry-run -o json")).unwrap();
    assert_eq!(plan["target_level"], 14);
    let kept = &plan["compacted_topics"][0];
    assert_eq!(kept["name"], "default/kept");
    assert!(kept["local_bytes"].as_u64() > Some(8_000), "{plan}");
    let unconfirmed = headwater(&broker.endpoint(), &["cluster", "upgrade"]);
    assert!(!unconfirmed.status.success(), "{unconfirmed:?}");
    let remedies = crate::fixture::remedies(&broker);
    let upgrade = remedies.printed("TOPIC_NOT_COMPACTED", "cluster upgrade");
    assert!(upgrade.run(0).contains("no way back"));
    upgrade.wait_until_cleared();

    let key_count = table.lines().count();
    assert!(key_count <= OLD_RECORDS + KEYS);
    wait.until_blocking("one record per key remains", || {
        observe(record_count(&broker, "kept"), |it| *it == key_count)
    });
    assert_eq!(broker.run("consume kept --latest-per-key -o json"), table);
    assert!(
        broker
            .run("cluster upgrade")
            .contains("already at feature level 14")
    );
}
