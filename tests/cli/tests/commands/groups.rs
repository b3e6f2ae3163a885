//! Consumer groups from the command line.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::Duration;

use headwater_test_support::Process;
use headwater_test_support::cli::{Broker, program};

#[test]
fn group_reads_each_record_once_and_can_be_reset() {
    let broker = Broker::start();
    let consume = |max: &str| {
        let read = broker.run(&["consume", "flights", "-g", "billing", "--max", max]);
        read.exits(0)
            .stdout
            .lines()
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    // The first consumer stops in the middle of a batch.
    let mut lines = consume("300");
    lines.extend(consume("542"));
    lines.sort_unstable();
    let all = broker.run(&["consume", "flights"]).exits(0).stdout;
    let mut all: Vec<_> = all.lines().collect();
    all.sort_unstable();
    assert_eq!(lines, all);

    let groups = broker.run(&["group", "list", "-o", "name"]).exits(0).stdout;
    assert_eq!(groups, "default/billing\ndefault/boards\n");
    let lag = |expected: &str| {
        let lag = broker
            .run(&["group", "lag", "billing", "-o", "name"])
            .exits(0)
            .stdout;
        assert_eq!(lag.trim_end(), expected);
    };
    lag("0");
    broker
        .run(&["group", "reset", "billing", "--to", "begin", "--dry-run"])
        .exits(0);
    lag("0");
    broker
        .run(&["group", "reset", "billing", "--to", "begin", "-y"])
        .exits(0)
        .stderr_contains("moved");
    lag("842");
    let shown = broker
        .run(&["group", "describe", "billing"])
        .exits(0)
        .stdout;
    assert!(shown.contains("state      empty"), "{shown}");
    broker
        .run(&["group", "delete", "billing", "-y"])
        .exits(0)
        .stderr_contains("deleted");
    broker
        .run(&["group", "describe", "billing"])
        .exits(3)
        .stderr_contains("GROUP_NOT_FOUND");
}

#[test]
fn member_leaves_its_group_on_sigterm() {
    let broker = Broker::start();
    let mut member = Process::start(
        program()
            .args(["consume", "flights", "-g", "billing", "--endpoint"])
            .arg(&broker.endpoint)
            .stdout(Stdio::piped()),
    )
    .expect("the program starts");
    let stdout = member.take_stdout().expect("it is piped");
    let mut records = BufReader::new(stdout).lines();
    assert_eq!(records.by_ref().take(842).count(), 842);
    let status = member.stop(Duration::from_secs(60));
    assert_eq!(status.expect("it ends").code(), Some(143));
    broker.run(&["group", "delete", "billing", "-y"]).exits(0);
}

#[test]
fn missing_topic_is_reported_and_awaited() {
    let broker = Broker::start();
    let mut member = program()
        .args([
            "consume",
            "later",
            "-g",
            "early",
            "--max",
            "1",
            "--endpoint",
        ])
        .arg(&broker.endpoint)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut note = String::new();
    let mut stderr = BufReader::new(member.stderr.take().expect("it is piped"));
    stderr.read_line(&mut note).expect("it is text");
    assert!(note.contains("default/later does not exist yet"), "{note}");
    broker.run(&["topic", "create", "later"]).exits(0);
    broker
        .run_with_input(&["produce", "later"], b"hello\n")
        .exits(0);
    let output = member.wait_with_output().expect("it ends");
    assert_eq!(output.stdout, b"hello\n");
}
