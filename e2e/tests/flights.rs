//! Round-trips a file of flights through `headwater produce` and `headwater consume`, and compares
//! it line by line.
//!
//! One test uses the checked-in day, the other all of 2013 (336,776 lines, sorted by time) from
//! `HEADWATER_FLIGHTS`.
#![allow(clippy::print_stderr, reason = "the test prints its measurements")]

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::time::Instant;

use headwater_e2e::{Broker, all_flights, headwater, sample_day};
use serde_json::Value;

const PARTITIONS: usize = 6;
/// Noon of the first day in New York.
const NOON: (&str, i64) = ("@2013-01-01T12:00-05:00", 1_357_059_600_000);

#[test]
fn a_day_of_flights_round_trips() {
    round_trip(&sample_day());
}

#[test]
#[ignore = "needs HEADWATER_FLIGHTS"]
fn a_year_of_flights_round_trips() {
    round_trip(&all_flights());
}

fn round_trip(path: &Path) {
    let text = std::fs::read_to_string(path).unwrap();
    let source: Vec<Flight<'_>> = text.lines().enumerate().map(Flight::parse).collect();
    let line_numbers: HashMap<&str, usize> = source
        .iter()
        .map(|flight| (flight.line, flight.index))
        .collect();
    assert_eq!(line_numbers.len(), source.len(), "lines must be unique");
    assert!(
        source.is_sorted_by_key(|flight| flight.timestamp_ms),
        "not sorted by time"
    );

    let broker = Broker::start();
    let run = |arguments: &[&str]| stdout(&broker, arguments);
    run(&[
        "topic",
        "create",
        "flights",
        "--partitions",
        &PARTITIONS.to_string(),
    ]);
    let start = Instant::now();
    run(&["produce", "flights", "--file", path.to_str().unwrap()]);
    let produced = start.elapsed();

    let start = Instant::now();
    let all = run(&["consume", "flights", "-o", "ndjson"]);
    eprintln!(
        "{} flights: produced in {produced:?}, consumed in {:?}",
        source.len(),
        start.elapsed()
    );
    assert_same_lines(&all, source.iter());

    // Each partition holds its records in source order, and each key is in exactly one partition.
    let mut partition_by_key: HashMap<&str, usize> = HashMap::new();
    let mut first_pass = Vec::new();
    for partition in 0..PARTITIONS {
        let part = run(&[
            "consume",
            "flights",
            "-p",
            &partition.to_string(),
            "-o",
            "ndjson",
        ]);
        let found: Vec<usize> = part.lines().map(|line| line_numbers[line]).collect();
        assert!(
            found.is_sorted_by(|a, b| a < b),
            "partition {partition} is out of order"
        );
        for index in &found {
            let Some(key) = &source[*index].key else {
                continue;
            };
            let key_partition = *partition_by_key.entry(key).or_insert(partition);
            assert_eq!(key_partition, partition, "{key} is in two partitions");
        }
        assert!(!found.is_empty(), "partition {partition} is empty");
        first_pass.push(part);
    }
    assert_eq!(
        first_pass
            .iter()
            .map(|part| part.lines().count())
            .sum::<usize>(),
        source.len()
    );

    // A second read returns the same bytes.
    for (partition, first) in first_pass.iter().enumerate() {
        let again = run(&[
            "consume",
            "flights",
            "-p",
            &partition.to_string(),
            "-o",
            "ndjson",
        ]);
        assert!(
            again == *first,
            "partition {partition} reads differently the second time"
        );
    }

    let afternoon = run(&["consume", "flights", "--from", NOON.0, "-o", "ndjson"]);
    assert_same_lines(
        &afternoon,
        source.iter().filter(|flight| NOON.1 <= flight.timestamp_ms),
    );
    let morning = run(&["consume", "flights", "--until", NOON.0, "-o", "ndjson"]);
    assert_same_lines(
        &morning,
        source.iter().filter(|flight| flight.timestamp_ms < NOON.1),
    );
}

/// A line of the file and its parsed fields.
struct Flight<'a> {
    index: usize,
    line: &'a str,
    key: Option<String>,
    timestamp_ms: i64,
}

impl Flight<'_> {
    fn parse((index, line): (usize, &str)) -> Flight<'_> {
        let value: Value = serde_json::from_str(line).unwrap();
        Flight {
            index,
            line,
            key: value["key"].as_str().map(str::to_owned),
            timestamp_ms: value["timestamp_ms"].as_i64().unwrap(),
        }
    }
}

/// Asserts that both hold the same lines, each once, in any order.
fn assert_same_lines<'a>(output: &str, expected: impl Iterator<Item = &'a Flight<'a>>) {
    let expected: HashSet<&str> = expected.map(|flight| flight.line).collect();
    let found: HashSet<&str> = output.lines().collect();
    assert_eq!(output.lines().count(), found.len(), "some lines came twice");
    assert!(!expected.is_empty());
    let missing: Vec<_> = expected.difference(&found).take(3).collect();
    let unexpected: Vec<_> = found.difference(&expected).take(3).collect();
    assert!(
        missing.is_empty() && unexpected.is_empty(),
        "missing {missing:#?}, unexpected {unexpected:#?}"
    );
}

fn stdout(broker: &Broker, arguments: &[&str]) -> String {
    let output = headwater(&broker.endpoint(), arguments);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "headwater {arguments:?} has failed: {stderr}"
    );
    String::from_utf8(output.stdout).unwrap()
}
