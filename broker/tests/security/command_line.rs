//! The binary's exit codes, signal handling and output streams.

use std::process::{Command, Output};

use headwater_test_support::{BrokerOptions, BrokerProcess};

use crate::PROGRAM;

fn run(arguments: &[&str]) -> Output {
    let mut command = Command::new(PROGRAM);
    command.env_clear().args(arguments);
    command.output().unwrap()
}

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).unwrap()
}

#[test]
fn the_settings_are_printed_on_standard_output() {
    let output = run(&["--set", "topics.partitions=6", "--print-config"]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let printed = text(&output.stdout);
    let line = "  partitions: 6  # flag --set topics.partitions\n";
    assert!(printed.contains(line), "{printed}");
    assert!(printed.contains("# Memory: "), "{printed}");
    assert_eq!(text(&output.stderr), "");
}

#[test]
fn invalid_flags_and_settings_exit_with_2_and_print_to_stderr() {
    for arguments in [
        ["--no-such-flag", ""],
        ["--set", "topics.partitons=6"],
        ["--listen", "here"],
        ["--config", "/no/such/file"],
    ] {
        let output = run(&arguments);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert_eq!(text(&output.stdout), "");
        assert_ne!(text(&output.stderr), "");
    }
}

#[test]
fn a_signal_stops_it_cleanly_and_the_data_directory_opens_again() {
    let mut broker = BrokerProcess::start(PROGRAM, BrokerOptions::default());
    assert_eq!(broker.stop().code(), Some(0), "after SIGTERM");
    // Restart without `--form`. The test launcher omits that flag if `join` has any value, and
    // `none` is the default, so nothing else changes.
    broker.options_mut().join = Some("none".to_owned());
    broker.restart();
    assert_eq!(broker.interrupt().code(), Some(0), "after SIGINT");
}

#[test]
fn an_unformed_data_directory_is_rejected_with_the_remedy() {
    let directory = tempfile::tempdir().unwrap();
    let data_dir = directory.path().to_str().unwrap();
    let output = run(&[
        "--data-dir",
        data_dir,
        "--listen",
        "127.0.0.1:0",
        "--http",
        "127.0.0.1:0",
    ]);
    assert_eq!(output.status.code(), Some(1));
    assert!(
        text(&output.stderr).contains("--form"),
        "{}",
        text(&output.stderr)
    );
}
