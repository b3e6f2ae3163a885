//! A mirror's commands say what they have covered, and its findings survive restarts.

use std::path::Path;
use std::process::{Command, Output};

use headwater_e2e::{Broker, BrokerOptions, free_port, headwater};
use headwater_wait::observe;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fixture::{WAIT, health, json, remedies, restart};

/// Two brokers. `copy` knows `source` under the name `old`.
struct Pair {
    source: Broker,
    copy: Broker,
    dir: TempDir,
}

impl Pair {
    /// Creates the topic `t` with these flags, and mirrors it.
    fn start(topic_flags: &str) -> Pair {
        let start = |setting: String| {
            let settings = vec![
                setting,
                "compaction.check_interval=100ms".to_owned(),
                "storage.retention_check_interval=200ms".to_owned(),
            ];
            Broker::start_with(BrokerOptions {
                settings,
                ..BrokerOptions::default()
            })
        };
        let kafka = format!("127.0.0.1:{}", free_port());
        let dir = tempfile::tempdir().unwrap();
        let properties = format!("bootstrap.servers={kafka}\n");
        std::fs::write(dir.path().join("old.properties"), properties).unwrap();
        let source = start(format!("listen.kafka={kafka}"));
        let copy = start(format!("mirror.sources_dir={}", dir.path().display()));
        source.run(&format!("topic create t {topic_flags}"));
        copy.run("mirror create old");
        copy.run("mirror describe old --wait");
        Pair { source, copy, dir }
    }

    fn produce(&self, broker: &Broker, arguments: &str, input: &str) {
        let path = self.dir.path().join("input");
        std::fs::write(&path, input).unwrap();
        broker.run(&format!("produce {arguments} --file {}", path.display()));
    }

    /// Runs a command against the copy that must fail, and returns its standard error.
    fn fails(&self, line: &str) -> String {
        let Output { status, stderr, .. } =
            headwater(&self.copy.endpoint(), &Vec::from_iter(line.split(' ')));
        let stderr = String::from_utf8(stderr).unwrap();
        assert_eq!(status.code(), Some(1), "{line}: {stderr}");
        stderr
    }

    fn await_description(&self, event: &str, check: impl Fn(&Value) -> bool) -> Value {
        WAIT.until_blocking(event, || {
            observe(json(&self.copy, "mirror describe old"), &check)
        })
    }

    fn await_finding(&self, reason: &str) -> String {
        WAIT.until_blocking(reason, || {
            observe(health(&self.copy), |it| it.contains(reason))
        })
    }

    /// Creates `audit` on both sides with a record each, which prevents its copy.
    fn add_conflicting_topic(&self) {
        for broker in [&self.copy, &self.source] {
            broker.run("topic create audit -p 1");
            self.produce(broker, "audit", "record\n");
        }
        self.await_description("the conflict is reported", |it| {
            it["problems"].to_string().contains("is in use")
        });
    }
}

fn counts(copied: u64, different: u64, unknown: u64) -> Value {
    json!({"copied": copied, "different": different, "unknown": unknown})
}

#[test]
#[ignore = "needs two broker processes, and waits for a checkpoint"]
fn every_uncopied_tail_is_listed_also_without_the_source() {
    let mut pair = Pair::start("-p 120");
    let before = json(&pair.copy, "mirror describe old");
    pair.copy.run("mirror pause old --topics t");
    let lines = (0..120).map(|it| format!("{}\n", json!({"partition": it, "value": "late"})));
    let arguments = "t --format ndjson --keep-partitions";
    pair.produce(&pair.source, arguments, &String::from_iter(lines));
    let promotion = json(&pair.copy, "mirror promote old --accept-loss --yes");
    let finding = pair.await_finding("MIRROR_SOURCE_WRITTEN");
    assert!(finding.contains("in 120 partitions"), "{finding}");
    assert_eq!(before["inventory"]["partitions"], counts(120, 0, 0));
    assert_eq!(promotion["inventory"]["partitions"], counts(0, 120, 0));

    pair.source.kill();
    restart(&mut pair.copy);
    let mirror = json(&pair.copy, "mirror describe old");
    assert_eq!(mirror["inventory"]["partitions"], counts(0, 120, 0));
    let partitions = mirror["topics"][0]["partitions"].as_array().unwrap();
    assert!(partitions.iter().all(|it| it["source_end_offset"] == 1));
    let text = pair.copy.run("mirror describe old");
    assert!(text.contains("and 21 more; `-o json` lists all"), "{text}");
    assert!(health(&pair.copy).contains("in 120 partitions"));
}

#[test]
#[ignore = "needs two broker processes, and waits for a promotion's checks"]
fn a_longer_retention_of_tombstones_cancels_no_verification() {
    let settings =
        "-c cleanup.policy=compact -c delete.retention.ms=1000 -c max.compaction.lag.ms=1";
    let pair = Pair::start(&format!("-p 1 {settings}"));
    pair.produce(&pair.source, "t -K :", "alice:1\nbob:1\n");
    pair.await_description("both records are copied", |it| {
        it["topics"][0]["partitions"][0]["end_offset"] == 2
    });
    pair.copy.run("mirror pause old --topics t");
    pair.produce(&pair.source, "t -K : -Z", "alice:\ncarol:1\n");
    WAIT.until_blocking("the source has removed the tombstone", || {
        let records = pair.source.run("consume t --from 0 --until end -o json");
        observe(records, |it| !it.contains("alice"))
    });
    pair.source
        .run("topic edit t -c delete.retention.ms=86400000");
    pair.copy.run("mirror resume old");
    pair.copy.run("mirror describe old --wait");
    let blockers = pair.fails("mirror promote old --yes");
    assert!(blockers.contains("partition t/0, offset"), "{blockers}");
}

#[test]
#[ignore = "needs two broker processes, and waits for a checkpoint"]
fn a_forced_promotion_names_a_topic_that_was_never_copied() {
    let mut pair = Pair::start("-p 1");
    pair.add_conflicting_topic();
    // A topic that is created later is found by a later search than the one that stored `audit`.
    pair.source.run("topic create later -p 1");
    pair.await_description("the next search has run", |it| {
        it["topics"][0]["source_topic"] == "later" && it["topics"][0]["state"] == "mirroring"
    });
    pair.source.kill();
    restart(&mut pair.copy);
    for flag in ["--dry-run", "--yes"] {
        let report = pair
            .copy
            .run(&format!("mirror promote old --accept-loss {flag}"));
        assert!(
            report.contains("topic audit was seen at the source"),
            "{report}"
        );
        assert!(
            report.contains("the list of topics cannot be read"),
            "{report}"
        );
    }
}

#[test]
#[ignore = "needs two broker processes, and waits for a checkpoint"]
fn missed_records_are_reported_until_they_are_cleared() {
    let mut pair = Pair::start("-p 1");
    pair.copy.run("mirror pause old");
    pair.produce(&pair.source, "t", &"record\n".repeat(70));
    pair.source.run("topic delete-records t --before 60 --yes");
    pair.copy.run("mirror resume old");
    pair.await_finding("MIRROR_RECORDS_MISSED");
    pair.copy.run("mirror describe old --wait");
    restart(&mut pair.copy);
    let report = health(&pair.copy);
    assert!(report.contains("within offsets 0 to 59"), "{report}");
    let text = pair.copy.run("mirror describe old");
    assert!(text.contains("deleted offsets 0 to 59"), "{text}");
    remedies(&pair.copy).apply("MIRROR_RECORDS_MISSED", "cluster clear-findings");
}

#[test]
#[ignore = "needs two broker processes, and waits for a checkpoint"]
fn a_paused_topic_is_a_finding() {
    let pair = Pair::start("-p 1");
    pair.copy.run("mirror pause old --topics t");
    let report = health(&pair.copy);
    assert!(report.contains("MIRROR_PAUSED"), "{report}");
    let mirror = json(&pair.copy, "mirror describe old");
    assert_eq!(mirror["inventory"]["topics"], counts(0, 0, 1));
    remedies(&pair.copy).apply("MIRROR_PAUSED", "mirror resume");
}

#[test]
#[ignore = "needs two broker processes, and waits for a checkpoint"]
fn the_lag_behind_a_frozen_source_is_unknown() {
    let pair = Pair::start("-p 1");
    pair.source.pause();
    let mirror = json(&pair.copy, "mirror describe old");
    assert_eq!(mirror["lag"], Value::Null);
    assert_eq!(mirror["inventory"]["partitions"], counts(0, 0, 1));
    WAIT.until_blocking("the listed lag is unknown", || {
        observe(json(&pair.copy, "mirror list"), |it| {
            it["mirrors"][0]["lag"].is_null()
        })
    });
    pair.source.resume();
    let mirror = json(&pair.copy, "mirror describe old --wait");
    assert_eq!(mirror["inventory"]["partitions"], counts(1, 0, 0));
}

#[test]
#[ignore = "needs two broker processes, and waits for a checkpoint"]
fn waiting_fails_for_a_topic_that_cannot_be_copied() {
    let pair = Pair::start("-p 1");
    pair.add_conflicting_topic();
    let wait = "mirror describe old --wait --timeout 3s";
    let cause = pair.fails(wait);
    assert!(cause.contains("topic audit: a local topic"), "{cause}");

    pair.copy.run("mirror edit old --exclude-topics audit");
    pair.copy.run("mirror describe old --wait");
    pair.source.run("topic delete t --yes");
    let cause = pair.fails(wait);
    assert!(
        cause.contains("topic t is missing at the source"),
        "{cause}"
    );
}

#[test]
#[ignore = "needs two broker processes, and waits for a promotion's checks"]
fn a_named_topic_that_the_source_does_not_list_blocks_a_promotion() {
    let pair = Pair::start("-p 1");
    pair.copy.run("mirror edit old --topics t,hidden");
    let blockers = pair.fails("mirror promote old --yes");
    assert!(blockers.contains("topic hidden is missing"), "{blockers}");
}

#[test]
#[ignore = "needs two broker processes, and waits for a promotion's checks"]
fn a_rule_that_denies_all_writes_blocks_a_promotion() {
    let pair = Pair::start("-p 1");
    pair.copy.run("user deny * --action write --topic t");
    let blockers = pair.fails("mirror promote old --yes");
    assert!(blockers.contains("would accept no writes"), "{blockers}");
    pair.copy
        .run("user revoke * --deny --action write --topic t");
    let promotion = json(&pair.copy, "mirror promote old --yes");
    assert_eq!(promotion["inventory"]["topics"], counts(1, 0, 0));
}

#[test]
#[ignore = "needs two broker processes, and waits for a promotion's checks"]
fn waiting_is_no_remedy_for_a_source_that_has_lost_records() {
    let mut pair = Pair::start("-p 1");
    let backup = pair.dir.path().join("backup");
    let copy_dir = |from: &Path, to: &Path| {
        let status = Command::new("cp").arg("-aT").args([from, to]).status();
        assert!(status.unwrap().success());
    };
    assert!(pair.source.stop().success());
    copy_dir(pair.source.data_dir(), &backup);
    pair.source.restart();
    pair.produce(&pair.source, "t", "lost\n");
    pair.await_description("the record is copied", |it| {
        it["topics"][0]["partitions"][0]["end_offset"] == 1
    });
    assert!(pair.source.stop().success());
    std::fs::remove_dir_all(pair.source.data_dir()).unwrap();
    copy_dir(&backup, pair.source.data_dir());
    pair.source.restart();
    let blockers = pair.fails("mirror promote old --yes");
    assert!(!blockers.contains("wait for lag 0"), "{blockers}");
    assert!(blockers.contains("lost records or diverged"), "{blockers}");
}
