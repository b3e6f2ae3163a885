//! The word count of Kafka Streams' own examples, with at-least-once processing.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use headwater_e2e::QUICK_COMPACTION;
use serde_json::Value;

use crate::job::{Job, QUICK_JVM, java, kcat, properties};
use crate::servers::Headwater;

pub(crate) const WORD_COUNT: &str = "org.apache.kafka.streams.examples.wordcount.WordCountDemo";
pub(crate) const INPUT: &str = "streams-plaintext-input";
pub(crate) const OUTPUT: &str = "streams-wordcount-output";
const CHANGELOG: &str = "words-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog";
/// Lines in each round.
const LINES: i64 = 100;

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn counts_survive_a_killed_broker_and_a_killed_application_without_its_state() {
    crate::require_installed();
    let mut headwater = Headwater::start(&[]);
    let directory = tempfile::tempdir().unwrap();
    let mut command = word_count(&headwater, directory.path(), "");

    let mut application = Job::start(&mut command, "");
    count_words(&mut application, &headwater, 1);

    headwater.kill_and_restart();
    count_words(&mut application, &headwater, 2);

    // The next instance restores its store from the changelog topic.
    drop(application);
    std::fs::remove_dir_all(directory.path().join("state")).unwrap();
    count_words(&mut Job::start(&mut command, ""), &headwater, 3);
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn a_store_is_restored_from_a_compacted_tiered_changelog() {
    crate::require_installed();
    let headwater = Headwater::start(&[&["tier.url=fs:"], &QUICK_COMPACTION[..]].concat());
    let directory = tempfile::tempdir().unwrap();
    let lag = "topic.max.compaction.lag.ms=1000";
    let mut command = word_count(&headwater, directory.path(), lag);
    for round in 1..=3 {
        let mut application = Job::start(&mut command, "");
        count_words(&mut application, &headwater, round);
        application.wait_until("the tier alone has one record per word", |_| {
            let records = kcat(
                &headwater.bootstrap,
                &format!("-C -e -t {CHANGELOG} -f %k\\n"),
                "",
            );
            let status = headwater
                .broker
                .run(&format!("tier status {CHANGELOG} -o json"));
            let status: Value = serde_json::from_str(&status).unwrap();
            let mut partitions = status["partitions"].as_array().unwrap().iter();
            records.lines().count() == 2
                && partitions.all(|it| it["local_start_offset"] == it["high_watermark"])
        });
        drop(application);
        std::fs::remove_dir_all(directory.path().join("state")).unwrap();
    }
}

/// Creates the application's topics, and returns its command. Its stores are in `directory/state`.
fn word_count(headwater: &Headwater, directory: &Path, settings: &str) -> Command {
    headwater.create_topic(INPUT, 2);
    headwater.create_topic(OUTPUT, 1);
    let settings = format!(
        "bootstrap.servers={}
         application.id=words
         state.dir={}
         commit.interval.ms=500
         session.timeout.ms=10000
         {settings}",
        headwater.bootstrap,
        directory.join("state").display()
    );
    let mut command = java(QUICK_JVM, WORD_COUNT);
    command.arg(properties(directory, &settings));
    command
}

/// Sends one round of lines and checks the totals once they are committed, so that a restart counts
/// nothing twice.
fn count_words(application: &mut Job, headwater: &Headwater, round: i64) {
    let text = "tea milk tea\n".repeat(LINES as usize);
    kcat(&headwater.bootstrap, &format!("-P -t {INPUT}"), &text);
    let lines = round * LINES;
    // Each line is one record in the input topic and three in the repartition topic.
    application.wait_until("all words are committed", |_| {
        headwater.committed_offset_sum("words") >= 4 * lines
    });
    let read = format!("-C -e -t {OUTPUT} -K= -s value=>q");
    let updates = kcat(&headwater.bootstrap, &read, "");
    let updates = updates.lines().map(|line| line.split_once('=').unwrap());
    let latest: BTreeMap<&str, i64> = updates
        .map(|(word, count)| (word, count.parse().unwrap()))
        .collect();
    assert_eq!(latest, [("milk", lines), ("tea", 2 * lines)].into());
}
