//! Kafka's `LogCompactionTester` against three brokers that are killed in turn. The tool compares
//! the last value of each key that it has produced with the one that it reads.

use std::time::Duration;

use headwater_e2e::{Broker, QUICK_COMPACTION, headwater, stored_record_count};
use headwater_wait::{Wait, observe};
use serde_json::Value;

use crate::job::start_kafka_tool;
use crate::servers::ThreeBrokers;

const WAIT: Wait = Wait::seconds(240).every_ms(200);
const MESSAGES: u64 = 2_000_000;
const DUPLICATES: u64 = 5;

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn the_tester_passes_on_local_disks() {
    check(&[]);
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn the_tester_passes_with_a_tier() {
    let tier = tempfile::tempdir().unwrap();
    check(&[&format!("tier.url=fs://{}", tier.path().display())]);
}

fn check(settings: &[&str]) {
    crate::require_installed();
    // Turn off the first rebalance's delay. A coordinator lives for only about a second here, which
    // is less than the default delay.
    let common = [
        "topics.segment_bytes=1MiB",
        "groups.first_rebalance_delay=0s",
    ];
    let mut cluster = ThreeBrokers::start(&[settings, &common, &QUICK_COMPACTION].concat());
    let line = format!(
        "LogCompactionTester --messages {MESSAGES} --duplicates {DUPLICATES} --percent-deletes 10 --sleep 20"
    );
    let mut tester = start_kafka_tool(&cluster.bootstrap, &line);
    let topic = WAIT.until_blocking("the topic is created", || {
        let output = tester.read("stdout");
        let (_, rest) = output.split_once("to topics ")?;
        Some(rest.split_once('\n')?.0.to_owned())
    });
    // The tool creates its topic with one replica, and sets only the cleanup policy.
    let first = &cluster.brokers[0];
    first.run(&format!("topic edit {topic} --max-compaction-lag 1s"));
    first.run(&format!("topic edit {topic} --replication-factor 3"));

    let mut kills = 0;
    while tester.process.wait(Duration::ZERO).is_none() {
        let described = wait_until_in_sync(&cluster.brokers[0], &topic);
        let leader = described["partitions"][0]["leader"].as_u64().unwrap() as usize;
        // Two kills in three hit the leader, and the third a follower.
        let victim = if kills % 3 == 2 {
            leader % 3
        } else {
            leader - 1
        };
        cluster.brokers[victim].kill();
        let survivor = &cluster.brokers[(victim + 1) % 3];
        wait_for_isr(survivor, &topic, 2);
        cluster.brokers[victim].restart();
        kills += 1;
    }
    let output = tester.finish();
    eprintln!("{kills} kills\n{output}");
    assert!(output.contains("Data verification is completed"));
    assert!(kills >= 3, "only {kills} kills");
    let (_, counts) = output.split_once("rows of data produced, ").unwrap();
    let consumed: u64 = counts.split_once(' ').unwrap().0.parse().unwrap();
    assert!(consumed < MESSAGES, "it has read an uncompacted topic");

    let keys_max = MESSAGES / DUPLICATES;
    let described = wait_until_in_sync(&cluster.brokers[0], &topic);
    let id = described["topic"]["topic_id"].as_str().unwrap();
    for broker in &cluster.brokers {
        let stored = WAIT.until_blocking("the replica shrinks", || {
            observe(stored_record_count(&broker.replica_dir(id, 0)), |count| {
                count.is_some_and(|count| count <= keys_max)
            })
        });
        eprintln!("records on a disk: {}", stored.unwrap());
        assert!(!broker.log().contains("DATA_LOSS"));
    }
    WAIT.until_blocking("the topic shrinks", || {
        let records = cluster.brokers[0].run(&format!("consume {topic} -o ndjson"));
        observe(records.lines().count() as u64, |count| *count <= keys_max)
    });
}

fn wait_until_in_sync(broker: &Broker, topic: &str) -> Value {
    wait_for_isr(broker, topic, 3)
}

/// Waits for a leader and an ISR of this size, and returns the topic's description.
fn wait_for_isr(broker: &Broker, topic: &str, size: usize) -> Value {
    WAIT.until_blocking(&format!("{size} replicas are in sync"), || {
        let output = headwater(
            &broker.endpoint(),
            &["topic", "describe", topic, "-o", "json"],
        );
        let described: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        observe(described, |described| {
            let partition = &described["partitions"][0];
            let isr = partition["in_sync_replicas"].as_array();
            isr.is_some_and(|isr| isr.len() == size) && partition["leader"].as_i64() > Some(0)
        })
    })
}
