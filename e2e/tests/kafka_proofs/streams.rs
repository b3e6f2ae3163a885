//! The word count of Kafka Streams' own examples, with at-least-once processing.

use std::collections::BTreeMap;

use crate::job::{Job, QUICK_JVM, java, kcat, properties};
use crate::servers::Headwater;

const WORD_COUNT: &str = "org.apache.kafka.streams.examples.wordcount.WordCountDemo";
const INPUT: &str = "streams-plaintext-input";
const OUTPUT: &str = "streams-wordcount-output";
/// Lines in each round.
const LINES: i64 = 100;

#[test]
#[ignore = "needs clients/kafka/install and clients/kafka/install-proofs"]
fn counts_survive_a_killed_broker_and_a_killed_application_without_its_state() {
    crate::require_installed();
    let mut headwater = Headwater::start(&[]);
    headwater.create_topic(INPUT, 2);
    headwater.create_topic(OUTPUT, 1);
    let directory = tempfile::tempdir().unwrap();
    let state = directory.path().join("state");
    let settings = format!(
        "bootstrap.servers={}
         application.id=words
         state.dir={}
         commit.interval.ms=500
         session.timeout.ms=10000",
        headwater.bootstrap,
        state.display()
    );
    let mut command = java(QUICK_JVM, WORD_COUNT);
    command.arg(properties(directory.path(), &settings));

    let mut application = Job::start(&mut command, "");
    count_words(&mut application, &headwater, 1);

    headwater.kill_and_restart();
    count_words(&mut application, &headwater, 2);

    // The next instance restores its store from the changelog topic.
    drop(application);
    std::fs::remove_dir_all(state).unwrap();
    count_words(&mut Job::start(&mut command, ""), &headwater, 3);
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
