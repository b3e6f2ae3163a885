//! Produce and consume round trips, and exit codes.

use std::io::{BufRead, BufReader, Read};
use std::net::TcpListener;
use std::process::Stdio;

use headwater_test_support::cli::{Broker, interrupt, program, quickstart, run, run_to_completion};
use headwater_test_support::free_port;

const SAMPLE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../examples/data/flights-2013-01-01.ndjson"
);

fn sorted(text: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = text.lines().collect();
    lines.sort_unstable();
    lines
}

#[test]
fn quickstart_loads_the_flights_and_keeps_them_across_a_restart() {
    let broker = Broker::start();
    let parts = [
        "842 of 842 flights read back",
        "545 records from 12:00",
        "LGA → DTW",
        "two consumers shared 842 flights",
    ];
    for part in parts {
        assert!(
            broker.startup_output.contains(part),
            "{part:?} is not in:\n{}",
            broker.startup_output
        );
    }
    // The quickstart demonstrates tiering, in a subdirectory of its data directory.
    let status = broker.run(&["tier", "status"]).exits(0).stdout;
    assert!(
        status.starts_with("tier          fs:\nstate         reachable\n"),
        "{status}"
    );
    assert!(broker.dir().join("tier").is_dir());
    let again = broker.restart();
    let parts = [
        "is there already, with 842 records",
        "842 of 842 flights read back",
    ];
    for part in parts {
        assert!(
            again.startup_output.contains(part),
            "{part:?} is not in:\n{}",
            again.startup_output
        );
    }
    // The port and the directory are now in use.
    let other = tempfile::tempdir().expect("a directory");
    run_to_completion(&mut quickstart(other.path(), &again.endpoint))
        .exits(1)
        .stderr_contains("cannot listen on")
        .stderr_contains("--listen 127.0.0.1:0");
    run_to_completion(&mut quickstart(again.dir(), "127.0.0.1:0"))
        .exits(1)
        .stderr_contains("in use")
        .stderr_contains("--dir");
}

#[test]
fn quickstart_once_exits_after_the_tour() {
    let dir = tempfile::tempdir().expect("a directory");
    let run = run_to_completion(quickstart(dir.path(), "127.0.0.1:0").arg("--once")).exits(0);
    assert!(run.stdout.contains("✓ stopped"), "{}", run.stdout);
    assert!(!run.stdout.contains("Serving on"), "{}", run.stdout);
}

#[test]
fn an_export_is_byte_equal_and_copies_a_topic() {
    let broker = Broker::start();
    let sample = std::fs::read_to_string(SAMPLE).expect("the sample is there");
    for topic in ["a", "b"] {
        broker
            .run(&["topic", "create", topic, "--partitions", "6"])
            .exits(0)
            .stderr_contains("created with 6 partitions");
    }
    broker
        .run(&["produce", "a", "--file", SAMPLE])
        .exits(0)
        .stderr_contains("842 records");
    let export = broker
        .run(&["consume", "a", "-o", "ndjson"])
        .exits(0)
        .stdout;
    assert_eq!(sorted(&export), sorted(&sample));
    // When the export is produced to another topic, the same keys go to the same partitions in the
    // same order.
    let input = export.as_bytes();
    broker
        .run_with_input(&["produce", "b", "--format", "ndjson"], input)
        .exits(0);
    for partition in 0..6 {
        let partition = partition.to_string();
        let read = |topic| {
            broker
                .run(&["consume", topic, "-p", &partition, "-o", "ndjson"])
                .exits(0)
                .stdout
        };
        assert_eq!(read("a"), read("b"));
    }
}

#[test]
fn all_record_fields_survive_in_every_format() {
    let broker = Broker::start();
    broker
        .run(&["topic", "create", "t", "--partitions", "1"])
        .exits(0);
    let lines = concat!(
        "{\"timestamp_ms\":7,\"key\":\"k\",\"value\":{\"a\": [1,  2]},\"headers\":[{\"name\":\"h\",\"value\":\"x\"}]}\n",
        "{\"timestamp_ms\":8,\"key\":null,\"value\":null}\n",
        "{\"timestamp_ms\":9,\"key_base64\":\"/w==\",\"value\":\"two\\nlines\"}\n",
    );
    broker
        .run_with_input(&["produce", "t", "--format", "ndjson"], lines.as_bytes())
        .exits(0);
    assert_eq!(
        broker
            .run(&["consume", "t", "-o", "ndjson"])
            .exits(0)
            .stdout,
        lines
    );
    let json = broker
        .run(&["consume", "t", "-o", "json", "--max", "1"])
        .exits(0)
        .stdout;
    let json: serde_json::Value = serde_json::from_str(&json).expect("it is JSON");
    assert_eq!(
        (&json["partition"], &json["offset"]),
        (&0.into(), &0.into())
    );
    let template = [
        "consume",
        "t",
        "-o",
        "template={offset}:{key}:{header:h}",
        "--max",
        "1",
    ];
    assert_eq!(broker.run(&template).exits(0).stdout, "0:k:x\n");
    let text = [
        "produce",
        "t",
        "--key-separator",
        "=",
        "-H",
        "a=b",
        "--compression",
        "zstd",
    ];
    broker.run_with_input(&text, b"left=right=more\n").exits(0);
    let last = [
        "consume",
        "t",
        "--from",
        "-1",
        "-o",
        "template={key} {value} {headers}",
    ];
    let shown = "left right=more [{\"name\":\"a\",\"value\":\"b\"}]\n";
    assert_eq!(broker.run(&last).exits(0).stdout, shown);
}

#[test]
fn all_start_and_end_positions_are_resolved() {
    let broker = Broker::start();
    let count = |args: &[&str]| {
        let args = [&["consume", "flights"], args].concat();
        broker.run(&args).exits(0).stdout.lines().count()
    };
    assert_eq!(count(&[]), 842);
    assert_eq!(count(&["--from", "end"]), 0);
    assert_eq!(count(&["--from", "-5"]), 5);
    assert_eq!(count(&["--from", "-5", "-p", "3"]), 5);
    assert_eq!(count(&["--max", "7"]), 7);
    assert_eq!(count(&["-p", "3", "--from", "10", "--until", "20"]), 10);
    assert_eq!(count(&["-f", "--until", "10"]), 60);
    assert_eq!(count(&["default/flights", "-f", "--until", "10"]), 60);
    assert_eq!(count(&["-p", "3", "-p", "3", "-f", "--until", "10"]), 10);
    assert_eq!(count(&["-f", "--from", "end", "--until", "10"]), 0);
    let noon = "@2013-01-01T12:00-05:00";
    assert_eq!(count(&["--from", noon]) + count(&["--until", noon]), 842);
    let first = broker
        .run(&[
            "consume", "flights", "--from", noon, "-o", "json", "--max", "1",
        ])
        .exits(0)
        .stdout;
    assert!(first.contains("\"timestamp_ms\":1357059600000"), "{first}");
}

#[test]
fn tail_prints_new_records_and_exits_with_130_on_sigint() {
    let broker = Broker::start();
    broker.run(&["topic", "create", "t"]).exits(0);
    let mut child = program()
        .args(["tail", "t", "-o", "text", "--endpoint", &broker.endpoint])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut stdout = BufReader::new(child.stdout.take().expect("it is piped"));
    for value in ["one", "two"] {
        broker
            .run_with_input(&["produce", "t"], value.as_bytes())
            .exits(0);
        let mut line = String::new();
        stdout.read_line(&mut line).expect("it can be read");
        assert_eq!(line.trim_end(), value);
    }
    interrupt(&child);
    let mut messages = String::new();
    let mut stderr = child.stderr.take().expect("it is piped");
    stderr
        .read_to_string(&mut messages)
        .expect("it can be read");
    assert_eq!(child.wait().expect("it ends").code(), Some(130));
    assert!(messages.contains("2 records"), "{messages}");
}

#[test]
fn closed_stdout_ends_the_program_silently() {
    let broker = Broker::start();
    let mut child = program()
        .args(["consume", "flights", "-f", "--endpoint", &broker.endpoint])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    drop(child.stdout.take());
    // The consumer may have written all its output before the pipe was closed. Produce more records
    // to force another write.
    broker
        .run(&["produce", "flights", "--file", SAMPLE])
        .exits(0);
    let output = child.wait_with_output().expect("it ends");
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}

#[test]
fn exit_codes_identify_the_failure() {
    let broker = Broker::start();
    let cases: [(&[&str], i32, &str); 12] = [
        (&["consume", "nope"], 3, "topic list"),
        (&["produce", "nope"], 3, "topic create default/nope"),
        (&["topic", "describe", "nope"], 3, "TOPIC_NOT_FOUND"),
        (&["consume", "flights", "-p", "9"], 3, "partition"),
        (
            &["consume", "flights", "-p", "0", "--from", "99999"],
            1,
            "--from begin",
        ),
        (&["topic", "create", "flights"], 1, "exists already"),
        (
            &["topic", "create", "flights", "--if-not-exists"],
            0,
            "there already",
        ),
        (&["topic", "create", "bad name"], 1, "bad name"),
        (
            &["topic", "delete", "flights"],
            2,
            "default/flights with 842 records",
        ),
        (
            &["topic", "delete-records", "flights", "--before", "end"],
            2,
            "--yes",
        ),
        (
            &["topic", "add-partitions", "flights", "--to", "3", "--yes"],
            1,
            "flights",
        ),
        (
            &["produce", "flights", "-p", "9", "--file", SAMPLE],
            3,
            "partition",
        ),
    ];
    for (args, code, message) in cases {
        broker.run(args).exits(code).stderr_contains(message);
    }
}

#[test]
fn topics_are_changed_emptied_and_deleted() {
    let broker = Broker::start();
    let json = |args: &[&str]| -> serde_json::Value {
        let args = [args, &["-o", "json"]].concat();
        serde_json::from_str(&broker.run(&args).exits(0).stdout).expect("it is JSON")
    };
    let created = json(&[
        "topic",
        "create",
        "t",
        "--retention",
        "1d",
        "--partitions",
        "2",
    ]);
    assert_eq!(created["config"]["retention_ms"], 86_400_000);
    let edited = json(&[
        "topic",
        "edit",
        "t",
        "--retention",
        "default",
        "--segment-age",
        "1h",
    ]);
    assert_eq!(edited["config"]["retention_ms"], serde_json::Value::Null);
    assert_eq!(edited["config"]["segment_ms"], 3_600_000);
    let grown = json(&["topic", "add-partitions", "t", "--to", "4", "--yes"]);
    assert_eq!(grown["partitions"], 4);
    broker
        .run(&[
            "topic",
            "delete-records",
            "flights",
            "--before",
            "end",
            "--yes",
        ])
        .exits(0);
    assert_eq!(broker.run(&["consume", "flights"]).exits(0).stdout, "");
    broker
        .run(&["topic", "delete", "t", "flights", "--yes"])
        .exits(0);
    assert_eq!(
        broker.run(&["topic", "list", "-o", "name"]).exits(0).stdout,
        ""
    );
}

#[test]
fn doctor_and_health_are_green_and_perf_measures() {
    let broker = Broker::start();
    let doctor = broker.run(&["doctor"]).exits(0).stdout;
    assert!(
        doctor.contains("✓ fetch") && !doctor.contains('✗'),
        "{doctor}"
    );
    broker.run(&["cluster", "health"]).exits(0);
    let e2e = [
        "perf",
        "e2e",
        "--rate",
        "200",
        "--count",
        "100",
        "--warm-up",
        "100ms",
    ];
    let report = broker
        .run(&[&e2e[..], &["-o", "json"]].concat())
        .exits(0)
        .stdout;
    let report: serde_json::Value = serde_json::from_str(&report).expect("it is JSON");
    assert_eq!(
        (&report["records"], &report["latency_us"]["samples"]),
        (&100.into(), &100.into())
    );
    let topics = broker.run(&["topic", "list", "-o", "name"]).exits(0).stdout;
    assert_eq!(topics, "default/flights\n", "perf and doctor clean up");
    let unreachable = run(&["doctor", "--endpoint", "127.0.0.1:1"]).exits(1);
    assert!(
        unreachable.stdout.contains("✗ tcp"),
        "{}",
        unreachable.stdout
    );
}

#[test]
fn doctor_waits_for_a_broker_that_is_still_starting() {
    let endpoint = format!("127.0.0.1:{}", free_port());
    let placeholder = TcpListener::bind(&endpoint).expect("the port is free");
    let doctor = {
        let endpoint = endpoint.clone();
        std::thread::spawn(move || run(&["doctor", "--wait", "1m", "--endpoint", &endpoint]))
    };
    // Close the doctor's first connection, so that it finds no broker and must retry.
    drop(placeholder.accept().expect("the doctor connects"));
    drop(placeholder);
    let dir = tempfile::tempdir().expect("a directory");
    let mut broker = quickstart(dir.path(), &endpoint)
        .stdout(Stdio::null())
        .spawn()
        .expect("the program starts");
    let doctor = doctor.join().expect("it ends");
    interrupt(&broker);
    broker.wait().expect("it ends");
    assert!(!doctor.exits(0).stdout.contains('✗'));
}
