//! kcat reads the same records from the source and from the copy, although brokers of both clusters
//! are killed while the mirror runs.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use headwater_client::Position;
use headwater_e2e::{ApacheKafka, Broker, all_flights, kafka_clients, repository};
use headwater_wait::observe;
use serde_json::Value;

use super::{Sources, WAIT, promote, start_kafka};
use crate::job::{Job, kcat, try_kcat};
use crate::servers::{Headwater, ThreeBrokers};

const FLIGHTS: usize = 336_776;
/// Each codec compresses an equal share of the sample flights.
const CODECS: [&str; 4] = ["gzip", "snappy", "lz4", "zstd"];
/// Turns retention off, because the flights have timestamps of 2013.
const PROPERTIES: &str = "log.retention.ms=-1\nlog.cleaner.backoff.ms=2000";

#[test]
#[ignore = "needs HEADWATER_FLIGHTS, e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn three_brokers_copy_three_of_kafka_4() {
    let kafka = start_kafka("apache", 3, |_| {
        format!("{PROPERTIES}\nmin.insync.replicas=2")
    });
    let sources = Sources::new(&kafka.bootstrap());
    let mut headwater = ThreeBrokers::start(&[&sources.setting()]);
    check(kafka, &mut headwater.brokers, &headwater.bootstrap);
}

#[test]
#[ignore = "needs HEADWATER_FLIGHTS, e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn one_broker_copies_kafka_3() {
    let kafka = start_kafka("apache-3", 1, |_| PROPERTIES.to_owned());
    let sources = Sources::new(&kafka.bootstrap());
    let headwater = Headwater::start(&[&sources.setting()]);
    check(kafka, &mut [headwater.broker], &headwater.bootstrap);
}

fn check(mut kafka: ApacheKafka, brokers: &mut [Broker], new: &str) {
    let old = &kafka.bootstrap();
    let flights = std::fs::read_to_string(all_flights()).unwrap();
    let flights: Vec<&str> = flights.lines().collect();
    let share = FLIGHTS / CODECS.len();
    let write = |round: usize| start_writer(old, CODECS[round], &flights[round * share..][..share]);
    wait_in_sync(old, brokers.len());
    write(0).finish();
    WAIT.until_blocking("Kafka has compacted the planes", || {
        observe(read(old, "planes").len(), |count| *count < share / 2)
    });
    brokers[0].run("mirror create old");

    for round in 1..CODECS.len() {
        let killed = round % brokers.len();
        let other = (round + 1) % brokers.len();
        let goal = (round + 1) * share;
        wait_for_flights(&brokers[other], round * share);
        let writer = write(round);
        let copied = wait_for_flights(&brokers[other], round * share + 1);
        kafka.kill(killed);
        brokers[killed].kill();
        eprintln!("killed a broker on each side at {copied} of {goal} flights");
        assert!(copied < goal, "the round ended before the kills");
        if other != killed {
            wait_for_flights(&brokers[other], goal);
        }
        brokers[killed].restart();
        kafka.restart(killed);
        writer.finish();
        wait_in_sync(old, brokers.len());
        wait_in_sync(new, brokers.len());
    }
    brokers[0].run("mirror describe old --wait");
    promote(&brokers[0]);

    compare([old, new], "flights", |it| it);
    // Count distinct values, because a source that is killed can store a batch twice.
    let values = kcat(new, "-C -e -t flights", "");
    assert_eq!(BTreeSet::from_iter(values.lines()).len(), FLIGHTS);
    // Compare only the last record of each key, because the two clusters compact at different
    // times.
    assert!(compare([old, new], "planes", last_of_each_key) > 4_000);
    let committed = compare([old, new], "bookings", |it| it);
    let all = kcat(
        old,
        "-C -e -t bookings -X isolation.level=read_uncommitted",
        "",
    );
    assert!((1..all.lines().count()).contains(&committed));
    // A new record must get the same offset in both clusters, even if the log ends with a
    // transaction marker.
    let [source, copy] = [old, new].map(|bootstrap| {
        kcat(
            bootstrap,
            "-P -t bookings -p 0 -X enable.idempotence=true",
            "new\n",
        );
        kcat(bootstrap, "-C -t bookings -p 0 -o -1 -c 1 -f %o=%s", "")
    });
    assert_eq!(copy, source);
}

fn start_writer(bootstrap: &str, codec: &str, flights: &[&str]) -> Job {
    let mut command = Command::new(kafka_clients().join("python/bin/python"));
    command.arg(repository().join("e2e/clients/kafka/python/write_flights.py"));
    Job::start(command.args([bootstrap, codec]), &flights.join("\n"))
}

/// Returns the number of copied flights.
#[tokio::main(flavor = "current_thread")]
async fn wait_for_flights(broker: &Broker, count_min: usize) -> usize {
    let admin = broker.client().await.admin();
    let ends = [0, 1, 2].map(|partition| (partition, Position::Latest));
    let poll = async || {
        let ends = admin
            .list_offsets("flights", &ends)
            .await
            .unwrap_or_default();
        let known = ends.iter().filter(|it| it.error.is_none());
        let count: usize = known.map(|it| it.offset as usize).sum();
        observe(count, |count| *count >= count_min)
    };
    WAIT.every_ms(100)
        .until(&format!("{count_min} flights are copied"), poll)
        .await
}

fn wait_in_sync(bootstrap: &str, broker_count: usize) {
    WAIT.until_blocking("all brokers are in sync", || {
        let metadata: Value = serde_json::from_str(&try_kcat(bootstrap, "-L -J")?).unwrap();
        let is_complete = |list: &Value| list.as_array().unwrap().len() == broker_count;
        let topics = metadata["topics"].as_array().unwrap().iter();
        let mut partitions = topics.flat_map(|it| it["partitions"].as_array().unwrap());
        (is_complete(&metadata["brokers"]) && partitions.all(|it| is_complete(&it["isrs"])))
            .then_some(())
    });
}

/// Returns a line for each committed record, which starts with its key.
fn read(bootstrap: &str, topic: &str) -> Vec<String> {
    let arguments = format!("-C -e -X check.crcs=true -t {topic} -f %k|%K|%p|%o|%T|%h|%S|%s\\n");
    kcat(bootstrap, &arguments, "")
        .lines()
        .map(str::to_owned)
        .collect()
}

fn last_of_each_key(lines: Vec<String>) -> Vec<String> {
    let mut last = BTreeMap::new();
    for line in lines {
        last.insert(line.split('|').next().map(str::to_owned), line);
    }
    last.into_values().collect()
}

/// Asserts that the selected records are equal, and returns their number.
fn compare(bootstraps: [&str; 2], topic: &str, select: fn(Vec<String>) -> Vec<String>) -> usize {
    let [source, copy] = bootstraps.map(|bootstrap| {
        let mut lines = select(read(bootstrap, topic));
        lines.sort_unstable();
        lines
    });
    let difference = source.iter().zip(&copy).find(|(a, b)| a != b);
    assert_eq!((difference, copy.len()), (None, source.len()), "{topic}");
    eprintln!("{topic}: {} equal records", copy.len());
    copy.len()
}
