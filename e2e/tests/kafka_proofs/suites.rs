//! The test suites of franz-go and librdkafka against three brokers.
//!
//! Tests listed in `e2e/clients/kafka/suites.md` are skipped, and all others must pass. A test that
//! skips itself counts as failed.
//! `HEADWATER_SUITE_TESTS` is a comma-separated list of tests to run instead. Each test runs in its
//! own process, because a failure can abort it.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use headwater_e2e::{AuthenticatedCluster, kafka_clients, repository};

use crate::job::{Job, properties};
use crate::servers::ThreeBrokers;

/// Number of tests that run concurrently. They spend most of their time waiting.
const PARALLEL: usize = 8;
/// librdkafka's test of cooperative rebalancing takes over ten minutes.
const TEST_TIME_MAX: Duration = Duration::from_secs(1200);

/// librdkafka's tests of ACLs. They run `kafka-acls.sh`, and skip their checks if the client logs in.
const ACL_TESTS: [&str; 3] = ["0109", "0115", "0119"];
/// librdkafka's tests of the key check, LogAppendTime and compaction. The last two run `kafka-topics.sh`.
const COMPACTION_TESTS: [&str; 3] = ["0011", "0052", "0077"];
/// librdkafka's tests that use transactions.
const TRANSACTION_TESTS: [&str; 4] = ["0061", "0103", "0129", "0137"];
/// librdkafka's tests that need brokers which create no topics automatically.
const MISSING_TOPIC_TESTS: [&str; 4] = [
    "0045/topic_remove",
    "0045/non_exist_and_partchange",
    "0107",
    "0111",
];
/// The numbers of librdkafka's share group tests that run against real brokers.
const SHARE_TESTS: [&str; 14] = [
    "0170", "0171", "0172", "0173", "0174", "0175", "0176", "0177", "0178", "0179", "0180", "0181",
    "0184", "0185",
];
/// The values of `group.protocol`.
const GROUP_PROTOCOLS: [&str; 2] = ["classic", "consumer"];

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn franz_go() {
    with_cluster(&[], |bootstrap| {
        // These need a user.
        let tests = franz_go_tests().filter(|it| !it.starts_with("TestSCRAMAuth"));
        run_franz_go(tests.collect(), bootstrap, |_, _| {});
    });
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn franz_go_over_tls_with_scram() {
    let cluster = AuthenticatedCluster::start(vec![Vec::new(); 3]);
    cluster.create_user("admin", "tea", "--role admin --all");
    let bootstrap = &cluster.bootstrap;
    run_franz_go(franz_go_tests().collect(), bootstrap, |test, command| {
        command
            .env("KGO_TEST_SCRAM", "admin:tea:512")
            .env("KGO_TEST_SCRAM_SEEDS", bootstrap);
        // The client rejects this test's own dialer together with TLS.
        if test != "TestIssue769" {
            command.env("KGO_TEST_TLS", format!("ca:{}", cluster.path("tls/ca.crt")));
        }
    });
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn franz_go_transactions() {
    for version in ["1", "2"] {
        with_cluster(&[], |bootstrap| {
            run_franz_go(["TestTxnEtl".to_owned()].into(), bootstrap, |_, command| {
                command
                    .env("KGO_TEST_TRANSACTION_VERSION", version)
                    // The producer commits after every 10,000.
                    .env("KGO_TEST_RECORDS", "50000");
            });
        });
    }
}

fn franz_go_command(argument: &str) -> Command {
    crate::require_installed();
    let mut command = Command::new(kafka_clients().join("kgo/tests"));
    command
        // One test reads the sources of its package.
        .current_dir(kafka_clients().join("kgo/module/pkg/kgo"))
        .args(["-test.v", "-test.timeout=15m", argument])
        .env("KGO_TEST_RECORDS", "10000")
        .env("KGO_LOG_LEVEL", "none");
    command
}

fn franz_go_tests() -> impl Iterator<Item = String> {
    let list = Job::start(&mut franz_go_command("-test.list=^Test"), "").finish();
    Vec::from_iter(list.lines().map(str::to_owned)).into_iter()
}

fn run_franz_go(
    tests: BTreeSet<String>,
    bootstrap: &str,
    configure: impl Fn(&str, &mut Command) + Sync,
) {
    let command = |test: &str| {
        let mut command = franz_go_command(&format!("-test.run=^{test}$"));
        configure(test, command.env("KGO_SEEDS", bootstrap));
        command
    };
    run(tests, "", command, |output| {
        output.contains("\n--- PASS")
            && !output.contains("--- SKIP")
            && !output.contains("skipping validation")
    });
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn librdkafka() {
    run_librdkafka(librdkafka_tests(), "classic", librdkafka_has_passed);
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn librdkafka_with_the_consumer_protocol() {
    run_librdkafka(librdkafka_tests(), "consumer", librdkafka_has_passed);
}

fn librdkafka_tests() -> BTreeSet<String> {
    crate::require_installed();
    let source = fs::read_to_string(kafka_clients().join("librdkafka/tests/test.c")).unwrap();
    // These flags mark tests without a broker, with socket emulation, or with a known bug.
    let is_flagged = |entry: &str| {
        ["F_LOCAL", "F_SOCKEM", "F_KNOWN_ISSUE,", "F_KNOWN_ISSUE)"]
            .iter()
            .any(|flag| entry.contains(flag))
    };
    let entries = source.split("\n    _TEST(").skip(1);
    let mut tests: BTreeSet<String> = entries
        .filter(|entry| !is_flagged(entry) && !entry.contains("_mock,"))
        .map(|entry| entry[..4].to_owned())
        // Leave out the tests from 0155 on. Each is either in `SHARE_TESTS`, or is manual, or uses
        // a mock broker.
        .filter(|number| number.as_str() < "0155")
        .collect();
    for test in [
        &ACL_TESTS[..],
        &COMPACTION_TESTS,
        &TRANSACTION_TESTS,
        &MISSING_TOPIC_TESTS,
    ]
    .concat()
    {
        tests.remove(&test[..4]);
    }
    tests.extend(
        [
            "0045/regex",
            "0045/resubscribe_with_regex",
            "0045/subscribe_many_updates",
        ]
        .map(str::to_owned),
    );
    // The admin test stops at its first failure, so each API runs alone.
    tests.remove("0081");
    tests.extend(
        ADMIN_APIS
            .split_whitespace()
            .map(|api| format!("0081/{api}")),
    );
    tests
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn librdkafka_with_acls() {
    crate::require_installed();
    run_librdkafka(ACL_TESTS.map(str::to_owned).into(), "classic", |output| {
        librdkafka_has_passed(output) && output.contains("Adding ACLs for resource")
    });
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn librdkafka_with_compaction() {
    crate::require_installed();
    run_librdkafka_completely(&COMPACTION_TESTS, "classic");
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn librdkafka_with_transactions() {
    crate::require_installed();
    for group_protocol in GROUP_PROTOCOLS {
        run_librdkafka_completely(&TRANSACTION_TESTS, group_protocol);
    }
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn librdkafka_with_missing_topics() {
    crate::require_installed();
    for group_protocol in GROUP_PROTOCOLS {
        let tests = MISSING_TOPIC_TESTS.map(str::to_owned).into();
        run_librdkafka(tests, group_protocol, librdkafka_has_passed);
    }
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn librdkafka_with_share_groups() {
    crate::require_installed();
    run_librdkafka_completely(&SHARE_TESTS, "classic");
}

/// Also fails if a test skips one of its parts.
fn run_librdkafka_completely(tests: &[&str], group_protocol: &str) {
    let tests = tests.iter().map(|it| (*it).to_owned()).collect();
    run_librdkafka(tests, group_protocol, |output| {
        librdkafka_has_passed(output) && !output.lines().any(reports_skip)
    });
}

/// Whether a line of a test's log reports a skip. A test that skips some of its cases still passes,
/// so only the log shows the skip.
fn reports_skip(line: &str) -> bool {
    // Some tests have a variant for a mock broker under the same number. The runner's flag `-L`
    // skips that variant on purpose, so its message does not count as a skip.
    let is_filtered = line.contains("Filtered due to negative test flags");
    line.contains(": SKIP:") || (line.contains("SKIPPING TEST") && !is_filtered)
}

fn needs_scripts(test: &str) -> bool {
    [&ACL_TESTS[..], &COMPACTION_TESTS, &MISSING_TOPIC_TESTS]
        .concat()
        .contains(&test)
}

fn librdkafka_has_passed(output: &str) -> bool {
    let mut lines = output.lines();
    lines.any(|line| line.contains("PASSED |") && !line.contains("<MAIN>"))
}

fn run_librdkafka(tests: BTreeSet<String>, group_protocol: &str, has_run: fn(&str) -> bool) {
    let directory = kafka_clients().join("librdkafka/tests");
    let creates_topics = !tests.contains(MISSING_TOPIC_TESTS[0]);
    with_cluster(
        &[
            &format!("topics.auto_create={creates_topics}"),
            "topics.partitions=4",
        ],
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
                    .env("TEST_KAFKA_VERSION", "4.2.0")
                    .env("TEST_CONSUMER_GROUP_PROTOCOL", group_protocol)
                    // Turns timing assertions into warnings.
                    .env("CI", "true")
                    .env("TESTS", &test[..4]);
                // Quick mode shortens the benchmark. In other tests it would skip most checks.
                if test == "0038" {
                    command.arg("-Q");
                }
                if !creates_topics {
                    command.env("TEST_SCENARIO", "noautocreate");
                }
                if needs_scripts(test) {
                    command.env("KAFKA_PATH", repository().join("e2e/clients/kafka/apache"));
                    command.env("BROKERS", bootstrap);
                }
                if let Some((_, api)) = test.split_once('/') {
                    command.env("SUBTESTS", format!("do_test_{api}:"));
                }
                command
            };
            run(tests, group_protocol, command, has_run);
        },
    );
}

/// The parts of librdkafka's admin test.
const ADMIN_APIS: &str = "CreateTopics DeleteTopics CreatePartitions AlterConfigs IncrementalAlterConfigs \
    DescribeConfigs DeleteRecords ListConsumerGroups DescribeConsumerGroups DescribeTopics DescribeCluster DeleteGroups \
    DeleteConsumerGroupOffsets ListOffsets AlterConsumerGroupOffsets ListConsumerGroupOffsets CreateAcls DescribeAcls \
    DeleteAcls UserScramCredentials";

fn with_cluster(settings: &[&str], work: impl FnOnce(&str)) {
    let cluster = ThreeBrokers::start(settings);
    work(&cluster.bootstrap);
}

/// Runs the tests concurrently, and asserts that all pass. `has_run` gets the stdout and stderr of
/// a successful test, and returns `false` if the test skipped itself. A test that `suites.md` lists
/// as `variant:test` is skipped only for that `variant`.
fn run(
    mut tests: BTreeSet<String>,
    variant: &str,
    command: impl Fn(&str) -> Command + Sync,
    has_run: fn(&str) -> bool,
) {
    let listed = fs::read_to_string(repository().join("e2e/clients/kafka/suites.md")).unwrap();
    match std::env::var("HEADWATER_SUITE_TESTS") {
        Ok(named) => tests.retain(|test| named.split(',').any(|name| name == test)),
        Err(_) => tests.retain(|test| {
            !listed.contains(&format!("`{test}`"))
                && !listed.contains(&format!("`{variant}:{test}`"))
        }),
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
            } else if has_run(&(job.read("stdout") + &job.read("stderr"))) {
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
    assert!(failed == 0 && skipped == 0 && passed > 0);
}
