//! Each replica compacts alone, yet all have the same table, and a deleted value never returns.

use std::collections::BTreeMap;

use headwater_e2e::{Broker, QUICK_COMPACTION, stored_record_count};
use headwater_wait::observe;
use serde_json::Value;
use tempfile::TempDir;

use crate::fixture::{WAIT, health, json, start, wait_until_live};
use crate::no_loss::{partition, wait_for_isr};

const KEYS: usize = 100;
/// Key 0 is deleted.
const LIVE_KEYS: usize = KEYS - 1;

/// Records as key and value, which is `None` in a tombstone.
type Records = Vec<(String, Option<String>)>;

/// Starts three brokers with topic `t`, which is compacted as early as possible.
fn start_with_topic(replicas: &[u32]) -> (Vec<Broker>, TempDir) {
    let (brokers, secret) = start(3, &QUICK_COMPACTION);
    brokers[0].run(&format!(
        "topic create t --partitions 1 --replication-factor {} --cleanup-policy compact \
         --max-compaction-lag 100ms --delete-retention 0s",
        replicas.len()
    ));
    move_to(&brokers[0], replicas);
    (brokers, secret)
}

/// Moves the partition, and waits until the first replica leads.
fn move_to(broker: &Broker, replicas: &[u32]) {
    let ids: Vec<String> = replicas.iter().map(u32::to_string).collect();
    let ids = ids.join(",");
    broker.run(&format!("cluster move t 0 --to {ids} --yes --wait"));
    WAIT.until_blocking(&format!("broker {} leads", replicas[0]), || {
        observe(partition(broker), |it| it["leader"] == replicas[0])
    });
}

fn values(keys: std::ops::Range<usize>, value: &str) -> Records {
    let record = |key| (format!("key-{key}"), Some(value.to_owned()));
    keys.map(record).collect()
}

fn tombstone() -> Records {
    vec![("key-0".to_owned(), None)]
}

fn produce(broker: &Broker, records: &Records) {
    let file = tempfile::NamedTempFile::new().unwrap();
    let line = |(key, value): &(_, _)| serde_json::json!({"key": key, "value": value});
    let lines = records.iter().map(|record| format!("{}\n", line(record)));
    std::fs::write(&file, lines.collect::<String>()).unwrap();
    let path = file.path().display();
    broker.run(&format!("produce t --format ndjson --file {path}"));
}

fn consume(broker: &Broker) -> Records {
    let record = |line: &str| {
        let record: Value = serde_json::from_str(line).unwrap();
        let text = |field: &str| record[field].as_str().map(str::to_owned);
        (text("key").unwrap(), text("value"))
    };
    let output = broker.run("consume t -o ndjson");
    output.lines().map(record).collect()
}

/// Returns the latest value of each key that is not deleted.
fn table(mut records: Records) -> BTreeMap<String, Option<String>> {
    let mut table: BTreeMap<_, _> = records.drain(..).collect();
    table.retain(|_, value| value.is_some());
    table
}

/// Waits until the files of each of these brokers hold `count` records.
fn wait_until_stored(brokers: &[Broker], count: usize) {
    let topic = json(&brokers[0], "topic describe t");
    let id = topic["topic"]["topic_id"].as_str().unwrap();
    for broker in brokers {
        WAIT.until_blocking(&format!("a replica has {count} records"), || {
            let stored = stored_record_count(&broker.replica_dir(id, 0));
            observe(stored, |stored| *stored == Some(count as u64))
        });
    }
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_replica_that_was_away_never_brings_a_deleted_value_back() {
    let (mut brokers, _secret) = start_with_topic(&[1, 2, 3]);
    produce(&brokers[0], &values(0..KEYS, "old"));
    wait_until_stored(&brokers, KEYS);
    assert!(brokers[2].stop().success());

    let latest = values(1..KEYS, "new");
    let with_tombstone = [tombstone(), latest.clone()].concat();
    produce(&brokers[0], &with_tombstone);
    wait_until_stored(&brokers[..2], KEYS);
    WAIT.until_blocking("a finding names the absent replica", || {
        observe(health(&brokers[0]), |it| {
            it.contains("COMPACTION_STUCK") && it.contains("the replica on broker 3")
        })
    });
    // Another pass, long after the delete retention, must keep the tombstone too.
    produce(&brokers[0], &latest);
    wait_until_stored(&brokers[..2], KEYS);
    assert_eq!(consume(&brokers[0]), with_tombstone);

    brokers[2].restart();
    wait_for_isr(&brokers[0], &[1, 2, 3]);
    move_to(&brokers[0], &[3, 1, 2]);
    assert_eq!(table(consume(&brokers[0])), table(latest.clone()));

    wait_until_stored(&brokers, LIVE_KEYS);
    assert_eq!(consume(&brokers[0]), latest);
    WAIT.until_blocking("the finding ends", || {
        observe(health(&brokers[0]), |it| !it.contains("COMPACTION_STUCK"))
    });
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_moved_and_a_replaced_replica_have_the_same_table() {
    let (mut brokers, _secret) = start_with_topic(&[1, 2]);
    produce(&brokers[0], &values(0..KEYS, "old"));
    produce(&brokers[0], &tombstone());
    produce(&brokers[0], &values(KEYS / 2..KEYS, "new"));
    wait_until_stored(&brokers[..2], LIVE_KEYS);
    let expected = [values(1..KEYS / 2, "old"), values(KEYS / 2..KEYS, "new")].concat();
    assert_eq!(consume(&brokers[0]), expected);

    move_to(&brokers[0], &[3, 2]);
    assert_eq!(consume(&brokers[0]), expected);

    // Dropping a broker kills it and deletes its data.
    let mut options = brokers.remove(1).options().clone();
    options.settings.retain(|it| !it.starts_with("node_name="));
    options.settings.push("node_name=replacement".to_owned());
    wait_until_live(&brokers[0], 2);
    brokers.push(Broker::start_with(options));
    wait_until_live(&brokers[0], 3);
    brokers[0].run("broker replace 2 --yes --wait");
    move_to(&brokers[0], &[4, 3]);
    assert_eq!(consume(&brokers[0]), expected);

    // The new replicas also compact the records that they have copied.
    let latest = values(1..KEYS, "latest");
    produce(&brokers[0], &latest);
    wait_until_stored(&brokers[1..], LIVE_KEYS);
    assert_eq!(consume(&brokers[0]), latest);
}
