//! Remedies for damaged files. Each ends with a restart.

use std::fs;

use headwater_e2e::Broker;
use headwater_wait::observe;

use crate::fixture::{WAIT, health, remedies, restart, start, wait_until_live};
use crate::no_loss::{consume, directory, partition, produce};

fn assert_restart_clears(broker: &mut Broker, reason: &str) {
    WAIT.until_blocking(reason, || observe(health(broker), |it| it.contains(reason)));
    restart(broker);
    WAIT.until_blocking(&format!("{reason} clears"), || {
        observe(health(broker), |it| !it.is_empty() && !it.contains(reason))
    });
}

/// Deletes the first four of ten records, and damages the file that stores the new log start.
fn lose_log_start() -> Broker {
    let mut broker = Broker::start();
    broker.run("topic create t --partitions 1");
    produce(&broker, "one", 10, "");
    broker.run("topic delete-records t --partition 0 --before 4 --yes");
    let file = directory(&broker).join("start");
    // Kill the broker, because a clean stop would store a second copy of the log start.
    broker.kill();
    fs::write(file, "damaged").unwrap();
    broker.restart();
    // The cluster's metadata has also recorded the deletion. So the broker deletes the four records
    // again before it serves reads.
    assert_eq!(consume(&broker).len(), 6);
    broker
}

#[test]
fn a_lost_log_start_is_shown_and_set_again_from_the_metadata() {
    let mut broker = lose_log_start();
    let remedies = remedies(&broker);
    let describe = remedies.printed("LOG_START_LOST", "topic describe");
    let description = describe.run(0);
    assert!(description.contains("LOG START"), "{description}");
    assert_eq!(partition(&broker)["log_start_offset"], 4);
    restart(&mut broker);
    assert_eq!(consume(&broker).len(), 6);
    describe.wait_until_cleared();
}

#[test]
fn a_restart_clears_a_lost_log_start() {
    assert_restart_clears(&mut lose_log_start(), "LOG_START_LOST");
}

#[test]
fn a_restart_clears_a_damaged_journal() {
    let mut broker = Broker::start();
    broker.run("topic create t --partitions 1");
    // Repeat until the damage matters. If the journal has a checkpoint just before the kill,
    // recovery no longer needs the damaged frame.
    WAIT.until_blocking("a needed frame is damaged", || {
        for prefix in ["one", "two", "two"] {
            produce(&broker, prefix, 1, "");
        }
        broker.kill();
        for file in fs::read_dir(broker.data_dir().join("journal")).unwrap() {
            let path = file.unwrap().path();
            let mut bytes = fs::read(&path).unwrap();
            if let Some(record) = bytes.windows(4).position(|it| it == b"one0") {
                bytes[record] ^= 1;
                fs::write(path, bytes).unwrap();
            }
        }
        broker.restart();
        health(&broker).contains("JOURNAL_DAMAGED")
    });
    produce(&broker, "new", 1, "");
    assert_restart_clears(&mut broker, "JOURNAL_DAMAGED");
    assert_eq!(consume(&broker).last().unwrap(), "new");
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_restart_clears_damaged_metadata() {
    let (mut brokers, _secret) = start(3, &[]);
    let broker = &mut brokers[2];
    broker.kill();
    let path = broker.data_dir().join("metadata/log");
    fs::write(&path, &fs::read(&path).unwrap()[..10]).unwrap();
    broker.restart();
    wait_until_live(broker, 3);
    assert_restart_clears(broker, "METADATA_DAMAGED");
}
