//! Applications stop on Kafka with unread input, and continue on Headwater after a planned promotion.

use std::ops::Range;
use std::path::Path;

use super::{Sources, promote, start_kafka};
use crate::job::{
    Job, QUICK_JVM, create_topics, java, java_with, kcat, lines, properties, start_kafka_tool,
};
use crate::servers::Headwater;
use crate::streams::{INPUT as WORDS, OUTPUT as COUNTS, WORD_COUNT};

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn a_group_a_streams_store_and_a_flink_savepoint_skip_and_repeat_nothing() {
    let mut kafka = start_kafka("apache", 1, |_| String::new());
    let old = &kafka.bootstrap();
    create_topics(old, &format!("input\noutput\n{WORDS}\n{COUNTS}"));
    write(old, 0..50);
    // Restart a node, so that the source's leader epochs exceed those of the copy.
    kafka.kill(0);
    kafka.restart(0);
    let sources = Sources::new(old);
    let headwater = Headwater::start(&[&sources.setting()]);
    let new = &headwater.bootstrap;
    headwater.broker.run("mirror create old");
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();

    write(old, 50..100);
    count_words(old, directory, 100);
    // Stop at an offset that lies inside a batch.
    consume(old, 0..70);
    let savepoint = run_flink(old, directory, "sink", "", 100);
    write(old, 100..200);

    headwater.broker.run("mirror describe old --wait");
    promote(&headwater.broker);
    drop(kafka);

    write(new, 200..300);
    consume(new, 70..300);
    count_words(new, directory, 300);
    // Give the Flink sink a new uid. With its old uid, the sink would try again to commit its last
    // transaction from Kafka, which Headwater does not know.
    run_flink(new, directory, "new-sink", savepoint.trim(), 300);

    // Delete the application's local state, so that its next instance must restore the state from
    // the mirrored changelog topic.
    std::fs::remove_dir_all(directory.join("state")).unwrap();
    write(new, 300..400);
    count_words(new, directory, 400);
}

/// Returns the word for a record. The words of the first records recur only in the last ones, so
/// their counts are right only if the state from Kafka was carried over.
fn word(number: u32) -> String {
    match number {
        0..50 | 350.. => format!("rare{}", number % 5),
        _ => "common".to_owned(),
    }
}

/// Writes transactions, whose markers make the offsets differ from the records' numbers.
fn write(bootstrap: &str, numbers: Range<u32>) {
    let words = numbers.clone().map(|it| word(it) + "\n").collect();
    for (topic, text) in [("input", lines(numbers)), (WORDS, words)] {
        kcat(
            bootstrap,
            &format!("-P -m 120 -t {topic} -X transactional.id={topic}"),
            &text,
        );
    }
}

fn consume(bootstrap: &str, expected: Range<u32>) {
    let line = format!(
        "consumer.ConsoleConsumer --topic input --group billing --from-beginning --max-messages {}",
        expected.len()
    );
    assert_eq!(start_kafka_tool(bootstrap, &line).finish(), lines(expected));
}

/// Runs the application until it has counted `total` words, and checks every update so far.
fn count_words(bootstrap: &str, directory: &Path, total: u32) {
    let settings = format!(
        "bootstrap.servers={bootstrap}
         application.id=words
         processing.guarantee=exactly_once_v2
         transaction.timeout.ms=120000
         state.dir={}
         session.timeout.ms=10000",
        directory.join("state").display()
    );
    let mut command = java(QUICK_JVM, WORD_COUNT);
    let mut application = Job::start(command.arg(properties(directory, &settings)), "");
    let read = || kcat(bootstrap, &format!("-C -e -t {COUNTS} -K= -s value=>q"), "");
    application.wait_until("all words are counted", |_| {
        read().lines().count() >= total as usize
    });
    application.stop();
    let update = |number| {
        let count = (0..=number).filter(|it| word(*it) == word(number)).count();
        format!("{}={count}\n", word(number))
    };
    assert_eq!(read(), (0..total).map(update).collect::<String>());
}

/// Runs the job until it has numbered `total` records, and returns its new savepoint.
fn run_flink(bootstrap: &str, directory: &Path, sink: &str, savepoint: &str, total: u32) -> String {
    let last = total - 1;
    let directory = directory.display();
    let line = format!("SavepointJob {bootstrap} {sink} {last} {directory} {savepoint}");
    let savepoint =
        Job::start(&mut java_with(&["flink", "flink/*"], QUICK_JVM, &line), "").finish();
    let expected: String = (0..total).map(|it| format!("{it}={it}\n")).collect();
    assert_eq!(kcat(bootstrap, "-C -e -t output", ""), expected);
    savepoint
}
