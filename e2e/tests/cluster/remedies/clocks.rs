//! A wrong wall clock deletes nothing and blocks nothing for good. libfaketime shifts the clock of
//! single brokers.

use std::fs;
use std::path::PathBuf;

use headwater_e2e::{Broker, BrokerOptions, headwater, start_cluster};
use headwater_wait::observe;
use tempfile::TempDir;

use super::options;
use super::tier::start_with_tier;
use crate::fixture::{WAIT, health, json, remedies, restart, wait_until_live};

const REASON: &str = "CLOCK_SUSPECT";
const FREQUENT_CHECKS: &str = "storage.retention_check_interval=100ms";

/// A wall clock that a test can shift, also while its broker runs.
struct FakeClock(TempDir);

impl FakeClock {
    fn new(days: i64) -> FakeClock {
        let clock = FakeClock(tempfile::tempdir().unwrap());
        clock.set(days);
        clock
    }

    fn path(&self) -> PathBuf {
        self.0.path().join("offset")
    }

    fn set(&self, days: i64) {
        let new = self.0.path().join("new");
        fs::write(&new, format!("{days:+}d\n")).unwrap();
        fs::rename(new, self.path()).unwrap();
    }

    fn install(&self, options: &mut BrokerOptions) {
        let arch = std::env::consts::ARCH;
        let library = format!("/usr/lib/{arch}-linux-gnu/faketime/libfaketimeMT.so.1");
        assert!(
            fs::exists(&library).unwrap(),
            "{library} is missing: install it with `apt-get install libfaketime`"
        );
        let path = self.path().display().to_string();
        let variables = [
            ("LD_PRELOAD", library.as_str()),
            ("FAKETIME_TIMESTAMP_FILE", &path),
            ("FAKETIME_NO_CACHE", "1"),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
        ];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
        options.environment.extend(variables);
    }

    fn options(&self) -> BrokerOptions {
        let mut options = options(&[FREQUENT_CHECKS]);
        self.install(&mut options);
        options
    }

    /// Stops the broker, shifts its clock, and starts it again.
    fn restart(&self, broker: &mut Broker, days: i64) {
        assert!(broker.stop().success());
        self.set(days);
        broker.restart();
    }
}

/// The records have an old timestamp, so that a broker whose clock is behind accepts them.
fn produce(broker: &Broker, topic: &str, count: usize) {
    let value = "x".repeat(1_000);
    let line = format!("{{\"value\":\"{value}\",\"timestamp_ms\":1357035300000}}\n");
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, line.repeat(count)).unwrap();
    let path = file.path().display();
    broker.run(&format!("produce {topic} --format ndjson --file {path}"));
}

fn start_offset(broker: &Broker, topic: &str) -> Option<u64> {
    json(broker, &format!("topic describe {topic}"))["partitions"][0]["log_start_offset"].as_u64()
}

fn wait_for_start_offset(broker: &Broker, topic: &str, is_reached: impl Fn(u64) -> bool) {
    WAIT.until_blocking(&format!("retention deletes records of {topic}"), || {
        observe(start_offset(broker, topic), |it| {
            it.is_some_and(&is_reached)
        })
    });
}

/// Waits until the broker has applied retention, which a topic with a limit on its size shows.
fn wait_for_retention_check(broker: &Broker, topic: &str, flags: &str) {
    let limits = "--segment-bytes 64KiB --retention-bytes 64KiB";
    broker.run(format!("topic create {topic} --partitions 1 {limits} {flags}").trim());
    for _ in 0..4 {
        produce(broker, topic, 60);
    }
    wait_for_start_offset(broker, topic, |start| start > 0);
}

fn has_group(broker: &Broker) -> bool {
    WAIT.until_blocking("the groups are listed", || {
        observe(headwater(&broker.endpoint(), &["group", "list"]), |it| {
            it.status.success()
        })
    })
    .stdout
    .windows(6)
    .any(|it| it == b"reader")
}

/// Starts a broker with one record in the topic `t`, which the group `reader` has committed.
fn start_with_record_and_group(clock: &FakeClock) -> Broker {
    let broker = Broker::start_with(clock.options());
    broker.run("topic create t --partitions 1");
    produce(&broker, "t", 1);
    broker.run("consume t --group reader --exit");
    assert!(has_group(&broker));
    broker
}

fn confirm_clocks(broker: &Broker) {
    remedies(broker).apply("CLOCK_SUSPECT", "cluster clear-findings");
}

#[test]
#[ignore = "needs libfaketime"]
fn a_clock_that_is_ahead_deletes_nothing_across_restarts() {
    let clock = FakeClock::new(0);
    let mut broker = start_with_record_and_group(&clock);
    clock.restart(&mut broker, 400);
    restart(&mut broker);
    broker.kill();
    broker.restart();
    wait_for_retention_check(&broker, "control", "");
    assert_eq!(start_offset(&broker, "t"), Some(0));
    assert!(has_group(&broker));

    // Neither a command for other findings nor a confirmation of the wrong clock ends the pause.
    broker.run("cluster clear-findings --yes");
    let confirm = ["cluster", "clear-findings", "--clock", "--yes"];
    let refused = headwater(&broker.endpoint(), &confirm);
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(error.contains("correct the wrong one first"), "{error}");

    clock.restart(&mut broker, 0);
    let report = health(&broker);
    assert!(
        report.contains("more than a day after the last known time"),
        "{report}"
    );
    confirm_clocks(&broker);
    restart(&mut broker);
    wait_for_retention_check(&broker, "second-control", "");
    assert_eq!(start_offset(&broker, "t"), Some(0));
    assert!(has_group(&broker));
    assert!(!health(&broker).contains(REASON));
}

#[test]
#[ignore = "needs libfaketime"]
fn a_clock_that_was_always_behind_and_is_corrected_during_a_stop_deletes_nothing() {
    let clock = FakeClock::new(-400);
    let mut broker = start_with_record_and_group(&clock);
    clock.restart(&mut broker, 0);
    wait_for_retention_check(&broker, "control", "");
    assert_eq!(start_offset(&broker, "t"), Some(0));

    confirm_clocks(&broker);
    restart(&mut broker);
    wait_for_retention_check(&broker, "second-control", "");
    assert_eq!(start_offset(&broker, "t"), Some(0));
    assert!(has_group(&broker));

    broker.run("topic edit t --retention 1s --yes");
    wait_for_start_offset(&broker, "t", |start| start == 1);
}

#[test]
#[ignore = "needs libfaketime"]
fn records_that_a_clock_has_dated_ahead_expire_on_disk_and_in_the_tier() {
    let (mut broker, _tier) = start_with_tier();
    let clock = FakeClock::new(0);
    clock.install(broker.options_mut());
    broker.set(FREQUENT_CHECKS);
    let flags = "--partitions 1 --segment-bytes 64KiB --retention 5s";
    broker.run(&format!("topic create local {flags} --tiering false"));
    broker.run(&format!("topic create tiered {flags} --local-retention 0s"));
    clock.restart(&mut broker, 400);
    for topic in ["local", "tiered", "tiered"] {
        produce(&broker, topic, 60);
    }
    WAIT.until_blocking("a segment is uploaded", || {
        observe(json(&broker, "tier status tiered"), |it| {
            it["partitions"][0]["tiered_segments"].as_u64() > Some(0)
        })
    });

    clock.restart(&mut broker, 0);
    produce(&broker, "local", 1);
    confirm_clocks(&broker);
    wait_for_start_offset(&broker, "local", |start| start == 61);
    wait_for_start_offset(&broker, "tiered", |start| start == 120);
}

#[test]
#[ignore = "needs libfaketime"]
fn records_that_a_clock_has_dated_behind_outlive_its_correction() {
    let clock = FakeClock::new(0);
    let mut broker = Broker::start_with(clock.options());
    broker.run("topic create t --partitions 1");
    clock.set(-400);
    produce(&broker, "t", 1);
    broker.run("consume t --group reader --exit");
    drop(remedies(&broker).printed(REASON, "cluster clear-findings"));

    clock.restart(&mut broker, 0);
    confirm_clocks(&broker);
    restart(&mut broker);
    wait_for_retention_check(&broker, "control", "");
    assert_eq!(start_offset(&broker, "t"), Some(0));
    assert!(has_group(&broker));

    broker.run("topic edit t --retention 1s --yes");
    wait_for_start_offset(&broker, "t", |start| start == 1);
}

#[test]
#[ignore = "needs libfaketime"]
fn one_wrong_clock_among_three_pauses_the_cluster_until_it_is_corrected() {
    let clock = FakeClock::new(0);
    let right = options(&[FREQUENT_CHECKS]);
    let (mut brokers, _secret) = start_cluster([right.clone(), right, clock.options()]);
    wait_until_live(&brokers[0], 3);
    brokers[0].run("topic create t --partitions 3 --replication-factor 3");
    for partition in 0..3 {
        produce(&brokers[0], &format!("t --partition {partition}"), 1);
    }
    clock.restart(&mut brokers[2], 400);
    restart(&mut brokers[2]);
    wait_until_live(&brokers[0], 3);
    // Draining the others moves the leadership of all partitions to the wrong clock.
    brokers[0].run("broker drain 1 --yes --wait");
    brokers[0].run("broker drain 2 --yes --wait");
    wait_for_retention_check(&brokers[2], "control", "--replication-factor 1");
    assert_eq!(brokers[2].run("consume t").lines().count(), 3);

    // A broker with the right time accepts the confirmation, and the wrong one then objects again.
    remedies(&brokers[0])
        .printed(REASON, "cluster clear-findings")
        .run(0);
    WAIT.until_blocking("the finding returns", || {
        observe(health(&brokers[0]), |it| it.contains("broker 3 read "))
    });

    clock.restart(&mut brokers[2], 0);
    wait_until_live(&brokers[0], 3);
    confirm_clocks(&brokers[0]);
    assert_eq!(brokers[0].run("consume t").lines().count(), 3);
}

#[test]
#[ignore = "needs libfaketime"]
fn a_broker_that_returns_to_a_running_cluster_after_a_long_time_is_trusted() {
    let clock = FakeClock::new(-400);
    let (mut brokers, _secret) = start_cluster(vec![clock.options(); 3]);
    wait_until_live(&brokers[0], 3);
    assert!(brokers[2].stop().success());
    // The two other brokers live through the 400 days in one step.
    clock.set(0);
    WAIT.until_blocking("both brokers have reported the step", || {
        let listed = json(&brokers[0], "cluster clear-findings --clock --dry-run");
        observe(listed, |it| it["findings"][1]["broker_id"] == 2)
    });
    confirm_clocks(&brokers[0]);

    brokers[2].restart();
    wait_until_live(&brokers[0], 3);
    let report = health(&brokers[2]);
    assert!(
        report.contains("\"status\"") && !report.contains(REASON),
        "{report}"
    );
}
