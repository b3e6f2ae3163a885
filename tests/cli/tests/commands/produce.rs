//! `produce` with files of every kind, and with inputs that fail partway.

use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use headwater_test_support::cli::{Broker, program};

fn create_topic(broker: &Broker, partitions: &str) {
    broker
        .run(&["topic", "create", "t", "--partitions", partitions])
        .exits(0);
}

/// The topic's values as sorted numbers.
fn numbers(broker: &Broker) -> Vec<u32> {
    let values = broker.run(&["consume", "t"]).exits(0).stdout;
    let number = |line: &str| line.parse().expect("it is a number");
    let mut numbers: Vec<u32> = values.lines().map(number).collect();
    numbers.sort_unstable();
    numbers
}

#[test]
fn a_rejected_record_is_named_and_exactly_those_before_it_are_stored() {
    const DAY_MS: i64 = 86_400_000;
    let now_ms = jiff::Timestamp::now().as_millisecond();
    let line = |number: u32, bad: u32| {
        let time_ms = now_ms + if number == bad { DAY_MS } else { 0 };
        format!(
            "{{\"timestamp_ms\":{time_ms},\"key\":\"{}\",\"value\":{number}}}\n",
            number % 7
        )
    };
    let input = |bad| {
        (1..=3000)
            .map(|number| line(number, bad))
            .collect::<String>()
    };
    for partitions in ["1", "6"] {
        let broker = Broker::start();
        create_topic(&broker, partitions);
        let produce = ["produce", "t", "--format", "ndjson"];
        broker
            .run_with_input(&produce, input(1500).as_bytes())
            .exits(5)
            .stderr_contains("line 1500: ")
            .stderr_contains("TIMESTAMP_AHEAD")
            .stderr_contains("the first 1,499 lines are stored, and nothing after")
            .stderr_contains("--skip 1499");
        assert_eq!(numbers(&broker), (1..1500).collect::<Vec<_>>());
        let resume = [&produce[..], &["--skip", "1499"]].concat();
        broker
            .run_with_input(&resume, input(0).as_bytes())
            .exits(0)
            .stderr_contains("1,501 records");
        assert_eq!(numbers(&broker), (1..=3000).collect::<Vec<_>>());
    }
}

#[test]
fn a_compacted_topic_stores_the_records_before_the_first_without_a_key() {
    let broker = Broker::start();
    let create = ["topic", "create", "t", "--cleanup-policy", "compact"];
    broker.run(&create).exits(0);
    let line = |number| match number {
        200 => "{\"value\":200}\n".to_owned(),
        _ => format!("{{\"key\":\"{number}\",\"value\":{number}}}\n"),
    };
    let input: String = (1..=300).map(line).collect();
    broker
        .run_with_input(&["produce", "t", "--format", "ndjson"], input.as_bytes())
        .exits(5)
        .stderr_contains("line 200: ")
        .stderr_contains("KEY_REQUIRED")
        .stderr_contains("pass a key with --key")
        .stderr_contains("--skip 199");
    assert_eq!(numbers(&broker), (1..200).collect::<Vec<_>>());
}

#[test]
fn records_before_an_oversized_one_are_stored() {
    let broker = Broker::start();
    create_topic(&broker, "6");
    let mut input: Vec<u8> = (1..=100)
        .flat_map(|number| format!("{number}\n").into_bytes())
        .collect();
    // Incompressible data.
    let mut state = 1_u32;
    input.extend(
        std::iter::repeat_with(|| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            b'0' + (state >> 24) as u8 % 64
        })
        .take(2 << 20),
    );
    input.extend_from_slice(b"\n101\n");
    for codec in ["none", "zstd"] {
        broker
            .run_with_input(&["produce", "t", "--compression", codec], &input)
            .exits(5)
            .stderr_contains("line 101: ")
            .stderr_contains("the first 100 lines are stored, and nothing after");
    }
    let twice = (1..=100).flat_map(|number| [number; 2]);
    assert_eq!(numbers(&broker), twice.collect::<Vec<_>>());
}

#[test]
fn records_before_an_invalid_line_are_stored_and_reported() {
    let broker = Broker::start();
    create_topic(&broker, "1");
    let mut input = b"{\"value\":1}\n".repeat(5000);
    input.extend_from_slice(b"broken\n{\"value\":2}\n");
    broker
        .run_with_input(&["produce", "t", "--format", "ndjson"], &input)
        .exits(5)
        .stderr_contains("cannot read line 5001 of stdin")
        .stderr_contains("the first 5,000 lines are stored, and nothing after")
        .stderr_contains("--skip 5000");
    assert_eq!(numbers(&broker), [1; 5000]);
}

#[test]
fn json_file_is_not_split_into_lines() {
    let broker = Broker::start();
    create_topic(&broker, "1");
    let dir = tempfile::tempdir().expect("a directory");
    let file = |name: &str, text: &[u8]| {
        let path = dir.path().join(name);
        std::fs::write(&path, text).expect("it can be written");
        path.to_str().expect("it is Unicode").to_owned()
    };
    let order = b"{\n  \"id\": 7,\n  \"item\": \"tea\"\n}\n";
    let path = file("order.json", order);
    broker.run(&["produce", "t", "--file", &path]).exits(0);
    let path = file("ORDERS.JSON", b"[{\"id\":8},\r\n{\"id\":9}]");
    broker.run(&["produce", "t", "--file", &path]).exits(0);
    broker
        .run_with_input(&["produce", "t"], order)
        .exits(1)
        .stderr_contains("--format json");
    broker
        .run_with_input(&["produce", "t", "--format", "raw"], order)
        .exits(0)
        .stderr_contains("1 record");
    let lines = "{\"id\":7,\"item\":\"tea\"}\n{\"id\":8}\n{\"id\":9}\n";
    let order = String::from_utf8_lossy(order);
    let stored = broker.run(&["consume", "t"]).exits(0).stdout;
    assert_eq!(stored, format!("{lines}{order}\n"));
}

#[test]
fn windows_encodings_and_line_endings_are_decoded() {
    let broker = Broker::start();
    create_topic(&broker, "1");
    let utf16 = "\u{feff}id\tZürich\r\n".encode_utf16();
    let inputs: [(&[&str], Vec<u8>); 4] = [
        (&[], "\u{feff}id\tZürich\r\n".into()),
        (&[], utf16.flat_map(u16::to_le_bytes).collect()),
        (
            &["--encoding", "windows-1252"],
            b"id\tZ\xfcrich\r\n".to_vec(),
        ),
        (&["--null-marker", "-"], b"id\t-\n".to_vec()),
    ];
    for (more, input) in inputs {
        let produce = ["produce", "t", "--key-separator", r"\t"];
        broker
            .run_with_input(&[&produce[..], more].concat(), &input)
            .exits(0);
    }
    let consume = [
        "consume",
        "t",
        "-o",
        "template={key}={value}",
        "--null-marker",
        "NULL",
    ];
    let stored = broker.run(&consume).exits(0).stdout;
    assert_eq!(stored, "id=Zürich\nid=Zürich\nid=Zürich\nid=NULL\n");
}

#[test]
fn complete_records_are_sent_before_waiting_for_more_input() {
    let broker = Broker::start();
    create_topic(&broker, "1");
    for format in ["text", "ndjson"] {
        let mut child = program()
            .args([
                "produce",
                "t",
                "--format",
                format,
                "--endpoint",
                &broker.endpoint,
            ])
            .stdin(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("the program starts");
        let mut stdin = child.stdin.take().expect("it is piped");
        stdin
            .write_all(b"{\"value\":1}\n{\"val")
            .expect("it can be written");
        // The second record is still incomplete.
        let follow = ["consume", "t", "-f", "--from", "begin", "--max", "1"];
        let first = broker.run(&follow).exits(0).stdout;
        assert!(first.contains('1'), "{first}");
        stdin.write_all(b"ue\":2}\n").expect("it can be written");
        drop(stdin);
        assert!(child.wait().expect("it ends").success());
        broker
            .run(&["topic", "delete-records", "t", "--before", "end", "--yes"])
            .exits(0);
    }
}

#[test]
fn timestamp_in_seconds_is_noted_before_the_input_ends() {
    let broker = Broker::start();
    create_topic(&broker, "1");
    let mut child = program()
        .args(["produce", "t", "--format", "ndjson", "--endpoint"])
        .arg(&broker.endpoint)
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut stdin = child.stdin.take().expect("it is piped");
    stdin
        .write_all(b"{\"timestamp_ms\":1700000000,\"value\":1}\n")
        .expect("it can be written");
    let mut stderr = BufReader::new(child.stderr.take().expect("it is piped"));
    let mut note = String::new();
    stderr.read_line(&mut note).expect("it is text");
    assert!(
        note.contains("1970-01-20") && note.contains("milliseconds"),
        "{note}"
    );
    drop(stdin);
    assert!(
        child.wait().expect("it ends").success(),
        "it is stored anyway"
    );
}

#[test]
fn following_consumer_exits_when_stdout_closes() {
    let broker = Broker::start();
    create_topic(&broker, "1");
    broker.run_with_input(&["produce", "t"], b"a\n").exits(0);
    for command in [
        &["consume", "t", "-f"][..],
        &["tail", "t", "-o", "text", "-q"],
        &["consume", "t", "-g", "readers"],
    ] {
        let mut child = program()
            .args(command)
            .args(["--endpoint", &broker.endpoint])
            .stdout(Stdio::piped())
            .spawn()
            .expect("the program starts");
        let mut stdout = BufReader::new(child.stdout.take().expect("it is piped"));
        let mut line = String::new();
        stdout.read_line(&mut line).expect("it can be read");
        assert_eq!(line, "a\n");
        // No more records arrive, so the command must detect the closed pipe without writing to it.
        drop(stdout);
        assert!(child.wait().expect("it ends").success(), "{command:?}");
    }
}

#[test]
fn following_consumer_waits_for_its_end_time() {
    let broker = Broker::start();
    create_topic(&broker, "1");
    broker.run_with_input(&["produce", "t"], b"a\n").exits(0);
    let consume = |until| {
        let mut command = program();
        command
            .args(["consume", "t", "-f", "--until", until])
            .args(["--endpoint", &broker.endpoint])
            .stdout(Stdio::piped());
        command.spawn().expect("the program starts")
    };
    let mut child = consume("@+30m");
    let mut stdout = BufReader::new(child.stdout.take().expect("it is piped"));
    let mut next = || {
        let mut line = String::new();
        stdout.read_line(&mut line).expect("it can be read");
        line
    };
    assert_eq!(next(), "a\n");
    let later_ms = jiff::Timestamp::now().as_millisecond() + 31 * 60_000;
    let lines = format!("{{\"value\":\"b\"}}\n{{\"timestamp_ms\":{later_ms},\"value\":\"c\"}}\n");
    broker
        .run_with_input(&["produce", "t", "--format", "ndjson"], lines.as_bytes())
        .exits(0);
    assert_eq!((next(), next()), ("b\n".to_owned(), String::new()));
    assert!(child.wait().expect("it ends").success());
    // Without a later record, the wall clock ends the read.
    let output = consume("@+1s").wait_with_output().expect("it ends");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "a\nb\n");
    assert!(output.status.success());
}
