//! The test suites of franz-go and librdkafka against three brokers.
//!
//! Tests listed in `clients/kafka/suites.md` are skipped, and all others must pass.
//! `HEADWATER_SUITE_TESTS` is a comma-separated list of tests to run instead. Each test runs in its
//! own process, because a failure can abort it.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use headwater_e2e::{BrokerOptions, free_port, kafka_clients, repository, start_cluster};

use crate::job::{Job, properties};

/// Number of tests that run concurrently. They spend most of their time waiting.
const PARALLEL: usize = 8;
/// librdkafka's test of cooperative rebalancing takes over ten minutes.
const TEST_TIME_MAX: Duration = Duration::from_secs(1200);

#[test]
#[ignore = "needs clients/kafka/install and clients/kafka/install-proofs"]
fn franz_go() {
    crate::require_installed();
    let command = |bootstrap: &str, argument: &str| {
        let mut command = Command::new(kafka_clients().join("kgo/tests"));
        command
            .current_dir(kafka_clients().join("kgo/sources"))
            .args(["-test.v", "-test.timeout=5m", argument])
            .env("KGO_SEEDS", bootstrap)
            .env("KGO_TEST_RECORDS", "10000")
            .env("KGO_LOG_LEVEL", "none");
        command
    };
    with_cluster(&[], |bootstrap| {
        let list = Job::start(&mut command(bootstrap, "-test.list=^Test"), "").finish();
        run(
            list.lines().map(str::to_owned).collect(),
            |test| command(bootstrap, &format!("-test.run=^{test}$")),
            |output| output.contains("\n--- PASS"),
        );
    });
}

#[test]
#[ignore = "needs clients/kafka/install and clients/kafka/install-proofs"]
fn librdkafka() {
    crate::require_installed();
    let directory = kafka_clients().join("librdkafka/tests");
    // Tests are numbered by their files. Those from 0155 on are for share groups or a mock broker.
    let names = fs::read_dir(&directory)
        .unwrap()
        .map(|entry| entry.unwrap().file_name());
    let mut tests: BTreeSet<String> = names
        .filter_map(|name| {
            let (number, subject) = name.to_str()?.split_once('-')?;
            (number < "0155" && !subject.contains("mock")).then(|| number.to_owned())
        })
        .collect();
    // The admin test stops at its first failure, so each API runs alone.
    tests.remove("0081");
    tests.extend(
        ADMIN_APIS
            .split_whitespace()
            .map(|api| format!("0081/{api}")),
    );
    with_cluster(
        &["topics.auto_create=true", "topics.partitions=4"],
        |bootstrap| {
            let scratch = tempfile::tempdir().unwrap();
            let settings = format!("bootstrap.servers={bootstrap}\ntest.timeout.multiplier=2\n");
            let file = properties(scratch.path(), &settings);
            let command = |test: &str| {
                let mut command = Command::new(directory.join("test-runner"));
                command
                    .current_dir(&directory)
                    // Skips socket emulation and the tests that need no broker.
                    .args(["-p1", "-E", "-L"])
                    .env("LD_LIBRARY_PATH", "../src:../src-cpp")
                    .env("RDKAFKA_TEST_CONF", &file)
                    // The last version without the new group protocols.
                    .env("TEST_KAFKA_VERSION", "3.9.0")
                    // Turns timing assertions into warnings.
                    .env("CI", "true")
                    .env("TESTS", &test[..4]);
                // Quick mode shortens the benchmark. In other tests it would skip most checks.
                if test == "0038" {
                    command.arg("-Q");
                }
                if let Some((_, api)) = test.split_once('/') {
                    command.env("SUBTESTS", format!("do_test_{api}:"));
                }
                command
            };
            run(tests, command, |output| {
                output
                    .lines()
                    .any(|line| line.contains("PASSED |") && !line.contains("<MAIN>"))
            });
        },
    );
}

/// The parts of librdkafka's admin test, without those for ACLs and SCRAM.
const ADMIN_APIS: &str = "CreateTopics DeleteTopics CreatePartitions AlterConfigs IncrementalAlterConfigs \
    DescribeConfigs DeleteRecords ListConsumerGroups DescribeConsumerGroups DescribeTopics DescribeCluster DeleteGroups \
    DeleteConsumerGroupOffsets ListOffsets AlterConsumerGroupOffsets ListConsumerGroupOffsets";

fn with_cluster(settings: &[&str], work: impl FnOnce(&str)) {
    let listeners = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
    let _cluster = start_cluster(listeners.iter().map(|listener| {
        let shared = settings.iter().map(|setting| (*setting).to_owned());
        BrokerOptions {
            settings: shared.chain([format!("listen.kafka={listener}")]).collect(),
            ..BrokerOptions::default()
        }
    }));
    work(&listeners.join(","));
}

/// Runs the tests concurrently, and asserts that none fails and at least one passes. `has_run` gets
/// the output of a successful test, and returns `false` if the test skipped itself.
fn run(
    mut tests: BTreeSet<String>,
    command: impl Fn(&str) -> Command + Sync,
    has_run: fn(&str) -> bool,
) {
    let listed = fs::read_to_string(repository().join("clients/kafka/suites.md")).unwrap();
    match std::env::var("HEADWATER_SUITE_TESTS") {
        Ok(named) => tests.retain(|test| named.split(',').any(|name| name == test)),
        Err(_) => tests.retain(|test| !listed.contains(&format!("`{test}`"))),
    }
    let (waiting, outcomes) = (Mutex::new(tests), Mutex::new(Vec::new()));
    let next = || waiting.lock().unwrap().pop_first();
    let work = || {
        while let Some(test) = next() {
            let (mut job, start) = (Job::start(&mut command(&test), ""), Instant::now());
            let status = job.process.wait(TEST_TIME_MAX);
            let outcome = if !status.is_some_and(|status| status.success()) {
                job.print_tail();
                "failed"
            } else if has_run(&job.read("stdout")) {
                "passed"
            } else {
                "skipped"
            };
            eprintln!("{outcome}: {test} in {:.0?}", start.elapsed());
            outcomes.lock().unwrap().push(outcome);
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..PARALLEL {
            scope.spawn(work);
        }
    });
    let outcomes = outcomes.into_inner().unwrap();
    let [passed, skipped, failed] = ["passed", "skipped", "failed"]
        .map(|kind| outcomes.iter().filter(|it| **it == kind).count());
    eprintln!("{passed} passed, {skipped} skipped themselves, {failed} failed");
    assert!(failed == 0 && passed > 0);
}
