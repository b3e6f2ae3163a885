//! Kafka's command-line tools perform common tasks with the same output as against Apache Kafka.

use std::process::Command;

use headwater_e2e::kafka_clients;

use crate::job::{Job, QUICK_JVM, java};
use crate::servers::{Apache, Headwater};

const TOPICS: &str = "org.apache.kafka.tools.TopicCommand";
const CONFIGS: &str = "org.apache.kafka.tools.ConfigCommand";
const PRODUCER: &str = "org.apache.kafka.tools.ConsoleProducer";
const CONSUMER: &str = "org.apache.kafka.tools.consumer.ConsoleConsumer";
const GROUPS: &str = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand";
const OFFSETS: &str = "org.apache.kafka.tools.GetOffsetShell";

/// Standard input of every tool. Only the producer reads it.
const RECORDS: &str = "tea\nmilk\nhoney\n";

/// The steps to run: each has a tool, its arguments, and a substring expected in its output after
/// white space is collapsed.
#[rustfmt::skip]
const STEPS: [(&str, &str, &str); 16] = [
    (TOPICS, "--create --topic orders --partitions 1", "Created topic orders."),
    (PRODUCER, "--topic orders", ""),
    (CONSUMER, "--topic orders --group billing --from-beginning --max-messages 2", "tea milk"),
    // The expected numbers are the partition, the committed offset, the log end offset and the lag.
    (GROUPS, "--describe --group billing", "billing orders 0 2 3 1"),
    (GROUPS, "--reset-offsets --group billing --topic orders --to-offset 1 --execute", "billing orders 0 1"),
    (CONSUMER, "--topic orders --group billing --max-messages 2", "milk honey"),
    (GROUPS, "--delete --group billing", "was successful"),
    (CONFIGS, "--alter --topic orders --add-config retention.ms=3600000", "Completed updating"),
    (CONFIGS, "--describe --topic orders", "retention.ms=3600000"),
    (CONFIGS, "--alter --group billing --add-config consumer.session.timeout.ms=60000", "Completed updating"),
    (CONFIGS, "--describe --entity-type groups", "group billing are: consumer.session.timeout.ms=60000"),
    (TOPICS, "--alter --topic orders --partitions 2", ""),
    (TOPICS, "--describe --topic orders", "PartitionCount: 2 ReplicationFactor: 1"),
    (TOPICS, "--describe --partition-size-limit-per-response 1 --topic orders", "Partition: 1 Leader: 1 Replicas: 1 Isr: 1 Elr: LastKnownElr:"),
    (OFFSETS, "--topic orders", "orders:0:3 orders:1:0"),
    (TOPICS, "--delete --topic orders", ""),
];

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn against_headwater() {
    crate::require_installed();
    // The tool guesses the Kafka version from the supported APIs. For a higher guess, Headwater
    // would need APIs that only Kafka's own brokers call.
    check(&Headwater::start(&[]).bootstrap, "between v3.5 and v3.6");
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn against_apache_kafka() {
    crate::require_installed();
    check(&Apache::start().bootstrap, "v4.4");
}

fn check(bootstrap: &str, version_guess: &str) {
    let mut guess = Command::new(kafka_clients().join("go/version-guess"));
    assert_eq!(
        Job::start(guess.arg(bootstrap), "").finish().trim(),
        version_guess
    );
    let run = |class: &str, arguments: &str| {
        let line = format!("{class} --bootstrap-server {bootstrap} {arguments}");
        let output = Job::start(&mut java(QUICK_JVM, &line), RECORDS).finish();
        output.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    for (class, arguments, expected) in STEPS {
        let output = run(class, arguments);
        assert!(output.contains(expected), "{class} {arguments}: {output}");
    }
    assert_eq!(run(TOPICS, "--list --exclude-internal"), "");
}
