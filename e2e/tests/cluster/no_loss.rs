//! Planned operations and restored disks neither lose acknowledged records nor resurrect deleted
//! ones.

use std::path::Path;
use std::process::Command;

use headwater_e2e::{Broker, headwater};
use headwater_wait::observe;
use serde_json::Value;

use crate::fixture::{WAIT, health, json, run, start, wait_until_live};
use crate::gaps::read;

/// Produces numbered lines of 1,000 bytes that start with `prefix`.
pub(crate) fn produce(broker: &Broker, prefix: &str, count: usize, flags: &str) {
    let file = tempfile::NamedTempFile::new().unwrap();
    let lines = (0..count).map(|number| format!("{prefix}{number:0997}\n"));
    std::fs::write(&file, lines.collect::<String>()).unwrap();
    let path = file.path().display();
    run(
        broker,
        format!("produce t --format text --file {path} {flags}").trim(),
    );
}

/// Waits until the topic can be read, and returns the three-letter prefix of each record.
pub(crate) fn consume(broker: &Broker) -> Vec<String> {
    let consume = || headwater(&broker.endpoint(), &["consume", "t"]);
    let output = WAIT.until_blocking("the topic can be read", || {
        observe(consume(), |output| output.status.success())
    });
    let text = String::from_utf8(output.stdout).unwrap();
    text.lines().map(|line| line[..3].to_owned()).collect()
}

pub(crate) fn partition(broker: &Broker) -> Value {
    json(broker, "topic describe t")["partitions"][0].clone()
}

pub(crate) fn wait_for_isr(broker: &Broker, isr: &[u32]) {
    let isr = Value::from(isr);
    WAIT.until_blocking(&format!("a leader and the ISR {isr}"), || {
        observe(partition(broker), |it| {
            it["in_sync_replicas"] == isr && it["leader"].as_i64() > Some(0)
        })
    });
}

pub(crate) fn directory(broker: &Broker) -> std::path::PathBuf {
    let topic = json(broker, "topic describe t");
    let id = topic["topic"]["topic_id"].as_str().unwrap();
    broker.replica_dir(id, 0)
}

pub(crate) fn copy(from: &Path, to: &Path) {
    let status = Command::new("cp")
        .arg("-a")
        .arg(from.join("."))
        .arg(to)
        .status();
    assert!(status.unwrap().success());
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_replica_that_moves_away_and_back_copies_the_log_again() {
    let (brokers, _secret) = start(3, &[]);
    let first = &brokers[0];
    run(
        first,
        "topic create t --partitions 1 --replication-factor 2",
    );
    run(first, "cluster move t 0 --to 1,2 --yes --wait");
    produce(first, "one", 20_000, "");
    let (on_first, on_second) = (directory(first), directory(&brokers[1]));
    run(first, "topic edit t --replication-factor 1");
    WAIT.until_blocking("broker 2 deletes its replica", || !on_second.exists());
    run(first, "cluster move t 0 --to 2 --yes --wait");
    WAIT.until_blocking("broker 1 deletes its replica", || !on_first.exists());
    assert_eq!(consume(first).len(), 20_000);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn one_restored_disk_erases_nothing_on_the_others() {
    let (mut brokers, _secret) = start(3, &[]);
    run(&brokers[0], "topic create t --partitions 1");
    run(&brokers[0], "cluster move t 0 --to 3,1,2 --yes --wait");
    produce(&brokers[0], "one", 300, "");
    let snapshot = tempfile::tempdir().unwrap();
    brokers[2].pause();
    copy(brokers[2].data_dir(), snapshot.path());
    brokers[2].resume();
    produce(&brokers[0], "two", 300, "");
    for broker in &mut brokers {
        broker.kill();
    }
    std::fs::remove_dir_all(brokers[2].data_dir()).unwrap();
    copy(snapshot.path(), brokers[2].data_dir());
    std::thread::scope(|scope| {
        for broker in &mut brokers {
            scope.spawn(|| broker.restart());
        }
    });
    wait_for_isr(&brokers[0], &[1, 2, 3]);
    run(&brokers[0], "cluster move t 0 --to 3,1,2 --yes --wait");
    assert_eq!(consume(&brokers[0]).len(), 600);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn deleted_records_stay_deleted_after_a_failover() {
    let (mut brokers, _secret) = start(3, &[]);
    run(&brokers[0], "topic create t --partitions 1");
    run(&brokers[0], "cluster move t 0 --to 3,1,2 --yes --wait");
    produce(&brokers[0], "one", 100, "");
    run(&brokers[0], "topic delete-records t --before end --yes");
    brokers[2].kill();
    wait_for_isr(&brokers[0], &[1, 2]);
    assert_eq!(consume(&brokers[0]).len(), 0);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_former_leader_rejoins_after_an_unclean_election_below_its_log_start() {
    // Use five brokers, so that brokers 1 to 3 keep the quorum available while 4 and 5 are stopped.
    let (mut brokers, _secret) = start(5, &[]);
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 2",
    );
    run(&brokers[0], "cluster move t 0 --to 4,5 --yes --wait");
    produce(&brokers[0], "one", 10, "");
    brokers[4].stop();
    produce(&brokers[0], "two", 300, "");
    run(&brokers[0], "topic delete-records t --before 200 --yes");
    brokers[3].stop();
    brokers[4].restart();
    wait_until_live(&brokers[0], 4);
    run(
        &brokers[0],
        "cluster elect-leader t 0 --broker 5 --accept-loss --yes",
    );
    brokers[3].restart();
    wait_for_isr(&brokers[0], &[4, 5]);
    run(&brokers[0], "cluster move t 0 --to 4,5 --yes --wait");
    // Broker 5 was down during the deletion, so it still had the first ten records when it was
    // elected. Those records must stay deleted.
    produce(&brokers[0], "new", 5, "");
    assert_eq!(consume(&brokers[0]), ["new"; 5]);
    assert_eq!(read(&brokers[0], "consume t --from 310").len(), 5);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_returning_replica_drops_records_that_differ_from_the_tier() {
    let tier = tempfile::tempdir_in("/dev/shm").unwrap();
    let url = format!("tier.url=fs://{}", tier.path().display());
    let settings = [
        &url,
        "tier.commit_interval=250ms",
        "storage.retention_check_interval=250ms",
    ];
    let (mut brokers, _secret) = start(5, &settings);
    let flags = "--replication-factor 2 --min-in-sync-replicas 2 --segment-bytes 64KiB";
    run(
        &brokers[0],
        &format!("topic create t --partitions 1 {flags}"),
    );
    run(&brokers[0], "cluster move t 0 --to 4,5 --yes --wait");
    brokers[4].stop();
    produce(&brokers[0], "old", 400, "--acks leader --batch-size 1KiB");
    brokers[3].stop();
    brokers[4].restart();
    wait_for_isr(&brokers[0], &[5]);
    run(
        &brokers[0],
        "topic edit t --min-in-sync-replicas 1 --local-retention 0s",
    );
    produce(&brokers[0], "new", 300, "--batch-size 1KiB");
    let first_segment = directory(&brokers[4]).join(format!("{:020}.log", 0));
    WAIT.until_blocking("the first segment leaves the disk", || {
        !first_segment.exists()
    });
    run(&brokers[0], "topic edit t --local-retention 1d");
    run(&brokers[0], "cluster move t 0 --to 1,4 --yes");
    wait_for_isr(&brokers[0], &[1, 5]);
    run(&brokers[0], "broker drain 5 --yes --wait");
    brokers[3].restart();
    wait_for_isr(&brokers[0], &[1, 4]);
    run(&brokers[0], "cluster move t 0 --to 4,1 --yes --wait");
    assert_eq!(consume(&brokers[0]), ["new"; 300]);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn records_that_the_leader_has_replaced_are_kept_until_the_loss_is_accepted() {
    let (mut brokers, _secret) = start(5, &[]);
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 2",
    );
    run(&brokers[0], "cluster move t 0 --to 4,5 --yes --wait");
    produce(&brokers[0], "one", 10, "");
    let snapshot = tempfile::tempdir().unwrap();
    let files = |broker: &Broker| ["topics", "marks"].map(|name| broker.data_dir().join(name));
    let saved = ["topics", "marks"].map(|name| snapshot.path().join(name));
    brokers[3].stop();
    files(&brokers[3])
        .iter()
        .zip(&saved)
        .for_each(|(from, to)| copy(from, to));
    brokers[3].restart();
    wait_for_isr(&brokers[0], &[4, 5]);
    run(&brokers[0], "cluster move t 0 --to 5,4 --yes --wait");
    produce(&brokers[0], "two", 10, "");
    brokers[4].stop();
    // The only in-sync replica silently loses records and reuses their offsets.
    brokers[3].stop();
    for (from, to) in saved.iter().zip(files(&brokers[3])) {
        std::fs::remove_dir_all(&to).unwrap();
        copy(from, &to);
    }
    brokers[3].restart();
    produce(&brokers[0], "new", 5, "");
    brokers[4].restart();
    WAIT.until_blocking("TRUNCATION_REFUSED is raised", || {
        observe(health(&brokers[0]), |it| {
            it.contains("TRUNCATION_REFUSED") && it.contains("records 10 to 19")
        })
    });
    assert_eq!(partition(&brokers[0])["in_sync_replicas"], Value::from([4]));

    run(
        &brokers[0],
        "cluster elect-leader t 0 --broker 4 --accept-loss --yes",
    );
    wait_for_isr(&brokers[0], &[4, 5]);
    WAIT.until_blocking("TRUNCATION_REFUSED is cleared", || {
        observe(health(&brokers[0]), |it| !it.contains("TRUNCATION_REFUSED"))
    });
    assert_eq!(consume(&brokers[0]).len(), 15);
}
