//! Round-trips a file of flights through `headwater produce` and `headwater consume`, and compares
//! it line by line. Also compacts the flights by tail number.
//!
//! Tests use the checked-in day, or all of 2013 (336,776 lines, sorted by time) from
//! `HEADWATER_FLIGHTS`.

use std::collections::{HashMap, HashSet};
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::time::Instant;

use headwater_e2e::{Broker, BrokerOptions, QUICK_COMPACTION, all_flights, headwater, sample_day};
use headwater_wait::{Wait, observe};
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

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux for /proc")]
fn a_day_of_flights_compacts_to_one_record_per_key() {
    compact(&sample_day(), 1, false);
}

#[test]
#[ignore = "needs HEADWATER_FLIGHTS"]
fn one_and_ten_years_of_flights_compact_to_one_record_per_key() {
    for (copies, is_tiered) in [(1, false), (1, true), (10, false), (10, true)] {
        compact(&all_flights(), copies, is_tiered);
    }
}

/// Produces `copies` of each flight under different keys to one partition, and then compacts it.
fn compact(path: &Path, copies: usize, is_tiered: bool) {
    let input = tempfile::NamedTempFile::new().unwrap();
    let latest = write_keyed_copies(path, copies, input.path());
    let tier = is_tiered.then_some("tier.url=fs:");
    let settings = QUICK_COMPACTION.into_iter().chain(tier);
    let mut broker = Broker::start_with(BrokerOptions {
        settings: settings.map(str::to_owned).collect(),
        ..BrokerOptions::default()
    });
    broker.run("topic create flights --partitions 1");
    let input = input.path().display();
    broker.run(&format!("produce flights --format ndjson --file {input}"));
    // A new process has none of the memory that producing has used.
    assert!(broker.stop().success());
    broker.restart();
    let partition = || {
        let described = broker.run("topic describe flights -o json");
        serde_json::from_str::<Value>(&described).unwrap()["partitions"][0].take()
    };
    let (before, resident) = (partition(), broker.resident_bytes());

    let start = Instant::now();
    broker.run("topic edit flights --cleanup-policy compact --max-compaction-lag 1ms");
    let wait = Wait::seconds(600).every_ms(100);
    wait.until_blocking("all records are compacted", || {
        observe(partition(), |it| {
            it["compaction"]["compacted_end_offset"] == it["high_watermark"]
        })
    });
    let (elapsed, peak) = (start.elapsed(), broker.peak_resident_bytes());

    let compacted = broker.run("consume flights -o ndjson");
    assert_same_lines(&compacted, latest.values().map(String::as_str));
    let after = if is_tiered {
        let status = broker.run("tier status flights -o json");
        serde_json::from_str::<Value>(&status).unwrap()["partitions"][0]["tiered_bytes"].take()
    } else {
        partition()["size_bytes"].take()
    };
    assert!(after.as_u64().unwrap() < before["size_bytes"].as_u64().unwrap());
    eprintln!(
        "tiered: {is_tiered}; {} records to {} in {elapsed:.1?}; {} bytes to {after}; \
         resident: {} MiB before, {} MiB at the peak",
        before["high_watermark"],
        latest.len(),
        before["size_bytes"],
        resident >> 20,
        peak >> 20,
    );
}

/// Writes the copies of each flight, and returns the last line of each key. Flights without a tail
/// number share a key.
fn write_keyed_copies(from: &Path, copies: usize, to: &Path) -> HashMap<String, String> {
    let mut output = BufWriter::new(std::fs::File::create(to).unwrap());
    let mut latest = HashMap::new();
    for line in std::fs::read_to_string(from).unwrap().lines() {
        let (head, rest) = line.split_once(r#""key":"#).unwrap();
        let (tail_number, rest) = rest.split_once(',').unwrap();
        for copy in 0..copies {
            let key = tail_number.trim_matches('"').to_owned() + &"'".repeat(copy);
            let line = format!(r#"{head}"key":"{key}",{rest}"#);
            writeln!(output, "{line}").unwrap();
            latest.insert(key, line);
        }
    }
    output.flush().unwrap();
    latest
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

    let lines_where = |condition: fn(i64) -> bool| {
        let flights = source.iter().filter(move |it| condition(it.timestamp_ms));
        flights.map(|flight| flight.line)
    };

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
    assert_same_lines(&all, lines_where(|_| true));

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
    assert_same_lines(&afternoon, lines_where(|time| NOON.1 <= time));
    let morning = run(&["consume", "flights", "--until", NOON.0, "-o", "ndjson"]);
    assert_same_lines(&morning, lines_where(|time| time < NOON.1));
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
fn assert_same_lines<'a>(output: &str, expected: impl Iterator<Item = &'a str>) {
    let expected: HashSet<&str> = expected.collect();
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
